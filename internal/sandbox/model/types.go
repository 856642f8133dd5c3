package model

import (
	"maps"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/service/apigateway"
	"github.com/aws/aws-sdk-go-v2/service/apigatewayv2"
	"github.com/aws/aws-sdk-go-v2/service/cloudfront"
	"github.com/aws/aws-sdk-go-v2/service/cloudwatch"
	logs "github.com/aws/aws-sdk-go-v2/service/cloudwatchlogs"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/ecs"
	elb "github.com/aws/aws-sdk-go-v2/service/elasticloadbalancingv2"
	"github.com/aws/aws-sdk-go-v2/service/eventbridge"
	"github.com/aws/aws-sdk-go-v2/service/firehose"
	"github.com/aws/aws-sdk-go-v2/service/kms"
	"github.com/aws/aws-sdk-go-v2/service/lambda"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/secretsmanager"
	"github.com/aws/aws-sdk-go-v2/service/sfn"
	"github.com/aws/aws-sdk-go-v2/service/sns"
	"github.com/aws/aws-sdk-go-v2/service/ssm"
)

// steps lists the API calls and conversions that read each resource type. It covers types that the
// engine creates through the service's own API but reads through Cloud Control.
var steps = map[string][]step{
	"AWS::ApiGateway::RestApi": {
		ask(apigateway.NewFromConfig, (*apigateway.Client).GetRestApi, "RestApiId", ". ApiKeySourceType=ApiKeySource"),
	},
	"AWS::ApiGateway::Resource": {
		ask(apigateway.NewFromConfig, (*apigateway.Client).GetResource, "RestApiId ResourceId", "."),
	},
	"AWS::ApiGateway::Method": {
		ask(apigateway.NewFromConfig, (*apigateway.Client).GetMethod, "RestApiId ResourceId HttpMethod", ". Integration=MethodIntegration"),
		edit(method),
	},
	"AWS::ApiGateway::Deployment": {
		ask(apigateway.NewFromConfig, (*apigateway.Client).GetDeployment, "RestApiId DeploymentId", "."),
	},
	"AWS::ApiGateway::Stage": {
		ask(apigateway.NewFromConfig, (*apigateway.Client).GetStage, "RestApiId StageName", ". AccessLogSetting=AccessLogSettings CanarySetting=CanarySettings"),
		without("MethodSettings"),
	},
	"AWS::ApiGateway::Authorizer": {
		ask(apigateway.NewFromConfig, (*apigateway.Client).GetAuthorizer, "RestApiId AuthorizerId", "."),
	},
	"AWS::ApiGatewayV2::Api": {
		ask(apigatewayv2.NewFromConfig, (*apigatewayv2.Client).GetApi, "ApiId", "."),
	},
	"AWS::ApiGatewayV2::Integration": {
		ask(apigatewayv2.NewFromConfig, (*apigatewayv2.Client).GetIntegration, "ApiId IntegrationId", "."),
		without("ResponseParameters"),
	},
	"AWS::ApiGatewayV2::Route": {
		ask(apigatewayv2.NewFromConfig, (*apigatewayv2.Client).GetRoute, "ApiId RouteId", "."),
	},
	"AWS::ApiGatewayV2::Authorizer": {
		ask(apigatewayv2.NewFromConfig, (*apigatewayv2.Client).GetAuthorizer, "ApiId AuthorizerId", "."),
	},
	"AWS::CloudFront::Distribution": {
		ask(cloudfront.NewFromConfig, (*cloudfront.Client).GetDistribution, "Id", "Distribution"),
		inEach("DistributionConfig", "IPV6Enabled=IsIPV6Enabled"),
		ask(cloudfront.NewFromConfig, (*cloudfront.Client).ListTagsForResource, "Resource=ARN", "Tags=Tags.Items"),
	},
	"AWS::CloudFront::OriginAccessControl": {
		ask(cloudfront.NewFromConfig, (*cloudfront.Client).GetOriginAccessControl, "Id", "OriginAccessControl"),
	},
	"AWS::CloudWatch::Alarm": {
		ask(cloudwatch.NewFromConfig, (*cloudwatch.Client).DescribeAlarms, "AlarmNames[]=AlarmName", "MetricAlarms.0"),
		ask(cloudwatch.NewFromConfig, (*cloudwatch.Client).ListTagsForResource, "ResourceARN=AlarmArn", "Tags=Tags"),
	},
	"AWS::DynamoDB::Table": tableSteps,
	"AWS::DynamoDB::GlobalTable": slices.Concat(tableSteps, []step{
		extract("Arn", `^arn:[^:]+:dynamodb:(?P<Region>[^:]+):`),
		// Use a deep copy of the table as its only replica. [conform] later drops the fields that a
		// replica does not have.
		edit(func(m object) { m["Replicas"] = []any{parsed(encoded(m))} }),
	}),
	"AWS::ECS::Cluster": {
		ask(ecs.NewFromConfig, (*ecs.Client).DescribeClusters, "Clusters[]=ClusterName Include[]='TAGS", "Clusters.0"),
		inactive,
		copyAs("Arn=ClusterArn ClusterSettings=Settings"),
	},
	"AWS::ECS::TaskDefinition": {
		ask(ecs.NewFromConfig, (*ecs.Client).DescribeTaskDefinition, "TaskDefinition=TaskDefinitionArn Include[]='TAGS", "TaskDefinition Tags=Tags"),
		inactive,
	},
	"AWS::ECS::Service": {
		ask(ecs.NewFromConfig, (*ecs.Client).DescribeServices, "Cluster Services[]=ServiceArn Include[]='TAGS", "Services.0"),
		inactive,
	},
	"AWS::ElasticLoadBalancingV2::LoadBalancer": {
		ask(elb.NewFromConfig, (*elb.Client).DescribeLoadBalancers, "LoadBalancerArns[]=LoadBalancerArn", "LoadBalancers.0"),
		ask(elb.NewFromConfig, (*elb.Client).DescribeLoadBalancerAttributes, "LoadBalancerArn", "LoadBalancerAttributes=Attributes"),
		ask(elb.NewFromConfig, (*elb.Client).DescribeTags, "ResourceArns[]=LoadBalancerArn", "Tags=TagDescriptions.0.Tags"),
		copyAs("Name=LoadBalancerName Subnets=AvailabilityZones.*.SubnetId"),
	},
	"AWS::ElasticLoadBalancingV2::TargetGroup": {
		ask(elb.NewFromConfig, (*elb.Client).DescribeTargetGroups, "TargetGroupArns[]=TargetGroupArn", "TargetGroups.0"),
		ask(elb.NewFromConfig, (*elb.Client).DescribeTargetGroupAttributes, "TargetGroupArn", "TargetGroupAttributes=Attributes"),
		ask(elb.NewFromConfig, (*elb.Client).DescribeTags, "ResourceArns[]=TargetGroupArn", "Tags=TagDescriptions.0.Tags"),
		ask(elb.NewFromConfig, (*elb.Client).DescribeTargetHealth, "TargetGroupArn", "Targets=TargetHealthDescriptions.*.Target"),
		copyAs("Name=TargetGroupName"),
	},
	"AWS::ElasticLoadBalancingV2::Listener": {
		ask(elb.NewFromConfig, (*elb.Client).DescribeListeners, "ListenerArns[]=ListenerArn", "Listeners.0"),
	},
	"AWS::ElasticLoadBalancingV2::ListenerRule": {
		ask(elb.NewFromConfig, (*elb.Client).DescribeRules, "RuleArns[]=RuleArn", "Rules.0"),
	},
	"AWS::Events::EventBus": {
		ask(eventbridge.NewFromConfig, (*eventbridge.Client).DescribeEventBus, "Name", "."),
		ask(eventbridge.NewFromConfig, (*eventbridge.Client).ListTagsForResource, "ResourceARN=Arn", "Tags=Tags"),
	},
	"AWS::Events::Rule": {
		extract("Arn", `^arn:.*:rule/(?:(?P<EventBusName>.+)/)?(?P<Name>[^/]+)$`),
		ask(eventbridge.NewFromConfig, (*eventbridge.Client).DescribeRule, "Name EventBusName", "."),
		ask(eventbridge.NewFromConfig, (*eventbridge.Client).ListTargetsByRule, "Rule=Name EventBusName", "Targets=Targets"),
		ask(eventbridge.NewFromConfig, (*eventbridge.Client).ListTagsForResource, "ResourceARN=Arn", "Tags=Tags"),
	},
	"AWS::KinesisFirehose::DeliveryStream": {
		ask(firehose.NewFromConfig, (*firehose.Client).DescribeDeliveryStream, "DeliveryStreamName", "DeliveryStreamDescription"),
		ask(firehose.NewFromConfig, (*firehose.Client).ListTagsForDeliveryStream, "DeliveryStreamName", "Tags=Tags"),
		copyAs("Arn=DeliveryStreamARN ExtendedS3DestinationConfiguration=Destinations.0.ExtendedS3DestinationDescription"),
	},
	"AWS::KMS::Key": {
		ask(kms.NewFromConfig, (*kms.Client).DescribeKey, "KeyId", "KeyMetadata"),
		goneWhen(func(m object) bool { return m["KeyState"] == "PendingDeletion" }),
		ask(kms.NewFromConfig, (*kms.Client).GetKeyPolicy, "KeyId PolicyName='default", "KeyPolicy=Policy"),
		ask(kms.NewFromConfig, (*kms.Client).GetKeyRotationStatus, "KeyId", "EnableKeyRotation=KeyRotationEnabled"),
		ask(kms.NewFromConfig, (*kms.Client).ListResourceTags, "KeyId", "Tags=Tags"),
		inEach("Tags", "Key=TagKey Value=TagValue"),
	},
	"AWS::KMS::Alias": {
		ask(kms.NewFromConfig, (*kms.Client).ListAliases, "", "All=Aliases"),
		selectBy("AliasName"),
	},
	"AWS::Lambda::Function": {
		ask(lambda.NewFromConfig, (*lambda.Client).GetFunction, "FunctionName", "Configuration Tags=Tags ReservedConcurrentExecutions=Concurrency.ReservedConcurrentExecutions"),
		copyAs("Arn=FunctionArn Layers=Layers.*.Arn"),
		without("SnapStart"),
	},
	"AWS::Lambda::Version": {
		extract("FunctionArn", qualified),
		ask(lambda.NewFromConfig, (*lambda.Client).GetFunction, "FunctionName Qualifier", "Description=Configuration.Description Version=Configuration.Version"),
	},
	"AWS::Lambda::Alias": {
		extract("AliasArn", qualified),
		ask(lambda.NewFromConfig, (*lambda.Client).GetAlias, "FunctionName Name=Qualifier", "."),
		without("RoutingConfig"),
	},
	"AWS::Lambda::EventInvokeConfig": {
		ask(lambda.NewFromConfig, (*lambda.Client).GetFunctionEventInvokeConfig, "FunctionName Qualifier", "."),
	},
	"AWS::Lambda::EventSourceMapping": {
		ask(lambda.NewFromConfig, (*lambda.Client).GetEventSourceMapping, "UUID=Id", ". FunctionName=FunctionArn"),
		edit(func(m object) { m["Enabled"] = strings.HasPrefix(text(m["State"]), "Enabl") }),
	},
	"AWS::Lambda::Url": {
		extract("FunctionArn", qualified),
		ask(lambda.NewFromConfig, (*lambda.Client).GetFunctionUrlConfig, "FunctionName Qualifier", ". TargetFunctionArn=FunctionArn"),
	},
	"AWS::Logs::LogGroup": {
		ask(logs.NewFromConfig, (*logs.Client).DescribeLogGroups, "LogGroupNamePrefix=LogGroupName", "All=LogGroups"),
		selectBy("LogGroupName"),
		extract("Arn", `^(?P<ResourceArn>.*?)(?::\*)?$`),
		ask(logs.NewFromConfig, (*logs.Client).ListTagsForResource, "ResourceArn", "Tags=Tags"),
	},
	"AWS::Logs::MetricFilter": {
		ask(logs.NewFromConfig, (*logs.Client).DescribeMetricFilters, "LogGroupName", "All=MetricFilters"),
		selectBy("FilterName"),
	},
	"AWS::Logs::SubscriptionFilter": {
		ask(logs.NewFromConfig, (*logs.Client).DescribeSubscriptionFilters, "LogGroupName", "All=SubscriptionFilters"),
		selectBy("FilterName"),
	},
	"AWS::S3::Bucket": {
		ask(s3.NewFromConfig, (*s3.Client).GetBucketVersioning, "Bucket=BucketName", "VersioningConfiguration=."),
		optional(ask(s3.NewFromConfig, (*s3.Client).GetBucketTagging, "Bucket=BucketName", "Tags=TagSet")),
		optional(ask(s3.NewFromConfig, (*s3.Client).GetPublicAccessBlock, "Bucket=BucketName", ".")),
		optional(ask(s3.NewFromConfig, (*s3.Client).GetBucketOwnershipControls, "Bucket=BucketName", ".")),
		optional(ask(s3.NewFromConfig, (*s3.Client).GetBucketEncryption, "Bucket=BucketName", "BucketEncryption=ServerSideEncryptionConfiguration")),
		inEach("BucketEncryption.Rules", "ServerSideEncryptionByDefault=ApplyServerSideEncryptionByDefault"),
		inEach("BucketEncryption", "ServerSideEncryptionConfiguration=Rules"),
		optional(ask(s3.NewFromConfig, (*s3.Client).GetBucketCors, "Bucket=BucketName", "CorsConfiguration=.")),
		inEach("CorsConfiguration.CORSRules", "ExposedHeaders=ExposeHeaders MaxAge=MaxAgeSeconds"),
		optional(ask(s3.NewFromConfig, (*s3.Client).GetBucketLifecycleConfiguration, "Bucket=BucketName", "LifecycleConfiguration=.")),
		inEach("LifecycleConfiguration.Rules", "ExpirationInDays=Expiration.Days ExpirationDate=Expiration.Date ExpiredObjectDeleteMarker=Expiration.ExpiredObjectDeleteMarker"),
		inEach("LifecycleConfiguration.Rules", "Prefix=Filter.Prefix ObjectSizeGreaterThan=Filter.ObjectSizeGreaterThan ObjectSizeLessThan=Filter.ObjectSizeLessThan"),
		edit(lifecycleRules),
		optional(ask(s3.NewFromConfig, (*s3.Client).GetBucketLogging, "Bucket=BucketName", "LoggingConfiguration=LoggingEnabled")),
		inEach("LoggingConfiguration", "DestinationBucketName=TargetBucket LogFilePrefix=TargetPrefix"),
		optional(ask(s3.NewFromConfig, (*s3.Client).GetBucketAccelerateConfiguration, "Bucket=BucketName", "AccelerateConfiguration=.")),
		inEach("AccelerateConfiguration", "AccelerationStatus=Status"),
		optional(ask(s3.NewFromConfig, (*s3.Client).GetBucketWebsite, "Bucket=BucketName", "WebsiteConfiguration=.")),
		inEach("WebsiteConfiguration.RoutingRules", "RedirectRule=Redirect RoutingRuleCondition=Condition"),
		inEach("WebsiteConfiguration", "IndexDocument=IndexDocument.Suffix ErrorDocument=ErrorDocument.Key"),
		optional(bucketNotifications),
	},
	"AWS::SecretsManager::Secret": {
		ask(secretsmanager.NewFromConfig, (*secretsmanager.Client).DescribeSecret, "SecretId=Id", "."),
		goneWhen(func(m object) bool { return m["DeletedDate"] != nil }),
	},
	"AWS::SNS::Topic": {
		extract("TopicArn", `^arn:.*:(?P<TopicName>[^:]+)$`),
		ask(sns.NewFromConfig, (*sns.Client).GetTopicAttributes, "TopicArn", "Attributes"),
		ask(sns.NewFromConfig, (*sns.Client).ListTagsForResource, "ResourceArn=TopicArn", "Tags=Tags"),
		ask(sns.NewFromConfig, (*sns.Client).ListSubscriptionsByTopic, "TopicArn", "Subscription=Subscriptions"),
	},
	"AWS::SSM::Parameter": {
		ask(ssm.NewFromConfig, (*ssm.Client).GetParameter, "Name", "Parameter"),
		ask(ssm.NewFromConfig, (*ssm.Client).ListTagsForResource, "ResourceType='Parameter ResourceId=Name", "Tags=TagList"),
	},
	"AWS::StepFunctions::StateMachine": {
		ask(sfn.NewFromConfig, (*sfn.Client).DescribeStateMachine, "StateMachineArn=Arn", ". StateMachineName=Name DefinitionString=Definition StateMachineType=Type"),
		ask(sfn.NewFromConfig, (*sfn.Client).ListTagsForResource, "ResourceArn=Arn", "Tags=Tags"),
		without("Definition"),
	},
}

