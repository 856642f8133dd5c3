package living_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/sandbox"
)

func TestPartialRevertPreservesTheOtherValues(t *testing.T) {
	t.Parallel()
	variables := func(text string) string { return `"Environment": {"Variables": {` + text + `}}` }
	for name, opt := range map[string]struct {
		engine.DriftOptions
		exitCode int
	}{
		"declared-only": {engine.DriftOptions{Mode: result.DriftRevert, DeclaredOnly: true}, 2},
		"drift-ignore":  {engine.DriftOptions{Mode: result.DriftRevert, Ignore: []string{"*:Tags.Cost*", "AWS::Lambda::*:Environment.Variables.AGENT"}}, 0},
	} {
		t.Run(name, func(t *testing.T) {
			a := newAccount(t, sandbox.None)
			a.deployIt("Lambda::Function", function+`, "Tags": [`+team+`], `+variables(`"MODE": "a", "LEVEL": "info"`), "")
			a.change("It", `{"Tags": [{"Key": "team", "Value": "other"}, {"Key": "CostCenter", "Value": "42"}], `+variables(`"MODE": "b", "LEVEL": null, "AGENT": "on"`)+`}`)
			if run := a.drift(opt.DriftOptions, opt.exitCode); !run.Changed() {
				t.Error("the run reports no change")
			}
			model := a.model("It")
			got := value.JSON(enginetest.Must(value.From([]any{model["Tags"], model["Environment"]})))
			if want := `[[{"Key":"team","Value":"shop"},{"Key":"CostCenter","Value":"42"}],{"Variables":{"AGENT":"on","LEVEL":"info","MODE":"a"}}]`; got != want {
				t.Errorf("got %s, want %s", got, want)
			}
		})
	}
}

func TestAcceptLeavesIgnoredValuesAsDrift(t *testing.T) {
	t.Parallel()
	a := newAccount(t, sandbox.None)
	a.deployIt("SQS::Queue", `"DelaySeconds": 1, "VisibilityTimeout": 10`, "")
	a.change("It", `{"DelaySeconds": 2, "VisibilityTimeout": 20}`)
	a.drift(engine.DriftOptions{Mode: result.DriftAccept, Ignore: []string{"AWS::SQS::Queue:DelaySeconds"}}, 0)
	a.wantDrift("It.DelaySeconds")
}

func TestOwnerExcusesOnlyWhatItExplains(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct{ resourceID, count string }{
		"beyond its limit": {"service/main/web", "13"},
		"another service":  {"service/main/api", "12"},
		"another cluster":  {"service/test/web", "12"},
	} {
		t.Run(name, func(t *testing.T) {
			a := newAccount(t, sandbox.None)
			a.deploy("Shop", resource("It", "ECS::Service", service+`, "DesiredCount": 2`), scalable("ecs:service:DesiredCount", tt.resourceID))
			a.change("It", `{"DesiredCount": `+tt.count+`}`)
			a.wantDrift("It.DesiredCount")
		})
	}
}

func TestOwnersInOtherStacks(t *testing.T) {
	t.Parallel()
	a := newAccount(t, sandbox.None)
	a.deploy("Scaling", scalable("ecs:service:DesiredCount", "service/main/web"))
	a.deploy("Shop", resource("It", "ECS::Service", service+`, "DesiredCount": 2`), resource("Api", "ECS::Service", `"ServiceName": "api", "DesiredCount": 2`))
	const other = "Scaling/us-east-1/state.json"
	reads := func() int {
		defer a.ClearLog()
		return len(slices.DeleteFunc(a.Log(), func(r sandbox.Request) bool { return !strings.HasSuffix(r.Resource, other) }))
	}
	a.ClearLog()
	a.change("It", `{"EnableExecuteCommand": true}`)
	a.wantDrift("It.EnableExecuteCommand")
	if n := reads(); n != 0 {
		t.Errorf("%d reads of another stack for a difference that has no owner, want none", n)
	}

	a.change("It", `{"DesiredCount": 12}`)
	a.change("Api", `{"DesiredCount": 12}`)
	a.wantDrift("Api.DesiredCount", "It.EnableExecuteCommand")
	if n := reads(); n != 1 {
		t.Errorf("%d reads of another stack, want 1", n)
	}

	// Without access to that stack, the counts are reported and stay as they are.
	a.AddFault(sandbox.Fault{Service: "s3", Action: "GetObject", Mentions: other, Status: 403, Code: "AccessDenied"})
	if r := a.drift(detect, 1).Stacks[0].Resources[0]; !strings.Contains(r.Unverified, "DesiredCount") || !strings.Contains(r.Unverified, "stack Scaling") {
		t.Errorf("got %q; want the property and the unreadable stack", r.Unverified)
	}
	a.drift(revert, 2)
	a.drift(accept, 2)
	if model := a.model("It"); model["DesiredCount"] != 12.0 || model["EnableExecuteCommand"] == true {
		t.Errorf("got %v; want only EnableExecuteCommand reverted", model)
	}
	a.wantDrift("Api.DesiredCount", "It.DesiredCount")
}

