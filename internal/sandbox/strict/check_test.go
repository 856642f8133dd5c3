package strict

import (
	"io"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/org/cdkd-action/internal/sandbox/wire"
)

// sendREST passes a request through l to an emulator that replaces API a with the request's body.
// It returns the response, or the message of the rejection.
func sendREST(l *Layer, service, action, target, body string) string {
	method, path, _ := strings.Cut(target, " ")
	request := httptest.NewRequest(method, path, strings.NewReader(body))
	c := Call{Service: service, Action: action, HTTP: request, Body: wire.Parse([]byte(body)), Raw: []byte(body)}
	if action == "UpdateApi" {
		c.Resource = "a"
	}
	response, rejection := l.Serve(c, func() ([]byte, bool) {
		received, _ := io.ReadAll(request.Body)
		return []byte(strings.Replace(string(received), `{"cors`, `{"apiId":"a","cors`, 1)), true
	})
	if rejection != nil {
		return "rejected: " + rejection.Message
	}
	return string(response)
}

func TestValuesThatCloudFormationTranslatesAreRejected(t *testing.T) {
	const (
		group     = "arn:aws:logs:us-east-1:123456789012:log-group:/aws/api#1"
		accessLog = `{"patchOperations": [{"path": "/variables/v", "value": "*"}, {"path": "/accessLogSettings/destinationArn", "value": "VALUE"}]}`
		behavior  = `<DistributionConfig><CacheBehaviors><Items><CacheBehavior>VALUE</CacheBehavior></Items></CacheBehaviors></DistributionConfig>`
		policy    = "<CachePolicyId>p</CachePolicyId>"
	)
	for _, c := range []struct{ service, action, body, accepted, rejected string }{
		{"apigateway", "UpdateStage", accessLog, group, group + ":*"},
		{"lambda", "UpdateEventSourceMapping", `{"DestinationConfig": {"OnFailure": VALUE}}`, `{"Destination": ""}`, `{}`},
		{"lambda", "CreateEventSourceMapping", `{"DestinationConfig": VALUE}`, `{}`, `{"OnFailure": {}}`},
		{"cloudfront", "CreateDistribution", behavior, "<CachePolicyId/><ForwardedValues/>", policy + "<ForwardedValues/>"},
		{"cloudfront", "UpdateDistribution", behavior, policy, policy + "<MinTTL>0</MinTTL>"},
		{"cloudfront", "UpdateDistribution", "<DistributionConfig><ViewerCertificate>VALUE</ViewerCertificate></DistributionConfig>",
			"<MinimumProtocolVersion>TLSv1</MinimumProtocolVersion>", "<CloudFrontDefaultCertificate>true</CloudFrontDefaultCertificate>"},
		{"apigateway", "CreateStage", `{"canarySettings": VALUE}`, `{"deploymentId": "d"}`, `{"percentTraffic": 10}`},
		{"s3", "PutBucketWebsite", "<WebsiteConfiguration><RoutingRules>VALUE</RoutingRules></WebsiteConfiguration>", "<RoutingRule/>", ""},
		{"dynamodb", "CreateTable", `{"GlobalSecondaryIndexes": VALUE}`, `[{"IndexName": "i"}]`, `[]`},
		{"dynamodb", "CreateTable", `{"TableName": "VALUE"}`, "Shop-Data_1.x", "Shop~Data"},
		{"logs", "CreateLogGroup", `{"logGroupName": "VALUE"}`, "/aws/Shop-Data_1.x#y", "/aws/Shop~Data"},
		{"ssm", "PutParameter", `{"Name": "VALUE"}`, "/Shop-Data/a_1.x", "/Shop~Data/a"},
	} {
		for value, want := range map[string]bool{c.accepted: false, c.rejected: true} {
			got := sendREST(New(nil), c.service, c.action, "POST /", strings.Replace(c.body, "VALUE", value, 1))
			if strings.HasPrefix(got, "rejected") != want {
				t.Errorf("%s with %s: got %s, want rejected=%t", c.action, value, got, want)
			}
		}
	}
}

func TestUpdateMergesCORSMembersUntilTheConfigurationIsDeleted(t *testing.T) {
	const create, update = "POST /v2/apis", "PATCH /v2/apis/a"
	l := New(nil)
	for i, step := range []struct{ action, target, sent, want string }{
		{"CreateApi", create, `{"allowCredentials":true,"allowOrigins":["a"]}`, `{"allowCredentials":true,"allowOrigins":["a"]}`},
		{"UpdateApi", update, `{"maxAge":5}`, `{"allowCredentials":true,"allowOrigins":["a"],"maxAge":5}`},
		{"UpdateApi", update, `{"allowOrigins":["*"]}`, "rejected: allow-credentials is not supported"},
		{"UpdateApi", update, `{"allowCredentials":false,"allowOrigins":["*"]}`, `{"allowCredentials":false,"allowOrigins":["*"],"maxAge":5}`},
		{"", "DELETE /v2/apis/a/cors", "", ""},
		{"UpdateApi", update, `{"allowOrigins":["b"]}`, `{"allowOrigins":["b"]}`},
	} {
		got := sendREST(l, "apigateway", step.action, step.target, `{"corsConfiguration":`+step.sent+`}`)
		if !strings.Contains(got, step.want) {
			t.Errorf("request %d: got %s, want %s", i+1, got, step.want)
		}
	}
}

func TestResponseHasNoLegacyCacheSettingsBesideACachePolicy(t *testing.T) {
	const (
		legacy = "<ForwardedValues><QueryString>false</QueryString></ForwardedValues><MinTTL>0</MinTTL><MaxTTL>9</MaxTTL>"
		paths  = "<CacheBehavior><CachePolicyId></CachePolicyId>" + legacy + "</CacheBehavior>"
		policy = "<DefaultCacheBehavior><CachePolicyId>p</CachePolicyId>"
	)
	got := sendREST(New(nil), "cloudfront", "GetDistributionConfig", "GET /", policy+legacy+"</DefaultCacheBehavior>"+paths)
	if want := policy + "</DefaultCacheBehavior>" + paths; got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}