const qualified = `^arn:.*:function:(?P<FunctionName>[^:]+)(?::(?P<Qualifier>.+))?$`

var (
	inactive = goneWhen(func(m object) bool { return m["Status"] == "INACTIVE" })
	table    = ask(dynamodb.NewFromConfig, (*dynamodb.Client).DescribeTable, "TableName",
		"Table Arn=Table.TableArn StreamArn=Table.LatestStreamArn BillingMode=Table.BillingModeSummary.BillingMode")
	timeToLive = ask(dynamodb.NewFromConfig, (*dynamodb.Client).DescribeTimeToLive, "TableName", "Expiry=TimeToLiveDescription")
)

// lifecycleRules flattens the filters of a bucket's lifecycle rules and renames their transitions' members.
func lifecycleRules(m object) {
	rules, _ := at(m, "LifecycleConfiguration.Rules").([]any)
	for _, r := range rules {
		rule := r.(object)
		if all, ok := at(rule, "Filter.And").(object); ok {
			maps.Copy(rule, all)
			rule["TagFilters"] = all["Tags"]
		} else if tag := at(rule, "Filter.Tag"); tag != nil {
			rule["TagFilters"] = []any{tag}
		}
		for list, days := range map[string]string{"Transitions": "Days", "NoncurrentVersionTransitions": "NoncurrentDays"} {
			transitions, _ := rule[list].([]any)
			for _, transition := range transitions {
				o := transition.(object)
				o["TransitionDate"], o["TransitionInDays"] = o["Date"], o[days]
			}
		}
	}
}

