package commands_test

import (
	"regexp"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/cloudformation"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/internal/analysis/permission"
	"github.com/org/cdkd-action/internal/sandbox"
)

func protectedByStackPolicy(t *testing.T) *enginetest.Migration {
	f := enginetest.DeployMigration(t, `{"Resources": {`+enginetest.Topic+`}}`)
	f.MustExport()
	setStackPolicy(f, `{"Statement": [{"Effect": "Allow", "Action": "Update:*", "Principal": "*", "Resource": "*"},
		{"Effect": "Deny", "Action": "Update:Replace", "Principal": "*", "Resource": "LogicalResourceId/Made"}]}`)
	return f
}

func setStackPolicy(f *enginetest.Migration, body string) {
	enginetest.Must(cloudformation.NewFromConfig(f.AWS.Config()).SetStackPolicy(f.T.Context(), &cloudformation.SetStackPolicyInput{StackName: new("Formed"), StackPolicyBody: &body}))
}

func TestStackPolicyThatDeniesUpdatesBlocksAMigration(t *testing.T) {
	t.Parallel()
	f := protectedByStackPolicy(t)
	_, err := f.Import()
	refusal, _ := err.(interface{ Remedy() string })
	if refusal == nil || !strings.Contains(err.Error(), "its stack policy") || f.Keys() != nil {
		t.Fatalf("got %v and the objects %q; want a refusal that changes nothing", err, f.Keys())
	}
	setStackPolicy(f, regexp.MustCompile(`--stack-policy-body '(.*)'`).FindStringSubmatch(refusal.Remedy())[1])
	if imported, err := f.Import(); err != nil || !imported.Retired {
		t.Errorf("after the advised command: %v", err)
	}
	policy := enginetest.Must(f.Engine.Permissions(t.Context(), engine.PermissionsOptions{Selection: f.Selection(), For: permission.Import}))
	if enginetest.AllowedActions(policy)["cloudformation:GetStackPolicy"] == nil {
		t.Error("the import policy lacks cloudformation:GetStackPolicy")
	}
}

// A stack policy protects whatever it does not allow.
func TestOnlyAStackPolicyThatAllowsEveryUpdatePassesAMigration(t *testing.T) {
	t.Parallel()
	for members, passes := range map[string]bool{
		`"Action": "Update:*", "NotResource": "LogicalResourceId/Made"`:                                               false,
		`"Action": "Update:*", "Resource": "LogicalResourceId/Other"`:                                                 false,
		`"Action": "Update:Modify", "Resource": "*"`:                                                                  false,
		`"NotAction": "Update:Delete", "Resource": "*"`:                                                               false,
		`"Action": "Update:*", "Resource": "*", "Condition": {"StringEquals": {"ResourceType": ["AWS::SQS::Queue"]}}`: false,
		`"Action": ["Update:*"], "Resource": ["*"]`:                                                                   true,
		`"Action": "Update:*", "Resource": "LogicalResourceId/*"`:                                                     true,
	} {
		t.Run(members, func(t *testing.T) {
			t.Parallel()
			f := protectedByStackPolicy(t)
			setStackPolicy(f, `{"Statement": [{"Effect": "Allow", "Principal": "*", `+members+`}]}`)
			_, err := f.Import()
			if refused := err != nil && strings.Contains(err.Error(), "its stack policy"); refused == passes || (f.Keys() != nil) != passes {
				t.Errorf("got %v and the objects %q", err, f.Keys())
			}
		})
	}
}

func TestOutageOfTheStackPolicyBlocksAMigration(t *testing.T) {
	t.Parallel()
	f := protectedByStackPolicy(t)
	f.AWS.AddFault(unavailable("GetStackPolicy", ""))
	if _, err := f.Import(); err == nil || !strings.Contains(err.Error(), "read the stack policy") || f.Keys() != nil {
		t.Errorf("got %v and the objects %q; want a failure that changes nothing", err, f.Keys())
	}
}

func TestMigrationWarnsIfItMayNotReadTheStackPolicy(t *testing.T) {
	t.Parallel()
	f := protectedByStackPolicy(t)
	f.AWS.AddFault(sandbox.Fault{Action: "GetStackPolicy", Status: 403, Code: "AccessDenied"})
	var warned atomic.Bool
	config := enginetest.ConfigOn(t, f.AWS)
	config.Observe = func(e engine.Event) { warned.CompareAndSwap(false, strings.Contains(e.Text, "has a stack policy")) }
	f.Engine = engine.New(config)
	if imported, err := f.Import(); err != nil || !imported.Retired || !warned.Load() {
		t.Errorf("error: %v; warned: %t", err, warned.Load())
	}
}
