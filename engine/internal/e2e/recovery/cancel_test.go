package recovery_test

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/sandbox"
	"github.com/org/cdkd-action/internal/sandbox/cloudcontrol"
)

func TestCancelledCreatesResumeWithoutResending(t *testing.T) {
	t.Parallel()
	s := enginetest.StartStack(t, enginetest.SlowTemplate)
	st := s.CancelAfter("Invoke", "GetResourceRequestStatus", "DescribeTable")
	s.Want(st, result.Cancelled)
	if s.Object(enginetest.SlowKey+"lock.json") != "" {
		t.Error("the lock was kept")
	}
	if len(st.Pending) != 3 {
		t.Errorf("pending: %+v; want three", st.Pending)
	}
	body := s.Object(enginetest.SlowPending)
	for _, want := range []string{`"logicalId": "Thing"`, `"logicalId": "Group"`, `"logicalId": "Table"`, `"requestToken"`, `"responseKey"`, `"stage": "settling"`, `"sealedAt"`} {
		if !strings.Contains(body, want) {
			t.Errorf("%s is not in\n%s", want, body)
		}
	}
	if strings.Count(body, `"stage": "accepted"`) != 2 {
		t.Errorf("want two accepted operations in\n%s", body)
	}

	s.CloudControl.Finish()
	s.Respond(enginetest.Succeeded)
	s.TableReady.Store(true)
	s.Want(s.Process().Deploy(), result.Success)
	s.WantOnce("Invoke", "CreateResource", "CreateTable", "CreateFunction")
	s.WantSettled()
	if !strings.Contains(s.Object(enginetest.SlowKey+"state.json"), "thing-1/three/group/arn:aws:dynamodb") {
		t.Errorf("the dependent lacks the resumed resources' values\n%s", s.Object(enginetest.SlowKey+"state.json"))
	}
	s.Want(s.Process().Deploy(), result.NoChange)
}

func TestCreateThatFailsAfterCancelIsResent(t *testing.T) {
	t.Parallel()
	s := enginetest.StartStack(t, enginetest.Only("Group"))
	s.CloudControl.Fail(cloudcontrol.Failure{TypeName: "AWS::Athena::WorkGroup", Operation: "CREATE", Code: "InternalFailure", Times: 1})
	s.Want(s.CancelAfter("GetResourceRequestStatus"), result.Cancelled)
	s.Finish()
	s.Want(s.Process().Deploy(), result.Success)
	if n := s.CountRequests("CreateResource"); n != 2 {
		t.Errorf("%d creates, want a second one\n%s", n, s.Output.String())
	}
	s.WantSettled()
}

// The handler must receive a Delete for the failed resource before the new Create.
func TestNextDeployRecreatesACustomResourceThatFailedAfterCancel(t *testing.T) {
	t.Parallel()
	s := enginetest.StartStack(t, enginetest.Only("Thing"))
	s.Want(s.CancelAfter("Invoke"), result.Cancelled)
	s.Respond(`{"Status": "FAILED", "Reason": "no", "RequestId": %q, "LogicalResourceId": %q, "StackId": %q, "PhysicalResourceId": "half"}`)
	var types []string
	s.Handle("handler", func(_ context.Context, event map[string]any) (any, error) {
		s.Mu.Lock()
		types = append(types, fmt.Sprint(event["RequestType"], " ", event["PhysicalResourceId"]))
		s.Mu.Unlock()
		return map[string]any{"Status": "SUCCESS", "PhysicalResourceId": "whole"}, nil
	})
	s.Want(s.Process().Deploy(), result.Success)
	if got := strings.Join(types, ", "); got != "Delete half, Create <nil>" {
		t.Errorf("handler requests = %s; want Delete half, then Create", got)
	}
	s.WantSettled()
}

