package rollback

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/org/cdkd-action/engine/internal/model/restype"
	"github.com/org/cdkd-action/engine/internal/model/staterow"
	"github.com/org/cdkd-action/engine/internal/operation/step"
	"github.com/org/cdkd-action/engine/internal/stack/inventory"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/analysis/refmatch"
	"github.com/org/cdkd-action/internal/provider"
)

// undoReplacement restores or recreates the original resource. row is the replacement, or nil.
func (g *goal) undoReplacement(ctx context.Context, op *state.Operation, row *state.Resource) (err error) {
	exists := op.OldRetained
	if !g.sameRun() {
		if exists, err = g.owner.originalExists(ctx, op, row); err != nil {
			return err
		}
	} else if op.ResourceType == restype.RouteTableAssociation && row != nil && row.Properties.String("SubnetId") == op.Previous.Properties.String("SubnetId") {
		// A subnet has only one route table association, so creating the replacement removed the
		// original.
		exists = false
	}
	if exists {
		return g.restoreOriginal(ctx, op, row)
	}
	if g.concurrent {
		return errRunAlone
	}
	if op.OldRetained && !staterow.SameInstance(row, op.Previous) && g.owner.neverDeleted(op, cmp.Or(row, op.Previous)) { // no run deleted the original, but AWS reports that it is gone
		g.inv.Apply(inventory.Disposed{LogicalID: op.LogicalID, Row: op.Previous})
	}
	// The original is recreated even if other resources still use the replacement, because their
	// own rollback may need the original.
	return g.recreateOriginal(ctx, g.restored.rebase(op), row)
}

// needsUpdateEvent reports whether a custom resource cannot return to the ID that it had before op, so that its
// handler must get the old properties instead. row is its state entry.
func (g *goal) needsUpdateEvent(op *state.Operation, row *state.Resource) bool {
	if !staterow.ReturnedNewID(op) || row.PhysicalID != op.PhysicalID {
		return false
	}
	if g.deposedEarlier(op.LogicalID, row) {
		g.owner.reusedIDs.Add(op.LogicalID)
	}
	mayBeDeleted := !g.sameRun() && !g.owner.neverDeleted(op, row)
	return mayBeDeleted || g.owner.reusedIDs.Has(op.LogicalID)
}

// restoreOriginal undoes a replacement whose original resource still exists. If later deploys restored,
// updated and displaced the original, it also reverts that update, which may not be in the journal.
func (g *goal) restoreOriginal(ctx context.Context, op *state.Operation, row *state.Resource) error {
	original, latest := op.Previous.Clone(), g.inv.InheritedRow(op.LogicalID, op.Previous, state.RunBegan(g.scope.runID))
	if g.sameRun() || latest == nil || latest.Properties == nil || value.Equal(latest.Properties, original.Properties) {
		return g.restoreDeposed(ctx, op, original, row)
	}
	original.Properties, original.Dependencies = latest.Properties, latest.Dependencies
	err := g.restoreDeposed(ctx, op, original, row)
	return cmp.Or(g.revertRestored(ctx, op, g.inv.Row(op.LogicalID)), err)
}

// restoreDeposed puts original back in state and removes row, its replacement.
func (g *goal) restoreDeposed(ctx context.Context, op *state.Operation, original, row *state.Resource) error {
	restore := inventory.Recorded{LogicalID: op.LogicalID, Row: original}
	if row == nil {
		g.stack.Commit(restore)
		return nil
	}
	if err := g.stillNeeded(op.LogicalID); errors.Is(err, errNeeded) {
		// A resource that could not be rolled back still uses the replacement, so leave both to a later
		// rollback.
		return err
	}
	row, err := g.restoreExisting(ctx, op, row)
	if err != nil {
		return err
	}
	if row == nil {
		g.stack.Commit(restore)
		return nil
	}
	g.keepDependencies(op, row)
	deletable, err := g.mayDeleteReplacement(ctx, op, op.Previous, row, g.prover.CreateOf(ctx, op.LogicalID, row, state.RunBegan(g.scope.runID)))
	if !deletable {
		g.stack.Commit(restore)
		return err
	}
	if err := g.stack.Pending.Depose(ctx, inventory.DeposeUndone(op.LogicalID, row)); err != nil {
		g.report.Warn("%v", err)
	}
	g.stack.Commit(restore)
	// Save state before deleting the replacement. If the run were killed while state still listed
	// the deleted replacement, the next deploy would create another one and delete the original.
	if err := g.stack.State.FlushContext(ctx); err != nil {
		return err
	}
	return g.removeReplacement(ctx, op, row)
}

