package lifecycle_test

import (
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/apigateway"
	"github.com/aws/aws-sdk-go-v2/service/apigatewayv2"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	s3types "github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/aws/aws-sdk-go-v2/service/secretsmanager"
	"github.com/aws/aws-sdk-go-v2/service/sqs"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/assembly"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/sandbox"
)

func httpRoute(id, key string) string {
	return fmt.Sprintf(`%q: {"Type": "AWS::ApiGatewayV2::Route", "Properties": {"ApiId": {"Ref": "Api"}, "RouteKey": %q,
		"Target": {"Fn::Join": ["/", ["integrations", {"Ref": "I"}]]}}}`, id, key)
}

func wantRoutes(s *enginetest.Stack, want ...string) {
	s.T.Helper()
	c, api := s.HTTPAPI()
	var keys []string
	for _, r := range enginetest.Must(c.GetRoutes(s.T.Context(), &apigatewayv2.GetRoutesInput{ApiId: api})).Items {
		keys = append(keys, *r.RouteKey)
	}
	if !slices.Equal(keys, want) {
		s.T.Errorf("the routes are %q, want %q\n%s", keys, want, &s.Output)
	}
}

// A run is killed before it gets the response to CreateRoute. The next deploy must find that route
// by the RouteKey that was sent, even if the app now has a different key or logical ID.
func TestAPIRoutesMatchTheEditedAppAfterAKill(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct{ now, want []string }{
		"another key": {[]string{httpAPI, integration("I"), httpRoute("R", "GET /b")}, []string{"GET /b"}},
		"another id":  {[]string{httpAPI, integration("I"), httpRoute("S", "GET /a")}, []string{"GET /a"}},
		"both":        {[]string{httpAPI, integration("I"), httpRoute("S", "GET /b")}, []string{"GET /b"}},
		"dropped":     {[]string{httpAPI}, nil},
	} {
		t.Run(name, func(t *testing.T) {
			s := enginetest.StartStackOn(t, enginetest.WithMoto, "{}")
			s.Declare(httpAPI, integration("I"), httpRoute("R", "GET /a"))
			s.KillAfter("CreateRoute", s.Process().Deploy, "GET /a")
			s.Declare(tt.now...)
			s.Want(s.Process().Deploy(), result.Success)
			wantRoutes(s, tt.want...)
			s.Want(s.Process().Deploy(), result.NoChange)
			s.Want(s.Process().Destroy(), result.Success)
		})
	}
}

// A run is cancelled before it gets the response to Subscribe. If the app were unchanged, the next
// deploy could simply repeat the call. Here the endpoint changes, so the deploy must find and
// delete the first subscription.
func TestSubscriptionOfCancelledRunIsDeletedIfEndpointChanges(t *testing.T) {
	t.Parallel()
	s := enginetest.StartStackOn(t, enginetest.WithMoto, `{"Resources": {"Topic": {"Type": "AWS::SNS::Topic"}, "R": {"Type": "AWS::SNS::Subscription",
		"Properties": {"TopicArn": {"Ref": "Topic"}, "Protocol": "sqs", "Endpoint": "arn:aws:sqs:us-east-1:123456789012:first"}}}}`)
	s.CancelAt("Subscribe", (*enginetest.Process).Deploy)
	s.Edit("first", "second")
	s.Output.Reset()
	if s.Want(s.Process().Deploy(), result.Success); s.CountRequests("Unsubscribe") != 1 {
		t.Errorf("want 1 Unsubscribe call\n%s", &s.Output)
	}
}

