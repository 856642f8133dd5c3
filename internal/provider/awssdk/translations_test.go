package awssdk

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/org/cdkd-action/engine/drift"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/provider"
	"github.com/org/cdkd-action/internal/retry"
)

// These tests cover the values that CloudFormation changes or omits before it calls a service.

func TestAccessLogDestinationIsSentWithoutItsWildcard(t *testing.T) {
	const (
		group   = "arn:aws:logs:eu-west-1:123456789012:log-group:"
		stage   = `{"RestApiId": "a", "StageName": "s", "DeploymentId": "d", "Variables": {"v": "x:*"}, "AccessLogSetting": {"DestinationArn": "` + group + `%s", "Format": "f:*"}}`
		trimmed = `"value":"` + group + `new"`
	)
	created := responses{"CreateStage": {`{"StageName": "s"}`}}
	runExchanges(t, map[string]exchange{
		"a new stage": {
			typ: "ApiGateway::Stage", after: fmt.Sprintf(stage, "new:*"), responses: created, has: []string{trimmed, `"x:*"`, `"f:*"`},
		},
		"another group": {typ: "ApiGateway::Stage", before: fmt.Sprintf(stage, "old:*"), after: fmt.Sprintf(stage, "new:*"), has: []string{trimmed}},
		"an ARN without a wildcard": {
			typ: "ApiGateway::Stage", before: fmt.Sprintf(stage, "old"), after: fmt.Sprintf(stage, "new"), has: []string{trimmed},
		},
		"a deployment's stage": {
			typ: "ApiGateway::Deployment", before: `{"RestApiId": "a", "StageName": "s"}`,
			after: `{"RestApiId": "a", "StageName": "s", "StageDescription": {"AccessLogSetting": {"DestinationArn": "` + group + `new:*"}}}`,
			has:   []string{trimmed},
		},
		"an HTTP API accepts the wildcard": {
			typ: "ApiGatewayV2::Stage", after: `{"ApiId": "a", "StageName": "s", "AccessLogSettings": {"DestinationArn": "` + group + `new:*"}}`,
			responses: created, has: []string{group + "new:*"},
		},
	})
}

const (
	vtlFunction        = `{"ApiId": "a", "Name": "f", "DataSourceName": "d", "FunctionVersion": "2018-05-29", "RequestMappingTemplate": %q}`
	javaScriptFunction = `{"ApiId": "a", "Name": "f", "DataSourceName": "d", "FunctionVersion": "2018-05-29", "Code": %q,
		"Runtime": {"Name": "APPSYNC_JS", "RuntimeVersion": "1.0.0"}}`
)

func TestAppSyncFunctionHasEitherARuntimeOrAVersion(t *testing.T) {
	const typ = "AppSync::FunctionConfiguration"
	created := responses{"CreateFunction": {`{"FunctionConfiguration": {"FunctionArn": "apis/a/functions/f"}}`}}
	runtime, version := []string{`"runtime"`}, []string{`"functionVersion"`}
	runExchanges(t, map[string]exchange{
		"create in JavaScript": {typ: typ, after: fmt.Sprintf(javaScriptFunction, "a"), responses: created, has: runtime, lacks: version},
		"update in JavaScript": {typ: typ, before: fmt.Sprintf(javaScriptFunction, "a"), after: fmt.Sprintf(javaScriptFunction, "b"), has: runtime, lacks: version},
		"create in VTL":        {typ: typ, after: fmt.Sprintf(vtlFunction, "a"), responses: created, has: version, lacks: runtime},
		"back to VTL":          {typ: typ, before: fmt.Sprintf(javaScriptFunction, "a"), after: fmt.Sprintf(vtlFunction, "a"), has: version, lacks: runtime},
	})
}

