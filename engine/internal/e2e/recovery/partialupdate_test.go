package recovery_test

import (
	"strings"
	"testing"
	"time"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/sandbox"
	"github.com/org/cdkd-action/internal/sandbox/cloudcontrol"
)

func TestRollbackRevertsPartialUpdate(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		old, new string
		fault    sandbox.Fault
		fail     cloudcontrol.Failure
		sent     string // the AWS call that reverts the update
	}{
		"one of two calls was refused": {old: `300, "Tags": [{"Key": "is", "Value": "first"`, new: `5, "Tags": [{"Key": "is", "Value": "second"`,
			fault: sandbox.Fault{Action: "TagQueue", Mentions: "second", Code: "AccessDenied", Status: 403}, sent: "SetQueueAttributes"},
		"Cloud Control says that it did not stabilize": {old: `"Description": "first"`, new: `"Description": "second"`,
			fail: cloudcontrol.Failure{Operation: "UPDATE", Code: "NotStabilized", Remnant: true}, sent: "UpdateResource"},
		"a handler failed": {old: `"Setting": "first"`, new: `"Setting": "bad"`, sent: "Invoke"},
	} {
		t.Run(name, func(t *testing.T) {
			s, set := enginetest.StartPartialUpdate(t)
			s.Edit(tt.old, tt.new)
			if tt.fault.Action != "" {
				s.AddFault(tt.fault)
			}
			if tt.fail.Code != "" {
				s.CloudControl.Fail(tt.fail)
			}
			st := s.Process().DeployWith(engine.DeployOptions{})
			s.Want(st, result.Failed)
			if !st.RolledBack || st.RollbackIncomplete || len(st.Unaddressed) > 0 {
				t.Errorf("rolled back %t, incomplete %t: %+v; want a complete rollback\n%s", st.RolledBack, st.RollbackIncomplete, st.Unaddressed, s.Output.String())
			}
			if s.CountRequests(tt.sent) < 2 {
				t.Errorf("%s was not sent to revert the update\n%s", tt.sent, s.Output.String())
			}
			s.WantOriginal(set)
			s.WantSettled()
			if journal := s.Object(enginetest.SlowKey + "rollback-journal.json"); journal != "" {
				t.Errorf("the journal was not removed\n%s", journal)
			}
			s.Edit(tt.new, tt.old)
			s.Want(s.Process().DeployWith(engine.DeployOptions{}), result.NoChange)
		})
	}
}

// An update that AWS denied had no effect, so the rollback must not try to revert it. That attempt
// would be denied too.
func TestRejectedUpdateIsNotReverted(t *testing.T) {
	t.Parallel()
	for action, edit := range map[string][2]string{
		"SetQueueAttributes": {"300", "5"},
		// Cloud Control accepts this request, and reports the denial later in its status.
		"UpdateResource": {`"Description": "first"`, `"Description": "second"`},
	} {
		t.Run(action, func(t *testing.T) {
			s, set := enginetest.StartPartialUpdate(t)
			s.Edit(edit[0], edit[1])
			s.AddFault(sandbox.Fault{Action: "SetQueueAttributes", Status: 403, Code: "AccessDenied", Optional: action != "SetQueueAttributes"})
			s.CloudControl.Fail(cloudcontrol.Failure{Operation: "UPDATE", Code: "AccessDenied", Message: "not allowed"})
			st := s.Process().DeployWith(engine.DeployOptions{})
			s.Want(st, result.Failed)
			if !st.RolledBack || len(st.Unaddressed) > 0 || s.CountRequests(action) != 1 {
				t.Errorf("got %+v; want a complete rollback without a second update\n%s", st, s.Output.String())
			}
			s.WantOriginal(set)
			s.WantSettled()
		})
	}
}

