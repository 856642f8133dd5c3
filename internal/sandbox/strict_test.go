package sandbox_test

import (
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/cloudwatch"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	dynamotypes "github.com/aws/aws-sdk-go-v2/service/dynamodb/types"
	"github.com/aws/aws-sdk-go-v2/service/ec2"
	ec2types "github.com/aws/aws-sdk-go-v2/service/ec2/types"
	"github.com/aws/aws-sdk-go-v2/service/eventbridge"
	"github.com/aws/aws-sdk-go-v2/service/iam"
	iamtypes "github.com/aws/aws-sdk-go-v2/service/iam/types"
	"github.com/aws/aws-sdk-go-v2/service/lambda"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	s3types "github.com/aws/aws-sdk-go-v2/service/s3/types"

	"github.com/org/cdkd-action/internal/sandbox"
	"github.com/org/cdkd-action/internal/testutil/tier"
)

func TestStrictModeReportsNewTableAsMissingThenCreatingThenActive(t *testing.T) {
	s := start(t, sandbox.Options{Strict: true})
	_, err := dynamodb.NewFromConfig(s.Config()).CreateTable(t.Context(), &dynamodb.CreateTableInput{
		TableName: new("orders"), BillingMode: "PAY_PER_REQUEST",
		KeySchema:            []dynamotypes.KeySchemaElement{{AttributeName: new("id"), KeyType: "HASH"}},
		AttributeDefinitions: []dynamotypes.AttributeDefinition{{AttributeName: new("id"), AttributeType: "S"}},
	})
	if err != nil {
		t.Fatal(err)
	}
	status := func(config aws.Config) string {
		out, err := dynamodb.NewFromConfig(config).DescribeTable(t.Context(), &dynamodb.DescribeTableInput{TableName: new("orders")})
		if err != nil {
			return code(err)
		}
		return string(out.Table.TableStatus)
	}
	if got := status(s.LenientConfig()); got != "ACTIVE" {
		t.Errorf("lenient read: got %s, want ACTIVE", got)
	}
	for i, want := range []string{"ResourceNotFoundException", "CREATING", "ACTIVE"} {
		if got := status(s.Config()); got != want {
			t.Errorf("read %d: got %s, want %s", i+1, got, want)
		}
	}
}

func errorOf[T any](_ T, err error) error { return err }

func TestStrictModeRejectsInvalidRequestsInEveryAWSProtocol(t *testing.T) {
	tier.Require(t, tier.Integration)
	config, ctx := start(t, sandbox.Options{Upstream: sandbox.Moto, Strict: true}).Config(), t.Context()
	for protocol, c := range map[string]struct {
		err  error
		want string
	}{
		"JSON": {errorOf(eventbridge.NewFromConfig(config).PutRule(ctx, &eventbridge.PutRuleInput{Name: new("a b")})),
			`ValidationException: 1 validation error detected: Value 'a b' at 'name' failed to satisfy constraint: Member must satisfy regular expression pattern: [\.\-_A-Za-z0-9]+`},
		"CBOR": {errorOf(cloudwatch.NewFromConfig(config).DescribeAlarms(ctx, &cloudwatch.DescribeAlarmsInput{MaxRecords: aws.Int32(101)})),
			"Value '101' at 'maxRecords' failed to satisfy constraint: Member must have value less than or equal to 100"},
		"query": {errorOf(iam.NewFromConfig(config).TagRole(ctx, &iam.TagRoleInput{RoleName: new("r"), Tags: []iamtypes.Tag{{Key: new(""), Value: new("")}}})),
			"Value '' at 'tags.1.member.key' failed to satisfy constraint: Member must have length greater than or equal to 1"},
		"EC2": {errorOf(ec2.NewFromConfig(config).CreateVpc(ctx, &ec2.CreateVpcInput{TagSpecifications: []ec2types.TagSpecification{{ResourceType: "network"}}})),
			"Value 'network' at 'tagSpecifications.1.member.resourceType' failed to satisfy constraint: Member must satisfy enum value set"},
		"REST path": {errorOf(lambda.NewFromConfig(config).GetFunction(ctx, &lambda.GetFunctionInput{FunctionName: new("a b")})),
			"Value 'a b' at 'functionName'"},
		"REST query": {errorOf(lambda.NewFromConfig(config).UntagResource(ctx, &lambda.UntagResourceInput{Resource: new("f"), TagKeys: []string{}})),
			"Value null at 'tagKeys' failed to satisfy constraint: Member must not be null"},
		"REST XML": {errorOf(s3.NewFromConfig(config).PutBucketOwnershipControls(ctx, &s3.PutBucketOwnershipControlsInput{
			Bucket: new("logs"), OwnershipControls: &s3types.OwnershipControls{Rules: []s3types.OwnershipControlsRule{{ObjectOwnership: "Mine"}}},
		})), "Value 'Mine' at 'ownershipControls.rules.1.member.objectOwnership'"},
	} {
		if c.err == nil || !strings.Contains(c.err.Error(), c.want) {
			t.Errorf("%s: got %v, want %s", protocol, c.err, c.want)
		}
	}
}
