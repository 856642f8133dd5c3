package lifecycle_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/cloudwatchlogs"

	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/sandbox"
)

func TestNameLookupsOfAllStacksShareOneConcurrencyLimit(t *testing.T) {
	t.Parallel()
	e, aws := enginetest.NewEngine(t)
	aws.SetLatency("sns", "GetTopicAttributes", 30*time.Millisecond)
	dir := t.TempDir()
	var topics []string
	for i := range 6 {
		topics = append(topics, fmt.Sprintf(`"T%d": {"Type": "AWS::SNS::Topic", "Properties": {}}`, i))
	}
	enginetest.WriteApp(t, dir, map[string]string{"One": strings.Join(topics, ","), "Two": strings.Join(topics, ",")})
	run, err := e.Deploy(t.Context(), enginetest.DeployAll(t, dir))
	if err != nil || len(run.Stacks) != 2 || run.Stacks[0].Counts.Created != 6 || run.Stacks[1].Counts.Created != 6 {
		t.Fatalf("%v: %+v; want six creates in each of two stacks", err, run)
	}
	var looks []sandbox.Request
	for _, r := range aws.Log() {
		if r.Action == "GetTopicAttributes" {
			looks = append(looks, r)
		}
	}
	if len(looks) != 12 {
		t.Fatalf("%d look-ups, want 12", len(looks))
	}
	for _, r := range looks {
		under := 0
		for _, o := range looks {
			if !o.Start.After(r.Start) && o.End.After(r.Start) {
				under++
			}
		}
		if under > 4 {
			t.Errorf("%d topics were looked up at once, want at most 4", under)
		}
	}
}

func TestSlowNameLookupDoesNotDelayCreatesOfOtherTypes(t *testing.T) {
	t.Parallel()
	e, aws := enginetest.NewEngine(t)
	dir := t.TempDir()
	enginetest.WriteApp(t, dir, map[string]string{"Shop": `"T": {"Type": "AWS::SNS::Topic"}, "Q": {"Type": "AWS::SQS::Queue"}`})
	held := aws.AddFault(sandbox.Fault{Service: "sns", Action: "GetTopicAttributes", Hold: true})
	done := make(chan *result.Stack, 1)
	go func() { done <- enginetest.DeployOne(t, e, dir, "Shop") }()
	if _, err := aws.Await(t.Context(), 1, func(r sandbox.Request) bool { return r.Action == "CreateQueue" }); err != nil {
		t.Fatal(err)
	}
	if slices.ContainsFunc(aws.Log(), func(r sandbox.Request) bool { return r.Action == "CreateTopic" }) {
		t.Error("the topic was made before its name was known to be free")
	}
	aws.Release(held)
	if st := <-done; st.Counts.Created != 2 {
		t.Errorf("got %+v; want 2 created", st)
	}
}

// One request checks whether the names of all eight log groups are free. If that request is denied,
// the deploy warns once, even though CloudWatch Logs reports the denial with status 400 rather than
// 403.
func TestNameLookupsAreBatched(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		deny bool
		held bool
		want int // the expected number of DescribeLogGroups calls
	}{
		"free": {want: 1},
		// One name is taken, so the deploy rolls back. The rollback makes the second
		// DescribeLogGroups call, to verify that the stack owns the groups that it deletes.
		"taken":  {held: true, want: 2},
		"denied": {deny: true, want: 1},
	} {
		t.Run(name, func(t *testing.T) {
			e, aws := enginetest.NewEngine(t)
			var groups []string
			for i := range 8 {
				groups = append(groups, fmt.Sprintf(`"G%d": {"Type": "AWS::Logs::LogGroup", "Properties": {}}`, i))
			}
			dir := t.TempDir()
			enginetest.WriteApp(t, dir, map[string]string{"Shop": strings.Join(groups, ",")})
			if tt.held {
				c := cloudwatchlogs.NewFromConfig(aws.Config())
				if _, err := c.CreateLogGroup(t.Context(), &cloudwatchlogs.CreateLogGroupInput{LogGroupName: new("Shop-G3")}); err != nil {
					t.Fatal(err)
				}
				aws.ClearLog()
			}
			if tt.deny {
				aws.AddFault(sandbox.Fault{Service: "logs", Action: "DescribeLogGroups", Status: 400, Code: "AccessDeniedException"})
			}
			run, _ := e.Deploy(t.Context(), enginetest.DeployAll(t, dir))
			looks := 0
			for _, r := range aws.Log() {
				if r.Action == "DescribeLogGroups" {
					looks++
				}
			}
			if looks != tt.want {
				t.Errorf("%d look-ups, want %d", looks, tt.want)
			}
			s := run.Stacks[0]
			if got := len(s.Warnings); got != map[bool]int{true: 1}[tt.deny] {
				t.Errorf("warnings: %q; want one only if denied", s.Warnings)
			}
			var refused []string
			for _, f := range s.Failures {
				refused = append(refused, f.LogicalID)
			}
			if tt.held && !slices.Equal(refused, []string{"G3"}) || !tt.held && s.Counts.Created != 8 {
				t.Errorf("refused %q, %d made: %s; want only G3 refused if its name is taken, otherwise 8 created", refused, s.Counts.Created, s.Message)
			}
		})
	}
}

