package step

import (
	"context"
	"fmt"
	"sync"

	"github.com/org/cdkd-action/engine/internal/model/staterow"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/provider"
	"github.com/org/cdkd-action/internal/provider/awssdk"
)

// Within one run, a rollback restores a secret before it reverts the secret's readers. But a later run may
// have delivered the value that an earlier one wrote, and the later run is undone first.

// revertedReaders are the resources with dynamic references that a rollback has reverted so far.
type revertedReaders struct {
	mu         sync.Mutex // also held while they are updated, because a function's variables are sent together
	logicalIDs []string
}

func (r *revertedReaders) add(logicalID string, row *state.Resource) {
	if !staterow.HasSecret(row.Properties) {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.logicalIDs = run.AppendUnique(r.logicalIDs, logicalID)
}

// updateRevertedReaders delivers a secret's value to the readers that were reverted before req restored it.
func (x *Executor) updateRevertedReaders(ctx context.Context, req *provider.Request, updated provider.Updated) {
	if current, _ := awssdk.WrittenVersion(req, updated); current == "" {
		return
	}
	x.readers.mu.Lock()
	defer x.readers.mu.Unlock()
	for _, id := range x.readers.logicalIDs {
		if err := x.deliverRotated(ctx, id); err != nil {
			req.Stays(fmt.Sprintf("%s may still have the failed deploy's value: %v", id, err))
		}
	}
}

func (x *Executor) deliverRotated(ctx context.Context, logicalID string) error {
	row := x.inventory.Row(logicalID)
	if row == nil {
		return nil
	}
	req, decision, err := x.rollbackRequest(ctx, &state.Operation{LogicalID: logicalID, Previous: row}, row)
	if err != nil {
		return err
	}
	req.Rollback = true
	if !x.cloud.AddRotated(ctx, req, row, row.Properties) {
		return nil
	}
	return x.Apply(ctx, Reapply{Request: req, Decision: decision}).Err
}
