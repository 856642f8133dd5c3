package commands_test

import (
	"fmt"
	"io"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/iam"
	"github.com/aws/aws-sdk-go-v2/service/lambda"
	"github.com/aws/aws-sdk-go-v2/service/lambda/types"
	"github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/sandbox"
	"github.com/org/cdkd-action/internal/testutil/tier"
)

// Also checks that accepting drift saves neither a NoEcho value nor another stack's policy in
// state.
func TestDriftFromTheLastRecordedSettingsCanBeReverted(t *testing.T) {
	t.Parallel()
	tier.Require(t, tier.Integration)
	e, aws := enginetest.NewEngineOn(t, sandbox.Options{Upstream: sandbox.Moto})
	ctx := t.Context()
	const role = `"%s": {"Type": "AWS::IAM::Role", "Properties": {"RoleName": "%[1]s", "AssumeRolePolicyDocument": {"Version": "2012-10-17",
		"Statement": [{"Effect": "Allow", "Action": "sts:AssumeRole", "Principal": {"Service": "lambda.amazonaws.com"}}]}}}, `
	const function = `"%s": {"Type": "AWS::Lambda::Function", "Properties": {"FunctionName": "%[1]s", "Role": {"Fn::GetAtt": ["given", "Arn"]},
		"Runtime": "nodejs22.x", "Handler": "index.handler", "Code": {"ZipFile": "x"}, "Environment": {"Variables": {"A": %s}}}}`
	for _, app := range []map[string]string{
		{"A": fmt.Sprintf(role, "given") + fmt.Sprintf(function, "plain", `"1"`) + "," + fmt.Sprintf(function, "keyed", `{"Ref": "Key"}`) +
			`}, "Parameters": {"Key": {"Type": "String", "NoEcho": true, "Default": "hunter2-in-clear"}`},
		{"B": fmt.Sprintf(role, "other") + `"Policy": {"Type": "AWS::IAM::ManagedPolicy", "Properties": {"ManagedPolicyName": "all", "Roles": ["given"],
			"PolicyDocument": {"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Action": "*", "Resource": "*"}]}}}`},
	} {
		dir := t.TempDir()
		enginetest.WriteApp(t, dir, app)
		if run := enginetest.Must(e.Deploy(ctx, enginetest.DeployAll(t, dir))); run.Outcome != result.Success {
			t.Fatalf("got %+v; want success", run.Stacks[0])
		}
		e.CaptureBaselines(ctx)
	}
	look := func(mode result.DriftMode, want result.Outcome) *result.DriftedStack {
		t.Helper()
		run := engine.New(enginetest.ConfigOn(t, aws)).Drift(ctx, engine.DriftOptions{Recorded: engine.RecordSelection{All: true}, Mode: mode})
		if run.Outcome != want {
			t.Fatalf("%s, want %s:\n%+v\n%+v", run.Outcome, want, run.Stacks[0], run.Stacks[1])
		}
		return run.Stacks[0]
	}
	look(result.DriftDetect, result.NoChange)
	enginetest.Must(iam.NewFromConfig(aws.Config()).AttachRolePolicy(ctx, &iam.AttachRolePolicyInput{RoleName: new("other"), PolicyArn: new("arn:aws:iam::123456789012:policy/all")}))
	look(result.DriftRevert, result.Success)

	enginetest.Must(e.RefreshObserved(ctx, engine.RefreshOptions{RecordSelection: engine.RecordSelection{All: true}}))

	functions := lambda.NewFromConfig(aws.Config())
	set := func(name, a, b string) {
		enginetest.Must(functions.UpdateFunctionConfiguration(ctx, &lambda.UpdateFunctionConfigurationInput{
			FunctionName: &name, Environment: &types.Environment{Variables: map[string]string{"A": a, "B": b}}}))
	}
	set("plain", "1", "accepted")
	set("keyed", "hunter2-in-clear", "hunter2-in-clear")
	denied := aws.AddFault(sandbox.Fault{Action: "PutObject", Mentions: "state.json", Status: 403, Code: "AccessDenied"})
	if look(result.DriftAccept, result.Failed).Settled() > 0 {
		t.Error("drift is reported as accepted although the save failed")
	}
	aws.RemoveFault(denied)
	look(result.DriftAccept, result.Success)
	record := enginetest.Must(s3.NewFromConfig(aws.Config()).GetObject(ctx, &s3.GetObjectInput{Bucket: new(enginetest.Bucket), Key: new("cdkd/A/us-east-1/state.json")})).Body
	defer record.Close()
	if body := string(enginetest.Must(io.ReadAll(record))); strings.Contains(body, "hunter2") || strings.Contains(body, "policy/all") {
		t.Errorf("state contains a NoEcho value or another stack's policy:\n%s", body)
	}
	set("plain", "{{resolve:secretsmanager:anothers}}", "accepted")
	look(result.DriftAccept, result.Partial)
	look(result.DriftRevert, result.Success)
	look(result.DriftDetect, result.NoChange)
}
