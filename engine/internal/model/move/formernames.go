package move

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/state"
)

// Only a deploy of a stack's new name applies its rename. An environment that lacks that deploy still has the
// resources under the former name, although the entries that move them to other stacks may use the new one.
// The rename also leaves a resource there if the stack to which it moves is not selected.

// checkFormerNames rejects an entry whose data store is still under a former name of its source stack, because the
// destination would start empty. It does not move the store, because only the deploy of the renamed stack verifies
// that the former name is not another app's stack.
func (e *Edit) checkFormerNames(ctx context.Context, app App, read Reader) error {
	records := maps.Clone(e.After)
	for _, entry := range app.entries() {
		source := entry.From.TopStack()
		createsStore := plan.HoldsData(app.Types[entry.To]) && e.After.row(entry.To) == nil
		if !createsStore || !slices.Contains(app.Selected, entry.To.TopStack()) {
			continue
		}
		chain := App{Renames: app.RenamesTo(source)}
		var names []string
		for _, r := range chain.Renames {
			names = append(names, r.From, r.To)
		}
		if names == nil {
			continue
		}
		failed := records.Gather(ctx, read, names)
		for _, name := range slices.Sorted(maps.Keys(failed)) {
			// A role may be limited to its own stacks, and a wildcard can give a name that is not one of them.
			if _, denied := errors.AsType[*state.AccessError](failed[name]); !denied {
				return failed[name]
			}
		}
		for _, r := range chain.Renames {
			if slices.Contains(app.InApp, r.From) {
				continue
			}
			from, found := app.sourceIn(records, r.From, entry.To)
			renamed := records.spent(r) || chain.spentEarlier(records, r)
			switch {
			case !found:
			case renamed && !records.movedAlong(from, entry): // otherwise, another app has reused the name and the logical ID
				return &Error{entry, fmt.Sprintf("the resource is still %s, where the rename of its stack left it", from), app.adviseEntry(from, entry.To)}
			case !renamed && !slices.Contains(app.Selected, source):
				return app.refuseUnrenamed(entry, from, r)
			}
		}
	}
	return nil
}

// movedAlong reports whether a resource has left a location for either end of an entry.
func (r Records) movedAlong(from plan.Location, e Entry) bool {
	to := Location(r[from.Stack].MovedTo.String(from.LogicalID))
	return to == e.From || to == e.To
}

// sourceIn returns the resource of a stack with a former name that the entries lead to a destination.
func (a App) sourceIn(records Records, former string, destination plan.Location) (_ plan.Location, found bool) {
	mapping := a.withFormerName(former)
	declared := func(l plan.Location) bool { return a.Types[l] != "" }
	for _, from := range records.resources(former) {
		to := a.Renames.Apply(mapping.Follow(from, declared))
		if to == destination && records.row(from).ResourceType == a.Types[to] && !a.Deletions.Contains(from) {
			return from, true
		}
	}
	return plan.Location{}, false
}

// withFormerName returns the mapping with a copy of each entry that moves a resource from a later name of a stack.
// The copy uses the former name, and comes after the entries that already use it.
func (a App) withFormerName(former string) Mapping {
	all := slices.Clip(a.Mapping)
	for _, e := range a.Mapping {
		if later := e.From.TopStack(); slices.Contains(a.RenamesTo(later), Rename{former, later}) {
			all = append(all, Renames{{later, former}}.ApplyToEntries(Mapping{e})...)
		}
	}
	return all
}

// adviseEntry advises the entry that moves a resource from a former name of its stack.
func (a App) adviseEntry(from, to plan.Location) string {
	route := append([]plan.Location{from}, a.Mapping.chain(from)...)
	return fmt.Sprintf(`if %s was this app's stack, add %q: %q to the mapping file and keep the other entries; otherwise remove the rename from "stacks"`, from.TopStack(), route[len(route)-1], to)
}

func (a App) refuseUnrenamed(entry Entry, from plan.Location, r Rename) error {
	next := a.adviseEntry(from, entry.To)
	if slices.Contains(a.InApp, r.To) {
		next = fmt.Sprintf("deploy %s together with %s", r.To, entry.To.TopStack())
	}
	return &Error{entry, fmt.Sprintf("the resource is still %s, because no deploy has renamed stack %s to %s in %s", from, r.From, r.To, a.Region), next}
}
