package step

import (
	"testing"

	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/value"
)

func TestEncryptionWithoutAKeyIsNotSatisfiedByAnAcceptedKey(t *testing.T) {
	s := Update{Definition: Definition{Change: &plan.Change{Type: "AWS::DynamoDB::Table"}}}
	accepted := value.NewObject("SSEEnabled", true, "SSEType", "KMS", "KMSMasterKeyId", "arn:aws:kms:us-east-1:123456789012:key/1")
	if s.isSatisfied("SSESpecification", value.NewObject("SSEEnabled", true), accepted) {
		t.Error("the table would stay on the accepted key")
	}
	if !s.isSatisfied("SSESpecification", accepted.Clone(), accepted) {
		t.Error("the same key would be set twice")
	}
}
