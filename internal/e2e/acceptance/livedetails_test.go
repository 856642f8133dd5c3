package acceptance

import (
	"fmt"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/acm"
	"github.com/aws/aws-sdk-go-v2/service/apigateway"
	"github.com/aws/aws-sdk-go-v2/service/appsync"
	"github.com/aws/aws-sdk-go-v2/service/cloudwatch"
	cloudwatchtypes "github.com/aws/aws-sdk-go-v2/service/cloudwatch/types"
	cognito "github.com/aws/aws-sdk-go-v2/service/cognitoidentityprovider"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/ec2"
	"github.com/aws/aws-sdk-go-v2/service/efs"
	elb "github.com/aws/aws-sdk-go-v2/service/elasticloadbalancingv2"
	"github.com/aws/aws-sdk-go-v2/service/eventbridge"
	"github.com/aws/aws-sdk-go-v2/service/rds"
	"github.com/aws/aws-sdk-go-v2/service/route53"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/sns"
)

// readDetails lists the resources and settings of the typical apps that [environment.read] omits.
func (e *environment) readDetails(t *testing.T) []liveResource {
	r := &reader{environment: e, t: t}
	for typ, read := range map[string]func(){
		"ApiGateway::Authorizer": r.restAPIParts, "AppSync::GraphQLApi": r.graphAPIs, "CertificateManager::Certificate": r.certificates,
		"CloudWatch::CompositeAlarm": r.compositeAlarms, "Cognito::UserPool": r.userPools, "DynamoDB::GlobalTable": r.tableBackups,
		"EC2::RouteTable": r.routing, "EFS::FileSystem": r.fileSystems, "ElasticLoadBalancingV2::LoadBalancer": r.loadBalancerAttributes,
		"Events::EventBus": r.eventBuses, "RDS::DBProxy": r.proxyPools, "Route53::RecordSet": r.records,
		"S3::Bucket": r.bucketNotifications, "SNS::Subscription": r.subscriptions,
	} {
		if e.app.types["AWS::"+typ] {
			read()
		}
	}
	if e.app.types["AWS::DynamoDB::GlobalTable"] {
		r.tables()
	}
	if e.app.types["AWS::RDS::DBProxy"] {
		r.databases()
	}
	return r.found
}

func (r *reader) restAPIParts() {
	t, c := r.t, apigateway.NewFromConfig(r.LenientConfig())
	for _, api := range list(t, c.GetRestApis).Items {
		r.add("ApiGateway::RestApi", parts{
			"Authorizers": call(t, c.GetAuthorizers, &apigateway.GetAuthorizersInput{RestApiId: api.Id}).Items,
			"Models":      call(t, c.GetModels, &apigateway.GetModelsInput{RestApiId: api.Id}).Items,
			"Validators":  call(t, c.GetRequestValidators, &apigateway.GetRequestValidatorsInput{RestApiId: api.Id}).Items,
		}, api.Id)
	}
}

func (r *reader) graphAPIs() {
	t, c := r.t, appsync.NewFromConfig(r.LenientConfig())
	for _, api := range list(t, c.ListGraphqlApis).GraphqlApis {
		schema := call(t, c.GetIntrospectionSchema, &appsync.GetIntrospectionSchemaInput{ApiId: api.ApiId, Format: "SDL"}).Schema
		r.add("AppSync::GraphQLApi", parts{
			"Api": api, "Schema": strings.Join(strings.Fields(string(schema)), " "),
			"Sources":   call(t, c.ListDataSources, &appsync.ListDataSourcesInput{ApiId: api.ApiId}).DataSources,
			"Functions": call(t, c.ListFunctions, &appsync.ListFunctionsInput{ApiId: api.ApiId}).Functions,
			"Resolvers": call(t, c.ListResolvers, &appsync.ListResolversInput{ApiId: api.ApiId, TypeName: new("Query")}).Resolvers,
		}, api.ApiId)
	}
}

func (r *reader) certificates() {
	t, c := r.t, acm.NewFromConfig(r.LenientConfig())
	for _, summary := range list(t, c.ListCertificates).CertificateSummaryList {
		tags := call(t, c.ListTagsForCertificate, &acm.ListTagsForCertificateInput{CertificateArn: summary.CertificateArn}).Tags
		r.add("CertificateManager::Certificate", parts{"Domain": summary.DomainName, "Tags": tags}, summary.CertificateArn)
	}
}

func (r *reader) compositeAlarms() {
	in := &cloudwatch.DescribeAlarmsInput{AlarmTypes: []cloudwatchtypes.AlarmType{"CompositeAlarm"}}
	for _, a := range call(r.t, cloudwatch.NewFromConfig(r.LenientConfig()).DescribeAlarms, in).CompositeAlarms {
		r.add("CloudWatch::CompositeAlarm", a, a.AlarmName)
	}
}

func (r *reader) userPools() {
	t, c := r.t, cognito.NewFromConfig(r.LenientConfig())
	for _, pool := range call(t, c.ListUserPools, &cognito.ListUserPoolsInput{MaxResults: new(int32(60))}).UserPools {
		r.add("Cognito::UserPool", parts{
			"Pool": call(t, c.DescribeUserPool, &cognito.DescribeUserPoolInput{UserPoolId: pool.Id}).UserPool,
			"Mfa":  call(t, c.GetUserPoolMfaConfig, &cognito.GetUserPoolMfaConfigInput{UserPoolId: pool.Id}),
		}, pool.Id)
		for _, client := range call(t, c.ListUserPoolClients, &cognito.ListUserPoolClientsInput{UserPoolId: pool.Id}).UserPoolClients {
			in := &cognito.DescribeUserPoolClientInput{UserPoolId: pool.Id, ClientId: client.ClientId}
			r.add("Cognito::UserPoolClient", call(t, c.DescribeUserPoolClient, in).UserPoolClient, client.ClientId)
		}
	}
}

