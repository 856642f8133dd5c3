package engine

import (
	"cmp"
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

// settings are the properties of a create that an update can change, as the template has them written.
func (d *deployment) settings(c *plan.Change) *value.Object {
	settings, fixed := &value.Object{}, fixedProperties(d.router, c.Type, c.Desired)
	if r := d.scope.Resource(c.LogicalID); r != nil {
		for name, v := range r.Properties.All() {
			if c.Desired.Has(name) && !fixed.Has(name) {
				settings.Set(name, v)
			}
		}
	}
	return settings
}

// takeOffWithdrawn does to the result of a create what an update from the earlier app would. own says
// that it is known to be the stack's, so that all that it has was put by those creates. What fails is
// only said: most often the earlier run had not got as far as to put any of it.
func (d *deployment) takeOffWithdrawn(ctx context.Context, c *plan.Change, update provider.Request, p provider.Provider, own bool) {
	row := &state.Resource{ResourceType: c.Type, PhysicalID: update.PhysicalID, Attributes: update.Attributes, ProvisionedBy: d.decisions[c.LogicalID].Route.ProvisionedBy}
	earlier := d.creates.open[c.LogicalID]
	if earlier.Type() != c.Type || !own && !d.onTrial(row) {
		return
	}
	if now, _ := d.creates.ledger.Sent(c.LogicalID); now.Token != earlier.Token {
		return // this create made another resource
	}
	names := slices.DeleteFunc(earlier.Withdrawn(d.settings(c)), func(name string) bool {
		_, isList := update.Properties.Value(name).([]any)
		return update.Properties.Has(name) && !isList // which was overwritten; a list may have been added to
	})
	if len(names) == 0 {
		return
	}
	var read *value.Object
	var err error
	if own {
		if read, err = d.readNow(ctx, c.LogicalID, row); err != nil { // without properties: all that it has
			row.Properties = update.Properties
			read, err = d.readNow(ctx, c.LogicalID, row)
		}
	}
	update.Previous, update.Token, update.Unsure = update.Properties.Clone(), newToken(), true
	for _, name := range names {
		if read.Has(name) {
			update.Previous.Set(name, withoutOwnerTag(read.Value(name)))
		} else if !update.Properties.Has(name) && row.ProvisionedBy == state.BySDK {
			update.Previous.Set(name, true) // not every read tells all, and most removals need no value
		}
	}
	if !value.Equal(update.Previous, update.Properties) {
		_, failure := p.Update(ctx, &update)
		err = cmp.Or(failure, err)
	}
	if err != nil {
		d.warn("%s (%s): look whether it has something of %s that only an earlier run's app had, which could not be taken off for sure: %v",
			c.LogicalID, c.Type, strings.Join(names, " and "), err)
	}
}

// withoutOwnerTag is a property less the tag that proves whose the resource is, if it is one of tags.
func withoutOwnerTag(v any) any {
	switch v := v.(type) {
	case *value.Object:
		v.Delete(provider.OwnerTagKey)
	case []any:
		return slices.DeleteFunc(v, func(member any) bool {
			tag, _ := member.(*value.Object)
			return tag.String("Key") == provider.OwnerTagKey
		})
	}
	return v
}