func TestNextDeployFinishesCancelledUpdateOrDeleteWithoutResendingIt(t *testing.T) {
	t.Parallel()
	s := enginetest.StartStack(t, enginetest.Only("Group"))
	s.CloudControl.SetDelay(0)
	s.Want(s.Process().Deploy(), result.Success)
	s.CloudControl.SetDelay(10 * time.Minute)
	s.ClearLog()
	s.Edit(`"one"`, `"two"`)
	s.Want(s.CancelAfter("UpdateResource", "GetResourceRequestStatus"), result.Cancelled)
	s.Finish()
	s.Want(s.Process().Deploy(), result.Success)
	s.WantOnce("UpdateResource")
	s.WantSettled()
	if !strings.Contains(s.Object(enginetest.SlowKey+"state.json"), `"two"`) {
		t.Error("state lacks the updated value")
	}

	s.CloudControl.SetDelay(10 * time.Minute)
	s.ClearLog()
	s.Write("Slow.template.json", `{"Resources": {"Other": {"Type": "AWS::SQS::Queue"}}}`)
	s.Want(s.CancelAfter("DeleteResource", "GetResourceRequestStatus"), result.Cancelled)
	s.Finish()
	s.Want(s.Process().Deploy(), result.Success)
	s.WantOnce("DeleteResource")
	s.WantSettled()
	if strings.Contains(s.Object(enginetest.SlowKey+"state.json"), "WorkGroup") {
		t.Error("state still lists the deleted resource")
	}
}

func TestDeployOfOldTemplateUndoesUpdateThatGotNoResponse(t *testing.T) {
	t.Parallel()
	s := enginetest.StartStack(t, enginetest.Only("Group"))
	s.CloudControl.SetDelay(0)
	s.Want(s.Process().Deploy(), result.Success)
	s.ClearLog()
	s.Edit(`"one"`, `"two"`)
	fault := s.AddFault(sandbox.Fault{Action: "UpdateResource", Hold: true, After: true})
	s.Want(s.CancelAfter("UpdateResource"), result.Cancelled)
	s.RemoveFault(fault)
	if body := s.Object(enginetest.SlowPending); !strings.Contains(body, `"stage": "sent"`) {
		t.Fatalf("want a pending operation in stage sent:\n%s", body)
	}
	s.Edit(`"two"`, `"one"`)
	s.Want(s.Process().Deploy(), result.Success)
	s.WantSettled()
	if text := fmt.Sprint(s.CloudControl.Resources()); strings.Contains(text, "two") {
		t.Errorf("AWS still has the reverted value: %s", text)
	}
	s.Want(s.Process().Deploy(), result.NoChange)
}

// Resending creates no duplicate, because Cloud Control answers a repeated client token with the
// resource that the first request created.
func TestCreateWithoutResponseIsResentWithSameClientToken(t *testing.T) {
	t.Parallel()
	s := enginetest.StartStack(t, enginetest.Only("Group"))
	s.CloudControl.SetDelay(0)
	fault := s.AddFault(sandbox.Fault{Action: "CreateResource", Hold: true, After: true})
	s.Want(s.CancelAfter("CreateResource"), result.Cancelled)
	s.RemoveFault(fault)
	// Although the template changes, the create must be resent with its original properties,
	// because a client token is valid only with the same input.
	s.Edit(`"one"`, `"two"`)
	s.Want(s.Process().Deploy(), result.Success)
	s.WantSettled()
	if got := s.WorkGroups(); len(got) != 1 {
		t.Errorf("created %v; want one work group\n%s", got, s.Output.String())
	}
	s.WantOnce("UpdateResource")
}

func TestDestroyAfterCancelLeavesNothing(t *testing.T) {
	t.Parallel()
	s := enginetest.StartStack(t, enginetest.SlowTemplate)
	s.Want(s.CancelAfter("Invoke", "GetResourceRequestStatus", "DescribeTable"), result.Cancelled)
	s.TableReady.Store(true)
	s.Respond(enginetest.Succeeded)
	s.Handle("handler", func(context.Context, map[string]any) (any, error) { return map[string]any{"Status": "SUCCESS"}, nil })
	s.Want(s.Process().Destroy(), result.Success)
	s.WantOnce("CancelResourceRequest", "DeleteTable")
	if n := s.CountRequests("Invoke"); n != 2 {
		t.Errorf("the handler was invoked %d times, want a Create and a Delete", n)
	}
	s.WantSettled()
	if s.Object(enginetest.SlowKey+"state.json") != "" || len(s.WorkGroups()) > 0 {
		t.Errorf("left: %v; want no resources and no state\n%s", s.WorkGroups(), s.Object(enginetest.SlowKey+"state.json"))
	}
}

