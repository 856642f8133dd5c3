package recovery_test

import (
	"fmt"
	"testing"

	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
)

// Client tokens are derived from a nonce in the create-token ledger. Retaining a resource must
// change the nonce, or a later create would reuse the token and get the retained resource back.
// pending.json must get the new nonce too, so that its entries stay valid.
func TestRetainingAResourceChangesTheIdempotencyTokensOfLaterCreates(t *testing.T) {
	t.Parallel()
	s := enginetest.StartStack(t, `{"Resources": {
		"Kept": {"Type": "AWS::Athena::WorkGroup", "DeletionPolicy": "Retain", "Properties": {"Name": "kept"}},
		"Name": {"Type": "AWS::SSM::Parameter", "Properties": {"Type": "String", "Name": "/slow", "Value": "one"}}}}`)
	s.Finish()
	s.Want(s.Process().Deploy(), result.Success)
	const ledger = enginetest.SlowKey + "create-tokens.json"
	first := s.Member(ledger, "nonce")
	s.Edit(`"one"`, `"two"`)
	s.Want(s.Process().Deploy(), result.Success)
	if got := s.Member(ledger, "nonce"); got != first {
		t.Error("the nonce changed although nothing was retained")
	}
	s.S3.PutObject(enginetest.Bucket, enginetest.SlowPending, fmt.Appendf(nil, `{"pendingVersion": 1, "stackName": "Slow", "region": "us-east-1",
		"runId": "r", "owner": "o", "writtenAt": 1, "ledgerNonce": %q, "recordLastModified": null, "operations": [], "leftovers": [
		{"logicalId": "Table", "resourceType": "AWS::DynamoDB::Table", "physicalId": "twice", "provisionedBy": "sdk", "reason": "superseded", "since": 1}]}`, first))
	s.Write("Slow.template.json", `{"Resources": {"Name": {"Type": "AWS::SSM::Parameter", "Properties": {"Type": "String", "Name": "/slow", "Value": "two"}}}}`)
	s.Want(s.Process().Deploy(), result.Partial)
	second := s.Member(ledger, "nonce")
	if second == first {
		t.Errorf("the nonce was not renewed\n%s", s.Output.String())
	}
	if got := s.Member(enginetest.SlowPending, "ledgerNonce"); got != second {
		t.Errorf("pending operations have nonce %s, want the ledger's %s", got, second)
	}
	if s.CountRequests("DeleteResource") != 0 {
		t.Error("the retained resource was deleted")
	}
}
