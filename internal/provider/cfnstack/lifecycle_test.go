package cfnstack_test

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/ssm"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/assembly"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/engine/secret"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/retry"
	"github.com/org/cdkd-action/internal/sandbox"
	"github.com/org/cdkd-action/signals"
)

// An app is one stack in a sandbox.
type app struct {
	*testing.T
	ctx     context.Context
	aws     *sandbox.Sandbox
	options engine.DeployOptions
	header  string // template sections before Resources
	// cancelAt cancels the next run when it waits for a stack with this status.
	cancelAt string
}

func newApp(t *testing.T) *app {
	aws, err := sandbox.StartFor(t, sandbox.Options{Strict: true})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { aws.Close() })
	aws.S3.AddBucket("state", "us-east-1", "")
	a := &app{T: t, ctx: retry.Faster(t.Context(), 100), aws: aws, options: engine.DeployOptions{
		Selection: engine.Selection{Assembly: t.TempDir(), Selection: assembly.Selection{All: true}}, ResourceTimeout: time.Minute,
	}}
	a.write("manifest.json", `{"version": "48.0.0", "artifacts": {"App": {"type": "aws:cloudformation:stack", "properties": {"templateFile": "App.json"}}}}`)
	return a
}

func (a *app) write(name, text string) {
	if err := os.WriteFile(filepath.Join(a.options.Assembly, name), []byte(text), 0o600); err != nil {
		a.Fatal(err)
	}
}

func (a *app) engine() *engine.Engine {
	interrupt := make(chan os.Signal)
	window := signals.Open(signals.Options{Signals: interrupt})
	a.Cleanup(window.Close)
	a.aws.ClearLog()
	cancelAt := a.cancelAt
	a.cancelAt = ""
	return engine.New(engine.Config{
		AWS: a.aws.Config(), Bucket: state.Wanted{Input: "state"}, Prefix: state.DefaultPrefix,
		Owner: "test", Version: "test", Window: window, Secrets: secret.NewSet(nil),
		Observe: func(e engine.Event) {
			if cancelAt != "" && e.Kind == engine.ResourceStatus && strings.Contains(e.Text, cancelAt) {
				interrupt <- os.Interrupt
				<-window.Draining()
			}
		},
	})
}

// deploy checks the outcome of a deploy, and returns its result as JSON.
func (a *app) deploy(want result.Outcome, resources ...string) string {
	a.Helper()
	a.write("App.json", `{`+a.header+`"Resources": {`+strings.Join(resources, ",")+`}}`)
	run, _ := a.engine().Deploy(a.ctx, a.options)
	return a.check(run, want)
}

func (a *app) destroy(want result.Outcome) string {
	a.Helper()
	run, _ := a.engine().Destroy(a.ctx, engine.DestroyOptions{Selection: a.options.Selection, ResourceTimeout: time.Minute})
	return a.check(run, want)
}

func (a *app) check(run *result.Run, want result.Outcome) string {
	a.Helper()
	text, err := json.Marshal(run)
	if err != nil || run.Outcome != want {
		a.Fatalf("outcome %s, want %s: %v %s", run.Outcome, want, err, text)
	}
	return string(text)
}

func (a *app) contains(text, want string) {
	a.Helper()
	if !strings.Contains(text, want) {
		a.Errorf("want %q in %s", want, text)
	}
}

// wantStacks checks that there is one CloudFormation stack per argument, and that each stack's
// template contains the corresponding argument.
func (a *app) wantStacks(parts ...string) {
	a.Helper()
	stacks := a.aws.CloudFormation.Simulated()
	if len(stacks) != len(parts) {
		a.Fatalf("got stacks %+v, want %q", stacks, parts)
	}
	for i, stack := range stacks {
		a.contains(stack.Body, parts[i])
	}
}

// wantWrites checks the last run's writes to stacks and parameters.
func (a *app) wantWrites(want ...string) {
	a.Helper()
	var got []string
	for _, r := range a.aws.Log() {
		if strings.HasSuffix(r.Action, "Stack") || r.Action == "PutParameter" {
			got = append(got, r.Action)
		}
	}
	if !slices.Equal(got, want) {
		a.Errorf("got writes %v, want %v", got, want)
	}
}

