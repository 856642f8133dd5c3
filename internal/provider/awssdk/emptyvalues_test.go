package awssdk

import (
	"strings"
	"testing"

	"github.com/org/cdkd-action/internal/provider"
)

// firstRequests returns what a create, or an update if before is set, sends until its first wait.
func firstRequests(t *testing.T, typ, before, after string) (sent string) {
	refused := responses{}
	for _, operation := range strings.Fields("RequestCertificate CreateTable CreateAutoScalingGroup CreateTrail CreateNatGateway CreateStage " +
		"CreateLoadBalancer CreateTargetGroup CreateListener CreateRule CreateDeliveryStream CreateUserPool CreateQueue CreateTopic") {
		refused[operation] = []string{"!Stop: only the request matters"}
	}
	withFakeAWS(t, refused, func(f *fakeAWS) {
		err := f.apply("AWS::"+typ, "res", before, after)
		if len(f.sent) == 0 {
			f.t.Errorf("%s sent nothing: %v", typ, err)
		}
		sent = joined(f.sent)
	})
	return sent
}

func TestEmptyListsThatCloudFormationOmitsAreNotSent(t *testing.T) {
	const (
		key     = `"KeySchema": [{"AttributeName": "k", "KeyType": "HASH"}]`
		table   = key + `, "AttributeDefinitions": [{"AttributeName": "k", "AttributeType": "S"}], "BillingMode": "PAY_PER_REQUEST"`
		index   = `[{"IndexName": "i", ` + key + `, "Projection": {"ProjectionType": "ALL", "NonKeyAttributes": []}}]`
		replica = `, "Replicas": [{"Region": "eu-west-1"}]`
		website = `{"WebsiteConfiguration": {"IndexDocument": "i", "RoutingRules": []}}`
		actions = `[{"Type": "forward"}]`
	)
	for _, c := range []struct{ typ, before, after, list string }{
		{"CertificateManager::Certificate", "", `{"DomainName": "d", "SubjectAlternativeNames": []}`, "SubjectAlternativeNames"},
		{"CertificateManager::Certificate", "", `{"DomainName": "d", "Tags": []}`, "Tags"},
		{"S3::Bucket", "", website, "RoutingRules"},
		{"S3::Bucket", strings.Replace(website, `"i"`, `"old"`, 1), website, "RoutingRules"},
		{"DynamoDB::Table", "", `{` + table + `, "GlobalSecondaryIndexes": [], "LocalSecondaryIndexes": []}`, "SecondaryIndexes"},
		{"DynamoDB::Table", "", `{` + table + `, "GlobalSecondaryIndexes": ` + index + `, "LocalSecondaryIndexes": ` + index + `}`, "NonKeyAttributes"},
		{"DynamoDB::GlobalTable", "", `{` + table + replica + `, "GlobalSecondaryIndexes": ` + index + `, "LocalSecondaryIndexes": []}`, "[]"},
		{"AutoScaling::AutoScalingGroup", "", `{"MinSize": 1, "MaxSize": 1, "AvailabilityZones": []}`, "AvailabilityZones"},
		{"CloudTrail::Trail", "", `{"S3BucketName": "b", "Tags": []}`, "TagsList"},
		{"Cognito::UserPool", "", `{"Schema": []}`, "Schema"},
		{"EC2::NatGateway", "", `{"VpcId": "v", "AvailabilityZoneAddresses": []}`, "AvailabilityZoneAddress"},
		{"ElasticLoadBalancingV2::LoadBalancer", "", `{"Tags": []}`, "Tags"},
		{"ElasticLoadBalancingV2::TargetGroup", "", `{"Tags": []}`, "Tags"},
		{"ElasticLoadBalancingV2::Listener", "", `{"LoadBalancerArn": "a", "DefaultActions": ` + actions + `, "Tags": []}`, "Tags"},
		{"ElasticLoadBalancingV2::ListenerRule", "", `{"ListenerArn": "a", "Priority": 1, "Conditions": [], "Actions": ` + actions + `, "Tags": []}`, "Tags"},
		{"KinesisFirehose::DeliveryStream", "", `{"Tags": []}`, "Tags"},
	} {
		if sent := firstRequests(t, c.typ, c.before, c.after); strings.Contains(sent, c.list) {
			t.Errorf("%s: want no %s in\n%s", c.typ, c.list, sent)
		}
	}
	described := func(indexes string) responses {
		return responses{
			"UpdateTable":   {`{"TableDescription": {}}`},
			"DescribeTable": {`{"Table": {"TableStatus": "ACTIVE", "BillingModeSummary": {"BillingMode": "PAY_PER_REQUEST"}, "GlobalSecondaryIndexes": ` + indexes + `}}`},
		}
	}
	without, with := `{`+table+`, "GlobalSecondaryIndexes": []}`, `{`+table+`, "GlobalSecondaryIndexes": `+index+`}`
	runExchanges(t, map[string]exchange{
		"a table gains an index": {typ: "DynamoDB::Table", before: without, after: with, responses: described("[]"), has: []string{`"Create"`}, lacks: []string{"NonKeyAttributes"}},
		"a table loses its last index": {
			typ: "DynamoDB::Table", before: with, after: without, has: []string{`"Delete":{"IndexName":"i"}`},
			responses: described(strings.Replace(index, `"IndexName"`, `"IndexStatus": "ACTIVE", "IndexName"`, 1)),
		},
		"other lists are cleared": {
			typ: "CodeBuild::Project", before: `{"SecondaryArtifacts": [{"Type": "S3"}]}`, after: `{"SecondaryArtifacts": []}`, has: []string{`"secondaryArtifacts":[]`},
		},
	})
}

