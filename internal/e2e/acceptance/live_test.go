package acceptance

import (
	"context"
	"errors"
	"net/http"
	"net/url"
	"path"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/apigateway"
	"github.com/aws/aws-sdk-go-v2/service/apigatewayv2"
	"github.com/aws/aws-sdk-go-v2/service/cloudfront"
	"github.com/aws/aws-sdk-go-v2/service/cloudwatch"
	"github.com/aws/aws-sdk-go-v2/service/cloudwatchlogs"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/ec2"
	"github.com/aws/aws-sdk-go-v2/service/ecs"
	elb "github.com/aws/aws-sdk-go-v2/service/elasticloadbalancingv2"
	"github.com/aws/aws-sdk-go-v2/service/eventbridge"
	"github.com/aws/aws-sdk-go-v2/service/iam"
	"github.com/aws/aws-sdk-go-v2/service/lambda"
	"github.com/aws/aws-sdk-go-v2/service/rds"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/secretsmanager"
	"github.com/aws/aws-sdk-go-v2/service/sfn"
	"github.com/aws/aws-sdk-go-v2/service/sns"
	"github.com/aws/aws-sdk-go-v2/service/sqs"
	sqstypes "github.com/aws/aws-sdk-go-v2/service/sqs/types"
	"github.com/aws/aws-sdk-go-v2/service/ssm"
	smithyhttp "github.com/aws/smithy-go/transport/http"
)

// A liveResource is a resource as its service reports it, with the resources attached to it.
type liveResource struct {
	typ string
	// ids starts with the physical ID or its last segment. Other generated identifiers, such as a
	// load balancer's DNS name, follow.
	ids      []string
	settings any
}

type parts = map[string]any

type reader struct {
	*environment
	t     *testing.T
	found []liveResource
}

// read lists the resources in the AWS services that the app uses. It calls AWS itself, so that the
// result does not depend on the providers under test.
func (e *environment) read(t *testing.T) []liveResource {
	r := &reader{environment: e, t: t}
	for typ, read := range map[string]func(){
		"ApiGateway::RestApi": r.restAPIs, "ApiGatewayV2::Api": r.httpAPIs, "CloudFront::Distribution": r.distributions,
		"CloudWatch::Alarm": r.alarms, "DynamoDB::Table": r.tables, "EC2::Instance": r.instances, "EC2::VPC": r.networks,
		"ECS::Service": r.services, "ElasticLoadBalancingV2::LoadBalancer": r.loadBalancers, "Events::Rule": r.rules,
		"IAM::Role": r.roles, "Lambda::Function": r.functions, "Logs::LogGroup": r.logGroups, "RDS::DBCluster": r.databases,
		"S3::Bucket": r.buckets, "SNS::Topic": r.topics, "SQS::Queue": r.queues, "SSM::Parameter": r.parameters,
		"SecretsManager::Secret": r.secrets, "StepFunctions::StateMachine": r.stateMachines,
	} {
		if e.app.types["AWS::"+typ] {
			read()
		}
	}
	for _, c := range e.CloudControl.Resources() {
		r.found = append(r.found, liveResource{c.TypeName, []string{c.Identifier}, c.Model})
	}
	return r.found
}

func (r *reader) add(typ string, settings any, ids ...*string) {
	found := liveResource{typ: "AWS::" + typ, settings: settings}
	for _, id := range ids {
		if id != nil && *id != "" {
			found.ids = append(found.ids, *id)
		}
	}
	r.found = append(r.found, found)
}

func call[In, Out, Option any](t *testing.T, operation func(context.Context, *In, ...Option) (*Out, error), in *In) *Out {
	t.Helper()
	out, err := operation(t.Context(), in)
	check(t, err)
	return out
}

// optional is like call, but accepts a 404 for a setting that does not exist.
func optional[In, Out, Option any](t *testing.T, operation func(context.Context, *In, ...Option) (*Out, error), in *In) *Out {
	t.Helper()
	out, err := operation(t.Context(), in)
	var response *smithyhttp.ResponseError
	if !errors.As(err, &response) || response.HTTPStatusCode() != http.StatusNotFound {
		check(t, err)
	}
	return out
}

