package lifecycle_test

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"sync"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/ssm"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/engine/secret"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/sandbox"
	"github.com/org/cdkd-action/internal/testutil/tier"
)

// A custom resource's NoEcho response is passed to the resources that use it during the run. It
// never appears in the log, result or state, even if the handler repeats it in Reason. A later run
// that needs the value fails.
func TestNoEchoCustomResourceResponseIsNeverShownOrStored(t *testing.T) {
	t.Parallel()
	const given, made = "given-secret-value", "made-secret-value"
	_, cloud := enginetest.NewEngine(t)
	var mu sync.Mutex
	var log bytes.Buffer
	config := enginetest.ConfigOn(t, cloud)
	secrets := &secret.Set{}
	config.Secrets = secrets
	config.Observe = func(ev engine.Event) {
		mu.Lock()
		defer mu.Unlock()
		log.WriteString(ev.Text + "\n")
	}
	e := engine.New(config)
	cloud.Handle("handler", func(_ context.Context, event map[string]any) (any, error) {
		if event["RequestType"] == "Update" {
			return map[string]any{"Status": "FAILED", "Reason": "neither " + given + " nor " + made + " is good", "PhysicalResourceId": event["PhysicalResourceId"]}, nil
		}
		return map[string]any{"Status": "SUCCESS", "PhysicalResourceId": "thing", "NoEcho": true, "Data": map[string]any{"Key": made, "List": []string{made}}}, nil
	})
	enginetest.CreateFunction(t, cloud, "handler")
	dir := t.TempDir()
	deploy := func(password, size, description string, want result.Outcome) *result.Stack {
		t.Helper()
		enginetest.WriteApp(t, dir, map[string]string{"Shop": `"T": {"Type": "Custom::Thing", "Properties": {"ServiceToken": "arn:aws:lambda:us-east-1:123456789012:function:handler", "Password": {"Ref": "Pw"}, "Size": "` + size + `"}},
			"P": {"Type": "AWS::SSM::Parameter", "Properties": {"Type": "String", "Name": "/p", "Description": "` + description + `", "Value": {"Fn::Sub": "key=${T.Key}"}}}
			}, "Parameters": {"Pw": {"Type": "String", "NoEcho": true, "Default": "none"}}, "Outputs": {"Key": {"Value": {"Fn::GetAtt": ["T", "Key"]}}`})
		opt := enginetest.DeployAll(t, dir)
		if password != "" {
			opt.Parameters = map[string]string{"Pw": password}
		}
		run, err := e.Deploy(t.Context(), opt)
		if err != nil || run.Stacks[0].Outcome != want {
			t.Fatalf("%v %+v, want %s", err, run.Stacks[0], want)
		}
		mu.Lock()
		defer mu.Unlock()
		shown, err := json.Marshal(run)
		if err != nil {
			t.Fatal(err)
		}
		for name, text := range map[string]string{"the log": log.String(), "the result": string(shown)} {
			if text = secrets.Mask(text); strings.Contains(text, given) || strings.Contains(text, made) {
				t.Errorf("%s contains a secret: %s", name, text)
			}
		}
		for _, o := range cloud.S3.Objects(enginetest.Bucket) {
			if text := string(o.Body); strings.Contains(text, given) || strings.Contains(text, made) {
				t.Errorf("%s contains a secret: %s", o.Key, text)
			}
		}
		return run.Stacks[0]
	}
	s := deploy(given, "1", "one", result.Success)
	if got := value.JSON(s.Outputs); got != "{}" {
		t.Errorf("the outputs are %s; want none", got)
	}
	if !strings.Contains(strings.Join(s.Warnings, "\n"), " is withheld") {
		t.Errorf("no warning names the withheld output: %q", s.Warnings)
	}
	out, err := ssm.NewFromConfig(cloud.Config()).GetParameter(t.Context(), &ssm.GetParameterInput{Name: aws.String("/p")})
	if err != nil || aws.ToString(out.Parameter.Value) != "key="+made {
		t.Errorf("got %v, %+v; want the secret in the parameter", err, out)
	}
	deploy("", "1", "one", result.NoChange)
	s = deploy("", "1", "two", result.Failed)
	if len(s.Failures) != 1 || !strings.Contains(s.Failures[0].Message, "attribute Key of T (Custom::Thing) is secret and masked in state") {
		t.Errorf("want a failure about the masked attribute, got %+v", s.Failures)
	}
	deploy(given, "2", "one", result.Failed)
}