func TestPreexistingIdenticalResourceIsNotAdopted(t *testing.T) {
	t.Parallel()
	for name, next := range map[string][]string{
		"the same app": {httpAPI, integration("I"), httpRoute("R", "GET /a")},
		"dropped":      {httpAPI},
	} {
		t.Run(name, func(t *testing.T) {
			s := enginetest.StartStackOn(t, enginetest.WithMoto, `{"Resources": {`+httpAPI+`}}`)
			s.Want(s.Process().Deploy(), result.Success)
			c, api := s.HTTPAPI()
			theirs := enginetest.Must(c.CreateIntegration(t.Context(), &apigatewayv2.CreateIntegrationInput{ApiId: api, IntegrationType: "HTTP_PROXY", IntegrationUri: aws.String("https://example.org")}))
			target := "integrations/" + *theirs.IntegrationId
			route := enginetest.Must(c.CreateRoute(t.Context(), &apigatewayv2.CreateRouteInput{ApiId: api, RouteKey: aws.String("GET /a"), Target: &target}))
			s.Declare(httpAPI, integration("I"), httpRoute("R", "GET /a"))
			s.ClearLog()
			s.KillAfter("CreateIntegration", s.Process().Deploy, "@properties")
			s.AddFault(sandbox.Fault{Action: "CreateRoute", Status: 409, Code: "ConflictException", Message: "Route with key GET /a already exists for this API", Optional: true})
			s.Declare(next...)
			s.Process().Deploy()
			if got := enginetest.Must(c.GetRoute(t.Context(), &apigatewayv2.GetRouteInput{ApiId: api, RouteId: route.RouteId})); *got.Target != target {
				t.Errorf("the foreign route was changed to %s\n%s", *got.Target, &s.Output)
			}
			if record := s.Object(enginetest.SlowKey + "state.json"); strings.Contains(record, *theirs.IntegrationId) || s.Integrations() != min(len(next), 2) {
				t.Errorf("the foreign integration was adopted or the count %d is wrong\n%s\n%s", s.Integrations(), record, &s.Output)
			}
		})
	}
}

// After a kill, the next deploy finds the integration by its identifying properties. The killed
// create also set a timeout that the app no longer declares, so the deploy must remove that
// setting.
func TestDeployResetsIntegrationTimeoutSetByAKilledRun(t *testing.T) {
	t.Parallel()
	s := enginetest.StartStackOn(t, enginetest.WithMoto, "{}")
	s.Declare(httpAPI, strings.Replace(integration("I"), `"IntegrationMethod"`, `"TimeoutInMillis": 5000, "IntegrationMethod"`, 1))
	s.KillAfter("CreateIntegration", s.Process().Deploy, "@properties")
	s.Declare(httpAPI, integration("I"))
	s.Want(s.Process().Deploy(), result.Success)
	c, api := s.HTTPAPI()
	if all := enginetest.Must(c.GetIntegrations(t.Context(), &apigatewayv2.GetIntegrationsInput{ApiId: api})).Items; len(all) != 1 || aws.ToInt32(all[0].TimeoutInMillis) == 5000 {
		t.Errorf("got %d integrations, the first with a timeout of %d ms; want one without the old timeout\n%s", len(all), aws.ToInt32(all[0].TimeoutInMillis), &s.Output)
	}
}

// A killed run created the rule as a separate resource. The app now declares it in the security
// group.
func TestIngressRuleMovedInlineAfterAKillIsNotRevoked(t *testing.T) {
	t.Parallel()
	const rule = `"IpProtocol": "tcp", "FromPort": 443, "ToPort": 443, "CidrIp": "10.0.0.0/8"`
	group := func(more string) string {
		return `"G": {"Type": "AWS::EC2::SecurityGroup", "Properties": {"GroupDescription": "g"` + more + `}}`
	}
	s := enginetest.StartStackOn(t, enginetest.WithMoto, `{"Resources": {`+group("")+`}}`)
	s.Want(s.Process().Deploy(), result.Success)
	s.Declare(group(""), `"R": {"Type": "AWS::EC2::SecurityGroupIngress", "Properties": {"GroupId": {"Fn::GetAtt": ["G", "GroupId"]}, `+rule+`}}`)
	s.KillAfter("AuthorizeSecurityGroupIngress", s.Process().Deploy, "@properties")
	s.Declare(group(`, "SecurityGroupIngress": [{` + rule + `}]`))
	if s.Want(s.Process().Deploy(), result.Success); s.CountRequests("RevokeSecurityGroupIngress") > 0 {
		t.Errorf("want no RevokeSecurityGroupIngress calls\n%s", &s.Output)
	}
}

// The create-token ledger stores properties that a create sent. If the app later replaces such a
// value with a secret reference, scrub must remove the plaintext from every version of the ledger.
func TestScrubRemovesSecretsFromPropertiesStoredWithCreateTokens(t *testing.T) {
	t.Parallel()
	for _, property := range []string{"Description", "IntegrationUri", "CredentialsArn"} {
		t.Run(property, func(t *testing.T) { scrubLedger(t, property) })
	}
}

