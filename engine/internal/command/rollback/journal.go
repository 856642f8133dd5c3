package rollback

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/internal/command/converge"
	"github.com/org/cdkd-action/engine/internal/model/staterow"
	"github.com/org/cdkd-action/engine/internal/stack/checkpoint"
	"github.com/org/cdkd-action/engine/internal/stack/inventory"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/advice"
)

// undoJournal undoes the runs in the rollback journal, newest first. It stops at the first run that
// cannot be undone completely.
func (s *Stack) undoJournal(ctx context.Context, journal *state.Journal, in scope) error {
	defer s.begin()()
	for len(journal.Segments) > 0 {
		segment := journal.Segments[len(journal.Segments)-1]
		in.runID = segment.RunID
		g := s.newGoal(in, nil)
		switch err := s.undoSegment(ctx, g, journal, segment); {
		case run.Is[*state.ConflictError](err), errors.Is(err, run.ErrLockLost):
			s.report.StackUnaddressed(err.Error(), "find the other process that is changing the stack, then roll back again; the rollback journal was kept")
			s.report.Edit(func(r *result.Stack) { r.Page = s.stack.Run.Env.PageURL(err) })
			return nil
		case g.progress.failed > 0:
			s.reportNotReached(g.older, in)
			// err is usually nil, because the operations that could not be undone are already
			// reported and stay in the journal.
			return err
		case err != nil:
			return err
		}
	}
	return nil
}

func (s *Stack) reportNotReached(older []*state.Operation, in scope) {
	for _, op := range older {
		if s.inEffect(op) && !in.excludes(op.LogicalID) {
			s.report.Skipped(op.LogicalID, op.ResourceType, op.PhysicalID,
				"not rolled back: its "+strings.ToLower(op.ChangeType)+" belongs to an earlier run, and later runs must be rolled back first",
				advice.AfterLaterRuns)
		}
	}
}

// undoSegment undoes one run's operations and, if nothing failed, removes them from the rollback
// journal.
func (s *Stack) undoSegment(ctx context.Context, g *goal, journal *state.Journal, segment *state.Segment) error {
	for _, op := range segment.SpareImported() {
		s.report.Warn("%s has since been imported, so the %s of %s is not rolled back", op.LogicalID, strings.ToLower(op.ChangeType), cmp.Or(op.PhysicalID, "it"))
	}
	// Record the stack's previous references to other stacks' outputs again, because the properties
	// to restore may have come from them.
	before := &state.Record{}
	segment.Restore(before)
	s.inv.Apply(inventory.ReferencesAdded{Reads: before.OutputReads})
	earlier := journal.Segments[:max(slices.Index(journal.Segments, segment), 0)]
	g.older = staterow.Undoable(earlier)
	g.scope.usedStores = slices.Concat(g.scope.usedStores, segment.UsedStores)
	if !g.sameRun() {
		s.keepProtectivePolicies(journal, segment)
	}
	g.progress.inherit(journal, segment)

	g.failed, g.before = segment.Failed, s.outputsBefore(segment)
	g.repairer.Undoing(slices.DeleteFunc(slices.Clone(segment.Operations), func(op *state.Operation) bool { return g.scope.excludes(op.LogicalID) }))
	unreverted := g.undoFailures(ctx, segment)
	remaining := g.undo(ctx, segment.Operations)
	segment.Failed = slices.DeleteFunc(slices.Clone(segment.Failed), g.concluded.Has)
	g.reportUnreverted(unreverted)

	if g.progress.failed == 0 && g.before == nil {
		s.inv.Apply(inventory.OutputsRestored{Segment: segment})
	}
	s.stack.Commit(inventory.SkippedOutputsDropped{})
	g.reportStaleOutputs()
	if err := s.stack.State.FlushOrWarn(); err != nil {
		s.stack.State.ReportUnsaved()
		return cmp.Or(s.stack.StopCause(), error(&checkpoint.RecordError{Err: err}))
	}
	s.dropLedgerEntries(ctx, segment.Operations)
	if _, err := s.markUsedStores(ctx, earlier); err != nil {
		return err
	}
	if g.progress.failed > 0 {
		segment.Operations = remaining
		if err := s.stack.Journal.Write(journal); err != nil {
			s.report.Warn("%v", err)
		}
		return s.stack.StopCause()
	}
	if segment.PreviousOutputs != nil && g.before == nil {
		s.stack.PublishExports()
	}
	// Write the pending file before removing the run from the journal. If the process is killed in
	// between, the next rollback only repeats the undo.
	s.stack.Pending.Seal()
	return s.removeSegment(journal, segment)
}

