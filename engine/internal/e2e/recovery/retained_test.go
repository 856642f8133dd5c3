package recovery_test

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/sandbox"
)

const (
	keptGroup = `"Group": {"Type": "AWS::Athena::WorkGroup", "Properties": {"Name": "group"}}`
)

func TestRollbackWithOrphanOptionLeavesResourceOfNewNestedStackInAWS(t *testing.T) {
	t.Parallel()
	s := enginetest.StartNested(t, keptGroup+`, "Value": {"Type": "AWS::SSM::Parameter", "Properties": {"Type": "String", "Value": "v"}}`)
	s.FailDeploy()
	for _, wrong := range []string{"Inner/Nope", "Inner/Deep/Nope", "Inner/Deep/Group/More"} {
		s.Want(s.RollbackOrphaning(wrong), result.Failed)
	}
	s.Want(s.RollbackOrphaning("Inner/Deep/Group"), result.Success)
	s.WantOnce("DeleteParameter")
	s.Want(s.Process().Destroy(), result.Success)
	if len(s.WorkGroups()) != 1 || s.Object("cdkd/Slow~Inner~Deep/us-east-1/state.json") != "" {
		t.Errorf("got %q; want the group kept and the nested state removed\n%s", s.WorkGroups(), s.Output.String())
	}
}

func TestRetainedResourceOfNewNestedStackIsReadopted(t *testing.T) {
	t.Parallel()
	s := enginetest.StartNested(t, `"Kept": {"Type": "AWS::Logs::QueryDefinition", "DeletionPolicy": "Retain", "Properties": {"Name": "q", "QueryString": "fields a"}}`)
	fault := s.AddFault(sandbox.Fault{Action: "CreateQueue", Status: 400, Code: "InvalidAttributeName"})
	// The second deploy adopts the retained resource, and its rollback retains it again.
	for range 2 {
		if st := s.Process().DeployWith(engine.DeployOptions{}); !st.RolledBack {
			t.Fatalf("want a complete rollback\n%s", s.Output.String())
		}
	}
	s.RemoveFault(fault)
	app := string(enginetest.Must(os.ReadFile(filepath.Join(s.Dir, "Slow.template.json"))))
	// Deploy a template without the nested stack in between. The original template must still adopt
	// the retained resource afterwards.
	s.Write("Slow.template.json", enginetest.TopicTemplate)
	s.Want(s.Process().Deploy(), result.Success)
	s.Write("Slow.template.json", app)
	s.Want(s.Process().Deploy(), result.Success)
	s.WantOnce("CreateResource")
	s.Want(s.Process().Deploy(), result.NoChange)
}

func TestRollbackCommandFinishesIncompleteRollbackOfNewNestedStack(t *testing.T) {
	t.Parallel()
	s := enginetest.StartNested(t, keptGroup)
	s.AddFault(sandbox.Fault{Action: "CreateQueue", Status: 400, Code: "InvalidAttributeName"})
	s.AddFault(sandbox.Fault{Action: "DeleteResource", Status: 400, Code: "AccessDeniedException", Count: 1})
	if st := s.Process().DeployWith(engine.DeployOptions{}); !st.RollbackIncomplete {
		t.Fatalf("want an incomplete rollback\n%s", s.Output.String())
	}
	s.Want(s.Process().Rollback(), result.Success)
	for _, o := range s.S3.Objects(enginetest.Bucket) {
		if strings.HasSuffix(o.Key, "/state.json") || strings.HasSuffix(o.Key, "/rollback-journal.json") || len(s.WorkGroups()) > 0 {
			t.Errorf("object %s and work groups %q remain; want no state, journal or work group\n%s", o.Key, s.WorkGroups(), s.Output.String())
		}
	}
}

// A rollback is killed after it has restored a nested stack but before it updates the parent's
// rollback journal. Running the rollback again must succeed.
func TestRollbackSucceedsIfNestedStackIsAlreadyRolledBack(t *testing.T) {
	t.Parallel()
	s := enginetest.StartNested(t, keptGroup)
	s.Edit(", "+enginetest.LastQueue, "")
	s.Want(s.Process().Deploy(), result.Success)
	s.Edit(`example.com/1"}}`, `example.com/2"}}, `+enginetest.LastQueue)
	s.Write("inner.json", `{"Resources": {`+enginetest.NestedStack("Deep", "deep.json")+`, "Topic": {"Type": "AWS::SNS::Topic"}}}`)
	s.FailDeploy()
	journal := s.Object(enginetest.SlowKey + "rollback-journal.json")
	s.Want(s.Process().Rollback(), result.Success)
	s.S3.PutObject(enginetest.Bucket, enginetest.SlowKey+"rollback-journal.json", []byte(journal))
	s.Want(s.Process().Rollback(), result.Success)
}

