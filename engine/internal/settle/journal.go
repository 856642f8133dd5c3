package settle

import (
	"cmp"
	"context"
	"slices"

	"github.com/org/cdkd-action/engine/internal/staterow"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
)

// amendJournal updates the rollback journal with the outcomes of pending operations. It returns the
// outcomes of deletes that were part of a rollback. A delete counts as such if the run that sent it
// had also created the resource.
func (w recorder) amendJournal(ctx context.Context, outcomes []outcome) (rollbackDeletes []outcome, _ error) {
	if !w.stack.Presence().Journal {
		return nil, nil
	}
	journal, err := w.stack.Objects.ReadJournal(ctx)
	if err != nil || journal == nil {
		return nil, err
	}
	changed := false
	for _, segment := range journal.Segments {
		for _, o := range outcomes {
			if segment.RunID != cmp.Or(o.op.RunID, w.pending.RunID) {
				continue
			}
			if deletesResultOf(segment, o.op) {
				rollbackDeletes = append(rollbackDeletes, o)
			}
			if o.completed != nil || o.noEffect {
				amendSegment(segment, o)
				changed = true
			}
		}
	}
	if !changed {
		return rollbackDeletes, nil
	}
	journal.Segments = slices.DeleteFunc(journal.Segments, func(g *state.Segment) bool { return len(g.Operations)+len(g.Failed) == 0 })
	return rollbackDeletes, w.stack.Journal.Overwrite(ctx, journal)
}

// amendSegment updates one run's part of the rollback journal with the outcome of a pending
// operation. The operation is removed from the failed operations. If it completed, it is added to
// those that a rollback undoes.
func amendSegment(segment *state.Segment, o outcome) {
	segment.Failed = slices.DeleteFunc(segment.Failed, func(op *state.Operation) bool {
		same := op.LogicalID == o.op.LogicalID && op.ChangeType == o.op.ChangeType
		if same && o.completed != nil {
			o.completed.Existing = op.Existing
		}
		return same
	})
	done := o.completed
	if done == nil {
		return
	}
	i := slices.IndexFunc(segment.Operations, func(op *state.Operation) bool { return op.LogicalID == done.LogicalID && op.OldDeletedFirst })
	if i >= 0 && done.ChangeType == state.OpCreate { // the create completes a replacement that deleted the old resource first
		replacement := segment.Operations[i]
		replacement.PhysicalID, replacement.Properties, replacement.ProvisionedBy = done.PhysicalID, done.Properties, done.ProvisionedBy
		return
	}
	known := slices.ContainsFunc(segment.Operations, func(op *state.Operation) bool {
		return op.LogicalID == done.LogicalID && (reverts(done, op) || op.ChangeType == done.ChangeType && op.PhysicalID == done.PhysicalID)
	})
	if !known {
		segment.Operations = append(segment.Operations, done)
	}
}

// reverts reports whether an operation is the rollback of an earlier one on the same logical ID.
func reverts(op, earlier *state.Operation) bool {
	switch op.ChangeType {
	case state.OpDelete:
		return earlier.PhysicalID == op.PhysicalID
	case state.OpUpdate:
		return !staterow.Replaced(op) && earlier.Previous != nil && value.Equal(earlier.Previous.Properties, op.Properties)
	}
	return false
}

// deletesResultOf reports whether a pending operation deletes a resource that was created in
// segment, one run's part of the rollback journal.
func deletesResultOf(segment *state.Segment, pending state.OpenOperation) bool {
	return pending.ChangeType == state.OpDelete && slices.ContainsFunc(segment.Operations, func(op *state.Operation) bool {
		return op.LogicalID == pending.LogicalID && op.PhysicalID == pending.PhysicalID &&
			(op.ChangeType == state.OpCreate || staterow.Replaced(op) || op.OldDeletedFirst)
	})
}
