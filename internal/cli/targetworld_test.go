package cli

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/org/cdkd-action/internal/environments"
)

// A targetWorld has workflows whose jobs name their targets. Its environment prod is released by hand.
type targetWorld struct {
	*selectionWorld
	staged  bool // the environments are Stages, instead of values of a context key
	commit  string
	commits int
}

func newTargetWorld(t *testing.T, staged bool) *targetWorld {
	return &targetWorld{selectionWorld: newSelectionWorld(t), staged: staged, commit: merged}
}

func inBothLayouts(t *testing.T, test func(w *targetWorld)) {
	t.Run("context", func(t *testing.T) { test(newTargetWorld(t, false)) })
	t.Run("Stages", func(t *testing.T) { test(newTargetWorld(t, true)) })
}

var partName = regexp.MustCompile(`(^| )[a-z]`)

// path returns the construct path of a stack that is given as ENVIRONMENT/ID, or an app with such Stages.
func (w *targetWorld) path(text string) string {
	if !w.staged {
		return text
	}
	return partName.ReplaceAllStringFunc(text, strings.ToUpper)
}

// declare is like that of a selectionWorld, but every name is in lower case, and Stages get the file too.
func (w *targetWorld) declare(app string) {
	w.selectionWorld.declare(w.path(app))
	if w.staged {
		var parts []environments.Environment
		for spec := range strings.FieldsSeq(app) {
			name := partSpec.FindStringSubmatch(spec)[1]
			parts = append(parts, environments.Environment{Name: name, Stacks: []string{w.path(name + "/**")}})
		}
		w.writeFile(parts)
	}
	w.edit("prod", func(e *environments.Environment) { e.Deploy = environments.Manual })
}

func (w *targetWorld) readFile() []environments.Environment {
	all, err := readEnvironments(filepath.Join(w.dir, environments.File))
	w.must(err)
	return all
}

func (w *targetWorld) writeFile(all []environments.Environment) {
	text, err := environments.Marshal(all)
	w.must(err)
	w.write(environments.File, string(text))
}

// edit changes an entry of the file, if there is one with that name.
func (w *targetWorld) edit(name string, change func(*environments.Environment)) {
	all := w.readFile()
	for i := range all {
		if all[i].Name == name {
			change(&all[i])
		}
	}
	w.writeFile(all)
}

// propose declares the app of a pull request. The present one becomes its base.
func (w *targetWorld) propose(app string) {
	w.remove("base")
	w.must(os.CopyFS(filepath.Join(w.dir, "base/cdk.out"), os.DirFS(filepath.Join(w.dir, "cdk.out"))))
	w.declare(app)
}

// push adds a commit to the default branch.
func (w *targetWorld) push() {
	w.commits++
	next := fmt.Sprintf("%040d", w.commits)
	w.hub.Push("main", next, w.commit)
	w.commit = next
}

// deploy declares an app, and deploys dev and prod.
func (w *targetWorld) deploy(app string) {
	w.t.Helper()
	w.declare(app)
	w.keep(w.merge("dev"))
	w.keep(w.request("prod", "deploy --yes"))
}

func (w *targetWorld) step(event, command, target string) call {
	with := map[string]string{"command": command, "target": target, "app": "cdk.out"}
	return call{with: with, event: event, env: []string{"GITHUB_SHA=" + w.commit}}
}

func (w *targetWorld) merge(target string) call { return w.step("push", "deploy", target) }

func (w *targetWorld) drift(target string) call { return w.step("schedule", "drift", target) }

func (w *targetWorld) check(target string) call {
	return w.selectionWorld.check().and("stacks", "").and("target", target)
}

// request returns the step of the manual workflow that executes a request.
func (w *targetWorld) request(target, request string) call {
	command := "manual run"
	if strings.HasPrefix(request, "state list") || strings.HasPrefix(request, "events") {
		command = "manual check"
	}
	return w.step("workflow_dispatch", command, target).and("request", request)
}

// destroy makes both runs that destroy a removed stack, and returns the second.
func (w *targetWorld) destroy(target, stack string) call {
	w.t.Helper()
	log := w.wantRefused(w.request(target, "state destroy "+stack), "needs approval").log
	return w.request(target, "state destroy "+stack+" --approved-plan "+regexp.MustCompile(`approved-plan:? ([0-9a-f]{32})|$`).FindStringSubmatch(log)[1])
}

// declareTopLevel writes an assembly without Stages. Each stack is ID, or ID>DEPENDENCY.
func (w *targetWorld) declareTopLevel(stacks ...string) {
	var artifacts []string
	for _, spec := range stacks {
		id, dependency, _ := strings.Cut(spec, ">")
		w.write("cdk.out/"+id+".json", `{"Resources": {`+w.resources(id)+`}}`)
		artifacts = append(artifacts, fmt.Sprintf(`%q: {"type": "aws:cloudformation:stack", "environment": "aws://%s/us-east-1", "dependencies": %q, "properties": {"templateFile": "%[1]s.json"}}`,
			id, selectionAccount, strings.Fields(dependency)))
	}
	w.write("cdk.out/manifest.json", `{"version": "48.0.0", "artifacts": {`+strings.Join(artifacts, ",")+`}}`)
}
