package step

import (
	"slices"

	"github.com/org/cdkd-action/engine/internal/model/staterow"
	"github.com/org/cdkd-action/engine/internal/stack/checkpoint"
	"github.com/org/cdkd-action/engine/internal/stack/inventory"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/cfn/catalog"
	"github.com/org/cdkd-action/internal/provider"
)

// Decide determines whether a resource is deleted or kept. It calls [inventory.Disposition] with
// the approvals for loss of data that the user gave for this run.
func Decide(s *checkpoint.Stack, in inventory.Instance, cause inventory.Cause) inventory.Verdict {
	t, id := s.Target, state.Subject(in.LogicalID)
	// A create whose result was never saved can leave an extra resource, which is tracked under a
	// key derived from its logical ID. If the template still has that logical ID, deleting the
	// extra resource does not need the approval that a removal from the app needs.
	surplus := id != in.LogicalID && t.Template != nil && t.Template.Resource(id) != nil
	// The rollback command has no template.
	confirmed := s.Cause() == Destroy || s.Top().Target.Template == nil
	return inventory.Disposition(in, cause, inventory.Consent{
		Command: confirmed, LoseData: t.MayLoseData(id) || parentMayLoseData(s, in.Row), Delete: surplus || t.ListedForDeletion(id),
		SkipSnapshot: s.Run.Options.SkipFinalSnapshot,
	})
}

// parentMayLoseData reports whether the user's consent for another store covers row, which is a
// [catalog.Replaceable] part of that store, such as a user pool's group.
func parentMayLoseData(s *checkpoint.Stack, row *state.Resource) bool {
	entry := catalog.Of(row.ResourceType)
	if entry.Data != catalog.Replaceable || entry.Parent == "" {
		return false
	}
	isParent := func(other *state.Resource) bool {
		return other != nil && other.PhysicalID == row.Properties.String(entry.Parent)
	}
	return slices.ContainsFunc(s.Inventory.Instances(), func(in inventory.Instance) bool {
		id := in.LogicalID
		return (isParent(in.Row) || isParent(s.Inventory.DeletedFirst(id))) && (s.Target.MayLoseData(id) || s.Target.ListedForDeletion(id))
	})
}

// DecideLeaving determines whether a resource is deleted or kept when its logical ID leaves the
// stack. In a nested stack that is being deleted, the rules are those of the parent's operation: a
// deploy, a destroy or a rollback.
func DecideLeaving(s *checkpoint.Stack, in inventory.Instance) inventory.Verdict {
	switch s.Cause() {
	case Destroy:
		return Decide(s, in, inventory.OnDestroy)
	case Rollback:
		return DecideRollback(s, in)
	}
	return Decide(s, in, inventory.OnRemoval)
}

// DecideRollback determines whether a rollback deletes or keeps a resource that its deploy created.
func DecideRollback(s *checkpoint.Stack, in inventory.Instance) inventory.Verdict {
	if s.Journal.Live() {
		return Decide(s, in, inventory.OnLiveRollback)
	}
	return Decide(s, in, inventory.OnRollback)
}

// DecideFailedCreate determines whether the resource that a failed create left is deleted or kept. It has
// no data, so a property that asks for a final snapshot does not apply.
func DecideFailedCreate(s *checkpoint.Stack, logicalID string, row *state.Resource) inventory.Verdict {
	if staterow.DeclaresSnapshot(row) {
		row = row.Clone()
		row.Properties = provider.Without(row.Properties, []string{catalog.FinalSnapshotProperty(row.ResourceType)})
	}
	return Decide(s, inventory.CurrentOf(logicalID, row), inventory.OnRollback)
}

// DecideDeposed determines whether the cleanup phase of plan p deletes or keeps a replaced
// resource.
func DecideDeposed(s *checkpoint.Stack, p *plan.Plan, in inventory.Instance) inventory.Verdict {
	in = in.WithLaterPolicies(s.Target, s.Inventory.Row(in.LogicalID))
	if c := p.Change(in.LogicalID); c == nil || c.Gone() {
		return DecideLeaving(s, in)
	}
	return Decide(s, in, inventory.OnCleanup)
}

// KeepsRemnant reports whether the provider must keep a resource that a failed create leaves behind.
func KeepsRemnant(s *checkpoint.Stack, req *provider.Request, deletionPolicy string) bool {
	row := &state.Resource{ResourceType: req.Type, Properties: req.Properties, DeletionPolicy: deletionPolicy}
	return !Decide(s, inventory.CurrentOf(req.LogicalID, row), inventory.OnFailedCreate).Deletes()
}
