package ownership

import (
	"context"
	"slices"

	"github.com/org/cdkd-action/engine/internal/model/restype"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/advice"
	"github.com/org/cdkd-action/internal/stackname"
)

// A HandlerOwner is a custom resource in state that has the physical ID of a resource in AWS, so that its Delete may
// remove that resource. One whose handler returns another ID cannot be found.
type HandlerOwner struct {
	plan.Location
	region string
	// declared and removed say whether the app still has it. Neither is set if that is unknown.
	declared, removed bool
}

// Release says how to prevent the custom resource's Delete.
func (o *HandlerOwner) Release() string {
	retain := "set the removal policy of " + o.Location.String() + " to RETAIN, and deploy that without the new resource"
	orphan := "remove " + o.Location.String() + " from state with " +
		advice.Code(advice.Command("state orphan", o.Stack, "--stack-region", o.region, "--resource", o.LogicalID))
	switch {
	case o.declared:
		return retain
	case o.removed:
		return orphan
	}
	return retain + "; or, if it has left the app, " + orphan
}

// FindHandlerOwner returns the custom resource, in the stack's own state or that of the others, that may delete the
// resource which logicalID is to manage. It returns nil if there is none.
func (p *Prover) FindHandlerOwner(own *state.Record, others []state.Surveyed, logicalID, typ, physicalID string) *HandlerOwner {
	if restype.IsCustom(typ) {
		return nil
	}
	self := p.Stack.Ref()
	others = slices.DeleteFunc(slices.Clone(others), func(s state.Surveyed) bool { return s.Ref == self || !inScope(p.Stack, s.Region, typ) })
	for _, s := range slices.Insert(others, 0, state.Surveyed{Ref: self, Record: own}) {
		for _, id := range s.Record.LogicalIDs() {
			row, isOwn := s.Record.Row(id), s.Ref == self
			overwritten := isOwn && id == logicalID
			if row == nil || overwritten || !state.SameResource(typ, row.PhysicalID, physicalID) {
				continue
			}
			if !handlerMayDelete(row, stackname.Top(s.Stack) == stackname.Top(self.Stack)) {
				continue
			}
			owner := &HandlerOwner{Location: plan.Location{Stack: s.Stack, LogicalID: id}, region: s.Region}
			if app := p.Stack.Target.Template; isOwn && app != nil {
				owner.declared = app.Resource(id) != nil
				owner.removed = !owner.declared
			}
			return owner
		}
	}
	return nil
}

// handlerMayDelete reports whether row is a custom resource whose removal sends a Delete that removes something.
// A log retention's Delete is withheld if the same top-level stack declares the log group.
func handlerMayDelete(row *state.Resource, sameFamily bool) bool {
	if !restype.IsCustom(row.ResourceType) || plan.Keeps(row.DeletionPolicy) {
		return false
	}
	target, removes := restype.TargetOf(row.ResourceType, row.PhysicalID, row.Properties)
	withheld := sameFamily && target.Kind == restype.LogGroup
	return removes && !withheld
}

// handlerOwnerOf is FindHandlerOwner for the advice of a failed create.
func (p *Prover) handlerOwnerOf(ctx context.Context, logicalID, typ, physicalID string) *HandlerOwner {
	if physicalID == "" {
		return nil
	}
	others, _, _ := p.Claims.peers.records.survey(ctx, p.Stack) // the import checks again
	return p.FindHandlerOwner(p.Stack.Inventory.Record(), others, logicalID, typ, physicalID)
}
