package staterow

import (
	"slices"

	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
)

// UndoOrder returns the operations newest first, with one exception. If a resource and its
// dependency were both deleted before being replaced, the dependency comes first, because it must
// exist before the resource can be recreated.
func UndoOrder(completed []*state.Operation) (order []*state.Operation) {
	rest := slices.Clone(completed)
	slices.Reverse(rest)
	ready := func(op *state.Operation) bool {
		return !op.OldDeletedFirst || op.Previous == nil || !slices.ContainsFunc(rest, func(other *state.Operation) bool {
			return other.OldDeletedFirst && slices.Contains(op.Previous.Dependencies, other.LogicalID)
		})
	}
	for len(rest) > 0 {
		i := max(0, slices.IndexFunc(rest, ready))
		order = append(order, rest[i])
		rest = slices.Delete(rest, i, i+1)
	}
	return order
}

// AmendSegment updates one run's part of the rollback journal with the outcome of a pending
// operation. The operation is removed from the failed operations. If it completed, done is added to
// those that a rollback undoes; otherwise done is nil.
func AmendSegment(segment *state.Segment, pending state.OpenOperation, done *state.Operation) {
	segment.Failed = slices.DeleteFunc(segment.Failed, func(op *state.Operation) bool {
		same := op.LogicalID == pending.LogicalID && op.ChangeType == pending.ChangeType
		if same && done != nil {
			done.Existing = op.Existing
		}
		return same
	})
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
		return op.LogicalID == done.LogicalID && (reverts(done, op) || (op.ChangeType == done.ChangeType && op.PhysicalID == done.PhysicalID))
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
		byUpdate := ReturnedNewID(op) || !Replaced(op)
		return byUpdate && earlier.Previous != nil && value.Equal(earlier.Previous.Properties, op.Properties)
	}
	return false
}
