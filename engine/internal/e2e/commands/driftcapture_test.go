package commands_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/sandbox"
)

// A drift baseline is a resource's properties as read back from AWS after a deploy. It is read
// while other resources are still being created. If the read finishes in time, the baseline is
// saved with the final state, without locking the stack again.
func TestDriftBaselinesAreReadDuringDeploy(t *testing.T) {
	t.Parallel()
	e, aws := enginetest.NewEngine(t)
	dir := t.TempDir()
	enginetest.WriteApp(t, dir, map[string]string{"Shop": `
		"Q": {"Type": "AWS::SQS::Queue", "Properties": {"DelaySeconds": 5}},
		"T": {"Type": "AWS::SNS::Topic", "Properties": {"DisplayName": "t"}},
		"P": {"Type": "AWS::SSM::Parameter", "Properties": {"Type": "String", "Value": {"Ref": "T"}}},
		"L": {"Type": "AWS::SQS::Queue", "Properties": {"DelaySeconds": 6, "Tags": [{"Key": "p", "Value": {"Ref": "P"}}]}}`})
	opt := enginetest.DeployAll(t, dir)
	opt.Baselines = true
	making := aws.AddFault(sandbox.Fault{Service: "sns", Action: "CreateTopic", Hold: true})
	deployed := make(chan error, 1)
	go func() {
		run, err := e.Deploy(t.Context(), opt)
		if run.Outcome.ExitCode() != 0 {
			err = fmt.Errorf("%w: %+v", err, run.Stacks)
		}
		deployed <- err
	}()
	for _, read := range []string{"ListQueueTags", "GetQueueAttributes"} {
		enginetest.Must(aws.Await(t.Context(), 1, finished(read)))
	}
	// The deploy does not wait for slow baseline reads, so delay a later create to let them finish.
	aws.AddFault(sandbox.Fault{Action: "PutParameter", Delay: time.Second})
	aws.Release(making)
	if err := <-deployed; err != nil {
		t.Fatal(err)
	}
	if row := recordOfShop(t, aws).Row("Q"); row.Observed == nil || row.Observed.Value("DelaySeconds") == nil {
		t.Errorf("baseline = %v, want DelaySeconds in it", row.Observed)
	}
	e.CaptureBaselines(t.Context())
	if row := recordOfShop(t, aws).Row("L"); row.Observed == nil {
		t.Error("the queue that was created last has no drift baseline")
	}
	if n := len(slices.DeleteFunc(aws.Log(), func(r sandbox.Request) bool { return r.Action != "GetQueueAttributes" })); n != 2 {
		t.Errorf("two queues were read %d times; want 2", n)
	}
}

// If reading a resource's drift baseline is slow, the deploy waits only briefly, then saves state
// and unlocks without it. CaptureBaselines saves the baseline afterwards.
func TestSlowReadForDriftDetectionDoesNotBlockDeploy(t *testing.T) {
	t.Parallel()
	e, aws := enginetest.NewEngine(t)
	dir := t.TempDir()
	enginetest.WriteApp(t, dir, map[string]string{"Shop": `"Q": {"Type": "AWS::SQS::Queue", "Properties": {"DelaySeconds": 5}}`})
	opt := enginetest.DeployAll(t, dir)
	opt.Baselines = true
	reading := aws.AddFault(sandbox.Fault{Service: "sqs", Action: "GetQueueAttributes", Hold: true, Optional: true})
	if run, err := e.Deploy(t.Context(), opt); err != nil || run.Outcome.ExitCode() != 0 {
		t.Fatalf("%v: %+v; want exit code 0", err, run)
	}
	if _, locked := aws.S3.Object(enginetest.Bucket, "cdkd/Shop/us-east-1/lock.json"); locked {
		t.Error("the stack is still locked")
	}
	if row := recordOfShop(t, aws).Row("Q"); row == nil || row.Observed != nil {
		t.Errorf("state during the read = %+v, want the queue without a baseline", row)
	}
	aws.Release(reading)
	e.CaptureBaselines(t.Context())
	if recordOfShop(t, aws).Row("Q").Observed == nil {
		t.Error("the late baseline was not saved")
	}
}

// An AWS::IAM::Policy shows up among its role's inline policies, so the role's drift baseline must
// be read after the policy is attached.
func TestRoleDriftBaselineIsReadAfterItsPolicyIsAttached(t *testing.T) {
	t.Parallel()
	e, aws := enginetest.NewEngine(t)
	dir := t.TempDir()
	enginetest.WriteApp(t, dir, map[string]string{"Shop": `
		"R": {"Type": "AWS::IAM::Role", "Properties": {"AssumeRolePolicyDocument": {"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Action": "sts:AssumeRole", "Principal": {"Service": "lambda.amazonaws.com"}}]}}},
		"P": {"Type": "AWS::IAM::Policy", "Properties": {"PolicyName": "p", "Roles": [{"Ref": "R"}], "PolicyDocument": {"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Action": "sqs:SendMessage", "Resource": "*"}]}}}`})
	opt := enginetest.DeployAll(t, dir)
	opt.Baselines = true
	if run, err := e.Deploy(t.Context(), opt); err != nil || run.Outcome.ExitCode() != 0 {
		t.Fatalf("%v: %+v; want exit code 0", err, run)
	}
	e.CaptureBaselines(t.Context())
	if recordOfShop(t, aws).Row("R").Observed == nil {
		t.Fatal("the role was not read")
	}
	put := slices.IndexFunc(aws.Log(), func(r sandbox.Request) bool { return r.Action == "PutRolePolicy" })
	for _, r := range aws.Log()[:put] {
		if r.Service == "iam" && strings.HasPrefix(r.Action, "List") {
			t.Errorf("%s was called before PutRolePolicy", r.Action)
		}
	}
}

func finished(action string) func(sandbox.Request) bool {
	return func(r sandbox.Request) bool { return r.Action == action && r.State == sandbox.Done }
}

func recordOfShop(t *testing.T, aws *sandbox.Sandbox) *state.Record {
	t.Helper()
	const key = "cdkd/Shop/us-east-1/state.json"
	o, ok := aws.S3.Object(enginetest.Bucket, key)
	if !ok {
		t.Fatal("the state file is missing")
	}
	r, err := state.ParseRecord(key, o.Body)
	if err != nil {
		t.Fatal(err)
	}
	return r
}
