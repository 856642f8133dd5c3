package engine

import (
	"context"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/assembly"
	"github.com/org/cdkd-action/engine/loss"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/state"
)

// A nested stack whose conditions hang on values that are not there yet has no plan before its
// turn. Whoever approves it still learns what its template has dropped and which data are at stake,
// and approves that very template.

// planUntold says of such a stack's row what can be said. row is as recorded, nil for a new one.
func (d *deployment) planUntold(ctx context.Context, c *plan.Change, row *state.Resource) error {
	c.Untold = true
	source := d.t.Nested[c.LogicalID]
	noteTemplates(c, c.LogicalID, source)
	all, err := d.planBelow(ctx, &plan.Change{LogicalID: c.LogicalID, Type: nestedType, Action: plan.Delete}, row, nil)
	if all == nil || err != nil {
		return err
	}
	declared := func(path string) bool {
		id, _, _ := strings.Cut(path, "/")
		return source.Template.Loops() || source.Template.Resource(id) != nil
	}
	p := all.Plan
	c.AtStake = slices.DeleteFunc(storesIn(p, ""), func(store *plan.Change) bool { return !declared(store.LogicalID) })
	p.Changes = slices.DeleteFunc(p.Changes, func(gone *plan.Change) bool { return declared(gone.LogicalID) })
	p.Children = slices.DeleteFunc(p.Children, func(child *plan.Plan) bool { return declared(strings.TrimPrefix(child.Stack, p.Stack+"~")) })
	if len(p.Changes) > 0 {
		d.Plan.AddChild(c.LogicalID, p)
	}
	return nil
}

// noteTemplates has a row's digest follow a template and those nested in it.
func noteTemplates(c *plan.Change, path string, source *assembly.Nested) {
	c.Note("template "+path, source.Template.Body)
	for id, below := range source.Nested {
		noteTemplates(c, path+"/"+id, below)
	}
}

// storesIn are the resources whose data a removal would lose, each by its path.
func storesIn(removal *plan.Plan, path string) (stores []*plan.Change) {
	for _, l := range loss.Of(removal) {
		stores = append(stores, &plan.Change{LogicalID: path + l.Change.LogicalID, Type: l.Change.Type})
	}
	for _, child := range removal.Children {
		stores = append(stores, storesIn(child, path+strings.TrimPrefix(child.Stack, removal.Stack+"~")+"/")...)
	}
	return stores
}
