package lifecycle_test

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/assembly"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/sandbox"
)

// fillerTemplate is a resource that every test stack has.
const fillerTemplate = `"K": {"Type": "AWS::SSM::Parameter", "Properties": {"Type": "String", "Name": "/van/%s", "Value": "k"}}`

// versionedNestedStack declares a nested stack. A new version changes its template URL.
func versionedNestedStack(file string, version int) string {
	return fmt.Sprintf(`"C": {"Type": "AWS::CloudFormation::Stack", "Properties": {"TemplateURL": "https://s3.amazonaws.com/x/%d.json"}, "Metadata": {"aws:asset:path": %q}}`, version, file+".json")
}

// logicalIDsByStack returns the logical IDs in each stack's state.
func logicalIDsByStack(v *enginetest.MultiStack) map[string]string {
	v.T.Helper()
	all := map[string]string{}
	for _, o := range v.AWS.S3.Objects(enginetest.Bucket) {
		if !strings.HasSuffix(o.Key, "/state.json") {
			continue
		}
		r, err := state.ParseRecord(o.Key, o.Body)
		if err != nil {
			v.T.Fatal(err)
		}
		ids := r.LogicalIDs()
		slices.Sort(ids)
		all[r.StackName] = strings.Join(ids, " ")
	}
	return all
}

// deleteCalls returns the logged calls that delete one of enginetest.UpsertResources.
func deleteCalls(v *enginetest.MultiStack) (calls []string) {
	for _, r := range v.AWS.Log() {
		switch r.Action {
		case "DeleteQueue", "DeleteTopic", "DeleteLogGroup", "DeleteBucket", "DeleteRule", "DeleteAlarms":
			calls = append(calls, r.Action)
		}
	}
	return calls
}

func filler(name string) string { return fmt.Sprintf(fillerTemplate, name) }

// Removing a resource from one stack does not delete it if another stack now manages it.
func TestNamedResourcesMoveBetweenStacksWithoutBeingDeleted(t *testing.T) {
	t.Parallel()
	enginetest.ConsentToDataLoss(t)
	const all = "A B E K L Q T"
	for name, tt := range map[string]struct {
		before, after enginetest.Stacks
		then          map[string]string // the logical IDs in each stack's state afterwards
		moved         string            // the stack that the resources moved to
	}{
		"into a nested stack": {
			before: enginetest.Stacks{"P": filler("p") + "," + enginetest.UpsertResources},
			after:  enginetest.Stacks{"P": filler("p") + "," + versionedNestedStack("P~C", 1), "P~C": enginetest.UpsertResources},
			then:   map[string]string{"P": "C K", "P~C": "A B E L Q T"}, moved: "P~C",
		},
		"out of a nested stack": {
			before: enginetest.Stacks{"P": filler("p") + "," + versionedNestedStack("P~C", 1), "P~C": filler("c") + "," + enginetest.UpsertResources},
			after:  enginetest.Stacks{"P": filler("p") + "," + strings.Replace(versionedNestedStack("P~C", 2), `"Metadata"`, `"DependsOn": ["A", "B", "E", "L", "Q", "T"], "Metadata"`, 1) + "," + enginetest.UpsertResources, "P~C": filler("c")},
			then:   map[string]string{"P": "A B C E K L Q T", "P~C": "K"}, moved: "P",
		},
		"out of a removed nested stack": {
			before: enginetest.Stacks{"P": filler("p") + "," + versionedNestedStack("P~C", 1), "P~C": enginetest.UpsertResources},
			after:  enginetest.Stacks{"P": filler("p") + "," + enginetest.UpsertResources},
			then:   map[string]string{"P": all}, moved: "P",
		},
		"to a stack that comes first": {
			before: enginetest.Stacks{"WA": filler("a") + "," + enginetest.UpsertResources, "WB": filler("b")},
			after:  enginetest.Stacks{"WA<WB": filler("a"), "WB": filler("b") + "," + enginetest.UpsertResources},
			then:   map[string]string{"WA": "K", "WB": all}, moved: "WB",
		},
	} {
		t.Run(name, func(t *testing.T) {
			v := enginetest.NewMultiStack(t)
			if run := v.Deploy(tt.before); run.Outcome != result.Success {
				t.Fatalf("got %+v; want success", run.Stacks[0])
			}
			v.AWS.ClearLog()
			run := v.Deploy(tt.after)
			if run.Outcome != result.Success {
				t.Fatalf("got %+v; want success", run.Stacks)
			}
			if calls := deleteCalls(v); calls != nil {
				t.Errorf("deleted: %v; want no deletes", calls)
			}
			if diff := cmp.Diff(tt.then, logicalIDsByStack(v)); diff != "" {
				t.Errorf("resources in state (-want +got):\n%s", diff)
			}
			if n := v.CountEvents("in stack " + tt.moved); n != 6 {
				t.Errorf("%d events name the new stack, want 6", n)
			}
			if run := v.Deploy(tt.after); run.Outcome != result.NoChange {
				t.Errorf("the next deploy: %+v; want no change", run.Stacks)
			}
		})
	}
}