// discardReplacement deletes row, the new resource of a replacement, if that is safe. It runs after
// a step that recreated the original, or that reverted a custom resource and got a new physical ID.
// That step has already recorded the replacement as awaiting deletion.
func (g *goal) discardReplacement(ctx context.Context, op *state.Operation, row *state.Resource, create provider.SentCreate) error {
	if g.deposedEarlier(op.LogicalID, row) {
		return nil
	}
	if deletable, err := g.mayDeleteReplacement(ctx, op, g.inv.Row(op.LogicalID), row, create); !deletable {
		g.inv.Apply(inventory.Disposed{LogicalID: op.LogicalID, Row: row})
		return err
	}
	return g.removeReplacement(ctx, op, row)
}

// mayDeleteReplacement reports whether row, a replacement, can be deleted once original is back in
// state. If the replacement is left in AWS unmanaged, it also returns a run.SkipError that says
// why.
func (g *goal) mayDeleteReplacement(ctx context.Context, op *state.Operation, original, row *state.Resource, create provider.SentCreate) (bool, error) {
	id := op.LogicalID
	if staterow.SameInstance(original, row) || g.deposedEarlier(id, row) || g.inv.Heir(g.router, id, row, nil) != "" {
		return false, nil
	}
	if g.owner.retainsReplacement(id, row) {
		if !g.prover.Names.Declared(id, row) {
			// The replacement has a generated name. List it as retained, so that the next deploy
			// generates a different name.
			g.stack.Retained.Add(ctx, staterow.Retained(id, row))
		}
		if g.owner.holdsLiveData(id, row) {
			return false, g.retainLiveReplacement(op, row)
		}
		return false, &run.SkipError{
			Reason:   fmt.Sprintf("the original resource is back in state; its replacement %s was retained by its UpdateReplacePolicy", row.PhysicalID),
			Next:     "delete the replacement manually if it is not needed: it is no longer in state and may conflict with the next deploy",
			Restored: true,
			Retained: true,
		}
	}
	if staterow.IsUpsert(g.router, row) {
		doubt, err := g.prover.DoubtOf(ctx, id, row, create)
		if err != nil {
			// If the ownership check fails, assume that the replacement may belong to someone else.
			// It is about to be removed from state, so no later run can check again.
			doubt = err.Error()
		}
		if doubt != "" {
			g.prover.NoteUnverified(ctx, id, row)
			return false, &run.SkipError{
				Reason:   fmt.Sprintf("the original resource is back in state; its replacement %s was not deleted: %s", row.PhysicalID, doubt),
				Next:     "check its owner, then revert the deploy's changes or delete it manually; it is no longer in state",
				Restored: true,
			}
		}
	}
	g.inv.Apply(inventory.Withdrawn{LogicalID: id, Row: row})
	return true, nil
}

// deposedEarlier reports whether a replacement is in fact an older resource that an earlier run
// replaced but did not delete. Such a resource may still be in service, so the rollback must not
// delete it.
func (g *goal) deposedEarlier(logicalID string, row *state.Resource) bool {
	return (g.sameRun() && g.inv.InheritedRow(logicalID, row, time.Time{}) != nil) ||
		(restype.IsCustom(row.ResourceType) && slices.ContainsFunc(g.older, func(op *state.Operation) bool {
			return op.LogicalID == logicalID && op.OldRetained && row.Is(op.Previous)
		}))
}

// resumeUndo finishes the work of an earlier rollback that restored the original resource but did
// not delete the replacement. If the replacement was already awaiting deletion before the deploy
// began, it is kept, because the rollback of an older deploy may restore it.
func (g *goal) resumeUndo(ctx context.Context, op *state.Operation, current *state.Resource) error {
	if err := g.revertRestored(ctx, op, current); err != nil {
		return err
	}
	began := state.RunBegan(g.scope.runID)
	row := g.inv.InheritedRow(op.LogicalID, rowAfter(op), began)
	if row == nil || began.IsZero() || row.Is(current) || g.owner.retainsReplacement(op.LogicalID, row) || g.scope.deleteErr != nil {
		return nil
	}
	g.keepDependencies(op, row)
	return g.removeReplacement(ctx, op, row)
}

