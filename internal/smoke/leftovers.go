package smoke

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/apigateway"
	"github.com/aws/aws-sdk-go-v2/service/apigatewayv2"
	"github.com/aws/aws-sdk-go-v2/service/appsync"
	"github.com/aws/aws-sdk-go-v2/service/cloudcontrol"
	"github.com/aws/aws-sdk-go-v2/service/cloudformation"
	"github.com/aws/aws-sdk-go-v2/service/cloudfront"
	"github.com/aws/aws-sdk-go-v2/service/cloudwatch"
	logs "github.com/aws/aws-sdk-go-v2/service/cloudwatchlogs"
	cognito "github.com/aws/aws-sdk-go-v2/service/cognitoidentityprovider"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/ec2"
	ec2types "github.com/aws/aws-sdk-go-v2/service/ec2/types"
	"github.com/aws/aws-sdk-go-v2/service/ecr"
	elb "github.com/aws/aws-sdk-go-v2/service/elasticloadbalancingv2"
	"github.com/aws/aws-sdk-go-v2/service/eventbridge"
	"github.com/aws/aws-sdk-go-v2/service/iam"
	"github.com/aws/aws-sdk-go-v2/service/kms"
	kmstypes "github.com/aws/aws-sdk-go-v2/service/kms/types"
	"github.com/aws/aws-sdk-go-v2/service/lambda"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/secretsmanager"
	"github.com/aws/aws-sdk-go-v2/service/sfn"
	"github.com/aws/aws-sdk-go-v2/service/sns"
	"github.com/aws/aws-sdk-go-v2/service/sqs"
	"github.com/aws/aws-sdk-go-v2/service/ssm"

	"github.com/org/cdkd-action/internal/paging"
	"github.com/org/cdkd-action/internal/provider"
	"github.com/org/cdkd-action/internal/sandbox/wire"
)

// Deleted queues and state machines stay in listings for a minute or more.
const (
	listAttempts = 10
	listInterval = 30 * time.Second
)

func (s *run) checkLeftovers(ctx context.Context) error {
	for attempt := 1; ; attempt++ {
		found, err := s.listResources(ctx)
		if len(found) == 0 {
			return err
		}
		fmt.Fprintf(s.Out, "Still listed: %d (check %d of %d).\n", len(found), attempt, listAttempts)
		if attempt == listAttempts || provider.Sleep(ctx, nil, listInterval) != nil {
			return errors.Join(err, fmt.Errorf("resources are left over:\n  %s", strings.Join(found, "\n  ")))
		}
	}
}

// listResources returns the resources whose names contain this run's unique name. It lists them
// with each service's API rather than from state, so it also finds resources that state does not
// track.
func (s *run) listResources(ctx context.Context) (found []string, err error) {
	for kind, list := range s.listers() {
		names, listErr := list(ctx)
		err = errors.Join(err, listErr)
		for _, name := range names {
			if strings.Contains(name, s.name) && name != s.bucket() && name != s.assets() {
				found = append(found, kind+" "+name)
			}
		}
	}
	slices.Sort(found)
	return found, err
}

