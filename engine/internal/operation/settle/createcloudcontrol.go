package settle

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/cloudcontrol/types"

	"github.com/org/cdkd-action/engine/internal/model/restype"
	"github.com/org/cdkd-action/engine/internal/model/staterow"
	"github.com/org/cdkd-action/engine/internal/operation/step"
	"github.com/org/cdkd-action/engine/internal/stack/ownership"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/provider"
	"github.com/org/cdkd-action/internal/provider/cloudcontrol"
)

// clientTokenLifetime is how long Cloud Control remembers a client token.
const clientTokenLifetime = 36 * time.Hour

// cloudControlResult determines the result of a pending Cloud Control create. It tries three
// methods until one gives an answer: asking for the request's status, resending the request with
// its client token, and searching for its ownership tag.
func (r *resolver) cloudControlResult(ctx context.Context, op state.OpenOperation, req *provider.Request) (res createResult, err error) {
	req.KeepRemnant = step.KeepsRemnant(r.stack, req, op.DeletionPolicy)
	if op.RequestToken != "" {
		if res, err := r.followRequest(ctx, op, req); err != nil || !res.expired {
			return res, err
		}
	}
	obstacle := r.replayObstacle(op)
	switch {
	case r.mode == Inspect:
		return createResult{}, ErrPending
	case obstacle != "":
		res.unknown = obstacle
	default:
		if res, err = r.replayCloudControl(ctx, op, req); err != nil || res.unknown == "" {
			return res, err
		}
	}
	// Finding no tagged resource does not prove that the create was lost, because AWS may not list
	// a resource that is still being created. The create is presumed lost only if AWS never
	// acknowledged it and its timeout has passed.
	unacknowledged := obstacle != "" && op.ClientToken != "" && op.RequestToken == ""
	switch v, err := r.prover.Finder.Find(ctx, r.attempt(ctx, op, req)); {
	case run.Cancelled(err):
		return createResult{}, err
	case v.Status == ownership.Ours:
		return createResult{created: provider.Created{PhysicalID: v.PhysicalID, OwnerTag: req.OwnerTag}, proof: v.Proof}, nil
	case v.Status == ownership.Absent && unacknowledged && age(op) > cloudcontrol.Limit(op.ResourceType, types.OperationCreate)+restype.LateArrival:
		return createResult{text: nothingCreated}, nil
	}
	return res, nil
}

func (r *resolver) followRequest(ctx context.Context, op state.OpenOperation, req *provider.Request) (createResult, error) {
	if r.mode == Cancel {
		if err := r.executor.Apply(ctx, step.Cancel{Request: req, Token: op.RequestToken}).Err; errors.Is(err, run.ErrNotStarted) {
			return createResult{}, err
		} else if err != nil {
			r.observe(run.Detail, op, err.Error())
		}
	}
	created, err := r.awaitCloudControl(ctx, op, req, types.OperationCreate)
	if failure, ok := errors.AsType[*cloudcontrol.FailedError](err); ok {
		res := r.findRemnant(ctx, op, req, failure.Left(), "failed")
		if res.unknown != "" {
			return res, nil
		}
		// The failed create left a resource behind. Delete it right away, because a new create may
		// need its name.
		if res.remnant != "" {
			if err := r.executor.Apply(ctx, step.Sweep{Request: req, Failure: failure}).Err; err != nil {
				return createResult{}, err
			}
		}
	}
	return r.interpretResponse(ctx, op, req, createResult{created: created, proof: ownership.ByRequest}, err)
}

// replayObstacle returns why a create cannot be sent again with its token, or "".
func (r *resolver) replayObstacle(op state.OpenOperation) string {
	switch {
	case op.ClientToken == "":
		return "it was sent without an idempotency token, so its result cannot be found"
	case !r.stillWanted(op):
		return "the resource is no longer needed, so the request is not resent to determine its result"
	case age(op) > clientTokenLifetime:
		return "its idempotency token has expired"
	case !fullyStored(op):
		return "the original request is not fully stored, so it cannot be resent to determine its result"
	}
	return ""
}

func (r *resolver) replayCloudControl(ctx context.Context, op state.OpenOperation, req *provider.Request) (createResult, error) {
	req.PhysicalID, req.Token, req.Resent = "", op.ClientToken, true
	out := r.executor.Apply(ctx, step.Replay{Request: req, ProvisionedBy: state.ByCloudControl})
	if provider.HasCode(out.Err, step.TokenConflict) {
		return createResult{unknown: "AWS received the original request, but its result cannot be found"}, nil
	}
	return r.interpretResponse(ctx, op, req, createResult{created: out.Created, proof: ownership.ByToken}, out.Err)
}

// interpretResponse converts Cloud Control's response to a createResult. It returns the argument
// success if err is nil and the resource still exists.
func (r *resolver) interpretResponse(ctx context.Context, op state.OpenOperation, req *provider.Request, success createResult, err error) (createResult, error) {
	failure, failed := errors.AsType[*cloudcontrol.FailedError](err)
	cancellation, cancelled := errors.AsType[*cloudcontrol.CancelledError](err)
	id := success.created.PhysicalID
	switch {
	case stillRunning(err), errors.Is(err, run.ErrNotStarted):
		return createResult{}, err
	case failed:
		return failedCreate(failure, failure.Remnant), nil
	case cancelled:
		return r.findRemnant(ctx, op, req, cancellation.Identifier, "was cancelled"), nil
	case requestExpired(err):
		return createResult{unknown: "Cloud Control no longer has the request", expired: true}, nil
	case err != nil:
		return createResult{unknown: err.Error()}, nil
	case id == "":
		return createResult{unknown: "Cloud Control reported success without an identifier"}, nil
	}
	switch exists, err := r.cloud.CloudControl().Remains(ctx, req, id, op.ClientToken); {
	case run.Cancelled(err):
		return createResult{}, err
	case err != nil:
		return createResult{unknown: err.Error(), created: success.created}, nil
	case !exists:
		return createResult{text: fmt.Sprintf("created %s, which has since been deleted", id)}, nil
	}
	return success, nil
}

// findRemnant checks whether a failed or cancelled create left the resource id behind. The resource
// is reported for deletion only if it has the create's ownership tag. ended is "failed" or "was
// cancelled", for messages.
func (r *resolver) findRemnant(ctx context.Context, op state.OpenOperation, req *provider.Request, id, ended string) createResult {
	none := createResult{text: "its create " + ended + " and left no resource", failed: true}
	if id == "" || r.stack.Inventory.Row(op.LogicalID).Is(staterow.New(op.ResourceType, id, op.Properties)) {
		return none
	}
	switch owner, err := r.cloud.CloudControl().Owner(ctx, req, id); {
	case owner != "" && owner == req.OwnerTag && req.KeepRemnant:
		r.stack.Report.Warn("%s (%s): its create %s, and its DeletionPolicy retains %s: delete or import it", op.LogicalID, op.ResourceType, ended, id)
		return createResult{text: "its create " + ended, failed: true}
	case owner != "" && owner == req.OwnerTag:
		return createResult{text: fmt.Sprintf("its create %s and left %s, which will be deleted", ended, id), failed: true, remnant: id}
	case owner != "", errors.Is(err, provider.ErrNotFound):
		return none
	case err != nil:
		return createResult{unknown: fmt.Sprintf("it %s, and checking for %s failed: %v", ended, id, err)}
	}
	return createResult{unknown: fmt.Sprintf("it %s, but may have created %s", ended, id), created: provider.Created{PhysicalID: id}}
}
