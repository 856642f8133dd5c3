package rollback

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/org/cdkd-action/engine/internal/converge"
	"github.com/org/cdkd-action/engine/internal/inventory"
	"github.com/org/cdkd-action/engine/internal/restype"
	"github.com/org/cdkd-action/engine/internal/run"
	"github.com/org/cdkd-action/engine/internal/staterow"
	"github.com/org/cdkd-action/engine/internal/step"
	"github.com/org/cdkd-action/engine/state"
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

// revertPartialUpdates sends the old properties to the resources whose update failed partway in
// this run, as CloudFormation does. ofType selects the resource types to revert.
func (g *goal) revertPartialUpdates(ctx context.Context, ofType func(string) bool) {
	for _, op := range slices.Backward(g.inv.Failed()) {
		if op.ChangeType != state.OpUpdate || !ofType(op.ResourceType) || !g.inv.IsPartlyApplied(op.LogicalID) {
			continue
		}
		err := errStopped
		if !run.IsClosed(g.stack.Stop()) {
			err = g.undoFailure(ctx, op)
		}
		if err == nil {
			g.inv.Apply(inventory.PartialResolved{LogicalID: op.LogicalID}, inventory.FailureUndone{Op: op})
			continue
		}
		g.progress.reportFailed(op, err)
		g.progress.keepResourcesUsedBy(op, isSkip(err))
		if !isSkip(err) {
			g.progress.stuck = append(g.progress.stuck, op.LogicalID)
		}
	}
}

// reverts reports whether the rollback undoes a failed operation. That normally requires the
// revert-failed option. Two cases are always undone: a failed create that left a resource, because
// only the journal lists that resource, and an update that was merely interrupted.
func (s scope) reverts(segment *state.Segment, op *state.Operation) bool {
	interrupted := segment.Reason == state.Interrupted && op.ChangeType == state.OpUpdate && op.ResourceType != restype.NestedStack
	return s.revertFailed || staterow.IsPartialCreate(op) || interrupted
}

// undoFailures undoes the failed operations of one run and returns those that were not undone. The
// operations that a nested stack completed before it failed are always undone.
func (g *goal) undoFailures(ctx context.Context, segment *state.Segment) (remaining []*state.Operation) {
	for _, op := range slices.Backward(segment.Failed) {
		id, update, nested := op.LogicalID, op.ChangeType == state.OpUpdate, op.ResourceType == restype.NestedStack
		if !g.scope.reverts(segment, op) && !(nested && update) {
			if pending := g.inv.InDoubt(id); update && pending != nil && pending.ChangeType == state.OpUpdate && !g.scope.excludes(id) {
				g.progress.reportFailed(op, &run.SkipError{
					Reason: "the rollback ran without revert-failed and removed it from the rollback journal",
					Next:   "deploy the intended version of the app to reapply its properties",
				})
				g.progress.keepResourcesUsedBy(op, true)
			}
			remaining = append(remaining, op)
			continue
		}
		if update && g.scope.excludes(id) {
			continue
		}
		err := g.undoFailure(ctx, op)
		if staterow.IsPartialCreate(op) {
			g.progress.report(op, err)
		} else {
			g.progress.reportFailed(op, err)
		}
		switch {
		case err != nil && !isSkip(err):
			remaining = append(remaining, op)
			if update || restype.IsCustom(op.ResourceType) {
				g.progress.keepResourcesUsedBy(op, false)
			}
		case update && (err != nil || g.progress.isPermanent(id)):
			// The update cannot be fully reverted, so keep the resources that it uses. isPermanent
			// is checked as well as err because a nested stack's rollback returns no error for
			// resources that can never be restored.
			g.progress.keepResourcesUsedBy(op, true)
		case err != nil && op.PhysicalID != "":
			g.progress.markPermanent(id)
		case update && !nested:
			g.inv.Apply(inventory.Finished{LogicalID: id, ChangeType: state.OpUpdate})
		}
	}
	slices.Reverse(remaining)
	return remaining
}

func (g *goal) undoFailure(ctx context.Context, op *state.Operation) error {
	recorded, remnants := g.inv.Row(op.LogicalID), g.owner.loop.Remnants()
	row, create := rowAfterFailure(op, recorded), op.ChangeType == state.OpCreate
	switch {
	case op.ChangeType == state.OpDelete:
		return nil
	case op.ResourceType == restype.NestedStack && op.ChangeType == state.OpUpdate:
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
	return g.revert(ctx, step.Revert{Operation: op, Row: row, Unsure: true})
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