func TestNextDeployResumesCancelledNestedStackEvenIfItsParentIsUnchanged(t *testing.T) {
	t.Parallel()
	s := enginetest.StartStack(t, `{"Resources": {"Inner": {"Type": "AWS::CloudFormation::Stack", "Metadata": {"aws:asset:path": "inner.template.json"},
		"Properties": {"TemplateURL": "https://example.com/inner.json"}}}}`)
	s.Write("inner.template.json", enginetest.Only("Group"))
	s.Want(s.CancelAfter("GetResourceRequestStatus"), result.Cancelled)
	const inner = "cdkd/Slow~Inner/us-east-1/"
	if s.Object(enginetest.SlowPending) == "" || s.Object(inner+"pending.json") == "" {
		t.Fatalf("want pending operations in both stacks:\n%s\n%s", s.Object(enginetest.SlowPending), s.Object(inner+"pending.json"))
	}
	for _, key := range []string{enginetest.SlowKey, inner} {
		if s.Object(key+"lock.json") != "" {
			t.Errorf("%slock.json was kept", key)
		}
	}
	s.Finish()
	s.Want(s.Process().Deploy(), result.Success)
	s.WantOnce("CreateResource")
	s.WantSettled()
	if body := s.Object(inner + "pending.json"); body != "" {
		t.Errorf("still pending:\n%s", body)
	}
	if !strings.Contains(s.Object(inner+"state.json"), `"physicalId": "group"`) {
		t.Errorf("state lacks the group:\n%s", s.Object(inner+"state.json"))
	}
	s.Want(s.Process().Deploy(), result.NoChange)
}

func TestCreateWithUnknownOutcomeDoesNotBlockOtherResources(t *testing.T) {
	t.Parallel()
	s := enginetest.StartStack(t, enginetest.Only("Group"))
	s.CloudControl.SetDelay(0)
	fault := s.AddFault(sandbox.Fault{Action: "CreateResource", Hold: true, After: true})
	s.Want(s.CancelAfter("CreateResource"), result.Cancelled)
	s.RemoveFault(fault)
	s.S3.PutObject(enginetest.Bucket, enginetest.SlowPending, []byte(strings.Replace(s.Object(enginetest.SlowPending), `"clientToken"`, `"formerToken"`, 1)))
	st := s.Process().Deploy()
	s.Want(st, result.Failed)
	if len(st.Failures) != 1 || !strings.Contains(st.Failures[0].Remedy, "state orphan Slow --pending Group") {
		t.Errorf("failures: %+v; want advice about --pending Group", st.Failures)
	}
	s.WantOnce("CreateResource")

	s.Write("Slow.template.json", `{"Resources": {"Other": {"Type": "AWS::SQS::Queue"}}}`)
	s.Want(s.Process().Deploy(), result.Success)
	s.Want(s.Process().Destroy(), result.Partial)
	if s.Object(enginetest.SlowPending) == "" || s.Object(enginetest.SlowKey+"state.json") == "" {
		t.Error("the destroy discarded the unresolved operation")
	}
}

func TestResumingACancelledCreateDoesNotInvalidateTheApprovedPlan(t *testing.T) {
	t.Parallel()
	s := enginetest.StartStack(t, enginetest.Only("Group"))
	s.CancelAfter("CreateResource")
	s.Finish()
	s.Want(s.Process().DeployWith(engine.DeployOptions{Approve: func(*result.Run) error { return nil }}), result.Success)
}
