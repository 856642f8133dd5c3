package engine

import (
	"context"
	"slices"

	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/schema"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
)

// undoPlan shows a rollback: what was created goes, what was changed goes back,
// in the stack and in those nested in it that were changed; of what failed, only
// where that is to be reverted. It refuses one that is not reversible.
func (d *deployment) undoPlan(ctx context.Context, record *state.Record, journal *state.Journal, opt RollbackOptions) (*plan.Plan, error) {
	p := &plan.Plan{Stack: d.t.Name, Region: d.t.Region}
	show := func(g *state.Segment, op *state.Operation, row *state.Resource) {
		c, orphan := undoChange(op, row), slices.Contains(opt.Orphan, op.LogicalID)
		if g.Imported(op.LogicalID) || orphan && !c.Gone() {
			return
		} else if orphan {
			c.Action = plan.Retain
			d.keepOrphan(op.LogicalID, row)
		}
		newer := p.Change(op.LogicalID)
		if newer == nil {
			p.Changes = append(p.Changes, c)
			return
		}
		if newer.Action == plan.Replace && c.Action == plan.Update {
			c.Action = plan.Replace
		}
		if !newer.Gone() { // the oldest operation says what it goes back to
			*newer = *c
		}
	}
	inside := map[string][]string{} // the runs that worked on a nested stack, newest first
	var nested []string
	for _, g := range slices.Backward(journal.Segments) {
		for _, op := range slices.Backward(slices.Concat(g.Failed, g.Operations)) {
			if op.ResourceType == nestedType && op.ChangeType != state.OpDelete && record.Row(op.LogicalID) != nil {
				nested = add(nested, op.LogicalID)
				inside[op.LogicalID] = add(inside[op.LogicalID], g.RunID)
			}
		}
		for _, op := range slices.Backward(g.Failed) {
			if row := triedRow(op, record.Row(op.LogicalID)); row != nil && (opt.RevertFailed || halfMade(op) || cutShort(g, op)) {
				show(g, op, row)
			}
		}
		for _, op := range slices.Backward(g.Operations) {
			row := record.Row(op.LogicalID)
			if row != nil && op.ChangeType != state.OpDelete && !undoneBefore(op, row) {
				show(g, op, row)
			} else if row == nil && d.comesBack(op) {
				show(g, op, rowOf(op.ResourceType, op.PhysicalID, op.Properties))
			}
		}
	}
	for _, id := range nested {
		if c := p.Change(id); c != nil && c.Action == plan.Retain || slices.Contains(opt.Orphan, id) {
			continue // with all that is in it
		}
		child, err := d.undoPlanWithin(ctx, id, inside[id], opt)
		if err != nil {
			return nil, err
		}
		if child != nil {
			p.AddChild(id, child)
		}
	}
	return p, d.reversible(ctx, p, record, journal, opt.Orphan)
}

// undoPlanWithin is undoPlan for what some runs did in a nested stack, nil when
// its journal has nothing of them.
func (d *deployment) undoPlanWithin(ctx context.Context, logicalID string, runs []string, opt RollbackOptions) (*plan.Plan, error) {
	child := d.within(logicalID)
	place := child.place
	journal, err := place.ReadJournal(ctx)
	if err != nil {
		return nil, err
	}
	part := &state.Journal{}
	for _, run := range slices.Backward(runs) {
		if g := journal.Segment(run); g != nil {
			part.Segments = append(part.Segments, g)
		}
	}
	if part.Segments == nil {
		return nil, nil
	}
	record, _, err := place.Read(ctx)
	if record == nil || err != nil {
		return nil, err
	}
	if err := child.identify(ctx, record); err != nil {
		return nil, err
	}
	open, err := place.ReadPending(ctx)
	if err != nil {
		return nil, err
	} else if open != nil {
		child.pending.earlier = open.Leftovers
	}
	opt.Orphan = orphanedIn(opt.Orphan, logicalID)
	if err := known(part, opt.Orphan); err != nil {
		return nil, &NestedError{Stack: child.t.Name, Err: err}
	}
	return child.undoPlan(ctx, record, part, opt)
}

func undoChange(op *state.Operation, row *state.Resource) *plan.Change {
	c := &plan.Change{LogicalID: op.LogicalID, Type: op.ResourceType, PhysicalID: row.PhysicalID, Action: plan.Delete,
		DeletionPolicy: plan.DeletionPolicy(row.ResourceType, row.Properties, row.DeletionPolicy)}
	switch {
	case op.ChangeType == state.OpUpdate && op.Previous != nil:
		if c.Action = plan.Update; replaced(op) || op.OldDeletedFirst {
			c.Action, c.UpdateReplacePolicy = plan.Replace, row.UpdateReplacePolicy
		}
		typ, known := schema.Lookup(op.ResourceType)
		for name := range merged(row.Properties, op.Previous.Properties).All() {
			old, hasOld := row.Properties.Get(name)
			new, hasNew := op.Previous.Properties.Get(name)
			if hasOld != hasNew || !value.Equal(old, new) {
				c.Properties = append(c.Properties, plan.PropertyChange{Path: name, Old: old, New: new, HasOld: hasOld, HasNew: hasNew,
					Replaces: c.Action == plan.Replace && (!known || typ.Replaces(name) != schema.InPlace)})
			}
		}
	case c.DeletionPolicy == "Retain":
		c.Action = plan.Retain
	}
	return c
}

// merged has the members of both objects.
func merged(a, b *value.Object) *value.Object {
	out := a.Clone()
	if out == nil {
		out = &value.Object{}
	}
	for name, v := range b.All() {
		if !out.Has(name) {
			out.Set(name, v)
		}
	}
	return out
}
