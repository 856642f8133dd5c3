package inventory

import (
	"slices"

	"github.com/org/cdkd-action/engine/internal/model/staterow"
	"github.com/org/cdkd-action/engine/state"
)

// operationLog lists the operations that this run completed or failed. They become its part of the
// rollback journal.
type operationLog struct {
	completed, failed []*state.Operation
	unconfirmed       []string        // logical IDs of creates that failed without a response
	fresh             map[string]bool // physical IDs that completed operations created
	created           map[string]bool // logical IDs of completed creates
}

func (l *operationLog) add(op *state.Operation) {
	l.completed = append(l.completed, op)
	if op.ChangeType == state.OpCreate {
		l.created[op.LogicalID] = true
	}
	if staterow.IsFresh(op) {
		l.fresh[op.PhysicalID] = true
	}
}

func (l *operationLog) reset(completed []*state.Operation) {
	l.completed, l.fresh, l.created = nil, map[string]bool{}, map[string]bool{}
	for _, op := range completed {
		l.add(op)
	}
}

// Completed logs an operation that a rollback would have to undo.
type Completed struct{ Op *state.Operation }

func (t Completed) apply(v *Inventory) {
	if v.resource(t.Op.LogicalID).deletedFirst != nil {
		// A replacement that deletes before it creates is journaled as one operation, so this entry
		// takes the place of the entry for the delete.
		t.Op.OldDeletedFirst = true
		v.log.reset(slices.DeleteFunc(v.log.completed, func(op *state.Operation) bool {
			return op.LogicalID == t.Op.LogicalID && op.OldDeletedFirst
		}))
	}
	v.log.add(t.Op)
}

// Failed logs an operation that was started and failed.
type Failed struct {
	Op *state.Operation
	// Unconfirmed means that Op is a create that got no response and may have produced a resource.
	Unconfirmed bool
}

func (t Failed) apply(v *Inventory) {
	v.log.failed = append(v.log.failed, t.Op)
	if t.Unconfirmed {
		v.log.unconfirmed = append(v.log.unconfirmed, t.Op.LogicalID)
	}
}

// FailureUndone removes a failed operation from this run's list of operations, once its effects
// have been reverted.
type FailureUndone struct{ Op *state.Operation }

func (t FailureUndone) apply(v *Inventory) {
	v.log.failed = slices.DeleteFunc(v.log.failed, func(op *state.Operation) bool { return op == t.Op })
}

// RolledBack replaces the list of completed operations with Remaining, the operations that a
// rollback did not undo.
type RolledBack struct{ Remaining []*state.Operation }

func (t RolledBack) apply(v *Inventory) { v.log.reset(t.Remaining) }

// Completed returns this run's completed operations, oldest first.
func (v *Inventory) Completed() []*state.Operation {
	v.mu.RLock()
	defer v.mu.RUnlock()
	return slices.Clone(v.log.completed)
}

// Failed returns this run's failed operations, oldest first.
func (v *Inventory) Failed() []*state.Operation {
	v.mu.RLock()
	defer v.mu.RUnlock()
	return slices.Clone(v.log.failed)
}

// UnconfirmedFailures returns the logical IDs of creates that failed without a response.
func (v *Inventory) UnconfirmedFailures() []string {
	v.mu.RLock()
	defer v.mu.RUnlock()
	return slices.Clone(v.log.unconfirmed)
}

// Touched reports whether any operation has completed or failed.
func (v *Inventory) Touched() bool {
	v.mu.RLock()
	defer v.mu.RUnlock()
	return len(v.log.completed)+len(v.log.failed) > 0
}

// Fresh reports whether a create or replacement of this run produced a physical ID.
func (v *Inventory) Fresh(physicalID string) bool {
	v.mu.RLock()
	defer v.mu.RUnlock()
	return v.log.fresh[physicalID]
}

// WasCreated reports whether this run completed a create of a logical ID. A replacement does not
// count.
func (v *Inventory) WasCreated(logicalID string) bool {
	v.mu.RLock()
	defer v.mu.RUnlock()
	return v.log.created[logicalID]
}

// WasTakenBack reports whether this run took back the resource of a logical ID and updated it.
func (v *Inventory) WasTakenBack(logicalID string) bool {
	return slices.ContainsFunc(v.Completed(), func(op *state.Operation) bool { return op.LogicalID == logicalID && staterow.TakenBack(op) != nil })
}
