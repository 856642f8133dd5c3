package lifecycle_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/cloudwatch"
	"github.com/aws/aws-sdk-go-v2/service/sqs"
	"github.com/aws/aws-sdk-go-v2/service/sqs/types"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/sandbox"
)

const renamedTemplate = `{"Resources": {
	"Queue": {"Type": "AWS::SQS::Queue", "Properties": {"QueueName": "half"}},
	"Policy": {"Type": "AWS::SQS::QueuePolicy", "Properties": {"Queues": [{"Ref": "Queue"}], "PolicyDocument": {"Version": "2012-10-17",
		"Statement": [{"Effect": "Allow", "Principal": "*", "Action": "sqs:SendMessage", "Resource": {"Fn::GetAtt": ["Queue", "Arn"]}}]}}},
	"Last": {"Type": "AWS::SSM::Parameter", "DependsOn": ["Policy"], "Properties": {"Type": "String", "Value": "one"}}}}`

// wantPolicy fails the test unless the queue's policy contains action.
func wantPolicy(s *enginetest.Stack, action string) {
	s.T.Helper()
	client := sqs.NewFromConfig(s.Config())
	u, err := client.GetQueueUrl(s.T.Context(), &sqs.GetQueueUrlInput{QueueName: new("half")})
	if err != nil {
		s.T.Fatal(err)
	}
	a, err := client.GetQueueAttributes(s.T.Context(), &sqs.GetQueueAttributesInput{QueueUrl: u.QueueUrl, AttributeNames: []types.QueueAttributeName{"Policy"}})
	if err != nil {
		s.T.Fatal(err)
	}
	if got := a.Attributes["Policy"]; !strings.Contains(got, action) {
		s.T.Errorf("the policy is %s, want one for %s\n%s", got, action, s.Output.String())
	}
}

// A queue policy gets a new logical ID, so its create overwrites the policy of the old logical ID,
// and then the deploy fails. The rollback must restore the old policy. If the rollback fails or is
// disabled, a later rollback or a deploy of the old app must restore it.
func TestQueuePolicyOverwrittenByAFailedDeployIsRestored(t *testing.T) {
	t.Parallel()
	rename := func(s *enginetest.Stack) {
		s.Edit(`"Policy"`, `"Renamed"`)
		s.Edit("SendMessage", "ReceiveMessage")
	}
	goBack := func(s *enginetest.Stack) {
		s.Edit(`"Renamed"`, `"Policy"`)
		s.Edit("ReceiveMessage", "SendMessage")
		s.Edit(`"two"`, `"one"`)
	}
	for name, tt := range map[string]struct {
		noRollback, refused bool
		// then is the later command that restores the policy, or nil if the automatic rollback
		// does.
		then func(*enginetest.Stack, engine.DeployOptions) *result.Stack
	}{
		"by the rollback": {},
		"by the next deploy, when the rollback cannot": {refused: true, then: func(s *enginetest.Stack, opt engine.DeployOptions) *result.Stack {
			goBack(s)
			return s.Process().DeployWith(opt)
		}},
		"by another rollback": {refused: true, then: func(s *enginetest.Stack, _ engine.DeployOptions) *result.Stack {
			run, err := s.Process().Engine.Rollback(s.T.Context(), engine.RollbackOptions{Stack: "Slow", ResourceTimeout: time.Minute})
			if err != nil {
				s.T.Fatal(err)
			}
			goBack(s)
			return run.Stacks[0]
		}},
		"by the next deploy, without a rollback": {noRollback: true, then: func(s *enginetest.Stack, opt engine.DeployOptions) *result.Stack {
			goBack(s)
			return s.Process().DeployWith(opt)
		}},
	} {
		t.Run(name, func(t *testing.T) {
			s := enginetest.StartStack(t, renamedTemplate)
			s.Want(s.Process().DeployWith(engine.DeployOptions{}), result.Success)
			rename(s)
			s.Edit(`"one"`, `"two"`)
			s.AddFault(sandbox.Fault{Action: "PutParameter", Status: 400, Code: "ValidationException", ID: "last"})
			if tt.refused {
				s.AddFault(sandbox.Fault{Action: "SetQueueAttributes", Nth: 2, Status: 403, Code: "AccessDenied", ID: "policy"})
			}
			st := s.Process().DeployWith(engine.DeployOptions{NoRollback: tt.noRollback})
			s.Want(st, result.Failed)
			if st.RolledBack != (tt.then == nil) || tt.refused && len(st.Unaddressed) != 1 {
				t.Errorf("rolled back %t: %+v; want a complete rollback unless it is disabled or denied\n%s", st.RolledBack, st.Unaddressed, s.Output.String())
			}
			if tt.then != nil {
				wantPolicy(s, "sqs:ReceiveMessage")
				s.RemoveFault("policy")
				s.RemoveFault("last")
				s.Want(tt.then(s, engine.DeployOptions{}), result.Success)
			} else {
				s.RemoveFault("last")
				goBack(s)
			}
			wantPolicy(s, "sqs:SendMessage")
			s.Want(s.Process().DeployWith(engine.DeployOptions{}), result.NoChange)
			s.WantSettled()
		})
	}
}