// wantRead checks the value of the SSM parameter /reader, which references the resource under test.
func (a *app) wantRead(want string) {
	a.Helper()
	out, err := ssm.NewFromConfig(a.aws.Config()).GetParameter(a.ctx, &ssm.GetParameterInput{Name: new("/reader")})
	if err != nil {
		a.Fatal(err)
	}
	if got := *out.Parameter.Value; got != want {
		a.Errorf("SSM parameter /reader is %q, want %q", got, want)
	}
}

// mesh returns the template entry of an App Mesh mesh. Changing name replaces it, and changing tag
// updates it in place.
func mesh(name, tag string) string {
	return fmt.Sprintf(`"R": {"Type": "AWS::AppMesh::Mesh", "Properties": {"MeshName": %q, "Tags": [{"Key": "k", "Value": %q}]}}`, name, tag)
}

func reader(expression string) string {
	return `"Reader": {"Type": "AWS::SSM::Parameter", "Properties": {"Name": "/reader", "Type": "String", "Value": ` + expression + `}}`
}

var (
	readsRef  = reader(`{"Ref": "R"}`)
	unrelated = reader(`"text"`)
)

func TestResourceIsCreatedUpdatedReplacedAndDeletedInItsOwnStack(t *testing.T) {
	a := newApp(t)
	a.deploy(result.Success, mesh("one", "v1"), readsRef)
	a.wantRead("resource-1")
	a.deploy(result.NoChange, mesh("one", "v1"), readsRef)
	a.wantWrites()
	a.deploy(result.Success, mesh("one", "v2"), readsRef)
	a.wantWrites("UpdateStack")
	a.wantStacks("v2")
	a.deploy(result.Success, mesh("two", "v2"), readsRef)
	a.wantWrites("CreateStack", "PutParameter", "DeleteStack")
	a.wantRead("resource-2")
	a.wantStacks("two")
	a.destroy(result.Success)
	a.wantStacks()
}

func TestNewGetAttOnUnchangedResourceAddsAStackOutput(t *testing.T) {
	a := newApp(t)
	input := `"R": {"Type": "AWS::MediaLive::Input", "Properties": {"Name": "caméra"}}`
	readsList := reader(`{"Fn::Select": [1, {"Fn::GetAtt": ["R", "Destinations"]}]}`)
	a.deploy(result.Success, input)
	a.options.DryRun = true
	a.deploy(result.Success, input, readsList)
	a.wantWrites()
	a.options.DryRun = false
	a.deploy(result.Success, input, readsList)
	a.wantWrites("UpdateStack", "PutParameter")
	a.wantRead("resource-1-destinations-2")
	a.wantStacks(`cam\u00e9ra`)

	a.header = `"Outputs": {"Arn": {"Value": {"Fn::GetAtt": ["R", "Arn"]}}},`
	a.contains(a.deploy(result.Success, input, readsList), "input/resource-1")
	a.deploy(result.NoChange, input, readsList)
}

func TestCloudFormationFailureReasonIsReported(t *testing.T) {
	a := newApp(t)
	a.aws.CloudFormation.FailNext("CREATE", "bad name")
	a.contains(a.deploy(result.Failed, mesh("one", "v1")), "bad name")
	a.wantStacks()
	a.deploy(result.Success, mesh("one", "v1"))
	for _, reason := range []string{"bad key", "bad value"} {
		a.aws.CloudFormation.FailNext("UPDATE", reason)
		a.contains(a.deploy(result.Failed, mesh("one", "v2")), reason)
	}
	a.aws.CloudFormation.FailNext("UPDATE", "Action denied by stack policy")
	a.contains(a.deploy(result.Failed, mesh("one", "v2")), "list the resource in recreate")
	a.aws.CloudFormation.FailNext("DELETE", "bad moment")
	a.contains(a.destroy(result.Partial), "bad moment")
	a.wantStacks("v1")
	a.destroy(result.Success)
	a.wantStacks()
}

