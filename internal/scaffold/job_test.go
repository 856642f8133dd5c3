package scaffold

import (
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/org/cdkd-action/internal/testutil/jobrunner"
)

// A runner runs generated jobs, each in a new copy of a repository and without npm's downloads.
type runner struct {
	jobrunner.Runner
	t      testing.TB
	source string
	bin    string // first on the PATH
}

// withoutCertificates keeps Node.js from reading a machine's extra certificates, which takes most of its start.
const withoutCertificates = "NODE_EXTRA_CA_CERTS="

func newRunner(t testing.TB, source string, env ...string) *runner {
	home, bin := filepath.Join(t.TempDir(), "home"), t.TempDir()
	return &runner{t: t, source: source, bin: bin, Runner: jobrunner.Runner{
		Actions: "../..", Home: home, Workspace: filepath.Join(home, "work"), Store: t.TempDir(),
		Env: slices.Concat(os.Environ(), env, []string{
			"npm_config_cache=" + home + "/.npm", "npm_config_update_notifier=false", "CI=true", "PATH=" + bin + ":" + os.Getenv("PATH"), "ACTIONS_ID_TOKEN_REQUEST_URL=",
		}),
	}}
}

func (r *runner) checkOut() {
	check(r.t, os.RemoveAll(r.Home))
	check(r.t, os.CopyFS(r.Workspace, os.DirFS(r.source)))
}

// try runs the job synth for an event. The event "merged" is that of a pull request after its merge.
func (r *runner) try(workflow, event string) jobrunner.Result {
	r.t.Helper()
	contexts := map[string]string{"github.event_name": event}
	switch event {
	case "pull_request":
		contexts["github.ref"], contexts["github.event.number"] = "refs/pull/1/merge", "1"
	case "merged":
		contexts["github.event_name"] = "pull_request"
	}
	r.checkOut()
	return r.Run(r.t, workflow, "synth", contexts)
}

func (r *runner) run(workflow, event string) jobrunner.Result {
	r.t.Helper()
	result := r.try(workflow, event)
	check(r.t, result.Err)
	return result
}

func (r *runner) shell(dir, script string, env ...string) string {
	r.t.Helper()
	cmd := exec.CommandContext(r.t.Context(), "bash", "-ec", script)
	cmd.Dir, cmd.Env = filepath.Join(r.Workspace, dir), slices.Concat(r.Env, env)
	out, err := cmd.CombinedOutput()
	if err != nil {
		r.t.Fatalf("%s: %v\n%s", script, err, out)
	}
	return string(out)
}

// stub replaces a program with a script, which first prints the directory and the command.
func (r *runner) stub(program, script string) {
	check(r.t, os.WriteFile(filepath.Join(r.bin, program), []byte("#!/bin/sh\necho \"${PWD##*/}: ${0##*/} $*\" >&2\n"+script), 0o755))
}

// files returns the mode and text of each file below a directory of the workspace.
func (r *runner) files(dir string) map[string]string {
	all, root := map[string]string{}, os.DirFS(filepath.Join(r.Workspace, dir))
	check(r.t, fs.WalkDir(root, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		info, err := entry.Info()
		if err != nil {
			return err
		}
		text, _ := fs.ReadFile(root, name) // a link to a directory has no text
		all[name] = info.Mode().String() + "\n" + string(text)
		return nil
	}))
	return all
}

// A workflowFile has the conditions and inputs of a workflow's steps.
type workflowFile struct {
	Env  map[string]string
	Jobs map[string]struct {
		If, Environment string
		Concurrency     struct{ Group string }
		Steps           []struct {
			If   string
			With map[string]string
		}
	}
}

func readJobs(t *testing.T, root, name string) (w workflowFile) {
	t.Helper()
	check(t, yaml.Unmarshal([]byte(readWorkflow(t, root, name)), &w))
	return w
}

// commands returns the given inputs of each step of a job that runs the Action.
func (w workflowFile) commands(t *testing.T, job string, contexts map[string]string, inputs ...string) string {
	t.Helper()
	for name, text := range w.Env {
		contexts["env."+name] = jobrunner.Interpolate(t, text, contexts)
	}
	var steps []string
	for _, s := range w.Jobs[job].Steps {
		if s.With["command"] == "" || !jobrunner.Holds(t, s.If, contexts) {
			continue
		}
		var values []string
		for _, input := range inputs {
			values = append(values, jobrunner.Interpolate(t, s.With[input], contexts))
		}
		steps = append(steps, strings.Join(values, " "))
	}
	return strings.Join(steps, "; ")
}
