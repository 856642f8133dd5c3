package commands_test

import (
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/secretsmanager"
	"github.com/aws/aws-sdk-go-v2/service/ssm"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/assembly"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/sandbox"
)

// Fn::GetStackOutput reads the other account's state file without locking it, through a role that
// is assumed only once. State records the read in crossAccountReads, not in the outputReads field
// that the cdkd CLI uses. An output that is a secret cannot be read from another account.
func TestOutputOfAnotherAccountIsReadThroughAnAssumedRole(t *testing.T) {
	t.Parallel()
	const theirs = "cdkd-state-222222222222"
	_, cloud := enginetest.NewEngine(t)
	_, other := enginetest.NewEngineOn(t, sandbox.Options{AccountID: "222222222222", Upstream: sandbox.Kumo})
	var assumed atomic.Int32
	server := httptest.NewServer(&sandbox.Organization{Caller: cloud, Accounts: []*sandbox.Sandbox{other}, Trusts: func(string) bool {
		assumed.Add(1)
		return true
	}})
	defer server.Close()
	config := enginetest.ConfigOn(t, cloud)
	config.AWS.BaseEndpoint, config.AWS.HTTPClient = &server.URL, server.Client()
	e := engine.New(config)
	other.S3.AddBucket(theirs, "eu-west-1", "")
	r := state.NewRecord("Net", "eu-west-1")
	r.Outputs = value.NewObject("Zone", "z-1", "Name", "net", "Key", "{{resolve:secretsmanager:db}}", "Pin", state.Masked)
	body, err := r.Marshal()
	if err != nil {
		t.Fatal(err)
	}
	other.S3.PutObject(theirs, "cdkd/Net/eu-west-1/state.json", body)
	read := func(output, role string) string {
		return `{"Fn::GetStackOutput": {"StackName": "Net", "Region": "eu-west-1", "OutputName": "` + output + `", "RoleArn": "` + role + `"}}`
	}
	const role = "arn:aws:iam::222222222222:role/reader"
	deploy := func(value string) *result.Stack {
		dir := t.TempDir()
		enginetest.WriteApp(t, dir, map[string]string{"Shop": `"P": {"Type": "AWS::SSM::Parameter", "Properties": {"Name": "/shop/p", "Type": "String", "Value": ` + value + `}}`})
		run, _ := e.Deploy(t.Context(), engine.DeployOptions{
			Selection:       engine.Selection{Assembly: dir, Selection: assembly.Selection{All: true}},
			ResourceTimeout: time.Minute, Concurrency: 10, StackConcurrency: 1,
		})
		// A run that is rejected before any stack starts has no stack results.
		if len(run.Stacks) == 0 {
			return &result.Stack{Outcome: run.Outcome, Message: run.Message}
		}
		return run.Stacks[0]
	}
	if s := deploy(`{"Fn::Join": ["/", [` + read("Zone", role) + `, ` + read("Name", role) + `]]}`); s.Outcome != result.Success {
		t.Fatalf("got %v %v; want success", s.Outcome, s.Message)
	}
	out, err := ssm.NewFromConfig(cloud.Config()).GetParameter(t.Context(), &ssm.GetParameterInput{Name: aws.String("/shop/p")})
	if err != nil || *out.Parameter.Value != "z-1/net" {
		t.Errorf("the parameter is %v, %v; want z-1/net", out, err)
	}
	ours, _ := cloud.S3.Object(enginetest.Bucket, enginetest.ShopKey+"state.json")
	if strings.Contains(string(ours.Body), "outputReads") || !strings.Contains(string(ours.Body), `"sourceAccount": "222222222222"`) {
		t.Errorf("recorded: %s; want sourceAccount and no outputReads", ours.Body)
	}
	for _, q := range other.Log() {
		if strings.HasPrefix(q.Resource, theirs) && q.Action != "GetObject" && q.Action != "GetBucketLocation" {
			t.Errorf("unexpected %s of %s", q.Action, q.Resource)
		}
	}
	if assumed.Load() != 1 {
		t.Errorf("the role was assumed %d times; want once", assumed.Load())
	}
	for value, want := range map[string]string{
		read("Key", role):                           "secret in account 222222222222",
		read("Pin", role):                           "secret in account 222222222222",
		read("None", role):                          "has no output None; it has Zone, Name, Key, Pin",
		read("Zone", "arn:aws:iam::1:user/someone"): "RoleArn must be a literal role ARN",
	} {
		if s := deploy(value); s.Outcome == result.Success || s.Outcome == result.NoChange || !strings.Contains(s.Message, want) {
			t.Errorf("%s: %s %q, want %q", value, s.Outcome, s.Message, want)
		}
	}
}

// The output is a Secrets Manager dynamic reference. The consuming stack stores that reference in
// its state, never the secret's value.
func TestSecretInStackOutputIsReadInTheRegionOfThatStack(t *testing.T) {
	t.Parallel()
	const expression = "{{resolve:secretsmanager:db}}"
	e, cloud := enginetest.NewEngine(t)
	r := state.NewRecord("Net", "eu-west-1")
	r.Outputs = value.NewObject("Key", expression)
	body, err := r.Marshal()
	if err != nil {
		t.Fatal(err)
	}
	cloud.S3.PutObject(enginetest.Bucket, "cdkd/Net/eu-west-1/state.json", body)
	in := &secretsmanager.CreateSecretInput{Name: aws.String("db"), SecretString: aws.String("theirs-in-clear")}
	if _, err := secretsmanager.NewFromConfig(cloud.Config()).CreateSecret(t.Context(), in); err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	enginetest.WriteApp(t, dir, map[string]string{"Shop": `"P": {"Type": "AWS::SSM::Parameter", "Properties": {"Name": "/shop/p", "Type": "String",
		"Value": {"Fn::GetStackOutput": {"StackName": "Net", "Region": "eu-west-1", "OutputName": "Key"}}}}`})
	if run, err := e.Deploy(t.Context(), enginetest.DeployAll(t, dir)); err != nil || run.Outcome != result.Success {
		t.Fatalf("got %v %+v; want success", err, run.Stacks)
	}
	out, err := ssm.NewFromConfig(cloud.Config()).GetParameter(t.Context(), &ssm.GetParameterInput{Name: aws.String("/shop/p")})
	if err != nil || *out.Parameter.Value != "theirs-in-clear" {
		t.Errorf("the parameter is %v, %v; want the secret's value", out, err)
	}
	for _, r := range cloud.Log() {
		if r.Action == "GetSecretValue" && r.Region != "eu-west-1" {
			t.Errorf("the secret was read in %s, want eu-west-1", r.Region)
		}
	}
	o, _ := cloud.S3.Object(enginetest.Bucket, enginetest.ShopKey+"state.json")
	if text := string(o.Body); !strings.Contains(text, `"Value": "`+expression+`"`) || strings.Contains(text, "in-clear") {
		t.Errorf("recorded: %s; want the reference and no plaintext", text)
	}
}
