package engine

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/graph"
	"github.com/org/cdkd-action/engine/state"
)

// One stack of a family, which is a top-level stack and those nested in it, may put something
// on a resource of another: a policy on a role, a permission on a function. It goes with
// that resource's delete, while the record that names it is not locked. So the mark is
// in the top-level record, on the row of a nested stack, and written before the delete is sent.
// What it stands for is put again when all creates and updates are done, or undone.

// A relative is a stack of the family, as far as the run has come.
type relative struct {
	path   []string // the logical ids of the rows that lead to it; nil for the top-level stack
	record *state.Record
	live   *deployment // nil while the run has not come to it
}

// under is the row of the top-level stack that it is part of.
func (r relative) under() string {
	if r.path == nil {
		return ""
	}
	return r.path[0]
}

func (r relative) name(top *deployment) string {
	return strings.Join(append([]string{top.t.Name}, r.path...), "~")
}

// goes tells whether the deploy deletes a resource of the stack.
func (r relative) goes(logicalID string) bool {
	if r.live == nil || r.live.top().unmaking {
		return false
	}
	c := r.live.Plan.Change(logicalID)
	return c != nil && c.Gone()
}

// family are the stacks of the family, but for those that are gone from the app.
func (d *deployment) family(ctx context.Context) ([]relative, error) {
	top, live := d.top(), map[state.Ref]member{}
	for _, m := range d.custody.stacks() {
		live[m.ref()] = m
	}
	var all []relative
	for level := []relative{{}}; level != nil; {
		var refs []state.Ref
		for _, r := range level {
			refs = append(refs, state.Ref{Stack: r.name(top), Region: top.t.Region})
		}
		records, err := d.custody.records(ctx, d.store, live, refs)
		if err != nil {
			return nil, fmt.Errorf("read the records of the nested stacks: %w", err)
		}
		var below []relative
		for i, r := range level {
			if r.record, r.live = records[i], live[refs[i]].deployment; r.record == nil {
				continue
			}
			all = append(all, r)
			for _, id := range slices.DeleteFunc(nestedIn(r.record), r.goes) {
				below = append(below, relative{path: append(slices.Clone(r.path), id)})
			}
		}
		level = below
	}
	return all, nil
}

// nestedRows are the top-level record's rows of nested stacks, by logical id.
func (d *deployment) nestedRows() map[string]*state.Resource {
	top, rows := d.top(), map[string]*state.Resource{}
	if top.planned == nil || top.world == nil || top.world.record == nil {
		return nil
	}
	top.world.mu.Lock()
	defer top.world.mu.Unlock()
	for id, row := range top.world.record.Resources {
		if row.ResourceType == nestedType {
			rows[id] = row
		}
	}
	return rows
}

// bared are the resources that other stacks of the family have something on which may be off.
func (d *deployment) bared() (marks []string) {
	for _, row := range d.nestedRows() {
		marks = add(marks, row.Off...)
	}
	return marks
}

// markOf is the mark of a resource, by a name that it is known by.
func markOf(whole *state.Resource, name string) string { return whole.ResourceType + " " + name }

// offInFamily are the names in a row that are of bared resources.
func (d *deployment) offInFamily(part *state.Resource) (names []string) {
	if d.goesWith(part.ResourceType) == nil {
		return nil
	}
	for _, mark := range d.bared() {
		typ, name, _ := strings.Cut(mark, " ")
		names = add(names, d.namesIn(part, rowOf(typ, name, nil))...)
	}
	return names
}

// setMarks changes the marks on the row of a nested stack.
func (d *deployment) setMarks(logicalID string, edit func(marks []string) []string) {
	d.top().change(func(r *state.Record) {
		if next := r.Row(logicalID).Clone(); next != nil {
			if next.Off = edit(slices.Clone(next.Off)); len(next.Off) == 0 {
				next.Off = nil
			}
			r.Set(logicalID, next)
		}
	})
}

// keepingMarks sets a row, which keeps the marks that it has if it is a nested stack's.
func keepingMarks(r *state.Record, logicalID string, row *state.Resource) {
	if was := r.Row(logicalID); was != nil && was.ResourceType == nestedType && row.ResourceType == nestedType {
		row.Off = was.Off
	}
	r.Set(logicalID, row)
}

