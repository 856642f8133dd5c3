package compat

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/org/cdkd-action/ci/github/githubtest"
)

const (
	repository = "acme/shop"
	pullNumber = 7
)

// runStep runs the Action for an event, with further environment variables.
func (a *account) runStep(event string, env ...string) (string, int) {
	a.t.Helper()
	payload := filepath.Join(a.dir, "event.json")
	repo := `{"full_name": "` + repository + `"}`
	check(a.t, os.WriteFile(payload, []byte(`{"number": 7, "pull_request": {"number": 7, "head": {"sha": "head", "repo": `+repo+`}, "base": {"repo": `+repo+`}}}`), 0o600))
	stdout, code := a.run("action", append(env, "GITHUB_ACTIONS=true", "GITHUB_EVENT_NAME="+event, "GITHUB_EVENT_PATH="+payload,
		"GITHUB_OUTPUT="+filepath.Join(a.dir, "outputs"), "INPUT_GITHUB-TOKEN=ghs_token", "INPUT_FORCE-STATEFUL-RECREATION=true")...)
	return string(stdout), code
}

// The comment's plan has a create, two updates and a replacement.
func TestPlanCommentFromAnEarlierReleaseStillCountsAsReviewed(t *testing.T) {
	scenario{name: "reviewed", since: sixthRelease, marker: `"Comments"`, write: func(a *account) {
		hub := a.inWorkflow("c1")
		a.wantExit(0, "deploy --app v1")
		if stdout, code := a.runStep("pull_request", "INPUT_COMMAND=diff", "INPUT_APP=v2"); code != 0 {
			a.t.Fatalf("diff: exit code %d\n%s", code, stdout)
		}
		for _, c := range hub.Comments(repository, pullNumber) {
			a.comments = append(a.comments, c.Body)
		}
	}}.forEachBucket(t, func(a *account) {
		hub := a.inWorkflow("c2")
		for _, body := range a.comments {
			hub.Add(repository, pullNumber, githubtest.Actions, body)
		}
		hub.Open(repository, pullNumber, "head")
		hub.Merge(repository, "c2", pullNumber)
		deploy := func(value string) (string, int) {
			return a.runStep("push", "INPUT_COMMAND=deploy", "INPUT_APP=v2", "INPUT_REQUIRE-REVIEWED-PLAN=true", "INPUT_PARAMETERS=Value="+value)
		}

		if stdout, code := deploy("unreviewed"); code != 1 || !strings.Contains(stdout, "plan-changed") {
			a.t.Errorf("a value that the comment does not show: exit code %d, want a refusal\n%s", code, stdout)
		}
		a.wantDeployed("v1")
		if stdout, code := deploy("added"); code != 0 {
			a.t.Fatalf("the reviewed plan: exit code %d\n%s", code, stdout)
		}
		a.wantDeployed("v2")
	})
}