// removeSegment removes an undone run from the rollback journal. It also deletes the state file if
// the rollback of a first deploy left it empty. The journal is deleted last, so that a killed
// rollback can be run again.
func (s *Stack) removeSegment(journal *state.Journal, segment *state.Segment) error {
	ctx, cancel := s.stack.Run.Env.Config.Window.Cleanup(run.CleanupTimeout)
	defer cancel()
	if len(journal.Segments) > 1 || !s.stack.Vacant(ctx, segment.InitialDeploy) {
		journal.Remove(segment)
		return s.stack.Journal.Write(journal)
	}
	segment.Operations, segment.Failed = nil, nil
	if err := s.stack.Journal.Write(journal); err != nil {
		return err
	}
	journal.Remove(segment)
	return s.stack.Delete(ctx, nil, nil)
}

// keepProtectivePolicies stops the rollback from reverting a Retain or Snapshot policy that one
// failed deploy set on a resource that an older failed deploy created. The older deploy is undone
// next, and must remove the resource under the policy that the rollback's plan showed.
func (s *Stack) keepProtectivePolicies(journal *state.Journal, segment *state.Segment) {
	protects := func(policy string) bool { return policy == "Retain" || policy == "Snapshot" }
	for _, op := range slices.Concat(segment.Operations, segment.Failed) {
		row := s.inv.Row(op.LogicalID)
		createdIt := func(older *state.Segment) bool {
			return older != segment && slices.ContainsFunc(older.Operations, func(o *state.Operation) bool {
				return o.LogicalID == op.LogicalID && o.PhysicalID == row.PhysicalID && (o.ChangeType == state.OpCreate || staterow.Replaced(o))
			})
		}
		if row == nil || op.Previous == nil || !slices.ContainsFunc(journal.Segments, createdIt) {
			continue
		}
		if protects(row.DeletionPolicy) {
			op.Previous.DeletionPolicy = row.DeletionPolicy
		}
		if protects(row.UpdateReplacePolicy) {
			op.Previous.UpdateReplacePolicy = row.UpdateReplacePolicy
		}
	}
}

// dropLedgerEntries removes from the create-token ledger the entries of undone creates and
// replacements, and of original resources that the rollback recreated.
func (s *Stack) dropLedgerEntries(ctx context.Context, operations []*state.Operation) {
	ledger := s.stack.Ledger
	open, pending := ledger.Open(ctx), s.stack.Pending.UnansweredCreates()
	var ids []string
	for _, op := range operations {
		id, row := op.LogicalID, s.inv.Row(op.LogicalID)
		entry, _ := ledger.Sent(ctx, id)
		_, unanswered := open[id]
		// The ledger entry may belong to a later run's unfinished replacement of this resource,
		// which is not undone here.
		ofReplacement := pending[id] && entry.Replaces(op.PhysicalID)
		if ofReplacement || (unanswered && row == nil && op.ChangeType == state.OpCreate && s.mayExistOutsideState(ctx, op)) {
			continue // keep the ledger entry, which is the only way to find the resource
		}
		deleted := row == nil && (op.ChangeType == state.OpCreate || (op.OldDeletedFirst && !unanswered && !entry.Undo))
		restored := row != nil && staterow.Replaced(op) && row.Is(op.Previous) && entry.Replaces(row.PhysicalID)
		if entry.Base != "" && (deleted || restored || s.inv.WasRecreated(id)) {
			ids = append(ids, id)
		}
	}
	if ids == nil {
		return
	}
	if err := ledger.Drop(ctx, ids...); err != nil {
		s.report.Warn("%v", err)
	}
}

// mayExistOutsideState reports whether a created resource that is in the journal but not in state
// may still exist. It asks AWS, because there are two possible causes: the deploy could not save
// its state, or a rollback deleted the resource and was then killed.
func (s *Stack) mayExistOutsideState(ctx context.Context, op *state.Operation) bool {
	row := converge.RemnantRow(op)
	if s.inv.AccountsFor(row) {
		return false
	}
	exists, err := s.prover.Exists(ctx, op.LogicalID, row)
	return exists || err != nil
}
