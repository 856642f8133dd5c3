package commands_test

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/sandbox"
	"github.com/org/cdkd-action/internal/testutil/tier"
)

func TestReplacedAccessKeyIsKeptWhileAnotherResourceUsesItsSecret(t *testing.T) {
	t.Parallel()
	tier.Require(t, tier.Integration)
	const (
		key    = `"UserSERIAL": {"Type": "AWS::IAM::User"}, "Key": {"Type": "AWS::IAM::AccessKey", "Properties": {"UserName": {"Ref": "UserSERIAL"}}}`
		secret = `{"Fn::GetAtt": ["Key", "SecretAccessKey"]}`
		holder = `"Holder": {"Type": "AWS::SSM::Parameter", "Properties": {"Type": "String", "Value": `
		nested = `{"Type": "AWS::CloudFormation::Stack", "Metadata": {"aws:asset:path": "inner.json"}, "Properties": {"TemplateURL": "https://example.com/inner.json"`
	)
	_, cloud := enginetest.NewEngineOn(t, sandbox.Options{Upstream: sandbox.Moto})
	for name, tt := range map[string]struct{ outer, inner string }{
		"same stack": {key + "," + holder + secret + "}}", ""},
		"the key is nested": {`"Inner": ` + nested + "}}," + holder + `{"Fn::GetAtt": ["Inner", "Outputs.O"]}}}`,
			`{"Resources": {` + key + `}, "Outputs": {"O": {"Value": ` + secret + `}}}`},
		"the consumer is nested": {key + `, "Holder": ` + nested + `, "Parameters": {"P": ` + secret + `}}}`,
			`{"Parameters": {"P": {"Type": "String"}}, "Resources": {` + holder + `{"Ref": "P"}}}}}`},
	} {
		t.Run(name, func(t *testing.T) {
			s := enginetest.StartStack(t, "")
			s.Sandbox = cloud
			s.ClearLog()
			defer func() { s.Process().Destroy() }()
			write := func(serial, more string) {
				s.Write("Slow.template.json", strings.ReplaceAll(`{"Resources": {`+tt.outer+more+`}}`, "SERIAL", serial))
				s.Write("inner.json", strings.ReplaceAll(tt.inner, "SERIAL", serial))
			}
			step := func(st *result.Stack, outcome result.Outcome, deleted int) {
				t.Helper()
				if s.Want(st, outcome); s.CountRequests("DeleteAccessKey") != deleted {
					t.Fatalf("%d keys were deleted, want %d\n%s", s.CountRequests("DeleteAccessKey"), deleted, s.Output.String())
				}
			}
			write("1", "")
			step(s.Process().Deploy(), result.Success, 0)
			step(s.Process().Deploy(), result.NoChange, 0)
			write("2", `, "Jobs": {"Type": "AWS::SQS::Queue", "DependsOn": "Holder"}`)
			s.AddFault(sandbox.Fault{Action: "PutParameter", Status: 400, Code: "AccessDeniedException", Count: 1})
			step(s.Process().Deploy(), result.Failed, 0)
			// A retry fails too, because the new access key's secret was known only to the run that
			// created the key.
			step(s.Process().Deploy(), result.Failed, 0)
			step(s.Process().Rollback(), result.Success, 1)
			s.FailDeploy()
			step(s.Process().Rollback(), result.Partial, 1)
			step(s.Process().Deploy(), result.Success, 2)
			step(s.Process().Deploy(), result.NoChange, 2)
			if name == "the key is nested" {
				s.Write("inner.json", strings.NewReplacer("SERIAL", "2", `"Key":`, `"Other": {"Type": "AWS::SNS::Topic"}, "Key":`).Replace(tt.inner))
				step(s.Process().Deploy(), result.Success, 2)
				s.Write("inner.json", strings.NewReplacer("SERIAL", "2", secret, `{"Fn::Sub": "host:${Key.SecretAccessKey}"}`).Replace(tt.inner))
				// The nested stack's output now has other text around the secret. Updating Holder,
				// the SSM parameter that reads it, would need the secret, which is not stored.
				step(s.Process().Deploy(), result.Failed, 2)
			}
		})
	}
}

