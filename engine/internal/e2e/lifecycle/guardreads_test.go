package lifecycle_test

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	awsretry "github.com/aws/aws-sdk-go-v2/aws/retry"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/retry"
	"github.com/org/cdkd-action/internal/sandbox"
)

const unnamedQueue = `"Queue": {"Type": "AWS::SQS::Queue"}`

func failing(service, action, mentions string, status int, code string) sandbox.Fault {
	return sandbox.Fault{Service: service, Action: action, Mentions: mentions, Status: status, Code: code, Message: "injected"}
}

func sent(cloud *sandbox.Sandbox, action string) bool {
	return slices.ContainsFunc(cloud.Log(), func(r sandbox.Request) bool { return r.Action == action })
}

// A guard whose own read fails for a whole run either stops the deploy, or says that it was skipped.
func TestGuardWhoseReadFailsStopsOrWarns(t *testing.T) {
	t.Parallel()
	describe := func(status int, code string) sandbox.Fault {
		return failing("cloudformation", "DescribeStacks", "", status, code)
	}
	const (
		exporter = `"Topic": {"Type": "AWS::SNS::Topic"}}, "Outputs": {"Arn": {"Value": {"Ref": "Topic"}, "Export": {"Name": "topic"}}`
		importer = `"Reader": {"Type": "AWS::SNS::Topic", "Properties": {"DisplayName": {"Fn::ImportValue": "topic"}}}`
		refusal  = "could not check whether CloudFormation manages stack S"
		warning  = "could not check for a CloudFormation stack"
	)
	imported := map[string]string{"S": exporter, "User": importer}
	for name, c := range map[string]struct {
		deployed map[string]string
		faults   []sandbox.Fault
		stops    bool
		says     string
	}{
		"CloudFormation, throttled":   {faults: []sandbox.Fault{describe(400, "Throttling")}, stops: true, says: refusal},
		"CloudFormation, 500":         {faults: []sandbox.Fault{describe(500, "InternalFailure")}, stops: true, says: refusal},
		"CloudFormation, 502":         {faults: []sandbox.Fault{describe(502, "BadGateway")}, stops: true, says: refusal},
		"CloudFormation, 503":         {faults: []sandbox.Fault{describe(503, "ServiceUnavailable")}, stops: true, says: refusal},
		"CloudFormation, 504":         {faults: []sandbox.Fault{describe(504, "GatewayTimeout")}, stops: true, says: refusal},
		"CloudFormation, 501":         {faults: []sandbox.Fault{describe(501, "NotImplemented")}, says: warning},
		"CloudFormation, denied":      {faults: []sandbox.Fault{describe(403, "AccessDenied")}, says: "allow cloudformation:DescribeStacks"},
		"CloudFormation, unreachable": {faults: []sandbox.Fault{{Service: "cloudformation", Action: "DescribeStacks", Drop: true}}, says: warning},
		"importer, denied": {deployed: imported, faults: []sandbox.Fault{failing("s3", "GetObject", "User/us-east-1/state.json", 403, "AccessDenied")},
			says: "could not check the imports and resources of stack User"},
		"importer, 500": {deployed: imported, faults: []sandbox.Fault{failing("s3", "GetObject", "User/us-east-1/state.json", 500, "InternalError")},
			stops: true, says: "User/us-east-1/state.json"},
		"registry, denied": {faults: []sandbox.Fault{failing("s3", "", "_cdkd-registry/", 403, "AccessDenied")},
			says: "could not use the stack registry for stack S in us-east-1"},
		"other prefixes, denied": {faults: []sandbox.Fault{failing("s3", "", "_cdkd-registry/", 403, "AccessDenied"), failing("s3", "", "delimiter=", 403, "AccessDenied")},
			says: "could not check other state prefixes"},
		"other prefixes, 500": {faults: []sandbox.Fault{failing("s3", "", "_cdkd-registry/", 403, "AccessDenied"), failing("s3", "", "delimiter=", 500, "InternalError")},
			stops: true, says: "InternalError"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			first, cloud := enginetest.NewEngineOn(t, sandbox.Options{Upstream: sandbox.Kumo})
			dir := t.TempDir()
			if c.deployed != nil {
				enginetest.WriteApp(t, dir, c.deployed)
				enginetest.DeployOne(t, first, dir, "S")
				enginetest.DeployOne(t, first, dir, "User")
			}
			enginetest.WriteApp(t, dir, map[string]string{"S": unnamedQueue})
			for _, f := range c.faults {
				cloud.AddFault(f)
			}
			var mu sync.Mutex
			var said []string
			config := enginetest.ConfigOn(t, cloud)
			config.Observe = func(ev engine.Event) {
				mu.Lock()
				defer mu.Unlock()
				if ev.Omission {
					said = append(said, ev.Text)
				}
			}
			opt := enginetest.DeployAll(t, dir)
			run, _ := engine.New(config).Deploy(retry.Faster(t.Context(), 1000), opt)
			s := run.Stacks[0]
			if stopped := s.Outcome == result.Failed; stopped != c.stops || stopped == sent(cloud, "CreateQueue") {
				t.Errorf("got %s (%s); want the deploy to stop before any change: %t", s.Outcome, s.Message, c.stops)
			}
			if text := fmt.Sprint(said, s.Warnings, s.Message); !strings.Contains(text, c.says) {
				t.Errorf("the result says %s; want %q", text, c.says)
			}
		})
	}
}

