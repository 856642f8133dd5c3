package converge

import (
	"context"
	"fmt"
	"iter"
	"sync"
	"time"

	"github.com/org/cdkd-action/engine/internal/model/restype"
	"github.com/org/cdkd-action/engine/internal/model/staterow"
	"github.com/org/cdkd-action/engine/internal/operation/repair"
	"github.com/org/cdkd-action/engine/internal/operation/step"
	"github.com/org/cdkd-action/engine/internal/stack/checkpoint"
	"github.com/org/cdkd-action/engine/internal/stack/ownership"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/advice"
	"github.com/org/cdkd-action/internal/stackname"
)

// Remnants deletes the resources that failed creates left behind. They are listed only in the
// rollback journal, not in state.
//
// For a custom resource, only the handler knows what a failed Create left. As in CloudFormation, it
// is sent a Delete request. That happens before the next Create, or before the handler or anything
// that it needs is deleted. No Delete is sent after a later Create has succeeded, because many
// handlers delete by properties and would delete the new resource.
//
// A resource left by a failed Cloud Control create is also deleted before the next create, because
// the two would conflict.
type Remnants struct {
	stack    *checkpoint.Stack
	prover   *ownership.Prover
	repairer *repair.Repairer
	attempts *remnantAttempts

	// undeleted holds, by logical ID, the properties of custom resources whose Delete request
	// failed, so that their handler functions are kept for a retry. It does not change during a
	// batch of removals.
	undeleted map[string]*value.Object
}

// remnantAttempts records which resources left by failed creates this run has tried to delete, and
// whether it succeeded. A top-level stack shares it with its nested stacks.
type remnantAttempts struct {
	mu       sync.Mutex
	resolved map[staterow.Ref]bool
}

// SettleJournal clears the rollback journal after a successful deploy or before a destroy. It first
// deletes the resources left by failed creates. Any that cannot be deleted stay in the journal, and
// the run counts as only partly successful.
//
// If a rollback is destroying this nested stack, the completed operations stay too, because they
// prove that the failed deploy created the nested stack.
func (l *Loop) SettleJournal(ctx context.Context) {
	journal, err := l.stack.Objects.ReadJournal(ctx)
	if err != nil {
		l.report.Unaddressed("", "", "", fmt.Sprintf("the rollback journal of earlier failures was kept: %v", err), "inspect the rollback journal, then delete it")
		return
	}
	if journal == nil {
		return
	}
	var kept []*state.Segment
	for _, segment := range journal.Segments {
		var failed []*state.Operation
		for _, op := range segment.Failed {
			if l.remnants.LeftBy(op) && !l.remnants.deleteOnce(ctx, segment, op) {
				failed = append(failed, op)
			}
		}
		segment.Failed = failed
		if l.stack.Cause() == checkpoint.Rollback {
			kept = append(kept, segment)
		} else if failed != nil {
			segment.Operations, segment.PreviousOutputs = nil, nil
			kept = append(kept, segment)
		}
	}
	journal.Segments = kept
	if err := l.stack.Journal.Write(journal); err != nil {
		l.report.Warn("%v", err)
	}
}

// LeftBy reports whether a failed operation left a resource that is not in state.
func (r *Remnants) LeftBy(op *state.Operation) bool {
	if op.ChangeType != state.OpCreate || op.PhysicalID == "" || plan.Keeps(op.DeletionPolicy) {
		return false
	}
	if row := r.stack.Inventory.Row(op.LogicalID); restype.IsCustom(op.ResourceType) && row != nil && row.ResourceType == op.ResourceType {
		// A later Create of this custom resource has succeeded. Its handler was already sent the
		// Delete request for the failed Create, before that later Create.
		return false
	}
	return !r.stack.Inventory.InUse(op.LogicalID, RemnantRow(op))
}

// RemnantRow returns a state entry that describes the resource left by a failed create.
func RemnantRow(op *state.Operation) *state.Resource {
	return &state.Resource{PhysicalID: op.PhysicalID, ResourceType: op.ResourceType, Properties: op.Properties, ProvisionedBy: op.ProvisionedBy, DeletionPolicy: op.DeletionPolicy}
}

// all reads the rollback journal and yields the failed creates that left a resource outside state.
func (r *Remnants) all(ctx context.Context) iter.Seq2[*state.Segment, *state.Operation] {
	return func(yield func(*state.Segment, *state.Operation) bool) {
		if !r.stack.Presence().Journal {
			return
		}
		journal, err := r.stack.Objects.ReadJournal(ctx)
		if err != nil || journal == nil {
			return // SettleJournal reports the error
		}
		for _, segment := range journal.Segments {
			for _, op := range segment.Failed {
				if r.LeftBy(op) && !yield(segment, op) {
					return
				}
			}
		}
	}
}

// deleteCustom sends a Delete request for each failed create of a custom resource. It runs before
// removed resources are deleted, because those may include the handlers.
func (r *Remnants) deleteCustom(ctx context.Context) {
	for segment, op := range r.all(ctx) {
		if restype.IsCustom(op.ResourceType) {
			r.deleteOnce(ctx, segment, op)
		}
	}
}

