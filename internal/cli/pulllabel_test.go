package cli

import (
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/org/cdkd-action/internal/sandbox"
)

// edit replaces text in a file.
func (w *pullWorld) edit(name string, pairs ...string) {
	w.t.Helper()
	text, err := os.ReadFile(filepath.Join(w.dir, name))
	if err != nil {
		w.t.Fatal(err)
	}
	w.write(name, strings.NewReplacer(pairs...).Replace(string(text)))
}

// advisedForm returns the contexts of the manual run that the latest comment advises.
func (w *pullWorld) advisedForm() map[string]string {
	w.t.Helper()
	comments := w.comments()
	line := regexp.MustCompile("(?m)the environment of `(\\w+)/.*: (command .*)$").FindStringSubmatch(comments[len(comments)-1])
	if line == nil {
		w.t.Fatal("the comment advises no manual run")
	}
	form := map[string]string{"inputs.environment": strings.ToLower(line[1]), "inputs.replace": "false"}
	for _, field := range regexp.MustCompile("([\\w-]+) `([^`]*)`").FindAllStringSubmatch(line[2], -1) {
		form["inputs."+field[1]] = field[2]
	}
	return form
}

func TestLabelAcceptsWhatTheAdvisedManualRunDeploys(t *testing.T) {
	const (
		environments = "environments dev=A/us-east-1 prod=B/us-east-1"
		queue        = `, "Jobs": {"Type": "AWS::SQS::Queue"}`
		topic        = `, "News": {"Type": "AWS::SNS::Topic", "Properties": {"TopicName": "news"}}`
	)
	for name, tt := range map[string]struct {
		layout, app, more string
		edits             []string
		inputs            string
		hasEntry          bool // the comment advises a delete entry instead of the label
	}{
		"a table gets another name": {environments, "dev/Api prod/Api", "", []string{"prod.Api", "orders"}, "force-stateful-recreation `Api:Orders`\n", false},
		"a named table gets another key": {
			"stages Dev=A/us-east-1 Prod=A/us-east-1", "Dev/Api Prod/Api", "", []string{`"id"`, `"key"`}, "force-stateful-recreation `Prod-Api:Orders`, replace `true`", false,
		},
		"two stores": {
			environments, "dev/Api prod/Api", queue, []string{"prod.Api", "orders", `Queue"`, `Queue", "Properties": {"QueueName": "jobs"}`}, "`Api:Orders,Api:Jobs`", false,
		},
		"a table is removed": {environments, "dev/Api prod/Api", topic, nil, "force-stateful-recreation `Api:Orders`", true},
	} {
		t.Run(name, func(t *testing.T) {
			w := newDestroyWorld(t, tt.layout, tt.app)
			w.hub.AddFile(".github/workflows/cdkd-manual.yml")
			prod := strings.Fields(tt.app)[1]
			w.additions[prod] = tt.more
			w.merge(tt.app)
			w.must(os.RemoveAll(filepath.Join(w.dir, "base")))
			w.must(os.CopyFS(filepath.Join(w.dir, "base/cdk.out"), os.DirFS(filepath.Join(w.dir, "cdk.out"))))
			w.edit("cdk.out/"+prod+".json", tt.edits...)
			check := w.inputsOf(w.workflow("diff"), "cdk-check", map[string]string{"github.event_name": "pull_request"})
			w.inputs = map[string]string{"stacks": check["stacks"], "role-arn": check["role-arn"]}
			manualRun := `\[manual workflow\]\(https://github.com/acme/shop/actions/workflows/cdkd-manual.yml\).*` + tt.inputs
			if tt.hasEntry {
				w.write("cdk.out/"+prod+".json", `{"Resources": {`+strings.TrimPrefix(topic, ",")+`}}`)
				w.want(false, `"delete": \["Api.Orders"\]`, "!"+howToAccept, "!manual workflow")
			} else {
				w.want(false, checkFailed+".*"+howToAccept, manualRun, "!cdkd-action deploy")
			}
			w.label()
			w.want(true, checkPassed+" because the label", manualRun, "Refused")
			form := w.advisedForm()

			w.event, w.inputs["fail-on"], w.inputs["comment"] = "merge_group", "never", "false"
			w.want(true)
			w.event, w.inputs = "pull_request", map[string]string{"stacks": check["stacks"], "role-arn": check["role-arn"]}
			w.push()
			w.want(false)
			w.label()

			w.inputs = nil
			w.hub.Merge(repository, merged, pullNumber)
			if log, passed := w.step(w.inputsOf(w.workflow("deploy"), "deploy-prod", map[string]string{}), "push"); passed || !strings.Contains(log, "refused") {
				t.Fatalf("the merge's deploy passed: %t, want a refusal:\n%s", passed, log)
			}
			deploy := func() (log string, passed bool) {
				return w.step(w.inputsOf(w.workflow("manual"), "manual", maps.Clone(form)), "workflow_dispatch")
			}
			log, _ := deploy()
			digest := advisedDigest.FindStringSubmatch(log)
			if digest == nil {
				t.Fatalf("the first run advises no digest:\n%s", log)
			}
			form["inputs.approved-plan"] = digest[1]
			if log, passed := deploy(); !passed {
				t.Fatalf("the advised run failed:\n%s", log)
			}
			if log, passed := w.step(w.inputsOf(w.workflow("deploy"), "deploy-prod", map[string]string{}), "push"); !passed || !strings.Contains(log, "No changes") {
				t.Errorf("the next deploy passed: %t, want no changes:\n%s", passed, log)
			}
		})
	}
}

