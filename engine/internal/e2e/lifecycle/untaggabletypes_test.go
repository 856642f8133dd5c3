package lifecycle_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/cloudfront"
	cognito "github.com/aws/aws-sdk-go-v2/service/cognitoidentityprovider"
	"github.com/aws/aws-sdk-go-v2/service/ec2"
	"github.com/aws/aws-sdk-go-v2/service/iam"
	"github.com/aws/aws-sdk-go-v2/service/lambda"
	"github.com/aws/aws-sdk-go-v2/service/servicediscovery"

	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/sandbox"
)

const httpAPI = `"Api": {"Type": "AWS::ApiGatewayV2::Api", "Properties": {"Name": "api", "ProtocolType": "HTTP"}}`

func integration(id string) string {
	return fmt.Sprintf(`%q: {"Type": "AWS::ApiGatewayV2::Integration", "Properties": {"ApiId": {"Ref": "Api"},
		"IntegrationType": "HTTP_PROXY", "IntegrationMethod": "GET", "IntegrationUri": "https://example.org", "PayloadFormatVersion": "1.0"}}`, id)
}

func hourlySchedule(more string) string {
	return `"R": {"Type": "AWS::Scheduler::Schedule", "Properties": {` + more + `"ScheduleExpression": "rate(1 hour)", "FlexibleTimeWindow": {"Mode": "OFF"},
		"Target": {"Arn": "arn:aws:sqs:us-east-1:123456789012:q", "RoleArn": "arn:aws:iam::123456789012:role/r"}}}`
}

// attributeConsumer declares an SSM parameter whose value is an attribute of the resource with the
// logical ID R.
func attributeConsumer(attribute string) string {
	return `"Using": {"Type": "AWS::SSM::Parameter", "Properties": {"Type": "String", "Value": {"Fn::GetAtt": ["R", "` + attribute + `"]}}}`
}