func (r *reader) functions() {
	t, c := r.t, lambda.NewFromConfig(r.LenientConfig())
	for _, f := range list(t, c.ListFunctions).Functions {
		name, versions := f.FunctionName, parts{}
		for _, v := range call(t, c.ListVersionsByFunction, &lambda.ListVersionsByFunctionInput{FunctionName: name}).Versions {
			if versions[*v.Version] = v; *v.Version != "$LATEST" {
				r.add("Lambda::Version", v, v.FunctionArn)
			}
		}
		for _, a := range call(t, c.ListAliases, &lambda.ListAliasesInput{FunctionName: name}).Aliases {
			r.add("Lambda::Alias", parts{"Name": a.Name, "Runs": versions[*a.FunctionVersion]}, a.AliasArn)
		}
		r.add("Lambda::Function", parts{
			"Function": f, "Tags": call(t, c.ListTags, &lambda.ListTagsInput{Resource: f.FunctionArn}).Tags,
			"Permissions": optional(t, c.GetPolicy, &lambda.GetPolicyInput{FunctionName: name}),
			"Sources":     call(t, c.ListEventSourceMappings, &lambda.ListEventSourceMappingsInput{FunctionName: name}),
		}, name)
	}
	for _, l := range list(t, c.ListLayers).Layers {
		for _, v := range call(t, c.ListLayerVersions, &lambda.ListLayerVersionsInput{LayerName: l.LayerName}).LayerVersions {
			layer := call(t, c.GetLayerVersion, &lambda.GetLayerVersionInput{LayerName: l.LayerName, VersionNumber: &v.Version})
			r.add("Lambda::LayerVersion", layer.Content.CodeSha256, v.LayerVersionArn)
		}
	}
}

func (r *reader) roles() {
	t, c := r.t, iam.NewFromConfig(r.LenientConfig())
	for _, role := range list(t, c.ListRoles).Roles {
		policies := parts{}
		for _, name := range call(t, c.ListRolePolicies, &iam.ListRolePoliciesInput{RoleName: role.RoleName}).PolicyNames {
			document, err := url.PathUnescape(*call(t, c.GetRolePolicy, &iam.GetRolePolicyInput{RoleName: role.RoleName, PolicyName: &name}).PolicyDocument)
			check(t, err)
			policies[name] = document
		}
		attached := call(t, c.ListAttachedRolePolicies, &iam.ListAttachedRolePoliciesInput{RoleName: role.RoleName})
		r.add("IAM::Role", parts{"Role": role, "Policies": policies, "Attached": attached}, role.RoleName)
	}
}

func (r *reader) restAPIs() {
	t, c := r.t, apigateway.NewFromConfig(r.LenientConfig())
	for _, api := range list(t, c.GetRestApis).Items {
		paths, stages := parts{}, parts{}
		for _, resource := range call(t, c.GetResources, &apigateway.GetResourcesInput{RestApiId: api.Id, Embed: []string{"methods"}}).Items {
			paths[*resource.Path] = parts{"Path": resource.Path, "Methods": resource.ResourceMethods}
		}
		for _, s := range call(t, c.GetStages, &apigateway.GetStagesInput{RestApiId: api.Id}).Item {
			served := call(t, c.GetDeployment, &apigateway.GetDeploymentInput{RestApiId: api.Id, DeploymentId: s.DeploymentId, Embed: []string{"apisummary"}}).ApiSummary
			if len(served) == 0 {
				t.Fatalf("the deployment of API stage %s has no methods", *s.StageName)
			}
			stages[*s.StageName] = parts{"Stage": s, "Serves": served}
		}
		deployments := call(t, c.GetDeployments, &apigateway.GetDeploymentsInput{RestApiId: api.Id}).Items
		r.add("ApiGateway::RestApi", parts{"Api": api, "Paths": paths, "Stages": stages, "Deployments": len(deployments)}, api.Id, api.RootResourceId)
	}
}

func (r *reader) httpAPIs() {
	t, c := r.t, apigatewayv2.NewFromConfig(r.LenientConfig())
	for _, api := range list(t, c.GetApis).Items {
		for _, i := range call(t, c.GetIntegrations, &apigatewayv2.GetIntegrationsInput{ApiId: api.ApiId}).Items {
			r.add("ApiGatewayV2::Integration", i, i.IntegrationId)
		}
		r.add("ApiGatewayV2::Api", parts{
			"Api": api, "Routes": call(t, c.GetRoutes, &apigatewayv2.GetRoutesInput{ApiId: api.ApiId}).Items,
			"Stages": call(t, c.GetStages, &apigatewayv2.GetStagesInput{ApiId: api.ApiId}).Items,
		}, api.ApiId)
	}
}

