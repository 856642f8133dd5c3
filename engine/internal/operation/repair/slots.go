package repair

import (
	"cmp"
	"context"
	"errors"

	"github.com/org/cdkd-action/engine/internal/model/restype"
	"github.com/org/cdkd-action/engine/internal/model/staterow"
	"github.com/org/cdkd-action/engine/internal/operation/step"
	"github.com/org/cdkd-action/engine/internal/stack/inventory"
	"github.com/org/cdkd-action/engine/internal/stack/ownership"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/provider"
)

// Some places in AWS hold only one resource at a time, such as a subnet's route table association,
// a REST API's stage or a bucket's policy. This file calls such a place a slot. Creating a resource
// in a slot overwrites the previous one, which may have to be restored later.

// RestoreAssociation is called before a route table association is deleted. If creating it replaced
// another association of the subnet that is still in state, that association is recreated. Without
// this, the subnet would fall back to the main route table. That still happens if a killed deploy
// deleted the original and the next deploy's rollback deletes the replacement, because the original is
// no longer in state.
func (r *Repairer) RestoreAssociation(ctx context.Context, logicalID string, row *state.Resource, leaving map[string]*state.Resource) error {
	if row.ResourceType != restype.RouteTableAssociation {
		return nil
	}
	rows := r.inventory.Rows()
	subnet := staterow.New(restype.Subnet, row.Properties.String("SubnetId"), nil)
	for _, id := range run.SortedKeys(rows) {
		other := rows[id]
		if other.ResourceType != row.ResourceType || other.PhysicalID == row.PhysicalID || leaving[id] != nil || !staterow.IsAttached(r.router, other, subnet) {
			continue
		}
		if _, err := r.cloud.Read(ctx, logicalID, row); errors.Is(err, provider.ErrNotFound) {
			return nil // the other association is newer and has already replaced this one
		}
		return r.attach(ctx, id, other, subnet, state.Subject(logicalID)+" had been associated with its subnet")
	}
	return nil
}

// RestoreContent writes back the previous content of a resource that existed outside the stack
// until a deploy overwrote it, such as a bucket policy. See [state.Existing].
func (r *Repairer) RestoreContent(ctx context.Context, logicalID string, existing *state.Resource) error {
	row := existing.Clone()
	row.Properties = staterow.Merge(existing.Properties, existing.Observed)
	req, decision, err := r.storedRequest(ctx, logicalID, row, nil)
	if err != nil {
		return err
	}
	return r.executor.Apply(ctx, step.Rewrite{Request: req, Decision: decision, Row: row}).Err
}

// createAgain sends the create of a resource in state, whose physical ID follows from its properties.
func (r *Repairer) createAgain(ctx context.Context, logicalID string, row *state.Resource, reason string) error {
	r.report.Observe(notice(logicalID, row, "reapplied: "+reason))
	req, decision, err := r.storedRequest(ctx, logicalID, row, nil)
	if err != nil {
		return err
	}
	req.KeepRemnant = true // what a failure leaves is the resource itself
	return r.executor.Apply(ctx, step.Rewrite{Request: req, Decision: decision, Row: row}).Err
}

