package cli

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/org/cdkd-action/internal/testutil/githubtest"
	"github.com/org/cdkd-action/internal/testutil/jobrunner"
	"github.com/org/cdkd-action/internal/testutil/oidctest"
)

// A checkRepository has the workflows of a plain init. A commit's app is a list of resources such as
// Prod.Orders, each in the stack Shop of a Stage. All but Jobs are tables.
type checkRepository struct {
	*commentsRepository
	pulls int
}

// newCheckRepository runs init for an app, whose assembly it commits by mistake.
func newCheckRepository(t *testing.T, app, flags string) *checkRepository {
	r := &checkRepository{commentsRepository: newAppRepository(t)}
	r.commitStages(app)
	r.shell("cd infra && cp -R app cdk.out && cdkd-action init --default-branch main --region us-east-1 --account 123456789012 " + flags)
	return r
}

func (r *checkRepository) commitStages(app string) {
	r.check(os.RemoveAll(filepath.Join(r.dir, "infra/app")))
	resources := map[string][]string{}
	var stages []string
	for item := range strings.FieldsSeq(app) {
		stage, name, _ := strings.Cut(item, ".")
		if item == brokenApp {
			r.write("infra/app/broken", "")
			continue
		}
		body := `"AWS::DynamoDB::Table", "Properties": {"BillingMode": "PAY_PER_REQUEST",
			"KeySchema": [{"AttributeName": "id", "KeyType": "HASH"}], "AttributeDefinitions": [{"AttributeName": "id", "AttributeType": "S"}]}`
		if name == "Jobs" {
			body = `"AWS::SNS::Topic"`
		}
		if resources[stage] == nil {
			stages = append(stages, fmt.Sprintf(`%q: {"type": "cdk:cloud-assembly", "properties": {"directoryName": %[1]q}}`, stage))
		}
		resources[stage] = append(resources[stage], fmt.Sprintf(`%q: {"Type": %s}`, name, body))
	}
	for stage, list := range resources {
		r.write("infra/app/"+stage+"/shop.json", `{"Resources": {`+strings.Join(list, ",")+`}}`)
		r.write("infra/app/"+stage+"/manifest.json", fmt.Sprintf(`{"version": "48.0.0", "artifacts": {"%s-Shop": {"type": "aws:cloudformation:stack",
			"displayName": "%[1]s/Shop", "environment": "aws://unknown-account/unknown-region", "properties": {"templateFile": "shop.json"}}}}`, stage))
	}
	r.write("infra/app/manifest.json", `{"version": "48.0.0", "artifacts": {`+strings.Join(stages, ",")+`}}`)
	r.shell("git add --all && git -c user.name=n -c user.email=e@example.com commit --allow-empty --message Edit")
}

