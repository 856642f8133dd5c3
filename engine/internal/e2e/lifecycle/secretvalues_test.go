package lifecycle_test

import (
	"bytes"
	"context"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/lambda"
	"github.com/aws/aws-sdk-go-v2/service/secretsmanager"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/sandbox"
)

func secretValue(s *enginetest.Stack, logicalID string) string {
	in := &secretsmanager.GetSecretValueInput{SecretId: &s.SavedState().Row(logicalID).PhysicalID}
	return *enginetest.Must(secretsmanager.NewFromConfig(s.Config()).GetSecretValue(s.T.Context(), in)).SecretString
}

func wantNotStored(s *enginetest.Stack, secret string) {
	s.T.Helper()
	for _, o := range s.S3.Objects(enginetest.Bucket) {
		if bytes.Contains(o.Body, []byte(secret)) {
			s.T.Errorf("%s contains the secret", o.Key)
		}
	}
}

func TestRotatedSecretIsOverwrittenOnlyWhenItsDeclaredValueChanges(t *testing.T) {
	t.Parallel()
	const generated = `"GenerateSecretString": {"GenerateStringKey": "password", "SecretStringTemplate": `
	s := enginetest.StartStackOn(t, sandbox.Options{Upstream: sandbox.Moto}, "")
	client := secretsmanager.NewFromConfig(s.Config())
	for _, name := range []string{"first", "second"} {
		enginetest.Must(client.CreateSecret(t.Context(), &secretsmanager.CreateSecretInput{Name: &name, SecretString: new(name + "-username")}))
	}
	sources := map[string]string{
		"Reference":          `"SecretString": "{{resolve:secretsmanager:USER}}"`,
		"NoEcho":             `"SecretString": {"Ref": "User"}`,
		"GeneratedReference": generated + `"{\"user\":\"{{resolve:secretsmanager:USER}}\"}"}`,
		"GeneratedNoEcho":    generated + `{"Fn::Sub": "{\"user\":\"${User}\"}"}}`,
	}
	deploy := func(user, description string, want result.Outcome, resources ...string) {
		for id, source := range sources {
			resources = append(resources, `"`+id+`": {"Type": "AWS::SecretsManager::Secret", "Properties": {"Description": "`+description+`", `+strings.ReplaceAll(source, "USER", user)+`}}`)
		}
		s.Write("Slow.template.json", `{"Parameters": {"User": {"Type": "String", "NoEcho": true}}, "Resources": {`+strings.Join(resources, ",")+`}}`)
		opt := enginetest.DeployAll(t, s.Dir)
		opt.Parameters = map[string]string{"User": user + "-username"}
		s.Want(enginetest.Must(s.Process().Engine.Deploy(t.Context(), opt)).Stacks[0], want)
	}
	wantValues := func(part string) {
		t.Helper()
		for id := range sources {
			if got := secretValue(s, id); !strings.Contains(got, part) {
				t.Errorf("%s = %s, want it to contain %q", id, got, part)
			}
		}
	}
	deploy("first", "one", result.Success)
	wantValues("first-username")
	for _, row := range s.SavedState().Resources {
		enginetest.Must(client.PutSecretValue(t.Context(), &secretsmanager.PutSecretValueInput{SecretId: &row.PhysicalID, SecretString: new(`{"user": "rotated"}`)}))
	}
	deploy("first", "two", result.Success)
	wantValues("rotated")
	s.AddFault(sandbox.Fault{Action: "CreateQueue", Code: "InvalidAttributeValue"})
	deploy("first", "three", result.Failed, `"Broken": {"Type": "AWS::SQS::Queue", "DependsOn": ["Reference", "GeneratedReference"]}`)
	wantProperty(s, "GeneratedReference", "Description", "two")
	wantValues("rotated")
	deploy("second", "two", result.Success)
	wantValues("second-username")
	wantNotStored(s, "-username")
}

// The secret's value comes from a NoEcho parameter. Nothing is reported if the value did not
// change.
func TestRollbackReportsThatItCannotRestoreAChangedSecret(t *testing.T) {
	t.Parallel()
	s := enginetest.StartStackOn(t, sandbox.Options{Upstream: sandbox.Moto}, `{"Parameters": {"Key": {"Type": "String", "NoEcho": true}},
		"Resources": {"Secret": {"Type": "AWS::SecretsManager::Secret", "Properties": {"SecretString": {"Ref": "Key"}}}}}`)
	deploy := func(key string, want result.Outcome) *result.Stack {
		opt := enginetest.DeployAll(t, s.Dir)
		opt.Parameters = map[string]string{"Key": key}
		st := enginetest.Must(s.Process().Engine.Deploy(t.Context(), opt)).Stacks[0]
		s.Want(st, want)
		return st
	}
	deploy("first-key", result.Success)
	s.Edit(`"Secret":`, `"Broken": {"Type": "AWS::SQS::Queue", "DependsOn": "Secret"}, "Secret":`)
	s.AddFault(sandbox.Fault{Action: "CreateQueue", Code: "InvalidAttributeValue"})
	if st := deploy("first-key", result.Failed); len(st.Unaddressed) > 0 {
		t.Errorf("same value: got %+v, want no unaddressed resources", st.Unaddressed)
	}
	if st := deploy("second-key", result.Failed); len(st.Unaddressed) != 1 || st.Unaddressed[0].LogicalID != "Secret" {
		t.Errorf("new value: got %+v, want only Secret to be unaddressed", st.Unaddressed)
	}
}

