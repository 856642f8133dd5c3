package catalog

import (
	"slices"
	"strings"
)

// Owners returns every [Owner]. They relate types of different services, so they are listed here and
// not in the entries of the types.
func Owners() []Owner { return slices.Concat(attachments(), deployments(), scaling(), maintenance()) }

const (
	ecsService  = "AWS::ECS::Service"
	scalingASG  = "AWS::AutoScaling::AutoScalingGroup"
	targetGroup = "AWS::ElasticLoadBalancingV2::TargetGroup"
	listener    = "AWS::ElasticLoadBalancingV2::Listener"
	listenRule  = "AWS::ElasticLoadBalancingV2::ListenerRule"
)

func attachments() []Owner {
	const (
		managedPolicy = "AWS::IAM::ManagedPolicy"
		providers     = "AWS::ECS::ClusterCapacityProviderAssociations"
		notifications = "Custom::S3BucketNotifications"
		chatbot       = `{"Protocol": "https", "Endpoint": "https://global.sns-api.chatbot.amazonaws.com"}`
	)
	ref := []string{"Ref"}
	all := []Owner{
		{Host: "AWS::EC2::SecurityGroup", Path: "SecurityGroupEgress", Rule: Attaches, Type: "AWS::EC2::SecurityGroupEgress", Names: "GroupId", Inline: true,
			Key: []string{"IpProtocol", "FromPort", "ToPort", "CidrIp", "CidrIpv6", "DestinationSecurityGroupId", "DestinationPrefixListId"}},
		{Host: "AWS::EC2::SecurityGroup", Path: "SecurityGroupIngress", Rule: Attaches, Type: "AWS::EC2::SecurityGroupIngress", Names: "GroupId", Inline: true,
			Key: []string{"IpProtocol", "FromPort", "ToPort", "CidrIp", "CidrIpv6", "SourceSecurityGroupId", "SourceSecurityGroupName", "SourcePrefixListId"}},
		{Host: "AWS::EC2::EIP", Path: "InstanceId", Rule: Sets, Type: "AWS::EC2::EIPAssociation", Names: "AllocationId", As: "{AllocationId}", From: []string{"InstanceId"}},
		{Host: "AWS::EC2::Instance", Path: "Volumes", Rule: Attaches, Type: "AWS::EC2::VolumeAttachment", Names: "InstanceId", Key: []string{"VolumeId"}},
		{Host: "AWS::EC2::Instance", Path: "BlockDeviceMappings", Rule: Attaches, Type: "AWS::EC2::VolumeAttachment", Names: "InstanceId", Key: []string{"DeviceName=Device"}},
		{Host: "AWS::EC2::Instance", Path: "NetworkInterfaces", Rule: Attaches, Type: "AWS::EC2::NetworkInterfaceAttachment", Names: "InstanceId", Key: []string{"DeviceIndex"}},
		{Host: "AWS::EC2::Subnet", Path: "Ipv6CidrBlock", Rule: Sets, Type: "AWS::EC2::SubnetCidrBlock", Names: "SubnetId", From: []string{"Ipv6CidrBlock"}},
		{Host: "AWS::ECS::Cluster", Path: "CapacityProviders", Rule: Attaches, Type: providers, Names: "Cluster", From: []string{"CapacityProviders"}, SentWhole: true},
		{Host: "AWS::ECS::Cluster", Path: "DefaultCapacityProviderStrategy", Rule: Attaches, Type: providers, Names: "Cluster", SentWhole: true,
			Key: []string{"CapacityProvider=DefaultCapacityProviderStrategy.CapacityProvider"}},
		{Host: "AWS::Events::EventBus", Path: "Policy.Statement", Rule: Attaches, Type: "AWS::Events::EventBusPolicy", Names: "EventBusName", Key: []string{"Sid=StatementId"}},
		{Host: "AWS::IAM::User", Path: "Groups", Rule: Attaches, Type: "AWS::IAM::UserToGroupAddition", Names: "Users", From: []string{"GroupName"}, Inline: true},
		{Host: "AWS::RDS::DBCluster", Path: "GlobalClusterIdentifier", Rule: Sets, Type: "AWS::RDS::GlobalCluster", Names: "SourceDBClusterIdentifier", As: "{DBClusterIdentifier}", From: ref},

		// There is one logging role per region, and the last Account to be deployed sets it.
		{Host: "AWS::ApiGateway::Account", Path: "CloudWatchRoleArn", Rule: Sets, Type: "AWS::ApiGateway::Account", From: []string{"CloudWatchRoleArn"}},

		// A deployment that names a stage publishes itself there, also from another stack.
		{Host: "AWS::ApiGateway::Stage", Path: "DeploymentId", Rule: Sets, Type: "AWS::ApiGateway::Deployment", Names: "RestApiId", As: "{RestApiId}", Same: "StageName", From: ref},
		{Host: "AWS::ApiGatewayV2::Stage", Path: "DeploymentId", Rule: Sets, Type: "AWS::ApiGatewayV2::Deployment", Names: "ApiId", As: "{ApiId}", Same: "StageName", From: ref},

		// The CDK's own custom resources.
		{Host: "AWS::Logs::LogGroup", Path: "RetentionInDays", Rule: Sets, Type: "Custom::LogRetention", Names: "LogGroupName", From: []string{"RetentionInDays"}},
		{Host: "AWS::S3::Bucket", Path: "NotificationConfiguration.LambdaConfigurations", Rule: Attaches, Type: notifications, Names: "BucketName",
			Key: []string{"Function=NotificationConfiguration.LambdaFunctionConfigurations.LambdaFunctionArn"}},
		{Host: "AWS::S3::Bucket", Path: "NotificationConfiguration.QueueConfigurations", Rule: Attaches, Type: notifications, Names: "BucketName",
			Key: []string{"Queue=NotificationConfiguration.QueueConfigurations.QueueArn"}},
		{Host: "AWS::S3::Bucket", Path: "NotificationConfiguration.TopicConfigurations", Rule: Attaches, Type: notifications, Names: "BucketName",
			Key: []string{"Topic=NotificationConfiguration.TopicConfigurations.TopicArn"}},
		{Host: "AWS::S3::Bucket", Path: "NotificationConfiguration.EventBridgeConfiguration", Rule: Controls, Type: notifications, Names: "BucketName",
			If: Setting{Path: "NotificationConfiguration.EventBridgeConfiguration"}},

		// Statements that services add for themselves.
		{Host: "AWS::Logs::LogGroup", Path: "ResourcePolicyDocument.Statement", Rule: Grants, Feature: "log delivery",
			Grant: `{"Effect": "Allow", "Principal": {"Service": "delivery.logs.amazonaws.com"}, "Action": ["logs:CreateLogStream", "logs:PutLogEvents"]}`},
		bucketLogDelivery("AWS::S3::BucketPolicy", "PolicyDocument.Statement"),
		{Host: "AWS::S3::BucketPolicy", Path: "PolicyDocument.Id", Rule: Controls, Feature: "log delivery"},
		{Host: "AWS::ECR::Repository", Path: "RepositoryPolicyText.Statement", Rule: Grants, Feature: "Lambda's image retrieval",
			Grant: `{"Sid": "LambdaECRImageRetrievalPolicy", "Effect": "Allow", "Principal": {"Service": "lambda.amazonaws.com"}}`},
	}
	for _, kind := range []string{"Role", "User", "Group"} {
		principal := "AWS::IAM::" + kind
		all = append(all,
			Owner{Host: principal, Path: "Policies", Rule: Attaches, Type: "AWS::IAM::Policy", Names: kind + "s", Key: []string{"PolicyName"}, Inline: true, HasSettings: true},
			Owner{Host: principal, Path: "Policies", Rule: Attaches, Type: principal + "Policy", Names: kind + "Name", Key: []string{"PolicyName"}},
			Owner{Host: principal, Path: "ManagedPolicyArns", Rule: Attaches, Type: managedPolicy, Names: kind + "s", From: ref},
			Owner{Host: managedPolicy, Path: kind + "s", Rule: Attaches, Type: principal, Names: "ManagedPolicyArns", From: ref},
		)
	}
	return append(all,
		Owner{Host: "AWS::SNS::Topic", Path: "Subscription", Rule: Attaches, Type: "AWS::SNS::Subscription", Names: "TopicArn", Key: []string{"Protocol", "Endpoint"}, Inline: true, HasSettings: true},
		Owner{Host: "AWS::SNS::Topic", Path: "Subscription", Rule: Grants, Type: "AWS::Chatbot::SlackChannelConfiguration", Names: "SnsTopicArns", Grant: chatbot},
		Owner{Host: "AWS::SNS::Topic", Path: "Subscription", Rule: Grants, Type: "AWS::Chatbot::MicrosoftTeamsChannelConfiguration", Names: "SnsTopicArns", Grant: chatbot},
	)
}