// markInFamily writes down that a resource is about to be deleted, if another stack of
// the family has something on it. takeBack is for a delete that took nothing off.
func (d *deployment) markInFamily(ctx context.Context, whole *state.Resource) (takeBack func(), err error) {
	marks := map[string][]string{} // those that are new, by the row that gets them
	top, rows := d.top(), d.nestedRows()
	takeBack = func() {
		for id, added := range marks {
			d.setMarks(id, func(all []string) []string {
				return slices.DeleteFunc(all, func(mark string) bool { return slices.Contains(added, mark) })
			})
		}
	}
	if len(rows) == 0 || !d.isPlace(whole) || top.spared != nil || top.whole || top.saver == nil { // a destroy leaves nothing to put again
		return takeBack, nil
	}
	family, err := d.family(ctx)
	if err != nil {
		return nil, err
	}
	own, _, _ := strings.Cut(strings.TrimPrefix(d.t.Name, top.t.Name+"~"), "~")
	for _, r := range family {
		id := cmp.Or(r.under(), own)
		if r.name(top) == d.t.Name || rows[id] == nil {
			continue
		}
		for _, part := range r.record.Resources {
			for _, name := range d.namesIn(part, whole) {
				if mark := markOf(whole, name); !slices.Contains(rows[id].Off, mark) {
					marks[id] = add(marks[id], mark)
				}
			}
		}
	}
	if len(marks) == 0 {
		return takeBack, nil
	}
	for id, added := range marks {
		d.setMarks(id, func(all []string) []string { return add(all, added...) })
	}
	if err := top.saver.Flush(ctx); err != nil {
		takeBack()
		return nil, fmt.Errorf("not deleted, because what goes with it could not be written down: %w", err)
	}
	return takeBack, nil
}

// placeIn finds a resource of the family that is not somebody else's, and the stack that
// has it; nil for none.
func (d *deployment) placeIn(family []relative, is func(*state.Resource) bool) (relative, *state.Resource) {
	for _, r := range family {
		for id, row := range r.record.Resources {
			if d.isPlace(row) && is(row) && (r.live == nil || r.live.disputed(id, row) == nil) {
				return r, row
			}
		}
	}
	return relative{}, nil
}

// placesOf are the bared resources in other stacks of the family that a row of a stack is put on.
func (d *deployment) placesOf(family []relative, stack string, part *state.Resource) (places []*state.Resource) {
	for _, name := range d.offInFamily(part) {
		r, place := d.placeIn(family, func(row *state.Resource) bool { return slices.Contains(d.namesIn(part, row), name) })
		if place != nil && r.name(d.top()) != stack {
			places = append(places, place)
		}
	}
	return places
}

// placesInFamily is placesOf for a row of the stack itself.
func (d *deployment) placesInFamily(ctx context.Context, part *state.Resource) ([]*state.Resource, error) {
	if part == nil || d.offInFamily(part) == nil {
		return nil, nil
	}
	family, err := d.family(ctx)
	return d.placesOf(family, d.t.Name, part), err
}

// putOnFamily puts a resource of the stack on those of other stacks again that it is off.
func (d *deployment) putOnFamily(ctx context.Context, logicalID string) error {
	places, err := d.placesInFamily(ctx, d.world.row(logicalID))
	for _, place := range places {
		if place.Stripped { // its own stack has not put it right: it may be going, or somebody else's
			continue
		}
		if err := d.putAgain(ctx, logicalID, d.world.row(logicalID), place.PhysicalID, place); err != nil {
			return err
		}
	}
	return err
}

