package sandbox

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/codebuild"
	"github.com/aws/aws-sdk-go-v2/service/ec2"
	"github.com/aws/aws-sdk-go-v2/service/iam"
	"github.com/aws/aws-sdk-go-v2/service/lambda"
	"github.com/aws/aws-sdk-go-v2/service/route53"
	dns "github.com/aws/aws-sdk-go-v2/service/route53/types"
	"github.com/aws/aws-sdk-go-v2/service/sns"
	"github.com/aws/aws-sdk-go-v2/service/sqs"
	smithyhttp "github.com/aws/smithy-go/transport/http"

	"github.com/org/cdkd-action/engine/value"
)

// createStackResource creates a resource for the emulated CloudFormation and returns its physical
// ID.
//
// It implements the types whose create can collide with an existing resource when a stack is
// exported to CloudFormation, and a few types for stacks that tests migrate from CloudFormation.
// For other types it creates nothing and returns name.
func (s *Sandbox) createStackResource(ctx context.Context, region, typ, name string, p *value.Object) (string, error) {
	if s.upstream == nil {
		return name, nil
	}
	config := s.upstreamConfig(region)
	config.HTTPClient = smithyhttp.ClientDoFunc(s.serveInternal)
	var err error
	switch typ {
	case "AWS::IAM::Policy":
		err = createInlinePolicy(ctx, iam.NewFromConfig(config), p)
	case "AWS::Route53::RecordSet":
		err = checkExistingRecord(ctx, route53.NewFromConfig(config), p)
	case "AWS::EC2::NetworkAclEntry": // fails if the rule number is already in use
		protocol, _ := value.Text(p.Value("Protocol"))
		_, err = callWith(ctx, ec2.NewFromConfig(config).CreateNetworkAclEntry, p, "Protocol", protocol, "Egress", p.Value("Egress") == true)
	case "AWS::CodeBuild::Project": // fails if the project name is already in use
		name = cmp.Or(p.String("Name"), name)
		_, err = callWith(ctx, codebuild.NewFromConfig(config).CreateProject, p, "Name", name)
	case "AWS::IAM::Role":
		name = cmp.Or(p.String("RoleName"), name)
		_, err = callWith(ctx, iam.NewFromConfig(config).CreateRole, p, "RoleName", name, "AssumeRolePolicyDocument", value.JSON(p.Value("AssumeRolePolicyDocument")))
	case "AWS::Lambda::Function":
		const emptyZip = "UEsFBgAAAAAAAAAAAAAAAAAAAAAAAA=="
		name = cmp.Or(p.String("FunctionName"), name)
		_, err = callWith(ctx, lambda.NewFromConfig(config).CreateFunction, p, "FunctionName", name, "Code", value.NewObject("ZipFile", emptyZip))
	case "AWS::Lambda::Permission":
		_, err = callWith(ctx, lambda.NewFromConfig(config).AddPermission, p, "StatementId", name)
	case "AWS::SNS::Topic":
		out, err := sns.NewFromConfig(config).CreateTopic(ctx, &sns.CreateTopicInput{Name: new(cmp.Or(p.String("TopicName"), name))})
		return aws.ToString(cmp.Or(out, &sns.CreateTopicOutput{}).TopicArn), err
	case "AWS::SQS::Queue":
		out, err := sqs.NewFromConfig(config).CreateQueue(ctx, &sqs.CreateQueueInput{QueueName: new(cmp.Or(p.String("QueueName"), name))})
		return aws.ToString(cmp.Or(out, &sqs.CreateQueueOutput{}).QueueUrl), err
	}
	return name, err
}

// callWith calls an SDK operation with an input that is filled from the template properties of the
// same names. pairs alternates field names and values, which override the properties.
func callWith[In, Out, O any](ctx context.Context, call func(context.Context, *In, ...O) (*Out, error), properties *value.Object, pairs ...any) (*Out, error) {
	members, in := properties.Clone(), new(In)
	for name, v := range value.NewObject(pairs...).All() {
		members.Set(name, v)
	}
	if err := json.Unmarshal([]byte(value.JSON(members)), in); err != nil {
		return nil, err
	}
	return call(ctx, in)
}

func createInlinePolicy(ctx context.Context, c *iam.Client, p *value.Object) error {
	return cmp.Or(
		putNewPolicy(ctx, "Role", c.GetRolePolicy, c.PutRolePolicy, p),
		putNewPolicy(ctx, "User", c.GetUserPolicy, c.PutUserPolicy, p),
		putNewPolicy(ctx, "Group", c.GetGroupPolicy, c.PutGroupPolicy, p))
}

type iamCall[In, Out any] = func(context.Context, *In, ...func(*iam.Options)) (*Out, error)

// putNewPolicy adds an inline policy to its roles, users or groups. Like CloudFormation, it fails
// if one of them already has a policy of that name, although IAM's own API overwrites it
// (aws/aws-cdk#26420, go-to-k/cdkd#315).
func putNewPolicy[GetIn, GetOut, PutIn, PutOut any](ctx context.Context, kind string, get iamCall[GetIn, GetOut], put iamCall[PutIn, PutOut], p *value.Object) error {
	for _, principal := range p.List(kind + "s") {
		if _, err := callWith(ctx, get, p, kind+"Name", principal); err == nil {
			return fmt.Errorf("the policy %s already exists on the %s %s", p.String("PolicyName"), strings.ToLower(kind), principal)
		}
		if _, err := callWith(ctx, put, p, kind+"Name", principal, "PolicyDocument", value.JSON(p.Value("PolicyDocument"))); err != nil {
			return err
		}
	}
	return nil
}

// checkExistingRecord fails if the DNS record to create already exists with a different TTL or
// different values. CloudFormation accepts an existing record that is identical
// (cloudformation-coverage-roadmap issue 560). Alias records and records without a HostedZoneId are
// not checked.
func checkExistingRecord(ctx context.Context, c *route53.Client, p *value.Object) error {
	if !p.Has("HostedZoneId") || p.Has("AliasTarget") {
		return nil
	}
	out, err := c.ListResourceRecordSets(ctx, &route53.ListResourceRecordSetsInput{HostedZoneId: new(p.String("HostedZoneId"))})
	if err != nil {
		return err
	}
	ttl, _ := value.Text(p.Value("TTL"))
	for _, r := range out.ResourceRecordSets {
		same := *r.Name == strings.TrimSuffix(p.String("Name"), ".")+"." && string(r.Type) == p.String("Type") && aws.ToString(r.SetIdentifier) == p.String("SetIdentifier")
		identical := fmt.Sprint(aws.ToInt64(r.TTL)) == ttl &&
			slices.EqualFunc(r.ResourceRecords, p.List("ResourceRecords"), func(a dns.ResourceRecord, b any) bool { return *a.Value == b })
		if same && !identical {
			return fmt.Errorf("tried to create resource record set [name='%s', type='%s'] but it already exists", *r.Name, r.Type)
		}
	}
	return nil
}
