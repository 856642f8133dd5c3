package step

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"

	"github.com/org/cdkd-action/engine/internal/model/restype"
	"github.com/org/cdkd-action/engine/internal/model/staterow"
	"github.com/org/cdkd-action/engine/internal/stack/inventory"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/aws/rollout"
	"github.com/org/cdkd-action/internal/provider"
	"github.com/org/cdkd-action/internal/retry"
)

// Revert rolls back an update from the rollback journal, by updating the resource to its previous
// properties.
type Revert struct {
	Operation *state.Operation
	Row       *state.Resource // the resource as the operation left it
	// Unsure means that the operation failed, so AWS may have the old or the new properties.
	Unsure  bool
	Leaving map[string]*state.Resource // the resources that the rollback is removing
	// Exact means that the rollback has substituted no ID in the previous properties.
	Exact bool
	// SkipRollout sends the update without waiting for its rollout.
	SkipRollout bool
	// Provisional means that the rollback sends the update again if the service's tasks fail, so that
	// such a failure is not reported.
	Provisional bool
	// AwaitsPolicy means that a policy which the resource needs has yet to be reverted. The update then ends at
	// the first refusal that IAM may have caused, and the rollback sends it again: see [LacksGrant].
	AwaitsPolicy bool
	// Repeat sends the update although the resource already has the properties. If it fails, nothing
	// is pending.
	Repeat bool
	Mode   provider.RevertMode

	// unmasked is Operation.Previous with the secrets that the update overwrote. It must not be stored.
	unmasked *state.Resource
}

// TasksFailed reports whether the wait for an ECS service ended because its tasks did not keep running.
func TasksFailed(err error) bool {
	failure, ok := errors.AsType[*provider.SettleError](err)
	return ok && (failure.State == provider.TasksFailing || failure.State == "FAILED")
}

// LacksGrant reports whether a [Revert] ended early because of AwaitsPolicy.
func LacksGrant(err error) bool { return run.Is[*retry.PropagationError](err) }

// A provisionalError is the failure of a [Revert] that will be sent again.
type provisionalError struct{ error }

func (e provisionalError) Unwrap() error { return e.error }

// rollbackRequest returns the request that gives row's resource the properties that it had before
// op.
func (x *Executor) rollbackRequest(ctx context.Context, op *state.Operation, row *state.Resource) (*provider.Request, provider.Decision, error) {
	// The state entry of an unfinished create has only the immutable properties, which are too few
	// to create the resource again. Use the properties that the create requested.
	previous := op.Previous.Clone()
	previous.Properties = cmp.Or(staterow.Begun(x.router, previous), previous.Properties)
	if staterow.HasMasks(previous) {
		return nil, provider.Decision{}, run.ErrNoEcho
	}
	decision, err := x.router.Recorded(op.LogicalID, previous.ResourceType, previous.ProvisionedBy)
	if err != nil {
		return nil, decision, err
	}
	resolved, err := x.cloud.ResolveForSend(ctx, previous.Properties)
	if err != nil {
		return nil, decision, fmt.Errorf("resolve the references in its previous properties: %w", err)
	}
	req := x.cloud.Request(op.LogicalID, previous.ResourceType)
	req.PhysicalID, req.Attributes = row.PhysicalID, row.Attributes
	req.FromSecrets = staterow.WithSecrets(previous.Properties)
	if restype.IsCustom(req.Type) { // its response is stored in the form that the restored readers have
		req.Attributes, req.Rollback = previous.Attributes, true
	}
	req.Properties, req.Previous = resolved.Clear.(*value.Object), x.cloud.PreviousProperties(row, resolved, nil)
	x.prover.Names.Set(req)
	return req, decision, nil
}

func (s Revert) apply(ctx context.Context, x *Executor, effects SideEffects) Outcome {
	id, op, row := s.Operation.LogicalID, s.Operation, s.Row
	out := outcome(row.PhysicalID, nil)
	switch {
	case !s.Repeat && !staterow.HasMasks(op.Previous) && value.Equal(row.Properties, op.Previous.Properties):
		// The properties already match, so only state needs restoring. Either the update changed
		// only the deletion policies, or an earlier rollback already reverted it.
		restored := staterow.Previous(op, row.PhysicalID, row.OwnerTag)
		restored.Attributes, restored.NoEchoAttributes, restored.Off = row.Attributes, row.NoEchoAttributes, row.Off
		x.stack.Commit(inventory.Recorded{LogicalID: id, Row: restored})
		return out
	// The update being rolled back completed an earlier run's unfinished create. Do not go back to
	// that create's properties, because they may be why the create failed.
	case staterow.Begun(x.router, op.Previous) != nil:
		x.notice(id, op.ResourceType, row.PhysicalID, "left unchanged: the deploy resumed a create that an earlier run started")
		return out
	}
	req, decision, err := x.rollbackRequest(ctx, op, row)
	if out.Err = cmp.Or(x.inventory.Disputed(id, row), err); out.Err != nil {
		return out
	}
	// If the update moved the resource to Cloud Control, the SDK provider could not make it, and so
	// cannot be trusted to undo it.
	if op.ProvisionedBy == state.ByCloudControl {
		if decision, out.Err = x.router.Recorded(id, req.Type, op.ProvisionedBy); out.Err != nil {
			return out
		}
	}
	if out.Err = effects.BeforeRevert(ctx, req, s.Leaving); out.Err != nil {
		return out
	}
	req.Unsure, req.Rollback = s.Unsure || x.inventory.IsPartlyApplied(id) || x.inventory.InDoubt(id) != nil, true
	if s.SkipRollout {
		req.Wait = provider.WaitDefault
	}
	var mu sync.Mutex // a provider may update parts of a resource concurrently
	req.Stays = func(change string) {
		mu.Lock()
		defer mu.Unlock()
		out.Unreverted = append(out.Unreverted, change)
	}
	s.Mode.UpdateFailed, s.Mode.Attributes = s.Unsure, op.Previous.Attributes
	x.cloud.AddRotated(ctx, req, row, op.Previous.Properties)
	s.unmasked = s.withOverwrittenSecrets(ctx, x)
	_, s.Mode.Undeclared = staterow.WithOverwritten(req.Properties, req.Previous, s.unmasked)
	req.Revert = s.Mode
	updated, err := s.send(ctx, x, effects, decision, req)
	out.Err = err
	if err != nil {
		return out
	}
	s.reportLostSecrets(req)
	restored := staterow.Previous(op, cmp.Or(updated.PhysicalID, row.PhysicalID), row.OwnerTag)
	if updated.Attributes != nil {
		restored.Attributes = x.restoredAttributes(restored, req, updated.Attributes)
		staterow.MaskAttributes(restored, updated.NoEcho)
		s.keepVersion(restored)
	}
	if restored.PhysicalID != row.PhysicalID { // a custom resource's handler returned a new ID
		x.deposeAfterCall(ctx, inventory.Depose(id, row, row.UpdateReplacePolicy))
	}
	x.stack.Commit(inventory.Recorded{LogicalID: id, Row: restored})
	x.report.Unawaited(id, req.Type, restored.PhysicalID, updated.Unsettled)
	x.updateRevertedReaders(ctx, req, updated)
	x.readers.add(id, restored)
	if updated.Partial != "" {
		req.Stays(updated.Partial)
	}
	out.PhysicalID, out.Recorded = restored.PhysicalID, true
	return out
}

