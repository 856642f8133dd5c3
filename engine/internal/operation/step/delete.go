package step

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/org/cdkd-action/engine/internal/model/restype"
	"github.com/org/cdkd-action/engine/internal/model/staterow"
	"github.com/org/cdkd-action/engine/internal/stack/checkpoint"
	"github.com/org/cdkd-action/engine/internal/stack/inventory"
	"github.com/org/cdkd-action/engine/internal/stack/ownership"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/provider"
	"github.com/org/cdkd-action/internal/provider/awssdk"
	"github.com/org/cdkd-action/internal/retry"
)

// The causes of a Delete.
const (
	Deploy   = checkpoint.Deploy   // the resource was replaced or left the template
	Destroy  = checkpoint.Destroy  // the stack is being deleted
	Rollback = checkpoint.Rollback // the resource's create is being rolled back
	Repair   = checkpoint.Repair   // the resource failed to stabilize and is recreated
)

// A Cause is the reason why a step is applied.
type Cause = checkpoint.Cause

// A Role says where the resource that a [Delete] targets is recorded, such as in state. A
// successful delete removes that record.
type Role int

const (
	Current   Role = iota // the delete removes the resource from state
	Deposed               // the delete removes the resource from those pending deletion
	Untracked             // the caller records the result of the delete
)

// Delete deletes a resource through the provider that created it. If another stack now manages the
// resource, it changes nothing and fails with an [ownership.ElsewhereError].
type Delete struct {
	Cause     Cause
	Instance  Role
	Recreates bool // its replacement is created next, under the same name
	LogicalID string
	Row       *state.Resource
	Verdict   inventory.Verdict // the decision that must permit deleting this resource
	// Unplanned means that the run has no plan yet, so every other resource may stay.
	Unplanned bool
	// WithNetwork means that the resource is a function, and that the run also deletes one of its subnets or
	// security groups.
	WithNetwork bool
}

func (s Delete) apply(ctx context.Context, x *Executor, effects SideEffects) Outcome {
	id, row := s.LogicalID, s.Row
	if !s.Verdict.Permits(inventory.Key{LogicalID: id, PhysicalID: row.PhysicalID}) {
		return outcome(row.PhysicalID, fmt.Errorf("%s was not deleted: its policy retains it, or its data is protected", row.PhysicalID))
	}
	if row.DeletionPolicy != s.Verdict.Policy {
		s.Row = staterow.WithPolicy(row, s.Verdict.Policy)
	}
	if s.Instance == Deposed && s.Cause != Rollback {
		s.Row = staterow.WithSentTargets(x.router, s.Row)
	}
	out := outcome(row.PhysicalID, nil)
	out.Withheld, out.Err = s.admit(ctx, x, effects)
	if !out.Withheld && out.Err == nil {
		out.Skipped, out.Err = s.delete(ctx, x, effects)
	}
	if errors.Is(out.Err, errUndeletable) {
		out.Undeletable, out.Err = true, nil
	}
	switch {
	case out.Err != nil:
		if s.Instance == Current && (s.Cause == Deploy || s.Cause == Destroy) {
			x.JournalFailedDelete(id, row, out.Err)
		}
	case out.Skipped != "":
	case s.Instance == Deposed:
		x.inventory.Apply(inventory.Disposed{LogicalID: id, Row: row, Deleted: s.Cause != Rollback})
	case s.Instance == Current:
		x.ForgetEvent(ctx, id) // a custom resource can leave state without a successful event
		if s.Cause != Rollback {
			x.inventory.Apply(inventory.Completed{Op: deleteEntry(id, row)})
		}
		x.stack.Commit(inventory.Removed{LogicalID: id, PhysicalID: row.PhysicalID})
	}
	return out
}

// JournalFailedDelete adds the failed delete of a resource in state to the rollback journal, unless
// the delete was never sent.
func (x *Executor) JournalFailedDelete(logicalID string, row *state.Resource, err error) {
	if !run.Is[*SnapshotError](err) && !run.Is[*ownership.ElsewhereError](err) {
		x.failed(deleteEntry(logicalID, row), err)
	}
}