// listers returns a lister for each kind of resource. Each can be called once.
func (s *run) listers() map[string]lister {
	c := s.AWS
	allSecrets := &secretsmanager.ListSecretsInput{IncludePlannedDeletion: new(true)} // also those in a recovery window
	// A deleted NAT gateway stays in listings for an hour.
	undeleted := &ec2.DescribeNatGatewaysInput{Filter: []ec2types.Filter{{Name: new("state"), Values: []string{"pending", "available", "deleting"}}}}
	return map[string]lister{
		"API Gateway logging role": s.listLoggingRole,
		"CloudFormation stack":     pages("Stacks.*.StackName", cloudformation.NewDescribeStacksPaginator(cloudformation.NewFromConfig(c), nil)),
		"Elastic IP":               s.listAddresses,
		"GraphQL API":              pages("GraphqlApis.*.Name", appsync.NewListGraphqlApisPaginator(appsync.NewFromConfig(c), nil)),
		"HTTP API":                 s.listHTTPAPIs,
		"IP set":                   s.listType("AWS::WAFv2::IPSet", new(`{"Scope": "REGIONAL"}`)),
		"IoT rule":                 s.listType("AWS::IoT::TopicRule", nil),
		"KMS key":                  s.listKeys,
		"NAT gateway":              pages("NatGateways.*.Tags.*.Value", ec2.NewDescribeNatGatewaysPaginator(ec2.NewFromConfig(c), undeleted)),
		"REST API":                 pages("Items.*.Name", apigateway.NewGetRestApisPaginator(apigateway.NewFromConfig(c), nil)),
		"VPC":                      pages("Vpcs.*.Tags.*.Value", ec2.NewDescribeVpcsPaginator(ec2.NewFromConfig(c), nil)),
		"alarm":                    pages("MetricAlarms.*.AlarmName", cloudwatch.NewDescribeAlarmsPaginator(cloudwatch.NewFromConfig(c), nil)),
		"bucket":                   pages("Buckets.*.Name", s3.NewListBucketsPaginator(s3.NewFromConfig(c), nil)),
		"dashboard":                s.findDashboard,
		"distribution":             s.listDistributions,
		"event source mapping of":  pages("EventSourceMappings.*.FunctionArn", lambda.NewListEventSourceMappingsPaginator(lambda.NewFromConfig(c), nil)),
		"function":                 pages("Functions.*.FunctionName", lambda.NewListFunctionsPaginator(lambda.NewFromConfig(c), nil)),
		"internet gateway":         pages("InternetGateways.*.Tags.*.Value", ec2.NewDescribeInternetGatewaysPaginator(ec2.NewFromConfig(c), nil)),
		"log group":                pages("LogGroups.*.LogGroupName", logs.NewDescribeLogGroupsPaginator(logs.NewFromConfig(c), nil)),
		"managed policy":           pages("Policies.*.PolicyName", iam.NewListPoliciesPaginator(iam.NewFromConfig(c), &iam.ListPoliciesInput{Scope: "Local"})),
		"parameter":                pages("Parameters.*.Name", ssm.NewDescribeParametersPaginator(ssm.NewFromConfig(c), nil)),
		"queue":                    pages("QueueUrls.*", sqs.NewListQueuesPaginator(sqs.NewFromConfig(c), &sqs.ListQueuesInput{MaxResults: aws.Int32(1000)})),
		"repository":               pages("Repositories.*.RepositoryName", ecr.NewDescribeRepositoriesPaginator(ecr.NewFromConfig(c), nil)),
		"role":                     pages("Roles.*.RoleName", iam.NewListRolesPaginator(iam.NewFromConfig(c), nil)),
		"rule":                     s.listRules,
		"secret":                   pages("SecretList.*.Name", secretsmanager.NewListSecretsPaginator(secretsmanager.NewFromConfig(c), allSecrets)),
		"state machine":            pages("StateMachines.*.Name", sfn.NewListStateMachinesPaginator(sfn.NewFromConfig(c), nil)),
		"subscription":             pages("Subscriptions.*.SubscriptionArn", sns.NewListSubscriptionsPaginator(sns.NewFromConfig(c), nil)),
		"table":                    pages("TableNames.*", dynamodb.NewListTablesPaginator(dynamodb.NewFromConfig(c), nil)),
		"target group":             pages("TargetGroups.*.TargetGroupName", elb.NewDescribeTargetGroupsPaginator(elb.NewFromConfig(c), nil)),
		"task definition":          s.listTaskDefinitions,
		"topic":                    pages("Topics.*.TopicArn", sns.NewListTopicsPaginator(sns.NewFromConfig(c), nil)),
		"user pool":                pages("UserPools.*.Name", cognito.NewListUserPoolsPaginator(cognito.NewFromConfig(c), &cognito.ListUserPoolsInput{MaxResults: aws.Int32(60)})),
	}
}

type lister func(context.Context) ([]string, error)

// pages returns a function that reads all pages of an SDK paginator, and collects the values at a
// path such as "Roles.*.RoleName".
func pages[Page, Options any](path string, p paging.Paginator[Page, Options]) lister {
	return func(ctx context.Context) (all []string, err error) {
		for page, err := range paging.All(ctx, p) {
			if err != nil {
				return all, err
			}
			text, err := json.Marshal(page)
			if err != nil {
				return all, err
			}
			all = append(all, wire.Parse(text).Values(path)...)
		}
		return all, nil
	}
}

