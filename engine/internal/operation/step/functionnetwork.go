package step

import (
	"context"
	"errors"
	"time"

	"github.com/org/cdkd-action/engine/internal/model/staterow"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/internal/provider"
)

// outsideNetwork calls send, which deletes the resource. A function that goes together with its network
// leaves its VPC first, and returns to it if AWS refuses the delete.
func (s Delete) outsideNetwork(ctx context.Context, x *Executor, call permit, req *provider.Request, send func() (provider.Deleted, error)) (provider.Deleted, error) {
	repairable := staterow.DetachedOnDelete(x.router, s.Row) != nil
	if !s.WithNetwork || !repairable {
		return send()
	}
	had, err := call.detachFunction(ctx, req)
	if err != nil {
		s.reportDetached(x)
		return provider.Deleted{}, errors.Join(run.ErrNotStarted, err)
	}
	deleted, err := send()
	if err == nil || had == nil {
		return deleted, err
	}
	refused := !provider.Ambiguous(err) && !run.Cancelled(err)
	if !refused || call.attachFunction(ctx, req, *had) != nil {
		s.reportDetached(x)
	}
	return deleted, err
}

// reportDetached warns of a function that may run outside its VPC, and marks it for repair.
func (s Delete) reportDetached(x *Executor) {
	x.stack.Commit(x.MarkDeleteFailed(s.LogicalID, s.Row, time.Now(), true)...)
	x.report.Warn("%s (%s) was detached from its VPC, and its delete did not complete, so %s may run outside that VPC; the next deploy attaches it again, or deletes it",
		s.LogicalID, s.Row.ResourceType, s.Row.PhysicalID)
}
