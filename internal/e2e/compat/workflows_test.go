package compat

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"
	"golang.org/x/tools/txtar"

	"github.com/org/cdkd-action/ci"
)

// generatedWorkflows runs init in a new repository with an npm app, and returns its workflows as a
// txtar archive.
func generatedWorkflows(t *testing.T, flags string) []byte {
	a := newAccount(t)
	a.dir = t.TempDir()
	setup := exec.CommandContext(t.Context(), "sh", "-ec", `
		git init --quiet
		git remote add origin https://github.com/acme/shop.git
		echo '{"app": "node app.js"}' >cdk.json
		echo '{}' | tee package.json >package-lock.json`)
	setup.Dir = a.dir
	check(t, setup.Run())
	a.env = append(a.env, "PATH="+os.Getenv("PATH"))
	a.wantExit(0, "init --default-branch main --region "+region+" --account 123456789012 "+flags)

	files, err := filepath.Glob(filepath.Join(a.dir, ".github/workflows/*"))
	check(t, err)
	var archive txtar.Archive
	for _, file := range files {
		data, err := os.ReadFile(file)
		check(t, err)
		archive.Files = append(archive.Files, txtar.File{Name: filepath.Base(file), Data: data})
	}
	return txtar.Format(&archive)
}

type actionFile struct {
	Inputs  map[string]struct{ Required bool }
	Outputs map[string]struct{}
}

func readAction(t *testing.T, file string) (action actionFile) {
	text, err := os.ReadFile(file)
	check(t, err)
	check(t, yaml.Unmarshal(text, &action))
	return action
}

type workflowStep struct {
	ID, Uses string
	With     map[string]string
}

var ownAction = regexp.MustCompile(`^org/cdkd-action(.*)@`)

func TestWorkflowsOfTheLastReleaseUseValidInputsAndOutputs(t *testing.T) {
	for name, flags := range map[string]string{
		"workflows.txtar":              "",
		"workflows-previews.txtar":     "--previews",
		"workflows-comments.txtar":     "--comments",
		"workflows-stages.txtar":       "--stacks Dev/** --stacks Prod/**",
		"workflows-environments.txtar": "--context-key env --environments dev,prod",
	} {
		archive := recorded(t, name, func() []byte { return generatedWorkflows(t, flags) })
		checked := 0
		for _, file := range txtar.Parse(archive).Files {
			var workflow struct {
				Env  map[string]string
				Jobs map[string]struct{ Steps []workflowStep }
			}
			check(t, yaml.Unmarshal(file.Data, &workflow))
			for _, job := range workflow.Jobs {
				for _, step := range job.Steps {
					if m := ownAction.FindStringSubmatch(step.Uses); m != nil {
						step.checkAgainst(t, readAction(t, "../../.."+m[1]+"/action.yml"), file)
						if workflow.Env["AWS_REGION"] == "" {
							t.Errorf("%s: %s has no region", file.Name, step.Uses)
						}
						checked++
					}
				}
			}
		}
		if checked == 0 {
			t.Errorf("%s does not use the Action", name)
		}
	}
}

func (s workflowStep) checkAgainst(t *testing.T, action actionFile, workflow txtar.File) {
	for name := range s.With {
		if _, ok := action.Inputs[name]; !ok {
			t.Errorf("%s: %s has no input %s", workflow.Name, s.Uses, name)
		}
	}
	for name, input := range action.Inputs {
		if input.Required && s.With[name] == "" {
			t.Errorf("%s: %s needs the input %s", workflow.Name, s.Uses, name)
		}
	}
	for _, in := range ci.Table() {
		value, given := s.With[in.Name]
		literal := given && !strings.Contains(value, "${{")
		unknown := func(item string) bool { return !slices.Contains(in.Allowed, strings.TrimSpace(item)) }
		if literal && len(in.Allowed) > 0 && slices.ContainsFunc(strings.Split(value, ","), unknown) {
			s.checkSynonym(t, in.Name, workflow)
		}
	}
	for _, m := range regexp.MustCompile(`steps\.`+s.ID+`\.outputs\.([\w-]+)`).FindAllSubmatch(workflow.Data, -1) {
		if _, ok := action.Outputs[string(m[1])]; !ok {
			t.Errorf("%s: %s has no output %s", workflow.Name, s.Uses, m[1])
		}
	}
}

// checkSynonym runs the step's command with an input whose value is not one of the listed choices.
func (s workflowStep) checkSynonym(t *testing.T, input string, workflow txtar.File) {
	a := newAccount(t)
	a.inWorkflow("c1")
	log, code := a.runStep("push", "INPUT_COMMAND="+s.With["command"], "INPUT_APP=v1", "INPUT_"+strings.ToUpper(input)+"="+s.With[input])
	if code != 0 {
		t.Errorf("%s: input %s does not accept %q\n%s", workflow.Name, input, s.With[input], log)
	}
}
