package commands_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/apigateway"
	"github.com/aws/aws-sdk-go-v2/service/lambda"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/sandbox"
	"github.com/org/cdkd-action/internal/sandbox/strict"
)

const (
	// hashedCapture is a logical ID as the CDK gives it to a deployment or a version.
	hashedCapture = "Snapshot0123456789abcdef0123456789abcdef"
	hashedSibling = "Siblingffffffffffffffffffffffffffffffff"
	capturedHash  = "cdkd-action:captured"

	hostURL = `{"Fn::Sub": "https://${Host}.example.com"}`
)

// A captureApp is a stack with the parameters Host, which is "old" at first, and Token, which is NoEcho.
type captureApp struct {
	*enginetest.Stack
	options engine.DeployOptions
	outputs string
}

func newCaptureApp(t *testing.T) *captureApp {
	t.Parallel()
	a := &captureApp{Stack: enginetest.StartStackOn(t, sandbox.Options{Upstream: sandbox.Moto, Strict: true}, "{}")}
	a.AddFault(sandbox.Fault{Service: "ssm", Mentions: "BOOM", Code: "ValidationException", Optional: true})
	a.options.Parameters = map[string]string{"Host": "old"}
	return a
}

func (a *captureApp) declare(resources ...string) {
	a.Write("Slow.template.json", `{"Parameters": {"Host": {"Type": "String"}, "Token": {"Type": "String", "NoEcho": true, "Default": "default-token"}},
		"Conditions": {"IsOld": {"Fn::Equals": [{"Ref": "Host"}, "old"]}}, "Outputs": {`+a.outputs+`}, "Resources": {`+strings.Join(resources, ",")+`}}`)
}

func (a *captureApp) setHost(host string) { a.options.Parameters["Host"] = host }

func (a *captureApp) deploy(want result.Outcome) *result.Stack {
	a.T.Helper()
	a.Settle()
	a.ClearLog()
	st := a.Process().DeployWith(a.options)
	a.Want(st, want)
	return st
}

func (a *captureApp) plan() *plan.Plan {
	opt := a.options
	opt.DryRun = true
	return a.Process().DeployWith(opt).Plan
}

func (a *captureApp) wantPlanned(want plan.Action) {
	a.T.Helper()
	if got := a.plan().Change(hashedCapture).Action; got != want {
		a.T.Errorf("the capture's action is %s, want %s", got, want)
	}
}

func (a *captureApp) wantAtRest() {
	a.T.Helper()
	if a.plan().Changed() || strings.Contains(a.Object(enginetest.SlowKey+"state.json"), capturedHash) {
		a.T.Errorf("want no planned change and no stored hash\n%s", &a.Output)
	}
}

func (a *captureApp) served() strict.Capture {
	a.T.Helper()
	s, ok := a.Served(*a.IDOf("Api"), "prod")
	if !ok {
		a.T.Fatalf("the stage serves nothing\n%s", &a.Output)
	}
	return s
}

func (a *captureApp) wantServed(text string) {
	a.T.Helper()
	if got := fmt.Sprint(a.served()); !strings.Contains(got, text) {
		a.T.Errorf("the stage serves %s, want %s\n%s", got, text, &a.Output)
	}
}

func (a *captureApp) wantDeployments(n int) {
	a.T.Helper()
	out := enginetest.Must(apigateway.NewFromConfig(a.LenientConfig()).GetDeployments(a.T.Context(), &apigateway.GetDeploymentsInput{RestApiId: a.IDOf("Api")}))
	if len(out.Items) != n {
		a.T.Errorf("the API has %d deployments, want %d\n%s", len(out.Items), n, &a.Output)
	}
}

// liveVariables returns the environment of the version that the alias points to.
func (a *captureApp) liveVariables() map[string]string {
	ctx, c := a.T.Context(), lambda.NewFromConfig(a.LenientConfig())
	alias := enginetest.Must(c.GetAlias(ctx, &lambda.GetAliasInput{FunctionName: a.IDOf("Fn"), Name: new("live")}))
	return enginetest.Must(c.GetFunction(ctx, &lambda.GetFunctionInput{FunctionName: a.IDOf("Fn"), Qualifier: alias.FunctionVersion})).Configuration.Environment.Variables
}

