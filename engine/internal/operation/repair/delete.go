package repair

import (
	"cmp"
	"context"
	"fmt"

	"github.com/org/cdkd-action/engine/internal/operation/step"
	"github.com/org/cdkd-action/engine/internal/stack/checkpoint"
	"github.com/org/cdkd-action/engine/internal/stack/inventory"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/provider"
)

// DeleteFirst deletes a resource before its replacement is created, and removes it from state. If
// the run is killed before the create, the next deploy therefore plans a plain create. A rollback
// recreates the old resource.
func (r *Repairer) DeleteFirst(ctx context.Context, c *plan.Change, old *state.Resource) error {
	id := c.LogicalID
	_, policy := r.prover.Desired().Policies(id)
	if err := r.stack.Pending.WriteAhead(ctx, checkpoint.DeleteOf(id, old)); err != nil {
		return cmp.Or(r.stack.CheckLock(ctx), err)
	}
	verdict := step.Decide(r.stack, inventory.Depose(id, old, policy), inventory.OnReplace)
	out := r.Apply(ctx, step.Delete{Cause: step.Deploy, Instance: step.Untracked, Recreates: true, LogicalID: id, Row: old, Verdict: verdict})
	if out.Err != nil {
		r.executor.JournalFailedDelete(id, old, out.Err)
	}
	err := out.Failure()
	if row := r.inventory.Row(id); err == nil || (row != nil && row.Stripped) {
		r.ReportOtherStacks(ctx, id, old)
	}
	if provider.HasCode(err, "ResourceInUse", "DependencyViolation") {
		err = &run.RemedyError{Next: "the resource is in use, possibly by this stack: change its name or construct ID, which replaces it in every deployed copy, so that the replacement is created before this resource and its data are deleted", Err: err}
	}
	if err != nil {
		return fmt.Errorf("could not delete %s before creating its replacement: %w", old.PhysicalID, err)
	}
	r.inventory.Apply(inventory.DeletedFirst{LogicalID: id, Type: c.Type, Row: old})
	r.stack.Vacate(id)
	return r.Cascade(ctx, id, old.ResourceType)
}

// DeleteFailedCreate deletes the resource left by a failed create, unless it is in state or its
// DeletionPolicy keeps it.
func (r *Repairer) DeleteFailedCreate(ctx context.Context, op *state.Operation) error {
	row := &state.Resource{PhysicalID: op.PhysicalID, ResourceType: op.ResourceType, Properties: op.Properties, ProvisionedBy: op.ProvisionedBy, DeletionPolicy: op.DeletionPolicy}
	verdict := step.DecideFailedCreate(r.stack, op.LogicalID, row)
	current := r.inventory.Row(op.LogicalID)
	// A resource with the Snapshot policy is kept, because no snapshot can be taken after a failed
	// create.
	if (current != nil && current.PhysicalID == op.PhysicalID) || !verdict.Deletes() || verdict.Policy == "Snapshot" {
		return nil
	}
	return r.Apply(ctx, step.Delete{Cause: step.Rollback, Instance: step.Untracked, LogicalID: op.LogicalID, Row: row, Verdict: verdict}).Failure()
}
