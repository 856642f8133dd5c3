package deploy

import (
	"context"
	"slices"

	"github.com/org/cdkd-action/engine/internal/model/move"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/state"
)

// This file finds the stack that a new one succeeds, under another name or in another region. Only a declared
// environment can prove that, because otherwise a second environment looks the same.

// formerStacks returns the stacks whose data p's stack may have left behind. It sends requests only for a new
// stack with empty data stores.
func (a *adviser) formerStacks(ctx context.Context, p *proposal) []state.Ref {
	if !p.initial() || len(p.plan.EmptyStores) == 0 || disposable(p.stack.target) {
		return nil
	}
	former, err := a.account.FormerStacks(ctx, p.stack.target)
	a.noteOutage(err)
	if err != nil && ctx.Err() == nil {
		a.account.Env.WarnOfOmission("renamed stacks were not looked for: %v", err)
	}
	return former
}

// provenRenames returns the plans of the new stacks that resemble a former stack of their environment, by that
// stack's name.
func (a *adviser) provenRenames(ctx context.Context) map[string]*proposal {
	found := map[string]*proposal{}
	for _, p := range a.proposals {
		old := map[string]move.Constructs{}
		for _, ref := range a.formerStacks(ctx, p) {
			if ref.Region == a.region {
				old[ref.Stack] = a.stateOf(ctx, ref.Stack).Constructs(func(string) bool { return true })
			}
		}
		if len(old) == 0 {
			continue
		}
		new := map[string]move.Constructs{}
		for _, other := range a.proposals {
			if t := other.stack.target; other.initial() && t.Environment == p.stack.target.Environment {
				new[t.Name] = t.Constructs()
			}
		}
		for _, r := range move.LikelyRenames(old, new) {
			if r.To == p.stack.target.Name {
				found[r.From] = p
			}
		}
	}
	return found
}

// checkLeftRegions refuses the empty data stores of a new stack that its environment has in a region which the
// app has left. It reports whether it refused any.
func (a *adviser) checkLeftRegions(ctx context.Context, p *proposal) (refused bool) {
	ctx, cancel := a.account.Env.Config.Window.Interruptible(ctx)
	defer cancel()
	for _, ref := range slices.DeleteFunc(a.formerStacks(ctx, p), func(ref state.Ref) bool { return ref.Region == a.region }) {
		records := move.Records{}
		for name, err := range records.Gather(ctx, a.account.StateReader(ref.Region, false), []string{ref.Stack}) {
			a.noteOutage(err)
			a.account.Env.WarnOfOmission("a new stack was not compared with stack %s in %s: %v", name, ref.Region, err)
		}
		rowAt := func(at plan.Location) *state.Resource { return records[at.Stack].Row(at.LogicalID) }
		if p.planned.CheckLeftRegion(ref.Region, rowAt) {
			refused = true
		}
	}
	return refused
}
