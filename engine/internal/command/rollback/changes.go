package rollback

import (
	"context"
	"errors"
	"slices"

	"github.com/org/cdkd-action/engine/internal/model/restype"
	"github.com/org/cdkd-action/engine/internal/model/staterow"
	"github.com/org/cdkd-action/engine/internal/operation/step"
	"github.com/org/cdkd-action/engine/internal/stack/inventory"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/analysis/constraint"
	"github.com/org/cdkd-action/internal/provider"
	"github.com/org/cdkd-action/internal/stackname"
)

// noteFinalIDs records the resources that already have their final physical ID, so that dependents
// that are undone before them are not sent an outdated one.
func (g *goal) noteFinalIDs() {
	for _, op := range staterow.UndoOrder(g.operations) {
		if row := g.inv.Row(op.LogicalID); staterow.AlreadyUndone(op, row) || g.keepsReplacement(op, row) {
			g.restored.set(op.LogicalID, op.Previous)
		}
	}
}

// keepsReplacement reports whether the rollback can keep the new resource of a replacement that
// deleted the original first. It can if recreating the original would produce an identical
// resource. The result depends on the resources restored so far, so it must be called in the order
// of [staterow.UndoOrder].
func (g *goal) keepsReplacement(op *state.Operation, row *state.Resource) bool {
	if !op.OldDeletedFirst || op.Previous == nil || row == nil || row.PhysicalID != op.PhysicalID || !equivalent(row, g.restored.rebase(op).Previous) {
		return false
	}
	return !slices.ContainsFunc(g.operations, func(other *state.Operation) bool {
		return !g.restored.has(other.LogicalID) && slices.Contains(op.Previous.Dependencies, other.LogicalID) && isReplacement(other)
	})
}

// equivalent reports whether a replacement is complete and has the same type, provider and
// properties as the original, so that recreating the original would change nothing.
func equivalent(replacement, original *state.Resource) bool {
	return replacement.ResourceType == original.ResourceType && replacement.ProvisionedBy == original.ProvisionedBy &&
		!replacement.Unready && replacement.Begun == nil && !staterow.HasMasks(original) && value.Equal(replacement.Properties, original.Properties)
}

// tryCompleted makes one attempt to undo a completed operation. It returns an error only if another
// attempt may succeed.
func (g *goal) tryCompleted(ctx context.Context, a *attempt) (undone bool, _ error) {
	if g.stopped() {
		return false, errStopped
	}
	op, id := a.Op, a.Op.LogicalID
	alreadyUndone := staterow.AlreadyUndone(op, g.inv.Row(id))
	err := g.undoChange(ctx, a)
	switch s, skipped := errors.AsType[*run.SkipError](err); {
	case errors.Is(err, errRunAlone):
		return false, err
	case skipped:
		g.progress.report(op, err)
		if !s.Restored {
			g.progress.markPermanent(id)
			return false, nil
		}
	case err != nil:
		g.progress.setStuck(id, true)
		return false, err
	}
	if a.tries > 0 {
		g.inv.Apply(inventory.PartialResolved{LogicalID: id})
		g.progress.setStuck(id, false)
	}
	if g.scope.excludes(id) {
		g.progress.markPermanent(id)
		return true, nil
	}
	g.restored.set(id, op.Previous)
	g.noteNewHandler(op)
	if g.sameRun() || !alreadyUndone {
		g.countUndone(op)
		if op.OldDeletedFirst || g.inv.WasRecreated(id) {
			g.warnOfLostData(op)
		}
	}
	return true, nil
}

// rivalOf returns the logical ID of a new resource that has taken a unique key, such as a route's,
// which a failed revert needs back. It returns "" if the rollback can delete no such resource.
func (g *goal) rivalOf(a *attempt) string {
	op := a.Op
	if a.err == nil || op.Previous == nil || isReplacement(op) {
		return ""
	}
	key, ok := constraint.KeyOf(op.ResourceType, op.Previous.Properties)
	if !ok {
		return ""
	}
	return g.findUnwanted(func(u *unwanted) bool {
		sameType := u.kind == created && u.row.ResourceType == op.ResourceType
		return sameType && key.Conflicts(op.Previous.Properties, u.row.Properties) && g.deletes(u.op.LogicalID, u.row)
	})
}