func TestOmittedFunctionVersionIsNotDrift(t *testing.T) {
	const (
		typ        = "AWS::AppSync::FunctionConfiguration"
		javaScript = `"code": "a", "runtime": {"name": "APPSYNC_JS", "runtimeVersion": "1.0.0"}`
	)
	for name, c := range map[string]struct {
		declared, live           string
		baselineLacksIt, drifted bool
	}{
		"the baseline has the version":    {declared: javaScriptFunction, live: javaScript},
		"the baseline lacks the version":  {declared: javaScriptFunction, live: javaScript, baselineLacksIt: true},
		"AWS has another version":         {declared: javaScriptFunction, live: javaScript + `, "functionVersion": "other"`, drifted: true},
		"a VTL function lost its version": {declared: vtlFunction, live: `"requestMappingTemplate": "a"`, drifted: true},
	} {
		t.Run(name, func(t *testing.T) {
			script := responses{"GetFunction": {`{"functionConfiguration": {"name": "f", "dataSourceName": "d", ` + c.live + `}}`}}
			withFakeAWS(t, script, func(f *fakeAWS) {
				row := &state.Resource{ResourceType: typ, Properties: object(f.t, fmt.Sprintf(c.declared, "a"))}
				row.Observed = row.Properties.Clone()
				if c.baselineLacksIt {
					row.Observed.Delete("FunctionVersion")
				}
				live, err := resourceDefinition(f.t, typ).Read(f.t.Context(), &provider.Request{Session: f.session, Type: typ, PhysicalID: "f", Properties: row.Properties})
				if differences := drift.Compare(row, live).Differences; err != nil || (differences != nil) != c.drifted {
					f.t.Errorf("got %+v, %v; want drifted=%t", differences, err, c.drifted)
				}
			})
		})
	}
}

func TestGraphQLEndpointArnEndsInTheHostsFirstLabel(t *testing.T) {
	const (
		typ  = "AWS::AppSync::GraphQLApi"
		api  = `{"graphqlApi": {"apiId": "id", "uris": {"GRAPHQL": "https://label.appsync-api.eu-west-1.amazonaws.com/graphql"}}}`
		want = "arn:aws:appsync:eu-west-1:123456789012:endpoints/graphql-api/label"
	)
	withFakeAWS(t, responses{"CreateGraphqlApi": {api}, "GetGraphqlApi": {api}}, func(f *fakeAWS) {
		definition := resourceDefinition(f.t, typ)
		r := &provider.Request{Session: f.session, Stack: stack, Type: typ, Properties: object(f.t, `{"Name": "n", "AuthenticationType": "AWS_IAM"}`)}
		created, err := provider.Drive(definition, nil).Create(f.t.Context(), r)
		if got := created.Attributes.String("GraphQLEndpointArn"); err != nil || got != want || len(f.sent) != 1 {
			f.t.Errorf("create: got %q, %v after %v; want %s after one call", got, err, f.operations(), want)
		}

		// Earlier releases stored the other attributes only.
		r.PhysicalID, r.Attributes = "id", provider.Without(created.Attributes, []string{"GraphQLEndpointArn"})
		read, err := definition.Attributes(f.t.Context(), r)
		if got := read.String("GraphQLEndpointArn"); err != nil || got != want {
			f.t.Errorf("an API in state: got %q, %v; want %s", got, err, want)
		}
	})
}

func TestMappingIsRetriedUntilItsRoleCanReadTheStream(t *testing.T) {
	const (
		invalidToken = "The security token included in the request is invalid."
		unreadable   = "InvalidParameterValueException: Received Exception while reading from provided stream. " + invalidToken
	)
	for name, c := range map[string]struct {
		script []string
		fails  bool
		within time.Duration
	}{
		"the role propagates":                {script: failing(3, unreadable, `{"UUID": "u"}`), within: time.Minute},
		"the refusal is permanent":           {script: []string{"!" + unreadable}, fails: true, within: time.Minute},
		"the deploy's credentials are wrong": {script: []string{"!UnrecognizedClientException: " + invalidToken}, fails: true, within: 200 * time.Millisecond},
	} {
		t.Run(name, func(t *testing.T) {
			withFakeAWS(t, responses{"CreateEventSourceMapping": c.script}, func(f *fakeAWS) {
				start := time.Now()
				err := f.apply("AWS::Lambda::EventSourceMapping", "", "", `{"FunctionName": "f", "EventSourceArn": "stream"}`)
				if took := time.Since(start); (err != nil) != c.fails || took > c.within {
					f.t.Errorf("got %v after %s, want fails=%t within %s", err, took, c.fails, c.within)
				}
			})
		})
	}
}

