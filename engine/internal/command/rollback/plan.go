package rollback

import (
	"cmp"
	"context"
	"slices"

	"github.com/org/cdkd-action/engine/internal/model/staterow"
	"github.com/org/cdkd-action/engine/internal/stack/inventory"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/cfn/schema"
	"github.com/org/cdkd-action/internal/stackname"
)

// plan returns the changes that the rollback will make to the stack and its nested stacks, or an
// error if the rollback is not safe. For a nested stack, outside lists the resources of other
// stacks that have unfinished updates and may use the nested stack's outputs.
func (s *Stack) plan(ctx context.Context, record *state.Record, journal *state.Journal, in scope, outside []user) (*plan.Plan, error) {
	p := &plan.Plan{Stack: s.stack.Target.Name, Region: s.stack.Target.Region, Secrets: s.stack.Run.Env.Config.Secrets}
	var nested []string
	runs := map[string][]string{} // the IDs of the runs that changed each nested stack, newest first
	for _, segment := range slices.Backward(journal.Segments) {
		show := func(op *state.Operation, row *state.Resource) {
			c, excluded := s.changeUndoing(op, row), in.excludes(op.LogicalID)
			if segment.Imported(op.LogicalID) || (excluded && !c.Gone()) {
				return
			}
			if excluded {
				c.Action = plan.Retain
				s.addOrphan(op.LogicalID, row, record)
			} else if c.Gone() && s.holdsLiveData(op.LogicalID, row) {
				c.Action = plan.NoChange
			}
			s.stack.Target.NameChange(c, cmp.Or(record.Row(op.LogicalID), op.Previous, row))
			addOlder(p, c)
		}
		for _, op := range slices.Backward(slices.Concat(segment.Failed, segment.Operations)) {
			if id := op.LogicalID; op.ResourceType == stackname.NestedType && op.ChangeType != state.OpDelete && record.Row(id) != nil {
				nested, runs[id] = run.AppendUnique(nested, id), run.AppendUnique(runs[id], segment.RunID)
			}
		}
		for _, op := range slices.Backward(segment.Failed) {
			if row := rowAfterFailure(op, record.Row(op.LogicalID)); row != nil && in.reverts(segment, op) {
				show(op, row)
			}
		}
		for _, op := range slices.Backward(segment.Operations) {
			if row := record.Row(op.LogicalID); staterow.AwaitsUndo(op, row) {
				show(op, row)
			} else if row == nil && s.restorableWithoutRow(op) {
				show(op, rowAfter(op))
			}
		}
	}
	updates, err := s.unjournaledUpdates(ctx, record, journal, in, func(id string) bool {
		c := p.Change(id)
		return (c == nil || !c.Gone()) && slices.ContainsFunc(record.Row(id).Dependencies, func(used string) bool { return mayRemove(p.Change(used)) })
	})
	if err != nil {
		return nil, err
	}
	usersOf := func(id string) []user {
		return append(slices.DeleteFunc(slices.Clone(updates), func(u user) bool { return !slices.Contains(u.dependencies, id) }), outside...)
	}
	for _, id := range nested {
		if c := p.Change(id); (c != nil && c.Action == plan.Retain) || in.excludes(id) {
			continue // the nested stack is kept, with all of its resources
		}
		if child, err := s.nested(id).planNested(ctx, runs[id], in.within(id), usersOf(id)); err != nil {
			return nil, err
		} else if child != nil {
			p.AddChild(id, child)
		}
	}
	s.family.outlook.add(s, p, record, journal, in)
	return p, s.checkReversible(ctx, p, record, journal, in, usersOf)
}

// mayRemove reports whether a change, which may be nil, can delete a resource.
func mayRemove(c *plan.Change) bool {
	return c != nil && (c.Action == plan.Delete || c.Action == plan.Replace || c.Type == stackname.NestedType)
}

// addOlder adds c to the plan. If the plan already undoes a newer operation on the same resource,
// the two changes are merged, and c determines the properties that the resource returns to.
func addOlder(p *plan.Plan, c *plan.Change) {
	newer := p.Change(c.LogicalID)
	if newer == nil {
		p.Changes = append(p.Changes, c)
		return
	}
	if newer.Action == plan.Replace && c.Action == plan.Update {
		c.Action = plan.Replace
	}
	if !newer.Gone() {
		*newer = *c
	}
}

