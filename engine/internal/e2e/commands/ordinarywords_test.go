package commands_test

import (
	"maps"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/secretsmanager"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
)

const (
	userReference     = "{{resolve:secretsmanager:db:SecretString:username::}}"
	passwordReference = "{{resolve:secretsmanager:db:SecretString:password::}}"
	loginReference    = userReference + ":" + passwordReference
	adminQueueARN     = "arn:aws:sqs:us-east-1:123456789012:admin-jobs"
)

// wordApp has a queue whose name contains the user name of a secret, a nested stack that receives the
// secret, and a stack that imports the queue's ARN.
var wordApp = enginetest.Stacks{
	"Data": linkedParameter("Login", "/login", `"`+loginReference+`"`) + `, ` + linkedParameter("User", "/user", `"`+userReference+`"`) + `,
		"Queue": {"Type": "AWS::SQS::Queue", "DependsOn": "Login", "Properties": {"QueueName": "admin-jobs", "DelaySeconds": 1}},
		` + linkedParameter("Arn", "/arn", `{"Fn::GetAtt": ["Queue", "Arn"]}`) + `,
		"Inner": {"Type": "AWS::CloudFormation::Stack", "Metadata": {"aws:asset:path": "Data~Inner.json"},
			"Properties": {"TemplateURL": "https://example.com/inner.json", "Parameters": {"Login": "` + loginReference + `", "User": "` + userReference + `"}}}},
		"Outputs": {
			"Site": {"Value": "https://admin.example.com"},
			"Arn": {"Value": {"Fn::GetAtt": ["Queue", "Arn"]}, "Export": {"Name": "arn"}},
			"Built": {"Value": "postgres://` + userReference + `@db"},
			"Echo": {"Value": {"Fn::GetAtt": ["User", "Value"]}}`,
	"Data~Inner": linkedParameter("Both", "/inner", `{"Fn::Sub": "${User} ${Login}"}`) + `}, "Parameters": {"Login": {"Type": "String"}, "User": {"Type": "String"}`,
	"Web":        linkedParameter("Copy", "/copy", `{"Fn::ImportValue": "arn"}`) + `}, "Outputs": {"Arn": {"Value": {"Fn::ImportValue": "arn"}}`,
}

func startWordApp(t *testing.T) *enginetest.MultiStack {
	t.Parallel()
	v := enginetest.NewMultiStack(t)
	enginetest.Must(secretsmanager.NewFromConfig(v.AWS.Config()).CreateSecret(t.Context(), &secretsmanager.CreateSecretInput{
		Name: aws.String("db"), SecretString: aws.String(`{"username": "admin", "password": "correct-horse"}`),
	}))
	wantIntactOutputs(t, v.Deploy(wordApp), result.Success)
	return v
}

func wantIntactOutputs(t *testing.T, run *result.Run, outcome result.Outcome) {
	t.Helper()
	if run.Outcome != outcome {
		t.Fatalf("got %s, want %s: %s", run.Outcome, outcome, enginetest.Failures(run))
	}
	for _, s := range run.Stacks {
		if got := s.Outputs.String("Arn"); got != adminQueueARN {
			t.Errorf("%s.Arn = %q, want %s", s.Name, got, adminQueueARN)
		}
		if s.Name != "Data" {
			continue
		}
		if got := s.Outputs.String("Site"); got != "https://admin.example.com" {
			t.Errorf("Site = %q", got)
		}
		for _, name := range []string{"Built", "Echo"} {
			if s.Outputs.Has(name) || !strings.Contains(strings.Join(s.Warnings, "\n"), "output "+name+" is withheld") {
				t.Errorf("%s = %v with the warnings %q; want it withheld with a warning", name, s.Outputs.Value(name), s.Warnings)
			}
		}
	}
}

func storedText(v *enginetest.MultiStack, key string) string {
	o, _ := v.AWS.S3.Object(enginetest.Bucket, key)
	return string(o.Body)
}

// storeQueueARNAs rewrites the queue's ARN in state, as a release does that searches for the user name.
func storeQueueARNAs(v *enginetest.MultiStack, word string) {
	for _, o := range v.AWS.S3.Objects(enginetest.Bucket) {
		if text := storedText(v, o.Key); strings.Contains(text, adminQueueARN) {
			v.AWS.S3.PutObject(enginetest.Bucket, o.Key, []byte(strings.ReplaceAll(text, adminQueueARN, strings.Replace(adminQueueARN, "admin", word, 1))))
		}
	}
}

func TestUserNameOfSecretIsHiddenOnlyWhereTheTemplatePutsIt(t *testing.T) {
	v := startWordApp(t)
	if got := getSSMParameter(t, v.AWS, "/inner"); got != "admin admin:correct-horse" {
		t.Errorf("the nested stack sent %q", got)
	}
	for _, stack := range []string{"Data", "Data~Inner"} {
		text := storedText(v, "cdkd/"+stack+"/us-east-1/state.json")
		if !strings.Contains(text, loginReference) || strings.Contains(text, "correct-horse") || strings.Contains(text, `"admin"`) || strings.Contains(text, "admin:") {
			t.Errorf("the state of %s must have only references:\n%s", stack, text)
		}
	}
	wantIntactOutputs(t, v.Deploy(wordApp), result.NoChange)
}

func TestOutputThatWasStoredWithReferenceForWordRecoversWithoutChange(t *testing.T) {
	v := startWordApp(t)
	storeQueueARNAs(v, userReference)
	diff := func() *result.Run {
		return enginetest.Must(v.Engine().Diff(t.Context(), engine.DiffOptions{Selection: enginetest.DeployAll(t, v.Dir).Selection, StackConcurrency: 1}))
	}
	for range 2 {
		if run := diff(); run.Outcome != result.NoChange {
			t.Fatalf("diff: got %s, want no changes", run.Outcome)
		}
		wantIntactOutputs(t, v.Deploy(wordApp), result.NoChange)
	}

	// An update of the queue returns its ARN again, which is no change to the resources that use it.
	edited := maps.Clone(wordApp)
	edited["Data"] = strings.Replace(edited["Data"], `"DelaySeconds": 1`, `"DelaySeconds": 2`, 1)
	v.AWS.ClearLog()
	wantIntactOutputs(t, v.Deploy(edited), result.Success)
	if written := enginetest.NamesOf(v.AWS.Log(), "PutParameter"); written != nil || diff().Outcome != result.NoChange {
		t.Errorf("wrote %v; want no change to the queue's dependents", written)
	}
}

func TestOutputThatWasStoredWithMaskInsideIsRecoveredOrWithheld(t *testing.T) {
	v := startWordApp(t)
	storeQueueARNAs(v, "***")
	wantIntactOutputs(t, v.Deploy(wordApp, "Data"), result.NoChange)

	// Now the mask hides text that is no ordinary word of the secret.
	enginetest.Must(secretsmanager.NewFromConfig(v.AWS.Config()).PutSecretValue(t.Context(), &secretsmanager.PutSecretValueInput{
		SecretId: aws.String("db"), SecretString: aws.String(`{"username": "root", "password": "admin"}`),
	}))
	if s := v.Deploy(wordApp, "Data").Stacks[0]; s.Outputs.Has("Arn") || !strings.Contains(strings.Join(s.Warnings, "\n"), "output Arn is withheld") {
		t.Errorf("Arn = %v with the warnings %q; want it withheld", s.Outputs.Value("Arn"), s.Warnings)
	}
}