func TestFailureDestinationIsRemovedWithAnEmptyDestination(t *testing.T) {
	const (
		typ     = "Lambda::EventSourceMapping"
		without = `{"FunctionName": "f"}`
		with    = `{"FunctionName": "f", "DestinationConfig": {"OnFailure": {"Destination": "queue"}}}`
	)
	cleared := []string{`"DestinationConfig":{"OnFailure":{"Destination":""}}`}
	runExchanges(t, map[string]exchange{
		"a removal":  {typ: typ, before: with, after: without, has: cleared},
		"a rollback": {typ: typ, before: with, after: without, rollback: true, has: cleared},
		"a revert to the form that Lambda returns": {typ: typ, before: with, after: `{"FunctionName": "f", "DestinationConfig": {"OnFailure": {}}}`, has: cleared},
		"a new destination":                        {typ: typ, before: without, after: with, has: []string{`"Destination":"queue"`}},
		"another change":                           {typ: typ, before: without, after: `{"FunctionName": "f", "BatchSize": 5}`, lacks: []string{"Destination"}},
	})
}

func TestRemovedCORSMembersAreCleared(t *testing.T) {
	const (
		typ     = "ApiGatewayV2::Api"
		origins = `{"CorsConfiguration": {"AllowOrigins": ["*"]}}`
		full    = `{"CorsConfiguration": {"AllowCredentials": true, "AllowHeaders": ["h"], "AllowMethods": ["GET"], "AllowOrigins": ["o"], "ExposeHeaders": ["e"], "MaxAge": 5}}`
	)
	cleared := []string{`{"allowCredentials":false,"allowHeaders":[],"allowMethods":[],"allowOrigins":["*"],"exposeHeaders":[],"maxAge":0}`}
	deleted, configuration := []string{"DeleteCorsConfiguration"}, []string{"corsConfiguration"}
	runExchanges(t, map[string]exchange{
		"members":                 {typ: typ, before: full, after: origins, has: cleared, lacks: deleted},
		"members, in a rollback":  {typ: typ, before: full, after: origins, rollback: true, has: cleared, lacks: deleted},
		"the origins":             {typ: typ, before: origins, after: `{"CorsConfiguration": {"MaxAge": 5}}`, has: []string{`{"allowOrigins":[],"maxAge":5}`}},
		"members never declared":  {typ: typ, before: `{"CorsConfiguration": {"AllowOrigins": ["o"]}}`, after: origins, has: []string{`{"allowOrigins":["*"]}`}},
		"the block":               {typ: typ, before: full, after: `{}`, has: deleted, lacks: configuration},
		"the block in a rollback": {typ: typ, before: full, after: `{}`, rollback: true, has: deleted, lacks: configuration},
	})
}

// UpdateStage ignores an empty description (go-to-k/cdkd#1160).
func TestHTTPAPIStageKeepsItsRemovedDescription(t *testing.T) {
	runExchanges(t, map[string]exchange{"a removal": {
		typ: "ApiGatewayV2::Stage", before: `{"ApiId": "a", "StageName": "s", "Description": "d"}`, after: `{"ApiId": "a", "StageName": "s"}`,
		has: []string{"unchanged in AWS: Description"}, lacks: []string{"UpdateStage"},
	}})
}

// distributionWith returns a distribution's properties, with further members of its configuration
// and of both its cache behaviors.
func distributionWith(config, behavior string) string {
	return fmt.Sprintf(`{"DistributionConfig": {%s "Enabled": true, "Origins": [{"Id": "o", "DomainName": "d", "S3OriginConfig": {}}],
		"DefaultCacheBehavior": {%[2]s "TargetOriginId": "o", "ViewerProtocolPolicy": "allow-all"},
		"CacheBehaviors": [{%[2]s "PathPattern": "/p", "TargetOriginId": "o", "ViewerProtocolPolicy": "allow-all"}]}}`, config, behavior)
}

// distributionRequests creates or updates a distribution whose live configuration has the given
// members, and returns the requests.
func distributionRequests(t *testing.T, before, after, live string) (sent string) {
	script := responses{
		"CreateDistributionWithTags": {"<Distribution><Id>D</Id><DomainName>d</DomainName></Distribution>"},
		"GetDistribution":            {"<Distribution><Id>D</Id><DomainName>d</DomainName></Distribution>"},
		"GetDistributionConfig":      {"<DistributionConfig><CallerReference>c</CallerReference>" + live + "</DistributionConfig>"},
		"UpdateDistribution":         {"<Distribution/>"},
	}
	withFakeAWS(t, script, func(f *fakeAWS) {
		if err := f.apply("AWS::CloudFront::Distribution", "D", before, after); err != nil {
			f.t.Error(err)
		}
		sent = joined(f.sent)
	})
	return sent
}

