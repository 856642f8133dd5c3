package state

import (
	"fmt"
	"slices"
)

// A MovingError reports that a move between two stacks was interrupted. Both stacks
// may list the resource, so neither may change until the move is resolved.
type MovingError struct{ Stack, Region, LogicalID string }

func (e *MovingError) Error() string {
	return fmt.Sprintf("stack %s in %s cannot be changed: the move of %s is incomplete", e.Stack, e.Region, printable(e.LogicalID))
}

// Remedy returns advice for the user.
func (e *MovingError) Remedy() string {
	return "deploy again with the mapping file, or run `cdkd-action refactor`"
}

// movedAway reports whether the existing resource h was moved to another logical ID. A moved
// resource keeps the name that was generated from its old logical ID, so a new resource with that
// ID gets the same name, but must not adopt h.
func (r *Record) movedAway(h Holder) bool {
	return slices.ContainsFunc(r.LogicalIDs(), func(id string) bool {
		row := r.Row(id)
		return id != Subject(h.LogicalID) && row.MovedFrom != "" && row.ResourceType == h.Type && SameResource(h.Type, row.PhysicalID, h.PhysicalID)
	})
}

// moving reports whether a resource is marked as moving between stacks.
func (r *Record) moving(typ, physicalID string) bool {
	return slices.ContainsFunc(r.LogicalIDs(), func(id string) bool {
		row := r.Row(id)
		return row.MovingTo != "" && row.ResourceType == typ && row.PhysicalID == physicalID
	})
}

func (k *Stack) checkNoMoveInProgress(r *Record) error {
	for _, id := range r.LogicalIDs() {
		if row := r.Row(id); row != nil && row.MovingTo != "" {
			return &MovingError{k.Name, k.Region, id}
		}
	}
	return nil
}