// The deploy checks that generated names are free only after the plan is approved. Approval can
// take a long time, so an earlier result could be stale by the time of the create.
func TestGeneratedNamesAreCheckedForConflictsOnlyAfterThePlanIsApproved(t *testing.T) {
	t.Parallel()
	e, aws := enginetest.NewEngine(t)
	dir := t.TempDir()
	enginetest.WriteApp(t, dir, map[string]string{"Shop": `"T": {"Type": "AWS::SNS::Topic", "Properties": {}}`})
	looks := func() (n int) {
		for _, r := range aws.Log() {
			if r.Action == "GetTopicAttributes" {
				n++
			}
		}
		return n
	}
	opt := enginetest.DeployAll(t, dir)
	asked := false
	opt.Approve = func(*result.Run) error {
		if asked = true; looks() > 0 {
			t.Error("a name was looked up before the approval")
		}
		return nil
	}
	if run, err := e.Deploy(t.Context(), opt); err != nil || run.Outcome != result.Success || !asked || looks() == 0 {
		t.Errorf("got %v %+v: approval requested = %t, %d lookups; want success after an approval and a lookup", err, run, asked, looks())
	}
}

// An EventBridge rule's name is unique only on its event bus, so the check that the name is free
// must wait until the bus is created.
func TestEventBridgeRuleNameIsLookedUpOnItsOwnBus(t *testing.T) {
	t.Parallel()
	e, aws := enginetest.NewEngine(t)
	dir := t.TempDir()
	aws.AddFault(sandbox.Fault{ID: "on its bus", Action: "DescribeRule", Mentions: `"EventBusName":"shop-bus"`, Delay: time.Nanosecond})
	aws.AddFault(sandbox.Fault{Action: "DescribeRule", Status: 400, Code: "ValidationException", Message: "asked of another bus", Optional: true})
	enginetest.WriteApp(t, dir, map[string]string{"Shop": `"Bus": {"Type": "AWS::Events::EventBus", "Properties": {"Name": "shop-bus"}},
		"Rule": {"Type": "AWS::Events::Rule", "Properties": {"EventBusName": {"Ref": "Bus"}, "EventPattern": {"source": ["x"]}}}`})
	if run, err := e.Deploy(t.Context(), enginetest.DeployAll(t, dir)); err != nil || run.Outcome != result.Success {
		t.Fatalf("got %v %+v; want success", err, run.Stacks)
	}
	tr := enginetest.Trace{T: t, Requests: aws.Log()}
	tr.InOrder(tr.First("CreateEventBus", ""), tr.First("DescribeRule", ""), tr.First("PutRule", ""))
}

// If the role may not look up a name or tag a new resource, the deploy warns and names the missing
// permission. It does so only once per run and resource type.
func TestMissingLookupOrTagPermissionCausesOneWarningPerRun(t *testing.T) {
	t.Parallel()
	e, aws := enginetest.NewEngine(t)
	dir := t.TempDir()
	topics := `"A": {"Type": "AWS::SNS::Topic", "Properties": {}}, "B": {"Type": "AWS::SNS::Topic", "Properties": {}}`
	enginetest.WriteApp(t, dir, map[string]string{"One": topics, "Two": topics})
	aws.AddFault(sandbox.Fault{Service: "sns", Action: "GetTopicAttributes", Status: 403, Code: "AuthorizationError", Message: "no"})
	aws.AddFault(sandbox.Fault{Service: "sns", Action: "CreateTopic", Mentions: "cdkd-action%3Acreate", Status: 403, Code: "AuthorizationError",
		Message: "not authorized to perform: sns:TagResource"})
	for _, which := range []string{"first", "second"} {
		// The second run needs new resources, because only creates look up names and add tags.
		if which == "second" {
			enginetest.WriteApp(t, dir, map[string]string{"One": strings.ReplaceAll(topics, `"B"`, `"C"`), "Two": strings.ReplaceAll(topics, `"B"`, `"C"`)})
		}
		run, err := e.Deploy(t.Context(), enginetest.DeployAll(t, dir))
		if err != nil || run.Outcome != result.Success {
			t.Fatalf("%s run: %v %+v; want success", which, err, run.Stacks)
		}
		warnings := slices.Concat(run.Stacks[0].Warnings, run.Stacks[1].Warnings)
		for _, permission := range []string{"sns:GetTopicAttributes", "sns:TagResource"} {
			mentions := 0
			for _, w := range warnings {
				if strings.Contains(w, permission) {
					mentions++
				}
			}
			if mentions != 1 {
				t.Errorf("%s run: %s was named %d times in %q; want once", which, permission, mentions, warnings)
			}
		}
		if len(warnings) != 2 {
			t.Errorf("%s run: warnings %q", which, warnings)
		}
	}
}
