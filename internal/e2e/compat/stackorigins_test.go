package compat

import (
	"os"
	"strings"
	"testing"
)

func (a *account) wantOutput(code int, line, text string) {
	a.t.Helper()
	if stdout, got := a.run(line); got != code || !strings.Contains(string(stdout), text) {
		a.t.Errorf("%s: exit code %d, want %d and %q:\n%s", line, got, code, text, stdout)
	}
}

func TestStackThatAnEarlierReleaseRenamedKeepsItsResources(t *testing.T) {
	const renamed = " --app store --override-file renames.json"
	forBuckets(t, "renamed-stack", `"formerNames"`, func(a *account) {
		a.wantExit(0, "deploy --app v1")
		a.wantExit(0, "deploy"+renamed)
	}, func(a *account) {
		a.consent = false
		a.wantExit(0, "diff --fail"+renamed)
		a.wantExit(0, "deploy"+renamed)
		a.wantExit(1, "deploy --app v1")
		a.wantResources(deployed["v1"]...)
		a.wantExit(0, "destroy --yes --app store")
		a.wantResources()
	})
}

// Both environments share an account and region, and the stack's name mentions neither.
func TestStackStaysWithTheEnvironmentThatAnEarlierReleaseRecorded(t *testing.T) {
	const project = " --working-directory environments"
	prepare := func(a *account) {
		a.inWorkflow("c1")
		a.env = append(a.env, "PATH="+os.Getenv("PATH"))
	}
	forBuckets(t, "environment", `"environment": "prod"`, func(a *account) {
		prepare(a)
		a.wantExit(0, "deploy prod/App"+project)
	}, func(a *account) {
		prepare(a)
		a.wantExit(0, "diff --fail prod/App"+project)
		a.editFile("environments/cdkd-environments.json", `"APP": "queue"`, `"APP": "live"`)
		check(a.t, os.CopyFS(a.dir+"/live", os.DirFS(a.dir+"/store")))
		a.editFile("live/manifest.json", `{"Store":`, `{"Live":`)
		a.wantExit(0, "synth --all"+project)
		const destroy = "state destroy App --app cdk.out" + project + " --allowed-stacks "
		a.wantOutput(1, destroy+"dev/**", "was deployed as prod/App")
		a.wantOutput(1, destroy+"prod/**", "needs approval")
	})
}