func scrubLedger(t *testing.T, property string) {
	const password = "https://correct-horse.example.org"
	s := enginetest.StartStackOn(t, enginetest.WithMoto, "{}")
	objects := s3.NewFromConfig(s.Config(), func(o *s3.Options) { o.UsePathStyle = true })
	enginetest.Must(objects.PutBucketVersioning(t.Context(), &s3.PutBucketVersioningInput{
		Bucket: new(enginetest.Bucket), VersioningConfiguration: &s3types.VersioningConfiguration{Status: s3types.BucketVersioningStatusEnabled},
	}))
	enginetest.Must(secretsmanager.NewFromConfig(s.Config()).CreateSecret(t.Context(), &secretsmanager.CreateSecretInput{Name: new("word"), SecretString: new(password)}))
	s.Declare(httpAPI)
	s.Want(s.Process().Deploy(), result.Success)
	properties := map[string]any{"ApiId": map[string]string{"Ref": "Api"}, "IntegrationType": "HTTP_PROXY", "IntegrationMethod": "GET", "IntegrationUri": "https://example.org"}
	properties[property] = password
	s.Declare(httpAPI, `"I": {"Type": "AWS::ApiGatewayV2::Integration", "Properties": `+string(enginetest.Must(json.Marshal(properties)))+`}`)
	s.KillAfter("CreateIntegration", s.Process().Deploy, password)
	s.Edit(password, "{{resolve:secretsmanager:word}}")

	for _, tt := range []struct{ dry, clean bool }{{true, false}, {false, false}, {true, true}} {
		got := enginetest.Must(s.Process().Engine.Scrub(t.Context(), engine.ScrubOptions{
			Selection: engine.Selection{Assembly: s.Dir, Selection: assembly.Selection{All: true}}, DryRun: tt.dry,
		}))[0]
		if got.Err != nil || got.Clean() != tt.clean {
			t.Fatalf("want %+v, got %+v", tt, got)
		}
	}
	for _, v := range enginetest.Must(objects.ListObjectVersions(t.Context(), &s3.ListObjectVersionsInput{Bucket: new(enginetest.Bucket)})).Versions {
		body := enginetest.Must(io.ReadAll(enginetest.Must(objects.GetObject(t.Context(), &s3.GetObjectInput{Bucket: new(enginetest.Bucket), Key: v.Key, VersionId: v.VersionId})).Body))
		if strings.Contains(string(body), password) {
			t.Errorf("a version of %s contains the password", *v.Key)
		}
	}
	if s.Want(s.Process().Deploy(), result.Success); s.Integrations() != 1 {
		t.Errorf("got %d; want one integration\n%s", s.Integrations(), &s.Output)
	}
}

// A killed run recorded in the create-token ledger that it was going to create a route. That record
// must not make the next deploy adopt an existing route if the record has a different RouteKey, or
// if another stack's state lists the route.
func TestDeployAdoptsExistingAPIRouteOnlyIfTheKilledRunCreatedIt(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		planned  string
		recorded bool // another stack's state lists the resource
		// createdAfterKill means that the test creates the route after the kill, so that the killed
		// run appears to have created it.
		createdAfterKill bool
	}{
		"it was planned with another key": {planned: "GET /other"},
		"it is another stack's":           {planned: "GET /a", recorded: true},
		"its own result is adopted":       {planned: "GET /a", createdAfterKill: true},
	} {
		t.Run(name, func(t *testing.T) {
			s := enginetest.StartStackOn(t, enginetest.WithMoto, `{"Resources": {`+httpAPI+`}}`)
			s.Want(s.Process().Deploy(), result.Success)
			c, api := s.HTTPAPI()
			route := func() string {
				return *enginetest.Must(c.CreateRoute(t.Context(), &apigatewayv2.CreateRouteInput{ApiId: api, RouteKey: new("GET /a")})).RouteId
			}
			var id string
			if !tt.createdAfterKill {
				id = route()
			}
			if tt.recorded {
				s.S3.PutObject(enginetest.Bucket, "cdkd/Other/us-east-1/state.json", fmt.Appendf(nil, `{"version": 8, "stackName": "Other", "region": "us-east-1", "lastModified": 1, "outputs": {},
					"resources": {"R": {"physicalId": %q, "resourceType": "AWS::ApiGatewayV2::Route", "properties": {"ApiId": %q, "RouteKey": "GET /a"}}}}`, id, *api))
			}
			s.Declare(httpAPI, integration("I"), httpRoute("R", tt.planned))
			s.ClearLog()
			s.KillAfter("CreateIntegration", s.Process().Deploy, `"R"`)
			if tt.createdAfterKill {
				id = route()
			}
			s.AddFault(sandbox.Fault{Action: "CreateRoute", Status: 409, Code: "ConflictException", Message: "Route with key GET /a already exists for this API", Optional: true})
			s.Declare(httpAPI, integration("I"), httpRoute("R", "GET /a"))
			s.Process().Deploy()
			if taken := strings.Contains(s.Object(enginetest.SlowKey+"state.json"), id); taken != tt.createdAfterKill {
				t.Errorf("adopted: %t; want the opposite\n%s", taken, &s.Output)
			}
		})
	}
}