// https://docs.aws.amazon.com/AmazonCloudWatch/latest/logs/AWS-logs-infrastructure-V2-S3.html
func bucketLogDelivery(host, path string) Owner {
	return Owner{
		Host: host, Path: path, Rule: Grants, Feature: "log delivery", Requires: "Condition.StringEquals.aws:SourceAccount",
		Grant: `{"Effect": "Allow", "Principal": {"Service": "delivery.logs.amazonaws.com"}, "Action": ["s3:GetBucketAcl", "s3:ListBucket", "s3:PutObject"]}`,
	}
}

// deployments lists what rollouts of tasks and instances change.
func deployments() []Owner {
	const (
		codeDeploy = "AWS::CodeDeploy::DeploymentGroup"
		pairs      = "LoadBalancerInfo.TargetGroupPairInfoList."
		advanced   = "LoadBalancers.AdvancedConfiguration."
	)
	external := Setting{"DeploymentController.Type", []string{"CODE_DEPLOY", "EXTERNAL"}}
	port := []string{"LoadBalancers.ContainerPort"}
	all := []Owner{
		{Host: targetGroup, Path: "Targets", Rule: Registers, Type: ecsService, Names: "LoadBalancers.TargetGroupArn", From: port},
		{Host: targetGroup, Path: "Targets", Rule: Registers, Type: ecsService, Names: advanced + "AlternateTargetGroupArn", From: port},
		{Host: targetGroup, Path: "Targets", Rule: Registers, Type: "AWS::ECS::TaskSet", Names: "LoadBalancers.TargetGroupArn", From: port},
		{Host: targetGroup, Path: "Targets", Rule: Controls, Type: codeDeploy, Names: pairs + "TargetGroups.Name"},
		{Host: targetGroup, Path: "Targets", Rule: Registers, Type: scalingASG, Names: "TargetGroupARNs"},
		{Host: targetGroup, Path: "Targets", Rule: Registers, Type: scalingASG, Names: "TrafficSources.Identifier"},
		{Host: "AWS::ElasticLoadBalancing::LoadBalancer", Path: "Instances", Rule: Registers, Type: scalingASG, Names: "LoadBalancerNames"},
		{Host: "AWS::VpcLattice::TargetGroup", Path: "Targets", Rule: Registers, Type: scalingASG, Names: "TrafficSources.Identifier"},
		{Host: "AWS::VpcLattice::TargetGroup", Path: "Targets", Rule: Controls, Type: ecsService, Names: "VpcLatticeConfigurations.TargetGroupArn"},
		{Host: ecsService, Path: "TaskDefinition", Rule: Controls, Feature: "its deployment controller", If: external},
		{Host: ecsService, Path: "LoadBalancers.TargetGroupArn", Rule: Controls, Feature: "its deployment controller", If: external},
		{Host: ecsService, Path: "TaskDefinition", Rule: Upgrades, Type: "AWS::CodePipeline::Pipeline", Names: "Stages.Actions.Configuration.ServiceName", As: "{ServiceName}"},
	}
	for _, member := range []string{".TargetGroupArn", ".ForwardConfig"} {
		for _, route := range []string{"ProdTrafficRoute", "TestTrafficRoute"} {
			all = append(all,
				Owner{Host: listener, Path: "DefaultActions" + member, Rule: Shifts, Type: codeDeploy, Names: pairs + route + ".ListenerArns"},
				Owner{Host: listenRule, Path: "Actions" + member, Rule: Shifts, Type: codeDeploy, Names: pairs + route + ".ListenerArns", As: "{ListenerArn}"},
			)
		}
		for _, route := range []string{"ProductionListenerRule", "TestListenerRule"} { // a listener, on a Network Load Balancer
			all = append(all,
				Owner{Host: listener, Path: "DefaultActions" + member, Rule: Shifts, Type: ecsService, Names: advanced + route},
				Owner{Host: listenRule, Path: "Actions" + member, Rule: Shifts, Type: ecsService, Names: advanced + route},
			)
		}
	}
	return all
}

