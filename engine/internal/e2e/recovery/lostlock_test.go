package recovery_test

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/sandbox"
)

// A run can lose its lock, for example to force-unlock, and does not notice until it next accesses
// the state bucket. These tests check that such a run leaves the rollback journal and the
// create-token ledger alone, because another run may be using them.

const lostLockTemplate = `{"Resources": {"Topic": {"Type": "AWS::SNS::Topic"},
	"Name": {"Type": "AWS::SSM::Parameter", "DependsOn": "Topic", "Properties": {"Type": "String", "Value": "v"}}}}`

func TestDeployWithLostLockWritesNoJournal(t *testing.T) {
	t.Parallel()
	for _, end := range []string{"it fails", "it is cancelled"} {
		t.Run(end, func(t *testing.T) {
			s := enginetest.StartStack(t, lostLockTemplate)
			held := s.AddFault(sandbox.Fault{Action: "PutParameter", Hold: true, Count: 1, Code: "ValidationException"})
			first, done := s.Process(), make(chan *result.Stack, 1)
			go func() { done <- first.DeployWith(engine.DeployOptions{}) }()
			s.AwaitRequest("PutParameter")
			enginetest.Must(s.Await(t.Context(), 1, func(r sandbox.Request) bool {
				return r.Action == "PutObject" && strings.HasSuffix(r.Resource, "/state.json") && r.State == sandbox.Done
			}))
			s.DeleteObjects("lock.json")
			if end == "it is cancelled" {
				first.Interrupt()
			}
			s.Release(held)
			st := <-done
			if _, there := s.S3.Object(enginetest.Bucket, enginetest.SlowKey+"rollback-journal.json"); there || s.CountRequests("DeleteTopic") > 0 || strings.Contains(fmt.Sprint(st.Unaddressed), "roll back the stack") {
				t.Errorf("got %+v; want no journal, no delete and no advice to roll back\n%s", st, s.Output.String())
			}
		})
	}
}

func TestDestroyDoesNotDeleteCreateTokensThatAnotherRunWrote(t *testing.T) {
	t.Parallel()
	s := enginetest.StartStack(t, lostLockTemplate)
	s.Want(s.Process().Deploy(), result.Success)
	held := s.AddFault(sandbox.Fault{Action: "DeleteTopic", Hold: true})
	done := make(chan *result.Stack, 1)
	go func() { done <- s.Process().Destroy() }()
	s.AwaitRequest("DeleteTopic")
	const theirs = `{"ledgerVersion": 1, "nonce": "theirs", "sent": {"N": {"base": "adopt-by-name:AWS::SNS::Topic", "token": "Slow-N", "firstSentAt": 1}}}`
	s.S3.PutObject(enginetest.Bucket, enginetest.SlowKey+"create-tokens.json", []byte(theirs))
	s.Release(held)
	if st := <-done; st.Outcome == result.Success || s.Object(enginetest.SlowKey+"create-tokens.json") != theirs {
		t.Errorf("got %+v; want no success, and the other run's ledger intact\n%s", st, s.Output.String())
	}
}

func TestRollbackWithLostLockDoesNotDeleteJournal(t *testing.T) {
	t.Parallel()
	s := enginetest.StartStack(t, lostLockTemplate)
	s.AddFault(sandbox.Fault{Action: "PutParameter", Code: "ValidationException"})
	s.Want(s.Process().Deploy(), result.Failed)
	held := s.AddFault(sandbox.Fault{Action: "DeleteTopic", Hold: true})
	s.S3.PutObject(enginetest.Bucket, enginetest.SlowKey+"rollback-journal.json", []byte(strings.Replace(s.Object(enginetest.SlowKey+"rollback-journal.json"), `"initialDeploy": true`, `"initialDeploy": false`, 1)))
	done := make(chan *result.Stack, 1)
	go func() { done <- s.Process().Rollback() }()
	s.AwaitRequest("DeleteTopic")
	s.DeleteObjects("lock.json")
	s.Release(held)
	s.Want(<-done, result.Partial)
	if _, there := s.S3.Object(enginetest.Bucket, enginetest.SlowKey+"rollback-journal.json"); !there {
		t.Errorf("want the journal kept\n%s", s.Output.String())
	}
}

