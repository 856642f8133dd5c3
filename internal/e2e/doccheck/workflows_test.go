package doccheck

import (
	"path"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/org/cdkd-action/ci"
)

const action = "org/cdkd-action"

type step struct {
	Uses string
	With map[string]string
}

// steps finds the uses of our actions in a workflow or in a fragment of one.
func steps(t *testing.T, node *yaml.Node) (found []step) {
	t.Helper()
	for _, child := range node.Content {
		if node.Kind == yaml.MappingNode && strings.HasPrefix(child.Value, action) {
			var s step
			if err := node.Decode(&s); err != nil {
				t.Error(err)
			}
			return []step{s}
		}
		found = append(found, steps(t, child)...)
	}
	return found
}

func checkStep(t *testing.T, source string, s step) {
	t.Helper()
	directory, _, _ := strings.Cut(strings.TrimPrefix(s.Uses, action), "@")
	var metadata struct{ Inputs map[string]struct{} }
	if err := yaml.Unmarshal([]byte(read(t, path.Join(".", directory, "action.yml"))), &metadata); err != nil {
		t.Fatal(err)
	}
	for name := range s.With {
		if _, ok := metadata.Inputs[name]; !ok {
			t.Errorf("%s: %s has no input %q", source, s.Uses, name)
		}
	}
	command := s.With["command"]
	known := slices.ContainsFunc(ci.Commands(), func(c ci.Command) bool { return string(c.Name) == command })
	if command != "" && !known && !strings.Contains(command, "${{") {
		t.Errorf("%s: unknown command %q", source, command)
	}
}

// checkSynthesis checks that a workflow that runs cdk synth sets the account and region. Without
// them the CDK synthesizes different templates. For example, a VPC with default settings gets two
// availability zones instead of three.
func checkSynthesis(t *testing.T, source, text string) {
	t.Helper()
	synthesizes := strings.Contains(text, "cdk synth") || strings.Contains(text, action+"/synth@")
	if !strings.Contains(text, "jobs:") || !synthesizes {
		return
	}
	var workflow struct{ Env map[string]string }
	if err := yaml.Unmarshal([]byte(text), &workflow); err != nil || workflow.Env["AWS_REGION"] == "" || workflow.Env["CDK_DEFAULT_ACCOUNT"] == "" {
		t.Errorf("%s: want AWS_REGION and CDK_DEFAULT_ACCOUNT in env, got %v, %v", source, workflow.Env, err)
	}
}

func TestWorkflowExamplesUseValidInputs(t *testing.T) {
	examples := map[string][]string{}
	for _, name := range glob(t, "examples/workflows/*.yml") {
		examples[name] = []string{read(t, name)}
	}
	for _, page := range pages(t) {
		for _, m := range codeBlock.FindAllStringSubmatch(read(t, page), -1) {
			if m[1] == "yaml" {
				examples[page] = append(examples[page], m[2])
			}
		}
	}
	for source, texts := range examples {
		for _, text := range texts {
			var document yaml.Node
			if err := yaml.Unmarshal([]byte(text), &document); err != nil {
				t.Errorf("%s: %v", source, err)
			}
			checkSynthesis(t, source, text)
			found := steps(t, &document)
			if want := strings.Count(text, "uses: "+action); len(found) != want {
				t.Errorf("%s: found %d steps, want %d", source, len(found), want)
			}
			for _, s := range found {
				checkStep(t, source, s)
			}
		}
	}
}
