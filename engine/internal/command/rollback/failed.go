package rollback

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/org/cdkd-action/engine/internal/command/converge"
	"github.com/org/cdkd-action/engine/internal/model/restype"
	"github.com/org/cdkd-action/engine/internal/model/staterow"
	"github.com/org/cdkd-action/engine/internal/operation/step"
	"github.com/org/cdkd-action/engine/internal/stack/inventory"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/analysis/refmatch"
	"github.com/org/cdkd-action/internal/stackname"
)

// deleteRemnants deletes the resources left by this run's failed creates. It runs first, while the
// handlers of custom resources still exist. A resource that cannot be deleted stays in the rollback
// journal.
func (g *goal) deleteRemnants(ctx context.Context) {
	for _, op := range g.inv.Failed() {
		if g.progress.isStuck(op.LogicalID) {
			// This is a nested stack whose own rollback was incomplete. It may still use the resources
			// named in its new parameters, which its state entry does not show.
			g.progress.keepResourcesUsedBy(op, false)
		} else if g.stack.Pending.AwaitsHandler(op.LogicalID) {
			g.progress.keepResourcesUsedBy(op, false)
			g.progress.report(op, &run.RemedyError{Next: "deploy again to collect the response; or wait for the handler", Err: errors.New("its handler may still be running")})
		}
		if !staterow.IsPartialCreate(op) {
			continue
		}
		err := g.scope.deleteErr
		if err == nil {
			err = g.repairer.DeleteFailedCreate(ctx, op)
		}
		switch {
		case err == nil:
			g.inv.Apply(inventory.FailureUndone{Op: op})
		case restype.IsCustom(op.ResourceType):
			// Keep the custom resource's handler, so that the Delete request can be retried.
			g.progress.keepResourcesUsedBy(op, false)
			g.report.Unaddressed(op.LogicalID, op.ResourceType, op.PhysicalID, "could not clean up its failed create: "+err.Error(),
				"the next deploy retries the cleanup; or manually delete the resources that its handler created")
		default:
			g.progress.report(op, fmt.Errorf("could not clean up its failed create: %w", err))
		}
	}
}

// tryFailed makes one attempt to send the old properties to a resource whose update failed, as
// CloudFormation does. It returns an error only if another attempt may succeed.
func (g *goal) tryFailed(ctx context.Context, a *attempt) (undone bool, _ error) {
	op := a.Op
	id, err := op.LogicalID, errStopped
	automatic := g.inv.IsPartlyApplied(id)
	if !g.stopped() {
		err = g.undoFailure(ctx, op, g.revertOf(a))
	}
	if err != nil && !isSkip(err) {
		g.progress.addUser(g.failedUser(op, g.operations, false))
		if automatic {
			g.progress.setStuck(id, true)
		}
		return false, err
	}
	// A nested stack's rollback returns no error for resources that can never be restored.
	switch permanent := err != nil || (!automatic && g.progress.isPermanent(id)); {
	case permanent:
		g.progress.reportFailed(op, err)
		g.progress.addUser(g.failedUser(op, g.operations, true))
	case automatic:
		g.inv.Apply(inventory.PartialResolved{LogicalID: id}, inventory.FailureUndone{Op: op})
	case op.ResourceType != stackname.NestedType:
		g.inv.Apply(inventory.Finished{LogicalID: id, ChangeType: state.OpUpdate})
		if !g.sameRun() {
			g.countUndone(op)
		}
	}
	if a.tries > 0 {
		g.progress.dropFailedUser(id)
		g.progress.setStuck(id, false)
	}
	g.concluded.Add(op)
	return err == nil, nil
}

// attemptedDependencies returns the dependencies with which a resource's failed update was sent. They
// come from the template, or from the pending operation in a command that has no template.
func (g *goal) attemptedDependencies(logicalID string) []string {
	planned := g.prover.Desired().Dependencies[logicalID]
	if pending := g.inv.InDoubt(logicalID); pending != nil && planned == nil {
		return pending.Dependencies
	}
	return planned
}

// failedUser describes a resource that may keep the properties of its failed update. The replacements
// among completed that it names are listed by logical ID, because they may leave state before they
// are deleted.
func (g *goal) failedUser(op *state.Operation, completed []*state.Operation, permanent bool) user {
	u := user{logicalID: op.LogicalID, permanent: permanent, failedUpdate: true, properties: op.Properties}
	u.dependencies = slices.Clone(g.attemptedDependencies(op.LogicalID))
	for _, other := range completed {
		if staterow.Replaced(other) && other.LogicalID != op.LogicalID && refmatch.Mentions(op.Properties, rowAfter(other)) {
			u.dependencies = append(u.dependencies, other.LogicalID)
		}
	}
	return u
}

// reverts reports whether the rollback undoes a failed operation. That normally requires the
// revert-failed option. Two cases are always undone: a failed create that left a resource, because
// only the journal lists that resource, and an update that was merely interrupted.
func (s scope) reverts(segment *state.Segment, op *state.Operation) bool {
	interrupted := segment.Reason == state.Interrupted && op.ChangeType == state.OpUpdate && op.ResourceType != stackname.NestedType
	return s.revertFailed || staterow.IsPartialCreate(op) || interrupted
}

// leavesPartlyApplied reports whether op is a failed update that may have changed its resource, and
// that the rollback does not revert for lack of the revert-failed option.
func (s *Stack) leavesPartlyApplied(in scope, segment *state.Segment, op *state.Operation) bool {
	if op.ChangeType != state.OpUpdate || op.ResourceType == stackname.NestedType || in.reverts(segment, op) || in.excludes(op.LogicalID) {
		return false
	}
	pending := s.inv.InDoubt(op.LogicalID)
	return pending != nil && pending.ChangeType == state.OpUpdate
}

