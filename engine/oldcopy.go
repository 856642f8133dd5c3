package engine

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/org/cdkd-action/engine/guide"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/provider"
	"github.com/org/cdkd-action/engine/state"
)

// A deploy deletes old copies only when all else has succeeded, and does not roll back
// from then on. The rollback command may come later than that, and a journal tells only
// how its own run ended. So old copies are looked for, and before anything is undone:
// a new copy that has to stay needs what was made for it, and what reads it.

// reversible refuses a rollback of replacements that cannot all be taken back.
func (d *deployment) reversible(ctx context.Context, record *state.Record, replacements []*state.Operation) error {
	var faults []error
	refuse := func(op *state.Operation, why error) {
		faults = append(faults, &InputError{
			What: fmt.Sprintf("stack %s: the replacement of %s (%s) cannot be taken back: %v; nothing was rolled back", d.t.Name, op.LogicalID, op.ResourceType, why),
			Next: "deploy again, which finishes what was begun; then deploy the version of the app that you want",
			Page: guide.RollbackIncomplete,
		})
	}
	var gone []*state.Operation
	for _, op := range replacements {
		switch remains, err := d.oldRemains(ctx, op, record.Row(op.LogicalID)); {
		case is[*skip](err):
			refuse(op, err)
		case err != nil:
			return err
		case !remains:
			gone = append(gone, op)
		}
	}
	for _, op := range gone {
		i := slices.IndexFunc(gone, func(other *state.Operation) bool { return slices.Contains(op.Previous.Dependencies, other.LogicalID) })
		if i >= 0 {
			refuse(op, fmt.Errorf("its old copy is deleted, and so is that of %s, which it needs", gone[i].LogicalID))
		}
	}
	return joined(faults)
}

// oldRemains tells whether the old copy of a replacement is there to be taken back; if
// not, it is to be made again. A *skip says why neither can be. row is the new copy, or nil.
func (d *deployment) oldRemains(ctx context.Context, op *state.Operation, row *state.Resource) (there bool, err error) {
	if !op.OldRetained {
		return false, nil
	}
	old := op.Previous
	if driver := d.router.Driver(old.ResourceType); driver != nil && driver.Resource().Lookup != nil {
		there, err = d.exists(ctx, op.LogicalID, old) // with no more permissions than a deploy has
	}
	if !there && err == nil {
		_, err = d.readNow(ctx, op.LogicalID, old)
	}
	switch gone, undeleted := errors.Is(err, provider.ErrNotFound), d.undeleted(op, cmp.Or(row, old)); {
	case is[*NotReadableError](err):
		return undeleted, nil
	case gone && row != nil && plan.Stateful(row.ResourceType):
		return false, &skip{reason: fmt.Sprintf("its old copy %s was deleted since, and only the new one has data", old.PhysicalID)}
	case gone:
		return false, nil
	case err != nil:
		return false, fmt.Errorf("look whether the old copy of %s is still there: %w", op.LogicalID, err)
	case !undeleted && !sameCopy(row, old):
		return false, &skip{reason: fmt.Sprintf("a run has begun to delete its old copy %s, so that what has that id is about to go, or is another's", old.PhysicalID)}
	}
	return true, nil
}

// undeleted tells whether no run has begun to delete the old copy of a replacement: the
// policy of row keeps it, or it waits for its turn.
func (d *deployment) undeleted(op *state.Operation, row *state.Resource) bool {
	return row.UpdateReplacePolicy == "Retain" || slices.ContainsFunc(d.pending.earlier, func(l state.Leftover) bool {
		return l.LogicalID == op.LogicalID && l.Row().Is(op.Previous) && !l.Deleting
	})
}

// noteDeleting writes down that what earlier runs left, and have in their journal as
// being there, is about to be deleted. A handler's delete is written down by itself.
func (d *deployment) noteDeleting(ctx context.Context, left []leftover) error {
	if len(left) == 0 || d.stopCause() != nil {
		return nil
	}
	return d.changePending(ctx, func(p *state.Pending) {
		for i, l := range p.Leftovers {
			if l.Malformed == "" && !isCustom(l.ResourceType) && slices.ContainsFunc(left, func(o leftover) bool { return o.row.Is(l.Row()) }) {
				p.Leftovers[i].Deleting = true
			}
		}
	})
}