// A run is stopped before it gets the response to a create that carries no ownership tag. The next
// deploy must end up with exactly one such resource, without any manual step, and a destroy must
// delete it.
func TestInterruptedCreateOfUntaggableTypeLeavesNoDuplicate(t *testing.T) {
	t.Parallel()
	s := enginetest.StartStackOn(t, enginetest.WithMoto, "{}")
	s.S3.AddBucket("code", "us-east-1", "")
	s.S3.PutObject("code", "layer.zip", append([]byte("PK\x05\x06"), make([]byte, 18)...))
	empty := enginetest.Must(s.Backup(t.Context()))
	for _, tt := range []struct {
		create, resources string
		count             func() int
	}{
		{"CreateGroup", `"R": {"Type": "AWS::IAM::Group"}`, s.IAMGroups},
		{"CreateIntegration", httpAPI + "," + integration("R"), s.Integrations},
		{"CreateUserPoolClient", `"Pool": {"Type": "AWS::Cognito::UserPool"}, "R": {"Type": "AWS::Cognito::UserPoolClient", "Properties": {"UserPoolId": {"Ref": "Pool"}}},` + attributeConsumer("ClientId"), func() (n int) {
			c := cognito.NewFromConfig(s.Config())
			for _, pool := range enginetest.Must(c.ListUserPools(t.Context(), &cognito.ListUserPoolsInput{MaxResults: aws.Int32(9)})).UserPools {
				n += len(enginetest.Must(c.ListUserPoolClients(t.Context(), &cognito.ListUserPoolClientsInput{UserPoolId: pool.Id})).UserPoolClients)
			}
			return n
		}},
		{"PublishLayerVersion", `"R": {"Type": "AWS::Lambda::LayerVersion", "Properties": {"Content": {"S3Bucket": "code", "S3Key": "layer.zip"}}}`, func() int {
			return len(enginetest.Must(lambda.NewFromConfig(s.Config()).ListLayerVersions(t.Context(), &lambda.ListLayerVersionsInput{LayerName: aws.String("Slow-R")})).LayerVersions)
		}},
		{"CreateLaunchTemplate", `"R": {"Type": "AWS::EC2::LaunchTemplate", "Properties": {"LaunchTemplateData": {"InstanceType": "t3.micro"}}}`, func() int {
			return len(enginetest.Must(ec2.NewFromConfig(s.Config()).DescribeLaunchTemplates(t.Context(), &ec2.DescribeLaunchTemplatesInput{})).LaunchTemplates)
		}},
		{"CreateSchedule", hourlySchedule("") + "," + attributeConsumer("Arn"), s.Schedules},
		{"CreateDistribution", `"R": {"Type": "AWS::CloudFront::Distribution", "Properties": {"DistributionConfig": {"Enabled": true,
			"Origins": [{"Id": "o", "DomainName": "example.org", "CustomOriginConfig": {"OriginProtocolPolicy": "https-only"}}],
			"DefaultCacheBehavior": {"TargetOriginId": "o", "ViewerProtocolPolicy": "allow-all", "ForwardedValues": {"QueryString": false}}}}},` + attributeConsumer("DomainName"), func() int {
			return len(enginetest.Must(cloudfront.NewFromConfig(s.Config()).ListDistributions(t.Context(), &cloudfront.ListDistributionsInput{})).DistributionList.Items)
		}},
		{"CreateHttpNamespace", `"R": {"Type": "AWS::ServiceDiscovery::HttpNamespace", "Properties": {"Name": "names"}}`, func() int {
			return len(enginetest.Must(servicediscovery.NewFromConfig(s.Config()).ListNamespaces(t.Context(), &servicediscovery.ListNamespacesInput{})).Namespaces)
		}},
	} {
		for _, killed := range []bool{false, true} {
			t.Run(fmt.Sprintf("%s, killed %t", tt.create, killed), func(t *testing.T) {
				s.T = t
				if err := s.Restore(t.Context(), empty); err != nil {
					t.Fatal(err)
				}
				s.ClearLog()
				s.Output.Reset()
				s.Write("Slow.template.json", `{"Resources": {`+tt.resources+`}}`)
				if killed {
					s.KillAfter(tt.create, s.Process().Deploy)
				} else {
					s.CancelAt(tt.create, (*enginetest.Process).Deploy)
				}
				sent := s.CountRequests(tt.create)
				if st := s.Process().Deploy(); st.Outcome != result.Success && st.Outcome != result.NoChange || tt.count() != 1 {
					t.Fatalf("got %s %+v and %d resources; want success and one resource\n%s", st.Outcome, st.Failures, tt.count(), &s.Output)
				}
				// A layer is published again after a kill, because the killed run's version may
				// contain different code.
				if s.CountRequests(tt.create) > sent && (!killed || tt.create != "PublishLayerVersion") {
					t.Errorf("the create request was sent again\n%s", &s.Output)
				}
				if s.Want(s.Process().Destroy(), result.Success); tt.count() != 0 {
					t.Errorf("got %d; want none after the destroy\n%s", tt.count(), &s.Output)
				}
			})
		}
	}
}

func TestSomeoneElsesIAMGroupIsNotAdoptedAfterCancelledCreateOfTheSameName(t *testing.T) {
	t.Parallel()
	s := enginetest.StartStackOn(t, enginetest.WithMoto, `{"Resources": {"R": {"Type": "AWS::IAM::Group", "Properties": {"GroupName": "ops"}}}}`)
	fault := s.AddFault(sandbox.Fault{Action: "CreateGroup", Hold: true, Drop: true})
	s.Want(s.CancelAfter("CreateGroup"), result.Cancelled)
	s.RemoveFault(fault)
	enginetest.Must(iam.NewFromConfig(s.Config()).CreateGroup(t.Context(), &iam.CreateGroupInput{GroupName: aws.String("ops")}))
	st := s.Process().Deploy()
	if s.Want(st, result.Failed); !strings.Contains(st.Failures[0].Remedy, "R=ops") {
		t.Errorf("got %+v; want advice to import R=ops", st.Failures)
	}
	if s.Want(s.Process().Destroy(), result.Partial); s.IAMGroups() != 1 {
		t.Error("the foreign group was deleted")
	}
}

func TestTwoIdenticalIntegrationsAreBothCreatedAfterAKill(t *testing.T) {
	t.Parallel()
	s := enginetest.StartStackOn(t, enginetest.WithMoto, `{"Resources": {`+strings.Join([]string{httpAPI, integration("A"),
		`"Wait": {"Type": "AWS::SQS::Queue", "DependsOn": "Api"}`, strings.Replace(integration("B"), `{`, `{"DependsOn": "Wait", `, 1)}, ",")+`}}`)
	s.KillAfter("CreateApi", s.Process().Deploy)
	s.AddFault(sandbox.Fault{Action: "CreateIntegration", Count: 1, After: true, Delay: 2 * time.Second})
	if s.Want(s.Process().Deploy(), result.Success); s.Integrations() != 2 {
		t.Errorf("got %d; want two integrations\n%s", s.Integrations(), &s.Output)
	}
}