func (r *reader) distributions() {
	t, c := r.t, cloudfront.NewFromConfig(r.LenientConfig())
	for _, d := range list(t, c.ListDistributions).DistributionList.Items {
		r.add("CloudFront::Distribution", call(t, c.GetDistributionConfig, &cloudfront.GetDistributionConfigInput{Id: d.Id}), d.Id)
	}
	for _, control := range list(t, c.ListOriginAccessControls).OriginAccessControlList.Items {
		r.add("CloudFront::OriginAccessControl", control, control.Id)
	}
}

func (r *reader) buckets() {
	t, c := r.t, s3.NewFromConfig(r.LenientConfig(), func(o *s3.Options) { o.UsePathStyle = true })
	for _, name := range r.S3.Buckets() {
		if strings.HasPrefix(name, "cdk") {
			continue
		}
		objects := parts{}
		for _, o := range r.S3.Objects(name) {
			objects[o.Key] = string(o.Body)
		}
		delete(objects, itemKey)
		r.add("S3::Bucket", parts{
			"Objects": objects, "Policy": optional(t, c.GetBucketPolicy, &s3.GetBucketPolicyInput{Bucket: &name}),
			"Tags":      optional(t, c.GetBucketTagging, &s3.GetBucketTaggingInput{Bucket: &name}),
			"Lifecycle": optional(t, c.GetBucketLifecycleConfiguration, &s3.GetBucketLifecycleConfigurationInput{Bucket: &name}),
		}, &name)
	}
}

func (r *reader) tables() {
	t, c := r.t, dynamodb.NewFromConfig(r.LenientConfig())
	for _, name := range list(t, c.ListTables).TableNames {
		table := call(t, c.DescribeTable, &dynamodb.DescribeTableInput{TableName: &name}).Table
		tags := call(t, c.ListTagsOfResource, &dynamodb.ListTagsOfResourceInput{ResourceArn: table.TableArn}).Tags
		r.add("DynamoDB::Table", parts{"Table": table, "Tags": tags}, &name)
	}
}

func (r *reader) queues() {
	t, c := r.t, sqs.NewFromConfig(r.LenientConfig())
	for _, address := range list(t, c.ListQueues).QueueUrls {
		queue := call(t, c.GetQueueAttributes, &sqs.GetQueueAttributesInput{QueueUrl: &address, AttributeNames: []sqstypes.QueueAttributeName{"All"}})
		r.add("SQS::Queue", queue.Attributes, new(path.Base(address)))
	}
}

func (r *reader) topics() {
	t, c := r.t, sns.NewFromConfig(r.LenientConfig())
	for _, topic := range list(t, c.ListTopics).Topics {
		r.add("SNS::Topic", call(t, c.ListSubscriptionsByTopic, &sns.ListSubscriptionsByTopicInput{TopicArn: topic.TopicArn}), topic.TopicArn)
	}
}

func (r *reader) rules() {
	t, c := r.t, eventbridge.NewFromConfig(r.LenientConfig())
	for _, rule := range list(t, c.ListRules).Rules {
		r.add("Events::Rule", parts{"Rule": rule, "Targets": call(t, c.ListTargetsByRule, &eventbridge.ListTargetsByRuleInput{Rule: rule.Name}).Targets}, rule.Name)
	}
}

func (r *reader) stateMachines() {
	t, c := r.t, sfn.NewFromConfig(r.LenientConfig())
	for _, m := range list(t, c.ListStateMachines).StateMachines {
		r.add("StepFunctions::StateMachine", call(t, c.DescribeStateMachine, &sfn.DescribeStateMachineInput{StateMachineArn: m.StateMachineArn}), m.Name)
	}
}

func (r *reader) alarms() {
	for _, a := range list(r.t, cloudwatch.NewFromConfig(r.LenientConfig()).DescribeAlarms).MetricAlarms {
		r.add("CloudWatch::Alarm", a, a.AlarmName)
	}
}

func (r *reader) logGroups() {
	for _, g := range list(r.t, cloudwatchlogs.NewFromConfig(r.LenientConfig()).DescribeLogGroups).LogGroups {
		r.add("Logs::LogGroup", g, g.LogGroupName)
	}
}

func (r *reader) parameters() {
	t, c := r.t, ssm.NewFromConfig(r.LenientConfig())
	for _, p := range call(t, c.DescribeParameters, &ssm.DescribeParametersInput{MaxResults: new(int32(50))}).Parameters {
		r.add("SSM::Parameter", parts{"Name": p.Name, "Value": call(t, c.GetParameter, &ssm.GetParameterInput{Name: p.Name}).Parameter.Value}, p.Name)
	}
}