func TestPlanListsAFailedCheckForCloudFormationAsNotChecked(t *testing.T) {
	t.Parallel()
	for status, code := range map[int]string{400: "Throttling", 403: "AccessDenied", 500: "InternalFailure"} {
		f := enginetest.NewMigration(t, `{"Resources": {`+unnamedQueue+`}}`)
		f.AWS.AddFault(failing("cloudformation", "DescribeStacks", "", status, code))
		ctx, opt := retry.Faster(t.Context(), 1000), enginetest.DeployAll(t, f.Dir)
		opt.DryRun = true
		diff := enginetest.Must(f.Engine.Diff(ctx, engine.DiffOptions{Selection: opt.Selection}))
		for _, run := range []*result.Run{diff, enginetest.Must(f.Engine.Deploy(ctx, opt))} {
			s := run.Stacks[0]
			if s.Outcome != result.Success || s.Warnings != nil || !strings.Contains(fmt.Sprint(s.Unchecked), "whether CloudFormation already manages") {
				t.Errorf("%s after %s: %s, warnings %q, unchecked %q", run.Command, code, s.Outcome, s.Warnings, s.Unchecked)
			}
		}
	}
}

// Many stacks that are throttled at once use up the SDK's own retries. That must not turn throttling
// into an error that only warns.
func TestCheckForCloudFormationWithManyThrottledStacks(t *testing.T) {
	t.Parallel()
	for count, want := range map[int]result.Outcome{0: result.Failed, 200: result.Success} {
		_, cloud := enginetest.NewEngineOn(t, sandbox.Options{Upstream: sandbox.Kumo})
		config := enginetest.ConfigOn(t, cloud)
		config.AWS.Retryer = func() aws.Retryer { // with the SDK's quota of retries, but without its pauses
			return awsretry.NewStandard(func(o *awsretry.StandardOptions) {
				o.Backoff = awsretry.BackoffDelayerFunc(func(int, error) (time.Duration, error) { return 0, nil })
			})
		}
		dir, stacks := t.TempDir(), map[string]string{}
		for i := range 32 {
			stacks[fmt.Sprint("S", i)] = unnamedQueue
		}
		enginetest.WriteApp(t, dir, stacks)
		throttle := failing("cloudformation", "DescribeStacks", "", 400, "Throttling")
		throttle.Count = count
		cloud.AddFault(throttle)
		opt := enginetest.DeployAll(t, dir)
		opt.StackConcurrency = 32
		run, _ := engine.New(config).Deploy(retry.Faster(t.Context(), 1000), opt)
		for _, s := range run.Stacks {
			if s.Outcome != want || s.Warnings != nil {
				t.Errorf("fault count %d: stack %s: %s (%s), warnings %q; want %s", count, s.Name, s.Outcome, s.Message, s.Warnings, want)
			}
		}
	}
}