func scaling() []Owner {
	const (
		target    = "AWS::ApplicationAutoScaling::ScalableTarget"
		scheduled = "AWS::AutoScaling::ScheduledAction"
		action    = "ScheduledActions.ScalableTargetAction."
		table     = "keyspace/{KeyspaceName}/table/{TableName}"
		group     = "replication-group/{ReplicationGroupId}"
	)
	// https://docs.aws.amazon.com/autoscaling/application/APIReference/API_RegisterScalableTarget.html
	scaled := func(dimension, host, path, resourceID string) Owner {
		return Owner{
			Host: "AWS::" + host, Path: path, Rule: Scales, Type: target, Names: "ResourceId", As: resourceID,
			If: Setting{"ScalableDimension", []string{dimension}}, From: []string{"MinCapacity", "MaxCapacity", action + "MinCapacity", action + "MaxCapacity"},
		}
	}
	sizes := []string{"MinSize", "MaxSize", "DesiredCapacity"}
	all := []Owner{
		scaled("appstream:fleet:DesiredCapacity", "AppStream::Fleet", "ComputeCapacity.DesiredInstances", "fleet/{Name}"),
		scaled("appstream:fleet:DesiredCapacity", "AppStream::Fleet", "ComputeCapacity.DesiredSessions", "fleet/{Name}"),
		scaled("ec2:spot-fleet-request:TargetCapacity", "EC2::SpotFleet", "SpotFleetRequestConfigData.TargetCapacity", "spot-fleet-request/{Id}"),
		scaled("ecs:service:DesiredCount", "ECS::Service", "DesiredCount", "service/{Cluster}/{ServiceName}"),
		scaled("elasticache:cache-cluster:Nodes", "ElastiCache::CacheCluster", "NumCacheNodes", "cache-cluster/{ClusterName}"),
		scaled("elasticache:replication-group:NodeGroups", "ElastiCache::ReplicationGroup", "NumNodeGroups", group),
		scaled("elasticache:replication-group:Replicas", "ElastiCache::ReplicationGroup", "ReplicasPerNodeGroup", group),
		scaled("elasticmapreduce:instancegroup:InstanceCount", "EMR::InstanceGroupConfig", "InstanceCount", "instancegroup/{JobFlowId}/{InstanceGroupId}"),
		scaled("kafka:broker-storage:VolumeSize", "MSK::Cluster", "BrokerNodeGroupInfo.StorageInfo.EBSStorageInfo.VolumeSize", ""),
		scaled("lambda:function:ProvisionedConcurrency", "Lambda::Alias", "ProvisionedConcurrencyConfig.ProvisionedConcurrentExecutions", "function:{FunctionName}:{Name}"),
		scaled("lambda:function:ProvisionedConcurrency", "Lambda::Version", "ProvisionedConcurrencyConfig.ProvisionedConcurrentExecutions", "function:{FunctionName}:{Version}"),
		scaled("sagemaker:inference-component:DesiredCopyCount", "SageMaker::InferenceComponent", "RuntimeConfig.CopyCount", "inference-component/{InferenceComponentName}"),
		scaled("workspaces:workspacespool:DesiredUserSessions", "WorkSpaces::WorkspacesPool", "Capacity.DesiredUserSessions", "workspacespool/{PoolId}"),

		{Host: target, Path: "MinCapacity", Rule: Sets, Feature: "its scheduled actions", From: []string{action + "MinCapacity"}},
		{Host: target, Path: "MaxCapacity", Rule: Sets, Feature: "its scheduled actions", From: []string{action + "MaxCapacity"}},
		{Host: scheduled, Path: "StartTime", Rule: Controls, Feature: "its recurrence", If: Setting{Path: "Recurrence"}},
		{Host: scalingASG, Path: "MinSize", Rule: Sets, Type: scheduled, Names: "AutoScalingGroupName", From: []string{"MinSize"}},
		{Host: scalingASG, Path: "MaxSize", Rule: Sets, Type: scheduled, Names: "AutoScalingGroupName", From: []string{"MaxSize"}},
		{Host: scalingASG, Path: "DesiredCapacity", Rule: Scales, Type: scheduled, Names: "AutoScalingGroupName", From: sizes},
		{Host: scalingASG, Path: "DesiredCapacity", Rule: Scales, Type: "AWS::AutoScaling::ScalingPolicy", Names: "AutoScalingGroupName", From: sizes},
		{Host: scalingASG, Path: "DesiredCapacity", Rule: Scales, Type: "AWS::ECS::CapacityProvider", Names: "AutoScalingGroupProvider.AutoScalingGroupArn", As: "{AutoScalingGroupName}", From: sizes},
		{Host: scalingASG, Path: "Tags.AmazonECSManaged", Rule: Controls, Type: "AWS::ECS::CapacityProvider", Names: "AutoScalingGroupProvider.AutoScalingGroupArn", As: "{AutoScalingGroupName}"},
		{Host: "AWS::RDS::DBInstance", Path: "AllocatedStorage", Rule: Scales, Feature: "storage autoscaling", If: Setting{Path: "MaxAllocatedStorage"}, From: []string{"AllocatedStorage", "MaxAllocatedStorage"}},
	}
	for _, units := range []string{"ReadCapacityUnits", "WriteCapacityUnits"} {
		all = append(all,
			scaled("cassandra:table:"+units, "Cassandra::Table", "BillingMode.ProvisionedThroughput."+units, table),
			scaled("dynamodb:table:"+units, "DynamoDB::Table", "ProvisionedThroughput."+units, "table/{TableName}"),
			scaled("dynamodb:index:"+units, "DynamoDB::Table", "GlobalSecondaryIndexes.ProvisionedThroughput."+units, "table/{TableName}/index/{IndexName}"),
		)
	}
	for _, host := range []string{"AWS::DynamoDB::Table", "AWS::DynamoDB::GlobalTable"} {
		for _, path := range []string{"WarmThroughput", "GlobalSecondaryIndexes.WarmThroughput"} {
			all = append(all, Owner{Host: host, Path: path, Rule: Raises, Feature: "DynamoDB, which raises it with traffic"})
		}
	}
	return all
}