// planNested plans the rollback of the given runs in a nested stack, without locking it. It returns
// nil if the nested stack's journal has none of those runs.
func (s *Stack) planNested(ctx context.Context, runIDs []string, in scope, outside []user) (*plan.Plan, error) {
	selected, err := s.readSegments(ctx, runIDs)
	if err != nil || selected.Segments == nil {
		return nil, err
	}
	record, err := s.loadUnlocked(ctx)
	if record == nil || err != nil {
		return nil, err
	}
	if err := s.cloud.Identify(ctx, record); err != nil {
		return nil, err
	}
	if err := checkOrphans(selected, in.orphan); err != nil {
		return nil, &run.NestedError{Stack: s.stack.Target.Name, Err: err}
	}
	return s.plan(ctx, record, selected, in, outside)
}

// readSegments reads the rollback journal and keeps only the runs in runIDs, which lists the newest
// first.
func (s *Stack) readSegments(ctx context.Context, runIDs []string) (*state.Journal, error) {
	journal, err := s.stack.Objects.ReadJournal(ctx)
	if err != nil {
		return nil, err
	}
	selected := &state.Journal{}
	for _, id := range slices.Backward(runIDs) {
		if segment := journal.Segment(id); segment != nil {
			selected.Segments = append(selected.Segments, segment)
		}
	}
	return selected, nil
}

// loadUnlocked reads a stack's state without locking it, and returns nil if there is none.
// It also loads the stack's pending updates and replaced resources into the inventory, without
// checking them in AWS.
func (s *Stack) loadUnlocked(ctx context.Context) (*state.Record, error) {
	record, _, err := s.stack.Objects.Read(ctx)
	if record == nil || err != nil {
		return nil, err
	}
	pending, err := s.stack.Objects.ReadPending(ctx)
	if pending == nil || err != nil {
		return record, err
	}
	s.inv.Apply(inventory.Inherited{Instances: inventory.DeposedIn(pending)})
	for _, op := range pending.Operations {
		if o := &s.family.outlook; !op.Void && op.ResourceType != stackname.NestedType {
			o.pending = append(o.pending, located{s, op.LogicalID, staterow.New(op.ResourceType, op.PhysicalID, nil)})
		}
		if op.ChangeType == state.OpUpdate && op.Malformed == "" && !op.Void {
			s.inv.Apply(inventory.InDoubt{Op: op})
		}
	}
	return record, nil
}

// changeUndoing returns the planned change that undoes op. row is the resource's current state
// entry.
func (s *Stack) changeUndoing(op *state.Operation, row *state.Resource) *plan.Change {
	c := &plan.Change{LogicalID: op.LogicalID, Type: op.ResourceType, PhysicalID: row.PhysicalID, Action: plan.Delete,
		DeletionPolicy: plan.DeletionPolicy(row.ResourceType, row.Properties, row.DeletionPolicy)}
	switch {
	case op.ChangeType == state.OpUpdate && op.Previous != nil:
		c.Action = plan.Update
		if isReplacement(op) {
			c.Action, c.UpdateReplacePolicy = plan.Replace, row.UpdateReplacePolicy
			if s.holdsLiveData(op.LogicalID, row) {
				c.UpdateReplacePolicy = "Retain"
			}
		}
		typ, known := schema.Lookup(op.ResourceType)
		restored := op.Previous.Properties
		if c.Action == plan.Update {
			restored, _ = staterow.WithOverwritten(restored, row.Properties, op.Previous)
		}
		for name := range staterow.Merge(row.Properties, restored).All() {
			old, hasOld := row.Properties.Get(name)
			new, hasNew := restored.Get(name)
			if hasOld != hasNew || !value.Equal(old, new) {
				c.Properties = append(c.Properties, plan.PropertyChange{Path: name, Old: old, New: new, HasOld: hasOld, HasNew: hasNew,
					Replaces: c.Action == plan.Replace && (!known || typ.Replaces(name) != schema.InPlace)})
			}
		}
	case s.retainsCreated(op.LogicalID, row), hasExisting(op) && staterow.WithoutShared(row, staterow.Existing(op)) == nil:
		c.Action = plan.Retain
	}
	return c
}