// Earlier releases stored baselines with the entries of owners, and with values that a read lagged on.
func TestStoredBaselinesAreCorrectedWhenCompared(t *testing.T) {
	t.Parallel()
	a := newAccount(t, sandbox.None)
	a.deploy("Shop", resource("Alerts", "SNS::Topic", ``), resource("Jobs", "SQS::Queue", `"VisibilityTimeout": 61`))
	record := enginetest.RecordOf(t, a.Sandbox, enginetest.ShopKey)
	record.Row("Alerts").Observed.Set("Subscription", []any{enginetest.ParseObject(t, inbox)})
	record.Row("Jobs").Observed.Set("VisibilityTimeout", value.Int(31))
	a.S3.PutObject(enginetest.Bucket, enginetest.ShopKey+"state.json", enginetest.Must(record.Marshal()))
	a.wantQuiet()
}

func TestDeployWithoutAnEarlierBaselineDoesNotAdoptAPublicBucket(t *testing.T) {
	t.Parallel()
	a := newAccount(t, sandbox.None)
	a.deployIt("S3::Bucket", "", blocked)
	record := enginetest.RecordOf(t, a.Sandbox, enginetest.ShopKey)
	record.Row("It").Observed = nil // as after a deploy that was cancelled
	a.S3.PutObject(enginetest.Bucket, enginetest.ShopKey+"state.json", enginetest.Must(record.Marshal()))
	a.change("It", `{"PublicAccessBlockConfiguration": {"BlockPublicPolicy": false}}`)
	a.redeploy()
	a.wantDrift("It.PublicAccessBlockConfiguration")
}

func TestResourceLimitsARevertOrAccept(t *testing.T) {
	t.Parallel()
	a := newAccount(t, sandbox.None)
	queue := func(id string) string { return resource(id, "SQS::Queue", `"DelaySeconds": 1`) }
	a.deploy("Other", queue("Jobs"))
	a.deploy("Shop", queue("Jobs"), queue("Mail"), queue("Orders"))
	for _, id := range []string{"Jobs", "Mail", "Orders"} {
		a.change(id, `{"DelaySeconds": 2}`)
	}
	in := func(mode result.DriftMode, resources ...string) engine.DriftOptions {
		return engine.DriftOptions{Recorded: engine.RecordSelection{All: true}, Mode: mode, Resources: resources}
	}
	a.ClearLog()
	for name, want := range map[string]string{"Jobs": "is in several stacks", "Typo": "have no resource Typo"} {
		if run := a.drift(in(result.DriftRevert, "Mail", name), 1); !strings.Contains(run.Message, want) || a.writes() != nil {
			t.Errorf("got %q and sent %q; want %q and no writes", run.Message, a.writes(), want)
		}
	}
	a.drift(in(result.DriftRevert, "Shop:Jobs"), 0)
	a.drift(in(result.DriftAccept, "Mail"), 0)
	a.wantDrift("Orders.DelaySeconds")
	if diff := cmp.Diff([]any{1.0, 2.0}, []any{a.model("Jobs")["DelaySeconds"], a.model("Mail")["DelaySeconds"]}); diff != "" {
		t.Error(diff)
	}
}
