package commands_test

import (
	"testing"

	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/sandbox"
)

// killAdding kills a deploy of resources after an action, and discards its saves. The app then drops
// them, so that only the create-token ledger describes them, as in a sweep.
func killAdding(t *testing.T, resources, after string, written ...string) *enginetest.Stack {
	s := enginetest.StartStackOn(t, enginetest.WithMoto, "{}")
	s.TableReady.Store(true)
	s.Declare(enginetest.QueueA)
	s.Want(s.Process().Deploy(), result.Success)
	s.Declare(enginetest.QueueA, resources)
	before := s.Object(enginetest.SlowKey + "state.json")
	s.KillAfter(after, s.Process().Deploy, written...)
	s.S3.PutObject(enginetest.Bucket, enginetest.SlowKey+"state.json", []byte(before))
	s.S3.PutObject(enginetest.Bucket, enginetest.SlowKey+"lock.json", []byte(`{"owner": "killed", "timestamp": 1, "expiresAt": 2, "operation": "deploy"}`))
	s.Declare(enginetest.QueueA)
	s.ClearLog()
	return s
}

func TestDestroySettlesAKillBetweenAKeyAndItsAlias(t *testing.T) {
	t.Parallel()
	for _, policy := range []string{"Delete", "Retain"} {
		t.Run(policy, func(t *testing.T) {
			s := killAdding(t, `"Key": {"Type": "AWS::KMS::Key", "DeletionPolicy": "`+policy+`"},
				"Alias": {"Type": "AWS::KMS::Alias", "Properties": {"AliasName": "alias/shop", "TargetKeyId": {"Fn::GetAtt": ["Key", "Arn"]}}}`, "CreateKey", `"Alias"`)
			s.Want(s.Process().Destroy(), result.Success)
			if deleted := s.CountRequests("ScheduleKeyDeletion") > 0; deleted != (policy == "Delete") {
				t.Errorf("key deleted: %t\n%s", deleted, &s.Output)
			}
		})
	}
}

func TestRecoveredTableThatWasNotDeletedCanBeDeclaredAgain(t *testing.T) {
	t.Parallel()
	const table = `"T": {"Type": "AWS::DynamoDB::Table", "Properties": {"TableName": "orders", ` + tableByID + `}}`
	s := killAdding(t, table, "CreateTable")
	denied := s.AddFault(sandbox.Fault{Action: "DeleteTable", Status: 400, Code: "AccessDeniedException"})
	if st := s.Process().Destroy(); st.Outcome == result.Success {
		t.Fatal("the destroy is complete")
	}
	s.RemoveFault(denied)
	s.Declare(table)
	s.ClearLog()
	if s.Want(s.Process().Deploy(), result.Success); s.CountRequests("CreateTable")+s.CountRequests("DeleteTable") > 0 {
		t.Errorf("the table is replaced\n%s", &s.Output)
	}
}