// undoFailures undoes the failed creates of one run, and selects the failed updates to revert with its
// completed operations. It returns the failed updates whose changes stay. The operations that a nested
// stack completed before it failed are always undone.
func (g *goal) undoFailures(ctx context.Context, segment *state.Segment) (unreverted []*state.Operation) {
	for _, op := range slices.Backward(segment.Failed) {
		switch update := op.ChangeType == state.OpUpdate; {
		case g.owner.leavesPartlyApplied(g.scope, segment, op):
			// A run that stays in the journal would prevent the rollback of older ones.
			u := g.failedUser(op, segment.Operations, g.olderRunsFollow())
			u.untried = true
			g.progress.addUser(u)
			unreverted = append(unreverted, op)
		case !g.scope.reverts(segment, op) && !(update && op.ResourceType == stackname.NestedType):
		case update && g.scope.excludes(op.LogicalID):
			g.concluded.Add(op)
		case update:
			g.failedUpdates = slices.Insert(g.failedUpdates, 0, op)
		default:
			g.undoFailedCreate(ctx, op)
		}
	}
	return unreverted
}

func (g *goal) olderRunsFollow() bool {
	if g.parent != nil {
		return g.parent.olderRunsFollow()
	}
	return len(g.older) > 0
}

// undoFailedCreate also accepts a failed delete, which leaves nothing to undo.
func (g *goal) undoFailedCreate(ctx context.Context, op *state.Operation) {
	err := g.undoFailure(ctx, op, step.Revert{})
	if staterow.IsPartialCreate(op) {
		g.progress.report(op, err)
	} else {
		g.progress.reportFailed(op, err)
	}
	if err != nil && !isSkip(err) {
		if restype.IsCustom(op.ResourceType) {
			g.progress.keepResourcesUsedBy(op, false)
		}
		return
	}
	g.concluded.Add(op)
	if err != nil && op.PhysicalID != "" {
		g.progress.markPermanent(op.LogicalID)
	}
}

// reportUnreverted reports the failed updates that needed the revert-failed option. That option still
// works if the run stays in the journal.
func (g *goal) reportUnreverted(updates []*state.Operation) {
	if updates != nil && !g.olderRunsFollow() && g.mayUseNewOutside() {
		g.progress.failed++ // the parent's delete will fail, and both journals must keep the run
	}
	why := &run.SkipError{Reason: "the rollback ran without revert-failed", Next: g.owner.adviseRetry(retryRemedy{revertFailed: true})}
	if g.progress.failed == 0 {
		why.Reason += " and removed it from the rollback journal"
		why.Next = "deploy the intended version of the app to reapply its properties"
	}
	for _, op := range updates {
		g.progress.reportFailed(op, why)
	}
}

// mayUseNewOutside reports whether a nested stack depends on a resource that the run created in a parent,
// or on another nested stack that the run changed.
func (g *goal) mayUseNewOutside() bool {
	if g.parent == nil {
		return false
	}
	row := g.parent.inv.Row(g.stack.Target.ParentLogicalID)
	return g.parent.mayUseNewOutside() || (row != nil && slices.ContainsFunc(g.parent.operations, func(op *state.Operation) bool {
		return undoMayDelete(op) && slices.Contains(row.Dependencies, op.LogicalID)
	}))
}

// undoFailure undoes a failed operation. For an update, s has the settings of this try.
func (g *goal) undoFailure(ctx context.Context, op *state.Operation, s step.Revert) error {
	recorded, remnants := g.inv.Row(op.LogicalID), g.owner.loop.Remnants()
	row, create := rowAfterFailure(op, recorded), op.ChangeType == state.OpCreate
	switch {
	case op.ChangeType == state.OpDelete:
		return nil
	case op.ResourceType == stackname.NestedType && op.ChangeType == state.OpUpdate:
		// It is not an error if the nested stack's journal lacks this run, because it has then
		// already rolled itself back.
		_, err := g.undoNested(ctx, g.owner.nested(op.LogicalID))
		return err
	case create && op.PhysicalID == "":
		return skip("its create failed without returning an ID; any resource it created is not in state")
	case staterow.IsPartialCreate(op) && recorded != nil && remnants.LeftBy(op): // state still has the resource that the failed create was to replace
		return remnants.RollBack(ctx, op)
	case row == nil && (create || staterow.TakenBack(op) != nil):
		return nil
	case create:
		return (&unwanted{created, op, row}).remove(ctx, g)
	case op.Previous == nil:
		return errNoPrevious
	case row == nil:
		return errNotInState
	}
	s.Operation, s.Row, s.Unsure, s.Exact = op, row, true, true
	return g.revert(ctx, s)
}

// rowAfterFailure returns a state entry that describes a resource as a failed operation may have
// left it. It returns nil if the operation has no physical ID, or if the entry in state (recorded)
// has a different one.
func rowAfterFailure(op *state.Operation, recorded *state.Resource) *state.Resource {
	switch {
	case op.ChangeType == state.OpDelete, op.PhysicalID == "", recorded != nil && recorded.PhysicalID != op.PhysicalID:
		return nil
	case op.ChangeType == state.OpCreate && recorded == nil:
		return converge.RemnantRow(op)
	case op.ChangeType == state.OpUpdate && recorded != nil && op.Previous != nil && op.Properties != nil:
		row := recorded.Clone()
		row.Properties = op.Properties // the update may have applied only some of these properties
		return row
	}
	return recorded
}
