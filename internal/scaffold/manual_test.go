package scaffold

import (
	"fmt"
	"io"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/org/cdkd-action/internal/testutil/githubtest"
	"github.com/org/cdkd-action/internal/testutil/jobrunner"
	"github.com/org/cdkd-action/internal/testutil/tier"
)

func TestManualWorkflowAcceptsOnlyAssembliesOfTrustedRuns(t *testing.T) {
	tier.Require(t, tier.Integration) // needs curl and jq
	opt := stagesApp(t)
	check(t, Write(t.Context(), opt, io.Discard))
	text := readWorkflow(t, opt.Dir, "manual")
	workflow, err := githubtest.ReadWorkflow([]byte(text))
	check(t, err)
	// find returns the ID of the run whose assembly the job unpacks. Its own run is 9.
	find := func(t *testing.T, token string, runs ...githubtest.Run) (log, from string, err error) {
		hub := githubtest.New()
		defer hub.Close()
		hub.Grant("valid", githubtest.Actions, workflow.Granted("run"))
		r := newRunner(t, t.TempDir())
		r.checkOut()
		r.stub("git", "")
		for _, run := range append(runs, githubtest.Run{ID: 9, Artifacts: []string{"assembly"}}) {
			hub.AddRun(run)
			for _, name := range run.Artifacts {
				id := fmt.Sprint(run.ID)
				r.shell(".", `mkdir -p "$DIR" && touch $ID && tar -cf "$DIR/assembly.tar" $ID`, "DIR="+r.Artifact(id, name), "ID="+id)
			}
		}
		result := r.Run(t, text, "run", map[string]string{
			"github.api_url": hub.URL, "github.repository": "Acme/shop", "github.sha": "c2", "github.token": token, "github.run_id": "9",
			"github.ref_name": "main", "needs.check.outputs.next": "synth", "needs.check.outputs.approved-plan": "d1", "needs.check.outputs.commit": "c1",
		})
		if faults := hub.Faults(); faults != nil {
			t.Errorf("invalid GitHub requests: %q", faults)
		}
		return result.Log, strings.TrimSpace(r.shell(".", "mkdir -p cdk.out && ls cdk.out")), result.Err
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
			newer, want := trusted, "9"
			newer.ID = 2
			if tt.change(&newer); tt.want == accepted {
				want = "2"
			}
			if log, from, err := find(t, "valid", newer); err != nil || from != want || !strings.Contains(log, tt.want) {
				t.Errorf("got %v and the assembly of run %q; want %q, and %q in:\n%s", err, from, want, tt.want, log)
			}
			if _, from, _ := find(t, "valid", trusted, newer); want == "9" && from != "1" {
				t.Errorf("the run hides an older, trusted one: got the assembly of run %q", from)
			}
		})
	}
	if log, from, err := find(t, "revoked", trusted); err != nil || from != "9" || !strings.Contains(log, "::warning") {
		t.Errorf("after a rejected request, got %v and the assembly of run %q; want a warning and the run's own:\n%s", err, from, log)
	}
}

func TestManualJobsGetTheRequestAndTheRolesOfTheChosenEnvironment(t *testing.T) {
	opt := stagesApp(t)
	opt.StateBucket = "state" // in the account of Test, which Prod therefore needs too
	initPipeline(t, opt)
	for _, tt := range []struct{ job, environment, want string }{
		{"check", "test", "manual check test $(id) 1:plan"},
		{"check", "prod", "manual check prod $(id) 1:plan, 2:plan"},
		{"run", "test", "manual run test $(id) 1:deploy"},
		{"run", "prod", "manual run prod $(id) 1:deploy, 2:deploy"},
	} {
		contexts := map[string]string{"inputs.environment": tt.environment, "inputs.command": "$(id)"}
		got := readJobs(t, opt.Dir, "manual").commands(t, tt.job, contexts, "command", "target", "request", "role-arn")
		if shortAccounts.Replace(got) != tt.want {
			t.Errorf("%+v: got %q", tt, got)
		}
	}
}