// wantVerdict runs both synth jobs and the check for a pull request.
func (r *checkRepository) wantVerdict(p proposal) {
	t, temp := r.t, r.t.TempDir()
	t.Helper()
	r.commitStages(p.base)
	r.commitStages(p.head)
	synth, diff := r.shell("cat .github/workflows/cdkd-synth-infra.yml"), r.shell("cat .github/workflows/cdkd-diff-infra.yml")
	workflow, err := githubtest.ReadWorkflow([]byte(diff))
	r.check(err)
	const job = "cdk-check-infra"
	granted := workflow.Granted(job)
	if p.fork {
		granted = githubtest.Permissions{"actions": "read", "contents": "read", "pull-requests": "read"}
	}
	r.hub.Grant("ghs_job", githubtest.Actions, granted)
	r.pulls++
	number := 10 + r.pulls
	from, event := r.open(number, p)
	r.check(os.WriteFile(temp+"/event.json", event, 0o600))
	r.check(os.WriteFile(temp+"/summary", nil, 0o600))
	ref := fmt.Sprintf("refs/pull/%d/merge", number)
	contexts := map[string]string{
		"github.event_name": "pull_request", "github.ref": ref, "github.token": "ghs_job",
		"github.event.pull_request.head.repo.full_name": from,
		"github.event.pull_request.labels.*.name":       p.eventLabels,

		"github.actions": "true", "github.repository": repository, "github.sha": merged, "github.run_id": "1",
		"github.server_url": "https://github.com", "github.api_url": r.hub.URL, "github.graphql_url": r.hub.GraphQL,
		"github.event_path": temp + "/event.json", "github.step_summary": temp + "/summary",
	}
	runner := jobrunner.Runner{Actions: "../..", Home: t.TempDir(), Store: t.TempDir(), Program: "exec cdkd-action action",
		Env: slices.Concat(os.Environ(), r.aws.Env(), []string{
			"PATH=" + r.bin + ":" + os.Getenv("PATH"), "INPUT_GITHUB-TOKEN=ghs_job",
			"AWS_ACCESS_KEY_ID=", "AWS_SECRET_ACCESS_KEY=", "AWS_EC2_METADATA_DISABLED=true", "ACTIONS_ID_TOKEN_REQUEST_URL=",
		})}
	run := func(workflow, job string) jobrunner.Result {
		runner.Workspace = t.TempDir()
		r.shell("git clone . '" + runner.Workspace + "'")
		return runner.Run(t, workflow, job, contexts)
	}
	for _, base := range []bool{false, true} {
		contexts["inputs.base"] = fmt.Sprint(base)
		if err := run(synth, "synth").Err; (err != nil) != (!base && !p.fork && p.head == brokenApp) {
			t.Fatalf("%s: synth (base: %t): got error %v", p.name, base, err)
		}
	}
	if !p.fork && p.head == brokenApp {
		contexts["needs.synth.result"] = "failure"
	}
	if !p.fork {
		sts := oidctest.Start(t, r.dir, repository, r.aws.URL)
		runner.Env = append(runner.Env, "AWS_ENDPOINT_URL_STS="+sts,
			"ACTIONS_ID_TOKEN_REQUEST_TOKEN=request-token", "ACTIONS_ID_TOKEN_REQUEST_URL="+sts+"/token?job="+job+"&ref="+ref)
	}
	r.aws.ClearLog()
	result := run(diff, job)
	if (result.Err != nil) != p.fails || strings.Contains(result.Log, labelAdvice) != p.advisesLabel || !strings.Contains(result.Log, p.logs) {
		t.Errorf("%s: want a failure: %t, advice on the label: %t, and %q; got error %t in:\n%s", p.name, p.fails, p.advisesLabel, p.logs, result.Err != nil, result.Log)
	}
	requests, comments := len(r.aws.Log()), len(r.hub.Comments(repository, number))
	if p.fork && requests+comments > 0 {
		t.Errorf("%s: got %d AWS requests and %d comments, want none", p.name, requests, comments)
	}
	if !p.fork && comments != 1 {
		t.Errorf("%s: got %d comments, want one", p.name, comments)
	}
}

func TestGeneratedCheckFailsOnDataLossUntilItIsAccepted(t *testing.T) {
	const app, without, label = "Prod.Orders Prod.Jobs", "Prod.Jobs", "bug,Accept-Data-Loss"
	r := newCheckRepository(t, app, "")
	for _, p := range []proposal{
		{name: "deletes a topic", base: app, head: "Prod.Orders"},
		{name: "deletes a table", base: app, head: without, labels: "bug", fails: true, advisesLabel: true, logs: "Orders"},
		{name: "rerun with the label", base: app, head: without, labels: label},
		{name: "rerun after the label was removed", base: app, head: without, eventLabels: "accept-data-loss", fails: true, advisesLabel: true},
		{name: "pushed after the label", base: app, head: without, labels: label, pushedAfterLabels: true, fails: true, advisesLabel: true},
		{name: "after a merged loss", base: without, head: without},
		{name: "harmless fork", base: "Prod.Orders", head: app, fork: true, logs: "Jobs"},
		{name: "fork deletes a table", base: app, head: without, fork: true, fails: true, advisesLabel: true, logs: "Orders"},
		{name: "broken base", base: brokenApp, head: app, fails: true, advisesLabel: true, logs: "the base branch was not synthesized"},
		{name: "broken base, with the label", base: brokenApp, head: app, labels: label},
		{name: "broken fork", base: app, head: brokenApp, fork: true, fails: true, advisesLabel: true, logs: "If the app did not synthesize"},
		{name: "broken fork, with the label", base: app, head: brokenApp, fork: true, labels: label},
		{name: "broken head, despite the label", base: app, head: brokenApp, labels: label, fails: true, logs: "If the app did not synthesize"},
	} {
		r.wantVerdict(p)
	}
}