func TestBooleansAreReadInAnyCase(t *testing.T) {
	for _, c := range []struct{ typ, before, after, want, unwanted string }{
		{"SQS::Queue", "", `{"FifoQueue": "False", "KmsMasterKeyId": "True"}`, `"KmsMasterKeyId":"True"`, "FifoQueue"},
		{"SQS::Queue", "", `{"FifoQueue": "TRUE"}`, `"FifoQueue":"true"`, "TRUE"},
		{"SQS::Queue", `{}`, `{"SqsManagedSseEnabled": "False"}`, `"SqsManagedSseEnabled":"false"`, "False"},
		{"SNS::Topic", "", `{"FifoTopic": "False", "DisplayName": "TRUE"}`, "TRUE", "FifoTopic"},
		{"SNS::Topic", `{}`, `{"ContentBasedDeduplication": "True"}`, "AttributeValue=true", "True"},
		{"SNS::Subscription", `{}`, `{"RawMessageDelivery": "True"}`, "AttributeValue=true", "True"},
	} {
		if sent := firstRequests(t, c.typ, c.before, c.after); !strings.Contains(sent, c.want) || strings.Contains(sent, c.unwanted) {
			t.Errorf("%s with %s: want %s and no %s in\n%s", c.typ, c.after, c.want, c.unwanted, sent)
		}
	}
}

func TestCanaryWithoutADeploymentServesThatOfItsStage(t *testing.T) {
	const typ = "ApiGateway::Stage"
	stage := func(deployment, canary string) string {
		return `{"RestApiId": "a", "StageName": "s", "DeploymentId": "` + deployment + `"` + canary + `}`
	}
	const implicit, explicit, empty = `, "CanarySetting": {"PercentTraffic": 10}`, `, "CanarySetting": {"PercentTraffic": 10, "DeploymentId": "c"}`, `, "CanarySetting": {}`
	serves := func(id string) []string {
		return []string{`"path":"/canarySettings/deploymentId","value":"` + id + `"`}
	}
	created := responses{"CreateStage": {`{"StageName": "s"}`}}
	runExchanges(t, map[string]exchange{
		"a new stage":                    {typ: typ, after: stage("d", implicit), responses: created, has: []string{`"canarySettings":{"deploymentId":"d"`}},
		"a declared deployment":          {typ: typ, after: stage("d", explicit), responses: created, has: []string{`"canarySettings":{"deploymentId":"c"`}},
		"an empty setting is no canary":  {typ: typ, after: stage("d", empty), responses: created, lacks: []string{"canarySettings"}},
		"a new canary":                   {typ: typ, before: stage("d", ""), after: stage("d", implicit), has: serves("d")},
		"the canary's ID is removed":     {typ: typ, before: stage("d", explicit), after: stage("d", implicit), has: serves("d")},
		"the stage's deployment changes": {typ: typ, before: stage("d", implicit), after: stage("e", implicit), has: serves("e")},
		"a declared deployment stays":    {typ: typ, before: stage("d", explicit), after: stage("e", explicit), lacks: []string{"canarySettings"}},
		"the setting is emptied":         {typ: typ, before: stage("d", implicit), after: stage("d", empty), has: []string{`{"op":"remove","path":"/canarySettings"}`}},
	})
}

func TestAPIGatewayGetsNoEmptyValueThatItRefuses(t *testing.T) {
	const (
		stage, authorizer = "ApiGateway::Stage", "ApiGateway::Authorizer"
		formatted         = `{"RestApiId": "a", "AccessLogSetting": {"DestinationArn": "g", "Format": "f"}}`
		unformatted       = `{"RestApiId": "a", "AccessLogSetting": {"DestinationArn": "g"}}`
		withURI, without  = `{"RestApiId": "a", "Name": "n", "AuthorizerUri": "u"}`, `{"RestApiId": "a", "Name": "m"}`
	)
	update := []string{"UpdateStage"}
	runExchanges(t, map[string]exchange{
		"a removed format":        {typ: stage, before: formatted, after: unformatted, has: []string{"unchanged in AWS: AccessLogSetting.Format"}, lacks: update},
		"a format is rolled back": {typ: stage, before: formatted, after: unformatted, rollback: true, lacks: update},
		"a new format":            {typ: stage, before: unformatted, after: formatted, has: []string{`/format","value":"f"`}, lacks: []string{"remove"}},
		"a removed log": {
			typ: stage, before: formatted, after: `{"RestApiId": "a"}`, has: []string{`{"op":"remove","path":"/accessLogSettings"}`}, lacks: []string{"unchanged"},
		},
		"a removed deployment": {
			typ: stage, before: `{"RestApiId": "a", "DeploymentId": "d"}`, after: `{"RestApiId": "a"}`, has: []string{"unchanged in AWS: DeploymentId"}, lacks: update,
		},
		"a removed URI":        {typ: authorizer, before: withURI, after: without, has: []string{"/name", "unchanged in AWS: AuthorizerUri"}, lacks: []string{"/authorizerUri"}},
		"a URI is rolled back": {typ: authorizer, before: withURI, after: without, rollback: true, lacks: []string{"/authorizerUri"}},
		"a new URI":            {typ: authorizer, before: without, after: withURI, has: []string{`/authorizerUri","value":"u"`}},
	})
}

