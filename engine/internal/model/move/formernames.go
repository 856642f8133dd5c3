package move

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/org/cdkd-action/engine/plan"
)

// Only a deploy of a stack's new name applies its rename. An environment that lacks that deploy still has the
// resources under the former name, although the entries that move them to other stacks may use the new one.

// WithFormerName adds a copy of each entry that moves a resource from a later name of a stack. The copy uses the
// stack's former name, and comes after the entries that already use it. renamesTo is [File.Renames].
func (m Mapping) WithFormerName(former string, renamesTo func(stack string) Renames) Mapping {
	all := slices.Clip(m)
	for _, e := range m {
		if later := e.From.TopStack(); slices.Contains(renamesTo(later), Rename{former, later}) {
			all = append(all, Renames{{later, former}}.ApplyToEntries(Mapping{e})...)
		}
	}
	return all
}

// checkFormerNames rejects an entry whose data store is still under a former name of its source stack, because the
// destination would start empty. It does not move the store, because only the deploy of the renamed stack verifies
// that the former name is not another app's stack.
func (e *Edit) checkFormerNames(ctx context.Context, app App, read Reader) error {
	records := maps.Clone(e.After)
	for _, entry := range e.absent {
		source := entry.From.TopStack()
		if slices.Contains(app.Selected, source) {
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
		if failed := records.Gather(ctx, read, names); len(failed) > 0 {
			return failed[slices.Min(slices.Collect(maps.Keys(failed)))]
		}
		for _, r := range chain.Renames {
			if slices.Contains(app.InApp, r.From) || records.spent(r) || chain.spentEarlier(records, r) {
				continue
			}
			if from, found := app.sourceIn(records, r.From, entry.To); found {
				return app.refuseUnrenamed(entry, from, r)
			}
		}
	}
	return nil
}

// sourceIn returns the resource of a stack with a former name that the entries lead to a destination.
func (a App) sourceIn(records Records, former string, destination plan.Location) (_ plan.Location, found bool) {
	mapping := a.Mapping.WithFormerName(former, a.RenamesTo)
	declared := func(l plan.Location) bool { return a.Types[l] != "" }
	for _, from := range records.resources(former) {
		to := a.Renames.Apply(mapping.Follow(from, declared))
		if to == destination && records.row(from).ResourceType == a.Types[to] && !a.Deletions.Contains(from) {
			return from, true
		}
	}
	return plan.Location{}, false
}

func (a App) refuseUnrenamed(entry Entry, from plan.Location, r Rename) error {
	next := fmt.Sprintf("add %q: %q to the mapping file, and keep the other entries", from, entry.To)
	if slices.Contains(a.InApp, r.To) {
		next = fmt.Sprintf("deploy %s together with %s", r.To, entry.To.TopStack())
	}
	return &Error{entry, fmt.Sprintf("the resource is still %s, because no deploy has renamed stack %s to %s in %s", from, r.From, r.To, a.Region), next}
}
