package scaffold

import (
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/org/cdkd-action/ci/github/githubtest"
	"github.com/org/cdkd-action/internal/testutil/tier"
)

func TestManualWorkflowAcceptsOnlyAssembliesOfTrustedRuns(t *testing.T) {
	tier.Require(t, tier.Integration) // needs curl and jq
	opt := stagesApp(t)
	check(t, Write(t.Context(), opt, io.Discard))
	var workflow struct {
		Jobs map[string]struct {
			Permissions githubtest.Permissions
			Steps       []struct{ Run string }
		}
	}
	check(t, yaml.Unmarshal([]byte(readWorkflow(t, opt.Dir, "manual")), &workflow))
	job := workflow.Jobs["find-plan"]
	find := func(t *testing.T, token string, runs ...githubtest.Run) (log, outputs string, err error) {
		hub := githubtest.New()
		defer hub.Close()
		hub.Grant("valid", githubtest.Actions, job.Permissions)
		for _, run := range runs {
			hub.AddRun(run)
		}
		file := filepath.Join(t.TempDir(), "outputs")
		check(t, os.WriteFile(file, nil, 0o600))
		cmd := exec.CommandContext(t.Context(), "bash", "-eo", "pipefail", "-c", job.Steps[0].Run)
		cmd.Env = []string{"PATH=" + os.Getenv("PATH"), "GITHUB_API_URL=" + hub.URL, "GITHUB_REPOSITORY=Acme/shop", "GITHUB_SHA=c2",
			"GITHUB_OUTPUT=" + file, "TOKEN=" + token, "DIGEST= D1\n", "COMMIT=c1"}
		out, err := cmd.CombinedOutput()
		if faults := hub.Faults(); faults != nil {
			t.Errorf("invalid GitHub requests: %q", faults)
		}
		return string(out), readText(t, file), err
	}

	type run = githubtest.Run
	trusted := run{ID: 1, From: "Acme/shop", Path: ".github/workflows/cdkd-manual.yml", Event: "workflow_dispatch", Branch: "main", Commit: "c2", Artifacts: []string{"plan-d1-c1"}}
	const accepted = "Using the assembly of run 2"
	for _, tt := range []struct {
		name, want string
		change     func(*run)
	}{
		{"manual run", accepted, func(*run) {}},
		{"refused deploy", accepted, func(r *run) { r.Path, r.Event = ".github/workflows/cdkd-deploy.yml@main", "push" }},
		{"fork", "another repository", func(r *run) { r.From = "fork/shop" }},
		{"pull request", "another event", func(r *run) { r.Event = "pull_request" }},
		{"pull request target", "another event", func(r *run) { r.Event = "pull_request_target" }},
		{"other workflow", "another workflow", func(r *run) { r.Path = ".github/workflows/cdkd-drift.yml" }},
		{"other branch", "another branch", func(r *run) { r.Branch = "topic" }},
		{"tag named main, or an earlier head", "another commit", func(r *run) { r.Commit = "c3" }},
		{"assembly of another commit", "No assembly was kept", func(r *run) { r.Artifacts = []string{"plan-d1-c2"} }},
		{"assembly of another plan", "No assembly was kept", func(r *run) { r.Artifacts = []string{"assembly", "plan-d2-c1"} }},
		{"expired", "No assembly was kept", func(r *run) { r.Expired = true }},
	} {
		t.Run(tt.name, func(t *testing.T) {
			newer, want := trusted, ""
			newer.ID = 2
			if tt.change(&newer); tt.want == accepted {
				want = "run=2\nartifact=plan-d1-c1\n"
			}
			if log, outputs, err := find(t, "valid", newer); err != nil || outputs != want || !strings.Contains(log, tt.want) {
				t.Errorf("got %v and the outputs %q; want %q, and %q in:\n%s", err, outputs, want, tt.want, log)
			}
			if _, outputs, _ := find(t, "valid", trusted, newer); want == "" && !strings.HasPrefix(outputs, "run=1\n") {
				t.Errorf("the run hides an older, trusted one: got the outputs %q", outputs)
			}
		})
	}
	if log, outputs, err := find(t, "revoked", trusted); err == nil || outputs != "" {
		t.Errorf("a rejected request did not fail the job:\n%s", log)
	}
}
