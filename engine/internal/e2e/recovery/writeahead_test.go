package recovery_test

import (
	"strings"
	"testing"
	"time"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/sandbox"
)

// If a run is killed or cannot save state just after it deletes or updates a queue, state no longer
// matches AWS. The next deploy must still bring AWS in line with its template, whether that is the
// old or the new one.
func TestDeployMatchesTemplateAfterKillBetweenAWSCallAndStateSave(t *testing.T) {
	t.Parallel()
	enginetest.ConsentToDataLoss(t)
	killed := sandbox.Fault{Status: 400, Code: "Gone", Message: "killed"}
	unsaved := sandbox.Fault{Service: "s3", Action: "PutObject", Mentions: "state.json", Status: 403, Code: "AccessDenied"}
	fails := func(f *enginetest.QueueStack) {
		_, _ = f.TryDeploy(true, false, enginetest.QueueA2, enginetest.QueueB, enginetest.BreakingParameter)
	}
	for name, c := range map[string]struct {
		before    []string // deployed without a fault
		action    string   // the last AWS call that takes effect before the kill
		dead      sandbox.Fault
		killedRun func(*enginetest.QueueStack)
		next      []string
		want      string
	}{
		"rollback, then fixed forward":         {nil, "DeleteQueue", killed, fails, []string{enginetest.QueueA2, enginetest.QueueB, enginetest.BreakingParameter}, "a 60, b 30"},
		"rollback, then the previous app":      {[]string{enginetest.QueueB0}, "DeleteQueue", killed, fails, []string{enginetest.QueueB0}, "b 30"},
		"rollback whose state is not saved":    {nil, "DeleteQueue", unsaved, fails, []string{enginetest.QueueA2, enginetest.QueueB, enginetest.BreakingParameter}, "a 60, b 30"},
		"rollback of an update, then fixed":    {[]string{enginetest.QueueA, enginetest.QueueB}, "SetQueueAttributes", killed, fails, []string{enginetest.QueueA2, enginetest.QueueB, enginetest.BreakingParameter}, "a 60, b 30"},
		"rollback of an update, then reverted": {[]string{enginetest.QueueA, enginetest.QueueB}, "SetQueueAttributes", killed, fails, []string{enginetest.QueueA, enginetest.QueueB}, "a 30, b 30"},
		"command rollback, then fixed forward": {nil, "DeleteQueue", killed, func(f *enginetest.QueueStack) {
			_, _ = f.Engine().Rollback(f.T.Context(), engine.RollbackOptions{Stack: "Shop", ResourceTimeout: time.Minute})
		}, []string{enginetest.QueueA2, enginetest.QueueB, enginetest.BreakingParameter}, "a 60, b 30"},
		"removed from the template, then reverted": {[]string{enginetest.QueueA, enginetest.QueueB}, "DeleteQueue", killed, func(f *enginetest.QueueStack) {
			_, _ = f.TryDeploy(false, false, enginetest.QueueA)
		}, []string{enginetest.QueueA, enginetest.QueueB}, "a 30, b 30"},
		"slow update, then reverted": {[]string{enginetest.QueueA}, "SetQueueAttributes", killed, func(f *enginetest.QueueStack) {
			_, _ = f.TryDeploy(false, false, enginetest.QueueA2)
		}, []string{enginetest.QueueA}, "a 30"},
		"deleted first, then not replaced after all": {[]string{enginetest.QueueA}, "DeleteQueue", killed, func(f *enginetest.QueueStack) {
			opt := enginetest.DeployAll(t, f.Dir)
			opt.Replacements = engine.Replacements{Recreate: []string{"A"}, LoseData: []string{"A"}}
			_, _ = f.Engine().Deploy(f.T.Context(), opt)
		}, []string{enginetest.QueueA}, "a 30"},
	} {
		t.Run(name, func(t *testing.T) {
			_, aws := enginetest.NewEngine(t)
			f := &enginetest.QueueStack{T: t, AWS: aws, Dir: t.TempDir(), Slow: strings.HasPrefix(name, "slow")}
			if c.before != nil {
				f.Deploy(result.Success, c.before...)
			}
			if strings.HasPrefix(name, "command") {
				if run, err := f.TryDeploy(true, true, enginetest.QueueA2, enginetest.QueueB, enginetest.BreakingParameter); err != nil || run.Outcome != result.Failed {
					t.Fatalf("got %v %+v; want a failure", err, run)
				}
			}
			nth := 1
			if c.action == "SetQueueAttributes" && !f.Slow {
				nth = 2 // the first call is the deploy's, the second the rollback's
			}
			f.KillAfter(c.action, nth, c.dead, func() { c.killedRun(f) })
			run, err := f.TryDeploy(false, false, c.next...)
			if err != nil || run.Outcome.ExitCode() != 0 {
				t.Errorf("got %v %s: %+v; want exit code 0", err, run.Outcome, run.Stacks[0])
			}
			if got := f.Timeouts(); got != c.want {
				t.Errorf("got %s, want %s", got, c.want)
			}
			for _, o := range aws.S3.Objects(enginetest.Bucket) {
				if strings.HasSuffix(o.Key, "/pending.json") || strings.HasSuffix(o.Key, "/rollback-journal.json") {
					t.Errorf("%s was not removed: %s", o.Key, o.Body)
				}
			}
			f.Deploy(result.NoChange, c.next...)
		})
	}
}

func TestDestroyHonorsRetainPolicyForResourceOfKilledDeploy(t *testing.T) {
	t.Parallel()
	_, aws := enginetest.NewEngine(t)
	f := &enginetest.QueueStack{T: t, AWS: aws, Dir: t.TempDir()}
	f.KillAfter("CreateQueue", 1, sandbox.Fault{Status: 400, Code: "Gone"}, func() {
		_, _ = f.TryDeploy(false, false, `"A": {"Type": "AWS::SQS::Queue", "DeletionPolicy": "Retain"}`)
	})
	run, err := f.Engine().Destroy(t.Context(), engine.DestroyOptions{Selection: enginetest.DeployAll(t, f.Dir).Selection, ResourceTimeout: time.Minute})
	if got := f.Timeouts(); err != nil || run.Outcome != result.Success || got != "Shop-A 30" {
		t.Errorf("got %v %s, and AWS has %q; want success and the queue kept", err, run.Outcome, got)
	}
}