func TestNewUsagePlanKeepsLimitsOfZero(t *testing.T) {
	const typ = "ApiGateway::UsagePlan"
	method := func(limits string) string {
		return `{"ApiStages": [{"ApiId": "a", "Stage": "s", "Throttle": {"/pets/GET": {` + limits + `}}}]}`
	}
	created := responses{"CreateUsagePlan": {`{"Id": "p"}`}}
	runExchanges(t, map[string]exchange{
		"a blocked method": {
			typ: typ, after: method(`"RateLimit": 0, "BurstLimit": 0`), responses: created, lacks: []string{`"apiStages"`},
			has: []string{`"path":"/apiStages","value":"a:s"`, `GET/burstLimit","value":"0"`, `GET/rateLimit","value":"0"`},
		},
		"a blocked plan": {
			typ: typ, after: `{"Throttle": {"RateLimit": 0}, "Quota": {"Limit": "0", "Period": "DAY"}}`, responses: created,
			has: []string{`/throttle/rateLimit","value":"0"`, `/quota/limit","value":"0"`, `/quota/period","value":"DAY"`}, lacks: []string{"burstLimit", "/name"},
		},
		"other limits need no update": {
			typ: typ, after: method(`"RateLimit": 5`), responses: created, has: []string{`"rateLimit":5`}, lacks: []string{"burstLimit", "UpdateUsagePlan"},
		},
	})
}

func TestPlainListenerGetsNoTLSSettings(t *testing.T) {
	const (
		typ = "ElasticLoadBalancingV2::Listener"
		tls = `{"Protocol": "TLS", "Certificates": [{"CertificateArn": "c"}], "AlpnPolicy": ["HTTP2Only"]}`
	)
	settings := []string{"Certificates", "AlpnPolicy"}
	runExchanges(t, map[string]exchange{
		"from TLS to TCP": {typ: typ, before: tls, after: `{"Protocol": "TCP"}`, calls: "ModifyListener", lacks: settings},
		"a first certificate is rolled back": {
			typ: typ, before: `{"Protocol": "HTTPS", "Certificates": [{"CertificateArn": "c"}]}`, after: `{"Protocol": "HTTP"}`, rollback: true,
			calls: "ModifyListener", lacks: settings,
		},
		"a TLS listener loses its ALPN policy": {
			typ: typ, before: tls, after: `{"Protocol": "TLS", "Certificates": [{"CertificateArn": "c"}]}`, has: []string{"AlpnPolicy.member.1=None", "CertificateArn=c"},
		},
	})
}

func TestScalingGroupTagIsDeletedByItsKey(t *testing.T) {
	sent := firstRequests(t, "AutoScaling::AutoScalingGroup", `{"Tags": [{"Key": "a", "Value": "1", "PropagateAtLaunch": true}]}`, `{}`)
	if !strings.Contains(sent, "Key=a") || strings.Contains(sent, "Value=") || strings.Contains(sent, "PropagateAtLaunch") {
		t.Errorf("want the key alone in\n%s", sent)
	}
}

// UpdatePipe keeps an omitted batch size, and refuses one above 10 without a window.
func TestPipeReturnsToTheDefaultBatchSize(t *testing.T) {
	const before = `{"RoleArn": "r", "SourceParameters": {"SqsQueueParameters": {"BatchSize": 100, "MaximumBatchingWindowInSeconds": 5}}}`
	for after, want := range map[string]string{
		`{"RoleArn": "r"}`: `{"BatchSize":10}`,
		`{"RoleArn": "r", "SourceParameters": {"SqsQueueParameters": {}}}`:                                    `{"BatchSize":10}`,
		`{"RoleArn": "r", "SourceParameters": {"SqsQueueParameters": {"MaximumBatchingWindowInSeconds": 5}}}`: `{"BatchSize":10,"MaximumBatchingWindowInSeconds":5}`,
	} {
		withFakeAWS(t, responses{"DescribePipe": {`{"CurrentState": "RUNNING"}`}}, func(f *fakeAWS) {
			err := DirectUpdate(f.t.Context(), &provider.Request{
				Session: f.session, Stack: stack, Type: "AWS::Pipes::Pipe", PhysicalID: "res", Previous: object(f.t, before), Properties: object(f.t, after),
			})
			if err != nil || !strings.Contains(joined(f.sent), `"SqsQueueParameters":`+want) {
				f.t.Errorf("%s: got %v after\n%swant %s", after, err, joined(f.sent), want)
			}
		})
	}
}
