package rollback

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/org/cdkd-action/engine/internal/model/restype"
	"github.com/org/cdkd-action/engine/internal/model/staterow"
	"github.com/org/cdkd-action/engine/internal/operation/step"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/analysis/refmatch"
	"github.com/org/cdkd-action/internal/provider"
	"github.com/org/cdkd-action/internal/provider/cloudcontrol"
	"github.com/org/cdkd-action/internal/routine"
	"github.com/org/cdkd-action/internal/stackname"
)

// The failed release's tasks serve until an ECS service has rolled back, so the run's older reverts wait
// for that rollout. The old tasks may need one of those reverts, however. The first wait therefore ends
// as soon as they keep failing, and the service is restarted after the other reverts. That first
// wait lasts until the timeout if the tasks stay pending, if the role may not list them, or if the
// service goes through Cloud Control.

// waitsForServices reports whether the undo of this run waits for the rollouts of ECS services. The command
// does not while older runs have updates to revert, because a service may be unable to start without
// them. It can then delete resources that the serving tasks still use.
func (g *goal) waitsForServices() bool {
	return g.stack.Run.WaitsForRollouts() && !g.olderUpdatesFollow()
}

func (g *goal) olderUpdatesFollow() bool {
	if g.parent != nil && g.parent.olderUpdatesFollow() {
		return true
	}
	return g.undoesLater(func(op *state.Operation) bool { return op.ChangeType == state.OpUpdate })
}

// undoesLater reports whether the command goes on to undo a matching operation of an older run.
func (g *goal) undoesLater(match func(*state.Operation) bool) bool {
	return g.owner.family.requested && slices.ContainsFunc(g.older, match)
}

// isIntermediate reports whether op's service returns to a release that the command undoes next.
func (g *goal) isIntermediate(op *state.Operation) bool {
	createdIt := func(older *state.Operation) bool {
		return older.LogicalID == op.LogicalID && older.ChangeType == state.OpCreate
	}
	return op.ResourceType == restype.ECSService && (g.olderUpdatesFollow() || g.undoesLater(createdIt))
}

// awaitsRollout reports whether op updated an ECS service in place, and its revert waits for the old tasks.
func (g *goal) awaitsRollout(op *state.Operation) bool {
	updated := op.ResourceType == restype.ECSService && op.Previous != nil && !isReplacement(op)
	return updated && g.stack.Run.WaitsForRollouts() && !g.isIntermediate(op)
}

// findServices returns the logical IDs of the ECS services that the run updated, and of the nested stacks
// in which it updated one. It returns nil if no other revert has to wait for them.
func (g *goal) findServices(ctx context.Context) []string {
	updates := slices.DeleteFunc(slices.Concat(g.operations, g.failedUpdates), func(op *state.Operation) bool { return op.ChangeType != state.OpUpdate })
	if len(updates) < 2 || !g.waitsForServices() {
		return nil
	}
	ctx, cancel := g.stack.Run.Env.Config.Window.Interruptible(ctx)
	defer cancel()
	return g.servicesAmong(ctx, g.stack.Target.Name, updates)
}

func (g *goal) servicesAmong(ctx context.Context, stack string, operations []*state.Operation) (ids []string) {
	found := make([]bool, len(operations))
	var reads routine.Group
	for i, op := range operations {
		switch {
		case op.ChangeType != state.OpUpdate:
		case op.ResourceType == stackname.NestedType:
			reads.Go(func() { found[i] = g.updatedServiceIn(ctx, stackname.Child(stack, op.LogicalID)) })
		default:
			found[i] = op.ResourceType == restype.ECSService
		}
	}
	reads.Wait()
	for i, op := range operations {
		if found[i] {
			ids = append(ids, op.LogicalID)
		}
	}
	return ids
}

// updatedServiceIn reports whether the run may have updated an ECS service in a nested stack.
func (g *goal) updatedServiceIn(ctx context.Context, stack string) bool {
	journal, err := g.stack.Run.Store.Stack(stack, g.stack.Target.Region).ReadJournal(ctx)
	if err != nil {
		return true // the nested stack's own rollback reports a lasting error
	}
	segment := journal.Segment(g.scope.runID)
	return segment != nil && g.servicesAmong(ctx, stack, slices.Concat(segment.Operations, segment.Failed)) != nil
}

// revertOf returns the step that an attempt's next try sends, apart from the operation and the row.
func (g *goal) revertOf(a *attempt) step.Revert {
	if !g.awaitsRollout(a.Op) {
		return step.Revert{AwaitsPolicy: a.awaitsPolicy}
	}
	if a.tries == 0 {
		// ECS may have started the old tasks already, with the failed deploy's values. The revert alone would keep them.
		restart := a.Failed && !g.sameRun() && g.readsRestoredValue(a.Op)
		return step.Revert{Provisional: true, Mode: provider.RevertMode{Restart: restart, EndEarly: true, TaskFailed: g.explainWait(a.Op, true)}}
	}
	// The reverts of a parent stack have yet to follow, so a nested stack must not wait for a timeout.
	endEarly := g.owner.parent != nil
	return step.Revert{Mode: provider.RevertMode{Restart: step.TasksFailed(a.err), EndEarly: endEarly, TaskFailed: g.explainWait(a.Op, endEarly)}}
}

