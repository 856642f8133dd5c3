package deploy

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/internal/app"
	"github.com/org/cdkd-action/engine/internal/move"
	"github.com/org/cdkd-action/engine/internal/planner"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/state"
)

// warnOfPossibleRenames covers the renames that no remaining stack reveals, such as that of
// an app's only stack. It reads all state if a new stack creates a data store.
//
// The old stack may equally be another environment of the app, so it is not reported as
// departed and its resources are not suggested until the user maps one of them.
func (a *adviser) warnOfPossibleRenames(ctx context.Context, detected []plan.PossibleMove) {
	added := slices.DeleteFunc(slices.Clone(a.proposals), func(p *proposal) bool {
		return !p.initial() || !p.createsStore() || app.IsPreview(p.plan.Stack) || slices.ContainsFunc(detected, p.receivesStore)
	})
	if len(added) == 0 {
		return
	}
	ctx, cancel := a.account.Env.Config.Window.Interruptible(ctx)
	defer cancel()
	var err error
	recorded := added[0].stack.session.peers.Surveyed()
	if recorded == nil {
		recorded, err = a.account.Store.Recorded(ctx)
	}
	for _, p := range added {
		if err != nil {
			p.stack.report.Detail("could not check whether the stack was renamed: %v", err)
		} else if m, found := a.possibleRename(p, recorded); found {
			owner := p.stack.ownerOf(ctx, m.From.TopStack(), a.region)
			if owner.Foreign {
				continue
			}
			p.stack.report.Warn("stack %s is new, and has the data stores of stack %s, which is not in this app. If it was renamed, add %q: %q to the mapping file "+
				"and run diff for the other entries; otherwise %[1]s starts with empty data stores", p.plan.Stack, m.From.TopStack()+owner.Caution, m.From, m.To)
		}
	}
}

// possibleRename finds the only stack outside the app whose data stores p creates under the
// same logical IDs, and returns the move of one of them.
func (a *adviser) possibleRename(p *proposal, recorded []state.Surveyed) (_ plan.Move, found bool) {
	moves := map[string][]plan.Move{} // by top-level stack
	for _, s := range recorded {
		top := plan.Location{Stack: s.Stack}.TopStack()
		reported := slices.ContainsFunc(a.departed, func(d move.Planned) bool { return d.Plan.Stack == top })
		if s.Region != a.region || a.account.InApp(top) || reported || !app.SameEnvironment(top, p.plan.Stack) {
			continue
		}
		for _, id := range storesIn(s.Record) {
			to := plan.Location{Stack: p.plan.Stack + strings.TrimPrefix(s.Stack, top), LogicalID: id}
			moves[top] = append(moves[top], plan.Move{From: plan.Location{Stack: s.Stack, LogicalID: id}, To: to, Type: s.Record.Row(id).ResourceType})
		}
	}
	var matches []plan.Move
	for _, all := range moves {
		if !slices.ContainsFunc(all, func(m plan.Move) bool { return !p.creates(m.To, m.Type) }) {
			matches = append(matches, all[0])
		}
	}
	if len(matches) != 1 { // several copies are environments
		return plan.Move{}, false
	}
	return matches[0], true
}

// receivesStore reports whether a move names the origin of one of p's new data stores.
func (p *proposal) receivesStore(m plan.PossibleMove) bool {
	return plan.RemovalNeedsConsent(m.Type) && slices.ContainsFunc(m.To, func(to plan.Location) bool { return p.creates(to, m.Type) })
}

// formerProducers names the stacks that a new stack may replace, according to the state of its
// consumers that the run leaves out. Each was deployed as part of that consumer's app.
func (a *adviser) formerProducers(ctx context.Context, p *proposal, records move.Records) (names []string) {
	if !p.initial() || !p.createsStore() {
		return nil
	}
	consumers := a.account.UnselectedDependents(p.stack.target)
	records.Gather(ctx, a.read, consumers)
	for stack, record := range maps.Clone(records) {
		consumer := plan.Location{Stack: stack}.TopStack()
		if !slices.Contains(consumers, consumer) {
			continue
		}
		for _, name := range producersOf(record) {
			if a.account.InApp(name) || !app.SameEnvironment(name, p.plan.Stack) {
				continue
			}
			if records.Gather(ctx, a.read, []string{name}); records[name] != nil && slices.Contains(records[name].Siblings, consumer) {
				names = append(names, name)
			}
		}
	}
	slices.Sort(names)
	return names
}

func (p *proposal) createsStore() bool {
	return slices.ContainsFunc(p.planned.Tree(), func(planned *planner.Plan) bool {
		return slices.ContainsFunc(planned.Plan.Changes, func(c *plan.Change) bool { return c.Action == plan.Create && plan.RemovalNeedsConsent(c.Type) })
	})
}

// creates reports whether the plan, or that of a nested stack, creates a resource.
func (p *proposal) creates(l plan.Location, typ string) bool {
	return slices.ContainsFunc(p.planned.Tree(), func(planned *planner.Plan) bool {
		c := planned.Plan.Change(l.LogicalID)
		return planned.Plan.Stack == l.Stack && c != nil && c.Action == plan.Create && c.Type == typ
	})
}
