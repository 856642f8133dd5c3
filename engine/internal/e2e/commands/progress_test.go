package commands_test

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/result"
)

// Progress displays wait for a ResourceOver event for every planned change, so the event must be
// sent even if the change turns out to need no AWS call.
func TestEveryPlannedChangeEmitsAFinalProgressEvent(t *testing.T) {
	t.Parallel()
	enginetest.ConsentToDataLoss(t)
	const changed = `"Q": {"Type": "AWS::SQS::Queue", "Properties": {"QueueName": "van-q", "VisibilityTimeout": 7}},
		"T": {"Type": "AWS::SNS::Topic", "UpdateReplacePolicy": "Retain", "Properties": {"TopicName": "van-t"}},
		"N": {"Type": "AWS::SQS::Queue"}`
	v := enginetest.NewMultiStack(t)
	if run := v.Deploy(enginetest.Stacks{"P": enginetest.UpsertResources}); run.Outcome != result.Success {
		t.Fatalf("got %+v; want success", run.Stacks)
	}
	if run := v.Deploy(enginetest.Stacks{"P": changed}); run.Outcome != result.Success {
		t.Fatalf("got %+v; want success", run.Stacks)
	}
	planned, over, eventKinds := map[string]bool{}, map[string]bool{}, map[string][]engine.EventKind{}
	for _, ev := range v.Events {
		switch ev.Kind {
		case engine.StackPlanned:
			for _, c := range ev.Plan.Changes {
				if c.Action != plan.NoChange {
					planned[c.LogicalID] = true
				}
			}
		case engine.ResourceOver:
			over[ev.LogicalID] = true
			fallthrough
		case engine.ResourceStarted, engine.ResourceSucceeded:
			eventKinds[ev.LogicalID] = append(eventKinds[ev.LogicalID], ev.Kind)
		}
	}
	if diff := cmp.Diff(planned, over); diff != "" {
		t.Errorf("planned changes and ResourceOver events differ (-planned +events):\n%s", diff)
	}
	whole := []engine.EventKind{engine.ResourceStarted, engine.ResourceSucceeded, engine.ResourceOver}
	want := map[string][]engine.EventKind{"Q": whole, "N": whole, "T": {engine.ResourceOver}, "L": whole, "B": whole, "E": whole, "A": whole}
	if diff := cmp.Diff(want, eventKinds); diff != "" {
		t.Errorf("events by resource (-want +got):\n%s", diff)
	}
}
