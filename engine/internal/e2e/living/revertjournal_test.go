package living_test

import (
	"bytes"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/iam"
	"github.com/aws/aws-sdk-go-v2/service/sqs"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/sandbox"
)

const journalKey = enginetest.SlowKey + "rollback-journal.json"

// newDriftedPair returns a role that was given a policy by hand, beside a queue that has drifted too.
func newDriftedPair(t *testing.T) (*adopter, hand) {
	a := newAdopter(t, sandbox.Moto, "IAM::Role", trust)
	a.others = []string{resource("Jobs", "SQS::Queue", `"QueueName": "jobs", "VisibilityTimeout": 30`)}
	a.release()
	policies := sdkHands["IAM::Role ManagedPolicyArns"](a)
	policies.add(revoked)
	enginetest.Must(sqs.NewFromConfig(a.Config()).SetQueueAttributes(t.Context(), &sqs.SetQueueAttributesInput{
		QueueUrl: a.IDOf("Jobs"), Attributes: map[string]string{"VisibilityTimeout": "5"},
	}))
	return a, policies
}

// revertInPart reverts the role's drift, and fails to revert the queue's.
func (a *adopter) revertInPart() {
	a.T.Helper()
	defer a.RemoveFault(a.AddFault(sandbox.Fault{Action: "SetQueueAttributes", Code: "InvalidAttributeValue"}))
	if run := a.drift(engine.DriftOptions{Mode: result.DriftRevert}); run.Outcome != result.Partial {
		a.T.Fatalf("the revert's outcome is %s: %s", run.Outcome, reported(run))
	}
}

func TestRollbackDoesNotUndoARevertThatNeededTwoRuns(t *testing.T) {
	t.Parallel()
	a, policies := newDriftedPair(t)
	a.revertInPart()
	if _, stored := a.S3.Object(enginetest.Bucket, journalKey); stored {
		t.Error("the revert wrote a rollback journal")
	}
	a.drift(engine.DriftOptions{Mode: result.DriftRevert})
	a.wantNoDrift()

	a.failAndRollBack(`"Description": "new"`)
	a.wantInAWS(policies.has(), "")
	a.wantNoDrift()
}

func TestRollbackStillUndoesADeployThatFailedBeforeARevert(t *testing.T) {
	t.Parallel()
	a, _ := newDriftedPair(t)
	declared := a.SavedState().Row("It").Properties
	a.failAfter(`"Description": "new"`)
	journal, _ := a.S3.Object(enginetest.Bucket, journalKey)
	client := iam.NewFromConfig(a.Config())
	enginetest.Must(client.UpdateRole(t.Context(), &iam.UpdateRoleInput{RoleName: a.IDOf("It"), Description: new("by hand")}))
	a.revertInPart()
	if after, _ := a.S3.Object(enginetest.Bucket, journalKey); !bytes.Equal(after.Body, journal.Body) {
		t.Errorf("the revert changed the journal:\n%s", after.Body)
	}
	a.rollBack(declared)
	role := enginetest.Must(client.GetRole(t.Context(), &iam.GetRoleInput{RoleName: a.IDOf("It")})).Role
	a.wantInAWS(aws.ToString(role.Description), "")
}

func TestCancelledRevertWritesNoJournalAndTheNextOneFinishes(t *testing.T) {
	t.Parallel()
	a, policies := newDriftedPair(t)
	a.CancelAt("SetQueueAttributes", func(p *enginetest.Process) *result.Stack {
		run := p.Engine.Drift(t.Context(), engine.DriftOptions{Recorded: engine.RecordSelection{Stacks: []string{"Slow"}}, Mode: result.DriftRevert, Concurrency: 1})
		return &result.Stack{Outcome: run.Outcome}
	})
	if _, stored := a.S3.Object(enginetest.Bucket, journalKey); stored {
		t.Error("the revert wrote a rollback journal")
	}
	a.drift(engine.DriftOptions{Mode: result.DriftRevert})
	a.wantNoDrift()
	a.WantSettled()
	a.wantInAWS(policies.has(), "")
}
