package appdiff

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/internal/catalog"
	"github.com/org/cdkd-action/engine/internal/move"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/engine/state"
)

// startsEmpty reports whether the resource that a change creates is a data store without data.
func startsEmpty(c *plan.Change) bool {
	restored := slices.ContainsFunc(catalog.Of(c.Type).RestoredFrom, func(name string) bool { return !plan.Unset(c.Desired.Value(name)) })
	return c.HoldsData() && plan.RemovalNeedsConsent(c.Type) && !restored
}

// A store is a data store that a plan removes, or creates empty.
type store struct {
	*plan.Change
	owner *stack
}

// markEmptyStores marks the data stores of one account and region that start empty, and those that an
// empty one takes the place of: after a replacement, a rename, or a move to another stack.
func (c *comparison) markEmptyStores(ctx context.Context, stacks []*stack) {
	at := stacks[0].environment()
	stores := map[plan.Location]store{}
	collect := func(s *stack) (all []move.Planned) {
		for _, nested := range s.diff.Tree() {
			planned := changedStores(nested.Plan)
			for _, change := range planned.Plan.Changes {
				stores[plan.Location{Stack: nested.Plan.Stack, LogicalID: change.LogicalID}] = store{change, s}
			}
			all = append(all, planned)
		}
		return all
	}
	var candidates []move.Planned
	for _, s := range stacks {
		markOwnStores(s)
		candidates = append(candidates, collect(s)...)
	}
	for _, m := range move.Detect(ctx, at.account, at.region, candidates, nil) {
		c.reportSuccessors(m, stores)
		for _, to := range m.To {
			delete(stores, to)
		}
	}
	for _, s := range compared(c.removed) {
		if s.environment() != at {
			continue
		}
		// Nothing is deleted here, so a mere guess would fail the check for an unrelated new stack.
		for _, m := range move.Detect(ctx, at.account, at.region, append(collect(s), onlyCreates(candidates, stores)...), nil) {
			if from, to := m.From[0], m.To[0]; !m.Ambiguous() && (!m.Guess || from.LogicalID == to.LogicalID) {
				successor := stores[to]
				successor.Exchange = plan.Exchanged
				successor.owner.warn("%s (%s) starts empty, and its data stays in the stack %s, which is not in the app. If this is a rename, restore the stack's name, or set its stackName to %[3]s",
					to, m.Type, s.Name)
				delete(stores, to)
			}
		}
	}
}

func markOwnStores(s *stack) {
	for _, nested := range s.diff.Tree() {
		for _, c := range nested.Plan.Changes {
			switch {
			case c.Action == plan.Create && s.base.templates == nil && startsEmpty(c):
				s.diff.Plan.EmptyStores = append(s.diff.Plan.EmptyStores, plan.Location{Stack: nested.Plan.Stack, LogicalID: c.LogicalID})
			case c.Action == plan.Replace && startsEmpty(c):
				c.Exchange = plan.Exchanged
			}
		}
	}
}

func (c *comparison) reportSuccessors(m plan.PossibleMove, stores map[plan.Location]store) {
	var successors []string
	for _, to := range m.To {
		rejected := func(r result.Risk) bool { return r.Stack == to.Stack && r.LogicalID == to.LogicalID }
		if !slices.ContainsFunc(stores[to].owner.result.Risks, rejected) {
			successors = append(successors, fmt.Sprintf("%s (%s)", to, m.Type))
		}
	}
	for _, from := range m.From {
		old := stores[from]
		old.Exchange = plan.Exchanged
		if successors == nil { // the deploy fails instead, which the risk explains
			continue
		}
		otherwise := "run `cdk refactor` before the deploy"
		if c.rules != plan.CloudFormationRules && !m.Ambiguous() {
			otherwise = fmt.Sprintf("add %q: %q to the mapping file if cdkd-action deploys the app", from, m.To[0])
		} else if c.rules != plan.CloudFormationRules {
			otherwise = "add the move to the mapping file if cdkd-action deploys the app"
		}
		old.owner.warn("%s (%s) would be replaced by an empty one, %s. To keep using its data, restore the construct's ID and location, or %s",
			from, m.Type, strings.Join(successors, " or "), otherwise)
	}
}

// onlyCreates returns the creates among the candidates that are still in stores.
func onlyCreates(candidates []move.Planned, stores map[plan.Location]store) (all []move.Planned) {
	for _, planned := range candidates {
		creates := slices.DeleteFunc(slices.Clone(planned.Plan.Changes), func(c *plan.Change) bool {
			return c.Action != plan.Create || stores[plan.Location{Stack: planned.Plan.Stack, LogicalID: c.LogicalID}].Change == nil
		})
		all = append(all, move.Planned{Plan: &plan.Plan{Stack: planned.Plan.Stack, Changes: creates}, Record: planned.Record})
	}
	return all
}

// changedStores returns the part of a plan that removes data stores or creates empty ones.
func changedStores(p *plan.Plan) move.Planned {
	stores := move.Planned{Plan: &plan.Plan{Stack: p.Stack}, Record: state.NewRecord(p.Stack, p.Region)}
	for _, c := range p.Changes {
		removed, created := c.Gone() && c.HoldsData(), c.Action == plan.Create && startsEmpty(c)
		if removed {
			stores.Record.Set(c.LogicalID, &state.Resource{ResourceType: c.Type, Properties: c.Recorded})
		}
		if removed || created {
			stores.Plan.Changes = append(stores.Plan.Changes, c)
		}
	}
	return stores
}