func apiWithMethod(apiProperties, uri string) string {
	return declareAWS("Api", "ApiGateway::RestApi", `"Name": "api"`+apiProperties) + "," +
		declareAWS("Get", "ApiGateway::Method", `"RestApiId": {"Ref": "Api"}, "ResourceId": {"Fn::GetAtt": ["Api", "RootResourceId"]},
			"HttpMethod": "GET", "AuthorizationType": "NONE", "Integration": {"Type": "HTTP_PROXY", "IntegrationHttpMethod": "GET", "Uri": `+uri+`}`)
}

func apiDeployment(id, attributes string) string {
	return fmt.Sprintf(`%q: {"Type": "AWS::ApiGateway::Deployment", "DependsOn": ["Get"], %s "Properties": {"RestApiId": {"Ref": "Api"}}}`, id, attributes)
}

func stagedDeployment(id, attributes string) string {
	return apiDeployment(id, attributes) + "," +
		declareAWS("Stage", "ApiGateway::Stage", `"RestApiId": {"Ref": "Api"}, "StageName": "prod", "DeploymentId": {"Ref": "`+id+`"}`)
}

func functionWith(properties string) string {
	return declareAWS("Role", "IAM::Role", trustLambda) + "," + declareAWS("Fn", "Lambda::Function",
		`"Role": {"Fn::GetAtt": ["Role", "Arn"]}, "Runtime": "python3.13", "Handler": "index.h", "Code": {"ZipFile": "x"}, `+properties)
}

func aliasedFunction(variables string) string {
	return functionWith(`"Environment": {"Variables": {`+variables+`}}`) + "," + declareAWS(hashedCapture, "Lambda::Version", `"FunctionName": {"Ref": "Fn"}`) + "," +
		declareAWS("Live", "Lambda::Alias", `"Name": "live", "FunctionName": {"Ref": "Fn"}, "FunctionVersion": {"Fn::GetAtt": ["`+hashedCapture+`", "Version"]}`)
}

func failingAfter(id string) string { return strings.TrimPrefix(enginetest.FailingResource(id), ",") }

func TestCaptureOfAPIFollowsAParameter(t *testing.T) {
	policy := func(network string) string {
		return `, "Policy": {"Statement": [{"Effect": "Allow", "Principal": "*", "Action": "execute-api:Invoke", "Resource": "*",
			"Condition": {"IpAddress": {"aws:SourceIp": [` + network + `]}}}]}`
	}
	const fixedURL = `"https://example.com"`
	for name, tt := range map[string]struct{ api, want string }{
		"in an integration":             {apiWithMethod("", hostURL), "https://new.example.com"},
		"in the policy":                 {apiWithMethod(policy(`{"Fn::Sub": "${Host}/24"}`), fixedURL), "new/24"},
		"in a condition between values": {apiWithMethod(policy(`{"Fn::If": ["IsOld", "0.0.0.0/0", "192.0.2.0/24"]}`), fixedURL), "192.0.2.0/24"},
	} {
		t.Run(name, func(t *testing.T) {
			a := newCaptureApp(t)
			a.declare(tt.api, stagedDeployment(hashedCapture, ""))
			a.deploy(result.Success)
			a.wantAtRest()
			a.setHost("new")
			a.wantPlanned(plan.Replace)
			a.deploy(result.Success)
			a.wantServed(tt.want)
			a.wantDeployments(1)
			a.wantAtRest()
		})
	}
}