func TestLosingTheLockWhileReadingRollbackJournalPreventsWritingIt(t *testing.T) {
	t.Parallel()
	s := enginetest.StartStack(t, lostLockTemplate)
	s.AddFault(sandbox.Fault{Action: "PutParameter", Code: "ValidationException"})
	held := s.AddFault(sandbox.Fault{Action: "GetObject", Mentions: "rollback-journal.json", Hold: true, Delay: 1100 * time.Millisecond})
	done := make(chan *result.Stack, 1)
	go func() { done <- s.Process().Deploy() }()
	enginetest.Must(s.Await(t.Context(), 2, func(r sandbox.Request) bool {
		return r.State == sandbox.Held || r.Action == "GetObject" && strings.HasSuffix(r.Resource, "/lock.json") && r.State == sandbox.Done
	}))
	s.DeleteObjects("lock.json")
	s.RemoveFault(held)
	<-done
	if _, there := s.S3.Object(enginetest.Bucket, enginetest.SlowKey+"rollback-journal.json"); there {
		t.Errorf("want no journal\n%s", s.Output.String())
	}
}

func TestRollbackIgnoresJournalOfRunThatHadLostItsLock(t *testing.T) {
	t.Parallel()
	s := enginetest.StartStack(t, lostLockTemplate)
	s.AddFault(sandbox.Fault{Action: "PutParameter", Code: "ValidationException", Count: 1})
	held := s.AddFault(sandbox.Fault{Action: "PutObject", Mentions: "rollback-journal.json", Hold: true, Count: 1})
	// The first run also notes in the create-token ledger that it has saved state. Wait for that
	// background write, which would otherwise conflict with the second run.
	noted := s.AddFault(sandbox.Fault{Action: "PutObject", Mentions: "stateRecorded", Count: 1})
	done := make(chan *result.Stack, 1)
	go func() { done <- s.Process().Deploy() }()
	enginetest.Must(s.Await(t.Context(), 2, func(r sandbox.Request) bool {
		return r.State == sandbox.Held || r.Fault == noted && r.State == sandbox.Done
	}))
	s.DeleteObjects("lock.json")
	s.Want(s.Process().Deploy(), result.Success)
	s.Release(held)
	<-done

	s.Process().TryRollback()
	if s.CountRequests("DeleteTopic") > 0 || !strings.Contains(s.Output.String(), "succeeded after it") {
		t.Fatalf("want the topic kept because a later deploy succeeded\n%s", &s.Output)
	}

	s.Edit(`"Topic": {`, `"Added": {"Type": "AWS::SNS::Topic"}, "Jobs": {"Type": "AWS::SQS::Queue", "DependsOn": "Added"}, "Topic": {`)
	s.FailDeploy()
	s.Want(s.Process().Rollback(), result.Success)
	if n := s.CountRequests("DeleteTopic"); n != 1 {
		t.Errorf("deleted %d topics, want only that of the later deploy\n%s", n, &s.Output)
	}
}

// A run whose lock was removed may still have a write in flight. The new lock holder cannot tell it
// from a takeover, so it must stop before it creates anything.
func TestDeployStopsIfRunThatLostItsLockWritesCreateTokens(t *testing.T) {
	t.Parallel()
	s := enginetest.StartStack(t, lostLockTemplate)
	s.AddFault(sandbox.Fault{Action: "PutParameter", Code: "ValidationException", Count: 1})
	// On a busy machine, a held write would time out, and its retry would pass the hold.
	s.Intercept = func(r *http.Request) *http.Response {
		*r = *r.WithContext(context.WithoutCancel(r.Context()))
		return nil
	}
	hold := func(text string) string {
		return s.AddFault(sandbox.Fault{Action: "PutObject", Mentions: text, Hold: true, Count: 1})
	}
	await := func(fault string, state sandbox.State) {
		enginetest.Must(s.Await(t.Context(), 1, func(r sandbox.Request) bool { return r.Fault == fault && r.State == state }))
	}
	late, journal, done := hold("stateRecorded"), hold("rollback-journal.json"), make(chan *result.Stack, 2)
	go func() { done <- s.Process().Deploy() }()
	await(late, sandbox.Held)
	await(journal, sandbox.Held)
	s.DeleteObjects("lock.json")

	s.Edit(`"Topic": {`, `"Jobs": {"Type": "AWS::SQS::Queue"}, "Topic": {`)
	second := hold("create-tokens.json")
	go func() { done <- s.Process().Deploy() }()
	await(second, sandbox.Held)
	s.Release(late)
	await(late, sandbox.Done)
	s.Release(second)
	s.Want(<-done, result.Failed)
	if s.CountRequests("CreateQueue") > 0 {
		t.Errorf("the queue was created without an entry in the create-token ledger\n%s", &s.Output)
	}
	s.Release(journal)
	<-done

	s.Want(s.Process().Deploy(), result.Success)
	s.WantOnce("CreateTopic", "CreateQueue")
}
