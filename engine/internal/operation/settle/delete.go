package settle

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/cloudcontrol/types"

	"github.com/org/cdkd-action/engine/internal/model/restype"
	"github.com/org/cdkd-action/engine/internal/model/staterow"
	"github.com/org/cdkd-action/engine/internal/stack/inventory"
	"github.com/org/cdkd-action/engine/internal/stack/ownership"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/provider"
)

// deleteStatus is the state of a resource after a pending delete.
type deleteStatus int

const (
	survived   deleteStatus = iota
	deleted                 // no resource has the ID any more
	recreated               // someone else has since created a resource with the ID
	unreadable              // no read could determine whether the resource exists
	disputed                // a resource has the ID, but may belong to someone else
)

// A deleteResult describes the result of a delete that an earlier run left pending.
type deleteResult struct {
	status       deleteStatus
	text         string
	lookupFailed bool // ownership is unclear because the tags could not be read
}

var wasDeleted = deleteResult{status: deleted, text: "it was deleted"}

func (d deleteResult) gone() bool { return d.status == deleted || d.status == recreated }

// resolveDelete determines the outcome of a pending delete of a resource that is in state.
func (r *resolver) resolveDelete(ctx context.Context, op state.OpenOperation, row *state.Resource) (outcome, error) {
	res, err := r.deleteResult(ctx, op, row)
	if err != nil {
		return outcome{}, err
	}
	if res.gone() && op.RequestToken != "" && r.changedSince(op, row) && !r.isDeleted(ctx, op.LogicalID, row) {
		res = deleteResult{text: "it was deleted, and another run has recreated it"}
	}
	switch res.status {
	case unreadable: // the delete stays pending until the resource is deleted or can be read
		return outcome{text: res.text, warn: true, stage: op.Stage, edit: r.markDamaged(op, row, time.UnixMilli(op.StartedAt))}, nil
	case disputed:
		o := r.unresolved(op, res.text)
		o.unresolved.Disputed, o.unresolved.Unseen = row.PhysicalID, res.lookupFailed
		o.edit = func() []inventory.Transition { return r.executor.MarkDetached(row) }
		return o, nil
	case survived:
		return outcome{text: res.text, warn: op.ResponseKey != "", response: handlerRequest(op), edit: r.markDamaged(op, row, time.Now())}, nil
	}
	return outcome{
		text: res.text, warn: res.status == recreated, response: handlerRequest(op),
		edit: func() []inventory.Transition { return r.removal(op.LogicalID, row) },
		completed: &state.Operation{
			LogicalID: op.LogicalID, ResourceType: op.ResourceType, ChangeType: state.OpDelete,
			PhysicalID: row.PhysicalID, Previous: row, ProvisionedBy: row.ProvisionedBy,
		},
	}, nil
}

// removal returns the transitions that remove a deleted resource from state and mark its
// attachments as detached.
func (r *resolver) removal(logicalID string, row *state.Resource) []inventory.Transition {
	return append(r.executor.MarkDetached(row), inventory.Removed{LogicalID: logicalID, PhysicalID: row.PhysicalID})
}

// markDamaged returns a state edit that records that an unfinished delete may have removed parts of
// a resource, such as a role's policies. It returns nil if the type's delete removes no parts
// first.
func (r *resolver) markDamaged(op state.OpenOperation, row *state.Resource, lastSeen time.Time) func() []inventory.Transition {
	if staterow.DetachedOnDelete(r.cloud.Router(), row) == nil {
		return nil
	}
	return func() []inventory.Transition { return r.executor.MarkDeleteFailed(op.LogicalID, row, lastSeen, true) }
}

// resolveDeposedDelete determines the outcome of a pending delete of a resource that is no longer
// in state, such as a replaced resource. The resource continues to await deletion unless it is
// known to be gone.
func (r *resolver) resolveDeposedDelete(ctx context.Context, op state.OpenOperation) (outcome, error) {
	for _, in := range inventory.DeposedIn(r.pending) {
		if in.Malformed != "" || !in.Row.Is(staterow.SubjectOf(op)) {
			continue
		}
		res, err := r.deleteResult(ctx, op, in.Row)
		o := outcome{text: "replaced resource: " + res.text, warn: res.status == recreated, response: handlerRequest(op)}
		if res.gone() {
			o.deleted = &in
		}
		return o, err
	}
	if r.followsCreate(op) {
		return r.resolveRollbackDelete(ctx, op)
	}
	o := obsolete(op, notInState)
	o.mayRemain = r.mayRemainUnsaved(ctx, op)
	return o, nil
}

// mayRemainUnsaved reports whether a rollback only wrote ahead the delete of a Cloud Control resource that its
// run could not save in state.
func (r *resolver) mayRemainUnsaved(ctx context.Context, op state.OpenOperation) bool {
	if op.ProvisionedBy != state.ByCloudControl || op.RequestToken != "" {
		return false
	}
	_, open := r.stack.Ledger.Open(ctx)[op.LogicalID]
	return open && !r.isDeleted(ctx, op.LogicalID, staterow.SubjectOf(op))
}

