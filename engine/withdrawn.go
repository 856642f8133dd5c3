package engine

import (
	"context"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/provider"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
)

// A create that goes on where an earlier run's had no answer puts what the app has now. What the
// app had then, and has withdrawn since, would stay: a rule that expires objects, an open port.
// The ledger has the names of those properties, and AWS their values.

// listMark ends the name of a setting that is a list.
const listMark = "[]"

// settings are the properties of a create that an update can change, as the template has them written.
func (d *deployment) settings(c *plan.Change) *value.Object {
	settings, fixed := &value.Object{}, fixedProperties(d.router, c.Type, c.Desired)
	if r := d.scope.Resource(c.LogicalID); r != nil {
		for name, v := range r.Properties.All() {
			if !c.Desired.Has(name) || fixed.Has(name) {
				continue
			}
			if _, isList := c.Desired.Value(name).([]any); isList {
				name += listMark
			}
			settings.Set(name, v)
		}
	}
	return settings
}

// takeOffWithdrawn does to the result of a create what an update from the earlier app would. own says
// that it is known to be the stack's. What cannot be done is only said: most often the earlier run had
// not got as far as to put any of it.
func (d *deployment) takeOffWithdrawn(ctx context.Context, c *plan.Change, update provider.Request, p provider.Provider, own bool) {
	row := &state.Resource{ResourceType: c.Type, PhysicalID: update.PhysicalID, Attributes: update.Attributes, ProvisionedBy: d.decisions[c.LogicalID].Route.ProvisionedBy}
	earlier := d.creates.open[c.LogicalID]
	if earlier.Type() != c.Type || !own && !d.onTrial(row) {
		return
	}
	if now, _ := d.creates.ledger.Sent(c.LogicalID); now.Token != earlier.Token {
		return // this create made another resource
	}
	// What the app still has was overwritten, unless it is a list.
	names := slices.DeleteFunc(earlier.Withdrawn(d.settings(c)), update.Properties.Has)
	if len(names) == 0 {
		return
	}
	var read *value.Object
	if own {
		read, _ = d.readNow(ctx, c.LogicalID, row) // without properties: all that it has
	}
	// Others may have added to a list of what they can name, and tag what they find.
	unnamed := !d.idHoldsName(c.Type, update.NameProperty)
	update.Previous, update.Token, update.Unsure, update.Rollback = update.Properties.Clone(), newToken(), true, true
	var taken, left []string
	for _, name := range names {
		name, isList := strings.CutSuffix(name, listMark)
		switch {
		case read.Has(name) && (!isList || unnamed) && !strings.HasSuffix(name, "Tags"):
			update.Previous.Set(name, read.Value(name))
		case !isList && row.ProvisionedBy == state.BySDK:
			update.Previous.Set(name, true) // not every read tells all, and most removals need no value
		default:
			left = add(left, name)
			continue
		}
		taken = add(taken, name)
	}
	const look = "%s (%s): an earlier run's create may have put something of %s that the app has no more: look, and take it off by hand"
	if left != nil {
		d.warn(look, c.LogicalID, c.Type, strings.Join(left, " and "))
	}
	if taken != nil {
		if _, err := p.Update(ctx, &update); err != nil {
			d.warn(look+": %v", c.LogicalID, c.Type, strings.Join(taken, " and "), err)
		}
	}
}
