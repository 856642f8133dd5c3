package converge

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/org/cdkd-action/engine/internal/model/staterow"
	"github.com/org/cdkd-action/engine/internal/stack/inventory"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/provider"
)

// recordAddresses saves the public addresses of the instances that an Elastic IP or its association has
// come to or left. before is its row before the change, or nil. It does nothing for other resources.
func (g *Template) recordAddresses(ctx context.Context, logicalID string, before *state.Resource) {
	was, is := staterow.AssociationOf(before), staterow.AssociationOf(g.inv.Row(logicalID))
	if was == is {
		return
	}
	rows := g.inv.Rows()
	for _, id := range run.SortedKeys(rows) {
		var read *value.Object
		var err error
		switch {
		case is.IsWith(rows[id]):
			read, err = g.awaitAddress(ctx, id, rows[id], is.IP(rows))
		case was.IsWith(rows[id]):
			read, err = g.loop.cloud.Attributes(ctx, id, rows[id])
			if read.String("PublicIp") == was.IP(rows) { // the read is stale
				continue
			}
		}
		if err != nil && !run.Cancelled(err) {
			g.report.Warn("could not read the new public address of %s, so references to it keep the earlier one until it is updated: %v", id, err)
		}
		if read.String("PublicIp") != "" {
			g.loop.stack.Commit(inventory.Amended{LogicalID: id, Edit: func(row *state.Resource) { is.Record(row, read) }})
			g.readdressed.Add(id)
		}
	}
}

// awaitAddress reads an instance's attributes, for some seconds, until they have an IP address, if that is
// known. It returns nil if they never do, as when the address belongs to a secondary private one.
func (g *Template) awaitAddress(ctx context.Context, logicalID string, instance *state.Resource, ip string) (*value.Object, error) {
	for pause := time.Second; ; pause *= 2 {
		read, err := g.loop.cloud.Attributes(ctx, logicalID, instance)
		if err != nil || ip == "" || read.String("PublicIp") == ip {
			return read, err
		}
		if pause > 4*time.Second || g.loop.stack.Run.Options.Wait == provider.WaitNone {
			return nil, nil
		}
		if err := provider.Sleep(ctx, nil, pause); err != nil {
			return nil, err
		}
	}
}

// recordSettledAddresses is like recordAddresses, for the associations that an earlier run did not see finish.
func (g *Template) recordSettledAddresses(ctx context.Context) {
	for _, id := range run.SortedKeys(g.inv.AllConcluded()) {
		g.recordAddresses(ctx, id, nil)
	}
}

// warnOfEarlierAddresses names the resources that were resolved before an instance's address changed.
func (g *Template) warnOfEarlierAddresses(ctx context.Context) {
	if len(g.readdressed.Keys()) == 0 {
		return
	}
	for _, r := range g.plan.Scope.Resources() {
		row := g.inv.Row(r.LogicalID)
		for _, ref := range g.plan.References(r.Properties) {
			if row == nil || !g.readdressed.Has(ref.LogicalID) || !slices.Contains(staterow.AddressAttributes, ref.Attribute) {
				continue
			}
			address, _ := g.plan.Evaluator().CurrentAttribute(ctx, ref.LogicalID, ref.Attribute)
			text, _ := value.Text(address)
			if !strings.Contains(value.JSON(row.Properties), text) {
				g.report.Warn("%s may still have the earlier value of %s.%s, which an Elastic IP has changed; deploy again", r.LogicalID, ref.LogicalID, ref.Attribute)
				break
			}
		}
	}
}
