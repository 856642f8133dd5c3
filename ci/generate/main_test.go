package main

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"go.yaml.in/yaml/v3"

	"github.com/org/cdkd-action/ci"
)

func TestGeneratedFilesAreCurrent(t *testing.T) {
	for path, want := range files() {
		got, err := os.ReadFile(filepath.Join("..", "..", path))
		if err != nil {
			t.Fatal(err)
		}
		if diff := cmp.Diff(want, string(got)); diff != "" {
			t.Errorf("%s differs from the table; run go generate ./ci (-want +got):\n%s", path, diff)
		}
	}
}

// The generated action.yml must parse as YAML and contain all of the Action's inputs and outputs
// that package ci defines.
func TestActionYAMLDeclaresEveryInputAndOutput(t *testing.T) {
	b, err := os.ReadFile("../../action.yml")
	if err != nil {
		t.Fatal(err)
	}
	var action struct {
		Name, Description string
		Inputs            map[string]struct {
			Description string
			Required    bool
			Default     string
		}
		Outputs map[string]struct{ Description string }
		Runs    struct {
			Using, Image string
			Args         []string
		}
	}
	if err := yaml.Unmarshal(b, &action); err != nil {
		t.Fatal(err)
	}
	if action.Runs.Using != "docker" || !slices.Equal(action.Runs.Args, []string{ci.ActionCommand}) {
		t.Errorf("runs: %+v; want docker with the action command", action.Runs)
	}
	common, others := actionInputs()
	if want := len(common) + len(others); len(action.Inputs) != want {
		t.Errorf("want %d inputs, got %d", want, len(action.Inputs))
	}
	for i, in := range slices.Concat(common, others) {
		description := groupedDescription(in)
		if i < len(common) {
			description = actionDescription(in)
		}
		got, ok := action.Inputs[in.Name]
		if !ok || got.Required != in.Required || got.Default != actionDefault(in) || got.Description != description {
			t.Errorf("input %s: got %+v; want the table's default and description", in.Name, got)
		}
		// The reference leaves out most details.
		if !strings.Contains(got.Description, in.Details) {
			t.Errorf("input %s lacks its details: %s", in.Name, got.Description)
		}
	}
	for _, o := range ci.Outputs() {
		if action.Outputs[o.Name].Description != o.Description {
			t.Errorf("output %s: got %+v; want the table's description", o.Name, action.Outputs[o.Name])
		}
	}
}

func TestActionStartsWithTheCommonInputs(t *testing.T) {
	first, _, _ := strings.Cut(files()["action.yml"], "# You need the remaining inputs")
	var got []string
	for _, m := range regexp.MustCompile(`(?m)^  ([a-z-]+):$`).FindAllStringSubmatch(first, -1) {
		got = append(got, m[1])
	}
	want := strings.Fields("command stacks app working-directory role-arn region fail-on require-reviewed-plan against parameters comment yes")
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("-want +got:\n%s", diff)
	}
	if n := strings.Count(first, "Example:"); n != len(want) {
		t.Errorf("got %d examples, want one for each input", n)
	}
}

// Without that, inputs such as destroy and check look like commands.
func TestAnInputOfOneCommandNamesIt(t *testing.T) {
	for _, in := range slices.Concat(actionInputs()) {
		if got := actionDescription(in); len(in.Commands) == 1 && !strings.HasSuffix(got, " is for `"+string(in.Commands[0])+"`.") {
			t.Errorf("%s does not name %s: %s", in.Name, in.Commands[0], got)
		}
	}
}

// The runner would pass a default as if the user had set it, which overrides cdk.json.
func TestInputsThatOtherSettingsDecideHaveNoDefaultInTheAction(t *testing.T) {
	text := files()["action.yml"]
	for _, name := range strings.Fields("rollback require-approval outputs-file synth-validation") {
		if !regexp.MustCompile(`\n  ` + name + `:\n    description: .*\n(      .*\n)*    required: false\n(  )?\w`).MatchString(text) {
			t.Errorf("action.yml lacks %s, or gives it a default", name)
		}
	}
}
