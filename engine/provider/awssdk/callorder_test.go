package awssdk

import (
	"fmt"
	"testing"

	"github.com/org/cdkd-action/engine/provider"
)

// Each case starts with its source: a file in internal/service of hashicorp/terraform-provider-aws.
func TestOrderOfCalls(t *testing.T) {
	const (
		method = `{"RestApiId": "a", "ResourceId": "r", "HttpMethod": "GET", "RequestParameters": {"method.request.querystring.user": %t},
			"Integration": {"Type": "MOCK", "CacheKeyParameters": ["method.request.querystring.user"], "IntegrationResponses": [{"StatusCode": "200"}]}}`
		signed   = `{"Code": {"S3Key": %q}, "Layers": [%[1]q], "CodeSigningConfigArn": %[1]q}`
		ipv6     = `{"Ipv6CidrBlock": %q, "AssignIpv6AddressOnCreation": true}`
		subnet   = `{"Subnets": [{"Ipv6CidrBlockAssociationSet": [{"AssociationId": "i", "Ipv6CidrBlock": %q, "Ipv6CidrBlockState": {"State": %q}}]}]}`
		changing = `{"Ipv6CidrBlockAssociation": {"Ipv6CidrBlock": %q, "Ipv6CidrBlockState": {"State": %q}}}`
	)
	f := fmt.Sprintf
	runExchanges(t, map[string]exchange{
		"apigateway/method.go: cache keys are restored": {
			typ: "ApiGateway::Method", before: f(method, false), after: f(method, true),
			calls: "UpdateMethod PutIntegration PutIntegrationResponse", has: []string{`"cacheKeyParameters":["method.request.querystring.user"]`},
		},
		"apigateway/method.go: in a rollback too": {
			typ: "ApiGateway::Method", before: f(method, true), after: f(method, false), rollback: true, calls: "UpdateMethod PutIntegration",
		},
		"lambda/function.go: code signing, configuration, code": {
			typ: "Lambda::Function", before: f(signed, "a"), after: f(signed, "b"), wait: provider.WaitNone,
			responses: responses{"GetFunctionConfiguration": {`{"LastUpdateStatus": "Successful"}`}},
			calls:     "PutFunctionCodeSigningConfig UpdateFunctionConfiguration GetFunctionConfiguration UpdateFunctionCode",
		},
		"ec2/vpc_subnet.go: assignment and DNS64 end before the block is removed": {
			typ: "EC2::Subnet", before: `{"Ipv6CidrBlock": "a", "AssignIpv6AddressOnCreation": true, "EnableDns64": true}`, after: `{}`,
			responses: responses{"DescribeSubnets": {f(subnet, "a", "associated")}},
			calls:     "DescribeSubnets ModifySubnetAttribute ModifySubnetAttribute DisassociateSubnetCidrBlock", lacks: []string{"true"},
		},
		"ec2/vpc_subnet.go: assignment resumes once the new block is associated": {
			typ: "EC2::Subnet", before: f(ipv6, "a"), after: f(ipv6, "b"),
			responses: responses{
				"DescribeSubnets":             {f(subnet, "a", "associated"), f(subnet, "a", "disassociated"), f(subnet, "b", "associated")},
				"DisassociateSubnetCidrBlock": {f(changing, "a", "disassociating")}, "AssociateSubnetCidrBlock": {f(changing, "b", "associating")},
			},
			calls: "DescribeSubnets ModifySubnetAttribute DisassociateSubnetCidrBlock DescribeSubnets AssociateSubnetCidrBlock DescribeSubnets ModifySubnetAttribute",
			has:   []string{"Creation.Value=false", "Creation.Value=true"},
		},
		"ec2/vpc_subnet.go: or when a rollback finds the old block": {
			typ: "EC2::Subnet", before: f(ipv6, "b"), after: f(ipv6, "a"), rollback: true, unsure: true,
			responses: responses{"DescribeSubnets": {f(subnet, "a", "associated")}},
			has:       []string{"Creation.Value=true"}, lacks: []string{"SubnetCidrBlock"},
		},
	})
}

func TestEscapedMediaTypes(t *testing.T) {
	const escaped = `{"BinaryMediaTypes": ["*~1*"]}`
	runExchanges(t, map[string]exchange{
		"create": {typ: "ApiGateway::RestApi", after: escaped, responses: responses{"CreateRestApi": {`{"Id": "a"}`}}, has: []string{`["*/*"]`}},
		"update": {
			typ: "ApiGateway::RestApi", before: escaped, after: `{"BinaryMediaTypes": ["application~1pdf"]}`,
			has: []string{`"remove","path":"/binaryMediaTypes/*~1*"`, `"add","path":"/binaryMediaTypes/application~1pdf"`},
		},
		"another spelling": {typ: "ApiGateway::RestApi", before: escaped, after: `{"BinaryMediaTypes": ["*/*"]}`, lacks: []string{"UpdateRestApi"}},
	})
}