func TestRollbackKeepsNewResourceIfLaterFailedDeploySetItToRetain(t *testing.T) {
	t.Parallel()
	s := enginetest.StartStack(t, `{"Resources": {`+keptGroup+`, "Last": {"Type": "AWS::SQS::Queue", "DependsOn": "Group"}}}`)
	s.Finish()
	s.FailDeploy()
	s.Edit(`"Properties"`, `"DeletionPolicy": "Retain", "Properties"`)
	s.FailDeploy()
	s.Want(s.Process().Rollback(), result.Success)
	if len(s.WorkGroups()) != 1 {
		t.Errorf("want 1 work group\n%s", s.Output.String())
	}
}

// The old topic is reported by a destroy that cannot delete it, and again by `state orphan`.
func TestResourceLeftOverFromAReplacementIsReported(t *testing.T) {
	t.Parallel()
	s := enginetest.StartReplacement(t)
	s.Want(s.Process().Deploy(), result.Failed)
	s.AddFault(sandbox.Fault{Action: "DeleteTopic", Status: 400, Code: "InvalidParameter"})
	if st := s.Process().Destroy(); len(st.Unaddressed) != 2 {
		t.Errorf("got %+v; want both the old and the new topic reported", st.Unaddressed)
	}
	enginetest.Must(s.Process().Engine.StateOrphan(t.Context(), engine.OrphanOptions{Stacks: []string{"Slow"}, Resources: []string{"Place"}}))
	if !strings.Contains(s.Output.String(), ":old, which was pending deletion, is also removed from state") {
		t.Errorf("want the replaced topic reported as removed from state\n%s", s.Output.String())
	}
}

func TestUnfinishedCreateIsRememberedAcrossRepeatedCancellations(t *testing.T) {
	t.Parallel()
	s := enginetest.StartStack(t, enginetest.Only("Group"))
	s.CancelAfter("GetResourceRequestStatus")
	var messages []string
	for range 2 {
		r := s.Process()
		s.OnEvent = func(ev engine.Event) {
			if strings.HasPrefix(ev.Text, "reconciling 1 operation") {
				messages = append(messages, ev.Text)
				r.Interrupt()
			}
		}
		if st := r.Deploy(); st.Outcome != result.Cancelled || len(st.Pending) != 1 {
			t.Fatalf("got %+v; want outcome cancelled and 1 pending operation", st)
		}
	}
	if messages[0] != messages[1] {
		t.Errorf("got %q; want the same message twice", messages)
	}
}

// If a custom resource's handler fails the Delete request, its Lambda function and role are kept,
// so that the next destroy can invoke it again.
func TestDestroyKeepsHandlerFunctionIfCustomResourceDeleteFails(t *testing.T) {
	t.Parallel()
	s := enginetest.StartStack(t, enginetest.Only("Thing"))
	refuses := true
	s.Handle("handler", func(_ context.Context, event map[string]any) (any, error) {
		s.Mu.Lock()
		s.Events = append(s.Events, event)
		answer := enginetest.Succeeded
		if refuses && event["RequestType"] == "Delete" {
			refuses, answer = false, strings.Replace(enginetest.Succeeded, "SUCCESS", "FAILED", 1)
		}
		s.Mu.Unlock()
		s.Respond(answer)
		return nil, nil
	})
	s.Want(s.Process().Deploy(), result.Success)
	st := s.Process().Destroy()
	if s.Want(st, result.Partial); len(st.Unaddressed) != 3 || s.CountRequests("DeleteFunction") > 0 {
		t.Fatalf("got %+v; want the resource, its function and its role kept", st.Unaddressed)
	}
	s.Want(s.Process().Destroy(), result.Success)
	if n := s.CountRequests("Invoke"); n != 3 {
		t.Errorf("got %d invocations; want 3\n%s", n, s.Output.String())
	}
}

// A nested stack's own rollback fails to delete a resource, but the parent's rollback then deletes
// it. The result must not list the resource as left behind.
func TestResourceDeletedByParentStackRollbackIsNotReportedAsLeftBehind(t *testing.T) {
	t.Parallel()
	s := enginetest.StartNested(t, keptGroup+`, "Bad": {"Type": "AWS::SQS::Queue", "DependsOn": "Group"}`)
	s.AddFault(sandbox.Fault{Action: "CreateQueue", Status: 400, Code: "InvalidAttributeName"})
	s.AddFault(sandbox.Fault{Action: "DeleteResource", Status: 400, Code: "AccessDeniedException", Count: 1})
	if st := s.Process().DeployWith(engine.DeployOptions{}); !st.RolledBack || len(st.Unaddressed)+len(s.WorkGroups()) > 0 || st.Failures[0].LogicalID != "Inner/Deep/Bad" {
		t.Errorf("got %+v; want a complete rollback caused by Inner/Deep/Bad\n%s", st, s.Output.String())
	}
}