func (s *run) listType(typ string, filter *string) lister {
	in := &cloudcontrol.ListResourcesInput{TypeName: &typ, ResourceModel: filter}
	list := pages("ResourceDescriptions.*.Identifier", cloudcontrol.NewListResourcesPaginator(cloudcontrol.NewFromConfig(s.AWS), in))
	return func(ctx context.Context) ([]string, error) {
		names, err := list(ctx)
		if provider.HasCode(err, "TypeNotFoundException") { // the region lacks the service
			return nil, nil
		}
		return names, err
	}
}

// listRules lists this run's EventBridge rules. The SDK has no paginator for rules, so it filters
// by name prefix to fit the result on one page.
func (s *run) listRules(ctx context.Context) (names []string, err error) {
	out, err := eventbridge.NewFromConfig(s.AWS).ListRules(ctx, &eventbridge.ListRulesInput{NamePrefix: &s.name})
	if err != nil {
		return nil, err
	}
	for _, rule := range out.Rules {
		names = append(names, aws.ToString(rule.Name))
	}
	return names, nil
}

// listHTTPAPIs reads all pages itself, because the SDK has no paginator for HTTP APIs.
func (s *run) listHTTPAPIs(ctx context.Context) (names []string, err error) {
	client, in := apigatewayv2.NewFromConfig(s.AWS), &apigatewayv2.GetApisInput{}
	for {
		out, err := client.GetApis(ctx, in)
		if err != nil {
			return names, err
		}
		for _, api := range out.Items {
			names = append(names, aws.ToString(api.Name))
		}
		if aws.ToString(out.NextToken) == "" {
			return names, nil
		}
		in.NextToken = out.NextToken
	}
}

func (s *run) listAddresses(ctx context.Context) (names []string, err error) {
	out, err := ec2.NewFromConfig(s.AWS).DescribeAddresses(ctx, &ec2.DescribeAddressesInput{})
	if err != nil {
		return nil, err
	}
	for _, address := range out.Addresses {
		for _, tag := range address.Tags {
			names = append(names, aws.ToString(tag.Value))
		}
	}
	return names, nil
}

// listDistributions returns the comments of the distributions, which have no names.
func (s *run) listDistributions(ctx context.Context) (comments []string, err error) {
	client := cloudfront.NewFromConfig(s.AWS)
	ids, err := pages("DistributionList.Items.*.Id", cloudfront.NewListDistributionsPaginator(client, nil))(ctx)
	if err != nil {
		return nil, err
	}
	for _, id := range ids {
		out, err := client.GetDistributionConfig(ctx, &cloudfront.GetDistributionConfigInput{Id: &id})
		switch {
		case provider.HasCode(err, "NoSuchDistribution"):
		case err != nil:
			return comments, err
		default:
			comments = append(comments, aws.ToString(out.DistributionConfig.Comment))
		}
	}
	return comments, nil
}

// listKeys returns the descriptions of the KMS keys whose deletion is not scheduled.
func (s *run) listKeys(ctx context.Context) (descriptions []string, err error) {
	client := kms.NewFromConfig(s.AWS)
	ids, err := pages("Keys.*.KeyId", kms.NewListKeysPaginator(client, nil))(ctx)
	if err != nil {
		return nil, err
	}
	for _, id := range ids {
		out, err := client.DescribeKey(ctx, &kms.DescribeKeyInput{KeyId: &id})
		switch {
		case provider.AccessDenied(err): // by the policy of someone else's key
		case err != nil:
			return descriptions, err
		case out.KeyMetadata.KeyState != kmstypes.KeyStatePendingDeletion:
			descriptions = append(descriptions, aws.ToString(out.KeyMetadata.Description))
		}
	}
	return descriptions, nil
}

func (s *run) listLoggingRole(ctx context.Context) ([]string, error) {
	role, err := s.loggingRole(ctx)
	return []string{role}, err
}

func (s *run) findDashboard(ctx context.Context) ([]string, error) {
	name := s.name + "CloudWatch"
	switch _, err := cloudwatch.NewFromConfig(s.AWS).GetDashboard(ctx, &cloudwatch.GetDashboardInput{DashboardName: &name}); {
	case provider.HasCode(err, "ResourceNotFound", "DashboardNotFoundError"):
		return nil, nil
	case err != nil:
		return nil, err
	}
	return []string{name}, nil
}