// An API Gateway deployment is a capture of the API. The one that a killed run created may be of a
// different API definition, so the next deploy replaces it instead of adopting it.
func TestAPIGatewayDeploymentCreatedByKilledRunIsReplaced(t *testing.T) {
	t.Parallel()
	s := enginetest.StartStackOn(t, enginetest.WithMoto, "{}")
	const definition = `"Api": {"Type": "AWS::ApiGateway::RestApi", "Properties": {"Name": "api"}},
		"Get": {"Type": "AWS::ApiGateway::Method", "Properties": {"RestApiId": {"Ref": "Api"}, "ResourceId": {"Fn::GetAtt": ["Api", "RootResourceId"]},
			"HttpMethod": "GET", "AuthorizationType": "NONE", "Integration": {"Type": "MOCK"}}}`
	s.Declare(definition)
	// Deploy the method before the kill, because moto cannot update a partly created method.
	s.Want(s.Process().Deploy(), result.Success)
	s.Declare(definition,
		`"R": {"Type": "AWS::ApiGateway::Deployment", "DependsOn": "Get", "Properties": {"RestApiId": {"Ref": "Api"}, "Description": "described"}}`,
		`"Stage": {"Type": "AWS::ApiGateway::Stage", "Properties": {"RestApiId": {"Ref": "Api"}, "DeploymentId": {"Ref": "R"}, "StageName": "prod"}}`)
	s.KillAfter("CreateDeployment", s.Process().Deploy, "described")
	s.Want(s.Process().Deploy(), result.Success)
	c := apigateway.NewFromConfig(s.Config())
	api := enginetest.Must(c.GetRestApis(t.Context(), &apigateway.GetRestApisInput{})).Items[0].Id
	all := enginetest.Must(c.GetDeployments(t.Context(), &apigateway.GetDeploymentsInput{RestApiId: api})).Items
	if len(all) != 1 || !strings.Contains(s.Object(enginetest.SlowKey+"state.json"), *all[0].Id) {
		t.Errorf("got %d; want one deployment, listed in state\n%s", len(all), &s.Output)
	}
	s.Want(s.Process().Deploy(), result.NoChange)
}