// The DropFailed option accepts a path through nested stacks. A path that matches no failed
// operation is an error.
func TestRollbackCanBeToldToForgetAFailedNestedResource(t *testing.T) {
	t.Parallel()
	s := enginetest.StartNested(t, `"Bad": {"Type": "AWS::SQS::Queue"}`)
	s.FailDeploy()
	s.Want(enginetest.Must(s.Process().Engine.Rollback(t.Context(), engine.RollbackOptions{Stack: "Slow", DropFailed: []string{"Inner/Deep/Bad", "Other/Nope"}})).Stacks[0], result.Failed)
	for _, want := range []result.Outcome{result.NoChange, result.Failed} {
		s.Want(enginetest.Must(s.Process().Engine.Rollback(t.Context(), engine.RollbackOptions{Stack: "Slow", DropFailed: []string{"Inner/Deep/Bad"}})).Stacks[0], want)
	}
	s.Want(s.Process().Rollback(), result.Success)
}

func TestRollbackIsPartialIfHalfAppliedUpdateIsNotReverted(t *testing.T) {
	t.Parallel()
	s := enginetest.StartStack(t, `{"Resources": {"Q": {"Type": "AWS::SQS::Queue", "Properties": {"DelaySeconds": 1}}}}`)
	s.Want(s.Process().Deploy(), result.Success)
	s.Edit(`1}`, `2, "Tags": [{"Key": "a", "Value": "b"}]}`)
	s.AddFault(sandbox.Fault{Action: "TagQueue", Status: 400, Code: "InvalidParameterValue"})
	s.Want(s.Process().Deploy(), result.Failed)
	s.Want(s.Process().Rollback(), result.Partial)
}

// One deploy replaces a topic, and removes both an SSM parameter that uses the topic and a queue
// that the topic depends on. It must delete the parameter, then the old topic, then the queue.
func TestReplacedAndRemovedResourcesAreDeletedInDependencyOrder(t *testing.T) {
	t.Parallel()
	enginetest.ConsentToDataLoss(t)
	s := enginetest.StartStack(t, `{"Resources": {"Below": {"Type": "AWS::SQS::Queue"},
		"Place": {"Type": "AWS::SNS::Topic", "DependsOn": "Below", "Properties": {"TopicName": "first"}},
		"Above": {"Type": "AWS::SSM::Parameter", "Properties": {"Type": "String", "Value": {"Ref": "Place"}}}}}`)
	s.Want(s.Process().Deploy(), result.Success)
	s.Write("Slow.template.json", enginetest.TopicTemplate)
	for _, step := range []struct{ fails, waits string }{{"DeleteParameter", "DeleteTopic"}, {"DeleteTopic", "DeleteQueue"}} {
		s.AddFault(sandbox.Fault{Action: step.fails, Status: 400, Code: "AccessDenied", Count: 1})
		s.Want(s.Process().Deploy(), result.Partial)
		if s.CountRequests(step.waits) > 0 {
			t.Fatalf("want no %s calls\n%s", step.waits, s.Output.String())
		}
	}
	s.Want(s.Process().Deploy(), result.Success)
	s.WantOnce("DeleteQueue")
	s.WantSettled()
}

// Deleting a TopicPolicy leaves the topic with its default policy. After a killed destroy, the next
// deploy must not mistake that default for the stack's policy.
func TestTopicPolicyIsRecreatedAfterKilledDestroy(t *testing.T) {
	t.Parallel()
	s := enginetest.StartStack(t, `{"Resources": {"Topic": {"Type": "AWS::SNS::Topic"}, "Policy": {"Type": "AWS::SNS::TopicPolicy",
		"Properties": {"Topics": [{"Ref": "Topic"}], "PolicyDocument": {"Statement": []}}}}}`)
	s.Want(s.Process().Deploy(), result.Success)
	s.ClearLog()
	s.KillAfter("SetTopicAttributes", s.Process().Destroy)
	if st := s.Process().Deploy(); st.Counts.Created != 1 {
		t.Errorf("got %+v; want 1 created\n%s", st.Counts, s.Output.String())
	}
}