func TestCachePolicyReplacesForwardedValuesInEveryBehavior(t *testing.T) {
	const legacy = `"ForwardedValues": {"QueryString": true}, "MinTTL": 1, "DefaultTTL": 2, "MaxTTL": 3,`
	for name, c := range map[string]struct {
		before, policy string
		want           int
	}{
		"create":          {policy: `"CachePolicyId": "p",`},
		"update":          {before: distributionWith("", legacy), policy: `"CachePolicyId": "p",`},
		"no policy":       {want: 2},
		"an empty policy": {policy: `"CachePolicyId": "",`, want: 2},
	} {
		sent := distributionRequests(t, c.before, distributionWith("", c.policy+legacy), "")
		for _, member := range []string{"<ForwardedValues>", "<MinTTL>", "<DefaultTTL>", "<MaxTTL>"} {
			if got := strings.Count(sent, member); got != c.want {
				t.Errorf("%s: %s is sent %d times, want %d", name, member, got, c.want)
			}
		}
	}
}

func TestUndeclaredIPv6IsOnInANewDistributionAndUnchangedByAnUpdate(t *testing.T) {
	const on, off = "<IsIPV6Enabled>true</IsIPV6Enabled>", "<IsIPV6Enabled>false</IsIPV6Enabled>"
	undeclared, commented := distributionWith("", ""), distributionWith(`"Comment": "c",`, "")
	enabled, disabled := distributionWith(`"IPV6Enabled": true,`, ""), distributionWith(`"IPV6Enabled": false,`, "")
	for name, c := range map[string]struct{ before, after, live, want string }{
		"create":                          {after: undeclared, want: on},
		"create without IPv6":             {after: disabled, want: off},
		"another edit leaves it off":      {undeclared, commented, off, off},
		"another edit leaves it on":       {undeclared, commented, on, on},
		"declaring it turns it on":        {undeclared, enabled, off, on},
		"declaring it turns it off":       {undeclared, disabled, on, off},
		"undoing the declaration ends it": {enabled, undeclared, on, off},
	} {
		if sent := distributionRequests(t, c.before, c.after, c.live); !strings.Contains(sent, c.want) {
			t.Errorf("%s: want %s in\n%s", name, c.want, sent)
		}
	}
	sent := distributionRequests(t, "", distributionWith(`"ConnectionMode": "tenant-only",`, ""), "")
	if strings.Contains(sent, "IPV6") {
		t.Errorf("a multi-tenant distribution rejects the setting:\n%s", sent)
	}
}

func TestUserPoolLosesItsDroppedTags(t *testing.T) {
	const typ, two = "Cognito::UserPool", `{"UserPoolTags": {"a": "1", "b": "2"}}`
	untagged := []string{`{"ResourceArn":"arn:aws:cognito-idp:eu-west-1:123456789012:userpool/res","TagKeys":["a","b"]}`}
	untag := []string{"UntagResource"}
	runExchanges(t, map[string]exchange{
		"the property is removed": {typ: typ, before: two, after: `{}`, calls: "DescribeUserPool UpdateUserPool UntagResource", has: untagged},
		"the map is empty":        {typ: typ, before: two, after: `{"UserPoolTags": {}}`, has: untagged},
		"a rollback":              {typ: typ, before: two, after: `{}`, rollback: true, has: untagged},
		"a tag remains":           {typ: typ, before: two, after: `{"UserPoolTags": {"a": "1"}}`, has: []string{`"TagKeys":["b"]`}},
		"a value changes":         {typ: typ, before: two, after: `{"UserPoolTags": {"a": "1", "b": "3"}}`, lacks: untag},
		"there were no tags":      {typ: typ, before: `{}`, after: `{"SmsAuthenticationMessage": "m"}`, lacks: untag},
		"AWS's own tags stay":     {typ: typ, before: `{"UserPoolTags": {"aws:cloudformation:stack-name": "s"}}`, after: `{}`, lacks: untag},
		"the role may not untag": {
			typ: typ, before: two, after: `{}`, responses: responses{"UntagResource": {"!AccessDeniedException: no"}},
			err: "UntagResource",
		},
		"a tag remains, and the role may not untag": {
			typ: typ, before: two, after: `{"UserPoolTags": {"a": "1"}}`, responses: responses{"UntagResource": {"!AccessDeniedException: no"}},
		},
	})
}

