package engine_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/apigatewayv2"
	cognito "github.com/aws/aws-sdk-go-v2/service/cognitoidentityprovider"
	"github.com/aws/aws-sdk-go-v2/service/ec2"
	"github.com/aws/aws-sdk-go-v2/service/iam"
	"github.com/aws/aws-sdk-go-v2/service/lambda"
	"github.com/aws/aws-sdk-go-v2/service/servicediscovery"

	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/sandbox"
)

var withMoto = sandbox.Options{Upstream: sandbox.Moto}

const httpAPI = `"Api": {"Type": "AWS::ApiGatewayV2::Api", "Properties": {"Name": "api", "ProtocolType": "HTTP"}}`

func integration(id string) string {
	return fmt.Sprintf(`%q: {"Type": "AWS::ApiGatewayV2::Integration", "Properties": {"ApiId": {"Ref": "Api"},
		"IntegrationType": "HTTP_PROXY", "IntegrationMethod": "GET", "IntegrationUri": "https://example.org", "PayloadFormatVersion": "1.0"}}`, id)
}

func (s *slow) integrations() (n int) {
	c := apigatewayv2.NewFromConfig(s.Config())
	for _, api := range answered(c.GetApis(s.t.Context(), &apigatewayv2.GetApisInput{})).Items {
		n += len(answered(c.GetIntegrations(s.t.Context(), &apigatewayv2.GetIntegrationsInput{ApiId: api.ApiId})).Items)
	}
	return n
}

func (s *slow) iamGroups() int {
	return len(answered(iam.NewFromConfig(s.Config()).ListGroups(s.t.Context(), &iam.ListGroupsInput{})).Groups)
}

// What has no tag to be found by is there once after its create had no answer, and not at all
// when it is not wanted any more; nobody has to look (P-15, P-35).
func TestUnansweredCreateWithoutATag(t *testing.T) {
	t.Parallel()
	s := startSlowOn(t, withMoto, "{}")
	s.S3.AddBucket("code", "us-east-1", "")
	s.S3.PutObject("code", "layer.zip", append([]byte("PK\x05\x06"), make([]byte, 18)...))
	empty := answered(s.Snapshot(t.Context()))
	for _, tt := range []struct {
		create, resources string
		count             func() int
		byToken           bool // which moto does not heed
	}{
		{"CreateGroup", `"R": {"Type": "AWS::IAM::Group"}`, s.iamGroups, false},
		{"CreateIntegration", httpAPI + "," + integration("R"), s.integrations, false},
		{"CreateUserPoolClient", `"Pool": {"Type": "AWS::Cognito::UserPool"}, "R": {"Type": "AWS::Cognito::UserPoolClient", "Properties": {"UserPoolId": {"Ref": "Pool"}}},
			"Name": {"Type": "AWS::SSM::Parameter", "Properties": {"Type": "String", "Value": {"Fn::GetAtt": ["R", "ClientId"]}}}`, func() (n int) {
			c := cognito.NewFromConfig(s.Config())
			for _, pool := range answered(c.ListUserPools(t.Context(), &cognito.ListUserPoolsInput{MaxResults: aws.Int32(9)})).UserPools {
				n += len(answered(c.ListUserPoolClients(t.Context(), &cognito.ListUserPoolClientsInput{UserPoolId: pool.Id})).UserPoolClients)
			}
			return n
		}, false},
		{"PublishLayerVersion", `"R": {"Type": "AWS::Lambda::LayerVersion", "Properties": {"Content": {"S3Bucket": "code", "S3Key": "layer.zip"}}}`, func() int {
			return len(answered(lambda.NewFromConfig(s.Config()).ListLayerVersions(t.Context(), &lambda.ListLayerVersionsInput{LayerName: aws.String("Slow-R")})).LayerVersions)
		}, false},
		{"CreateLaunchTemplate", `"R": {"Type": "AWS::EC2::LaunchTemplate", "Properties": {"LaunchTemplateData": {"InstanceType": "t3.micro"}}}`, func() int {
			return len(answered(ec2.NewFromConfig(s.Config()).DescribeLaunchTemplates(t.Context(), &ec2.DescribeLaunchTemplatesInput{})).LaunchTemplates)
		}, true},
		{"CreateHttpNamespace", `"R": {"Type": "AWS::ServiceDiscovery::HttpNamespace", "Properties": {"Name": "names"}}`, func() int {
			return len(answered(servicediscovery.NewFromConfig(s.Config()).ListNamespaces(t.Context(), &servicediscovery.ListNamespacesInput{})).Namespaces)
		}, true},
	} {
		for _, killed := range []bool{false, true} {
			if killed && tt.byToken {
				continue
			}
			t.Run(fmt.Sprintf("%s, killed %t", tt.create, killed), func(t *testing.T) {
				s.t = t
				if err := s.Restore(t.Context(), empty); err != nil {
					t.Fatal(err)
				}
				s.ClearLog()
				s.log.Reset()
				s.write("Slow.template.json", `{"Resources": {`+tt.resources+`}}`)
				if killed {
					s.dies(tt.create, s.run().deploy)
				} else {
					s.cancelledAt(tt.create, (*slowRun).deploy)
				}
				if !tt.byToken {
					if st := s.run().deploy(); st.Outcome != result.Success && st.Outcome != result.NoChange || tt.count() != 1 {
						t.Fatalf("%s %+v, and there are %d\n%s", st.Outcome, st.Failures, tt.count(), &s.log)
					}
				}
				if s.want(s.run().destroy(), result.Success); tt.count() != 0 {
					t.Errorf("there are %d\n%s", tt.count(), &s.log)
				}
			})
		}
	}
}