func TestFailedDeployRollsBackCreateUpdateAndReplacement(t *testing.T) {
	for name, changed := range map[string]string{"update": mesh("one", "v2"), "replacement": mesh("two", "v2")} {
		t.Run(name, func(t *testing.T) {
			a := newApp(t)
			a.aws.AddFault(sandbox.Fault{Action: "PutParameter", Code: "ValidationException"})
			a.deploy(result.Failed, mesh("one", "v1"), readsRef)
			a.wantStacks()
			a.deploy(result.Success, mesh("one", "v1"))
			a.deploy(result.Failed, changed, readsRef)
			a.wantStacks("v1")
			a.deploy(result.NoChange, mesh("one", "v1"))
			a.destroy(result.Success)
			a.wantStacks()
		})
	}
}

func TestNextRunFinishesOrDeletesStackOfInterruptedCreate(t *testing.T) {
	interruptions := map[string]func(*app){
		"cancelled": func(a *app) {
			a.cancelAt = "CREATE_IN_PROGRESS"
			a.deploy(result.Cancelled, mesh("one", "v1"))
		},
		"stack status unreadable": func(a *app) {
			defer a.aws.RemoveFault(a.aws.AddFault(sandbox.Fault{Action: "DescribeStacks", Mentions: "cdkd-resource-", Nth: 2, Status: 403, Code: "Forbidden"}))
			a.deploy(result.Failed, mesh("one", "v1"))
		},
	}
	next := map[string]func(*app){
		"same app":    func(a *app) { a.deploy(result.Success, mesh("one", "v1"), readsRef); a.wantStacks("v1") },
		"changed app": func(a *app) { a.deploy(result.Success, mesh("one", "v2")); a.wantStacks("v2") },
		"removed":     func(a *app) { a.deploy(result.Success, unrelated); a.wantStacks() },
		"destroyed":   func(*app) {},
	}
	for how, interrupt := range interruptions {
		for then, proceed := range next {
			for _, failure := range []string{"", "the create fails"} {
				t.Run(how+", "+then+", "+failure, func(t *testing.T) {
					a := newApp(t)
					a.aws.CloudFormation.FailNext("CREATE", failure)
					interrupt(a)
					a.wantStacks("v1")
					proceed(a)
					a.destroy(result.Success)
					a.wantStacks()
				})
			}
		}
	}
}

func TestDeployOfOldTemplateUndoesACancelledChange(t *testing.T) {
	for status, resource := range map[string]string{
		"UPDATE_IN_PROGRESS": mesh("one", "v2"), "CREATE_IN_PROGRESS": mesh("two", "v2"), "DELETE_IN_PROGRESS": unrelated,
	} {
		t.Run(status, func(t *testing.T) {
			a := newApp(t)
			a.deploy(result.Success, mesh("one", "v1"))
			a.cancelAt = status
			a.deploy(result.Cancelled, resource)
			a.deploy(result.Success, mesh("one", "v1"))
			a.wantStacks("v1")
			a.destroy(result.Success)
			a.wantStacks()
		})
	}
}

func TestLostCreateStackResponseCreatesOnlyOneStack(t *testing.T) {
	a := newApp(t)
	a.aws.AddFault(sandbox.Fault{Action: "CreateStack", After: true, Drop: true, Count: 1})
	a.deploy(result.Success, mesh("one", "v1"))
	a.wantStacks("v1")
}

func TestReplacingStatefulResourceNeedsConsent(t *testing.T) {
	domain := func(name, policy string) string {
		return fmt.Sprintf(`"R": {"Type": "AWS::Elasticsearch::Domain", "DeletionPolicy": %q, "UpdateReplacePolicy": %[1]q, "Properties": {"DomainName": %q}}`, policy, name)
	}
	a := newApp(t)
	a.deploy(result.Success, domain("one", "Delete"))
	a.contains(a.deploy(result.Failed, domain("two", "Delete")), "its data would be lost")
	a.wantWrites()
	a.contains(a.deploy(result.Failed, domain("two", "Retain")), "would switch to an empty data store")
	a.wantWrites()
	a.options.LoseData = []string{"App:R"}
	a.deploy(result.Success, domain("two", "Retain"))
	a.destroy(result.Success)
	a.wantStacks("one", "two")
}

