package living_test

import (
	"regexp"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/sandbox"
)

const (
	trust    = `"AssumeRolePolicyDocument": {"Statement": [{"Effect": "Allow", "Principal": {"Service": "lambda.amazonaws.com"}, "Action": "sts:AssumeRole"}]}`
	function = `"Code": {"ZipFile": "x"}, "Role": "arn:aws:iam::123456789012:role/r", "Runtime": "nodejs24.x", "Handler": "index.handler"`
	service  = `"ServiceName": "web", "Cluster": "main", "TaskDefinition": "arn:aws:ecs:us-east-1:123456789012:task-definition/web:1"`
	table    = `"TableName": "orders", "KeySchema": [{"AttributeName": "id", "KeyType": "HASH"}], "AttributeDefinitions": [{"AttributeName": "id", "AttributeType": "S"}]`
	database = `"Engine": "postgres", "DBInstanceClass": "db.t3.micro"`
	blue     = "arn:aws:elasticloadbalancing:us-east-1:123456789012:targetgroup/blue/1"
	green    = "arn:aws:elasticloadbalancing:us-east-1:123456789012:targetgroup/green/2"
	denyHTTP = `{"Effect": "Deny", "Principal": "*", "Action": "s3:*", "Resource": "arn:aws:s3:::logs/*", "Condition": {"Bool": {"aws:SecureTransport": false}}}`
	public   = `{"Effect": "Allow", "Principal": "*", "Action": "s3:GetObject", "Resource": "arn:aws:s3:::logs/*"}`
	toBucket = `{"Sid": "AWSLogDeliveryWrite1", "Effect": "Allow", "Principal": {"Service": "delivery.logs.amazonaws.com"}, "Action": "s3:PutObject", "Resource": "arn:aws:s3:::logs/*"` + fromOurs + `}`
	fromOurs = `, "Condition": {"StringEquals": {"aws:SourceAccount": "123456789012"}}`
	toGroup  = `{"Sid": "AWSLogDeliveryWrite1", "Effect": "Allow", "Principal": {"Service": "delivery.logs.amazonaws.com"}, "Action": ["logs:CreateLogStream", "logs:PutLogEvents"], "Resource": "*"}`
	partner  = `{"Sid": "Partner", "Effect": "Allow", "Principal": {"AWS": "111111111111"}, "Action": "events:PutEvents", "Resource": "*"}`
	inbox    = `{"Protocol": "sqs", "Endpoint": "arn:aws:sqs:us-east-1:123456789012:inbox"}`
	aes      = `"ServerSideEncryptionByDefault": {"SSEAlgorithm": "AES256"}`
	noSSEC   = `"BlockedEncryptionTypes": {"EncryptionType": ["SSE-C"]}`
)

func scalable(dimension, resourceID string) string {
	namespace, _, _ := strings.Cut(dimension, ":")
	return resource("Scaling", "ApplicationAutoScaling::ScalableTarget",
		`"ServiceNamespace": "`+namespace+`", "ScalableDimension": "`+dimension+`", "ResourceId": "`+resourceID+`", "MinCapacity": 2, "MaxCapacity": 12`)
}

func forward(group string) string {
	return `[{"Type": "forward", "ForwardConfig": {"TargetGroups": [{"TargetGroupArn": "` + group + `", "Weight": 100}]}}]`
}

func indexes(first, second string) string {
	index := func(name, units string) string {
		return `{"IndexName": "` + name + `", "KeySchema": [{"AttributeName": "id", "KeyType": "HASH"}], "Projection": {"ProjectionType": "ALL"},
			"ProvisionedThroughput": {"ReadCapacityUnits": ` + units + `, "WriteCapacityUnits": 2}}`
	}
	return `"GlobalSecondaryIndexes": [` + index("first", first) + `, ` + index("second", second) + `]`
}