// A declared name does not prove whose a group is, whenever it was made (P-17, P-35).
func TestCandidateOfADeclaredName(t *testing.T) {
	t.Parallel()
	s := startSlowOn(t, withMoto, `{"Resources": {"R": {"Type": "AWS::IAM::Group", "Properties": {"GroupName": "ops"}}}}`)
	fault := s.AddFault(sandbox.Fault{Action: "CreateGroup", Hold: true, Drop: true})
	s.want(s.cancelled("CreateGroup"), result.Cancelled)
	s.RemoveFault(fault)
	answered(iam.NewFromConfig(s.Config()).CreateGroup(t.Context(), &iam.CreateGroupInput{GroupName: aws.String("ops")}))
	st := s.run().deploy()
	if s.want(st, result.Failed); !strings.Contains(st.Failures[0].Remedy, "R=ops") {
		t.Errorf("%+v", st.Failures)
	}
	if s.want(s.run().destroy(), result.Partial); s.iamGroups() != 1 {
		t.Error("it was deleted")
	}
}

// Of resources that look alike none takes what another is making in the same run (P-35).
func TestCandidatesThatLookAlike(t *testing.T) {
	t.Parallel()
	s := startSlowOn(t, withMoto, `{"Resources": {`+strings.Join([]string{httpAPI, integration("A"),
		`"Wait": {"Type": "AWS::SQS::Queue", "DependsOn": "Api"}`, strings.Replace(integration("B"), `{`, `{"DependsOn": "Wait", `, 1)}, ",")+`}}`)
	s.dies("CreateApi", s.run().deploy)
	s.AddFault(sandbox.Fault{Action: "CreateIntegration", Count: 1, After: true, Delay: 2 * time.Second})
	if s.want(s.run().deploy(), result.Success); s.integrations() != 2 {
		t.Errorf("there are %d\n%s", s.integrations(), &s.log)
	}
}

// What a killed run made with other properties than the app has by now is named (P-35).
func TestCandidateOfAnEarlierApp(t *testing.T) {
	t.Parallel()
	s := startSlowOn(t, withMoto, `{"Resources": {`+httpAPI+","+integration("R")+`}}`)
	s.dies("CreateIntegration", s.run().deploy)
	s.edit("example.org", "example.com")
	if s.want(s.run().deploy(), result.Success); !strings.Contains(s.log.String(), "may have made with other properties") {
		t.Error(&s.log)
	}
}

// A name from a NoEcho parameter is not written down, and its mask is not looked for (P-6, P-17).
func TestCandidateOfASecretName(t *testing.T) {
	t.Parallel()
	s := startSlowOn(t, withMoto, `{"Parameters": {"P": {"Type": "String", "NoEcho": true, "Default": "hunter2hunter2"}},
		"Resources": {"R": {"Type": "AWS::IAM::Group", "Properties": {"GroupName": {"Ref": "P"}}}}}`)
	s.cancelledAt("CreateGroup", (*slowRun).deploy)
	if body := s.object(slowPending); strings.Contains(body, "hunter2") {
		t.Error(body)
	}
	s.want(s.run().destroy(), result.Partial)
}