func TestCaptureOfAPILeavesAReplacedFunctionBeforeItsDeletion(t *testing.T) {
	a := newCaptureApp(t)
	a.declare(functionWith(`"FunctionName": "first"`), stagedDeployment(hashedCapture, ""),
		apiWithMethod("", `{"Fn::Join": ["", ["https://example.com/", {"Fn::GetAtt": ["Fn", "Arn"]}]]}`))
	a.deploy(result.Success)
	a.Edit(`"first"`, `"second"`)
	cause := plan.CapturedValue{LogicalID: "Get", Property: "Integration", Source: plan.Reference{LogicalID: "Fn", Attribute: "Arn"}, Unknown: true}
	if c := a.plan().Change(hashedCapture); c.Action != plan.MayReplace || !slices.Equal(c.Renewal.Values, []plan.CapturedValue{cause}) {
		t.Errorf("got %s for %+v, want a possible replacement for the function's ARN", c.Action, c.Renewal)
	}
	a.deploy(result.Success)
	a.wantServed("function:second")
	switched := false
	for _, r := range a.Log() {
		switched = switched || r.Action == "UpdateStage"
		if r.Action == "DeleteFunction" && !switched {
			t.Error("the function was deleted while the stage called it")
		}
	}
	a.wantAtRest()
}

func TestCaptureStaysIfAnUnknownValueTurnsOutTheSame(t *testing.T) {
	a := newCaptureApp(t)
	a.declare(declareAWS("Topic", "SNS::Topic", `"TopicName": {"Ref": "Host"}`), stagedDeployment(hashedCapture, ""),
		apiWithMethod("", `{"Fn::Join": ["", ["https://example.com/", {"Fn::Select": [3, {"Fn::Split": [":", {"Ref": "Topic"}]}]}]]}`))
	a.deploy(result.Success)
	a.setHost("new")
	a.wantPlanned(plan.MayReplace)
	if a.deploy(result.Success); a.CountRequests("CreateDeployment") > 0 {
		t.Error("want no new deployment")
	}
	a.wantAtRest()
}

func TestCaptureIsLeftAlone(t *testing.T) {
	api, staged := apiWithMethod("", hostURL), stagedDeployment(hashedCapture, "")
	for name, tt := range map[string]struct {
		app, added, outputs string
		edit                [2]string // made instead of a new Host
	}{
		"without a hash in its logical ID": {app: api + "," + stagedDeployment("Pinned0123ABCD", "")},
		"beside a hashed deployment":       {app: api + "," + staged + "," + apiDeployment(hashedSibling, "")},
		"beside a new deployment":          {app: api + "," + staged, added: "," + apiDeployment("Next", "")},
		"if it is exported":                {app: api + "," + staged, outputs: `"Id": {"Value": {"Ref": "` + hashedCapture + `"}, "Export": {"Name": "id"}}`},
		"after a literal edit":             {app: api + "," + staged, edit: [2]string{`"IntegrationHttpMethod": "GET"`, `"IntegrationHttpMethod": "PUT"`}},
		"after a new description":          {app: apiWithMethod(`, "Description": {"Ref": "Host"}`, `"https://example.com"`) + "," + staged},
	} {
		t.Run(name, func(t *testing.T) {
			a := newCaptureApp(t)
			a.outputs = tt.outputs
			a.declare(tt.app)
			a.deploy(result.Success)
			if tt.edit[0] != "" {
				a.Edit(tt.edit[0], tt.edit[1])
			} else {
				a.setHost("new")
				a.declare(tt.app + tt.added)
			}
			before := fmt.Sprint(a.served())
			if a.deploy(result.Success); a.CountRequests("UpdateStage")+a.CountRequests("DeleteDeployment") > 0 {
				t.Errorf("want the stage and its deployment unchanged\n%s", &a.Output)
			}
			a.wantServed(before)
			a.wantAtRest()
		})
	}
}

func TestCaptureOfANestedStackFollowsUnlessItsParentExportsIt(t *testing.T) {
	for export, want := range map[string]int{"": 1, `, "Export": {"Name": "id"}`: 0} {
		t.Run(fmt.Sprint(want, " new deployments"), func(t *testing.T) {
			a := newCaptureApp(t)
			a.Write("nested.json", `{"Parameters": {"Host": {"Type": "String"}}, "Outputs": {"Id": {"Value": {"Ref": "`+hashedCapture+`"}}},
				"Resources": {`+apiWithMethod("", hostURL)+","+stagedDeployment(hashedCapture, "")+`}}`)
			a.outputs = `"Id": {"Value": {"Fn::GetAtt": ["N", "Outputs.Id"]}` + export + `}`
			a.declare(`"N": {"Type": "AWS::CloudFormation::Stack", "Metadata": {"aws:asset:path": "nested.json"},
				"Properties": {"TemplateURL": "https://example.com/nested.json", "Parameters": {"Host": {"Ref": "Host"}}}}`)
			a.deploy(result.Success)
			a.setHost("new")
			if a.deploy(result.Success); a.CountRequests("UpdateStage") != want {
				t.Errorf("want %d calls of UpdateStage\n%s", want, &a.Output)
			}
			a.wantAtRest()
		})
	}
}