// mendFamily puts again what the marks in the record of a top-level stack stand for, and
// takes them off. tell takes what cannot be, by the path to it.
func (d *deployment) mendFamily(ctx context.Context, tell func(path string, row *state.Resource, err error)) {
	if d.t.parent != nil || d.bared() == nil {
		return
	}
	family, err := d.family(ctx)
	if err != nil {
		for id, row := range d.nestedRows() {
			if row.Off != nil {
				tell(id, row, fmt.Errorf("what was put on %s is not put again: %w", strings.Join(row.Off, ", "), err))
			}
		}
		return
	}
	var failed []*state.Resource
	for _, r := range family {
		ids := slices.DeleteFunc(slices.Clone(r.record.LogicalIDs()), func(id string) bool {
			return r.goes(id) || d.placesOf(family, r.name(d), r.record.Row(id)) == nil
		})
		if len(ids) == 0 {
			continue
		}
		errs := map[string]error{}
		err := d.visit(ctx, r, func(ctx context.Context, b *deployment) {
			for _, id := range ids {
				errs[id] = b.putOnFamily(ctx, id)
			}
		})
		d.res.Changed = true
		for _, id := range ids {
			if errs[id] != nil || err != nil {
				failed = append(failed, r.record.Row(id))
				tell(strings.Join(append(slices.Clone(r.path), id), "/"), r.record.Row(id),
					cmp.Or(errs[id], fmt.Errorf("it went with the delete of what it is put on, and is not put again: %w", err)))
			}
		}
	}
	over := func(mark string) bool {
		typ, name, _ := strings.Cut(mark, " ")
		_, place := d.placeIn(family, func(row *state.Resource) bool { return row.ResourceType == typ && isNameOf(name, row) })
		if place == nil {
			return !d.unmaking // it has left the app; after a rollback it may be made yet
		}
		return !place.Stripped && !slices.ContainsFunc(failed, func(part *state.Resource) bool { return d.isOn(part, place) })
	}
	done := slices.DeleteFunc(d.bared(), func(mark string) bool { return !over(mark) })
	for id := range d.nestedRows() {
		d.setMarks(id, func(all []string) []string {
			return slices.DeleteFunc(all, func(mark string) bool { return slices.Contains(done, mark) })
		})
	}
}

// visit has something done in a stack of the family, under its lock, and saves its record.
func (d *deployment) visit(ctx context.Context, r relative, do func(context.Context, *deployment)) error {
	if r.path == nil {
		do(ctx, d)
		return nil
	}
	b := r.live
	defer func() {
		d.mu.Lock()
		defer d.mu.Unlock()
		d.res.Warnings = add(d.res.Warnings, b.res.Warnings...)
	}()
	if b != nil && !d.unmaking { // it goes on from the version that it wrote
		return b.resume(ctx, func(ctx context.Context, _ graph.Options) error {
			do(ctx, b)
			return b.flush()
		})
	}
	b = d
	for _, id := range r.path {
		b = b.within(id)
	}
	b.unmaking = d.unmaking
	reads, cancel := d.e.config.Window.Interruptible(ctx)
	defer cancel()
	defer b.release()
	if _, err := b.acquire(reads, state.LockOptions{Operation: "deploy", Subject: b.subject(), FailFast: true}); err != nil {
		return err
	}
	record, etag, err := b.place.Read(reads)
	if err != nil || record == nil {
		return err
	}
	if err := b.knowRecord(reads, record); err != nil {
		return err
	}
	b.saveFrom(ctx, etag, record, nil)
	do(ctx, b)
	return b.flush()
}

// tellStrangers names what stacks outside the family have put on a resource that a delete
// has taken it off. Their records are not this run's to change.
func (d *deployment) tellStrangers(ctx context.Context, logicalID string, whole *state.Resource) {
	if !d.isPlace(whole) {
		return
	}
	all, err := d.recordedElsewhere(ctx)
	if err != nil && !errors.Is(err, context.Canceled) {
		d.warn("%s (%s): whether other stacks had put something on it, which went with its delete, is not known: %v", logicalID, whole.ResourceType, err)
	}
	for _, s := range all {
		if s.Record == nil || strings.HasPrefix(s.Stack+"~", d.top().t.Name+"~") && s.Region == d.t.Region || s.Region != d.t.Region && !global(whole.ResourceType) {
			continue
		}
		for _, id := range s.Record.LogicalIDs() {
			if part := s.Record.Row(id); d.isOn(part, whole) {
				d.unaddressed(logicalID, whole.ResourceType, whole.PhysicalID,
					fmt.Sprintf("its delete took off what another stack had put on it: %s (%s) of stack %s in %s", id, part.ResourceType, s.Stack, s.Region),
					fmt.Sprintf("deploy that stack with recreate: %s:%s", s.Stack, id))
			}
		}
	}
}
