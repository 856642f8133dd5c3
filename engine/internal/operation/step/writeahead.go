package step

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/org/cdkd-action/engine/internal/model/restype"
	"github.com/org/cdkd-action/engine/internal/model/staterow"
	"github.com/org/cdkd-action/engine/internal/stack/checkpoint"
	"github.com/org/cdkd-action/engine/internal/stack/inventory"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/cfn/template"
	"github.com/org/cdkd-action/internal/provider"
	"github.com/org/cdkd-action/internal/routine"
	"github.com/org/cdkd-action/internal/stackname"
)

// A run can be killed during any provider call. So that the next run can find the call's effect,
// the following is in the state bucket before each step makes its call:
//
//	Create, Adopt,    the create-token ledger entry, and for a Create the resource that
//	Recreate, Replay  it replaces
//	Update            a pending operation; the first one is written together with those of
//	                  all planned updates whose values are known, except those of tables
//	Delete, Revert    a pending operation, which the caller writes for a whole phase at
//	                  once; or else the replaced resource's entry in pending.json, the
//	                  rollback journal or a destroy's lock
//	Await, Reset,     the state entry, ledger entry or pending operation that caused the
//	Follow, Cancel,   step, which stays until the step is done
//	Sweep
//	Rewrite           the rollback journal
//	custom resources  a pending operation, written as the handler is invoked
//	nested stacks     the state entry in the parent; the nested stack records its own steps
//
// The exceptions:
//
//	Create            its ledger entry is written with the plan; the properties that identify
//	                  an untagged resource are added while the call is in progress, unless it is
//	                  attached outside the stack
//	RevertDrift       recorded only if the run is cancelled; it sends the values in state
//	Reapply, Reattach not recorded; they send the values in state
//	ExposeAttributes  not recorded; it only adds outputs to a CloudFormation stack

// tracksItself reports whether the provider of a type records its own operations in the bucket
// before it sends them.
func tracksItself(typ string) bool { return typ == stackname.NestedType || restype.IsCustom(typ) }

// writeAheadCreate waits until a create, and any resource that it replaces, is recorded in the
// state bucket. It also sets the create's idempotency token.
func (x *Executor) writeAheadCreate(ctx context.Context, s Create) error {
	var wg routine.Group
	var deposeErr error
	if id := s.Change.LogicalID; s.Replaces != nil && x.inventory.DeletedFirst(id) == nil {
		// Record the old resource even if its policy retains it, so that it can be restored if the
		// app is reverted.
		wg.Go(func() {
			deposeErr = x.stack.Pending.Depose(ctx, inventory.Depose(id, s.Replaces, s.UpdateReplacePolicy))
		})
	}
	err := x.prover.Intents.Admit(ctx, s.Change, s.Request)
	wg.Wait()
	return cmp.Or(err, deposeErr)
}

// dropDeletedWithSameName removes entries from pending.json for replaced resources that are already
// deleted and had the name that req will use. If such an entry stayed and this run were killed,
// later runs would match it to the new resource, see a different ownership tag, and never complete
// the deletion.
func (x *Executor) dropDeletedWithSameName(ctx context.Context, req *provider.Request) {
	for _, in := range x.inventory.Inherited() {
		row := in.Row
		if row.ResourceType != req.Type || row.OwnerTag == "" ||
			req.Name == "" || x.prover.Names.Current(in.LogicalID, row).Value != req.Name {
			continue
		}
		// Neither prover.Successor nor prover.Exists can look up every resource type, so the
		// resource counts as deleted only if neither finds it.
		if holder, _, err := x.prover.Successor(ctx, x.cloud.Request(in.LogicalID, req.Type), row, in.Since); holder != nil || err != nil {
			continue
		}
		if exists, err := x.prover.Exists(ctx, in.LogicalID, row); exists || err != nil {
			continue
		}
		x.inventory.Apply(inventory.Freed{LogicalID: in.LogicalID, Row: row})
		if err := x.stack.Pending.DropDeposed(ctx, row); err != nil {
			x.report.Warn("%v", err)
		}
	}
}

// depose lists a resource in pending.json as awaiting deletion, unless its UpdateReplacePolicy
// retains it. Call it before saving the state entry that takes the resource's place.
func (x *Executor) depose(ctx context.Context, instance inventory.Instance) error {
	if instance.Row.UpdateReplacePolicy == "Retain" {
		return nil
	}
	return x.stack.Pending.Depose(ctx, instance)
}

// deposeAfterCall lists a resource as awaiting deletion after the provider call that made it
// obsolete, unless its UpdateReplacePolicy retains it. That call has already taken effect, so an
// error causes only a warning.
func (x *Executor) deposeAfterCall(ctx context.Context, instance inventory.Instance) {
	if err := x.depose(ctx, instance); err != nil {
		x.report.Warn("%v", err)
	}
}

// writeAheadUpdate stores an update as a pending operation before it is sent. If the run is killed,
// the next deploy then updates those properties even if the app has been reverted. After an error
// the update must not be sent.
func (x *Executor) writeAheadUpdate(ctx context.Context, op *checkpoint.Operation) error {
	if tracksItself(op.Request().Type) {
		x.stack.State.AwaitReferences(ctx)
		return nil
	}
	err := op.WriteAhead(ctx, x.plannedUpdates)
	x.stack.State.AwaitReferences(ctx)
	if x.env.Config.Window.Interrupted() {
		return fmt.Errorf("%w: %w", run.ErrNotStarted, provider.ErrDraining)
	}
	return cmp.Or(x.stack.CheckLock(ctx), err)
}

// plannedUpdates returns a pending operation for each planned update whose property values are all
// known already, so that they can be stored in one write.
func (x *Executor) plannedUpdates() (ops []state.OpenOperation) {
	provisional := func(p plan.PropertyChange) bool { return p.Propagated || p.Carried || p.Stale || p.Secret || p.NoEcho }
	for _, c := range x.prover.Desired().Plan.Changes {
		row := staterow.Sent(x.router, x.inventory.Row(c.LogicalID))
		sendsUpdate := c.Action == plan.Update && !c.MetadataOnly() && row != nil
		if !sendsUpdate || tracksItself(c.Type) {
			continue
		}
		if plan.Unresolved(c.Desired) || slices.ContainsFunc(c.Properties, provisional) {
			continue
		}
		definition := x.Define(c, template.Resolved{Stored: x.cloud.Redact(c.Desired)})
		// Without a record of what a table already has, the next run would take all of it for this update's work.
		if x.inspector(definition) != nil {
			continue
		}
		op := Update{Definition: definition, Row: row}.pendingUpdate(nil, nil)
		op.LogicalID, op.ResourceType = c.LogicalID, c.Type
		ops = append(ops, op)
	}
	return ops
}
