package move

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/plan"
)

// CheckUnmatched rejects a mapping entry that matches no resource, if the entry looks like a
// mistyped attempt to move a data store. That is the case if state has a data store that the app no
// longer declares, and the app declares a new one of the same type. Any other unmatched entry is
// taken to be obsolete.
//
// It must run before any stack is deployed, because the mistake cannot be detected once the new
// store exists. It reads further stacks only if an entry is unmatched in the edit's state.
func (e *LoadedEdit) CheckUnmatched(ctx context.Context, read Reader) error {
	if _, found := e.App.unmatched(e.After); !found {
		return nil
	}
	records := maps.Clone(e.After)
	failed := records.Gather(ctx, read, e.App.DeclaredStacks())
	for _, name := range slices.Sorted(maps.Keys(failed)) {
		if slices.Contains(e.App.Selected, plan.Location{Stack: name}.TopStack()) {
			// Only a selected stack has to be readable. The run may lack access to the others.
			return failed[name]
		}
	}
	return e.App.checkUnmatched(records)
}

// unmatched returns the last entry of the mapping file that does not lead, directly or through
// further entries, from a resource in state to a location that the app declares. It ignores entries
// that were already applied or that concern other accounts and regions.
func (a App) unmatched(records Records) (_ Entry, found bool) {
	for _, e := range slices.Backward(a.Mapping) {
		chain := append([]plan.Location{e.From}, a.Mapping.chain(e.From)...)
		i := slices.IndexFunc(chain, func(l plan.Location) bool { return records.row(l) != nil })
		matched := i >= 0 && slices.ContainsFunc(chain[i:], func(l plan.Location) bool { return a.Types[l] != "" })
		applied := (i > 0 && slices.Contains(records.earlier(chain[i]), e.From)) || records.vacated(e.From) || records.vacated(e.To)
		if !matched && !applied && !e.betweenRevisions() && !(slices.Contains(a.Elsewhere, e.To.TopStack()) && i < 0) {
			return e, true
		}
	}
	return Entry{}, false
}

func (a App) checkUnmatched(records Records) error {
	entry, found := a.unmatched(records)
	if !found {
		return nil
	}
	// Consider only the app's stacks and those that the entry names. Any other stack in state may
	// belong to another environment of the app.
	stacks := append(a.DeclaredStacks(), entry.From.TopStack(), entry.To.TopStack())
	for _, from := range records.locations() {
		typ := records.row(from).ResourceType
		mapped := slices.ContainsFunc(a.Mapping.chain(from), func(l plan.Location) bool { return a.Types[l] != "" })
		if a.Types[from] != "" || mapped || !plan.HoldsData(typ) || a.Deletions.Contains(from) || !slices.Contains(stacks, from.TopStack()) {
			continue
		}
		var suggestions []string
		for to, declared := range a.Types {
			if declared == typ && records.row(to) == nil && slices.ContainsFunc(a.Selected, plan.Move{From: from, To: to}.Involves) {
				suggestions = append(suggestions, fmt.Sprintf("%q: %q", from, to))
			}
		}
		if suggestions != nil {
			slices.Sort(suggestions)
			return &Error{entry,
				fmt.Sprintf("the entry moves no resource, and %s (%s) holds data but is no longer in the app", from, typ),
				fmt.Sprintf(`to keep it, add %s to the mapping file, with the other detected entries; to delete it, add %q to the "delete" list`, strings.Join(suggestions, " or "), from)}
		}
	}
	return nil
}