// deleteOnce deletes the resource that a failed create left, and reports whether the operation can
// leave the journal. A run tries each resource once, however many journal segments list it.
func (r *Remnants) deleteOnce(ctx context.Context, segment *state.Segment, op *state.Operation) bool {
	// A custom resource's handler may identify the resource to delete by its properties instead of
	// its physical ID, so the key includes both.
	key := staterow.Ref{Stack: r.stack.Target.Name, LogicalID: op.LogicalID, PhysicalID: op.PhysicalID + value.JSON(op.Properties)}
	r.attempts.mu.Lock()
	resolved, tried := r.attempts.resolved[key]
	r.attempts.mu.Unlock()
	if tried {
		return resolved
	}
	err := r.deleteIfOwned(ctx, op, state.RunBegan(segment.RunID))
	if err != nil {
		remedy := "delete it manually, or deploy again"
		if restype.IsCustom(op.ResourceType) {
			r.undeleted[op.LogicalID], remedy = op.Properties, r.HandlerRemedy(op.LogicalID)
		}
		r.stack.Report.Unaddressed(op.LogicalID, op.ResourceType, op.PhysicalID, "left by an earlier failed create and could not be deleted: "+err.Error(), remedy)
	}
	r.attempts.mu.Lock()
	defer r.attempts.mu.Unlock()
	r.attempts.resolved[key] = err == nil
	return err == nil
}

func (r *Remnants) deleteIfOwned(ctx context.Context, op *state.Operation, runStart time.Time) error {
	if err := r.stack.Registry.CheckOrClaimUncached(ctx); err != nil {
		return err
	}
	if owner, err := r.prover.Claims.AdoptedBy(ctx, op); err != nil {
		return err
	} else if owner != "" {
		r.stack.Report.Unaddressed(op.LogicalID, op.ResourceType, op.PhysicalID, "left by an earlier failed create and not deleted: it is in the state of stack "+owner,
			"delete it manually unless that stack now owns it; it is no longer in the rollback journal")
		return nil
	}
	row := RemnantRow(op)
	if doubt, err := r.prover.Doubt(ctx, op.LogicalID, row, runStart); err != nil {
		return err
	} else if doubt != "" {
		r.stack.Report.Unaddressed(op.LogicalID, op.ResourceType, op.PhysicalID, "returned by an earlier failed create and not deleted: "+doubt,
			"check its owner and delete it manually if it is not needed; it is no longer in the rollback journal")
		return nil
	}
	verdict := step.DecideFailedCreate(r.stack, op.LogicalID, row)
	return r.repairer.Apply(ctx, step.Delete{Cause: step.Deploy, Instance: step.Untracked, LogicalID: op.LogicalID, Row: row, Verdict: verdict}).Failure()
}

// RollBack deletes the resource that an earlier run's failed create left, unless another stack has
// adopted it.
func (r *Remnants) RollBack(ctx context.Context, op *state.Operation) error {
	if owner, err := r.prover.Claims.AdoptedBy(ctx, op); err != nil {
		return err
	} else if owner != "" {
		return &run.SkipError{Reason: "not deleted: it is in the state of stack " + owner}
	}
	return r.repairer.DeleteFailedCreate(ctx, op)
}

// deleteBeforeCreate deletes any resources left by earlier failed creates of the logical ID that is
// about to be created. A failed delete is only a warning; an error means that the run was
// cancelled.
func (r *Remnants) deleteBeforeCreate(ctx context.Context, def step.Definition) error {
	c, custom := def.Change, restype.IsCustom(def.Change.Type)
	if (custom && r.stack.Inventory.Row(c.LogicalID) != nil) || (!custom && def.Decision.Route.ProvisionedBy != state.ByCloudControl) {
		return nil
	}
	for _, op := range r.all(ctx) {
		if op.LogicalID != c.LogicalID || op.ResourceType != c.Type || !staterow.IsPartialCreate(op) {
			continue
		}
		switch err := r.RollBack(ctx, op); {
		case run.Cancelled(err):
			return err
		case err != nil:
			r.stack.Report.Warn("%s (%s): creating a new resource, although cleanup of an earlier failed create failed: %v; check whether %s still exists",
				c.LogicalID, c.Type, err, op.PhysicalID)
		default:
			r.stack.Report.Observe(run.Event{Kind: run.Notice, LogicalID: c.LogicalID, Type: c.Type, PhysicalID: op.PhysicalID,
				Text: "cleaned up an earlier failed create: " + op.PhysicalID})
		}
	}
	return nil
}

// failedCreateNeeding returns the logical ID of a custom resource whose failed create still awaits
// a Delete request, if its handler is or uses the given resource. Otherwise it returns "". The
// handler must be kept, because a Delete request to a missing handler counts as a success.
func (r *Remnants) failedCreateNeeding(logicalID string) string {
	for _, id := range run.SortedKeys(r.undeleted) {
		if r.stack.Inventory.Serves(r.prover.Cloud.Router(), logicalID, r.undeleted[id]) {
			return id
		}
	}
	return ""
}

// HandlerRemedy returns advice for a custom resource whose handler does not clean up its failed
// create.
func (r *Remnants) HandlerRemedy(logicalID string) string {
	target := r.stack.Target
	name := target.Name
	if r.stack.Cause() == checkpoint.Rollback {
		// The failed deploy is also in the top-level stack's journal, so the suggested command must
		// name the top-level stack.
		name = r.stack.Top().Target.Name
		logicalID = stackname.ToSlash(stackname.Relative(stackname.Child(target.Name, logicalID), name))
	}
	return fmt.Sprintf("fix its handler, which will be invoked again; or clean up manually and discard the failed operation: `%s`",
		advice.Command("rollback", name, "--stack-region", target.Region, "--drop-failed", logicalID))
}
