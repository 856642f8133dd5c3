// Package collision lists what AWS does if the create of a type with an SDK provider meets an existing
// resource. The answers come from each service's API reference, and tests compare the providers with them.
package collision

import (
	"slices"
	"strings"
)

// A Kind says what a create does if its name, or another value that identifies the resource, is taken.
type Kind string

// The outcomes of a create that meets an existing resource.
const (
	Fails      Kind = "fails"      // it is rejected, and the existing resource is unchanged
	Adopts     Kind = "adopts"     // it returns or reconfigures the resource that has the name
	Overwrites Kind = "overwrites" // it replaces a setting of another resource or of the account
	Repeats    Kind = "repeats"    // it returns an identical resource
	Duplicates Kind = "duplicates" // nothing has to be unique, so it makes another resource
)

// Of returns the kind of a type such as AWS::SQS::Queue, or "" if the type is not listed.
func Of(typ string) Kind {
	for kind, names := range types {
		if slices.Contains(strings.Fields(names), strings.TrimPrefix(typ, "AWS::")) {
			return kind
		}
	}
	return ""
}

var types = map[Kind]string{
	Fails: `ApiGateway::Authorizer ApiGateway::Method ApiGateway::Model ApiGateway::Resource ApiGateway::Stage ApiGateway::UsagePlanKey
		ApiGatewayV2::Authorizer ApiGatewayV2::Route ApiGatewayV2::Stage AppSync::DataSource AppSync::Resolver
		AutoScaling::AutoScalingGroup CloudFront::Distribution CloudFront::OriginAccessControl CloudTrail::Trail CodeBuild::Project
		Cognito::UserPoolDomain Cognito::UserPoolGroup Cognito::UserPoolIdentityProvider Cognito::UserPoolResourceServer DocDB::DBCluster
		DocDB::DBInstance DocDB::DBSubnetGroup DynamoDB::GlobalTable DynamoDB::Table EC2::EgressOnlyInternetGateway EC2::FlowLog
		EC2::LaunchTemplate EC2::NatGateway EC2::SecurityGroup EC2::SecurityGroupEgress EC2::SecurityGroupIngress EC2::Subnet
		EC2::SubnetNetworkAclAssociation EC2::VPCCidrBlock EC2::VPCGatewayAttachment ECR::Repository ECS::Service EFS::MountTarget
		ElastiCache::CacheCluster ElastiCache::SubnetGroup ElasticLoadBalancingV2::ListenerRule Events::EventBus Glue::Database
		Glue::Table IAM::Group IAM::InstanceProfile IAM::ManagedPolicy IAM::OIDCProvider IAM::Role IAM::ServiceLinkedRole IAM::User
		KMS::Alias Kinesis::Stream Kinesis::StreamConsumer KinesisFirehose::DeliveryStream Lambda::Alias Lambda::EventSourceMapping
		Lambda::Function Lambda::Permission Lambda::Url Logs::LogStream Neptune::DBCluster Neptune::DBInstance Neptune::DBSubnetGroup
		RDS::DBCluster RDS::DBInstance RDS::DBSubnetGroup Route53::RecordSet Route53::RecordSetGroup SSM::Document SSM::Parameter
		Scheduler::Schedule Scheduler::ScheduleGroup SecretsManager::Secret ServiceDiscovery::HttpNamespace
		ServiceDiscovery::PrivateDnsNamespace ServiceDiscovery::PublicDnsNamespace ServiceDiscovery::Service WAFv2::WebACL`,
	Adopts: `CloudWatch::Alarm CloudWatch::CompositeAlarm CloudWatch::Dashboard ECS::Cluster ElasticLoadBalancingV2::LoadBalancer
		ElasticLoadBalancingV2::TargetGroup Events::Rule Logs::LogGroup S3::Bucket SNS::Topic SQS::Queue StepFunctions::StateMachine`,
	Overwrites: `ApiGateway::Account AppSync::GraphQLSchema AutoScaling::LifecycleHook CloudWatch::AnomalyDetector EC2::SubnetRouteTableAssociation
		IAM::Policy Lambda::EventInvokeConfig Logs::MetricFilter Logs::ResourcePolicy Logs::SubscriptionFilter S3::BucketPolicy
		SNS::TopicPolicy SQS::QueuePolicy SecretsManager::ResourcePolicy`,
	Repeats: `EC2::NetworkAclEntry EC2::Route ECS::ClusterCapacityProviderAssociations ElasticLoadBalancingV2::Listener
		ElasticLoadBalancingV2::ListenerCertificate IAM::UserToGroupAddition Lambda::Version SNS::Subscription`,
	Duplicates: `ApiGateway::ApiKey ApiGateway::Deployment ApiGateway::RequestValidator ApiGateway::RestApi ApiGateway::UsagePlan ApiGatewayV2::Api
		ApiGatewayV2::Integration AppSync::ApiKey AppSync::FunctionConfiguration AppSync::GraphQLApi CertificateManager::Certificate
		CloudFront::CloudFrontOriginAccessIdentity Cognito::UserPool Cognito::UserPoolClient EC2::EIP EC2::Instance EC2::InternetGateway
		EC2::NetworkAcl EC2::RouteTable EC2::VPC EC2::VPCEndpoint ECS::TaskDefinition EFS::AccessPoint EFS::FileSystem IAM::AccessKey
		KMS::Key Lambda::LayerVersion Route53::HostedZone`,
}