func maintenance() []Owner {
	upgrades := Setting{"AutoMinorVersionUpgrade", []string{"true", ""}}
	all := []Owner{{Host: "AWS::RDS::DBInstance", Path: "AvailabilityZone", Rule: Controls, Feature: "Multi-AZ failover", If: Setting{"MultiAZ", []string{"true"}}}}
	all = append(all, Owner{Host: "AWS::RDS::DBCluster", Path: "AvailabilityZones", Rule: Controls, Feature: "RDS, which keeps a cluster in its first zones"})
	for host := range strings.FieldsSeq("AmazonMQ::Broker DMS::ReplicationInstance ElastiCache::CacheCluster ElastiCache::ReplicationGroup MemoryDB::Cluster RDS::DBCluster RDS::DBInstance") {
		all = append(all, Owner{Host: "AWS::" + host, Path: "EngineVersion", Rule: Upgrades, Feature: "automatic minor upgrades", If: upgrades})
	}
	for _, service := range []string{"AWS::DocDB::", "AWS::Neptune::", "AWS::RDS::"} {
		all = append(all, Owner{Host: service + "DBCluster", Path: "EngineVersion", Rule: Upgrades, Type: service + "DBInstance", Names: "DBClusterIdentifier", If: upgrades})
	}
	return all
}