func deleteEntry(logicalID string, row *state.Resource) *state.Operation {
	return &state.Operation{
		LogicalID: logicalID, ResourceType: row.ResourceType, ChangeType: state.OpDelete,
		PhysicalID: row.PhysicalID, Previous: row, ProvisionedBy: row.ProvisionedBy,
	}
}

// admit decides whether the delete may be sent. If it is withheld, the resource only leaves state.
func (s Delete) admit(ctx context.Context, x *Executor, effects SideEffects) (withheld bool, err error) {
	if err := x.inventory.Disputed(s.LogicalID, s.Row); err != nil {
		return false, err
	}
	if err := x.prover.Finder.AwaitDeletable(ctx, s.LogicalID, s.Row); err != nil {
		return false, errors.Join(run.ErrNotStarted, err)
	}
	return effects.WithholdDelete(ctx, s)
}

func (s Delete) delete(ctx context.Context, x *Executor, effects SideEffects) (skipped string, err error) {
	id, row := s.LogicalID, s.Row
	if s.needsSnapshot() && !x.cloud.TakesSnapshot(row) {
		return "", cannotSnapshot(id, row)
	}
	decision, err := x.router.Recorded(id, row.ResourceType, row.ProvisionedBy)
	if err != nil {
		return "", err
	}
	var declaredName string
	if name := plan.PhysicalName(x.stack.Target.Name, id, row.ResourceType, row.Properties); !name.Generated {
		declaredName = name.Value
	}
	release, err := x.prover.Claims.Hold(ctx, run.Event{LogicalID: id, Type: row.ResourceType, Action: plan.Delete, Rollback: s.Cause == Rollback}, declaredName)
	if err != nil {
		return "", err
	}
	defer release()
	part, err := s.ownPart(ctx, x, effects)
	if part == nil {
		return "", err
	}
	req, err := s.request(ctx, x, effects, part)
	if err != nil {
		return "", err
	}
	if err := s.awaitIdle(ctx, x, req); err != nil {
		return "", err
	}
	if req.FinalSnapshot != "" && awssdk.TakesSnapshotFirst(row.ResourceType) {
		if err := x.takeSnapshot(ctx, req); err != nil {
			return "", err
		}
	}
	if skipped, err = s.send(ctx, x, effects, decision, req); skipped != "" || err != nil {
		return skipped, err
	}
	x.prover.NoteUnconfirmed(ctx, id, row)
	return "", effects.AfterDelete(ctx, s)
}

// ownPart returns the part of the resource that may still be deleted, or nil. For example, a policy
// stays on the roles on which another stack also manages it.
func (s Delete) ownPart(ctx context.Context, x *Executor, effects SideEffects) (*state.Resource, error) {
	part, err := x.prover.Claims.Cede(ctx, s.LogicalID, s.withPendingTargets(x))
	if err != nil {
		return nil, err
	}
	if s.Row.Preexisting {
		x.report.Warn("%s (%s) %s was not deleted: it existed before this stack used it. Delete it manually only if nobody else needs it", s.LogicalID, s.Row.ResourceType, s.Row.PhysicalID)
		return nil, nil
	}
	if part, err = effects.NarrowDelete(ctx, s.LogicalID, part); part == nil {
		return nil, err
	}
	switch identity, err := x.prover.SinceDelete(ctx, s.LogicalID, s.Row); {
	case err != nil:
		return nil, err
	case identity == provider.Another:
		x.report.Warn("%s (%s) %s: %s; the new resource was left unchanged", s.LogicalID, s.Row.ResourceType, s.Row.PhysicalID, ownership.RecreatedElsewhere)
		x.RecordDetached(s.Row)
		return nil, nil
	}
	return part, nil
}