// After the kill, the app changes the integration's URI or removes the integration.
func TestDeployDeletesObsoleteAPIIntegrationLeftByAKilledRun(t *testing.T) {
	t.Parallel()
	s := enginetest.StartStackOn(t, enginetest.WithMoto, "{}")
	empty := enginetest.Must(s.Backup(t.Context()))
	for name, tt := range map[string]struct {
		now  string
		want int
	}{
		"another address": {httpAPI + "," + strings.Replace(integration("R"), "example.org", "example.com", 1), 1},
		"another id":      {httpAPI + "," + strings.Replace(integration("S"), "example.org", "example.com", 1), 1},
		"dropped":         {httpAPI, 0},
	} {
		t.Run(name, func(t *testing.T) {
			s.T = t
			if err := s.Restore(t.Context(), empty); err != nil {
				t.Fatal(err)
			}
			s.Output.Reset()
			s.Write("Slow.template.json", `{"Resources": {`+httpAPI+","+integration("R")+`}}`)
			s.KillAfter("CreateIntegration", s.Process().Deploy, "@properties")
			s.Write("Slow.template.json", `{"Resources": {`+tt.now+`}}`)
			if s.Want(s.Process().Deploy(), result.Success); s.Integrations() != tt.want || s.CountRequests("CreateIntegration") != 1+tt.want {
				t.Errorf("%d integrations; want the killed run's deleted and any declared one created\n%s", s.Integrations(), &s.Output)
			}
			s.Want(s.Process().Deploy(), result.NoChange)
		})
	}
}

// A run is killed after it creates a schedule in the default group, and the app then moves the
// schedule to another group. Schedules of the same name in two groups are different resources, so
// the first schedule must be deleted.
func TestScheduleCreatedByKilledRunIsDeletedIfTheAppChangesItsGroup(t *testing.T) {
	t.Parallel()
	s := enginetest.StartStackOn(t, enginetest.WithMoto, `{"Resources": {`+hourlySchedule("")+`}}`)
	s.KillAfter("CreateSchedule", s.Process().Deploy, "@properties")
	s.Write("Slow.template.json", `{"Resources": {"G": {"Type": "AWS::Scheduler::ScheduleGroup"}, `+hourlySchedule(`"GroupName": {"Ref": "G"},`)+`}}`)
	if s.Want(s.Process().Deploy(), result.Success); s.Schedules() != 1 {
		t.Errorf("got %d; want one schedule\n%s", s.Schedules(), &s.Output)
	}
}

func TestDatabaseThatAKilledRunMayHaveCreatedIsReportedByName(t *testing.T) {
	t.Parallel()
	s := enginetest.StartStackOn(t, enginetest.WithMoto, `{"Resources": {"R": {"Type": "AWS::Glue::Database",
		"Properties": {"CatalogId": {"Ref": "AWS::AccountId"}, "DatabaseInput": {"Name": "first"}}}}}`)
	s.KillAfter("CreateDatabase", s.Process().Deploy, "@properties")
	s.Edit("first", "second")
	if s.Want(s.Process().Deploy(), result.Success); !strings.Contains(s.Output.String(), "it may have created first, but ownership is unverified") {
		t.Errorf("want the unverified database reported\n%s", &s.Output)
	}
}

// The create-token ledger normally stores the properties by which a killed create's resource can be
// found. It must omit them if one is a secret. The next deploy then cannot look the resource up,
// and reports that it may exist.
func TestSecretPropertiesAreNotStoredWithCreateTokens(t *testing.T) {
	t.Parallel()
	s := enginetest.StartStackOn(t, enginetest.WithMoto, `{"Parameters": {"P": {"Type": "String", "NoEcho": true, "Default": "https://hunter2.example.org"}},
		"Resources": {`+httpAPI+","+strings.Replace(integration("R"), `"https://example.org"`, `{"Ref": "P"}`, 1)+`}}`)
	s.KillAfter("CreateIntegration", s.Process().Deploy)
	if body := s.Object(enginetest.SlowKey + "create-tokens.json"); strings.Contains(body, "hunter2") || strings.Contains(body, "@properties") {
		t.Errorf("got %v; want no secret or properties in the ledger", body)
	}
	s.Edit("hunter2", "hunter3")
	if s.Want(s.Process().Deploy(), result.Success); !strings.Contains(s.Output.String(), "may have created it with other properties") {
		t.Errorf("want the earlier create reported\n%s", &s.Output)
	}
}

