package inventory

import (
	"fmt"
	"slices"

	"github.com/org/cdkd-action/engine/state"
)

// Verify returns the first invariant that this run violated, or nil. It precedes every step,
// so each transition checks the instances that it affects against the others.
//
// What earlier runs stored is never a violation. A kill or the cdkd CLI can leave a resource
// in several roles or under two logical IDs, and entries that state has outlived.
func (v *Inventory) Verify() error {
	v.mu.RLock()
	defer v.mu.RUnlock()
	return v.violation
}

func (v *Inventory) violate(logicalID, format string, args ...any) {
	if v.violation == nil {
		v.violation = fmt.Errorf("internal error: inconsistent state for %s in stack %s: %s",
			logicalID, v.current.record.StackName, fmt.Sprintf(format, args...))
	}
}

// verifyDeposed checks that a current instance was deposed or deleted before it is displaced.
func (v *Inventory) verifyDeposed(logicalID string, row *state.Resource) {
	if len(v.deposed.byName[nameOf(row)]) == 0 {
		v.violate(logicalID, "%s was replaced, but is neither deleted nor pending deletion", row.PhysicalID)
	}
}

// verifyRestorable checks that an instance that becomes current again was deposed by an earlier run.
func (v *Inventory) verifyRestorable(logicalID string, row *state.Resource) {
	if !slices.ContainsFunc(v.deposed.byName[nameOf(row)], func(d *deposedInstance) bool { return d.inherited != nil }) {
		v.violate(logicalID, "%s was restored, but was not pending deletion", row.PhysicalID)
	}
}

// verifyStillTracked checks that an instance that this run replaced leaves the pending file
// only when it is disposed, current or retained. An inherited entry may turn out to be obsolete.
func (v *Inventory) verifyStillTracked(d *deposedInstance) {
	in := d.replaced
	if in == nil || d.stored != nil || v.current.inUse(in.LogicalID, in.Row) {
		return
	}
	explains := func(o *deposedInstance) bool { return o.stored != nil || o.disposed || o.inherited != nil }
	if !slices.ContainsFunc(v.deposed.byName[nameOf(in.Row)], explains) {
		v.violate(in.LogicalID, "%s is no longer pending deletion, but was neither deleted nor restored", in.PhysicalID)
	}
}
