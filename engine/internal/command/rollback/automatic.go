package rollback

import (
	"context"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/internal/model/staterow"
	"github.com/org/cdkd-action/engine/internal/stack/inventory"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/stackname"
)

// Automatic rolls back the operations of this run's failed deploy and updates the rollback journal.
// It reports whether a signal stopped the rollback.
func (s *Stack) Automatic(ctx context.Context) (interrupted bool) {
	defer s.begin()()
	completed, failed := s.inv.Completed(), s.inv.Failed()
	in := scope{runID: s.stack.Run.ID}
	if !s.stack.Journal.Initial() && (slices.ContainsFunc(completed, undoMayDelete) || slices.ContainsFunc(failed, staterow.IsPartialCreate)) {
		in.deleteErr = s.stack.Registry.CheckOrClaim(ctx)
	}
	g := s.newGoal(in, nil)
	g.progress.stuck, g.failed = s.stuckNested, failed
	g.failedUpdates = slices.DeleteFunc(slices.Clone(failed), func(op *state.Operation) bool {
		return op.ChangeType != state.OpUpdate || !s.inv.IsPartlyApplied(op.LogicalID)
	})

	deleted := s.report.ResultSoFar().Counts.Deleted
	g.deleteRemnants(ctx)
	remaining := g.undo(ctx, completed)
	g.reportStaleOutputs()
	if kept := run.SortedKeys(s.inv.Confirmed()); len(kept) > 0 {
		s.report.Warn("these resources were recovered from an earlier run and stay in the stack: %s", strings.Join(kept, ", "))
	}
	if p := s.parent; p != nil && (len(g.progress.stuck) > 0 || g.progress.hasUsers()) {
		p.mu.Lock()
		p.stuckNested = append(p.stuckNested, s.stack.Target.ParentLogicalID)
		p.mu.Unlock()
	}
	// Reset the delete count, because deleting the resources of a new nested stack only undoes
	// their creates.
	s.report.Count(func(n *result.Counts) { n.Deleted = deleted })

	s.stack.Commit()
	if s.stack.State.FlushOrWarn() == nil && g.progress.clean() && !s.report.ResultSoFar().RollbackIncomplete {
		s.finishClean()
		return false
	}
	s.report.Edit(func(r *result.Stack) { r.RollbackIncomplete = true })
	// Update the create-token ledger before the journal; finishClean explains why.
	s.stack.Ledger.SettleAtEnd()
	shrinks := len(remaining) < len(completed) || len(s.inv.Failed()) < len(failed)
	if shrinks && s.saveUsedStores() {
		s.inv.Apply(inventory.RolledBack{Remaining: remaining})
		s.stack.Journal.Append(state.RollbackStarted)
	}
	return g.progress.stopped && s.stack.Run.Env.Config.Window.Interrupted()
}

func undoMayDelete(op *state.Operation) bool {
	return op.ChangeType == state.OpCreate || op.ResourceType == stackname.NestedType || staterow.Replaced(op) ||
		(op.Previous != nil && op.Previous.PhysicalID != op.PhysicalID)
}

// finishClean ends a rollback that undid everything.
func (s *Stack) finishClean() {
	// New resources that the rollback retained or kept instead of deleting still count as created.
	retained := len(s.inv.Retained()) + len(s.family.copyKept())
	s.report.Edit(func(r *result.Stack) {
		n := &r.Counts
		n.Created, n.Updated, n.Replaced, n.Deleted = min(retained, n.Created), 0, 0, 0
		r.RolledBack, r.Unawaited, r.Changed = true, nil, n.Created > 0
	})
	ctx, cancel := s.stack.Run.Env.Config.Window.Cleanup(run.CleanupTimeout)
	defer cancel()
	if s.stack.Vacant(ctx, s.stack.Journal.Initial() || s.stack.NeverDeployed(ctx)) {
		if err := s.stack.Delete(ctx, nil, nil); err != nil {
			s.report.Warn("%v", err)
		}
		return
	}
	// Update the create-token ledger before the journal. Until the ledger is updated, only the
	// journal tells a later run which idempotency tokens belong to deleted resources and must not
	// be sent again.
	s.stack.Ledger.SettleAtEnd()
	if s.saveUsedStores() {
		if err := s.stack.Journal.EndRollback(ctx); err != nil {
			s.report.Warn("%v", err)
		}
	}
	s.warnOfEarlierRuns(ctx)
	for _, op := range s.inv.Failed() {
		if op.ChangeType == state.OpCreate && op.PhysicalID == "" && slices.Contains(s.inv.UnconfirmedFailures(), op.LogicalID) {
			s.report.Unaddressed(op.LogicalID, op.ResourceType, "", "the result of its create is unknown, so it may still exist after the rollback",
				"deploy or destroy again to recover or delete it")
		}
	}
}

// warnOfEarlierRuns warns if changes from earlier failed or cancelled deploys remain, because an
// automatic rollback undoes only this run.
func (s *Stack) warnOfEarlierRuns(ctx context.Context) {
	if !s.stack.Presence().Journal || s.stack.Parent != nil || s.EarlierRunsFollow {
		return
	}
	journal, err := s.stack.Objects.ReadJournal(ctx)
	if err != nil || journal == nil {
		return
	}
	earlier := slices.DeleteFunc(journal.Segments, func(segment *state.Segment) bool { return segment.RunID == s.stack.Run.ID })
	var ids []string
	for _, op := range staterow.Undoable(earlier) {
		if s.inEffect(op) {
			ids = run.AppendUnique(ids, op.LogicalID)
		}
	}
	if ids != nil {
		s.report.Warn("only this run was rolled back; to also roll back earlier failed or cancelled runs (%s), run `%s`", strings.Join(ids, ", "), s.report.RollbackCommand())
	}
}
