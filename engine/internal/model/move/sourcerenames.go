package move

import (
	"slices"

	"github.com/org/cdkd-action/engine/plan"
)

// Only a deploy of a stack's new name applies its rename. An environment that lacks that deploy still has the
// resources under the former name, although the entries that move them to other stacks use the new one.

// UnselectedSources returns the unselected top-level stacks from which entries move resources to selected ones.
func (a App) UnselectedSources() (stacks []string) {
	for _, e := range a.entries() {
		if top := e.From.TopStack(); !slices.Contains(a.Selected, top) && !slices.Contains(stacks, top) {
			stacks = append(stacks, top)
		}
	}
	return stacks
}

// awaitedRenames returns the SourceRenames of the stacks from which an entry has yet to move a resource, unless
// the old name belongs to another stack.
func (a App) awaitedRenames(records Records) (awaited Renames) {
	if a.SourceRenames == nil {
		return nil
	}
	entries := a.entries()
	for _, r := range a.SourceRenames {
		unapplied := func(e Entry) bool {
			return e.From.TopStack() == r.To && a.Types[e.To] != "" && records.row(e.To) == nil
		}
		_, own := records.arrivals(r.To, r.From)
		if own == 0 && !records.spent(r) && !slices.Contains(a.InApp, r.From) && slices.ContainsFunc(entries, unapplied) {
			awaited = append(awaited, r)
		}
	}
	return awaited
}

// neededForSourceRenames names the former stacks that moveFromFormerNames needs, as far as records shows.
func (a App) neededForSourceRenames(records Records) (names []string) {
	for _, r := range a.awaitedRenames(records) {
		names = append(names, r.From)
	}
	if names == nil {
		return nil
	}
	return append(names, records.nested()...)
}

// moveFromFormerNames adds the moves of resources that are still under a former name of their source stack.
func (e *Edit) moveFromFormerNames(app App, entries []Entry) error {
	declared := func(l plan.Location) bool { return app.Types[l] != "" }
	for _, r := range app.awaitedRenames(e.After) {
		chain := slices.DeleteFunc(slices.Clone(app.SourceRenames), func(o Rename) bool { return o.To != r.To })
		mapping := chain.ApplyToEntries(app.Mapping)
		for _, from := range e.After.resources(r.From) {
			row, renamed := e.After.row(from), chain.Apply(from)
			entry := Entry{from, mapping.Follow(renamed, declared)}
			moving := slices.ContainsFunc(e.started, func(m plan.Move) bool { return m.From == from })
			due := declared(entry.To) && slices.Contains(app.Selected, entry.To.TopStack()) && e.After.row(entry.To) == nil
			if moving || !due || declared(renamed) {
				continue
			}
			if err := e.addMove(app, entry, row, entries); err != nil {
				return err
			}
		}
	}
	return nil
}
