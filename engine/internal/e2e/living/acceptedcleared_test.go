package living_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/cloudwatch"
	cwtypes "github.com/aws/aws-sdk-go-v2/service/cloudwatch/types"
	"github.com/aws/aws-sdk-go-v2/service/eventbridge"

	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/internal/sandbox"
)

const onCall = "arn:aws:sns:us-east-1:123456789012:on-call"

// newPagingAlarm returns an alarm with a threshold of 1, whose OKActions were set by hand and accepted.
func newPagingAlarm(t *testing.T) (a *adopter, okActions func() string) {
	t.Helper()
	a = newAdopter(t, sandbox.Moto, "CloudWatch::Alarm", `"AlarmName": "errors", "ComparisonOperator": "GreaterThanThreshold",
		"EvaluationPeriods": 1, "MetricName": "m", "Namespace": "n", "Period": 60, "Statistic": "Sum"`)
	a.release(`"Threshold": 1`)
	client := cloudwatch.NewFromConfig(a.Config())
	enginetest.Must(client.PutMetricAlarm(t.Context(), &cloudwatch.PutMetricAlarmInput{
		AlarmName: new("errors"), ComparisonOperator: cwtypes.ComparisonOperatorGreaterThanThreshold, EvaluationPeriods: new(int32(1)),
		MetricName: new("m"), Namespace: new("n"), Period: new(int32(60)), Statistic: cwtypes.StatisticSum, Threshold: new(1.0),
		ActionsEnabled: new(true), OKActions: []string{onCall},
	}))
	a.accept()
	return a, func() string {
		return strings.Join(enginetest.Must(client.DescribeAlarms(t.Context(), nil)).MetricAlarms[0].OKActions, " ")
	}
}

func TestRollbackRestoresAnAcceptedValueThatAnotherPropertysUpdateCleared(t *testing.T) {
	t.Parallel()
	for name, readDenied := range map[string]bool{"from AWS": false, "from the baseline if the read is denied": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			a, okActions := newPagingAlarm(t)
			declared := a.SavedState().Row("It").Properties
			if readDenied {
				a.AddFault(sandbox.Fault{Action: "DescribeAlarms", Status: 403, Code: "AccessDenied", Optional: true})
			}
			a.failAfter(`"Threshold": 2`)
			a.RemoveFault("")
			a.wantInAWS(okActions(), "")
			a.rollBack(declared)
			a.wantInAWS(okActions(), onCall)
			a.wantNoDrift()
		})
	}
}

func TestRollbackKeepsARuleDisabledIfThatWasAccepted(t *testing.T) {
	t.Parallel()
	a := newAdopter(t, sandbox.Moto, "Events::Rule", `"Name": "nightly"`)
	a.release(`"ScheduleExpression": "rate(1 day)"`)
	client := eventbridge.NewFromConfig(a.Config())
	enginetest.Must(client.DisableRule(t.Context(), &eventbridge.DisableRuleInput{Name: new("nightly")}))
	a.accept()
	a.failAndRollBack(`"ScheduleExpression": "rate(2 days)"`)
	rule := enginetest.Must(client.DescribeRule(t.Context(), &eventbridge.DescribeRuleInput{Name: new("nightly")}))
	a.wantInAWS(fmt.Sprint(rule.State, " ", *rule.ScheduleExpression), "DISABLED rate(1 day)")
}

func TestUpdateWithACallOfItsOwnRecordsNoOtherAcceptedValue(t *testing.T) {
	t.Parallel()
	a, okActions := newPagingAlarm(t)
	a.ClearLog()
	a.failAndRollBack(`"Threshold": 1`, `"Tags": [{"Key": "team", "Value": "shop"}]`)
	if n := a.CountRequests("PutMetricAlarm"); n > 0 {
		t.Errorf("a change of tags and its rollback sent the alarm %d times", n)
	}
	a.wantInAWS(okActions(), onCall)
}
