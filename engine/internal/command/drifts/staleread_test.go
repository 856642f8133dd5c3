package drifts

import (
	"testing"

	"github.com/org/cdkd-action/engine/drift"
	"github.com/org/cdkd-action/engine/internal/model/staterow"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
)

// For some seconds after a removal, a read can return the old value, with AWS's additions (cdkd issue 6609).
func TestReadAfterARemovalCausesNoDrift(t *testing.T) {
	const (
		rule       = `{"LifecycleConfiguration":{"Rules":[{"Status":"Enabled","ExpirationInDays":1}]}}`
		ruleWithID = `{"LifecycleConfiguration":{"Rules":[{"Id":"generated","Status":"Enabled","ExpirationInDays":1}]}}`
		encrypted  = `{"BucketEncryption":{"ServerSideEncryptionConfiguration":[{"ServerSideEncryptionByDefault":{"SSEAlgorithm":"AES256"},"BucketKeyEnabled":false}]}}`
		attributes = `{"LoadBalancerAttributes":[{"Key":"deletion_protection.enabled","Value":"false"},{"Key":"idle_timeout.timeout_seconds","Value":"60"}]}`
		logging    = `{"LoggingConfig":{"LogFormat":"Text","LogGroup":"/aws/lambda/f"}}`
	)
	for name, tt := range map[string]struct {
		typ, before, after string
		read               string // both before and right after the deploy
		settled            string // "" if the read was right
	}{
		"a lifecycle rule with a generated ID": {typ: "S3::Bucket", before: rule, read: ruleWithID, settled: `{}`},
		"a member of that rule": {
			typ: "S3::Bucket", after: rule, settled: ruleWithID,
			before: `{"LifecycleConfiguration":{"Rules":[{"Status":"Enabled","ExpirationInDays":1,"Prefix":"logs/"}]}}`,
			read:   `{"LifecycleConfiguration":{"Rules":[{"Id":"generated","Status":"Enabled","ExpirationInDays":1,"Prefix":"logs/"}]}}`,
		},
		"a policy in AWS's spelling": {
			typ: "ECR::Repository", settled: `{}`,
			before: `{"RepositoryPolicyText":{"Statement":[{"Effect":"Allow","Principal":{"AWS":["111111111111"]},"Action":["ecr:BatchGetImage"]}]}}`,
			read:   `{"RepositoryPolicyText":{"Statement":[{"Effect":"Allow","Principal":{"AWS":"arn:aws:iam::111111111111:root"},"Action":"ecr:BatchGetImage"}]}}`,
		},
		"a setting that is reset": {
			typ: "DynamoDB::Table", before: `{"SSESpecification":{"SSEEnabled":true}}`, read: `{"SSESpecification":{"SSEEnabled":true,"SSEType":"KMS"}}`, settled: `{}`,
		},
		"the default encryption": {
			typ: "S3::Bucket", before: `{"BucketEncryption":{"ServerSideEncryptionConfiguration":[{"ServerSideEncryptionByDefault":{"SSEAlgorithm":"AES256"}}]}}`, read: encrypted,
		},
		"a default attribute": {
			typ: "ElasticLoadBalancingV2::LoadBalancer", before: `{"LoadBalancerAttributes":[{"Key":"deletion_protection.enabled","Value":"false"}]}`, read: attributes,
		},
		"the default log group":              {typ: "Lambda::Function", before: `{"LoggingConfig":{"LogGroup":"/aws/lambda/f"}}`, read: logging},
		"a setting that AWS does not return": {typ: "DynamoDB::Table", before: `{"TableClass":"STANDARD"}`, read: `{}`},
		"a default that AWS resolves":        {typ: "ECS::Service", before: `{"PlatformVersion":"LATEST"}`, read: `{"PlatformVersion":"1.4.0"}`},
		"a setting that a deploy keeps": {
			typ: "DynamoDB::Table", before: `{"PointInTimeRecoverySpecification":{"PointInTimeRecoveryEnabled":true}}`,
			read: `{"PointInTimeRecoverySpecification":{"PointInTimeRecoveryEnabled":true,"RecoveryPeriodInDays":35}}`,
		},
	} {
		for baseline, observed := range map[string]*value.Object{"with a baseline": object(t, tt.read), "without one": nil} {
			t.Run(name+" "+baseline, func(t *testing.T) {
				previous, row := staterow.New("AWS::"+tt.typ, "it", object(t, tt.before)), staterow.New("AWS::"+tt.typ, "it", &value.Object{})
				if tt.after != "" {
					row.Properties = object(t, tt.after)
				}
				previous.Observed, previous.ProvisionedBy, row.ProvisionedBy = observed, state.BySDK, state.BySDK
				row.Observed, _ = rebase(nil, previous, row, object(t, tt.read))
				settled := object(t, tt.read)
				if tt.settled != "" {
					settled = object(t, tt.settled)
				}
				if found := drift.Compare(row, settled).Properties(); found != nil {
					t.Errorf("%q has drifted from the baseline %s", found, value.JSON(row.Observed))
				}
				if tt.settled == `{}` && drift.Compare(row, object(t, tt.read)).Differences == nil {
					t.Errorf("the removed value is no drift if it comes back; the baseline is %s", value.JSON(row.Observed))
				}
			})
		}
	}
}