func (s Delete) request(ctx context.Context, x *Executor, effects SideEffects, part *state.Resource) (req *provider.Request, err error) {
	req = x.cloud.RowRequest(s.LogicalID, s.Row)
	req.Rollback, req.Force, req.Recreates = x.rollingBack(), s.Verdict.Force, s.Recreates
	if op := x.inventory.InDoubt(s.LogicalID); op != nil && op.ChangeType == state.OpUpdate {
		req.Unsure = true
	}
	if driver := x.router.Driver(req.Type); driver != nil && driver.Resource().SparesOthers {
		req.Unsure = s.mayLackOwnMembers(x)
	}
	req.Stays = func(what string) { x.report.Warn("%s (%s): %s", s.LogicalID, req.Type, what) }
	if req.Heir, err = effects.Heir(ctx, s.Row); err != nil {
		return nil, err
	}
	if req.Properties, err = x.cloud.DeleteProperties(ctx, s.LogicalID, part); err != nil {
		return nil, err
	}
	if s.needsSnapshot() {
		req.FinalSnapshot = staterow.FinalSnapshotName(s.Row, req.Rollback, time.Now())
	}
	return req, nil
}

// awaitIdle waits, before a delete, for any operation that an earlier run may have left in progress
// on the resource. It also waits before a final snapshot, which cannot be taken of a busy resource.
func (s Delete) awaitIdle(ctx context.Context, x *Executor, req *provider.Request) error {
	id, row := s.LogicalID, s.Row
	driver := x.router.Driver(row.ResourceType)
	leftUnfinished := (row.Begun != nil || row.Unready) && x.stack.AsRead().Row(id).Is(row)
	mayBeBusy := leftUnfinished || req.FinalSnapshot != "" || x.hadPendingOperation(id, row)
	if driver == nil || row.ProvisionedBy == state.ByCloudControl || !mayBeBusy {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, x.cloud.Timeout(row.ResourceType))
	defer cancel()
	return driver.AwaitIdle(ctx, req)
}

// hadPendingOperation reports whether an operation on the resource was left without a confirmed result.
func (x *Executor) hadPendingOperation(id string, row *state.Resource) bool {
	return x.inventory.WasRecovered(id) || x.inventory.WasConfirmed(id, row) || x.inventory.Stabilizing(id) != nil || x.inventory.InDoubt(id) != nil
}

func (s Delete) retryPolicy() retry.Policy {
	if s.Cause == Destroy && s.Instance == Current {
		return retry.ForDestroy(retry.Classifier{Deleting: true})
	}
	return retry.ForDelete(retry.Classifier{})
}

func (s Delete) send(ctx context.Context, x *Executor, effects SideEffects, decision provider.Decision, req *provider.Request) (skipped string, err error) {
	id, row := s.LogicalID, s.Row
	if losesData(row.ResourceType) {
		if err := x.stack.VerifyLock(ctx); err != nil {
			return "", err
		}
	}
	if err := s.forgetNamesakes(ctx, x); err != nil {
		return "", err
	}
	done, err := effects.BeforeDelete(ctx, row)
	if err != nil {
		return "", err
	}
	pending := x.stack.Pending.Begin(req, state.OpenOperation{ChangeType: state.OpDelete, PhysicalID: row.PhysicalID, Previous: row, ProvisionedBy: row.ProvisionedBy})
	ev := eventOf(plan.Delete, req)
	ev.Rollback = s.Cause == Rollback
	var effect provider.Effect
	var unprotected, undeletable bool
	err = x.perform(ctx, ev, x.cloud.TimeoutVia(row.ResourceType, decision.Route.ProvisionedBy), func(ctx context.Context, call permit) (string, error) {
		unprotected = x.stack.Run.Options.RemoveProtection && x.removeProtection(ctx, call, decision, req)
		policy := s.retryPolicy()
		policy.Unprotected = unprotected
		policy.Released = func() time.Time { return s.released(x) }
		deleted, err := s.outsideNetwork(ctx, x, call, req, func() (provider.Deleted, error) {
			return call.delete(provider.Observing(ctx, &effect), x.provider(decision, policy), req)
		})
		undeletable = err == nil && s.reportUndeletable(x, req, deleted)
		if skipped = deleted.Skipped; err == nil && (skipped != "" || undeletable) {
			err = run.ErrKept
		}
		return "", s.lingering(err)
	})
	switch {
	case errors.Is(err, run.ErrKept):
		err = nil
	case err == nil:
		if req.FinalSnapshot != "" && !awssdk.TakesSnapshotFirst(row.ResourceType) && effect.Had() && !restype.IsClusterMember(row.ResourceType, row.Properties) {
			x.reportSnapshot(req, req.FinalSnapshot)
		}
		if x.rollingBack() {
			x.report.DeletedByRollback(id, row.PhysicalID)
		}
		x.RecordDetached(row)
		x.stack.Released.Note(row.Dependencies...)
		if err := x.stack.ForgetPassword(ctx, id, row); err != nil {
			x.report.Warn("%s (%s): delete the hash of its password: %v", id, row.ResourceType, err)
		}
	case !errors.Is(err, run.ErrNotStarted):
		x.stack.Commit(x.MarkDeleteFailed(id, row, time.Now(), effect.Had())...)
	}
	refused := err != nil && !provider.Ambiguous(err) && !run.Cancelled(err)
	repairable := staterow.DetachedOnDelete(x.router, row) != nil
	done(!refused || (effect.Had() && repairable))
	pending.End(err)
	x.trackPartialDelete(pending.Entry(), effect.Had(), err)
	if err != nil && unprotected && isProtected(row.Properties) {
		x.report.Warn("%s (%s): deletion protection remains disabled; to keep the resource, re-enable it with drift --revert --resource %s", id, row.ResourceType, id)
	} else if refused && effect.Had() && !decision.Direct && !repairable {
		x.report.Warn("%s (%s) may be partially deleted, which a rollback or deploy does not repair; to keep the resource, run drift to see the differences", id, row.ResourceType)
	}
	if undeletable {
		return "", errUndeletable
	}
	return skipped, x.withDeleteRemedy(row, s.withConsentAdvice(x, err))
}

