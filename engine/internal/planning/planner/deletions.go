package planner

import (
	"fmt"

	"github.com/org/cdkd-action/engine/internal/model/move"
	"github.com/org/cdkd-action/engine/internal/operation/step"
	"github.com/org/cdkd-action/engine/internal/stack/app"
	"github.com/org/cdkd-action/engine/internal/stack/inventory"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/advice"
	"github.com/org/cdkd-action/internal/cfn/catalog"
)

// A DeletionError reports that a data store was removed from the app, but the user has not
// confirmed its deletion.
type DeletionError struct {
	Location         plan.Location // the entry to add to the mapping file's delete list
	Type, PhysicalID string
	Orphan           string // the command that removes it from state and keeps it in AWS
	Reused           bool   // it is still in the app, but was replaced, and a rollback returned its users to it
}

// RefusedDeletion returns the error for a data store that the user has not consented to delete.
func RefusedDeletion(t *app.Target, in inventory.Instance) *DeletionError {
	e := &DeletionError{
		Location: plan.Location{Stack: t.Name, LogicalID: state.Subject(in.LogicalID)}, Type: in.Row.ResourceType, PhysicalID: in.PhysicalID,
		Orphan: advice.Command("state orphan", t.Name, "--stack-region", t.Region, "--resource", in.LogicalID),
	}
	if in.Role == inventory.Deposed {
		e.Orphan = advice.Command("state orphan", t.Name, "--pending", in.LogicalID, "--yes")
		e.Reused = in.Reused && t.Template != nil && t.Template.Resource(e.Location.LogicalID) != nil
	}
	return e
}

func (e *DeletionError) Error() string {
	if e.Reused {
		return fmt.Sprintf("the original %s (%s, %s) was not deleted: a rollback put it back in use, so %s again", e.Location, e.Type, e.PhysicalID, e.reason())
	}
	return fmt.Sprintf("%s (%s) left the app, but was not deleted because %s", e.Location, e.Type, e.reason())
}

func (e *DeletionError) reason() string { return "deleting its data needs consent" }

// Remedy returns the action that resolves the error.
func (e *DeletionError) Remedy() string {
	if e.Reused {
		return fmt.Sprintf("to keep using it, deploy the previous version; to delete it with its data, list %s:%s in force-stateful-recreation; to leave it in AWS, run `%s`",
			e.Location.Stack, e.Location.LogicalID, e.Orphan)
	}
	if id := move.WithoutHash(e.Location.LogicalID); id != e.Location.LogicalID {
		return fmt.Sprintf(`to keep it, revert the change; to delete it with its data, add %q to "delete" in the mapping file; `+
			"to allow that for each new revision of it, list %s:%s in force-stateful-recreation", e.Location, e.Location.Stack, id)
	}
	return fmt.Sprintf(`to keep it, restore it in the app or map it to its new location; to delete it with its data, add %q to "delete" in the mapping file; `+
		"to leave it in AWS, run `%s`", e.Location, e.Orphan)
}

// OrphanCommand returns Orphan if the remedy advises it, or "". It does not for a resource whose logical ID
// changes with each revision.
func (e *DeletionError) OrphanCommand() string {
	if !e.Reused && move.WithoutHash(e.Location.LogicalID) != e.Location.LogicalID {
		return ""
	}
	return advice.Code(e.Orphan)
}

// planDeletions decides whether to delete, retain or refuse to delete each resource that was
// removed from the app. It does the same for the resources that earlier runs left awaiting
// deletion, such as replaced ones.
func (p *Plan) planDeletions() {
	inv := p.stack.Inventory
	for _, c := range p.Plan.Changes {
		if c.Gone() {
			in := inventory.CurrentOf(c.LogicalID, p.compared.Row(c.LogicalID))
			p.checkConsent(c, in, step.DecideLeaving(p.stack, in))
		}
	}
	for _, in := range inv.Inherited() {
		v := p.decideDeposed(in)
		if v.Action() == inventory.Restore && p.restoreMayFail(in.LogicalID) {
			p.addDeleteUnlessRestored(in)
		}
		if inv.InUse(in.LogicalID, in.Row) || (v.Deletes() && p.planKeptForImport(in, v)) {
			continue
		}
		if v.Deletes() || v.Action() == inventory.Retain || v.Lacks != "" {
			p.checkConsent(p.addCleanup(in, v, in.PhysicalID+", left by an earlier run"), in, v)
		}
	}
}

func (p *Plan) decideDeposed(in inventory.Instance) inventory.Verdict {
	if c := p.Plan.Change(in.LogicalID); c != nil && c.Restores != "" && c.Restores == in.PhysicalID {
		return step.Decide(p.stack, in, inventory.OnRevert)
	}
	return step.DecideDeposed(p.stack, p.Plan, in)
}

// addDeleteUnlessRestored adds a conditional delete to the plan, for a replaced resource that the
// deploy expects to put back into use. The resource is deleted only if that proves impossible.
func (p *Plan) addDeleteUnlessRestored(in inventory.Instance) {
	p.addCleanup(in, step.DecideDeposed(p.stack, p.Plan, in), in.PhysicalID+", only if it cannot be restored")
}

func (p *Plan) addCleanup(in inventory.Instance, v inventory.Verdict, origin string) *plan.Change {
	c := &plan.Change{
		LogicalID: state.Subject(in.LogicalID), Type: in.Row.ResourceType, PhysicalID: in.PhysicalID, Action: plan.Delete, Pending: origin,
		DeletionPolicy: plan.DeletionPolicy(in.Row.ResourceType, in.Row.Properties, v.Policy),
	}
	if v.Action() == inventory.Retain {
		c.Action = plan.Retain
	}
	if archive := catalog.Of(c.Type).Archive; archive.Enables(in.Row.Properties.Value(archive.Property)) {
		c.Facts.Archives = true
	}
	p.target.NameChange(c, in.Row)
	p.Plan.Cleanup = append(p.Plan.Cleanup, c)
	return c
}

// checkConsent handles a delete that loses data without the user's confirmation. It refuses the
// delete, or only warns if the type requires no confirmation.
func (p *Plan) checkConsent(c *plan.Change, in inventory.Instance, v inventory.Verdict) {
	switch {
	case v.Deletes() && catalog.Of(in.Row.ResourceType).WarnOnDelete:
		p.dataLossWarnings = run.AppendUnique(p.dataLossWarnings, fmt.Sprintf(
			"%s.%s (%s) is no longer in the app, so a deploy deletes it and its data; to keep the data, first deploy it with RemovalPolicy.RETAIN",
			p.target.Name, c.LogicalID, in.Row.ResourceType))
	case v.Lacks != "" && v.Action() == inventory.Refuse:
		p.refuse(c, RefusedDeletion(p.target, in))
		c.Needs = v.Lacks
	}
}