// Each case creates a part of another resource, such as a security group rule or a Lambda
// permission.
func TestDeployOfOldTemplateUndoesAnInterruptedCreate(t *testing.T) {
	t.Parallel()
	function := fmt.Sprintf(enginetest.Role, "") + `, "It": {"Type": "AWS::Lambda::Function", "Properties": {"Role": {"Fn::GetAtt": ["Role", "Arn"]},
		"Runtime": "nodejs22.x", "Handler": "index.handler", "Code": {"ZipFile": "exports.handler = async () => {}"}}}`
	for create, tt := range map[string]struct{ whole, part, delete string }{
		"ChangeResourceRecordSets": {enginetest.HostedZone, `"AWS::Route53::RecordSet", "Properties": {"HostedZoneId": {"Ref": "Zone"}, "Name": "a.example.com.", "Type": "A", "TTL": "60", "ResourceRecords": ["10.0.0.1"]}`, "ChangeResourceRecordSets"},
		"AuthorizeSecurityGroupIngress": {`"It": {"Type": "AWS::EC2::SecurityGroup", "Properties": {"GroupDescription": "g"}}`,
			`"AWS::EC2::SecurityGroupIngress", "Properties": {"GroupId": {"Fn::GetAtt": ["It", "GroupId"]}, "IpProtocol": "tcp", "FromPort": 22, "ToPort": 22, "CidrIp": "0.0.0.0/0"}`, "RevokeSecurityGroupIngress"},
		"Subscribe":               {enginetest.OldTopic + "," + enginetest.QueueA, `"AWS::SNS::Subscription", "Properties": {"TopicArn": {"Ref": "It"}, "Protocol": "sqs", "Endpoint": {"Fn::GetAtt": ["A", "Arn"]}}`, "Unsubscribe"},
		"AddPermission":           {function, `"AWS::Lambda::Permission", "Properties": {"FunctionName": {"Fn::GetAtt": ["It", "Arn"]}, "Action": "lambda:InvokeFunction", "Principal": "*"}`, "RemovePermission"},
		"CreateFunctionUrlConfig": {function, `"AWS::Lambda::Url", "Properties": {"TargetFunctionArn": {"Fn::GetAtt": ["It", "Arn"]}, "AuthType": "NONE"}`, "DeleteFunctionUrlConfig"},
	} {
		for end, stop := range map[string]func(*enginetest.Stack){
			"cancelled": func(s *enginetest.Stack) { s.CancelAt(create, (*enginetest.Process).Deploy) },
			"killed":    func(s *enginetest.Stack) { s.KillAfter(create, s.Process().Deploy, "@properties") },
		} {
			t.Run(create+"/"+end, func(t *testing.T) {
				t.Parallel()
				s := enginetest.StartStackOn(t, enginetest.WithMoto, "{}")
				s.Declare(tt.whole)
				s.Want(s.Process().Deploy(), result.Success)
				s.Declare(tt.whole, `"Part": {"Type": `+tt.part+`}`)
				stop(s)
				s.Declare(tt.whole)
				before := s.CountRequests(tt.delete)
				if s.Want(s.Process().Deploy(), result.Success); s.CountRequests(tt.delete) != before+1 {
					t.Errorf("want one more %s call\n%s", tt.delete, &s.Output)
				}
			})
		}
	}
}

// A run is cancelled before it gets the response to PutBucketPolicy. The destroy cannot look up
// whether that create succeeded, but need not, because deleting the bucket also deletes its policy.
func TestDestroySucceedsAfterCancelDuringPutBucketPolicy(t *testing.T) {
	t.Parallel()
	s := enginetest.StartStack(t, "{}")
	s.Declare(`"B": {"Type": "AWS::S3::Bucket"}`, `"P": {"Type": "AWS::S3::BucketPolicy", "Properties": {"Bucket": {"Ref": "B"}, "PolicyDocument": `+enginetest.AllowPolicy+`}}`)
	s.CancelAt("PutBucketPolicy", (*enginetest.Process).Deploy)
	s.Want(s.Process().Destroy(), result.Success)
}

func TestPreexistingQueueIsKeptAfterCancelledCreateOfTheSameName(t *testing.T) {
	t.Parallel()
	s := enginetest.StartStackOn(t, enginetest.WithMoto, "{}")
	enginetest.Must(sqs.NewFromConfig(s.Config()).CreateQueue(t.Context(), &sqs.CreateQueueInput{QueueName: new("b")}))
	s.Declare(enginetest.QueueB0)
	// The lookup of the name finds nothing, or the deploy would be refused before the create.
	hidden := s.AddFault(sandbox.Fault{Action: "GetQueueUrl", Status: 400, Code: "QueueDoesNotExist"})
	s.CancelAt("CreateQueue", (*enginetest.Process).Deploy)
	s.RemoveFault(hidden)
	s.Declare(enginetest.NoResource)
	if s.Process().Deploy(); s.CountRequests("DeleteQueue") > 0 {
		t.Errorf("want no DeleteQueue calls\n%s", &s.Output)
	}
}

func TestBucketOfAKilledRunIsDeletedOnceRemovedFromTheApp(t *testing.T) {
	t.Parallel()
	enginetest.ConsentToDataLoss(t)
	s := enginetest.StartStack(t, "{}")
	s.Declare(`"B": {"Type": "AWS::S3::Bucket", "Properties": {"BucketName": "things"}}`)
	s.KillAfter("CreateBucket", s.Process().Deploy)
	s.Declare(enginetest.NoResource)
	s.Want(s.Process().Deploy(), result.Success)
	s.WantOnce("DeleteBucket")
}