const (
	deployingWhileUpdating = "BadRequestException: You cannot deploy a RestApi while the apiStatus is UPDATING or FAILED."
	apiUpdating            = `{"apiStatus": "UPDATING"}`
)

func TestRestAPIThatIsStillUpdatingIsAwaited(t *testing.T) {
	const deployment = `{"RestApiId": "a"}`
	refusedOnce := func() []string { return failing(1, deployingWhileUpdating, `{"id": "d"}`) }
	update := func(refusal, calls, err string) apiCase {
		return apiCase{
			typ: "ApiGateway::RestApi", old: `{"Name": "a"}`, new: `{"Name": "b"}`, calls: calls, err: err,
			responses: responses{"UpdateRestApi": failing(20, "BadRequestException: "+refusal, "{}")},
		}
	}
	runAPICases(t, map[string]apiCase{
		"another update":     update("There is already an update in progress.", "UpdateRestApi GetRestApi", ""),
		"an endpoint change": update("the previous endpoint type update is still in progress", "UpdateRestApi GetRestApi", ""),
		"an invalid update":  update("Invalid patch path", "UpdateRestApi", "Invalid patch path"),
		"a deployment": {
			typ: "ApiGateway::Deployment", new: deployment, calls: "CreateDeployment GetRestApi CreateDeployment",
			responses: responses{"CreateDeployment": refusedOnce(), "GetRestApi": {apiUpdating, `{"apiStatus": "PENDING"}`, `{"apiStatus": "AVAILABLE"}`}},
		},
		"a deployment that is accepted reads nothing": {
			typ: "ApiGateway::Deployment", new: deployment, calls: "CreateDeployment", responses: responses{"CreateDeployment": {`{"id": "d"}`}},
		},
		"a role that may not read the API": {
			typ: "ApiGateway::Deployment", new: deployment, calls: "CreateDeployment GetRestApi", err: "apiStatus is UPDATING or FAILED",
			responses: responses{"CreateDeployment": refusedOnce(), "GetRestApi": {"!AccessDeniedException: no"}},
		},
	})
}

func TestFailedRestAPIFailsItsDeploymentAtOnce(t *testing.T) {
	script := responses{"CreateDeployment": {"!" + deployingWhileUpdating}, "GetRestApi": {`{"apiStatus": "FAILED", "apiStatusMessage": "the reason"}`}}
	withFakeAWS(t, script, func(f *fakeAWS) {
		start := time.Now()
		err := f.apply("AWS::ApiGateway::Deployment", "", "", `{"RestApiId": "a"}`)
		if took := time.Since(start); !strings.Contains(fmt.Sprint(err), "it became FAILED: the reason") || took > time.Second {
			f.t.Errorf("got %v after %s", err, took)
		}
	})
}

func TestCancelledWaitForARestAPILeavesNoDeploymentInDoubt(t *testing.T) {
	withFakeAWS(t, responses{"CreateDeployment": {"!" + deployingWhileUpdating}, "GetRestApi": {apiUpdating}}, func(f *fakeAWS) {
		draining := make(chan struct{})
		close(draining)
		_, err := createRestDeployment(f.t.Context(), &provider.Request{Session: f.session, Properties: object(f.t, `{"RestApiId": "a"}`), Draining: draining})
		if _, interrupted := errors.AsType[*retry.InterruptedError](err); !interrupted || provider.Ambiguous(err) {
			f.t.Errorf("got %v, want an interrupted retry", err)
		}
	})
}

// A restoreCase lists parameters that the restore call must send, and those that only the modify
// call after it may send.
type restoreCase struct {
	properties       string
	restored, modify []string
}

