package precheck

import (
	"context"

	"github.com/org/cdkd-action/engine/internal/model/restype"
	"github.com/org/cdkd-action/engine/internal/planning/planner"
	"github.com/org/cdkd-action/engine/internal/stack/ownership"
)

// checkPruning refuses a BucketDeployment that would prune objects which the app did not upload. The deploy repeats
// the check before the write, and decides what the plan cannot see.
func (s *pass) checkPruning(ctx context.Context, r *resource) {
	if !r.written() || !ownership.PrunesMore(r.Type, r.row, r.new) || planner.Unknown(restype.PruningProperties(r.Type, r.new)) {
		return
	}
	s.read(ctx, "the destination of", r.Type, func(ctx context.Context) error {
		refusal, unread := r.plan.Prover().CheckPruning(ctx, r.Change, r.row, r.new, r.new)
		switch {
		case unread != nil && s.Predict:
			return unread
		case unread != nil, refusal == nil:
		case s.handlerMayFree(r):
			s.likelyToFail(r, refusal.Error()+", unless a custom resource deletes them first", refusal.Remedy())
		default:
			s.add(finding{of: r, occupied: refusal})
		}
		return nil
	})
}
