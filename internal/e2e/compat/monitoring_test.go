package compat

import (
	"bufio"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/cloudwatch"
	"github.com/aws/aws-sdk-go-v2/service/cloudwatch/types"
)

const trigger = " --rollback-trigger-alarm-arns arn:aws:cloudwatch:" + region + ":123456789012:alarm:Errors"

func (a *account) setAlarm(state types.StateValue) {
	client := cloudwatch.NewFromConfig(a.Config())
	_, err := client.PutMetricAlarm(a.t.Context(), &cloudwatch.PutMetricAlarmInput{
		AlarmName: new("Errors"), Namespace: new("Shop"), MetricName: new("Errors"), Statistic: types.StatisticSum, Period: new(int32(60)),
		EvaluationPeriods: new(int32(1)), ComparisonOperator: types.ComparisonOperatorGreaterThanThreshold, Threshold: new(1.0),
	})
	check(a.t, err)
	_, err = client.SetAlarmState(a.t.Context(), &cloudwatch.SetAlarmStateInput{AlarmName: new("Errors"), StateValue: state, StateReason: new("set by the test")})
	check(a.t, err)
}

// killAt kills a command once it logs text.
func (a *account) killAt(line, text string) {
	a.t.Helper()
	cmd := a.command(line)
	log, err := cmd.StderrPipe()
	check(a.t, err)
	check(a.t, cmd.Start())
	defer cmd.Wait()
	for lines := bufio.NewScanner(log); lines.Scan(); {
		if strings.Contains(lines.Text(), text) {
			check(a.t, cmd.Process.Kill())
			return
		}
	}
	a.t.Fatalf("%s did not log %q", line, text)
}

func TestAlarmMonitoringResumesAfterUpgrade(t *testing.T) {
	scenarioNamed("monitored").forEachBucket(t, func(a *account) {
		a.setAlarm(types.StateValueOk)
		a.killAt("deploy --app v2 --monitoring-time-minutes 5"+trigger, "the changes are live")
		a.wantResources("App-Added=added", "App-Pointer=renamed", "App-Queue", "renamed", "settings-2")
	})
}

// The earlier release was killed while it monitored alarms after a deploy. The deploy's new queue
// was already in use and may hold messages, so a rollback must not delete it.
func TestRollbackAfterInterruptedAlarmMonitoringKeepsNewQueue(t *testing.T) {
	scenarioNamed("monitored").forEachBucket(t, func(a *account) {
		a.wantExit(2, rollback.command)
		a.wantResources("App-Pointer=App-Queue", "App-Queue", "renamed", "settings-1")
	})
}
