package rollback

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/org/cdkd-action/engine/internal/model/staterow"
	"github.com/org/cdkd-action/engine/internal/operation/settle"
	"github.com/org/cdkd-action/engine/internal/stack/checkpoint"
	"github.com/org/cdkd-action/engine/internal/stack/inventory"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/analysis/refmatch"
	"github.com/org/cdkd-action/internal/stackname"
)

// revertNested undoes the run's operations in a nested stack and restores its entry in the parent's
// state.
func (g *goal) revertNested(ctx context.Context, op *state.Operation) error {
	if err := g.checkNestedMayStart(op); err != nil {
		return err
	}
	id := op.LogicalID
	// The rollback is about to make the nested stack use its previous dependencies in the parent
	// again. No pending operation of the parent records that, so first save both the current and
	// the previous dependencies in the nested stack's state entry.
	current := g.inv.Row(id).Dependencies
	if both := run.AppendUnique(slices.Clone(current), op.Previous.Dependencies...); len(both) > len(current) {
		g.stack.Commit(inventory.Amended{LogicalID: id, Edit: func(row *state.Resource) { row.Dependencies = both }})
		_ = g.stack.State.FlushContext(ctx) // the rollback continues, and its last save reports the error
	}
	if !value.Equal(g.inv.Row(id).Attributes, op.Previous.Attributes) && g.removesEarly(id) {
		// The nested stack's outputs will change back, so first remove the parent's new resources
		// that may use them.
		if g.concurrent {
			return errRunAlone
		}
		g.removeEarly(ctx, id)
	}
	child := g.owner.nested(id)
	found, err := g.undoNested(ctx, child)
	if err != nil {
		return err
	}
	row, previous := g.inv.Row(id), op.Previous.Clone()
	if used := g.usedBy(child, row.Dependencies, previous.Dependencies); used != nil {
		previous.Dependencies = run.AppendUnique(previous.Dependencies, used...)
		g.progress.keepResourcesUsedBy(op, true, used...)
	}
	if !found && !(value.Equal(row.Properties, previous.Properties) && !value.Equal(row.Properties, op.Properties)) {
		return skip("nested stack %s~%s has no rollback journal entries for this run: "+
			"an earlier rollback already reported its remaining resources, or the journal was lost", g.stack.Target.Name, id)
	}
	if slices.Contains(g.owner.holdersOfSecrets(), id) && staterow.SecretOrigins(row) != staterow.SecretOrigins(previous) {
		previous.Sources = row.Sources
	}
	if g.progress.isPermanent(id) && !value.Equal(row.Properties.Value("Parameters"), previous.Properties.Value("Parameters")) {
		// Part of the nested stack could not be rolled back. Keep the failed deploy's parameters in
		// state, because they show which resources the nested stack still uses.
		previous.Properties, previous.Dependencies = row.Properties, run.AppendUnique(previous.Dependencies, row.Dependencies...)
		previous.Sources, previous.NoEchoLeaves = row.Sources, row.NoEchoLeaves
		err = skip("it keeps the new parameters because some of its resources could not be restored")
	}
	g.stack.Commit(inventory.Updated{LogicalID: id, Row: previous})
	return err
}

// usedBy returns the parent's new or replaced resources that a nested stack still refers to after
// its rollback. That can happen if the nested stack has resources from an interrupted run, which no
// journal lists.
func (g *goal) usedBy(child *Stack, dependencies, previous []string) (used []string) {
	for _, id := range dependencies {
		dependency := g.inv.Row(id)
		replaced := slices.ContainsFunc(g.operations, func(op *state.Operation) bool {
			return op.LogicalID == id && op.Previous != nil && rowAfter(op).Is(dependency) && !op.Previous.Is(dependency)
		})
		if dependency == nil || (slices.Contains(previous, id) && !replaced) {
			continue
		}
		for _, row := range child.inv.All() {
			if refmatch.Mentions(row.Properties, dependency) {
				used = run.AppendUnique(used, id)
			}
		}
	}
	return used
}

