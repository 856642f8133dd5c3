package cli

import (
	"context"
	"encoding/json"
	"slices"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/cloudwatch"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/ec2"
	"github.com/aws/aws-sdk-go-v2/service/eventbridge"
	"github.com/aws/aws-sdk-go-v2/service/iam"
	"github.com/aws/aws-sdk-go-v2/service/kms"
	kmstypes "github.com/aws/aws-sdk-go-v2/service/kms/types"
	"github.com/aws/aws-sdk-go-v2/service/lambda"
	"github.com/aws/aws-sdk-go-v2/service/sns"
	"github.com/aws/aws-sdk-go-v2/service/sqs"
	"github.com/aws/aws-sdk-go-v2/service/ssm"

	"github.com/org/cdkd-action/internal/sandbox"
)

// listResources lists all resources of the crash app's types, as "kind physicalID".
func listResources(t *testing.T, account *sandbox.Sandbox) []string {
	t.Helper()
	ctx, cfg := t.Context(), account.Config()
	var out []string
	add := func(kind, id string) { out = append(out, kind+" "+id) }
	for _, name := range account.S3.Buckets() {
		if name != stateBucket {
			add("bucket", name)
		}
	}
	for _, r := range account.CloudControl.Resources() {
		add(r.TypeName, r.Identifier)
	}
	for _, t := range mustCall(t, ctx, sns.NewFromConfig(cfg).ListTopics, &sns.ListTopicsInput{}).Topics {
		add("topic", *t.TopicArn)
	}
	for _, url := range mustCall(t, ctx, sqs.NewFromConfig(cfg).ListQueues, &sqs.ListQueuesInput{}).QueueUrls {
		add("queue", url)
	}
	for _, a := range mustCall(t, ctx, cloudwatch.NewFromConfig(cfg).DescribeAlarms, &cloudwatch.DescribeAlarmsInput{}).MetricAlarms {
		add("alarm", *a.AlarmName)
	}
	for _, name := range mustCall(t, ctx, dynamodb.NewFromConfig(cfg).ListTables, &dynamodb.ListTablesInput{}).TableNames {
		add("table", name)
	}
	for _, r := range mustCall(t, ctx, iam.NewFromConfig(cfg).ListRoles, &iam.ListRolesInput{}).Roles {
		add("role", *r.RoleName)
	}
	for _, p := range mustCall(t, ctx, ssm.NewFromConfig(cfg).DescribeParameters, &ssm.DescribeParametersInput{}).Parameters {
		add("parameter", *p.Name)
	}
	for _, g := range mustCall(t, ctx, iam.NewFromConfig(cfg).ListGroups, &iam.ListGroupsInput{}).Groups {
		add("group", *g.GroupName)
	}
	for _, r := range mustCall(t, ctx, eventbridge.NewFromConfig(cfg).ListRules, &eventbridge.ListRulesInput{}).Rules {
		add("rule", *r.Arn)
	}
	networks := ec2.NewFromConfig(cfg)
	for _, g := range mustCall(t, ctx, networks.DescribeSecurityGroups, &ec2.DescribeSecurityGroupsInput{}).SecurityGroups {
		if *g.GroupName != "default" {
			add("security-group", *g.GroupId)
		}
	}
	for _, v := range mustCall(t, ctx, networks.DescribeVpcs, &ec2.DescribeVpcsInput{}).Vpcs {
		if v.IsDefault == nil || !*v.IsDefault {
			add("vpc", *v.VpcId)
		}
	}
	for _, s := range mustCall(t, ctx, networks.DescribeSubnets, &ec2.DescribeSubnetsInput{}).Subnets {
		if s.DefaultForAz == nil || !*s.DefaultForAz {
			add("subnet", *s.SubnetId)
		}
	}
	keys := kms.NewFromConfig(cfg)
	for _, k := range mustCall(t, ctx, keys.ListKeys, &kms.ListKeysInput{}).Keys {
		key := mustCall(t, ctx, keys.DescribeKey, &kms.DescribeKeyInput{KeyId: k.KeyId}).KeyMetadata
		if key.KeyState != kmstypes.KeyStatePendingDeletion {
			add("key", *k.KeyId)
		}
	}
	functions := lambda.NewFromConfig(cfg)
	for _, f := range mustCall(t, ctx, functions.ListFunctions, &lambda.ListFunctionsInput{}).Functions {
		add("function", *f.FunctionName)
		policy, err := functions.GetPolicy(ctx, &lambda.GetPolicyInput{FunctionName: f.FunctionName})
		if err != nil {
			continue // the function has no policy
		}
		var document struct{ Statement []struct{ Sid string } }
		if err := json.Unmarshal([]byte(*policy.Policy), &document); err != nil {
			t.Fatal(err)
		}
		for _, s := range document.Statement {
			add("statement", s.Sid)
		}
	}
	slices.Sort(out)
	return out
}

// mustCall makes an AWS call that must succeed.
func mustCall[I, O, F any](t *testing.T, ctx context.Context, call func(context.Context, I, ...F) (O, error), in I) O {
	t.Helper()
	out, err := call(ctx, in)
	if err != nil {
		t.Fatal(err)
	}
	return out
}