// explainWait returns a function that says once how to skip the wait, which can be long if each task
// takes minutes to fail.
func (g *goal) explainWait(op *state.Operation, endsEarly bool) func(limit int) {
	var once sync.Once
	return func(limit int) {
		once.Do(func() {
			end, command := "the rollback waits until the old tasks run, or until its timeout", g.report.RollbackCommand()
			if endsEarly {
				end = fmt.Sprintf("the rollback stops waiting once %d tasks have failed", limit)
			}
			if g.revertsFailedUpdates() {
				command += " --revert-failed"
			}
			g.notice(op, "ECS reports a problem with the old tasks; %s. To skip the wait, and delete the new resources even if tasks still use them, "+
				"cancel this run and run `%s --wait default`", end, command)
		})
	}
}

func (g *goal) revertsFailedUpdates() bool {
	return len(g.failedUpdates) > 0 || (g.parent != nil && g.parent.revertsFailedUpdates())
}

// waitFailed reports whether a service's revert was sent, but its rollout failed or timed out.
func waitFailed(err error) bool {
	return run.Is[*provider.SettleError](err) || run.Is[*run.TimeoutError](err) || run.Is[*cloudcontrol.FailedError](err)
}

// awaitsRestart reports whether the first wait for a service has failed, and no second one has begun.
func (g *goal) awaitsRestart(a *attempt) bool {
	return a.tries == 1 && waitFailed(a.err) && g.awaitsRollout(a.Op)
}

// noteFailedRollout keeps all replacements until the end, because the failed release's tasks still serve.
func (g *goal) noteFailedRollout(a *attempt) {
	g.rolloutFailed.Store(true)
	if failure, ok := errors.AsType[*provider.SettleError](a.err); ok && step.TasksFailed(failure) {
		g.restartsDue.Add(1)
		g.notice(a.Op, "%s", strings.TrimSpace("the old tasks have failed, so the rollback sends any remaining reverts and then restarts the service. "+failure.Detail))
	}
}

var errAfterRestart = fmt.Errorf("%w until a service has restarted", errNeeded)

// checkNestedMayStart returns errAfterRestart if a service that awaits its restart still uses a nested
// stack's new outputs. The nested stack could not delete what they name, and is rolled back only once.
func (g *goal) checkNestedMayStart(op *state.Operation) error {
	if g.restartsDue.Load() == 0 {
		return nil
	}
	previous := refmatch.Strings(op.Previous.Attributes)
	gained := slices.DeleteFunc(refmatch.Strings(g.inv.Row(op.LogicalID).Attributes), func(output string) bool { return slices.Contains(previous, output) })
	for _, u := range g.users() {
		held := refmatch.Strings(u.properties)
		if row := g.inv.Row(u.logicalID); row != nil {
			held = append(held, refmatch.Strings(row.Properties)...)
		}
		if slices.ContainsFunc(gained, func(output string) bool { return refmatch.RefersTo(held, output) }) {
			return errAfterRestart
		}
	}
	return nil
}

// awaitEarlierRevert waits for the rollout of an ECS service that an earlier rollback reverted. State
// does not say whether that rollout finished, and the failed release's tasks serve until it does.
func (g *goal) awaitEarlierRevert(ctx context.Context, op *state.Operation, row *state.Resource, mode provider.RevertMode) error {
	if abandoned := op.Properties.String("TaskDefinition"); abandoned != row.Properties.String("TaskDefinition") {
		mode.Abandoned = abandoned
	}
	err := g.repairer.Executor().AwaitRollout(ctx, op.LogicalID, row, mode)
	if failure, ok := errors.AsType[*provider.SettleError](err); (ok && failure.State == "INACTIVE") || errors.Is(err, provider.ErrNotFound) {
		return nil // a deleted service has no tasks
	}
	if provider.AccessDenied(err) {
		g.report.WarnOfUnreadRollout(op.LogicalID, op.ResourceType, err)
		return nil
	}
	return err
}

// revertInPlace undoes a completed update. s has the settings of this try.
func (g *goal) revertInPlace(ctx context.Context, op *state.Operation, row *state.Resource, s step.Revert) error {
	s.Operation, s.Row = g.restored.rebaseInPlace(g.router, op), row
	s.Exact = s.Operation == op
	sentEarlier := g.awaitsRollout(op) && !g.sameRun() && staterow.AlreadyUndone(op, row)
	switch {
	case sentEarlier && s.Mode.Restart: // the service may have returned to the failed release
		s.Row = row.Clone()
		s.Row.Properties = op.Properties
	case sentEarlier:
		if err := g.awaitEarlierRevert(ctx, op, row, s.Mode); err != nil {
			return err
		}
	}
	return g.revert(ctx, s)
}