// nextStageOwner is called when a REST API deployment is deleted. It returns a request for the resource
// that takes over the deployment's stage: the newest remaining deployment or stage with the same
// API and stage name. It returns nil if there is none.
func (r *Repairer) nextStageOwner(ctx context.Context, row *state.Resource) (*provider.Request, error) {
	if row.ResourceType != restype.RestDeployment || r.inventory.Emptying() {
		return nil, nil
	}
	var heir *state.Resource
	heirID, created := "", int64(-1)
	for id, other := range r.inventory.All() {
		if !restype.ServesStage(other.ResourceType) || other.Is(row) ||
			!staterow.BothHave(row.Properties, other.Properties, []string{"RestApiId", "StageName"}) || r.willDrop(id) {
			continue
		}
		if entry, _ := r.stack.Ledger.Sent(ctx, id); entry.FirstSentAt > created {
			heirID, heir, created = id, other, entry.FirstSentAt
		}
	}
	if heir == nil {
		return nil, nil
	}
	req, _, err := r.storedRequest(ctx, heirID, heir, nil)
	// State masks some of the stage's settings as secrets, so the settings cannot be restored. The
	// stage can still be pointed back at its deployment.
	if errors.Is(err, run.ErrNoEcho) {
		req = r.cloud.Request(heirID, heir.ResourceType)
		req.Properties, req.Unsure = value.NewObject("DeploymentId", heir.Properties.Value("DeploymentId")), true
		if r.rollingBack() {
			r.report.Unaddressed(heirID, heir.ResourceType, heir.PhysicalID, "its stage keeps the new settings: "+run.ErrNoEcho.Reason, run.ErrNoEcho.Next)
		}
	} else if err != nil {
		return nil, err
	}
	req.PhysicalID = heir.PhysicalID
	return req, nil
}

// SlotHolder returns the logical ID of the resource that a create with the properties in sent
// overwrites, such as the policy of the same bucket, or "". Resources in leaving do not count.
func (r *Repairer) SlotHolder(typ string, sent *value.Object, leaving map[string]*state.Resource) string {
	driver, identity := r.router.Driver(typ), r.prover.Finder.Identity
	if !restype.OccupiesSlot(typ) || driver == nil || sent == nil || len(driver.Resource().PutOn) == 0 {
		return ""
	}
	for id, row := range r.inventory.All() {
		if row.ResourceType == typ && leaving[id] == nil && value.Equal(identity(driver, row.Properties), identity(driver, sent)) {
			return id
		}
	}
	return ""
}

// nameHolder takes the create-token ledger entry of a create whose result was never saved. It
// returns the logical ID of another of the stack's resources that has the physical name which that
// create requested, or "".
func nameHolder(p *ownership.Prover, key string, entry state.Entry) string {
	for _, c := range p.Desired().Plan.Changes {
		if c.Type != entry.Type() || c.Gone() || p.Intents.MayCreate(c) || c.LogicalID == state.Subject(key) {
			continue
		}
		if entry.Called != "" && p.Names.Planned(c) == entry.Called && upsertMerges(p.Cloud.Router(), p.Stack.Inventory.Row(c.LogicalID)) {
			return c.LogicalID
		}
	}
	return ""
}

// ReclaimSlot handles a create whose result was never saved, and that may have overwritten another
// of the stack's resources, such as the policy of the same bucket. It reapplies that resource's
// properties from state, and reports whether there is such a resource.
func (r *Repairer) ReclaimSlot(ctx context.Context, key string, entry state.Entry, leaving map[string]*state.Resource) bool {
	sent := ownership.SentProperties(entry)
	holder := cmp.Or(r.SlotHolder(entry.Type(), sent, leaving), nameHolder(r.prover, key, entry))
	if holder == "" {
		return false
	}
	row := r.inventory.Row(holder)
	// If the properties that the create sent are unknown, reapply every mutable property of the
	// overwritten resource.
	if c := r.planned(holder); sent == nil {
		sent = restype.FixedProperties(r.router, row.ResourceType, row.Properties)
		if settings := needingReset(entry.Withdrawn(r.prover.Intents.Settings(c)), row.Properties); len(settings) > 0 {
			warnOfStaleSettings(r.report, c, settings)
		}
	}
	if err := r.restoreSharedResource(ctx, state.Subject(key), staterow.New(row.ResourceType, row.PhysicalID, sent), claimOf(r.stack, holder)); err != nil {
		r.report.Unaddressed(key, row.ResourceType, row.PhysicalID, err.Error(), run.RetryDeleteRemedy)
		return true
	}
	r.inventory.Apply(inventory.CreateEnded{LogicalID: key, Fate: state.FateOver})
	r.report.Edit(markChanged)
	return true
}
