package ownership

import (
	"context"
	"fmt"
	"slices"

	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/provider"
)

// Manager returns the stack and logical ID of a matching state entry in another stack, including an
// entry that this run has since removed. The location is zero if there is none. complete is false
// if some stack's state is unreadable.
func (c *Claims) Manager(ctx context.Context, typ string, matches func(*state.Resource) bool) (_ plan.Location, complete bool, _ error) {
	all, complete, err := c.peers.records.survey(ctx, c.stack)
	all = slices.Clone(all)
	for _, m := range c.peers.members() {
		all = append(all, state.Surveyed{Ref: m.ref(), Record: m.inventory().Record()}, state.Surveyed{Ref: m.ref(), Record: m.prover.Stack.AsRead()})
	}
	for _, s := range all {
		for _, id := range s.Record.LogicalIDs() {
			if c.isOtherStackInScope(s.Ref, typ) && matches(s.Record.Row(id)) {
				return plan.Location{Stack: s.Stack, LogicalID: id}, complete, nil
			}
		}
	}
	return plan.Location{}, complete, err
}

// ExplainTaken wraps cause in an *ExistsError with advice for the user. It is for a create whose
// name belongs to a resource that is in no stack's state.
func (p *Prover) ExplainTaken(ctx context.Context, logicalID, typ, physicalID string, cause error) error {
	e := &ExistsError{Stack: p.Stack.Target.Name, LogicalID: logicalID, PhysicalID: physicalID, Err: cause, typ: typ}
	if row := p.Stack.Inventory.Row(logicalID); row != nil {
		e.Recorded = row.PhysicalID
	}
	if top := p.Stack.Top(); len(top.Inventory.Rows()) == 0 {
		e.Fresh = top.Target.Name
	}
	e.Owner, e.NotAsked = p.cloudFormationOwner(ctx, logicalID, typ, physicalID)
	e.handler = p.handlerOwnerOf(ctx, logicalID, typ, physicalID)
	return e
}

// ExplainManaged returns the *ExistsError for a create whose name belongs to a resource of another
// stack, in this state bucket or in CloudFormation.
func (p *Prover) ExplainManaged(ctx context.Context, req *provider.Request, physicalID string) error {
	cause := fmt.Errorf("a resource with %s %s already exists", req.NameProperty, req.Name)
	wanted := wantedName{logicalID: req.LogicalID, typ: req.Type, name: plan.Name{Value: state.NameIn(req.Type, physicalID)}, properties: req.Properties}
	if taken := p.Claims.managerOf(ctx, wanted); taken != nil {
		return &ExistsError{Stack: p.Stack.Target.Name, LogicalID: req.LogicalID, PhysicalID: physicalID, Err: cause, taken: taken}
	}
	return p.ExplainTaken(ctx, req.LogicalID, req.Type, physicalID, cause)
}
