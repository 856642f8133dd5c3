package deploy

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/org/cdkd-action/engine/internal/command/alarm"
	"github.com/org/cdkd-action/engine/internal/command/converge"
	"github.com/org/cdkd-action/engine/internal/command/rollback"
	"github.com/org/cdkd-action/engine/internal/operation/step"
	"github.com/org/cdkd-action/engine/internal/stack/app"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/routine"
	"github.com/org/cdkd-action/internal/stackname"
)

// hasTriggers reports whether this deployer monitors CloudWatch alarms as rollback triggers. A
// nested stack never does, because the monitoring of its top-level stack covers it.
func (d *deployer) hasTriggers() bool {
	return len(d.job.triggers.AlarmARNs) > 0 && d.parent == nil && !d.job.cleanupOnly()
}

// findUnmonitored returns the rollback journal's record of the latest run that stopped with its
// changes still in effect, or nil. Those changes have not passed alarm monitoring, so this deploy
// monitors them even if it changes nothing itself.
func (d *deployer) findUnmonitored(ctx context.Context) (*state.Segment, error) {
	if !d.hasTriggers() {
		return nil, nil
	}
	journal, err := d.stack.checkpoint.Objects.ReadUndoable(ctx)
	if journal == nil {
		return nil, err
	}
	for _, segment := range slices.Backward(journal.Segments) {
		deleted := slices.ContainsFunc(segment.Operations, func(op *state.Operation) bool { return op.ChangeType == state.OpDelete })
		if deleted || segment.PreviousOutputs != nil {
			// A run saves its outputs and deletes resources only after it has passed alarm monitoring.
			break
		}
		if len(segment.Operations) > 0 && (segment.Reason == state.Interrupted || segment.Reason == state.NoRollback) {
			return segment, nil
		}
	}
	return nil, nil
}

// checkAlarms fails a stack before its first change if an alarm has already gone off during the
// run. The exception is a deploy that only resumes an earlier run: those changes are already live,
// so the deploy continues to the monitoring phase, which rolls them back.
func (d *deployer) checkAlarms(ctx context.Context, changesResources bool) error {
	if !d.hasTriggers() || (!changesResources && !d.plan.Plan.Changed()) {
		return nil
	}
	ctx, cancel := d.stack.env.Config.Window.Interruptible(ctx)
	defer cancel()
	if err := d.job.triggers.Poll(ctx, d.liveSince()); err != nil && d.liveSince().IsZero() {
		return fmt.Errorf("not deployed: %w", err)
	}
	return nil
}

// monitored wraps goal so that the rollback trigger alarms, if there are any, are watched while it
// is applied.
func (d *deployer) monitored(goal converge.Goal) converge.Goal {
	if !d.hasTriggers() {
		return goal
	}
	return monitoredGoal{goal, d}
}

// A monitoredGoal applies a deploy's changes while it watches the rollback trigger alarms. It
// watches from the first change until the cleanup phase, in which old resources are deleted.
type monitoredGoal struct {
	converge.Goal
	deployer *deployer
}

func (g monitoredGoal) Apply(ctx context.Context) error {
	d, s := g.deployer, g.deployer.stack
	reads, cancel := s.env.Config.Window.Interruptible(ctx)
	defer cancel()
	watch := d.job.triggers.Watch(s.report, d.liveSince())
	err := g.applyWatched(ctx, watch)
	if err == nil {
		err = d.monitor(reads, watch)
	}
	if run.Is[*alarm.Error](err) {
		s.report.Notice("%v", err)
		s.rollback.EarlierRunsFollow = d.unmonitored != nil && !s.session.run.Options.NoRollback
	}
	return err
}

// liveSince returns the start time of the unfinished run whose changes this deploy resumes. It
// returns zero if there is no such run, or if this deploy makes new changes.
func (d *deployer) liveSince() time.Time {
	// Deletes do not count as new changes, even in nested stacks. The unfinished run stopped before
	// its deletes, so they are still in the plan.
	if d.unmonitored == nil || createsOrUpdates(d.plan.Plan) {
		return time.Time{}
	}
	return state.RunBegan(d.unmonitored.RunID)
}