// removeReplacement deletes a replacement after the original is back in state. If other resources
// still use it, it is queued and deleted later, in dependency order with the resources that the
// deploy created.
func (g *goal) removeReplacement(ctx context.Context, op *state.Operation, row *state.Resource) error {
	if id := g.laterUser(op.LogicalID, row); id != "" {
		return &run.SkipError{
			Reason:   fmt.Sprintf("its replacement %s was not deleted, because a later run made %s refer to it", row.PhysicalID, id),
			Next:     "deploy the intended version of the app",
			Restored: true,
		}
	}
	u := &unwanted{deposed, op, row}
	used := g.stillNeeded(op.LogicalID) != nil || g.hasUnwantedDependent(op.LogicalID) || g.mayStillServe(row)
	if used || g.isPublished(row) {
		if postponed := g.postpone(u); postponed {
			return nil
		}
	}
	return u.remove(ctx, g)
}

// revertRestored handles a replaced resource that a later deploy put back in state and updated
// before that deploy was killed. revertRestored reverts that update, which may have pointed the
// resource at resources that this rollback deletes.
func (g *goal) revertRestored(ctx context.Context, op *state.Operation, current *state.Resource) error {
	if g.sameRun() || !current.Is(op.Previous) {
		return nil
	}
	pending := g.inv.InDoubt(op.LogicalID)
	if pending == nil || pending.ChangeType != state.OpUpdate || pending.Properties == nil ||
		pending.PhysicalID != current.PhysicalID || pending.StartedAt < state.RunBegan(g.scope.runID).UnixMilli() {
		if op.OldRetained && !value.Equal(current.Properties, op.Previous.Properties) {
			// No update is pending, but the properties differ, so the killed deploy finished and saved
			// its update.
			return g.revert(ctx, step.Revert{Operation: g.restored.rebaseInPlace(g.router, op), Row: current})
		}
		return nil
	}
	actual := current.Clone()
	actual.Properties = pending.Properties
	return g.revert(ctx, step.Revert{Operation: op, Row: actual, Unsure: true})
}

// markReusedOriginals records and warns that resources use the original of a replacement again, although that
// replacement was not undone. The original still awaits deletion, but its data needs new consent.
func (g *goal) markReusedOriginals(ctx context.Context) {
	for _, original := range slices.Concat(g.inv.Replaced(), g.inv.Inherited()) {
		id := original.LogicalID
		replacedIt := func(op *state.Operation) bool {
			return op.LogicalID == id && staterow.Replaced(op) && op.Previous.Is(original.Row)
		}
		current := g.inv.Row(id)
		stillReplaced := current != nil && !staterow.SameInstance(current, original.Row) && slices.ContainsFunc(g.operations, replacedIt)
		if !stillReplaced || g.inv.IsDisposed(original.Row) || !step.Decide(g.stack, original, inventory.OnCleanup).Deletes() {
			continue
		}
		users := g.returnedTo(id, original.Row)
		if users == nil {
			continue
		}
		loss := "it"
		if plan.HoldsData(original.Row.ResourceType) {
			loss, original.Reused = "it and its data", true
			if err := g.stack.Pending.Depose(ctx, original); err != nil {
				g.report.Warn("could not record that the original %s is in use again: %v", id, err)
			} else if inventory.Disposition(original, inventory.OnCleanup, inventory.Consent{}).Action() == inventory.Refuse {
				loss += " if you consent again"
			}
		}
		g.report.Warn("the rollback returned %s to the original %s (%s), which still awaits deletion. The next deploy of this release, even with a fix, deletes %s. "+
			"To keep it, complete the rollback or deploy the previous version",
			strings.Join(users, ", "), id, original.Row.PhysicalID, loss)
	}
}

// returnedTo returns the sorted logical IDs of the reverted resources that refer to the original of logicalID.
func (g *goal) returnedTo(logicalID string, original *state.Resource) (users []string) {
	for _, op := range slices.Concat(g.reverted, g.revertedFailures) {
		row := g.inv.Row(op.LogicalID)
		if row == nil || g.scope.excludes(op.LogicalID) {
			continue
		}
		if slices.Contains(row.Dependencies, logicalID) && refmatch.Mentions(row.Properties, original) {
			users = run.AppendUnique(users, op.LogicalID)
		}
	}
	slices.Sort(users)
	return users
}
