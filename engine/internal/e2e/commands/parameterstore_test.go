package commands_test

import (
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/ssm"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/sandbox"
)

func putSSMParameter(t *testing.T, cloud *sandbox.Sandbox, name, text string) {
	t.Helper()
	in := &ssm.PutParameterInput{Name: &name, Value: &text, Type: "String", Overwrite: aws.Bool(true)}
	if _, err := ssm.NewFromConfig(cloud.Config()).PutParameter(t.Context(), in); err != nil {
		t.Fatal(err)
	}
}

func getSSMParameter(t *testing.T, cloud *sandbox.Sandbox, name string) string {
	t.Helper()
	out, err := ssm.NewFromConfig(cloud.Config()).GetParameter(t.Context(), &ssm.GetParameterInput{Name: &name})
	if err != nil {
		t.Fatal(err)
	}
	return *out.Parameter.Value
}

func TestNoEchoSSMParameterIsComparedByVersion(t *testing.T) {
	t.Parallel()
	_, cloud := enginetest.NewEngine(t)
	opt := enginetest.DeployAll(t, t.TempDir())
	enginetest.WriteApp(t, opt.Assembly, map[string]string{"Shop": `"S": {"Type": "AWS::SSM::Parameter", "Properties": {"Type": "String", "Name": "/s", "Value": {"Ref": "Pw"}}}},
		"Parameters": {"Pw": {"Type": "AWS::SSM::Parameter::Value<String>", "NoEcho": true, "Default": "/source"}`})
	putSSMParameter(t, cloud, "/source", "the first")
	enginetest.WantOutcomes(t, cloud, opt, result.Success)
	enginetest.WantOutcomes(t, cloud, opt, result.NoChange)

	putSSMParameter(t, cloud, "/source", "the second")
	if run := enginetest.WantOutcomes(t, cloud, opt, result.Failed); !strings.Contains(run.Stacks[0].Failures[0].Remedy, "pass Pw") {
		t.Errorf("got %v; want advice to pass Pw", enginetest.Failures(run))
	}
	opt.Parameters = map[string]string{"Pw": "/source"}
	enginetest.WantOutcomes(t, cloud, opt, result.Success)
	if got := getSSMParameter(t, cloud, "/s"); got != "the second" {
		t.Errorf("value = %q, want \"the second\"", got)
	}
	opt.Parameters = nil
	enginetest.WantOutcomes(t, cloud, opt, result.NoChange)
}

func TestDeployFailsIfSSMParameterBroadensIAMAccessAfterApproval(t *testing.T) {
	t.Parallel()
	_, cloud := enginetest.NewEngine(t)
	opt := enginetest.DeployAll(t, t.TempDir())
	enginetest.WriteApp(t, opt.Assembly, map[string]string{"Shop": `"R": {"Type": "AWS::IAM::Role", "Properties": {"AssumeRolePolicyDocument":
		{"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Action": "sts:AssumeRole", "Principal": {"Service": {"Ref": "Who"}}}]}}}},
		"Parameters": {"Who": {"Type": "AWS::SSM::Parameter::Value<String>", "Default": "/who"}`})
	putSSMParameter(t, cloud, "/who", "lambda.amazonaws.com")
	opt.Approve = func(*result.Run) error { return nil }
	enginetest.WantOutcomes(t, cloud, opt, result.Success)

	opt.Approve = func(*result.Run) error {
		putSSMParameter(t, cloud, "/who", "ec2.amazonaws.com")
		return nil
	}
	cloud.ClearLog()
	run, _ := engine.New(enginetest.ConfigOn(t, cloud)).Deploy(t.Context(), opt)
	if s := run.Stacks[0]; !strings.Contains(s.Message, "R (AWS::IAM::Role) of Shop: access is broadened") || enginetest.NamesOf(cloud.Log(), "UpdateAssumeRolePolicy") != nil {
		t.Errorf("got %+v; want a rejection before the role is updated", s)
	}
}

func TestLaterStackReadsUpdatedSSMParameter(t *testing.T) {
	t.Parallel()
	_, cloud := enginetest.NewEngine(t)
	opt := enginetest.DeployAll(t, t.TempDir())
	opt.StackConcurrency = 1
	parameter := func(name, text string) string {
		return `"P": {"Type": "AWS::SSM::Parameter", "Properties": {"Type": "String", "Name": "` + name + `", "Value": "` + text + `"}}`
	}
	enginetest.WriteApp(t, opt.Assembly, map[string]string{"B": parameter("/b", "one")})
	enginetest.WantOutcomes(t, cloud, opt, result.Success)
	enginetest.WriteApp(t, opt.Assembly, map[string]string{
		// A's read does not order it after B, because B also reads A's parameter.
		"A": parameter("/a", "{{resolve:ssm:/b}}"),
		"B": parameter("/b", "two") + `, "Q": {"Type": "AWS::SSM::Parameter", "Properties": {"Type": "String", "Value": "{{resolve:ssm:/a}}"}}`,
		"C": parameter("/c", "{{resolve:ssm:/b}}"),
	})
	enginetest.WantOutcomes(t, cloud, opt, result.Success, result.Success, result.Success)
	if got := getSSMParameter(t, cloud, "/a") + " " + getSSMParameter(t, cloud, "/c"); got != "one two" {
		t.Errorf("parameters /a and /c have the values %s; want one two", got)
	}
}

func TestApprovedPolicyMayUseSSMParameterThatTheRunCreates(t *testing.T) {
	t.Parallel()
	_, cloud := enginetest.NewEngine(t)
	opt := enginetest.DeployAll(t, t.TempDir())
	opt.StackConcurrency, opt.Approve = 1, func(*result.Run) error { return nil }
	enginetest.WriteApp(t, opt.Assembly, map[string]string{
		"A": `"P": {"Type": "AWS::SSM::Parameter", "Properties": {"Type": "String", "Name": "/who", "Value": "lambda.amazonaws.com"}}`,
		"B": `"R": {"Type": "AWS::IAM::Role", "Properties": {"AssumeRolePolicyDocument":
			{"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Action": "sts:AssumeRole", "Principal": {"Service": "{{resolve:ssm:/who}}"}}]}}}`,
	})
	enginetest.WantOutcomes(t, cloud, opt, result.Success, result.Success)
}

func TestDynamicReferenceIsReadAgainAfterApproval(t *testing.T) {
	t.Parallel()
	_, cloud := enginetest.NewEngine(t)
	opt := enginetest.DeployAll(t, t.TempDir())
	enginetest.WriteApp(t, opt.Assembly, map[string]string{"Shop": `"P": {"Type": "AWS::SSM::Parameter", "Properties": {"Type": "String", "Name": "/copy", "Value": "{{resolve:ssm:/source}}"}}`})
	putSSMParameter(t, cloud, "/source", "one")
	opt.Approve = func(*result.Run) error {
		putSSMParameter(t, cloud, "/source", "two")
		return nil
	}
	enginetest.WantOutcomes(t, cloud, opt, result.Success)
	if got := getSSMParameter(t, cloud, "/copy"); got != "two" {
		t.Errorf("value = %s, want two", got)
	}
}