// ownedChanges are changes that nobody made by hand. The resource It is deployed first, and its
// owner in a second commit. manual is a change to the same resource that the owner does not explain.
var ownedChanges = []struct {
	name, typ, declared string
	defaults            string // what AWS adds before the baseline is read
	owner               string
	change, manual      string
}{
	{name: "subscription", typ: "SNS::Topic",
		owner:  resource("Owner", "SNS::Subscription", `"TopicArn": {"Ref": "It"}, `+strings.Trim(inbox, "{}")),
		change: `"Subscription": [` + inbox + `]`, manual: `"Subscription": [{"Protocol": "email", "Endpoint": "a@example.com"}, ` + inbox + `]`},
	{name: "chatbot", typ: "SNS::Topic",
		owner:  resource("Owner", "Chatbot::SlackChannelConfiguration", `"SnsTopicArns": [{"Ref": "It"}], "ConfigurationName": "c", "IamRoleArn": "r", "SlackChannelId": "C", "SlackWorkspaceId": "W"`),
		change: `"Subscription": [{"Protocol": "https", "Endpoint": "https://global.sns-api.chatbot.amazonaws.com"}]`,
		manual: `"Subscription": [{"Protocol": "https", "Endpoint": "https://global.sns-api.chatbot.amazonaws.com"}, ` + inbox + `]`},
	{name: "managed policy", typ: "IAM::Role", declared: trust,
		owner:  resource("Owner", "IAM::ManagedPolicy", `"Roles": [{"Ref": "It"}], "PolicyDocument": {"Statement": [`+denyHTTP+`]}`),
		change: `"ManagedPolicyArns": ["<Owner>"]`, manual: `"ManagedPolicyArns": ["<Owner>", "arn:aws:iam::aws:policy/AdministratorAccess"]`},
	{name: "inline policy", typ: "IAM::Role", declared: trust, change: `"Policies": [{"PolicyName": "p", "PolicyDocument": {"Statement": [` + denyHTTP + `]}}]`},
	{name: "inbound rule", typ: "EC2::SecurityGroup", declared: `"GroupDescription": "d"`,
		owner:  resource("Owner", "EC2::SecurityGroupIngress", `"GroupId": {"Ref": "It"}, "IpProtocol": "6", "FromPort": 443, "ToPort": 443, "CidrIp": "10.0.0.0/8"`),
		change: `"SecurityGroupIngress": [{"IpProtocol": "tcp", "FromPort": 443, "ToPort": 443, "CidrIp": "10.0.0.0/8"}]`,
		manual: `"SecurityGroupIngress": [{"IpProtocol": "tcp", "FromPort": 443, "ToPort": 443, "CidrIp": "10.0.0.0/8"}, {"IpProtocol": "tcp", "FromPort": 22, "ToPort": 22, "CidrIp": "0.0.0.0/0"}]`},
	{name: "bus policy", typ: "Events::EventBus", declared: `"Name": "bus"`,
		owner:  resource("Owner", "Events::EventBusPolicy", `"EventBusName": {"Ref": "It"}, "StatementId": "Partner", "Statement": `+partner),
		change: `"Policy": {"Version": "2012-10-17", "Statement": [` + partner + `]}`, manual: `"Policy": {"Statement": [` + partner + `, ` + public + `]}`},
	{name: "log delivery to a group", typ: "Logs::LogGroup",
		change: `"ResourcePolicyDocument": {"Version": "2012-10-17", "Statement": [` + toGroup + `]}`, manual: `"ResourcePolicyDocument": {"Statement": [` + toGroup + `, ` + public + `]}`},
	{name: "log delivery to a bucket", typ: "S3::BucketPolicy", declared: `"Bucket": "logs", "PolicyDocument": {"Statement": [` + denyHTTP + `]}`,
		change: `"PolicyDocument": {"Statement": [` + denyHTTP + `, ` + toBucket + `]}`, manual: `"PolicyDocument": {"Statement": [` + public + `, ` + toBucket + `]}`},
	{name: "tasks", typ: "ElasticLoadBalancingV2::TargetGroup", defaults: `"Targets": [{"Id": "10.0.0.1", "Port": 80}]`,
		owner:  resource("Owner", "ECS::Service", service+`, "LoadBalancers": [{"TargetGroupArn": {"Ref": "It"}, "ContainerPort": 80}]`),
		change: `"Targets": [{"Id": "10.0.73.98", "Port": 80, "AvailabilityZone": "us-east-1a"}]`,
		manual: `"Targets": [{"Id": "10.0.73.98", "Port": 80, "AvailabilityZone": "us-east-1a"}, {"Id": "10.9.9.9", "Port": 22}]`},
	{name: "instances", typ: "ElasticLoadBalancingV2::TargetGroup",
		owner:  resource("Owner", "AutoScaling::AutoScalingGroup", `"MinSize": "1", "MaxSize": "4", "TargetGroupARNs": [{"Ref": "It"}]`),
		change: `"Targets": [{"Id": "i-1", "Port": 80}]`},
	{name: "blue/green by CodeDeploy", typ: "ElasticLoadBalancingV2::Listener",
		declared: `"LoadBalancerArn": "lb", "DefaultActions": [{"Type": "forward", "TargetGroupArn": "` + blue + `"}]`,
		owner: resource("Owner", "CodeDeploy::DeploymentGroup", `"ApplicationName": "a", "ServiceRoleArn": "r", "LoadBalancerInfo": {"TargetGroupPairInfoList":
			[{"TargetGroups": [{"Name": "blue"}, {"Name": "green"}], "ProdTrafficRoute": {"ListenerArns": [{"Ref": "It"}]}}]}`),
		change: `"DefaultActions": ` + forward(green), manual: `"SslPolicy": "old"`},
	{name: "blue/green by ECS", typ: "ElasticLoadBalancingV2::ListenerRule",
		declared: `"Priority": 1, "Conditions": [{"Field": "path-pattern"}], "Actions": [{"Type": "forward", "TargetGroupArn": "` + blue + `"}]`,
		owner: resource("Owner", "ECS::Service", service+`, "LoadBalancers": [{"TargetGroupArn": "`+blue+`",
			"AdvancedConfiguration": {"AlternateTargetGroupArn": "`+green+`", "ProductionListenerRule": {"Ref": "It"}}}]`),
		change: `"Actions": ` + forward(green), manual: `"Priority": 2`},
	{name: "declared task count", typ: "ECS::Service", declared: service + `, "DesiredCount": 2`,
		owner: scalable("ecs:service:DesiredCount", "service/main/web"), change: `"DesiredCount": 12`, manual: `"EnableExecuteCommand": true`},
	{name: "undeclared task count", typ: "ECS::Service", declared: service, defaults: `"DesiredCount": 1`,
		owner: scalable("ecs:service:DesiredCount", "service/main/web"), change: `"DesiredCount": 12`},
	{name: "revision by CodeDeploy", typ: "ECS::Service", declared: service + `, "DeploymentController": {"Type": "CODE_DEPLOY"}`,
		change: `"TaskDefinition": "arn:aws:ecs:us-east-1:123456789012:task-definition/web:7"`},
	{name: "revision by a pipeline", typ: "ECS::Service", declared: service,
		owner: resource("Owner", "CodePipeline::Pipeline", `"RoleArn": "r", "Stages": [{"Name": "s", "Actions": [{"Name": "a",
			"ActionTypeId": {"Category": "Deploy", "Owner": "AWS", "Provider": "ECS", "Version": "1"}, "Configuration": {"ClusterName": "main", "ServiceName": "web"}}]}]`),
		change: `"TaskDefinition": "arn:aws:ecs:us-east-1:123456789012:task-definition/web:7"`},
	{name: "capacity providers", typ: "ECS::Cluster",
		owner:  resource("Owner", "ECS::ClusterCapacityProviderAssociations", `"Cluster": {"Ref": "It"}, "CapacityProviders": ["FARGATE"], "DefaultCapacityProviderStrategy": []`),
		change: `"CapacityProviders": ["FARGATE"]`, manual: `"CapacityProviders": ["FARGATE", "FARGATE_SPOT"]`},
	{name: "index capacity", typ: "DynamoDB::Table", declared: table + `, ` + indexes("2", "2"),
		owner: scalable("dynamodb:index:ReadCapacityUnits", "table/orders/index/first"), change: indexes("9", "2"), manual: indexes("9", "9")},
	{name: "warm throughput", typ: "DynamoDB::Table", declared: table, defaults: `"WarmThroughput": {"ReadUnitsPerSecond": 12000, "WriteUnitsPerSecond": 4000}`,
		change: `"WarmThroughput": {"ReadUnitsPerSecond": 24000}`},
	{name: "group capacity", typ: "AutoScaling::AutoScalingGroup", declared: `"MinSize": "1", "MaxSize": "4"`, defaults: `"DesiredCapacity": "1"`,
		owner: resource("Owner", "AutoScaling::ScalingPolicy", `"AutoScalingGroupName": {"Ref": "It"}`), change: `"DesiredCapacity": "4"`, manual: `"MaxSize": "9"`},
	{name: "logging role of another Account", typ: "ApiGateway::Account", declared: `"CloudWatchRoleArn": "arn:aws:iam::123456789012:role/first"`,
		owner:  resource("Owner", "ApiGateway::Account", `"CloudWatchRoleArn": "arn:aws:iam::123456789012:role/second"`),
		change: `"CloudWatchRoleArn": "arn:aws:iam::123456789012:role/second"`},
	{name: "minor upgrade", typ: "RDS::DBInstance", declared: database + `, "EngineVersion": "16.3"`, change: `"EngineVersion": "16.10"`, manual: `"DBInstanceClass": "db.t3.large"`},
	{name: "minor upgrade of a series", typ: "RDS::DBInstance", declared: database + `, "EngineVersion": "16"`, defaults: `"EngineVersion": "16.3"`, change: `"EngineVersion": "16.4"`},
	{name: "minor upgrade of a cluster", typ: "RDS::DBCluster", declared: `"Engine": "aurora-mysql", "EngineVersion": "8.0.mysql_aurora.3.05.2"`, change: `"EngineVersion": "8.0.mysql_aurora.3.08.0"`},
	{name: "failover", typ: "RDS::DBInstance", declared: database + `, "MultiAZ": true`, defaults: `"AvailabilityZone": "us-east-1a"`, change: `"AvailabilityZone": "us-east-1b"`},

	// AWS extends a model.
	{name: "property without a schema", typ: "Lambda::Function", declared: function, change: `"FutureSetting": "Auto"`},
	{name: "AbacStatus", typ: "S3::Bucket", change: `"AbacStatus": "Disabled"`},
	{name: "BlockedEncryptionTypes", typ: "S3::Bucket", declared: `"BucketEncryption": {"ServerSideEncryptionConfiguration": [{` + aes + `}]}`,
		change: `"BucketEncryption": {"ServerSideEncryptionConfiguration": [{` + aes + `, ` + noSSEC + `}]}`,
		manual: `"BucketEncryption": {"ServerSideEncryptionConfiguration": [{"ServerSideEncryptionByDefault": {"SSEAlgorithm": "aws:kms"}, ` + noSSEC + `}]}`},
	{name: "AvailabilityMode", typ: "EC2::NatGateway", change: `"AvailabilityMode": "zonal"`},
	{name: "PrivateDnsPreference", typ: "EC2::VPCEndpoint", declared: `"VpcId": "v", "DnsOptions": {"DnsRecordIpType": "ipv4"}`, change: `"DnsOptions": {"PrivateDnsPreference": "VERIFIED_DOMAINS_ONLY"}`},
	{name: "attribute", typ: "ElasticLoadBalancingV2::LoadBalancer", declared: `"LoadBalancerAttributes": [{"Key": "idle_timeout.timeout_seconds", "Value": "90"}]`,
		change: `"LoadBalancerAttributes": [{"Key": "idle_timeout.timeout_seconds", "Value": "90"}, {"Key": "health_check_logs.s3.enabled", "Value": "false"}, {"Key": "future", "Value": "on"}]`,
		manual: `"LoadBalancerAttributes": [{"Key": "idle_timeout.timeout_seconds", "Value": "5"}, {"Key": "health_check_logs.s3.enabled", "Value": "false"}, {"Key": "future", "Value": "on"}]`},
	{name: "SecurityPolicy and IpAddressType", typ: "ApiGateway::RestApi", declared: `"Name": "n", "EndpointConfiguration": {"Types": ["REGIONAL"]}`,
		change: `"SecurityPolicy": "TLS_1_0", "EndpointConfiguration": {"IpAddressType": "ipv4"}`},
	{name: "ResponseTransferMode", typ: "ApiGateway::Method", declared: `"RestApiId": "a", "ResourceId": "r", "HttpMethod": "GET", "Integration": {"Type": "MOCK"}`,
		change: `"Integration": {"ResponseTransferMode": "BUFFERED"}`},
	{name: "Strategy", typ: "ECS::Service", declared: service + `, "DeploymentConfiguration": {"MaximumPercent": 200}`,
		change: `"DeploymentConfiguration": {"Strategy": "ROLLING"}`, manual: `"DeploymentConfiguration": {"MaximumPercent": 150}`},
	{name: "InstanceLifecyclePolicy", typ: "AutoScaling::AutoScalingGroup", declared: `"MinSize": "1", "MaxSize": "4"`,
		change: `"InstanceLifecyclePolicy": {"RetentionTriggers": {"TerminateHookAbandon": "terminate"}}`},
}