func createsOrUpdates(p *plan.Plan) bool {
	return slices.ContainsFunc(p.Changes, func(c *plan.Change) bool {
		return c.Action != plan.NoChange && !c.Gone() && (c.Type != stackname.NestedType || c.Action != plan.Update || len(c.Properties) > 0)
	}) || slices.ContainsFunc(p.Children, createsOrUpdates)
}

// applyWatched runs the creates and updates, and aborts them if an alarm goes off.
func (g monitoredGoal) applyWatched(ctx context.Context, watch *alarm.Watch) error {
	s := g.deployer.stack
	watching, stop := context.WithCancel(ctx)
	defer stop()
	var wg routine.Group
	var fired error
	wg.Go(func() {
		if fired = watch.During(watching); fired != nil {
			// SetLive must come before Abort, because an aborted nested stack starts its rollback
			// at once.
			s.checkpoint.Journal.SetLive()
			s.checkpoint.Abort()
		}
	})
	err := g.Goal.Apply(ctx)
	stop()
	wg.Wait()
	if fired == nil {
		return err
	}
	return errors.Join(fired, s.checkpoint.StopCause(), g.deployer.recordLive())
}

// recordLive saves the state and the rollback journal, so that the changes can still be rolled back
// if the run is killed after this point.
func (d *deployer) recordLive() error {
	cp := d.stack.checkpoint
	cp.Journal.SetLive()
	cp.Commit(addedReferences(d.plan.Evaluator()))
	if err := cp.State.FlushOrFail(); err != nil {
		return err
	}
	return cp.Journal.RecordLive()
}

// monitor watches the alarms for the configured monitoring time after the changes are live. It
// fails if an alarm goes off.
func (d *deployer) monitor(ctx context.Context, watch *alarm.Watch) error {
	s, period := d.stack, d.job.triggers.MonitoringTime
	if err := d.recordLive(); err != nil {
		return err
	}
	if period > 0 {
		s.report.Notice("the changes are live; monitoring the rollback triggers for %s", period)
	}
	defer step.Heartbeat(func(elapsed time.Duration) {
		s.report.Notice("monitoring the rollback triggers, %s of %s elapsed", elapsed, period)
	})()
	err := watch.For(ctx, period, s.checkpoint.Stop())
	if err = cmp.Or(s.checkpoint.StopCause(), err); err != nil {
		return err
	}
	// Monitoring has passed, so remove this run from the rollback journal. If the entry stayed and
	// the run were killed during the cleanup, a rollback would not know which resources had been
	// deleted.
	if err := s.checkpoint.Journal.Withdraw(); err != nil {
		s.report.Warn("%v", err)
	}
	return nil
}

// rollBackEarlierRuns completes the rollback after an alarm. The automatic rollback reverts only
// this run, but the monitored changes include those of the unfinished runs that it resumed. They
// are reverted here, in the same way as by the rollback command.
func (d *deployer) rollBackEarlierRuns(ctx context.Context) {
	s := d.stack
	if !s.rollback.EarlierRunsFollow || s.env.Config.Window.Interrupted() || s.checkpoint.TakenOver() {
		return
	}
	// The rollback needs its own run ID, because the deploy's event history is already closed.
	r := run.New(s.env, s.session.run.Store, state.NewRunID(time.Now()), s.session.run.Options)
	again := newStack(newSession(r), &app.Target{Name: s.target.Name, Region: s.target.Region, DisplayName: s.target.DisplayName, Environment: s.target.Environment}, nil)
	if err := again.rollback.Command(ctx, rollback.Options{LockWait: r.Options.LockWait}); err != nil {
		again.report.Skipped("", "", "", "the changes of earlier runs were not rolled back: "+err.Error(), cmp.Or(run.Remedy(err), s.report.NeedsLock("run `"+s.report.RollbackCommand()+"`")))
	}
	s.rollback.TakeAdvice(again.rollback)
	done := again.report.Result()
	s.report.Edit(func(res *result.Stack) {
		run.AddWarnings(res, done)
		res.Unaddressed = run.AppendUnique(res.Unaddressed, done.Unaddressed...)
		res.Pending, res.Changed, res.Counts.Skipped = done.Pending, res.Changed || done.Changed, len(res.Unaddressed)
		res.RolledBack, res.RollbackIncomplete = len(res.Unaddressed) == 0, len(res.Unaddressed) > 0
	})
}