// An earlier release deployed only the stack that the resources move to, so both stacks have them in
// state. A deploy or destroy of the stack that they came from must not delete them.
func TestNamedResourceThatAnotherStackAdoptedIsNotDeleted(t *testing.T) {
	t.Parallel()
	enginetest.ConsentToDataLoss(t)
	before := enginetest.Stacks{"WA": filler("a") + "," + enginetest.UpsertResources, "WB": filler("b")}
	after := enginetest.Stacks{"WA": filler("a"), "WB": filler("b") + "," + enginetest.UpsertResources}
	for name, second := range map[string]func(*enginetest.MultiStack) *result.Run{
		"a deploy": func(v *enginetest.MultiStack) *result.Run { return v.Deploy(after, "WA") },
		"a destroy": func(v *enginetest.MultiStack) *result.Run {
			run, err := v.Engine().Destroy(t.Context(), engine.DestroyOptions{Selection: engine.Selection{Assembly: v.Dir, Selection: assembly.Selection{Patterns: []string{"WA"}}},
				ResourceTimeout: time.Minute, StackConcurrency: 1})
			if err != nil {
				t.Fatal(err)
			}
			return run
		},
	} {
		t.Run(name, func(t *testing.T) {
			v := enginetest.NewMultiStack(t)
			v.Deploy(before)
			const key = "cdkd/WB/us-east-1/"
			from, to := enginetest.RecordOf(t, v.AWS, "cdkd/WA/us-east-1/"), enginetest.RecordOf(t, v.AWS, key)
			for _, id := range strings.Fields("A B E L Q T") {
				to.Set(id, from.Row(id))
			}
			v.AWS.S3.PutObject(enginetest.Bucket, key+"state.json", enginetest.Must(to.Marshal()))
			v.Write(after)
			v.AWS.ClearLog()
			if run := second(v); run.Outcome != result.Success {
				t.Errorf("got %+v; want success", run.Stacks[0])
			}
			if calls := deleteCalls(v); calls != nil || v.CountEvents("in stack WB") != 6 {
				t.Errorf("deleted %v, %d events name stack WB; want no deletes and 6 events", calls, v.CountEvents("in stack WB"))
			}
			if got := logicalIDsByStack(v); got["WB"] != "A B E K L Q T" || strings.Contains(got["WA"], "Q") {
				t.Errorf("recorded: %v; want the resources in WB only", got)
			}
		})
	}
}

// If two stacks declare the same queue name, the second create fails before it is sent, in either
// order of the stacks.
func TestCreateFailsIfAnotherStackOwnsAResourceWithTheSameName(t *testing.T) {
	t.Parallel()
	const queue = `"%s": {"Type": "AWS::SQS::Queue", "Properties": {"QueueName": "van-q"}}`
	mine, yours := fmt.Sprintf(queue, "Mine"), fmt.Sprintf(queue, "Yours")
	for name, tt := range map[string]struct{ before, after enginetest.Stacks }{
		"the owner deploys later":     {enginetest.Stacks{"WA": filler("a") + "," + mine, "WB": filler("b")}, enginetest.Stacks{"WA<WB": filler("a") + "," + mine, "WB": filler("b") + "," + yours}},
		"the owner deploys first":     {enginetest.Stacks{"WA": filler("a") + "," + mine, "WB": filler("b")}, enginetest.Stacks{"WA": filler("a") + "," + mine, "WB<WA": filler("b") + "," + yours}},
		"both are new":                {enginetest.Stacks{"WA": filler("a"), "WB": filler("b")}, enginetest.Stacks{"WA": filler("a") + "," + mine, "WB<WA": filler("b") + "," + yours}},
		"the owner is a nested stack": {enginetest.Stacks{"WA": filler("a") + "," + versionedNestedStack("WA~C", 1), "WA~C": mine, "WB": filler("b")}, enginetest.Stacks{"WA": filler("a") + "," + versionedNestedStack("WA~C", 1), "WA~C": mine, "WB": filler("b") + "," + yours}},
	} {
		t.Run(name, func(t *testing.T) {
			v := enginetest.NewMultiStack(t)
			v.Deploy(tt.before)
			v.AWS.ClearLog()
			run := v.Deploy(tt.after)
			text := fmt.Sprintf("%+v", run.Stacks)
			holder := "stack WA in us-east-1"
			if strings.Contains(name, "nested") {
				holder = "stack WA~C in us-east-1"
			}
			if run.Outcome != result.Failed || !strings.Contains(enginetest.Failures(run), "AWS::SQS::Queue Yours was not created: "+holder+` already manages the resource named "van-q" as Mine`) {
				t.Errorf("got %s %s; want a failure that names the owner", enginetest.Failures(run), text)
			}
			if got := logicalIDsByStack(v); strings.Contains(got["WB"], "Yours") || deleteCalls(v) != nil {
				t.Errorf("recorded: %v; deleted: %v; want Yours not in state and no deletes", got, deleteCalls(v))
			}
		})
	}
}

