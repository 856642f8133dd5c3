package step

import (
	"cmp"
	"context"
	"fmt"

	"github.com/org/cdkd-action/engine/internal/model/restype"
	"github.com/org/cdkd-action/engine/internal/model/staterow"
	"github.com/org/cdkd-action/engine/internal/stack/inventory"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/cfn/template"
	"github.com/org/cdkd-action/internal/provider"
	"github.com/org/cdkd-action/internal/provider/cloudcontrol"
)

// Recreate rolls back a replacement whose old resource was already deleted, by creating that
// resource again. The replacement, if it exists, is marked for deletion. Get a Recreate from
// [Executor.PrepareRecreate].
type Recreate struct {
	Operation *state.Operation
	Request   *provider.Request
	Decision  provider.Decision
	NameFreed bool // a resource with the same name was just deleted
}

// PrepareRecreate returns the step that creates a resource again with the properties that it had
// before op.
func (x *Executor) PrepareRecreate(ctx context.Context, op *state.Operation) (Recreate, error) {
	req, decision, err := x.rollbackRequest(ctx, op, op.Previous)
	if err != nil {
		return Recreate{}, err
	}
	req.PhysicalID, req.Previous = "", nil
	if !restype.IsCustom(req.Type) {
		req.Attributes = nil
	}
	req.KeepRemnant = KeepsRemnant(x.stack, req, op.Previous.DeletionPolicy)
	return Recreate{Operation: op, Request: req, Decision: decision}, nil
}

func (s Recreate) apply(ctx context.Context, x *Executor, _ SideEffects) Outcome {
	id, req, previous := s.Operation.LogicalID, s.Request, s.Operation.Previous
	req.Restores = true
	current := x.inventory.Row(id)
	found, err := s.writeAhead(ctx, x, current)
	if err != nil {
		return Outcome{Err: err}
	}
	x.dropDeletedWithSameName(ctx, req)
	defer x.prover.Finder.SuspendListing(req.Type)()
	pending := x.stack.Pending.Begin(req, state.OpenOperation{
		ChangeType: state.OpCreate, ProvisionedBy: previous.ProvisionedBy, Replacing: current != nil, Previous: current,
		ClientToken: req.Token, Name: req.Name, Properties: previous.Properties, Dependencies: previous.Dependencies,
		DeletionPolicy: previous.DeletionPolicy, UpdateReplacePolicy: previous.UpdateReplacePolicy,
	})
	var created provider.Created
	ev := operationEvent{Event: run.Event{Action: plan.Create, LogicalID: id, Type: req.Type, Rollback: true}}
	err = x.perform(ctx, ev, x.cloud.TimeoutVia(req.Type, s.Decision.Route.ProvisionedBy), func(ctx context.Context, call permit) (_ string, err error) {
		if found != "" {
			created, err = call.resume(ctx, req, found)
		} else {
			created, err = call.create(ctx, x.creator(s.Decision, s.NameFreed), req)
		}
		return created.PhysicalID, err
	})
	created = orPartial(created, err)
	created.PhysicalID = cmp.Or(cloudcontrol.RemnantOf(err), created.PhysicalID)
	pending.End(err)
	if ledger := x.stack.Ledger; ledger.Tracking() {
		ledger.End(id, req.Type, created.PhysicalID, err)
	} else if _, earlier := ledger.Open(ctx)[id]; !earlier && created.PhysicalID == "" && state.FateOf(err) == state.FateNothing {
		// An error is ignored. If the create-token ledger entry stays, the next run only makes a
		// needless search for the resource.
		_ = ledger.Drop(ctx, id)
	}
	return s.finish(ctx, x, current, Outcome{Created: created, Err: err})
}

// writeAhead records the create in the create-token ledger. If an earlier, interrupted rollback
// already created the resource, writeAhead returns that resource's physical ID, and otherwise "".
func (s Recreate) writeAhead(ctx context.Context, x *Executor, current *state.Resource) (found string, err error) {
	req, ledger := s.Request, x.stack.Ledger
	if s.Decision.Direct {
		req.Token = run.NewToken()
		return "", nil
	}
	// The deploy may have created a replacement that was never saved in state. Move that create's
	// entry in the create-token ledger to a separate key, so that the entry for recreating the old
	// resource does not overwrite it.
	if ledger.ReplacementUnconfirmed(ctx, req.LogicalID) {
		if err := ledger.SetAside(ctx, req.LogicalID); err != nil {
			return "", err
		}
	}
	intent := state.Intent{Undo: true, OwnStack: s.Decision.Route.ProvisionedBy == state.ByCloudFormation}
	if current != nil {
		intent.Replaces = current.PhysicalID
	}
	driver := x.router.Driver(req.Type)
	bySDK := driver != nil && s.Decision.Route.ProvisionedBy == state.BySDK
	if bySDK && restype.FoundByProperties(driver) {
		if sent := x.prover.Finder.LedgerProperties(driver, template.Resolved{Stored: s.Operation.Previous.Properties}); sent != nil {
			// Store the properties, because a later run may have to search by them and its template
			// may not have these older values.
			intent.Properties = value.JSON(sent)
		}
	}
	earlier, err := ledger.IntendUnplanned(ctx, req, intent)
	if attachment, matches := x.prover.FindAttachment(ctx, req); matches {
		return attachment.PhysicalID, err
	}
	if err != nil || earlier == nil || !bySDK {
		// Only a create through the SDK needs a search for a resource that an earlier rollback
		// created. Cloud Control returns that resource when it gets the same client token.
		return "", err
	}
	if found, err = x.prover.Finder.BeforeResend(ctx, req, *earlier); err != nil {
		return "", fmt.Errorf("look up resources from an earlier rollback: %w", err)
	}
	return found, nil
}

func (s Recreate) finish(ctx context.Context, x *Executor, current *state.Resource, out Outcome) Outcome {
	id, row := s.Operation.LogicalID, staterow.Previous(s.Operation, out.PhysicalID, out.OwnerTag)
	switch {
	case out.PhysicalID == "":
	case current.Is(row):
		out.Err = &run.SkipError{Reason: "recreating it returned the existing resource, which was left unchanged"}
	case out.Err != nil && !run.Is[*provider.SettlingError](out.Err):
		remnant := inventory.Depose(id, row, "")
		remnant.Reason = state.LeftRemnant
		x.deposeAfterCall(ctx, remnant)
	default:
		if current != nil {
			x.deposeAfterCall(ctx, inventory.DeposeUndone(id, current))
		}
		row.DeleteSent, row.Stripped, row.Off = 0, false, nil
		row.Attributes = x.restoredAttributes(row, s.Request, out.Attributes)
		staterow.MaskAttributes(row, out.NoEcho)
		x.stack.Commit(inventory.Recreated{LogicalID: id, Row: row})
		x.endStaleOperations(id, row.PhysicalID)
		out.Recorded = true
	}
	return out
}