func TestRerunOfFailedDeployKeepsQueuePolicyWhoseLogicalIDChanged(t *testing.T) {
	t.Parallel()
	s := enginetest.StartStack(t, renamedTemplate)
	s.Want(s.Process().DeployWith(engine.DeployOptions{}), result.Success)
	s.Edit(`"Policy"`, `"Renamed"`)
	s.Edit("SendMessage", "ReceiveMessage")
	s.Edit(`"one"`, `"two"`)
	s.AddFault(sandbox.Fault{Action: "PutParameter", Status: 400, Code: "ValidationException", ID: "last"})
	s.Want(s.Process().DeployWith(engine.DeployOptions{NoRollback: true}), result.Failed)
	s.RemoveFault("last")
	s.Want(s.Process().DeployWith(engine.DeployOptions{}), result.Success)
	wantPolicy(s, "sqs:ReceiveMessage")
	s.WantSettled()
	s.Want(s.Process().DeployWith(engine.DeployOptions{}), result.NoChange)
}

// An alarm keeps its name but gets a new logical ID and threshold, and that deploy or its rollback
// is interrupted. After the next deploy, the alarm must have the threshold that the app declares,
// whichever value was written last.
func TestAlarmMatchesTheAppAfterAnInterruptedLogicalIDRename(t *testing.T) {
	t.Parallel()
	alarm := func(id string, threshold int) string {
		return fmt.Sprintf(`%q: {"Type": "AWS::CloudWatch::Alarm", "Properties": {"AlarmName": "a", "Namespace": "n", "MetricName": "m", "Statistic": "Sum",
			"Period": 60, "EvaluationPeriods": 1, "ComparisonOperator": "GreaterThanThreshold", "Threshold": %d}}`, id, threshold)
	}
	for name, tt := range map[string]struct {
		stop      func(*enginetest.Stack)
		id        string
		threshold int
	}{
		"killed, and reverted":    {func(s *enginetest.Stack) { s.KillAfter("PutMetricAlarm", s.Process().Deploy) }, "Old", 1},
		"cancelled, and reverted": {func(s *enginetest.Stack) { s.CancelAt("PutMetricAlarm", (*enginetest.Process).Deploy) }, "Old", 1},
		"its rollback cancelled": {func(s *enginetest.Stack) {
			s.FailDeploy()
			s.ClearLog()
			s.CancelAt("PutMetricAlarm", (*enginetest.Process).Rollback)
		}, "New", 2},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := enginetest.StartStackOn(t, enginetest.WithMoto, "{}")
			s.Declare(alarm("Old", 1))
			s.Want(s.Process().Deploy(), result.Success)
			s.Declare(alarm("New", 2), `"Jobs": {"Type": "AWS::SQS::Queue", "DependsOn": "New"}`)
			s.ClearLog()
			tt.stop(s)
			s.Declare(alarm(tt.id, tt.threshold))
			s.Want(s.Process().Deploy(), result.Success)
			if alarms := enginetest.Must(cloudwatch.NewFromConfig(s.Config()).DescribeAlarms(t.Context(), &cloudwatch.DescribeAlarmsInput{})); *alarms.MetricAlarms[0].Threshold != float64(tt.threshold) {
				t.Errorf("want threshold %d\n%s", tt.threshold, &s.Output)
			}
		})
	}
}