func tableSwitches(m object) {
	if m["BillingMode"] == "PAY_PER_REQUEST" {
		delete(m, "ProvisionedThroughput")
	}
	if at(m, "Expiry.TimeToLiveStatus") == "ENABLED" {
		m["TimeToLiveSpecification"] = object{"AttributeName": at(m, "Expiry.AttributeName"), "Enabled": true}
	}
	m["PointInTimeRecoverySpecification"] = object{"PointInTimeRecoveryEnabled": m["Recovery"] == "ENABLED"}
}

// method converts an API Gateway method's responses from the API's format, maps keyed by status
// code, to the schema's lists.
func method(m object) {
	listed := func(in object, name string) {
		var all []any
		byCode, _ := in[name].(object)
		for _, code := range slices.Sorted(maps.Keys(byCode)) {
			all = append(all, byCode[code])
		}
		in[name] = pruned(all)
	}
	listed(m, "MethodResponses")
	if integration, ok := m["Integration"].(object); ok {
		integration["IntegrationHttpMethod"] = integration["HttpMethod"]
		listed(integration, "IntegrationResponses")
	}
}

var tableSteps = []step{
	table,
	timeToLive,
	ask(dynamodb.NewFromConfig, (*dynamodb.Client).ListTagsOfResource, "ResourceArn=Arn", "Tags=Tags"),
	ask(dynamodb.NewFromConfig, (*dynamodb.Client).DescribeContinuousBackups, "TableName", "Recovery=ContinuousBackupsDescription.PointInTimeRecoveryDescription.PointInTimeRecoveryStatus"),
	edit(tableSwitches),
}