// unblocks reports whether a failed attempt may succeed now that another change is undone.
func (g *goal) unblocks(undone *state.Operation, a *attempt) bool {
	switch op := a.Op; {
	case op.ResourceType == stackname.NestedType, op.Previous == nil:
		// A nested stack is not retried, because it has already reported its failures.
		return false
	case isReplacement(op):
		// Undoing a replacement is retried in two cases. Either the undo never started because
		// another resource had to be rolled back first, and that has now happened. Or AWS rejected
		// the undo, and a dependency's ID has since changed.
		if errors.Is(a.err, errNeeded) && g.stillNeeded(op.LogicalID) == nil {
			return true
		}
		if errors.Is(a.err, errNotRestored) && g.checkDependencies(op.Previous) == nil {
			return true
		}
		return slices.Contains(op.Previous.Dependencies, undone.LogicalID) && g.restored.rebase(op) != op && !provider.Ambiguous(a.err)
	default:
		return slices.Contains(g.inv.WithDependencies(op.Previous.Dependencies), undone.LogicalID)
	}
}

// undoChange picks and applies the steps that undo one operation.
func (g *goal) undoChange(ctx context.Context, a *attempt) error {
	op := a.Op
	row := g.inv.Row(op.LogicalID)
	switch {
	case op.ChangeType == state.OpDelete:
		return skip("a delete cannot be undone")
	case g.scope.excludes(op.LogicalID):
		return nil
	case row == nil && g.owner.restorableWithoutRow(op):
		return g.undoReplacement(ctx, op, nil)
	case row == nil && staterow.TakenBack(op) != nil: // an earlier rollback released it
		return nil
	case row == nil:
		return errNotInState
	case op.Previous == nil:
		return errNoPrevious
	}
	replaced := isReplacement(op) && !g.needsUpdateEvent(op, row)
	nested, current := op.ResourceType == stackname.NestedType, row.PhysicalID == op.PhysicalID
	if current && (replaced || nested || restype.IsCustom(op.ResourceType)) {
		if err := g.owner.neededForSecret(op.LogicalID); err != nil {
			return err
		}
	}
	rebased, asBefore := g.restored.rebase(op), value.Equal(row.Properties, op.Previous.Properties)
	switch {
	case nested:
		return g.revertNested(ctx, op)
	case replaced && row.PhysicalID == op.Previous.PhysicalID && (!current || asBefore),
		!current && (asBefore || value.Equal(row.Properties, rebased.Previous.Properties)):
		return g.resumeUndo(ctx, op, row)
	case !current:
		return errOtherResource(row)
	case op.OldDeletedFirst && equivalent(row, rebased.Previous):
		return g.revert(ctx, step.Revert{Operation: rebased, Row: row})
	case replaced && g.scope.deleteErr != nil:
		return skip("its replacement was not deleted: %v", g.scope.deleteErr)
	case replaced:
		return g.undoReplacement(ctx, op, row)
	}
	return g.revertInPlace(ctx, op, row, g.revertOf(a))
}

func errOtherResource(row *state.Resource) error {
	return skip("state now refers to a different resource, %s", row.PhysicalID)
}

// revert updates a resource back to its previous properties.
func (g *goal) revert(ctx context.Context, s step.Revert) (err error) {
	op := s.Operation
	if s.Row, err = g.spareExisting(ctx, op, s.Row); err != nil {
		return err
	}
	s.Leaving, s.SkipRollout = g.leaving, g.isIntermediate(op)
	out := func() step.Outcome {
		defer g.prover.Claims.Serialize(op.ResourceType, s.Row, op.Previous.Properties)()
		return g.repairer.Apply(ctx, s)
	}()
	for _, reason := range out.Unreverted {
		g.progress.report(op, &run.SkipError{Reason: reason, Next: "check the resource and correct it manually if needed", Restored: true})
	}
	if !out.Recorded {
		return out.Err
	}
	g.restored.set(op.LogicalID, op.Previous)
	if g.inv.Row(op.LogicalID).PhysicalID == s.Row.PhysicalID {
		return nil
	}
	// A custom resource's handler returned a new physical ID, so the resource with the old ID must
	// be deleted.
	return g.discardReplacement(ctx, op, s.Row, provider.SentCreate{})
}
