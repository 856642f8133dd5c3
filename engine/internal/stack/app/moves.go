package app

import (
	"context"
	"slices"

	"github.com/org/cdkd-action/engine/internal/model/move"
	"github.com/org/cdkd-action/engine/internal/model/restype"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/cfn/template"
)

// LoadMoves works out which resources the mapping file moves to another logical ID or stack, and
// the state that results, so that plans can start from that state. It also searches the given state
// files (recorded) for moves that an earlier run left unfinished. It writes nothing.
func (a *AccountStacks) LoadMoves(ctx context.Context, mapping move.File, recorded []state.Surveyed) error {
	account, err := a.Env.Account(ctx)
	if err != nil {
		return err
	}
	regions := map[string]bool{}
	for _, t := range a.Targets {
		regions[t.Region] = true
		if err := t.setDeletions(mapping.Deletions(account, t.Region)); err != nil {
			return err
		}
	}
	a.account, a.moves = account, map[string]*move.LoadedEdit{}
	for _, region := range run.SortedKeys(regions) {
		regional := a.MoveApp(region)
		if regional.Mapping, err = mapping.For(account, region); err != nil {
			return err
		}
		regional.Renames = mapping.Renames(account, region, regional.Selected...)
		regional.RenamesTo = func(stack string) move.Renames { return mapping.Renames(account, region, stack) }
		var interrupted []string
		for _, s := range recorded {
			for _, m := range move.Interrupted(s.Stack, s.Record) {
				if s.Region == region && slices.ContainsFunc(regional.Selected, m.Involves) {
					interrupted = append(interrupted, s.Stack)
				}
			}
		}
		edit, err := move.Load(ctx, a.Store, regional, interrupted)
		// Retry once. No locks are held, so another run may have moved resources between the reads
		// of two stacks' state.
		if run.Is[*move.Error](err) {
			edit, err = move.Load(ctx, a.Store, regional, interrupted)
		}
		if err != nil {
			return err
		}
		for _, text := range edit.Warnings {
			a.Env.Observe(run.Event{Kind: run.Warning, Text: text})
		}
		if len(edit.Writes) > 0 {
			a.moves[region] = edit
		}
		if err := a.prepareRenames(ctx, region); err != nil {
			return err
		}
		if !slices.Contains(a.Targets[0].Replacements.LoseData, everyResource) {
			if err := edit.CheckUnmatched(ctx, a.StateReader(region, false)); err != nil {
				return err
			}
		}
	}
	return nil
}

// MoveApp describes the app's stacks and resources in one region for package move. It leaves the
// fields from the mapping file unset. LoadMoves must have been called.
func (a *AccountStacks) MoveApp(region string) move.App {
	regional := move.App{
		Region: region, Types: a.DeclaredTypes(a.account, region), Elsewhere: a.stacksElsewhere(a.account, region),
		Declared: a.declared(a.account, region), InApp: a.TopLevelStacks(region),
		NestedID: func(l plan.Location) string { return restype.NewNestedID(region, a.account, l.Stack, l.LogicalID) },
		StackID: func(stack string, r *state.Record) string {
			return (&Target{Name: stack, Region: region}).StackID(a.account, a.Store.Prefix(), r)
		},
	}
	for _, t := range a.Targets {
		if t.Region == region {
			regional.Selected, regional.Deletions = append(regional.Selected, t.Name), t.deletions
		}
	}
	return regional
}

// StateReader returns a function that reads a stack's state in a region. Set pending if the
// resource moves that LoadMoves found have not been written yet; the function then returns the
// state as it will be after the moves.
func (a *AccountStacks) StateReader(region string, pending bool) move.Reader {
	return func(ctx context.Context, stack string) (*state.Record, error) {
		if s := a.moves[region]; pending && s != nil && s.After[stack] != nil {
			return s.After[stack], nil
		}
		record, _, err := a.Store.Stack(stack, region).Read(ctx)
		return record, err
	}
}

// stacksElsewhere names the app's stacks that exist only in other accounts or regions.
func (a *AccountStacks) stacksElsewhere(account, region string) (names []string) {
	for _, t := range a.inApp {
		if !slices.ContainsFunc(a.inApp, func(o *Target) bool { return o.Name == t.Name && o.Region == region && !o.InOtherAccount(account) }) {
			names = append(names, t.Name)
		}
	}
	return names
}

// MoveEdits returns the resource moves that LoadMoves found to apply, one edit per region,
// ordered by region.
func (a *AccountStacks) MoveEdits() (all []*move.LoadedEdit) {
	for _, region := range run.SortedKeys(a.moves) {
		all = append(all, a.moves[region])
	}
	return all
}

// MoveEdit returns the resource moves that LoadMoves found to apply in a region, or nil.
func (a *AccountStacks) MoveEdit(region string) *move.LoadedEdit {
	if a == nil {
		return nil
	}
	return a.moves[region]
}

// Moves returns the moves into, out of and within a top-level stack.
func (a *AccountStacks) Moves(t *Target) []plan.Move {
	edit := a.MoveEdit(t.Region)
	if edit == nil {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(edit.Moves), func(m plan.Move) bool { return !m.Involves(t.Name) })
}

// DeclaredTypes returns the types of the app's resources in one account and region.
func (a *AccountStacks) DeclaredTypes(account, region string) map[plan.Location]string {
	if a == nil {
		return nil
	}
	types := map[plan.Location]string{}
	for l, r := range a.declared(account, region) {
		types[l] = r.Type
	}
	return types
}

func (a *AccountStacks) declared(account, region string) map[plan.Location]*template.Resource {
	elsewhere := func(t *Target) bool { return t.Region != region || t.InOtherAccount(account) }
	all := map[plan.Location]*template.Resource{}
	for _, t := range withNested(slices.DeleteFunc(slices.Concat(a.Targets, a.Unselected), elsewhere)) {
		for _, r := range t.Template.Resources {
			all[plan.Location{Stack: t.Name, LogicalID: r.LogicalID}] = r
		}
	}
	return all
}
