package repair

import (
	"context"

	"github.com/org/cdkd-action/engine/internal/restype"
	"github.com/org/cdkd-action/engine/internal/staterow"
	"github.com/org/cdkd-action/engine/internal/step"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/provider"
	"github.com/org/cdkd-action/engine/state"
)

// sideEffects implements [step.SideEffects].
type sideEffects struct{ r *Repairer }

func (e sideEffects) DeleteFirst(ctx context.Context, c *plan.Change, old *state.Resource) error {
	return e.r.DeleteFirst(ctx, c, old)
}

func (e sideEffects) AfterCreate(ctx context.Context, s step.Create, created provider.Created) {
	staleSettingsOf(e.r, s).resetAttachment(ctx, created)
}

func (e sideEffects) BeforeUpdate(ctx context.Context, req *provider.Request, row *state.Resource) error {
	previous := row.Clone()
	previous.Properties = req.Previous
	attached, _, err := e.r.attachedPart(ctx, req.LogicalID, previous)
	if err != nil {
		return err
	}
	req.Previous = attached.Properties
	return e.r.spareSharedTargets(ctx, req, nil)
}

func (e sideEffects) BeforeRevert(ctx context.Context, req *provider.Request, leaving map[string]*state.Resource) error {
	return e.r.spareSharedTargets(ctx, req, leaving)
}

func (e sideEffects) AfterUpdate(ctx context.Context, req *provider.Request) error {
	return e.r.restoreStandalone(ctx, req)
}

func (e sideEffects) WithholdDelete(ctx context.Context, logicalID string, row *state.Resource) (string, error) {
	typ, property := restype.ClearedBy(row.ResourceType)
	if typ == "" {
		return "", nil
	}
	target := staterow.New(typ, row.Properties.String(property), nil)
	if row.ResourceType == restype.BucketNotifications {
		return e.r.notificationsInUse(ctx, logicalID, row, target)
	}
	if ok, err := e.r.mayEmpty(ctx, target); ok || err != nil {
		return "", err
	}
	return target.PhysicalID + " is emptied only if it is deleted", nil
}

func (e sideEffects) NarrowDelete(ctx context.Context, logicalID string, row *state.Resource) (*state.Resource, error) {
	switch attached, exists, err := e.r.attachedPart(ctx, logicalID, row); {
	case !exists: // the resource was deleted along with the one that it was attached to
		return nil, err
	case e.r.stack.Top().Inventory.Emptying():
		// spareInline keeps a resource, such as a policy, on the targets that now declare it
		// inline. A destroy skips that, because it deletes those targets too.
		return attached, nil
	default:
		return e.r.spareInline(ctx, logicalID, attached)
	}
}

func (e sideEffects) Heir(ctx context.Context, row *state.Resource) (*provider.Request, error) {
	return e.r.nextStageOwner(ctx, row)
}

func (e sideEffects) BeforeDelete(ctx context.Context, row *state.Resource) (func(bool), error) {
	return e.r.markFamily(ctx, row)
}