func (c restoreCase) run(t *testing.T, kind, source string) {
	database := fmt.Sprintf("<%[1]s><%[1]sIdentifier>res</%[1]sIdentifier><Status>available</Status><DBInstanceStatus>available</DBInstanceStatus></%[1]s>", kind)
	script := responses{"Describe" + kind + "s": {fmt.Sprintf("<%[1]ss>%[2]s</%[1]ss>", kind, database)}}
	for _, call := range []string{"FromSnapshot", "FromDBSnapshot", "ToPointInTime"} {
		script["Restore"+kind+call] = []string{database}
	}
	withFakeAWS(t, script, func(f *fakeAWS) {
		if err := f.apply("AWS::RDS::"+kind, "", "", "{"+source+","+c.properties+"}"); err != nil {
			f.t.Fatal(err)
		}
		restore, later := joined(f.sent[:1]), joined(f.sent[1:])
		for _, parameter := range c.restored {
			if !strings.Contains(restore, parameter) {
				f.t.Errorf("want %s in %s", parameter, restore)
			}
		}
		for _, parameter := range c.modify {
			if strings.Contains(restore, parameter) || !strings.Contains(later, parameter) {
				f.t.Errorf("want %s only after the restore:\n%s", parameter, joined(f.sent))
			}
		}
		if c.modify == nil && strings.Contains(later, "Modify") {
			f.t.Errorf("want no modify call:\n%s", later)
		}
	})
}

func TestAuroraIsMonitoredAfterItsRestoreUnlessItIsLimitless(t *testing.T) {
	const monitoring = `"PerformanceInsightsEnabled": true, "PerformanceInsightsKmsKeyId": "k", "PerformanceInsightsRetentionPeriod": 31, "MonitoringInterval": 60, "MonitoringRoleArn": "r"`
	all := []string{"EnablePerformanceInsights=true", "PerformanceInsightsKMSKeyId=k", "PerformanceInsightsRetentionPeriod=31", "MonitoringInterval=60", "MonitoringRoleArn=r"}
	for name, c := range map[string]restoreCase{
		"Aurora":               {properties: `"Engine": "aurora-postgresql", ` + monitoring, modify: all},
		"unmonitored Aurora":   {properties: `"Engine": "aurora-mysql"`},
		"Limitless by type":    {properties: `"Engine": "aurora-postgresql", "ClusterScalabilityType": "limitless", ` + monitoring, restored: all},
		"Limitless by version": {properties: `"Engine": "aurora-postgresql", "EngineVersion": "16.6-limitless", ` + monitoring, restored: all},
		"a Multi-AZ cluster":   {properties: `"Engine": "postgres", ` + monitoring, restored: all},
	} {
		t.Run(name+" from a snapshot", func(t *testing.T) { c.run(t, "DBCluster", `"SnapshotIdentifier": "s"`) })
		if strings.Contains(c.properties, "EngineVersion") {
			c.modify = []string{"EngineVersion=16.6-limitless"} // this restore call has no version
		}
		t.Run(name+" to a point in time", func(t *testing.T) { c.run(t, "DBCluster", `"SourceDBClusterIdentifier": "c"`) })
	}
}

func TestRestoredInstanceGetsOnlyTheSettingsThatItsEngineAccepts(t *testing.T) {
	const (
		password = `"ManageMasterUserPassword": true, "MasterUserSecret": {"KmsKeyId": "k"}`
		storage  = `"AllocatedStorage": "400", "StorageType": "gp3", "Iops": 3000, "StorageThroughput": 125`
	)
	managed := []string{"ManageMasterUserPassword=true", "MasterUserSecretKmsKeyId=k"}
	sized := []string{"AllocatedStorage=400", "StorageType=gp3", "Iops=3000", "StorageThroughput=125"}
	for name, c := range map[string]restoreCase{
		"PostgreSQL's password": {properties: `"Engine": "postgres", ` + password + "," + storage, restored: sized, modify: managed},
		"Oracle's password":     {properties: `"Engine": "oracle-ee", ` + password, restored: managed},
		"SQL Server's storage":  {properties: `"Engine": "sqlserver-se", ` + storage, modify: sized},
		"MySQL's storage":       {properties: `"Engine": "mysql", ` + storage, restored: sized},
	} {
		t.Run(name+" from a snapshot", func(t *testing.T) { c.run(t, "DBInstance", `"DBSnapshotIdentifier": "s"`) })
		t.Run(name+" to a point in time", func(t *testing.T) {
			c.run(t, "DBInstance", `"SourceDBInstanceIdentifier": "i", "UseLatestRestorableTime": true`)
		})
	}
}