func TestCustomResourceSecretIsNotStoredEvenIfItsConsumerFails(t *testing.T) {
	t.Parallel()
	s := enginetest.StartStack(t, strings.Replace(enginetest.Only("Thing"), `"Thing":`,
		`"Holder": {"Type": "AWS::SSM::Parameter", "Properties": {"Type": "String", "Value": {"Fn::GetAtt": ["Thing", "Word"]}}}, "Thing":`, 1))
	s.Handle("handler", func(_ context.Context, event map[string]any) (any, error) {
		return map[string]any{"Status": "SUCCESS", "PhysicalResourceId": "thing", "NoEcho": true, "Data": map[string]any{"Word": fmt.Sprint("word-", event["RequestId"])}}, nil
	})
	// The run saves the custom resource Thing to state in the background as soon as it has a
	// physical ID. Wait for that save before checking state for the secret.
	s.OnEvent = func(ev engine.Event) {
		for range 200 {
			if ev.Kind != engine.ResourceSucceeded || ev.LogicalID != "Thing" || strings.Contains(s.Object(enginetest.SlowKey+"state.json"), "Custom::Thing") {
				break
			}
			time.Sleep(10 * time.Millisecond)
		}
		if strings.Contains(s.Object(enginetest.SlowKey+"state.json"), "word-") {
			t.Errorf("state has the plaintext secret at %s", ev.Kind)
		}
	}
	s.Want(s.Process().Deploy(), result.Success)
	s.Edit(`"Size":3`, `"Size":4`)
	s.AddFault(sandbox.Fault{Action: "PutParameter", Status: 400, Code: "ValidationException", Count: 1})
	s.Want(s.Process().Deploy(), result.Failed)
	s.Want(s.Process().Deploy(), result.Failed)
	s.Edit(`"Size":4`, `"Size":5`)
	s.Want(s.Process().Deploy(), result.Success)
	s.Want(s.Process().Deploy(), result.NoChange)

	// The rollback invokes the handler again, and that NoEcho response must not be stored either.
	s.Edit(`"Size":5`, `"Size":6`)
	s.AddFault(sandbox.Fault{Action: "PutParameter", Status: 400, Code: "ValidationException", Count: 1})
	s.Want(s.Process().Deploy(), result.Failed)
	s.Want(s.Process().Rollback(), result.Success)
	if record := s.Object(enginetest.SlowKey + "state.json"); strings.Contains(record, "word-") {
		t.Errorf("state has the plaintext secret:\n%s", record)
	}
}

// The secret is a NoEcho attribute of a custom resource, so state does not store it.
func TestChangingANestedStackOutputThatEmbedsASecretFails(t *testing.T) {
	t.Parallel()
	s := enginetest.StartStack(t, `{"Resources": {"Inner": {"Type": "AWS::CloudFormation::Stack", "Metadata": {"aws:asset:path": "inner.json"},
		"Properties": {"TemplateURL": "https://example.com/inner.json", "Parameters": {"Host": "host-1", "Other": "other-1"}}},
		"Holder": {"Type": "AWS::SSM::Parameter", "Properties": {"Type": "String", "Value": {"Fn::GetAtt": ["Inner", "Outputs.O"]}}}}}`)
	s.Write("inner.json", `{"Parameters": {"Host": {"Type": "String"}, "Other": {"Type": "String"}},
		"Outputs": {"O": {"Value": {"Fn::Sub": "${Host}:${Thing.Word}"}}},`+enginetest.Only("Thing")[1:])
	s.Handle("handler", func(context.Context, map[string]any) (any, error) {
		return map[string]any{"Status": "SUCCESS", "PhysicalResourceId": "thing", "NoEcho": true, "Data": map[string]any{"Word": "keptsecret"}}, nil
	})
	s.Want(s.Process().Deploy(), result.Success)
	s.Edit("other-1", "other-2")
	s.Want(s.Process().Deploy(), result.Success)
	s.Want(s.Process().Deploy(), result.NoChange)
	s.Edit("host-1", "host-2")
	s.Want(s.Process().Deploy(), result.Failed)
	// A second deploy must fail too, because Holder still has the old host in its value.
	s.Want(s.Process().Deploy(), result.Failed)
}