// The CDK's retainDeployments sets no UpdateReplacePolicy.
func TestCaptureIsRetainedByItsDeletionPolicy(t *testing.T) {
	a := newCaptureApp(t)
	a.declare(apiWithMethod("", hostURL), stagedDeployment(hashedCapture, `"DeletionPolicy": "Retain",`))
	a.deploy(result.Success)
	a.setHost("new")
	a.deploy(result.Success)
	a.wantServed("new.example.com")
	a.wantDeployments(2)
	a.wantAtRest()
}

func TestCaptureThatNamesItsStageMovesIt(t *testing.T) {
	a := newCaptureApp(t)
	app := apiWithMethod("", hostURL) + "," + strings.Replace(apiDeployment(hashedCapture, ""), `"RestApiId"`, `"StageName": "prod", "RestApiId"`, 1)
	a.declare(app)
	a.deploy(result.Success)
	a.setHost("new")
	a.declare(app, failingAfter(hashedCapture))
	a.deploy(result.Failed)
	a.wantServed("old.example.com")
	a.declare(app)
	a.deploy(result.Success)
	a.wantServed("new.example.com")
	a.wantDeployments(1)
}

func TestCaptureAfterAnUnfinishedRenewal(t *testing.T) {
	app := apiWithMethod("", hostURL) + "," + stagedDeployment(hashedCapture, "")
	stops := map[string]func(*captureApp){
		"a failure before the deployment": func(a *captureApp) {
			defer a.RemoveFault(a.AddFault(sandbox.Fault{Action: "CreateDeployment", Status: 400, Code: "BadRequestException"}))
			a.options.NoRollback = true
			a.deploy(result.Failed)
		},
		"a failure after the switch": func(a *captureApp) {
			a.declare(app, failingAfter("Stage"))
			a.options.NoRollback = true
			a.deploy(result.Failed)
		},
		"a rollback": func(a *captureApp) {
			a.declare(app, failingAfter("Stage"))
			if !a.deploy(result.Failed).RolledBack {
				a.T.Errorf("want a complete rollback\n%s", &a.Output)
			}
			a.wantServed("old.example.com")
			a.wantDeployments(1)
		},
		"a cancel": func(a *captureApp) {
			a.CancelAt("CreateDeployment", func(p *enginetest.Process) *result.Stack { return p.DeployWith(a.options) })
		},
		"a kill": func(a *captureApp) {
			a.KillAfter("CreateDeployment", func() *result.Stack { return a.Process().DeployWith(a.options) })
		},
	}
	for name, stop := range stops {
		for _, next := range []string{"old", "new", "third"} {
			t.Run(name+", then the "+next+" value", func(t *testing.T) {
				a := newCaptureApp(t)
				a.declare(app)
				a.deploy(result.Success)
				a.setHost("new")
				stop(a)
				a.setHost(next)
				a.declare(app)
				if name == "a rollback" && next == "old" {
					a.deploy(result.NoChange)
				} else {
					a.deploy(result.Success)
				}
				a.wantServed(next + ".example.com")
				a.wantAtRest()
			})
		}
	}
}

func TestCaptureOfFunctionLeavesAReplacedTopic(t *testing.T) {
	a := newCaptureApp(t)
	a.options.Parameters["Token"] = "first-secret-value"
	a.declare(declareAWS("Topic", "SNS::Topic", `"TopicName": {"Ref": "Host"}`), aliasedFunction(`"TOPIC": {"Ref": "Topic"}, "TOKEN": {"Ref": "Token"}`))
	a.deploy(result.Success)
	a.setHost("new")
	a.wantPlanned(plan.MayReplace)
	if warnings := fmt.Sprint(a.deploy(result.Success).Warnings); strings.Contains(warnings, "do not reach") {
		t.Errorf("got the warnings %s", warnings)
	}
	if got := a.liveVariables()["TOPIC"]; got != *a.IDOf("Topic") {
		t.Errorf("the alias uses %s, want the new topic", got)
	}
	delete(a.options.Parameters, "Token") // a secret that is passed counts as changed
	a.wantAtRest()
}