// keepVersion gives a launch template its earlier version number if the revert has only copied that version. As in
// CloudFormation, its readers then need no update (cdkd issue 9140).
func (s Revert) keepVersion(restored *state.Resource) {
	const attribute = "LatestVersionNumber"
	earlier, known := s.Operation.Previous.Attributes.Get(attribute)
	if known && s.Exact && restored.ResourceType == restype.LaunchTemplate {
		restored.Attributes = restored.Attributes.Clone()
		restored.Attributes.Set(attribute, earlier)
	}
}

func (s Revert) send(ctx context.Context, x *Executor, effects SideEffects, decision provider.Decision, req *provider.Request) (updated provider.Updated, err error) {
	row, previous := s.Row, s.Operation.Previous
	entry := state.OpenOperation{
		ChangeType: state.OpUpdate, PhysicalID: row.PhysicalID, Previous: row, Properties: previous.Properties,
		ProvisionedBy: decision.Route.ProvisionedBy, UpdateReplacePolicy: row.UpdateReplacePolicy, Dependencies: previous.Dependencies,
	}
	// If the update being reverted had failed, AWS may have some of its property values. Store them
	// in the pending operation, so that they are not forgotten if this revert is interrupted.
	if s.Unsure {
		entry.Previous, entry.Properties, entry.Sent = previous, row.Properties, previous.Properties
	}
	pending := x.stack.Pending.Begin(req, entry)
	ev := eventOf(plan.Update, req)
	ev.Type, ev.Rollback = s.Operation.ResourceType, true
	var effect provider.Effect
	policy := retry.ForCreate(retry.Classifier{})
	policy.LeavesPropagation = s.AwaitsPolicy
	err = x.perform(ctx, ev, x.updateTimeout(previous, decision.Route.ProvisionedBy), func(ctx context.Context, call permit) (_ string, err error) {
		updated, err = s.restore(req, func(req *provider.Request) (provider.Updated, error) {
			return call.update(provider.Observing(ctx, &effect), rollout.Wrap(x.provider(decision, policy), previous.UpdatePolicy), req)
		})
		if (s.Provisional && TasksFailed(err)) || LacksGrant(err) {
			err = provisionalError{err}
		}
		if err == nil {
			err = effects.AfterUpdate(ctx, req)
		}
		if err == nil && !decision.Direct {
			s.reportLeftovers(ctx, x, req)
		}
		return updated.PhysicalID, err
	})
	pending.End(err)
	if err != nil && !s.Unsure && !s.Repeat {
		x.keepPartialUpdate(pending.Entry(), effect.Had(), err)
	}
	return updated, err
}

// RevertDrift updates a drifted resource back to the properties in its state entry.
type RevertDrift struct {
	Request  *provider.Request
	Decision provider.Decision
	Row      *state.Resource
	// Drifted is the state entry with the values found in AWS.
	Drifted *state.Resource
}

func (s RevertDrift) apply(ctx context.Context, x *Executor, _ SideEffects) Outcome {
	req, row := s.Request, s.Row
	pending := x.stack.Pending.Begin(req, state.OpenOperation{
		ChangeType: state.OpUpdate, PhysicalID: row.PhysicalID, Previous: s.Drifted, Properties: row.Properties,
		ProvisionedBy: row.ProvisionedBy, UpdateReplacePolicy: row.UpdateReplacePolicy,
	})
	out := x.Apply(ctx, Reapply{Request: req, Decision: s.Decision})
	pending.End(out.Err)
	op := updateEntry(req.LogicalID, s.Drifted, row)
	if out.Err != nil {
		x.failed(op, out.Err)
		return out
	}
	x.succeeded(op, countUpdate)
	if out.Attributes != nil {
		next := row.Clone()
		next.Attributes = x.restoredAttributes(row, req, out.Attributes)
		x.stack.Commit(inventory.Updated{LogicalID: req.LogicalID, Row: next})
	}
	return out
}