// deployIt deploys the resource It, and takes its baseline after AWS has added defaults.
func (a *account) deployIt(typ, declared, defaults string) (it string) {
	a.t.Helper()
	it = resource("It", typ, declared)
	a.deploy("Shop", it)
	if defaults != "" {
		a.change("It", "{"+defaults+"}")
		a.refresh()
	}
	return it
}

var ownersValue = regexp.MustCompile(`"DesiredCount":12|16\.10|AWSLogDelivery|targetgroup/green|"ReadCapacityUnits":9.*"ReadCapacityUnits":9`)

func TestChangesByOwnersAndByAWSAreNotDrift(t *testing.T) {
	t.Parallel()
	for _, tt := range ownedChanges {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			a := newAccount(t, sandbox.None)
			a.deploy("Shop", a.deployIt(tt.typ, tt.declared, tt.defaults), tt.owner)
			a.change("It", "{"+tt.change+"}")
			a.wantQuiet()
			if tt.manual == "" {
				return
			}
			healthy, property := a.model("It"), strings.Split(tt.manual, `"`)[1]
			a.change("It", "{"+tt.manual+"}")
			a.wantDrift("It." + property)
			a.drift(revert, 0)
			if diff := cmp.Diff(healthy, a.model("It")); diff != "" {
				t.Errorf("after the revert (-want +got):\n%s", diff)
			}

			// Accepting the manual change does not accept the owner's.
			a.change("It", "{"+tt.manual+"}")
			a.drift(accept, 0)
			a.wantDrift()
			if stored := value.JSON(a.row("It").Properties); ownersValue.MatchString(stored) {
				t.Errorf("state has an owner's value: %s", stored)
			}
		})
	}
}
