package converge

import (
	"context"

	"github.com/org/cdkd-action/engine/internal/model/staterow"
	"github.com/org/cdkd-action/engine/internal/planning/planner"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/internal/graph"
	"github.com/org/cdkd-action/internal/stackname"
)

// updateDependents updates resources that the plan left unchanged, but that refer to an attribute
// which an update in this run changed unexpectedly. Without it, they would keep the old value until
// the next deploy.
func (g *Template) updateDependents(ctx context.Context) error {
	unchanged, stale := map[string]bool{}, false
	var tasks []graph.Task
	for _, c := range g.plan.Plan.Changes {
		if c.Action != plan.NoChange {
			continue
		}
		unchanged[c.LogicalID], stale = true, stale || g.staleReference(ctx, c) != ""
		tasks = append(tasks, g.loop.task(c.LogicalID, c.Type, 0, func(ctx context.Context) error { return g.updateDependent(ctx, c) }))
	}
	if !stale {
		return nil
	}
	return g.loop.schedule(ctx, tasks, g.plan.Waits.Restrict(func(id string) bool { return unchanged[id] }))
}

// updateDependent applies an unplanned change only if it is an update in place and the plan
// needed no approval. Any other change is reported, and shows in the next plan.
func (g *Template) updateDependent(ctx context.Context, c *plan.Change) error {
	reference := g.staleReference(ctx, c)
	if reference == "" {
		return nil
	}
	if row := g.sentRow(c.LogicalID); !g.host.NeedsApproval() && c.Type != stackname.NestedType && !staterow.HasMasks(row) {
		resolved, err := g.resolve(ctx, c.LogicalID)
		if err != nil {
			return g.report.Fail(c, row.PhysicalID, err)
		}
		if now, err := g.plan.Replan(ctx, c, row, resolved); err == nil && (now.Action == plan.NoChange || now.Action == plan.Update) {
			// applyChange counts the resource again, so remove it from the unchanged count.
			g.countUnchanged(-1)
			return g.applyChange(ctx, c)
		}
	}
	g.report.Unaddressed(c.LogicalID, c.Type, c.PhysicalID, "it still has the old value of "+reference+", which changed during the deploy", "deploy again")
	return nil
}

// staleReference returns a Ref or Fn::GetAtt target in a resource's properties whose value this run
// has changed, as "ID" or "ID.Attribute". It returns "" if there is none.
func (g *Template) staleReference(ctx context.Context, c *plan.Change) string {
	if g.inv.Row(c.LogicalID) == nil || g.needsReplan(c) {
		return "" // Template.visit has already handled this resource during the deploy
	}
	evaluator := g.plan.Evaluator()
	for _, ref := range g.plan.References(g.plan.Scope.Resource(c.LogicalID).Properties) {
		before, now := g.loop.stack.AsRead().Row(ref.LogicalID), g.inv.Row(ref.LogicalID)
		if before == nil || now == nil || before.Attributes == now.Attributes {
			continue
		}
		// The readers of an address that an Elastic IP has changed in this run are left to the next plan.
		associations := g.loop.stack.AsRead().Resources
		before, now = staterow.WithAddress(before, associations), staterow.WithAddress(now, associations)
		if ref.Attribute == "" && evaluator.UnreadRef(before) == "" && evaluator.AttributeRow(before).Ref() != evaluator.AttributeRow(now).Ref() {
			return ref.LogicalID
		}
		was, had := planner.Dotted(before.Attributes, ref.Attribute)
		if !had {
			was, had = evaluator.PlannedOutput(ref.LogicalID, ref.Attribute)
		}
		is, has := planner.Dotted(now.Attributes, ref.Attribute)
		if had && !has {
			// The update removed the attribute from state, so read its new value from AWS.
			var err error
			is, err = evaluator.CurrentAttribute(ctx, ref.LogicalID, ref.Attribute)
			has = err == nil
		}
		if had && has && !staterow.Masked(was) && !staterow.Masked(is) && !plan.Equal(nil, was, is) {
			return ref.LogicalID + "." + ref.Attribute
		}
	}
	return ""
}