func TestSecretsStayOutOfTemplate(t *testing.T) {
	a := newApp(t)
	if _, err := ssm.NewFromConfig(a.aws.Config()).PutParameter(a.ctx, &ssm.PutParameterInput{Name: new("/key"), Type: "SecureString", Value: new("stored-hunter2")}); err != nil {
		t.Fatal(err)
	}
	a.header = `"Parameters": {"P": {"Type": "String", "NoEcho": true}},`
	a.options.Parameters = map[string]string{"P": "given-hunter2"}
	padding := strings.Repeat("x", 5000) // longer than the 4096 bytes that fit in one CloudFormation parameter
	a.deploy(result.Success, `"R": {"Type": "AWS::MediaLive::Input", "Properties": {"Name": "{{resolve:ssm-secure:/key}}", "Sources": [{"Url": {"Fn::Sub": "${P}`+padding+`"}}]}}`)
	stack := a.aws.CloudFormation.Simulated()[0]
	record, _ := a.aws.S3.Object("state", "cdkd/App/us-east-1/state.json")
	if text := stack.Body + string(record.Body); strings.Contains(text, "hunter2") {
		t.Errorf("a secret is in the template or state: %s", text)
	}
	a.contains(stack.Body, `"Secret1":{"Type":"String","NoEcho":true}`)
	var sent string
	for i := range len(stack.Parameters) {
		sent += stack.Parameters[fmt.Sprint("Secret", i+1)]
	}
	a.contains(sent, "stored-hunter2given-hunter2"+padding)
}

func TestTemplateOverTheInlineSizeLimitIsDeployed(t *testing.T) {
	a := newApp(t)
	tag := strings.Repeat("x", 60000)
	a.deploy(result.Success, mesh("one", tag))
	a.wantStacks(tag)
}

func TestTemplateURLStacksAndSAMApplicationsDeployThroughCloudFormation(t *testing.T) {
	for name, c := range map[string]struct{ header, typ, source string }{
		"by URL": {"", "AWS::CloudFormation::Stack", `"TemplateURL": "https://serverlessrepo.s3.amazonaws.com/echo"`},
		"application": {`"Transform": "AWS::Serverless-2016-10-31",`, "AWS::Serverless::Application",
			`"Location": {"ApplicationId": "arn:aws:serverlessrepo:us-east-1:123456789012:applications/echo", "SemanticVersion": "1.0.0"}`},
	} {
		t.Run(name, func(t *testing.T) {
			a := newApp(t)
			a.header = c.header
			a.options.Features.Tags = map[string]string{"CostCenter": "42"}
			a.aws.S3.AddBucket("serverlessrepo", "us-east-1", "")
			a.aws.S3.PutObject("serverlessrepo", "echo", []byte(`{"Outputs": {"Out": {"Value": {"Ref": "In"}}}}`))
			resources := func(in string) string {
				return fmt.Sprintf(`"R": {"Type": %q, "Properties": {%s, "Parameters": {"In": %q}}}, %s`, c.typ, c.source, in, reader(`{"Fn::GetAtt": ["R", "Outputs.Out"]}`))
			}
			a.aws.CloudFormation.FailNext("CREATE", "bad runtime")
			a.contains(a.deploy(result.Failed, resources("v1")), "Inner: bad runtime")
			for _, in := range []string{"v1", "v2"} {
				a.deploy(result.Success, resources(in))
				a.wantRead(in)
				a.contains(fmt.Sprint(a.aws.CloudFormation.Simulated()), "CostCenter")
				a.deploy(result.NoChange, resources(in))
			}
			a.wantStacks(c.typ)
			a.destroy(result.Success)
			a.wantStacks()
		})
	}
}

func TestSwitchingNestedStackFromAssetToTemplateURLIsRejected(t *testing.T) {
	a := newApp(t)
	a.write("Child.json", `{"Resources": {`+mesh("one", "v1")+`}}`)
	const child = `"Child": {"Type": "AWS::CloudFormation::Stack", "Properties": {"TemplateURL": "https://b.s3.amazonaws.com/k"}`
	a.deploy(result.Success, child+`, "Metadata": {"aws:asset:path": "Child.json"}}`)
	a.contains(a.deploy(result.Failed, child+`}`), "its data would be lost")
	a.wantWrites()
}