// If a deploy that moves resources to another stack is rolled back, they stay with their original
// stack, provided that its state still lists them.
func TestRollingBackAMoveBetweenStacksDoesNotDeleteTheMovedResources(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		before, after enginetest.Stacks
		then          map[string]string
	}{
		"the new owner fails": {
			before: enginetest.Stacks{"WA": filler("a") + "," + enginetest.UpsertResources, "WB": filler("b")},
			after:  enginetest.Stacks{"WA<WB": filler("a"), "WB": filler("b") + "," + enginetest.UpsertResources + strings.Replace(enginetest.FailingResource("Q"), `["Q"]`, `["A", "B", "E", "L", "Q", "T"]`, 1)},
			then:   map[string]string{"WA": "A B E K L Q T", "WB": "K"},
		},
		"the parent fails after its child took it over": {
			before: enginetest.Stacks{"P": filler("p") + "," + enginetest.UpsertResources},
			after:  enginetest.Stacks{"P": filler("p") + "," + versionedNestedStack("P~C", 1) + enginetest.FailingResource("C"), "P~C": enginetest.UpsertResources},
			then:   map[string]string{"P": "A B E K L Q T"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			v := enginetest.NewMultiStack(t)
			v.Deploy(tt.before)
			v.AWS.ClearLog()
			run := v.Deploy(tt.after)
			if run.Outcome != result.Failed || run.Stacks[0].RollbackIncomplete {
				t.Errorf("got %+v; want a failure and a complete rollback", run.Stacks)
			}
			if calls := deleteCalls(v); calls != nil {
				t.Errorf("deleted: %v; want no deletes", calls)
			}
			if diff := cmp.Diff(tt.then, logicalIDsByStack(v)); diff != "" {
				t.Errorf("resources in state (-want +got):\n%s", diff)
			}
			if run := v.Deploy(tt.before); run.Outcome != result.NoChange {
				t.Errorf("redeploying the previous app: %+v; want no change", run.Stacks)
			}
		})
	}
}

// If another stack in the run is deleting a resource with the same name, the create waits for that
// delete to finish.
func TestCreateWaitsWhileAnotherStackDeletesResourceOfTheSameName(t *testing.T) {
	t.Parallel()
	const topic = `"T": {"Type": "AWS::SNS::Topic", "Properties": {"TopicName": "van-t"}}`
	v := enginetest.NewMultiStack(t)
	v.Deploy(enginetest.Stacks{"WA": filler("a") + "," + topic, "WB": filler("b")})
	v.AWS.ClearLog()
	held := v.AWS.AddFault(sandbox.Fault{Action: "DeleteTopic", Hold: true})
	// The new topic depends on the parameter /van/first. Block that parameter's create until the
	// old topic's delete has started.
	first := v.AWS.AddFault(sandbox.Fault{Service: "ssm", Mentions: "/van/first", Hold: true})
	waiting := make(chan struct{})
	v.Waiting = waiting
	var wg sync.WaitGroup
	wg.Go(func() {
		if _, err := v.AWS.Await(t.Context(), 1, func(r sandbox.Request) bool { return r.Action == "DeleteTopic" }); err != nil {
			t.Error(err)
		}
		v.AWS.Release(first)
		select {
		case <-waiting:
		case <-t.Context().Done():
			t.Error("the create did not wait")
		}
		v.AWS.Release(held)
	})
	run := v.Deploy(enginetest.Stacks{"WA": filler("a"), "WB": filler("b") + `, "First": {"Type": "AWS::SSM::Parameter", "Properties": {"Type": "String", "Name": "/van/first", "Value": "x"}},` +
		strings.Replace(topic, `"Properties"`, `"DependsOn": ["First"], "Properties"`, 1)})
	wg.Wait()
	if run.Outcome != result.Success {
		t.Fatalf("got %+v; want success", run.Stacks)
	}
	tr := enginetest.Trace{T: t, Requests: v.AWS.Log()}
	tr.InOrder(tr.First("DeleteTopic", ""), tr.First("CreateTopic", ""))
	reported := slices.ContainsFunc(v.Events, func(ev engine.Event) bool {
		return ev.Kind == engine.ResourceStatus && ev.Stack == "WB" && ev.LogicalID == "T" && ev.Action == plan.Create && strings.HasPrefix(ev.Text, "waiting for stack WA")
	})
	if !reported {
		t.Error("no event reports the wait for stack WA")
	}
	if diff := cmp.Diff(map[string]string{"WA": "K", "WB": "First K T"}, logicalIDsByStack(v)); diff != "" {
		t.Errorf("resources in state (-want +got):\n%s", diff)
	}
}