func TestUpdateSendsPasswordOnlyWhenItsSecretReferenceChanges(t *testing.T) {
	t.Parallel()
	const template = `{"Resources": {
		"User": {"Type": "AWS::IAM::User", "Properties": {"LoginProfile": {"Password": "PASSWORD", "PasswordResetRequired": FLAG}}},
		"Database": {"Type": "AWS::RDS::DBInstance", "Properties": {"Engine": "postgres", "DBInstanceClass": "db.t3.micro", "AllocatedStorage": "20",
			"MasterUsername": "app", "MasterUserPassword": "PASSWORD", "CopyTagsToSnapshot": FLAG}},
		"Warehouse": {"Type": "AWS::Redshift::Cluster", "Properties": {"ClusterType": "single-node", "DBName": "db", "NodeType": "ra3.large",
			"MasterUsername": "app", "MasterUserPassword": "PASSWORD", "AllowVersionUpgrade": FLAG}}}}`
	s := enginetest.StartStackOn(t, sandbox.Options{Upstream: sandbox.Moto}, "")
	for _, name := range []string{"first", "second"} {
		enginetest.Must(secretsmanager.NewFromConfig(s.Config()).CreateSecret(t.Context(), &secretsmanager.CreateSecretInput{Name: &name, SecretString: new(name + "-Passw0rd")}))
	}
	var mu sync.Mutex
	var sent int
	s.Intercept = func(r *http.Request) *http.Response {
		if r.Body != nil {
			body := enginetest.Must(io.ReadAll(r.Body))
			r.Body = io.NopCloser(bytes.NewReader(body))
			mu.Lock()
			defer mu.Unlock()
			sent += bytes.Count(body, []byte("-Passw0rd"))
		}
		return nil
	}
	for _, step := range []struct {
		secret, flag string
		sent         int
	}{{"first", "true", 3}, {"second", "true", 3}, {"second", "false", 0}} {
		sent = 0
		s.Write("Slow.template.json", strings.NewReplacer("PASSWORD", "{{resolve:secretsmanager:"+step.secret+"}}", "FLAG", step.flag).Replace(template))
		if s.Want(s.Process().Deploy(), result.Success); sent != step.sent {
			t.Errorf("%+v: the password was sent %d times", step, sent)
		}
	}
}

// The secret is a NoEcho attribute of a custom resource, so state does not store it. An update that
// needs the secret to build a new value fails.
func TestUpdatingOtherPropertiesPreservesADeployedSecret(t *testing.T) {
	t.Parallel()
	const token = "issued-token"
	s := enginetest.StartStackOn(t, sandbox.Options{}, strings.Replace(enginetest.Only("Thing"), `"Thing":`, `
		"Reader": {"Type": "AWS::Lambda::Function", "Properties": {"FunctionName": "reader", "Role": {"Fn::GetAtt": ["Role", "Arn"]}, "Runtime": "nodejs22.x", "Handler": "index.handler",
			"Code": {"ZipFile": "x"}, "Environment": {"Variables": {"TOKEN": {"Fn::Sub": "Bearer ${Thing.Token}"}}}}},
		"Secret": {"Type": "AWS::SecretsManager::Secret", "Properties": {"Description": "before", "SecretString": {"Fn::GetAtt": ["Thing", "Token"]}}},
		"Thing":`, 1))
	s.Handle("handler", func(context.Context, map[string]any) (any, error) {
		return map[string]any{"Status": "SUCCESS", "PhysicalResourceId": "thing", "NoEcho": true, "Data": map[string]any{"Token": token}}, nil
	})
	reads := func(value string) {
		enginetest.Must(s.CloudControl.Put("us-east-1", "AWS::Lambda::Function", map[string]any{"FunctionName": "reader", "Environment": map[string]any{"Variables": map[string]any{"TOKEN": value}}}))
	}
	diffWarns := func() bool {
		st := enginetest.Must(s.Process().Engine.Diff(t.Context(), engine.DiffOptions{Selection: enginetest.DeployAll(t, s.Dir).Selection})).Stacks[0]
		return slices.ContainsFunc(st.Warnings, func(w string) bool { return strings.Contains(w, "needs the secret attribute Thing.Token") })
	}
	s.Want(s.Process().Deploy(), result.Success)

	s.Edit(`"TOKEN":`, `"LEVEL": "debug", "TOKEN":`)
	s.Edit("before", "after")
	if diffWarns() {
		t.Error("diff warns of an update that can keep the secret")
	}
	reads("****")
	s.Want(s.Process().Deploy(), result.Failed)
	reads("Bearer " + token)
	s.Want(s.Process().Deploy(), result.Success)
	s.Want(s.Process().Deploy(), result.NoChange)
	function := enginetest.Must(lambda.NewFromConfig(s.Config()).GetFunctionConfiguration(t.Context(), &lambda.GetFunctionConfigurationInput{FunctionName: new("reader")}))
	if got := function.Environment.Variables; got["TOKEN"] != "Bearer "+token || got["LEVEL"] != "debug" || secretValue(s, "Secret") != token {
		t.Errorf("got variables %v and secret %q; want LEVEL=debug and the token preserved in both", got, secretValue(s, "Secret"))
	}
	wantNotStored(s, token)

	s.Edit("Bearer", "Basic")
	if !diffWarns() {
		t.Error("diff does not warn of a new value that needs the secret")
	}
	s.Want(s.Process().Deploy(), result.Failed)
}