// A create is interrupted, and the app then changes the resource's properties. The next deploy must
// first find the resource that was created with the original client token, and then update it.
func TestEditingTheAppAfterACancelledCreateLeavesNoDuplicate(t *testing.T) {
	t.Parallel()
	for name, declared := range map[string]string{"found by its token": "", "sent again as it was": `"LaunchTemplateName": "web",`} {
		t.Run(name, func(t *testing.T) {
			s := enginetest.StartStackOn(t, enginetest.WithMoto, `{"Resources": {"R": {"Type": "AWS::EC2::LaunchTemplate", "Properties": {`+declared+`"LaunchTemplateData": {"InstanceType": "t3.micro"}}}},
				"Outputs": {"Version": {"Value": {"Fn::GetAtt": ["R", "LatestVersionNumber"]}}}}`)
			s.CancelAt("CreateLaunchTemplate", (*enginetest.Process).Deploy)
			s.Edit("t3.micro", "t3.large")
			s.Want(s.Process().Deploy(), result.Success)
			c := ec2.NewFromConfig(s.Config())
			all := enginetest.Must(c.DescribeLaunchTemplates(t.Context(), &ec2.DescribeLaunchTemplatesInput{})).LaunchTemplates
			if len(all) != 1 {
				t.Fatalf("got %d; want one launch template\n%s", len(all), &s.Output)
			}
			latest := enginetest.Must(c.DescribeLaunchTemplateVersions(t.Context(), &ec2.DescribeLaunchTemplateVersionsInput{LaunchTemplateId: all[0].LaunchTemplateId, Versions: []string{"$Latest"}}))
			if got := latest.LaunchTemplateVersions[0].LaunchTemplateData.InstanceType; got != "t3.large" {
				t.Errorf("the instance type is %s; want t3.large\n%s", got, &s.Output)
			}
		})
	}
}

func TestResourceNameFromNoEchoParameterIsNotStoredAfterCancelledCreate(t *testing.T) {
	t.Parallel()
	s := enginetest.StartStackOn(t, enginetest.WithMoto, `{"Parameters": {"P": {"Type": "String", "NoEcho": true, "Default": "hunter2hunter2"}},
		"Resources": {"R": {"Type": "AWS::IAM::Group", "Properties": {"GroupName": {"Ref": "P"}}}}}`)
	s.CancelAt("CreateGroup", (*enginetest.Process).Deploy)
	if body := s.Object(enginetest.SlowPending); strings.Contains(body, "hunter2") {
		t.Errorf("got %v; want no secret in the pending operations", body)
	}
	s.Want(s.Process().Destroy(), result.Partial)
}

// The error identifies the access key by its last four characters, because the log masks complete
// access key IDs.
func TestAccessKeyCreatedByKilledRunIsReportedByItsLastFourCharacters(t *testing.T) {
	t.Parallel()
	s := enginetest.StartStackOn(t, enginetest.WithMoto, `{"Resources": {"User": {"Type": "AWS::IAM::User"}, "R": {"Type": "AWS::IAM::AccessKey", "Properties": {"UserName": {"Ref": "User"}}}}}`)
	s.KillAfter("CreateAccessKey", s.Process().Deploy)
	c := iam.NewFromConfig(s.Config())
	user := enginetest.Must(c.ListUsers(t.Context(), &iam.ListUsersInput{})).Users[0].UserName
	key := *enginetest.Must(c.ListAccessKeys(t.Context(), &iam.ListAccessKeysInput{UserName: user})).AccessKeyMetadata[0].AccessKeyId
	st := s.Process().Deploy()
	s.Want(st, result.Failed)
	if f := st.Failures[0]; !strings.Contains(f.Message, key[len(key)-4:]+" (of user "+*user) || strings.Contains(f.Message+f.Remedy, key) {
		t.Errorf("got %+v; want only the key's last four characters and its user", f)
	}
}