// The CDK sets a database's MasterUsername, which is create-only, from a reference to a secret. An
// unchanged reference must not prevent updating other properties or rolling them back.
func TestSecretInCreateOnlyPropertyDoesNotBlockUpdate(t *testing.T) {
	t.Parallel()
	tier.Require(t, tier.Integration)
	e, cloud := enginetest.NewEngineOn(t, sandbox.Options{Upstream: sandbox.Moto})
	enginetest.Must(ssm.NewFromConfig(cloud.Config()).PutParameter(t.Context(), &ssm.PutParameterInput{Name: new("/s"), Value: new("keptsecret"), Type: "SecureString"}))
	cloud.AddFault(sandbox.Fault{Action: "CreateTopic", Status: 400, Code: "InvalidParameter"})
	for _, days := range []string{"1", "2", "3"} {
		both := `"MasterUsername": "{{resolve:ssm-secure:/s}}", "MasterUserPassword": "{{resolve:ssm-secure:/s}}", "BackupRetentionPeriod": ` + days
		resources := `"Cluster": {"Type": "AWS::RDS::DBCluster", "Properties": {"Engine": "aurora-postgresql", ` + both + `}},
			"Instance": {"Type": "AWS::RDS::DBInstance", "Properties": {"Engine": "postgres", "DBInstanceClass": "db.t3.micro", "AllocatedStorage": "20", ` + both + `}}`
		if days == "3" {
			resources += `, "Bad": {"Type": "AWS::SNS::Topic", "DependsOn": ["Cluster", "Instance"]}`
		}
		dir := t.TempDir()
		enginetest.WriteApp(t, dir, map[string]string{"Shop": resources})
		s := enginetest.Must(e.Deploy(t.Context(), enginetest.DeployAll(t, dir))).Stacks[0]
		if s.Outcome != result.Success && !(s.RolledBack && s.Failures[0].LogicalID == "Bad") {
			t.Fatalf("got %s days: %+v %+v; want success, or a rollback caused by Bad", days, s.Failures, s.Unaddressed)
		}
	}
}

func TestScrubDeletesCustomResourceResponseLeftByAKilledRun(t *testing.T) {
	t.Parallel()
	e, cloud := enginetest.NewEngine(t)
	var stackID any
	cloud.Handle("handler", func(_ context.Context, event map[string]any) (any, error) {
		stackID = event["StackId"]
		return map[string]any{"Status": "SUCCESS", "PhysicalResourceId": "thing", "NoEcho": true}, nil
	})
	enginetest.CreateFunction(t, cloud, "handler")
	opt := enginetest.DeployAll(t, t.TempDir())
	enginetest.WriteApp(t, opt.Assembly, map[string]string{"Shop": `"T": {"Type": "Custom::Thing", "Properties": {"ServiceToken": "arn:aws:lambda:us-east-1:123456789012:function:handler"}}`})
	enginetest.WantOutcomes(t, cloud, opt, result.Success)
	cloud.S3.PutObject(enginetest.Bucket, "custom-resource-responses/left.json", fmt.Appendf(nil, `{"StackId": %q, "NoEcho": true, "Data": {"Key": "made-secret-value"}}`, stackID))
	const others = "custom-resource-responses/others.json"
	cloud.S3.PutObject(enginetest.Bucket, others, fmt.Appendf(nil, `{"StackId": "%s2", "NoEcho": true}`, stackID))
	for i, want := range []int{1, 1, 0} {
		done, err := e.Scrub(t.Context(), engine.ScrubOptions{Selection: opt.Selection, DryRun: i != 1})
		if err != nil || done[0].Err != nil || done[0].Versions != want {
			t.Fatalf("round %d: %v %+v; want one secret version until the real scrub, then none", i, err, done)
		}
	}
	for _, o := range cloud.S3.Objects(enginetest.Bucket) {
		if bytes.Contains(o.Body, []byte("made-secret-value")) {
			t.Errorf("%s contains the secret", o.Key)
		}
	}
	if _, there := cloud.S3.Object(enginetest.Bucket, others); !there {
		t.Error("another stack's response was deleted")
	}
}