func (r *reader) tableBackups() {
	t, c := r.t, dynamodb.NewFromConfig(r.LenientConfig())
	for _, name := range list(t, c.ListTables).TableNames {
		r.add("DynamoDB::Table", call(t, c.DescribeContinuousBackups, &dynamodb.DescribeContinuousBackupsInput{TableName: &name}), &name)
	}
}

func (r *reader) routing() {
	t, c := r.t, ec2.NewFromConfig(r.LenientConfig())
	for _, table := range list(t, c.DescribeRouteTables).RouteTables {
		r.add("EC2::RouteTable", table, table.RouteTableId)
	}
	for _, gateway := range list(t, c.DescribeInternetGateways).InternetGateways {
		r.add("EC2::InternetGateway", gateway, gateway.InternetGatewayId)
	}
	for _, gateway := range list(t, c.DescribeNatGateways).NatGateways {
		if gateway.State != "deleted" {
			r.add("EC2::NatGateway", gateway, gateway.NatGatewayId)
		}
	}
	for _, address := range list(t, c.DescribeAddresses).Addresses {
		r.add("EC2::EIP", address, address.AllocationId)
	}
}

func (r *reader) fileSystems() {
	t, c := r.t, efs.NewFromConfig(r.LenientConfig())
	for _, f := range list(t, c.DescribeFileSystems).FileSystems {
		r.add("EFS::FileSystem", parts{
			"FileSystem": f,
			"Lifecycle":  call(t, c.DescribeLifecycleConfiguration, &efs.DescribeLifecycleConfigurationInput{FileSystemId: f.FileSystemId}),
			"Targets":    call(t, c.DescribeMountTargets, &efs.DescribeMountTargetsInput{FileSystemId: f.FileSystemId}).MountTargets,
		}, f.FileSystemId)
	}
	for _, point := range list(t, c.DescribeAccessPoints).AccessPoints {
		r.add("EFS::AccessPoint", point, point.AccessPointId)
	}
}

func (r *reader) loadBalancerAttributes() {
	t, c := r.t, elb.NewFromConfig(r.LenientConfig())
	for _, b := range list(t, c.DescribeLoadBalancers).LoadBalancers {
		in := &elb.DescribeLoadBalancerAttributesInput{LoadBalancerArn: b.LoadBalancerArn}
		r.add("ElasticLoadBalancingV2::LoadBalancer", call(t, c.DescribeLoadBalancerAttributes, in), b.LoadBalancerArn)
	}
}

func (r *reader) eventBuses() {
	t, c := r.t, eventbridge.NewFromConfig(r.LenientConfig())
	for _, bus := range list(t, c.ListEventBuses).EventBuses {
		r.add("Events::EventBus", bus, bus.Name)
		for _, rule := range call(t, c.ListRules, &eventbridge.ListRulesInput{EventBusName: bus.Name}).Rules {
			targets := call(t, c.ListTargetsByRule, &eventbridge.ListTargetsByRuleInput{EventBusName: bus.Name, Rule: rule.Name}).Targets
			r.add("Events::Rule", parts{"Rule": rule, "Targets": targets}, rule.Name)
		}
	}
}

// proxyPools asks RDS for the target groups of the proxies, which only Cloud Control lists.
func (r *reader) proxyPools() {
	t, c := r.t, rds.NewFromConfig(r.LenientConfig())
	for _, proxy := range r.CloudControl.Resources() {
		if proxy.TypeName == "AWS::RDS::DBProxy" {
			groups := call(t, c.DescribeDBProxyTargetGroups, &rds.DescribeDBProxyTargetGroupsInput{DBProxyName: &proxy.Identifier}).TargetGroups
			r.add("RDS::DBProxyTargetGroup", groups[0], &proxy.Identifier)
		}
	}
}

// records omits the records that validate certificates. As in CloudFormation, those are never deleted.
func (r *reader) records() {
	t, c := r.t, route53.NewFromConfig(r.LenientConfig())
	for _, zone := range list(t, c.ListHostedZones).HostedZones {
		for _, set := range call(t, c.ListResourceRecordSets, &route53.ListResourceRecordSetsInput{HostedZoneId: zone.Id}).ResourceRecordSets {
			validates := set.Type == "CNAME" && strings.HasPrefix(*set.Name, "_")
			if !validates {
				r.add("Route53::RecordSet", set, new(fmt.Sprint(*set.Name, set.Type)))
			}
		}
	}
}

func (r *reader) bucketNotifications() {
	t, c := r.t, s3.NewFromConfig(r.LenientConfig(), func(o *s3.Options) { o.UsePathStyle = true })
	for _, name := range r.S3.Buckets() {
		if !strings.HasPrefix(name, "cdk") {
			r.add("S3::Bucket", call(t, c.GetBucketNotificationConfiguration, &s3.GetBucketNotificationConfigurationInput{Bucket: &name}), &name)
		}
	}
}

func (r *reader) subscriptions() {
	t, c := r.t, sns.NewFromConfig(r.LenientConfig())
	for _, s := range list(t, c.ListSubscriptions).Subscriptions {
		r.add("SNS::Subscription", call(t, c.GetSubscriptionAttributes, &sns.GetSubscriptionAttributesInput{SubscriptionArn: s.SubscriptionArn}), s.SubscriptionArn)
	}
}
