package planner

import (
	"slices"

	"github.com/org/cdkd-action/engine/internal/restype"
	"github.com/org/cdkd-action/engine/plan"
)

// EmptyStores returns the data stores that a new top-level stack is known to create empty. A stack
// counts as new if it has no existing resources other than those that this run moves into it from
// other stacks.
func (p *Plan) EmptyStores() (stores []plan.Location) {
	if p.parent != nil {
		return nil
	}
	moves := p.options.Stacks.Moves(p.target)
	for _, planned := range p.Tree() {
		for _, c := range planned.Plan.Changes {
			at := plan.Location{Stack: planned.Plan.Stack, LogicalID: c.LogicalID}
			arrives := slices.ContainsFunc(moves, func(m plan.Move) bool { return m.To == at && m.From.TopStack() != p.target.Name })
			switch {
			case c.Type == restype.NestedStack, arrives, c.TakesBack():
			case c.Action != plan.Create:
				return nil
			case planned.startsEmpty(c) && !planned.mayExist(c):
				stores = append(stores, at)
			}
		}
	}
	return stores
}

// mayExist reports whether the resource of a create may already exist.
func (p *Plan) mayExist(c *plan.Change) bool {
	resumed := c.Pending != "" || p.stack.Inventory.HasEarlierCreate(c.LogicalID)
	return resumed || p.refusals[c.LogicalID] != nil || p.prover.MayAdoptForeign(c)
}
