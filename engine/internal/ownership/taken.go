package ownership

import (
	"context"
	"slices"

	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/state"
)

// Manager returns where another stack has a matching row, or had one when the run reached
// it. The location is zero if none does. complete is false if some state is unreadable.
func (c *Claims) Manager(ctx context.Context, typ string, matches func(*state.Resource) bool) (_ plan.Location, complete bool, _ error) {
	all, complete, err := c.peers.records.survey(ctx, c.stack)
	all = slices.Clone(all)
	for _, m := range c.peers.members() {
		all = append(all, state.Surveyed{Ref: m.ref(), Record: m.inventory().Record()}, state.Surveyed{Ref: m.ref(), Record: m.prover.Stack.AsRead()})
	}
	for _, s := range all {
		for _, id := range s.Record.LogicalIDs() {
			if c.competes(s.Ref, typ) && matches(s.Record.Row(id)) {
				return plan.Location{Stack: s.Stack, LogicalID: id}, complete, nil
			}
		}
	}
	return plan.Location{}, complete, err
}

// ExplainTaken adds a remedy to cause, for a create whose name belongs to a resource outside all state.
func (p *Prover) ExplainTaken(ctx context.Context, logicalID, typ, physicalID string, cause error) error {
	e := &ExistsError{Stack: p.Stack.Target.Name, LogicalID: logicalID, PhysicalID: physicalID, Err: cause}
	if row := p.Stack.Inventory.Row(logicalID); row != nil {
		e.Recorded = row.PhysicalID
	}
	if top := p.Stack.Top(); len(top.Inventory.Rows()) == 0 {
		e.Fresh = top.Target.Name
	}
	e.Owner, e.NotAsked = p.cloudFormationOwner(ctx, logicalID, typ, physicalID)
	return e
}