func TestCaptureIgnoresSecrets(t *testing.T) {
	a := newCaptureApp(t)
	a.declare(aliasedFunction(`"HOST": {"Ref": "Host"}, "TOKEN": {"Ref": "Token"}`))
	for _, token := range []string{"first-secret-value", "second-secret-value"} {
		a.options.Parameters["Token"] = token
		a.deploy(result.Success)
	}
	if a.CountRequests("PublishVersion") > 0 {
		t.Error("want no new version")
	}
	delete(a.options.Parameters, "Token")
	a.wantPlanned(plan.NoChange)
}

// storePlaintext puts a token into the function's state, as a tool would that does not mask it.
func (a *captureApp) storePlaintext(token string) {
	record := a.SavedState()
	row := record.Row("Fn")
	row.Properties.Set("Environment", value.NewObject("Variables", value.NewObject("HOST", "old", "TOKEN", token)))
	row.NoEchoLeaves, row.Sources = nil, nil
	a.S3.PutObject(enginetest.Bucket, enginetest.SlowKey+"state.json", enginetest.Must(record.Marshal()))
}

// failRenewal returns the hash that a deploy with a new Host stores before it fails.
func (a *captureApp) failRenewal() string {
	a.T.Helper()
	defer a.RemoveFault(a.AddFault(sandbox.Fault{Action: "UpdateFunctionConfiguration", Status: 400, Code: "InvalidParameterValueException"}))
	a.setHost("new")
	a.options.NoRollback = true
	a.deploy(result.Failed)
	hash := a.SavedState().Row(hashedCapture).Attributes.String(capturedHash)
	if hash == "" {
		a.T.Fatal("no hash is stored")
	}
	return hash
}

// If the hash is the same for two secrets, it cannot confirm a guess.
func TestCaptureHashDoesNotDependOnASecret(t *testing.T) {
	a := newCaptureApp(t)
	a.declare(aliasedFunction(`"HOST": {"Ref": "Host"}, "TOKEN": {"Ref": "Token"}`))
	hashes := map[string]bool{}
	for i, token := range []string{"first-secret-value", "second-secret-value", "third-secret-value"} {
		a.setHost("old")
		a.options.Parameters["Token"] = token
		a.deploy(result.Success)
		if i == 2 {
			a.storePlaintext(token)
		}
		hashes[a.failRenewal()] = true
	}
	if len(hashes) != 1 {
		t.Errorf("got the hashes %v, want one", hashes)
	}
}

func TestCaptureHashIsScrubbedWithAValueThatBecomesSecret(t *testing.T) {
	a := newCaptureApp(t)
	a.options.Parameters["Token"] = "first-secret-value"
	a.declare(aliasedFunction(`"HOST": {"Ref": "Host"}, "TOKEN": {"Ref": "Token"}`))
	a.Edit(`"NoEcho": true`, `"NoEcho": false`)
	a.deploy(result.Success)
	hash := a.failRenewal()
	a.Edit(`"NoEcho": false`, `"NoEcho": true`)
	opt := engine.ScrubOptions{Selection: enginetest.DeployAll(t, a.Dir).Selection, Parameters: a.options.Parameters}
	if done := enginetest.Must(a.Process().Engine.Scrub(t.Context(), opt)); done[0].Err != nil {
		t.Fatal(done[0].Err)
	}
	for _, o := range a.S3.Objects(enginetest.Bucket) {
		if strings.Contains(a.Object(o.Key), hash) {
			t.Errorf("%s still has the hash", o.Key)
		}
	}
	a.deploy(result.Success)
	if got := a.liveVariables()["HOST"]; got != "new" {
		t.Errorf("the alias uses %s, want new", got)
	}
}
