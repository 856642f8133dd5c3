package recovery_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
)

// If someone else has locked a nested stack, the deploy stops without waiting. The pending
// operations of the nested stack and of its parent are kept for a later run.
func TestDeployKeepsPendingOperationsIfNestedStackIsLocked(t *testing.T) {
	t.Parallel()
	s := enginetest.StartStack(t, `{"Resources": {"Inner": {"Type": "AWS::CloudFormation::Stack", "Metadata": {"aws:asset:path": "inner.template.json"},
		"Properties": {"TemplateURL": "https://example.com/inner.json"}}}}`)
	s.Write("inner.template.json", enginetest.Only("Table"))
	s.Want(s.CancelAfter("DescribeTable"), result.Cancelled)
	const inner = "cdkd/Slow~Inner/us-east-1/"
	outerOpen, innerOpen := s.Object(enginetest.SlowPending), s.Object(inner+"pending.json")
	if outerOpen == "" || innerOpen == "" {
		t.Fatalf("pending in the parent %q and the child %q; want both", outerOpen, innerOpen)
	}
	s.Finish()
	now := time.Now()
	s.S3.PutObject(enginetest.Bucket, inner+"lock.json", fmt.Appendf(nil, `{"owner": "somebody@else", "operation": "deploy", "timestamp": %d, "expiresAt": %d}`,
		now.UnixMilli(), now.Add(time.Hour).UnixMilli()))
	st := s.Process().Deploy()
	if st.Outcome != result.Locked || !strings.Contains(st.Message+fmt.Sprint(st.Failures), "somebody@else") {
		t.Errorf("got %s %s %v; want it locked by somebody@else\n%s", st.Outcome, st.Message, st.Failures, s.Output.String())
	}
	if s.Object(inner+"pending.json") != innerOpen || s.Object(enginetest.SlowPending) == "" {
		t.Errorf("want both still pending; parent:\n%s\nchild:\n%s", s.Object(enginetest.SlowPending), s.Object(inner+"pending.json"))
	}
	if _, err := s.Process().Engine.ForceUnlock(t.Context(), []string{"Slow~Inner"}, "us-east-1"); err != nil {
		t.Fatal(err)
	}
	s.Want(s.Process().Deploy(), result.Success)
	s.WantOnce("CreateTable")
	s.WantSettled()
}

// A first deploy is cancelled during its only create. Although state lists no resource, the entries
// in the create-token ledger and the stack registry must stay. force-unlock reports the pending
// create and leaves it intact.
func TestCancelledFirstDeployRemembersItsUnfinishedCreate(t *testing.T) {
	t.Parallel()
	s := enginetest.StartStack(t, enginetest.Only("Group"))
	s.Want(s.CancelAfter("GetResourceRequestStatus"), result.Cancelled)
	const ledger, marker = enginetest.SlowKey + "create-tokens.json", "_cdkd-registry/us-east-1/Slow.json"
	if !strings.Contains(s.Object(ledger), `"Group"`) || s.Object(marker) == "" {
		t.Errorf("want Group in the ledger and a registry entry; ledger %s\nentry %s", s.Object(ledger), s.Object(marker))
	}
	open := s.Object(enginetest.SlowPending)
	past := time.Now().Add(-time.Hour)
	s.S3.PutObject(enginetest.Bucket, enginetest.SlowKey+"lock.json", fmt.Appendf(nil, `{"owner": "me@gone", "operation": "deploy", "timestamp": %d, "expiresAt": %d}`,
		past.UnixMilli(), past.Add(30*time.Minute).UnixMilli()))
	unlocked, err := s.Process().Engine.ForceUnlock(t.Context(), []string{"Slow"}, "us-east-1")
	if err != nil || len(unlocked) != 1 || unlocked[0].Err != nil || !unlocked[0].There || unlocked[0].Open != 1 {
		t.Fatalf("got %v %+v; want one lock removed and one pending operation", err, unlocked)
	}
	if s.Object(enginetest.SlowPending) != open || !strings.Contains(s.Object(ledger), `"Group"`) {
		t.Errorf("force-unlock changed the pending operations to %s\nor the ledger to %s", s.Object(enginetest.SlowPending), s.Object(ledger))
	}
	s.Finish()
	s.Want(s.Process().Deploy(), result.Success)
	s.WantOnce("CreateResource")
	if strings.Contains(s.Object(ledger), `"Group"`) {
		t.Errorf("the create-token ledger still lists Group: %s", s.Object(ledger))
	}
}
