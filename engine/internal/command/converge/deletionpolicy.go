package converge

import (
	"context"
	"errors"

	"github.com/org/cdkd-action/engine/internal/model/restype"
	"github.com/org/cdkd-action/engine/internal/operation/step"
	"github.com/org/cdkd-action/engine/internal/planning/planner"
	"github.com/org/cdkd-action/engine/internal/stack/inventory"
	"github.com/org/cdkd-action/engine/internal/stack/ownership"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/engine/state"
)

const afterDependents = "no action needed: it will be deleted after its dependents"

var errStopped = errors.Join(run.ErrAbandoned, run.ErrNotStarted)

// currentPolicy is the [Policy] for a resource that was removed from the template or whose stack is
// being destroyed.
type currentPolicy struct {
	loop  *Loop
	cause step.Cause // Deploy or Destroy
}

func (p currentPolicy) Decide(ctx context.Context, in inventory.Instance) (Decision, error) {
	l, id, row := p.loop, in.LogicalID, in.Row
	if l.stack.StopCause() != nil {
		return Decision{}, errStopped
	}
	if l.inv.Disputed(id, row) != nil {
		// Do not delete the resource, because someone else may have recreated it since an earlier
		// run sent a delete. This has already been reported.
		return Decision{}, nil
	}
	if err := l.repairer.RestoreOtherStacks(ctx, id, row); err != nil {
		return Decision{}, p.notDeleted(in, err)
	}
	verdict := step.DecideLeaving(l.stack, in)
	switch action := verdict.Action(); {
	case action == inventory.Refuse:
		l.reportRefused(in, verdict)
		return Decision{}, run.ErrKept
	case action == inventory.Retain && p.cause == step.Destroy:
		return Decision{Disposal: Spare}, nil
	case action == inventory.Retain:
		return Decision{Disposal: Retain}, nil
	}
	if failed := l.remnants.failedCreateNeeding(id); failed != "" {
		l.unaddressed(in, "not deleted: it is needed to clean up the failed create of "+failed, afterDependents)
		return Decision{}, run.ErrKept
	}
	// A create call that also succeeds on an existing resource (an upsert) may have returned
	// someone else's. Ownership must be verified unless a deploy that contains the resource has
	// succeeded.
	if create, unverified := l.prover.UnverifiedCreate(ctx, id, row); unverified && !l.inv.WasRecovered(id) {
		doubt, err := l.prover.SettleCreate(ctx, id, row, create)
		if err != nil {
			return Decision{}, p.fail(in, err)
		}
		if doubt != "" && !l.prover.Claims.ManagedElsewhere(ctx, id, row) {
			l.prover.Disown(ctx, id, row, doubt, state.ResourceSkipped, state.OpDelete)
			return Decision{}, nil
		}
	}
	return Decision{Disposal: Delete, Cause: p.cause, Verdict: verdict}, nil
}

// reportRefused reports a resource that is not deleted because its data would be lost.
func (l *Loop) reportRefused(in inventory.Instance, v inventory.Verdict) {
	if v.Lacks == "" {
		l.unaddressed(in, "superseded by a newer resource, but not deleted because its data would be lost",
			"delete it manually, then discard the pending operation: "+run.DiscardCommand(l.stack.Target.Name, in.LogicalID))
		return
	}
	err := planner.RefusedDeletion(l.stack.Target, in)
	l.unaddressed(in, err.Error(), err.Remedy())
}

func (p currentPolicy) Deleted(in inventory.Instance, out step.Outcome) error {
	l := p.loop
	switch owner, moved := errors.AsType[*ownership.ElsewhereError](out.Err); {
	case moved:
		l.prover.Claims.Transfer(in.LogicalID, owner)
	case out.Err != nil:
		return p.notDeleted(in, out.Err)
	case out.Skipped != "":
		remedy := "deploy or destroy again to retry"
		if restype.IsCustom(in.Row.ResourceType) {
			remedy += "; or " + l.prover.OrphanAdvice(in.LogicalID)
		}
		l.unaddressed(in, out.Skipped, remedy)
		return run.ErrKept
	case !out.Undeletable:
		l.report.Count(func(n *result.Counts) { n.Deleted++ })
	}
	return nil
}

func (p currentPolicy) Ended(in inventory.Instance, err error) error {
	p.loop.report.Observe(run.Event{Kind: run.ResourceOver, LogicalID: in.LogicalID, Type: in.Row.ResourceType})
	return err
}

// notDeleted returns the error for a failed delete. Only a destroy records a resource failure,
// because a deploy has already succeeded when it starts deleting.
func (p currentPolicy) notDeleted(in inventory.Instance, err error) error {
	if p.cause == step.Destroy {
		return p.fail(in, err)
	}
	return p.loop.stack.Run.Env.Ending(err)
}

func (p currentPolicy) fail(in inventory.Instance, err error) error {
	return p.loop.report.Fail(&plan.Change{LogicalID: in.LogicalID, Type: in.Row.ResourceType, Action: plan.Delete}, in.Row.PhysicalID, err)
}