func TestLabelAcceptsNoRefusalThatNeedsAnEdit(t *testing.T) {
	const app = "prod@B:Api=Orders prod@B:Web=Sales"
	w := newPullWorld(t)
	named := []string{`"AWS::DynamoDB::Table", "Properties": {`, `"AWS::DynamoDB::Table", "UpdateReplacePolicy": "Retain", "Properties": {"TableName": "orders", `}
	w.propose(app, app)
	w.edit("base/cdk.out/prod/Api.json", named...)
	if log, passed := w.step(map[string]string{"command": "deploy", "app": "base/cdk.out", "stacks": "prod/**", "role-arn": roleIn("B"), "comment": "off"}, "push"); !passed {
		t.Fatal(log)
	}
	w.label()
	w.edit("cdk.out/prod/Api.json", named...)
	w.edit("cdk.out/prod/Web.json", `"id"`, `"key"`)
	w.want(true, "Web:Sales")

	w.write("cdkd-moves.json", `{"environments": [{"delete": ["Api.Orders"]}]}`)
	w.want(false, "still declares", "!"+howToAccept, "!manual workflow")
	w.write("cdkd-moves.json", `{"environments": []}`)

	w.edit("cdk.out/prod/Api.json", `"id"`, `"key"`) // the retained table keeps its name
	w.want(false, "same name", "!"+howToAccept, "!manual workflow")
	w.write("cdk.out/prod/Api.json", `{"Resources": {"Jobs": {"Type": "AWS::SNS::Topic", "Properties": {"TopicName": {"Ref": "Missing"}}}}}`)
	w.want(false, "Missing", "!"+howToAccept, "!manual workflow")
}

func TestCheckAdvisesARerunAfterAnOutage(t *testing.T) {
	for name, mentions := range map[string]string{"the bucket": "", "one stack's state": "Api/us-east-1/state.json"} {
		t.Run(name, func(t *testing.T) {
			w := newPullWorld(t)
			w.deployed(twoAccounts, "")
			w.propose(twoAccounts, withJobs(twoAccounts))
			outage := w.accounts[1].AddFault(sandbox.Fault{Service: "s3", Mentions: mentions, Status: http.StatusServiceUnavailable, Code: "ServiceUnavailable"})
			w.want(false, checkFailed+"[^#]*AWS was unavailable[^#]*rerun this job", "!"+lossLabel)
			w.accounts[1].RemoveFault(outage)
			w.want(true, "!unavailable")
		})
	}
}
