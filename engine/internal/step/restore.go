package step

import (
	"context"

	"github.com/org/cdkd-action/engine/internal/inventory"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/state"
)

// Restore completes a replacement with an instance that an earlier run deposed, and
// deposes the current one. It calls no provider.
//
// It is not journaled. A rollback, also one by the cdkd CLI, would undo it like any other
// replacement and delete the original resource.
type Restore struct {
	Definition
	Row      *state.Resource // of the deposed instance
	Replaces *state.Resource
	Policy   string // the UpdateReplacePolicy for Replaces
}

func (s Restore) apply(ctx context.Context, x *Executor, _ SideEffects) Outcome {
	id, row := s.Change.LogicalID, s.Row.Clone()
	row.DeletionPolicy, row.UpdateReplacePolicy = s.DeletionPolicy, s.UpdateReplacePolicy
	err := x.perform(ctx, eventOf(plan.Replace, x.cloud.RowRequest(id, row)), x.cloud.Timeout(row.ResourceType), func(ctx context.Context, _ permit) (string, error) {
		if err := x.prover.Intents.Withdraw(ctx, s.Change); err != nil {
			return "", err
		}
		if err := x.stack.Pending.Depose(ctx, inventory.Depose(id, s.Replaces, s.Policy)); err != nil {
			return "", err
		}
		x.notice(id, row.ResourceType, row.PhysicalID, "restored: an earlier run replaced "+row.PhysicalID+", and the app declares it again")
		x.stack.Commit(inventory.Restored{LogicalID: id, Row: row, Policy: s.Policy})
		if s.Policy != s.UpdateReplacePolicy {
			x.report.Warn("%s (%s): %s is restored. Its replacement %s may hold data, so it is retained and leaves the stack; "+
				"delete it in the AWS console or CLI when it is no longer needed", id, row.ResourceType, row.PhysicalID, s.Replaces.PhysicalID)
		}
		x.report.Done(id, Create{Replaces: s.Replaces}.count)
		// The next run discards a pending update of an instance that is not in state.
		return "", x.stack.State.FlushContext(ctx)
	})
	return outcome(row.PhysicalID, err)
}