func TestGeneratedCheckPassesARecordedRename(t *testing.T) {
	r := newCheckRepository(t, "Prod.Orders", "")
	r.wantVerdict(proposal{name: "not recorded", base: "Prod.Orders", head: "Prod.Sales", fails: true, advisesLabel: true})
	for _, scope := range []string{"", `"account": "123456789012", "region": "us-east-1", `} {
		r.write("infra/cdkd-moves.json", `{"environments": [{`+scope+`"resources": {"Prod-Shop.Orders": "Prod-Shop.Sales"}}]}`)
		r.wantVerdict(proposal{name: "recorded " + scope, base: "Prod.Orders", head: "Prod.Sales", logs: "Sales"})
	}
	r.write("infra/cdkd-moves.json", `{"environments": [{"account": "123456789012", "resources": {"Prod-Shop.Orders": "Prod-Shop.Sales"}},
		{"account": "210987654321", "resources": {"Prod-Shop.A": "Prod-Shop.B"}}]}`)
	r.wantVerdict(proposal{name: "recorded for one of two accounts", base: "Prod.Orders", head: "Prod.Sales", fails: true, advisesLabel: true})
}

func TestGeneratedCheckFailsOnAStageThatNoJobDeploys(t *testing.T) {
	const app, larger = "Dev.Orders", "Dev.Orders Prod.Orders"
	r := newCheckRepository(t, app+" Laptop.Orders", "--stacks Dev")
	r.wantVerdict(proposal{name: "a Stage exists only where init ran", base: app, head: app})
	r.wantVerdict(proposal{name: "a Stage exists only on the runner", base: app + " Runner.Orders", head: app + " Runner.Orders"})
	r.wantVerdict(proposal{name: "a new Stage", base: app, head: larger, fails: true, advisesLabel: true, logs: "Each new stack needs an environment"})

	const file = "infra/cdkd-environments.json"
	const entries = `{"environments": [{"name": "dev", "stacks": ["Dev/**"]}, {"name": "prod", "stacks": ["Prod/**"], "deploy": %q}]}`
	r.write(file, fmt.Sprintf(entries, "never"))
	r.wantVerdict(proposal{name: "left out on purpose", base: app, head: larger})

	r.write(file, fmt.Sprintf(entries, "push"))
	r.shell("cd infra && rm -r cdk.out && cp -R app cdk.out && cdkd-action init --update")
	r.wantVerdict(proposal{name: "updated", base: app, head: larger, logs: "Prod-Shop"})
}

// The pull request also generates the workflows again, so their patterns no longer select the old Stage.
func TestGeneratedCheckFailsOnARenamedStage(t *testing.T) {
	r := newCheckRepository(t, "Live.Orders", "")
	r.wantVerdict(proposal{name: "renamed", base: "Prod.Orders", head: "Live.Orders", fails: true, advisesLabel: true, logs: `{"stacks": {"Prod-Shop": "Live-Shop"}}`})
	r.write("infra/cdkd-moves.json", `{"environments": [{"stacks": {"Prod-*": "Live-*"}}]}`)
	r.wantVerdict(proposal{name: "with the entry", base: "Prod.Orders", head: "Live.Orders", fork: true, logs: "1 to move"})
}