// prepareNestedDelete reports whether a nested stack that the deploy created can be deleted as a
// whole.
//
// It can be deleted right away only if the deploy certainly created all its resources, none is
// retained or listed in the orphan option, and users cannot have written to its stores. Otherwise the
// deploy's operations in it are first undone one by one. If resources from other runs remain, the
// nested stack stays in state. If only retained resources remain, it is recorded as an orphan and
// keeps its state file, so that a later deploy can adopt them again.
func (g *goal) prepareNestedDelete(ctx context.Context, op *state.Operation) (bool, error) {
	id, store, region := op.LogicalID, g.stack.Run.Store, g.stack.Target.Region
	name := stackname.Child(g.stack.Target.Name, id)
	journal, err := store.Stack(name, region).ReadJournal(ctx)
	if err != nil {
		return false, err
	}
	retains, _, err := checkpoint.Contents(ctx, store, name, region)
	if err != nil {
		return false, err
	}
	mayHaveAdopted := func(op *state.Operation) bool { return op.Existing != nil || op.ResourceType == stackname.NestedType }
	segment := journal.Segment(g.scope.runID)
	createdAll := segment != nil && segment.InitialDeploy && !slices.ContainsFunc(segment.Operations, mayHaveAdopted)
	keepsSome := retains || g.scope.within(id).orphan != nil || g.mayHoldStoresOf(id)
	if createdAll && !keepsSome && len(segment.UsedStores) == 0 && !g.stack.Journal.Live() {
		return true, nil
	}
	if _, err := g.undoNested(ctx, g.owner.nested(id)); err != nil {
		return false, err
	}
	retains, hasRows, err := checkpoint.Contents(ctx, store, name, region)
	switch {
	case err != nil:
		return false, err
	case g.owner.keepsWithin(id):
		g.owner.keep(id, g.inv.Row(id))
		return false, nil
	case hasRows:
		return false, &run.SkipError{
			Reason: fmt.Sprintf("nested stack %s was not deleted: it contains resources that were retained or created by other runs", name),
			Next:   "deploy the intended version of the app; this deletes resources that are no longer in it",
		}
	case retains:
		g.stack.Commit(inventory.Orphaned{LogicalID: id, Row: g.inv.Row(id), At: time.Now()})
		g.countUndone(op)
	}
	return !retains, nil
}

// undoNested undoes the run's operations in a nested stack. found reports whether the nested
// stack's journal lists the run.
func (g *goal) undoNested(ctx context.Context, child *Stack) (found bool, err error) {
	logicalID := child.stack.Target.ParentLogicalID
	nested := child.newGoal(g.scope.within(logicalID), g)
	found, err = child.undoUnderLock(ctx, nested)
	child.host.MergeIntoParent()
	if err := g.progress.merge(nested.progress, err); err != nil {
		return found, err
	}
	if !child.stack.Pending.Any() {
		// The nested stack has no unfinished work, so drop any pending create or update of it that
		// the parent has recorded.
		g.inv.Apply(inventory.Finished{LogicalID: logicalID, ChangeType: state.OpCreate}, inventory.Finished{LogicalID: logicalID, ChangeType: state.OpUpdate})
	}
	return found, nil
}

func (s *Stack) undoUnderLock(ctx context.Context, g *goal) (found bool, err error) {
	reads, cancel := s.stack.Run.Env.Config.Window.Interruptible(ctx)
	defer cancel()
	defer s.stack.Release()
	reading, err := s.lockNested(reads)
	if err != nil {
		return false, err
	}
	if _, err := s.settler.Settle(reads, reading, settle.Resume); err != nil {
		return false, err
	}
	s.settler.ReportUnresolved()
	journal, err := s.stack.Objects.ReadJournal(reads)
	segment := journal.Segment(g.scope.runID)
	if segment == nil || err != nil {
		return false, err
	}
	record, etag, err := s.stack.Objects.Read(reads)
	if err != nil {
		return true, err
	}
	if err := s.checkJournal(record, journal); err != nil {
		return true, err
	}
	if err := s.load(reads, record); err != nil {
		return true, err
	}
	if err := s.settler.Unconfirmed.SetAsideForRollback(reads, journal); err != nil {
		return true, err
	}
	s.stack.State.Open(ctx, etag, record)
	defer s.stack.Pending.Seal() // update the pending file even if the rollback is incomplete
	return true, s.undoSegment(ctx, g, journal, segment)
}
