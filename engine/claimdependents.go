package engine

import (
	"context"
	"slices"

	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/engine/state"
)

// claimDependents records as this run's what an earlier run made in the resources that this one
// has found again, and failed before it came to: the rollback could not delete those otherwise.
func (d *deployment) claimDependents(ctx context.Context) {
	if d.creates == nil {
		return
	}
	var going []string
	for _, op := range d.completed {
		if _, earlier := d.creates.open[op.LogicalID]; earlier && op.ChangeType == state.OpCreate {
			going = append(going, op.LogicalID)
		}
	}
	unseen := slices.DeleteFunc(slices.Clone(d.Changes), func(c *plan.Change) bool {
		return c.Action != plan.Create || c.DeletionPolicy == "Retain" || d.creates.open[c.LogicalID].Type() != c.Type || d.world.row(c.LogicalID) != nil ||
			isCustom(c.Type) || c.Type == nestedType || slices.ContainsFunc(d.failed, func(op *state.Operation) bool { return op.LogicalID == c.LogicalID })
	})
	for {
		i := slices.IndexFunc(unseen, func(c *plan.Change) bool {
			return slices.ContainsFunc(d.recorded[c.LogicalID], func(id string) bool { return slices.Contains(going, id) })
		})
		if i < 0 || d.stopCause() != nil {
			return
		}
		c := unseen[i]
		unseen = slices.Delete(unseen, i, i+1)
		stray, err := d.findStray(ctx, c.LogicalID, d.creates.open[c.LogicalID])
		if err != nil { // the ledger keeps what is not found
			d.observe(Event{Kind: Detail, LogicalID: c.LogicalID, Type: c.Type, Text: "look for what an earlier run may have made: " + err.Error()})
		}
		row := d.row(c, nil, stray.physicalID, stray.properties, nil, nil)
		if stray.physicalID == "" || d.accountsFor(row) {
			continue
		}
		d.observe(Event{Kind: Notice, LogicalID: c.LogicalID, Type: c.Type, PhysicalID: row.PhysicalID, Text: foundStray})
		if d.unfinish(row); d.router.Driver(c.Type) != nil {
			row.ProvisionedBy = state.BySDK // whose id it is
		}
		d.change(func(r *state.Record) { r.Set(c.LogicalID, row) })
		d.over(c.LogicalID, c.Type, row.PhysicalID, nil)
		d.done(&state.Operation{LogicalID: c.LogicalID, ResourceType: c.Type, ChangeType: state.OpCreate, PhysicalID: row.PhysicalID,
			Properties: row.Properties, ProvisionedBy: row.ProvisionedBy}, func(n *result.Counts) { n.Created++ })
		going = append(going, c.LogicalID)
	}
}