// deleteResult determines the result of a pending delete. A delete that failed is a result, not an
// error. An error means that this run stopped before it could learn the result.
func (r *resolver) deleteResult(ctx context.Context, op state.OpenOperation, row *state.Resource) (_ deleteResult, err error) {
	req := r.request(op.LogicalID, op.ResourceType)
	req.PhysicalID, req.Properties, req.Attributes = row.PhysicalID, row.Properties, row.Attributes
	switch {
	case op.ResponseKey != "":
		_, err = r.cloud.Custom().Settle(ctx, req, "Delete", *handlerRequest(op))
		if err == nil && r.removedOtherNotifications(op, row) {
			return deleteResult{text: "its delete will be repeated, to restore the stack's other notifications"}, nil
		}
	case restype.IsCustom(op.ResourceType):
		return deleteResult{text: "its delete will be retried"}, nil
	case op.RequestToken != "":
		_, err = r.awaitCloudControl(ctx, op, req, types.OperationDelete)
	default:
		return r.inspectDeleted(ctx, op, row, req)
	}
	switch {
	case stillRunning(err), errors.Is(err, run.ErrNotStarted):
		return deleteResult{}, err
	case requestExpired(err):
		return r.inspectDeleted(ctx, op, row, req)
	case err == nil, errors.Is(err, provider.ErrNotFound):
		return wasDeleted, nil
	}
	return deleteResult{text: fmt.Sprintf("its delete failed: %v", err)}, nil
}

// removedOtherNotifications reports whether a delete also removed notifications that were to stay. The
// earlier run may have ended before it restored them.
func (r *resolver) removedOtherNotifications(op state.OpenOperation, row *state.Resource) bool {
	if r.mode == Cancel || !restype.SharesNotifications(row.ResourceType, row.Properties) {
		return false
	}
	return slices.ContainsFunc(r.repairer.OtherNotifications(op.LogicalID, row), func(id string) bool {
		deletes := func(other state.OpenOperation) bool {
			return other.LogicalID == id && other.ChangeType == state.OpDelete
		}
		return !slices.ContainsFunc(r.pending.Operations, deletes)
	})
}

// inspectDeleted infers the result of a delete from the resource that has its ID now.
func (r *resolver) inspectDeleted(ctx context.Context, op state.OpenOperation, row *state.Resource, req *provider.Request) (deleteResult, error) {
	read, err := r.readAfterDelete(ctx, op, row, req)
	if err != nil {
		return deleteResult{}, err
	}
	// For a type without its own Read function, the read can miss a resource that a lookup by name
	// finds. "Not found" therefore proves the deletion only if the type has no such lookup.
	if driver := r.cloud.Router().Driver(op.ResourceType); read.gone() && !driver.Adopts() {
		return read, nil
	}
	lastSeen := op.StartedAt
	// The run that last wrote this stack's state may itself have recreated the resource. A creation
	// time before that write therefore does not show that someone else created it.
	if row.OwnerTag == "" && row.Is(r.stack.Inventory.Row(op.LogicalID)) {
		lastSeen = max(lastSeen, r.stack.AsRead().LastModified)
	}
	held, sameness, err := r.prover.Successor(ctx, req, row, time.UnixMilli(lastSeen))
	switch {
	case read.gone() && provider.AccessDenied(err):
	case err != nil && (read.gone() || row.OwnerTag == "" || run.Cancelled(err)):
		if read.status != unreadable {
			return deleteResult{status: unreadable, text: err.Error()}, nil
		}
	case sameness == provider.Another:
		r.markContested(row)
		return deleteResult{status: recreated, text: ownership.RecreatedElsewhere}, nil
	case sameness == provider.Unsure:
		r.markContested(row)
		if err != nil {
			return deleteResult{status: disputed, text: err.Error(), lookupFailed: true}, nil
		}
		return deleteResult{status: disputed, text: ownership.TagMissing}, nil
	case read.gone() && held != nil:
		return stillExists, nil
	}
	return read, nil
}

var stillExists = deleteResult{text: "it still exists and will be planned again"}

// readAfterDelete waits for a running delete and then reads the resource.
func (r *resolver) readAfterDelete(ctx context.Context, op state.OpenOperation, row *state.Resource, req *provider.Request) (_ deleteResult, err error) {
	unknown := func(what string, err error) (deleteResult, error) {
		return deleteResult{status: unreadable, text: fmt.Sprintf("%s: %v", what, err)}, nil
	}
	switch driver := r.cloud.Router().Driver(op.ResourceType); {
	case op.ProvisionedBy != state.ByCloudControl && driver != nil:
		running := op.Stage == state.StageAccepted
		// AWS may have received the delete even though no response was recorded.
		if !running {
			if running, err = driver.Deleting(ctx, req); err != nil {
				return unknown("could not read its deletion status", err)
			}
		}
		if running {
			if err := driver.AwaitDeleted(ctx, req); errors.Is(err, provider.ErrDraining) {
				return deleteResult{}, err
			}
		}
	case op.ProvisionedBy == state.ByCloudFormation:
		if err := r.prover.Probe(ctx, req, row); run.Cancelled(err) { // the CloudFormation provider's read waits for a running delete
			return deleteResult{}, err
		}
	default:
		if err := r.cloud.CloudControl().AwaitDelete(ctx, req); stillRunning(err) {
			return deleteResult{}, err
		} else if err != nil {
			return unknown("could not determine whether it is being deleted", err)
		}
	}
	switch err := r.prover.Probe(ctx, req, row); {
	case errors.Is(err, provider.ErrNotFound):
		return wasDeleted, nil
	case err != nil:
		return unknown("could not confirm its deletion", err)
	}
	return stillExists, nil
}