func TestOnlyTheCheckDecidesWhichManualJobsStart(t *testing.T) {
	opt := stagesApp(t)
	initPipeline(t, opt)
	jobs := readJobs(t, opt.Dir, "manual").Jobs
	for next, want := range map[string]string{"": "check", "run": "check run", "synth": "check synth run"} {
		got := slices.DeleteFunc([]string{"check", "synth", "run"}, func(job string) bool {
			return !jobrunner.Holds(t, jobs[job].If, map[string]string{"needs.check.outputs.next": next})
		})
		if strings.Join(got, " ") != want {
			t.Errorf("next %q starts %q, want %q", next, got, want)
		}
	}
	if jobrunner.HoldsAfterFailure(t, jobs["run"].If, map[string]string{"needs.check.outputs.next": "synth"}) {
		t.Error("the command runs after a failed check or synthesis")
	}
}

func TestManualJobSharesTheEnvironmentAndQueueOfADeployJob(t *testing.T) {
	const (
		contextValue = `{"name": "dev", "context": {"env": "dev"}}, {"name": "prod_eu", "context": {"env": "prod"}, "deploy": "push"}`
		stages       = `{"name": "dev", "stacks": ["Dev/**"]}, {"name": "prod_eu", "stacks": ["Prod/**"], "deploy": "push"}`
	)
	for _, entries := range []string{contextValue, stages} {
		root := checkout(t, "infra/package.json")
		opt := Options{Dir: filepath.Join(root, "infra"), App: "node app.js", Region: "eu-west-1"}
		declare(t, opt, entries)
		initPipeline(t, opt)
		manual, deploy := readJobs(t, root, "manual-infra").Jobs["run"], readJobs(t, root, "deploy-infra").Jobs["deploy-prod-eu-infra"]
		got := jobrunner.Interpolate(t, manual.Environment+" "+manual.Concurrency.Group, map[string]string{"inputs.environment": "prod_eu"})
		if want := "prod-eu-infra cdkd-prod-eu-infra"; got != want || deploy.Environment+" "+deploy.Concurrency.Group != want {
			t.Errorf("the manual job has %q, and the deploy job %+v; want %q", got, deploy, want)
		}
		wantText(t, readWorkflow(t, root, "manual-infra"), `options: ["dev", "prod_eu"]`, true)
		wantText(t, readWorkflow(t, root, "manual-infra"), `git checkout "$GITHUB_SHA" -- 'infra/cdkd-environments.json'`, true)
	}
}

func TestWorkflowsOfTwoEnvironmentsAreShortAndInterpretNoCommand(t *testing.T) {
	inSubdirectory := Options{Dir: filepath.Join(checkout(t, "infra/package.json"), "infra"), App: "node app.js", Region: "eu-west-1", Stacks: []string{"Dev/**", "Prod/**"}}
	passesCommand := regexp.MustCompile(`(?m)^(run-name: "\$\{\{ inputs.environment }}:| +request:) \$\{\{ inputs.command }}`)
	for _, tt := range []struct {
		opt          Options
		root, suffix string
	}{
		{environmentsApp(t, "dev="+devAccount, "prod="+prodAccount), ".", ""}, {stagesApp(t), ".", ""}, {inSubdirectory, "..", "-infra"},
	} {
		initPipeline(t, tt.opt)
		lines := map[string]int{}
		for _, name := range []string{"synth", "diff", "deploy", "drift", "manual"} {
			text := readWorkflow(t, filepath.Join(tt.opt.Dir, tt.root), name+tt.suffix)
			lines[name] = strings.Count(text, "\n")
			lines["all"] += lines[name]
			wantText(t, passesCommand.ReplaceAllString(text, ""), "inputs.command", false)
		}
		t.Log(lines)
		if lines["all"] > 250 || lines["manual"] > 80 {
			t.Errorf("got the numbers of lines %v; want at most 250 in all, and 80 in the manual workflow", lines)
		}
	}
}
