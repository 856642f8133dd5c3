package deploy

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/internal/planning/planner"
	"github.com/org/cdkd-action/engine/internal/stack/app"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/result"
)

// checkData runs the data-loss checks that span stacks, such as for a table that one stack removes
// and another creates empty. It checks the stack plans (proposals) for which selected is true, and
// returns the refused ones. pending means that the moves in the mapping file have not been saved to
// state yet. outage is the error of a read that may have hidden a reason to refuse.
func checkData(ctx context.Context, stacks *app.Stacks, proposals map[string]*proposal, pending bool, selected func(*proposal) bool) (refused []*proposal, outage error) {
	for _, a := range advisers(stacks, proposals, pending) {
		var pairing *planner.Pairing
		for _, p := range a.proposals {
			if !selected(p) {
				continue
			}
			p.warnOfSharedConsent(proposals)
			if !p.removesStore() && !p.createsStore() {
				continue
			}
			if pairing == nil {
				pairing = a.pair(ctx)
			}
			exchanges, relocates := p.planned.CheckSuccessors(*pairing), a.checkLeftRegions(ctx, p)
			if exchanges || relocates {
				refused = append(refused, p)
			}
		}
		a.markDataEffects(ctx, selected)
		outage = cmp.Or(outage, a.outage)
	}
	return refused, outage
}

func (a *adviser) markDataEffects(ctx context.Context, selected func(*proposal) bool) {
	var plans []*planner.Plan
	for _, p := range a.proposals {
		plans = append(plans, p.planned)
	}
	for _, p := range a.proposals {
		if selected(p) {
			p.planned.MarkDataEffects(ctx, plans)
		}
	}
}

func everyProposal(*proposal) bool { return true }

func (p *proposal) removesStore() bool {
	return slices.ContainsFunc(p.planned.Tree(), func(planned *planner.Plan) bool {
		return slices.ContainsFunc(planned.Plan.Changes, func(c *plan.Change) bool { return c.Gone() && plan.RemovalNeedsConsent(c.Type) })
	})
}

func (p *proposal) createsStore() bool { return p.creates(plan.RemovalNeedsConsent) }

// creates reports whether the plan, or that of a nested stack, creates a resource of a matching type.
func (p *proposal) creates(match func(typ string) bool) bool {
	return slices.ContainsFunc(p.planned.Tree(), func(planned *planner.Plan) bool {
		return slices.ContainsFunc(planned.Plan.Changes, func(c *plan.Change) bool { return c.Action == plan.Create && match(c.Type) })
	})
}

func (a *adviser) pair(ctx context.Context) *planner.Pairing {
	pairing := &planner.Pairing{Plans: map[string]*planner.Plan{}, Outside: map[plan.Location]planner.OutsideStore{}}
	if slices.ContainsFunc(a.proposals, (*proposal).createsStore) {
		a.outside = a.findOutside(ctx)
	}
	for _, s := range a.outside {
		maps.Copy(pairing.Outside, s.stores)
	}
	for _, p := range a.proposals {
		for _, planned := range p.planned.Tree() {
			pairing.Plans[planned.Plan.Stack] = planned
		}
	}
	pairing.Moves, _ = a.possibleMoves(ctx, everyProposal)
	return pairing
}

// warnOfSharedConsent warns if a logical ID in force-stateful-recreation matches data stores in
// several stacks, because the user may have meant to allow data loss in only one of them.
func (p *proposal) warnOfSharedConsent(proposals map[string]*proposal) {
	for _, id := range p.stack.target.Replacements.LoseData {
		var names []string
		for _, key := range run.SortedKeys(proposals) {
			if c := proposals[key].plan.Change(id); c != nil && (c.Gone() || destroys(c.Action)) && c.HoldsData() {
				names = run.AppendUnique(names, proposals[key].plan.Stack)
			}
		}
		text := fmt.Sprintf("force-stateful-recreation: %s matches data stores in stacks %s; to consent for one stack, specify Stack:%[1]s", id, strings.Join(names, ", "))
		if len(names) > 1 && names[0] == p.plan.Stack && !slices.Contains(p.stack.report.ResultSoFar().Warnings, text) {
			p.stack.report.Warn("%s", text)
		}
	}
}

// awaitsOthers reports whether a stack's result must wait until all stacks are planned, because the
// data-loss checks that span stacks could still fail it.
func (v *preview) awaitsOthers(t *app.Target) bool {
	v.mu.Lock()
	defer v.mu.Unlock()
	p := v.proposals[t.Key()]
	return v.failOnRefusal && p != nil && (p.removesStore() || p.createsStore())
}

// checkData runs the data-loss checks that span stacks, after all stacks are planned. If
// failOnRefusal is set, a failed check changes the run's outcome in res. checkData then reports the
// results of the stacks that waited for these checks.
func (v *preview) checkData(ctx context.Context, stacks *app.Stacks, among []run.Locked, res *result.Run) {
	refused, _ := checkData(ctx, stacks, v.proposals, true, everyProposal) // the deploy checks again
	for _, p := range refused {
		if v.failOnRefusal {
			hidesError := p.err != nil && !run.Is[planner.PredictedRefusal](p.err)
			p.err = p.planned.PredictRefusal()
			if hidesError {
				p.stack.report.Edit(dropOverrides)
			}
			if s := p.stack.outcome(p.err); result.Worse(res.Outcome, s.Outcome) != res.Outcome {
				res.Outcome, res.Reason = s.Outcome, s.Reason
			}
		}
	}
	for _, t := range stacks.Targets() {
		if v.awaitsOthers(t) {
			report := v.proposals[t.Key()].stack.report
			report.Observe(run.Event{Kind: run.StackFinished, Result: report.Result(), Among: among, Elapsed: report.Result().Duration})
		}
	}
}

// dropOverrides is for a stack whose deploy would fail even if its refusals were lifted.
func dropOverrides(s *result.Stack) {
	for i := range s.Refusals {
		s.Refusals[i].Override = nil
	}
}

// checkData runs the cross-stack data-loss checks on p, the plan of a stack that this run has
// locked. It compares p with the latest plans of the other stacks, and marks refusals in p's plan.
func (g *gate) checkData(ctx context.Context, p *proposal) error {
	defer g.lockPlans()()
	g.mu.Lock()
	proposals := maps.Clone(g.proposals)
	g.mu.Unlock()
	_, outage := checkData(ctx, g.stacks, proposals, false, func(other *proposal) bool { return other == p })
	if p.refused() {
		return nil
	}
	// A check that is cancelled or cannot read refuses nothing, which must not count as a pass.
	if ctx.Err() != nil || disposable(p.stack.target) {
		return ctx.Err()
	}
	return run.Optional.Unchecked(p.stack.report.Warn, "whether the app switches to an empty data store", outage)
}
