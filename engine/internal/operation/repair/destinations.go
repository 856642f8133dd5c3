package repair

import (
	"context"
	"slices"

	"github.com/org/cdkd-action/engine/internal/model/restype"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/cfn/catalog"
	"github.com/org/cdkd-action/internal/provider"
)

// If an Update changes a BucketDeployment's destination and RetainOnDelete is false, the handler first
// empties the old destination. Without that property, it leaves it alone.

// A retargeting has the targets of a custom resource before and after an Update.
type retargeting struct {
	from, to restype.HandlerTarget
	empties  bool // the handler empties the old one
}

func retargetingOf(req *provider.Request) retargeting {
	from, _ := restype.CDKTarget(req.Type, req.Previous)
	to, removes := restype.CDKTarget(req.Type, req.Properties)
	return retargeting{from, to, removes && to.Kind == restype.Bucket && from != to}
}

// guardDestinations prepares a deploy's update of the resource row.
func (r *Repairer) guardDestinations(ctx context.Context, req *provider.Request, row *state.Resource) {
	if value.Equal(req.Previous, req.Properties) { // it repeats an event whose outcome is unknown
		disablePruning(req)
	}
	change := retargetingOf(req)
	if change.from != change.to {
		r.noteVacancy(ctx, req)
	}
	// After a failed update, the old properties are those that it sent.
	recorded, _ := restype.CDKTarget(row.ResourceType, row.Properties)
	switch {
	case !change.empties:
	case change.from.Name != change.to.Name && retainsBucket(r.prover.PlansOfRun(), change.from.Name):
		r.keepDestination(req, change.from, "whose bucket is retained")
	case row.Tentative || recorded != change.from:
		r.spareOlderObjects(req)
	}
}

// spareOlderObjects keeps an Update that undoes a release from emptying a destination that had objects.
func (r *Repairer) spareOlderObjects(req *provider.Request) {
	change := retargetingOf(req)
	// A deploy may still fail after this Update, and its parent then keeps the bucket.
	byParent := r.rollingBack() && r.parentDeletesStore(change.from)
	if change.empties && !r.isExpendable(change.from) && !byParent {
		r.keepDestination(req, change.from, "which may have older objects")
	}
}

func (r *Repairer) keepDestination(req *provider.Request, t restype.HandlerTarget, why string) {
	req.Properties = provider.Without(req.Properties, []string{"RetainOnDelete"})
	r.report.Warn("%s (%s) does not empty s3://%s/%s, %s; the files that it uploaded stay there", req.LogicalID, req.Type, t.Name, t.Directory, why)
}

// disablePruning is for an Update that only writes a deployment's files again. The app has not changed that
// deployment, so the objects that others have added to its destination must stay.
func disablePruning(req *provider.Request) {
	if property := catalog.Of(req.Type).Writes.Prunes; property != "" {
		req.Properties = req.Properties.Clone()
		req.Properties.Set(property, false)
	}
}

// retainsBucket reports whether a plan says that a bucket leaves its stack and stays in AWS.
func retainsBucket(plans []*plan.Plan, name string) bool {
	retains := func(c *plan.Change) bool {
		replaced := c.Action == plan.Replace || c.Action == plan.MayReplace
		stays := c.Action == plan.Retain || (replaced && plan.Keeps(c.UpdateReplacePolicy))
		return stays && c.OldType() == restype.Bucket && c.PhysicalID == name
	}
	return slices.ContainsFunc(plans, func(p *plan.Plan) bool {
		return slices.ContainsFunc(p.Changes, retains) || slices.ContainsFunc(p.Cleanup, retains) || retainsBucket(p.Children, name)
	})
}
