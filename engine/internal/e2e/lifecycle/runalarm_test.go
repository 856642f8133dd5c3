package lifecycle_test

import (
	"slices"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/cloudwatch/types"

	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
)

func TestTriggeredRollbackAlarmKeepsTheRemainingStacksFromStarting(t *testing.T) {
	const ok, alarm = types.StateValueOk, types.StateValueAlarm
	for name, c := range map[string]struct {
		// states holds the alarm's state at each read: one read when the run starts, then one
		// before and one after each stack's changes. The last state persists.
		states        []types.StateValue
		started, kept int
	}{
		"in the first stack":     {[]types.StateValue{ok, ok, alarm}, 1, 0},
		"the rollback clears it": {[]types.StateValue{ok, ok, alarm, ok}, 1, 0},
		"before the first stack": {[]types.StateValue{ok, alarm}, 0, 0},
		"between the stacks":     {[]types.StateValue{ok, ok, ok, alarm}, 1, 1},
		"it recovers and recurs": {[]types.StateValue{alarm, alarm, ok, alarm}, 1, 1},
		"since before the run":   {[]types.StateValue{alarm}, 2, 2},
	} {
		t.Run(name, func(t *testing.T) {
			withScripted(t, func(s *scriptedAccount) {
				reads := 0
				s.watch(func() types.StateValue { reads++; return c.states[min(reads, len(c.states))-1] })
				s.options.RollbackTriggers.MonitoringTime, s.options.StackConcurrency = 0, 1
				const bucket = `"Files": {"Type": "AWS::S3::Bucket"}`
				enginetest.WriteApp(s.t, s.dir, map[string]string{"A": bucket, "B": bucket})
				s.ClearLog()
				run := enginetest.Must(s.engine().Deploy(s.t.Context(), s.options))
				failed := slices.DeleteFunc(run.Stacks, func(st *result.Stack) bool { return st.Outcome == result.Success })
				for _, st := range failed {
					s.wantText(st.Message, "went to ALARM")
				}
				if started, kept := len(enginetest.NamesOf(s.Log(), "CreateBucket")), 2-len(failed); started != c.started || kept != c.kept {
					s.t.Errorf("%d stacks started and %d kept the release, want %d and %d", started, kept, c.started, c.kept)
				}
			})
		})
	}
}
