package cloudcontrol

import (
	"testing"

	"github.com/org/cdkd-action/internal/provider"
)

func TestPhysicalIDsAreConvertedToPrimaryIdentifiers(t *testing.T) {
	for _, c := range []struct{ typ, id, props, attributes, want string }{
		{"AWS::ECR::Repository", "repo", `{"RepositoryName":"other"}`, `{}`, "repo"},
		{"AWS::ApiGateway::Resource", "abc", `{"RestApiId":"api"}`, `{}`, "api|abc"},
		{"AWS::ApiGateway::Resource", "api|abc", `{"RestApiId":"api"}`, `{}`, "api|abc"},
		{"AWS::ApiGateway::Resource", "abc", `{"RestApiId":{"Ref":"Api"}}`, `{}`, "abc"},
		{"AWS::ApiGateway::Stage", "prod", `{"RestApiId":"api","StageName":"prod"}`, `{}`, "api|prod"},
		{"AWS::ApiGateway::Deployment", "dep", `{"RestApiId":"api"}`, `{}`, "dep|api"},
		{"AWS::ECS::Service", "arn:service", `{"Cluster":"c"}`, `{"ServiceArn":"arn:service"}`, "arn:service|c"},
		{"AWS::ECS::Service", "arn:service/default/s", `{}`, `{"ServiceArn":"arn:service/default/s"}`, "arn:service/default/s|default"},
		{"AWS::AppSync::DataSource", "api|name", `{}`, `{"DataSourceArn":"arn:source"}`, "arn:source"},
		{"AWS::AppSync::DataSource", "api|name", `{}`, `{"DataSourceArn":"arn:aws:appsync:*:*:x"}`, "api|name"},
		{"AWS::WAFv2::WebACL", "arn:aws:wafv2:eu-west-1:1:regional/webacl/n/i", `{}`, `{}`, "n|i|REGIONAL"},
		{"AWS::WAFv2::WebACL", "arn:aws:wafv2:us-east-1:1:global/webacl/n/i", `{}`, `{}`, "n|i|CLOUDFRONT"},
		{"AWS::WAFv2::WebACL", "n|i|REGIONAL", `{}`, `{}`, "n|i|REGIONAL"},
		{"AWS::CloudTrail::Trail", "arn:aws:cloudtrail:eu-west-1:1:trail/t", `{}`, `{}`, "t"},
		{"AWS::CloudTrail::Trail", "t", `{}`, `{}`, "t"},
		{"AWS::S3Vectors::VectorBucket", "b", `{}`, `{}`, "arn:aws:s3vectors:eu-west-1:1:bucket/b"},
		{"AWS::EC2::VPCGatewayAttachment", "igw-1|vpc-1", `{}`, `{}`, "IGW|vpc-1"},
		{"AWS::EC2::VPCGatewayAttachment", "IGW|vpc-1", `{}`, `{}`, "IGW|vpc-1"},
		{"AWS::SNS::Topic", "arn:shop-admin", `{}`, `{"TopicArn":"arn:shop-{{resolve:secretsmanager:user}}"}`, "arn:shop-admin"},
		{"AWS::ApiGateway::Resource", "abc", `{"RestApiId":"api"}`, `{"ResourceId":"{{resolve:secretsmanager:user}}"}`, "api|abc"},
		{"AWS::Events::Rule", "admin", `{}`, `{"Arn":"arn:rule/{{resolve:secretsmanager:user}}"}`, "arn:aws:events:eu-west-1:1:rule/admin"},
		{"AWS::Events::Rule", "admin", `{}`, `{"Arn":"***"}`, "arn:aws:events:eu-west-1:1:rule/admin"},
		// Earlier releases recorded these under an identifier with fewer parts, and dropped InstanceId.
		{"AWS::SES::ConfigurationSetEventDestination", "d|set", `{"ConfigurationSetName":"set"}`, `{"Id":"d"}`, "d|set"},
		{"AWS::SES::ConfigurationSetEventDestination", "d", `{"ConfigurationSetName":"set"}`, `{"Id":"d"}`, "d|set"},
		{"AWS::ServiceDiscovery::Instance", "srv|generated", `{"ServiceId":"srv","InstanceId":"dropped"}`, `{"InstanceId":"generated"}`, "srv|generated"},
		{"AWS::ServiceDiscovery::Instance", "generated", `{"ServiceId":"srv","InstanceId":"dropped"}`, `{"InstanceId":"generated"}`, "srv|generated"},
		{"AWS::DataZone::ProjectMembership", "d|m|USER|p", `{"DomainIdentifier":"d","ProjectIdentifier":"p"}`, `{}`, "d|m|USER|p"},
		{"AWS::Brand::New", "x", `{}`, `{}`, "x"},
	} {
		r := &provider.Request{Type: c.typ, PhysicalID: c.id, Properties: object(t, c.props), Attributes: object(t, c.attributes),
			Stack: provider.Stack{Partition: "aws", Region: "eu-west-1", AccountID: "1"}}
		if got := Identifier(r); got != c.want {
			t.Errorf("%s %s: want %s, got %s", c.typ, c.id, c.want, got)
		}
	}
}
