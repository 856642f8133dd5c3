package restype

import (
	"slices"

	"github.com/org/cdkd-action/engine/provider"
)

// IsPart reports whether resources of the type are deleted along with the
// resource that they belong to. A destroy therefore need not wait for the
// outcome of their interrupted creates.
func IsPart(typ string) bool { return slices.Contains(parts, typ) }

var parts = []string{
	"AWS::ApiGateway::Account",
	"AWS::ApiGateway::Authorizer",
	"AWS::ApiGateway::Deployment",
	"AWS::ApiGateway::Method",
	"AWS::ApiGateway::Model",
	"AWS::ApiGateway::RequestValidator",
	"AWS::ApiGateway::Resource",
	"AWS::ApiGateway::UsagePlanKey",
	"AWS::ApiGatewayV2::Authorizer",
	"AWS::ApiGatewayV2::Integration",
	"AWS::ApiGatewayV2::Route",
	"AWS::AppSync::ApiKey",
	"AWS::AppSync::DataSource",
	"AWS::AppSync::FunctionConfiguration",
	"AWS::AppSync::GraphQLSchema",
	"AWS::AppSync::Resolver",
	"AWS::Cognito::UserPoolClient",
	"AWS::Cognito::UserPoolGroup",
	"AWS::Cognito::UserPoolIdentityProvider",
	"AWS::Cognito::UserPoolResourceServer",
	"AWS::EC2::NetworkAclEntry",
	"AWS::EC2::Route",
	"AWS::EC2::SecurityGroupEgress",
	"AWS::EC2::SecurityGroupIngress",
	"AWS::EC2::SubnetNetworkAclAssociation",
	"AWS::EC2::SubnetRouteTableAssociation",
	"AWS::EC2::VPCCidrBlock",
	"AWS::EC2::VPCGatewayAttachment",
	"AWS::ECS::ClusterCapacityProviderAssociations",
	"AWS::ElasticLoadBalancingV2::ListenerCertificate",
	"AWS::Glue::Table",
	"AWS::IAM::Policy",
	"AWS::Lambda::Alias",
	"AWS::Lambda::EventInvokeConfig",
	"AWS::Lambda::Permission",
	"AWS::Lambda::Url",
	"AWS::Lambda::Version",
	"AWS::Logs::LogStream",
	"AWS::Logs::MetricFilter",
	"AWS::Logs::SubscriptionFilter",
	"AWS::S3::BucketPolicy",
	"AWS::SecretsManager::ResourcePolicy",
	"AWS::SNS::Subscription",
	"AWS::SNS::TopicPolicy",
	"AWS::SQS::QueuePolicy",
}

// OwnerProperties returns the properties that name the resource to which one of this type is attached.
func OwnerProperties(router *provider.Router, typ string) []string {
	driver := router.Driver(typ)
	if driver == nil {
		return nil
	}
	if with := driver.Resource().GoesWith; with != nil {
		return with
	}
	return driver.Resource().PutOn
}

// ParentProperty returns the property that names the resource whose delete also deletes one
// of this type, or "".
func ParentProperty(router *provider.Router, typ string) string {
	switch driver := router.Driver(typ); {
	case typ == "AWS::ElasticLoadBalancingV2::Listener":
		return "LoadBalancerArn"
	case typ == "AWS::ElasticLoadBalancingV2::ListenerRule":
		return "ListenerArn"
	case driver != nil && IsPart(typ):
		return driver.Resource().Parent
	}
	return ""
}

// A Spread describes a type that attaches one item to several resources.
type Spread struct {
	Key     string   // property that identifies the item; "" if a target holds only one
	Targets []string // properties that list the targets
}

// SpreadOf returns the Spread of a type, if it has one.
func SpreadOf(typ string) (Spread, bool) {
	s, ok := spreads[typ]
	return s, ok
}

var spreads = map[string]Spread{
	"AWS::IAM::Policy":              {"PolicyName", []string{"Roles", "Users", "Groups"}},
	"AWS::IAM::UserToGroupAddition": {"GroupName", []string{"Users"}},
	"AWS::SNS::TopicPolicy":         {"", []string{"Topics"}},
	"AWS::SQS::QueuePolicy":         {"", []string{"Queues"}},

	"AWS::ElasticLoadBalancingV2::ListenerCertificate": {"ListenerArn", []string{"Certificates"}},
}