// An update fails after some of its calls took effect, and is not rolled back. If an automatic
// rollback failed to revert it, that is reported. A later deploy of the old app, or rollback
// --revert-failed, must restore the old settings.
func TestLaterRunRevertsPartialUpdateThatWasNotRolledBack(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		noRollback bool
		then       func(*enginetest.Stack) *result.Stack
	}{
		"the old app is deployed": {false, func(s *enginetest.Stack) *result.Stack {
			s.Edit(`5, "Tags": [{"Key": "is", "Value": "second"`, `300, "Tags": [{"Key": "is", "Value": "first"`)
			return s.Process().DeployWith(engine.DeployOptions{})
		}},
		"without a rollback": {true, func(s *enginetest.Stack) *result.Stack {
			s.Edit(`5, "Tags": [{"Key": "is", "Value": "second"`, `300, "Tags": [{"Key": "is", "Value": "first"`)
			return s.Process().DeployWith(engine.DeployOptions{})
		}},
		"rollback with revert-failed": {false, func(s *enginetest.Stack) *result.Stack {
			run, err := s.Process().Engine.Rollback(s.T.Context(), engine.RollbackOptions{Stack: "Slow", RevertFailed: true, ResourceTimeout: time.Minute})
			if err != nil {
				s.T.Fatal(err)
			}
			return run.Stacks[0]
		}},
	} {
		t.Run(name, func(t *testing.T) {
			s, set := enginetest.StartPartialUpdate(t)
			s.Edit(`300, "Tags": [{"Key": "is", "Value": "first"`, `5, "Tags": [{"Key": "is", "Value": "second"`)
			s.AddFault(sandbox.Fault{Action: "TagQueue", Status: 403, Code: "AccessDenied", ID: "tag"})
			s.AddFault(sandbox.Fault{Action: "SetQueueAttributes", Nth: 2, Status: 403, Code: "AccessDenied", ID: "set", Optional: tt.noRollback})
			st := s.Process().DeployWith(engine.DeployOptions{NoRollback: tt.noRollback})
			s.Want(st, result.Failed)
			if !tt.noRollback && (!st.RollbackIncomplete || len(st.Unaddressed) != 1 || !strings.Contains(st.Unaddressed[0].Remedy, "rollback Slow --stack-region us-east-1 --revert-failed")) {
				t.Errorf("incomplete %t: %+v; want an incomplete rollback that advises --revert-failed", st.RollbackIncomplete, st.Unaddressed)
			}
			if !strings.HasPrefix(s.QueueSettings(), "5 ") {
				t.Fatalf("the queue is %s, want it partially updated\n%s", s.QueueSettings(), s.Output.String())
			}
			s.RemoveFault("tag")
			s.RemoveFault("set")
			s.Want(tt.then(s), result.Success)
			s.WantOriginal(set)
			s.WantSettled()
		})
	}
}

// A rollback restores a queue's timeout but fails to restore its tag, so the queue matches neither
// template. If a deploy follows, it must apply both new settings. If a rollback follows, it must
// restore both old ones.
func TestDeployOrRollbackRepairsAQueueThatWasOnlyPartlyRolledBack(t *testing.T) {
	t.Parallel()
	for want, then := range map[string]func(*enginetest.Stack){
		"5 second": func(s *enginetest.Stack) {
			s.Edit(`"Setting": "bad"`, `"Setting": "first"`)
			s.Want(s.Process().DeployWith(engine.DeployOptions{}), result.Success)
		},
		"300 first": func(s *enginetest.Stack) {
			if _, err := s.Process().Engine.Rollback(s.T.Context(), engine.RollbackOptions{Stack: "Slow", ResourceTimeout: time.Minute}); err != nil {
				s.T.Fatal(err)
			}
		},
	} {
		t.Run(want, func(t *testing.T) {
			s, _ := enginetest.StartPartialUpdate(t)
			s.Edit(`300, "Tags": [{"Key": "is", "Value": "first"`, `5, "Tags": [{"Key": "is", "Value": "second"`)
			s.Edit(`"Setting": "first"}`, `"Setting": "bad"}, "DependsOn": "Queue"`)
			s.AddFault(sandbox.Fault{Action: "TagQueue", Mentions: "first", Status: 403, Code: "AccessDenied", ID: "tag"})
			s.Want(s.Process().DeployWith(engine.DeployOptions{}), result.Failed)
			if got := s.QueueSettings(); got != "300 second" {
				t.Fatalf("the queue's timeout and tag are %s, want 300 second", got)
			}
			s.RemoveFault("tag")
			then(s)
			if got := s.QueueSettings(); got != want {
				t.Errorf("unexpected queue timeout and tag: %s\n%s", got, s.Output.String())
			}
			s.WantSettled()
		})
	}
}

