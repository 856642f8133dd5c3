package recovery_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/cloudwatchlogs"
	"github.com/aws/aws-sdk-go-v2/service/lambda"

	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/sandbox"
)

// killWorker kills a deploy after the given action and discards its saves. The app then drops its
// resources, so that only the create-token ledger describes them.
func killWorker(t *testing.T, after string) *enginetest.Stack {
	s := enginetest.StartStackOn(t, enginetest.WithMoto, "{}")
	s.Declare(enginetest.QueueA)
	s.Want(s.Process().Deploy(), result.Success)
	s.Declare(enginetest.QueueA, fmt.Sprintf(enginetest.Role, ""), `
		"Worker": {"Type": "AWS::Lambda::Function", "Properties": {"Role": {"Fn::GetAtt": ["Role", "Arn"]},
			"Runtime": "nodejs22.x", "Handler": "index.handler", "Code": {"ZipFile": "exports.handler = async () => {}"}}},
		"Logs": {"Type": "AWS::Logs::LogGroup", "Properties": {"LogGroupName": {"Fn::Sub": "/aws/lambda/${Worker}"}}},
		"Mapping": {"Type": "AWS::Lambda::EventSourceMapping", "DependsOn": "Logs", "Properties": {
			"FunctionName": {"Fn::GetAtt": ["Worker", "Arn"]}, "EventSourceArn": {"Fn::GetAtt": ["A", "Arn"]}}}`)
	before := s.Object(enginetest.SlowKey + "state.json")
	s.KillAfter(after, s.Process().Deploy, `"Logs"`, `"Mapping"`)
	s.S3.PutObject(enginetest.Bucket, enginetest.SlowKey+"state.json", []byte(before))
	expireLock(s)
	s.Declare(enginetest.QueueA)
	s.ClearLog()
	return s
}

// expireLock leaves an expired lock, after which a run does not wait for late creates.
func expireLock(s *enginetest.Stack) {
	s.S3.PutObject(enginetest.Bucket, enginetest.SlowKey+"lock.json", []byte(`{"owner": "killed", "timestamp": 1, "expiresAt": 2, "operation": "deploy"}`))
}

func TestDestroyFindsResourcesNamedAfterAnUnsavedFunction(t *testing.T) {
	t.Parallel()
	s := killWorker(t, "CreateEventSourceMapping")
	s.Want(s.Process().Destroy(), result.Success)
	s.WantOnce("DeleteEventSourceMapping", "DeleteLogGroup", "DeleteFunction", "DeleteRole")
}

func TestCreateCountsAsUnsentOnlyIfAWSConfirmsThatAPrerequisiteIsAbsent(t *testing.T) {
	t.Parallel()
	s := killWorker(t, "CreateRole")
	denied := s.AddFault(sandbox.Fault{Action: "GetFunction", Status: 403, Code: "AccessDeniedException"})
	st := s.Process().Destroy()
	if text := fmt.Sprint(st.Unaddressed); !strings.Contains(text, "creating Logs") || !strings.Contains(text, "creating Mapping") {
		t.Errorf("want the dependent creates reported while the function cannot be read, got %s", text)
	}
	s.RemoveFault(denied)
	expireLock(s)
	s.Want(s.Process().Destroy(), result.Success)
}

func TestDerivedNameDoesNotProveOwnership(t *testing.T) {
	t.Parallel()
	s := killWorker(t, "CreateFunction")
	enginetest.Must(cloudwatchlogs.NewFromConfig(s.Config()).CreateLogGroup(t.Context(), &cloudwatchlogs.CreateLogGroupInput{LogGroupName: new("/aws/lambda/Slow-Worker")}))
	mapping := enginetest.Must(lambda.NewFromConfig(s.Config()).CreateEventSourceMapping(t.Context(), &lambda.CreateEventSourceMappingInput{
		FunctionName: new("arn:aws:lambda:us-east-1:123456789012:function:Slow-Worker"), EventSourceArn: new("arn:aws:sqs:us-east-1:123456789012:a"),
	}))
	st := s.Process().Destroy()
	if s.CountRequests("DeleteLogGroup")+s.CountRequests("DeleteEventSourceMapping") > 0 || !strings.Contains(fmt.Sprint(st.Unaddressed), *mapping.UUID) {
		t.Errorf("want both resources kept, and the untagged mapping reported\n%s", &s.Output)
	}
}