func (r *reader) secrets() {
	for _, s := range list(r.t, secretsmanager.NewFromConfig(r.LenientConfig()).ListSecrets).SecretList {
		r.add("SecretsManager::Secret", parts{"Description": s.Description, "Deleted": s.DeletedDate != nil}, s.ARN)
	}
}

func (r *reader) databases() {
	t, c := r.t, rds.NewFromConfig(r.LenientConfig())
	for _, d := range list(t, c.DescribeDBClusters).DBClusters {
		r.add("RDS::DBCluster", d, d.DBClusterIdentifier, d.DbClusterResourceId, d.Endpoint, d.ReaderEndpoint, d.HostedZoneId)
	}
	for _, d := range list(t, c.DescribeDBInstances).DBInstances {
		r.add("RDS::DBInstance", d, d.DBInstanceIdentifier)
	}
	for _, g := range list(t, c.DescribeDBSubnetGroups).DBSubnetGroups {
		r.add("RDS::DBSubnetGroup", g, g.DBSubnetGroupName)
	}
}

func (r *reader) networks() {
	t, c := r.t, ec2.NewFromConfig(r.LenientConfig())
	for _, s := range list(t, c.DescribeSubnets).Subnets {
		r.add("EC2::Subnet", []*string{s.VpcId, s.CidrBlock, s.AvailabilityZone}, s.SubnetId)
	}
	for _, g := range list(t, c.DescribeSecurityGroups).SecurityGroups {
		if *g.GroupName != "default" {
			r.add("EC2::SecurityGroup", g, g.GroupId, g.GroupName)
		} else {
			vpc := call(t, c.DescribeVpcs, &ec2.DescribeVpcsInput{VpcIds: []string{*g.VpcId}}).Vpcs[0]
			r.add("EC2::VPC", vpc.CidrBlock, vpc.VpcId, g.GroupId)
		}
	}
}

func (r *reader) instances() {
	t, c := r.t, ec2.NewFromConfig(r.LenientConfig())
	for _, reservation := range list(t, c.DescribeInstances).Reservations {
		if i := reservation.Instances[0]; i.State.Name != "terminated" {
			script := call(t, c.DescribeInstanceAttribute, &ec2.DescribeInstanceAttributeInput{InstanceId: i.InstanceId, Attribute: "userData"}).UserData
			r.add("EC2::Instance", parts{"State": i.State.Name, "Type": i.InstanceType, "Image": i.ImageId, "Subnet": i.SubnetId, "Groups": i.SecurityGroups, "UserData": script}, i.InstanceId)
		}
	}
}

func (r *reader) services() {
	t, c := r.t, ecs.NewFromConfig(r.LenientConfig())
	for _, cluster := range list(t, c.ListClusters).ClusterArns {
		r.add("ECS::Cluster", nil, new(path.Base(cluster)))
		names := call(t, c.ListServices, &ecs.ListServicesInput{Cluster: &cluster}).ServiceArns
		for _, s := range call(t, c.DescribeServices, &ecs.DescribeServicesInput{Cluster: &cluster, Services: names}).Services {
			r.add("ECS::Service", s, s.ServiceName)
		}
	}
	for _, arn := range list(t, c.ListTaskDefinitions).TaskDefinitionArns {
		if d := call(t, c.DescribeTaskDefinition, &ecs.DescribeTaskDefinitionInput{TaskDefinition: &arn}).TaskDefinition; d.Status == "ACTIVE" {
			r.add("ECS::TaskDefinition", d, &arn)
		}
	}
}

func (r *reader) loadBalancers() {
	t, c := r.t, elb.NewFromConfig(r.LenientConfig())
	for _, b := range list(t, c.DescribeLoadBalancers).LoadBalancers {
		listeners := call(t, c.DescribeListeners, &elb.DescribeListenersInput{LoadBalancerArn: b.LoadBalancerArn}).Listeners
		r.add("ElasticLoadBalancingV2::LoadBalancer", parts{"LoadBalancer": b, "Listeners": listeners}, b.LoadBalancerArn, b.LoadBalancerName, b.DNSName)
	}
	for _, g := range list(t, c.DescribeTargetGroups).TargetGroups {
		r.add("ElasticLoadBalancingV2::TargetGroup", g, g.TargetGroupArn, g.TargetGroupName)
	}
}