// losesData reports whether deleting a resource of this type destroys data. That is true of data
// stores and of the CDK's custom resources that empty them.
func losesData(typ string) bool {
	target, _ := restype.ClearedBy(typ)
	return plan.HoldsData(typ) || (target != "" && typ != restype.BucketNotifications)
}

// trackPartialDelete keeps a failed delete as a pending operation if AWS may have accepted it, as
// when only the check for completion was denied. The next run then checks whether the resource is
// gone. A replaced resource does not need this, because pending.json already lists it.
func (x *Executor) trackPartialDelete(op state.OpenOperation, hadEffect bool, err error) {
	row := x.inventory.Row(op.LogicalID)
	current := row.Is(staterow.SubjectOf(op))
	switch {
	case err == nil:
		// A successful delete clears its logical ID's pending operation. The exception is if it
		// deleted an old, replaced resource while a delete of the current resource still has an
		// unknown outcome.
		if row == nil || row.DeleteSent == 0 || current {
			x.inventory.Apply(inventory.PartialResolved{LogicalID: op.LogicalID})
		}
	case current && !tracksItself(op.ResourceType) && (hadEffect || provider.Ambiguous(err)) && !x.abandoned(err):
		op.Stage, op.RequestToken = state.StageSent, ""
		x.inventory.Apply(inventory.PartlyApplied{Op: op})
	}
}

// Retain stops managing a resource and leaves it in AWS. It calls no provider, and does not remove
// the state entry, which is up to the caller.
type Retain struct {
	LogicalID string
	Row       *state.Resource
	Reason    string // why the resource is kept; "" means that its policy retains it
}

func (s Retain) apply(_ context.Context, x *Executor, _ SideEffects) Outcome {
	x.prover.NoteRetained(s.LogicalID, s.Row)
	ev := run.Event{
		Kind: run.ResourceRetained, Action: plan.Retain, Text: cmp.Or(s.Reason, "by its policy"),
		LogicalID: s.LogicalID, Type: s.Row.ResourceType, PhysicalID: s.Row.PhysicalID,
	}
	h := historyOf(operationEvent{Event: ev})
	h.EventType, h.ProvisionedBy = state.ResourceRetained, s.Row.ProvisionedBy
	x.report.Observe(ev)
	x.report.Emit(h)
	return outcome(s.Row.PhysicalID, nil)
}
