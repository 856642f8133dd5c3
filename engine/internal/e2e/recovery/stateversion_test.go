package recovery_test

import (
	"context"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/ssm"

	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/sandbox"
)

func TestStateKeepsOldSchemaVersionUntilANoEchoValueRequiresAnUpgrade(t *testing.T) {
	t.Parallel()
	s := enginetest.StartStackOn(t, sandbox.Options{}, `{"Parameters": {"Secret": {"Type": "String", "NoEcho": true, "Default": "hidden-value"}},
		"Resources": {"P": {"Type": "AWS::SSM::Parameter", "Properties": {"Type": "String", "Value": "one"}}},
		"Outputs": {"Name": {"Value": {"Ref": "P"}, "Export": {"Name": "name"}}}}`)
	s.Want(s.Process().Deploy(), result.Success)
	s.DowngradeState()
	deploy := func(outcome result.Outcome, version, warnings int) {
		t.Helper()
		st := s.Process().Deploy()
		s.Want(st, outcome)
		if got := s.SavedState().Version; got != version || strings.Count(strings.Join(st.Warnings, "\n"), "schema version 8 to 11") != warnings {
			t.Errorf("got schema version %d and warnings %q, want version %d and %d upgrade warnings", got, st.Warnings, version, warnings)
		}
	}
	before := s.Object(enginetest.SlowKey + "state.json")
	if deploy(result.NoChange, 8, 0); s.Object(enginetest.SlowKey+"state.json") != before {
		t.Error("a deploy without changes rewrote the state")
	}

	s.Write("inner.json", `{"Resources": {"Topic": {"Type": "AWS::SNS::Topic"}}}`)
	s.Edit(`"P": {`, `"Inner": {"Type": "AWS::CloudFormation::Stack", "Metadata": {"aws:asset:path": "inner.json"}, "Properties": {"TemplateURL": "https://example.com/inner.json"}}, "P": {`)
	deploy(result.Success, 8, 0)
	if nested := s.Object("cdkd/Slow~Inner/us-east-1/state.json"); !strings.Contains(nested, `"version": 8`) {
		t.Errorf("the new nested stack has another version: %s", nested)
	}

	s.Edit(`"one"`, `{"Ref": "Secret"}`)
	deploy(result.Success, 11, 1)
}

// Schema version 8 cannot mark a value as masked, so its readers would send the mask to AWS.
func TestOldStateIsUpgradedIfAValueTurnsOutToBeSecret(t *testing.T) {
	t.Parallel()
	const topic = `"First": {"Type": "AWS::SNS::Topic"}`
	for name, resource := range map[string]string{
		"a NoEcho response":   `"Custom::Thing", "Properties": {"ServiceToken": "arn:aws:lambda:us-east-1:123456789012:function:handler"}`,
		"a function's result": `"AWS::SSM::Parameter", "Properties": {"Type": "String", "Value": {"Fn::Base64": "{{resolve:ssm-secure:/s}}"}}`,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := enginetest.StartStackOn(t, sandbox.Options{}, `{"Resources": {`+topic+`}}`)
			s.CreateHandler()
			s.Handle("handler", func(context.Context, map[string]any) (any, error) {
				return map[string]any{"Status": "SUCCESS", "PhysicalResourceId": "thing", "NoEcho": true, "Data": map[string]any{"Key": "made-secret-value"}}, nil
			})
			enginetest.Must(ssm.NewFromConfig(s.Config()).PutParameter(t.Context(), &ssm.PutParameterInput{Name: new("/s"), Value: new("kept-secret-value"), Type: "SecureString"}))
			s.Want(s.Process().Deploy(), result.Success)
			s.DowngradeState()

			s.Declare(topic, `"It": {"Type": `+resource+`}`)
			s.Want(s.Process().Deploy(), result.Success)
			saved := s.SavedState()
			if row := saved.Row("It"); saved.Version != 11 || len(row.NoEchoLeaves)+len(row.NoEchoAttributes) == 0 {
				t.Errorf("want version 11 and a masked value: %s", s.Object(enginetest.SlowKey+"state.json"))
			}
		})
	}
}
