package compat

import (
	"fmt"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/tools/txtar"

	"github.com/org/cdkd-action/internal/testutil/githubtest"
	"github.com/org/cdkd-action/internal/testutil/jobrunner"
)

// A recordedJob is a job that the last release's init generated.
type recordedJob struct{ archive, file, id string }

// A runEvent describes why a job runs, and for whom.
type runEvent struct {
	name           string
	fork, readOnly bool
}

func TestJobsOfTheLastReleaseFailOnlyIfAnOutageLeavesAPlanOutdated(t *testing.T) {
	diff := recordedJob{"workflows.txtar", "cdkd-diff.yml", "cdk-check"}
	deploy := recordedJob{"workflows.txtar", "cdkd-deploy.yml", "deploy-aws"}
	preview := recordedJob{"workflows-previews.txtar", "cdkd-previews.yml", "preview"}
	comments := recordedJob{"workflows-comments.txtar", "cdkd-comments.yml", "cdk-plan"}
	pull := runEvent{name: "pull_request"}
	for name, tt := range map[string]struct {
		job           recordedJob
		event         runEvent
		failsInOutage bool
	}{
		"diff":                      {diff, pull, true},
		"diff, read-only token":     {diff, runEvent{name: "pull_request", readOnly: true}, true},
		"diff in a merge queue":     {diff, runEvent{name: "merge_group"}, false},
		"deploy":                    {deploy, runEvent{name: "push"}, false},
		"preview":                   {preview, pull, false},
		"comments":                  {comments, pull, true},
		"comments, read-only token": {comments, runEvent{name: "pull_request", readOnly: true}, true},
		"comments for a fork":       {comments, runEvent{name: "pull_request", readOnly: true, fork: true}, false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			a := newAccount(t)
			hub := a.inWorkflow("c1")
			for run := 1; run <= 3; run++ {
				want, outage := 0, run == 3
				if outage {
					limitRequests(hub)
				}
				if outage && tt.failsInOutage {
					want = 1
				}
				if log, code := a.runJob(hub, tt.job, tt.event, run); code != want {
					t.Fatalf("run %d: exit code %d, want %d\n%s", run, code, want, log)
				}
			}
		})
	}
}

// limitRequests answers more requests than a step sends with a rate limit.
func limitRequests(hub *githubtest.Server) {
	for range 100 {
		hub.Next(func(w http.ResponseWriter, _ *http.Request) bool {
			w.WriteHeader(http.StatusTooManyRequests)
			return true
		})
	}
}

// runJob runs the Action's step of a job for the commit cN, where N is the ID of the run. The step has the
// job's permissions, but the account's state bucket and, except for a fork, its credentials.
func (a *account) runJob(hub *githubtest.Server, job recordedJob, by runEvent, run int) ([]byte, int) {
	a.t.Helper()
	workflow := job.workflow(a.t)
	hub.Grant("ghs_job", githubtest.Actions, workflow.Granted(job.id))
	if by.readOnly {
		hub.Token("ghs_job", githubtest.Actions, false)
	}
	commit, ref, head := fmt.Sprint("c", run), "refs/heads/main", repository
	if by.name == "pull_request" {
		ref = fmt.Sprintf("refs/pull/%d/merge", pullNumber)
		hub.Open(repository, pullNumber, commit)
	}
	if by.fork {
		head = "someone/shop"
	}
	const stack = `{"version": "48.0.0", "artifacts": {"Preview-7-App": {"type": "aws:cloudformation:stack", "displayName": "Preview-7/App", "properties": {"templateFile": "App.json"}}}}`
	const queue = `{"Resources": {"Jobs": {"Type": "AWS::SQS::Queue", "Properties": {"DelaySeconds": %d}}}}`
	for name, text := range map[string]string{
		".git/HEAD":                  commit,
		"cdk.out/manifest.json":      stack,
		"cdk.out/App.json":           fmt.Sprintf(queue, run),
		"base/cdk.out/manifest.json": stack,
		"base/cdk.out/App.json":      fmt.Sprintf(queue, 0),
		"event.json": fmt.Sprintf(`{"pull_request": {"number": %d, "head": {"sha": %q, "repo": {"full_name": %q}}, "base": {"repo": {"full_name": %q}}}}`,
			pullNumber, commit, head, repository),
	} {
		check(a.t, os.MkdirAll(filepath.Dir(filepath.Join(a.dir, name)), 0o755))
		check(a.t, os.WriteFile(filepath.Join(a.dir, name), []byte(text), 0o600))
	}
	env := []string{
		"GITHUB_ACTIONS=true", "GITHUB_EVENT_NAME=" + by.name, "GITHUB_EVENT_PATH=" + filepath.Join(a.dir, "event.json"),
		"GITHUB_SHA=" + commit, "GITHUB_REF=" + ref, "GITHUB_SERVER_URL=https://github.com", fmt.Sprint("GITHUB_RUN_ID=", run), "GITHUB_RUN_ATTEMPT=1",
		"GITHUB_OUTPUT=" + filepath.Join(a.dir, "outputs"), "INPUT_GITHUB-TOKEN=ghs_job",
	}
	if by.fork {
		env = append(env, "AWS_ACCESS_KEY_ID=", "AWS_SECRET_ACCESS_KEY=")
	}
	contexts := map[string]string{"github.event_name": by.name, "github.event.number": fmt.Sprint(pullNumber), "env.PREVIEW": "Preview-7"}
	for _, step := range workflow.Jobs[job.id].Steps {
		if step.With["command"] == "" {
			continue
		}
		delete(step.With, "role-arn")
		delete(step.With, "state-bucket")
		for name, v := range step.With {
			env = append(env, "INPUT_"+strings.ToUpper(name)+"="+jobrunner.Interpolate(a.t, v, contexts))
		}
	}
	return a.run("action", env...)
}

func (j recordedJob) workflow(t *testing.T) *githubtest.Workflow {
	archive, err := txtar.ParseFile(filepath.Join("testdata/release", j.archive))
	check(t, err)
	files, err := txtar.FS(archive)
	check(t, err)
	text, err := fs.ReadFile(files, j.file)
	check(t, err)
	workflow, err := githubtest.ReadWorkflow(text)
	check(t, err)
	return workflow
}