// The first update fails partway and the second is cancelled, so state does not show which settings
// the queue has.
func TestDeployRepairsAQueueAfterTwoUnfinishedUpdates(t *testing.T) {
	t.Parallel()
	s, _ := enginetest.StartPartialUpdate(t)
	s.Edit(`300, "Tags": [{"Key": "is", "Value": "first"`, `5, "Tags": [{"Key": "is", "Value": "second"`)
	s.AddFault(sandbox.Fault{Action: "TagQueue", Status: 403, Code: "AccessDenied", ID: "tag"})
	s.Want(s.Process().DeployWith(engine.DeployOptions{NoRollback: true}), result.Failed)
	s.RemoveFault("tag")
	s.Edit(`5, "Tags"`, `300, "Tags"`)
	s.ClearLog()
	s.AddFault(sandbox.Fault{Action: "SetQueueAttributes", Hold: true, Drop: true, Count: 1})
	s.Want(s.CancelAfter("SetQueueAttributes"), result.Cancelled)
	s.Want(s.Process().Deploy(), result.Success)
	if got := s.QueueSettings(); got != "300 second" {
		t.Errorf("the queue's timeout and tag are %s; want 300 second\n%s", got, s.Output.String())
	}
	s.WantSettled()
}

// The update that accompanies the new DeletionPolicy finishes in AWS after the deploy is cancelled.
func TestDestroyHonorsRetainPolicyAddedByACancelledDeploy(t *testing.T) {
	t.Parallel()
	s, _ := enginetest.StartPartialUpdate(t)
	s.CloudControl.SetDelay(time.Hour)
	s.Edit(`"Description": "first"}`, `"Description": "second"}, "DeletionPolicy": "Retain"`)
	s.Want(s.CancelAfter("GetResourceRequestStatus"), result.Cancelled)
	s.CloudControl.SetDelay(0)
	s.CloudControl.Finish()
	s.Want(s.Process().Destroy(), result.Success)
	if len(s.WorkGroups()) != 1 {
		t.Errorf("want 1 work group\n%s", s.Output.String())
	}
}

func TestDeployOfOldTemplateRestoresTagRemovedByCancelledUpdate(t *testing.T) {
	t.Parallel()
	const kept, both = `{"Key": "a", "Value": "1"}`, `{"Key": "a", "Value": "1"}, {"Key": "b", "Value": "1"}`
	s := enginetest.StartStack(t, `{"Resources": {"Queue": {"Type": "AWS::SQS::Queue", "Properties": {"Tags": [`+both+`]}}}}`)
	s.Want(s.Process().Deploy(), result.Success)
	s.Edit(both, kept)
	s.CancelAt("UntagQueue", (*enginetest.Process).Deploy)
	s.Edit(kept, both)
	s.Want(s.Process().Deploy(), result.Success)
	s.WantOnce("TagQueue")
}

func TestDNSRecordUpdateAndDeleteSucceedDespiteADroppedConnection(t *testing.T) {
	t.Parallel()
	for _, arrived := range []bool{false, true} {
		s := enginetest.StartStackOn(t, enginetest.WithMoto, "{}")
		s.Declare(enginetest.HostedZone, `"It": {"Type": "AWS::Route53::RecordSet", "Properties": {"HostedZoneId": {"Ref": "Zone"}, "Name": "a.example.com.", "Type": "A", "TTL": "60", "ResourceRecords": ["192.0.2.1"]}}`)
		s.Want(s.Process().Deploy(), result.Success)
		s.Edit("192.0.2.1", "192.0.2.2")
		for _, run := range []func() *result.Stack{s.Process().Deploy, s.Process().Destroy} {
			lost := s.AddFault(sandbox.Fault{Action: "ChangeResourceRecordSets", Drop: true, After: arrived, Count: 1})
			s.Want(run(), result.Success)
			s.RemoveFault(lost)
		}
	}
}
