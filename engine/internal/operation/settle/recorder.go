package settle

import (
	"context"
	"slices"

	"github.com/org/cdkd-action/engine/internal/model/staterow"
	"github.com/org/cdkd-action/engine/internal/stack/checkpoint"
	"github.com/org/cdkd-action/engine/internal/stack/cloud"
	"github.com/org/cdkd-action/engine/internal/stack/inventory"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/state"
)

// A recorder saves and reports the outcomes of pending operations.
type recorder struct {
	stack   *checkpoint.Stack
	cloud   *cloud.Client
	pending *state.Pending
}

// record saves the outcomes of pending operations and returns their events for the deployment
// history. The resources in gone are removed from those that await deletion.
//
// The writes are ordered so that an interrupted call can be repeated. Once an operation's result is
// in state, it is not examined again, so the rollback journal and the replaced resources are
// written before state. The pending operations are written next, and the responses of custom
// resource handlers are deleted last.
func (w recorder) record(outcomes []outcome, gone []inventory.Instance) (history []state.Event, _ error) {
	var resolutions []checkpoint.Resolution
	for _, o := range outcomes {
		w.stack.Inventory.Apply(o.inventoryChanges()...)
		resolutions = append(resolutions, o.resolution())
	}
	rollbackDeletes, err := w.writeAhead(outcomes)
	if err != nil {
		return nil, err
	}
	if err := w.saveState(outcomes); err != nil {
		return nil, err
	}
	writes, cancel := w.stack.Run.Env.Config.Window.Cleanup(run.CleanupTimeout)
	defer cancel()
	w.dropTokens(writes, outcomes, rollbackDeletes)
	if err := w.stack.Pending.Resolve(writes, resolutions, gone); err != nil {
		return nil, err
	}
	for _, o := range outcomes {
		if ev, ok := w.report(o); ok {
			history = append(history, ev)
		}
		if o.response != nil && o.closed() {
			w.stack.Pending.Discard(writes, w.cloud.Request(o.op.LogicalID, o.op.ResourceType), *o.response)
		}
	}
	for _, in := range inventory.DeposedIn(w.pending) {
		if in.Void && !slices.ContainsFunc(gone, in.Same) {
			w.stack.Report.Warn("%s (%s) %s: pending deletion skipped because the stack's state has since been removed or exported; delete it manually unless it is in use, then run: %s",
				in.LogicalID, in.Row.ResourceType, in.PhysicalID, run.DiscardCommand(w.stack.Target.Name, in.LogicalID))
		}
	}
	return history, nil
}

// writeAhead saves the rollback journal and the list of replaced resources, which must both be
// written before state. It returns the outcomes of the deletes that were part of a rollback.
func (w recorder) writeAhead(outcomes []outcome) (rollbackDeletes []outcome, _ error) {
	ctx, cancel := w.stack.Run.Env.Config.Window.Cleanup(run.CleanupTimeout)
	defer cancel()
	rollbackDeletes, err := w.amendJournal(ctx, outcomes)
	if err != nil && w.stack.Cause() == checkpoint.Rollback {
		// A rollback must stop if the outcomes could not be added to its journal. If it continued,
		// it would not undo those operations, but would delete resources that their results depend
		// on.
		return nil, err
	} else if err != nil {
		w.stack.Report.Warn("%v", err)
	}
	var replaced []inventory.Instance
	for _, o := range outcomes {
		if o.edit != nil && o.deposed != nil {
			replaced = append(replaced, *o.deposed)
		}
	}
	if replaced == nil {
		return rollbackDeletes, nil
	}
	return rollbackDeletes, w.stack.Pending.Depose(ctx, replaced...)
}

func (w recorder) saveState(outcomes []outcome) error {
	edited := false
	for _, o := range outcomes {
		if o.edit != nil {
			w.stack.Commit(o.edit()...)
			edited = true
		}
	}
	if !edited {
		return nil
	}
	return w.stack.State.Flush()
}

// dropTokens removes the finished creates from the create-token ledger.
func (w recorder) dropTokens(ctx context.Context, outcomes, rollbackDeletes []outcome) {
	if !w.stack.Presence().Ledger {
		return
	}
	var finished []string
	for _, o := range outcomes {
		if (o.op.ChangeType == state.OpCreate && (o.completed != nil || (o.noEffect && o.closed()))) || w.deletedResultOfToken(ctx, o) {
			finished = append(finished, o.op.LogicalID)
		}
	}
	for _, o := range rollbackDeletes {
		if w.tokenSpent(ctx, o) {
			finished = append(finished, o.op.LogicalID)
		}
	}
	if finished == nil {
		return
	}
	if err := w.stack.Ledger.Drop(ctx, finished...); err != nil {
		w.stack.Report.Warn("%v", err)
	}
}

// deletedResultOfToken reports whether o is a completed Cloud Control delete, by any command, of a
// resource whose create is still in the create-token ledger. It matches the deleted resource to the
// create by ownership tag. That create's idempotency token must not be sent again.
func (w recorder) deletedResultOfToken(ctx context.Context, o outcome) bool {
	if o.op.ChangeType != state.OpDelete || o.completed == nil || o.op.ProvisionedBy != state.ByCloudControl {
		return false
	}
	_, tag := w.stack.Ledger.Sent(ctx, o.op.LogicalID)
	return tag != "" && tag == o.completed.Previous.OwnerTag
}

// tokenSpent reports whether a rollback deleted a resource but was killed before it removed the
// resource's create from the create-token ledger. If that create's idempotency token were sent
// again, Cloud Control would reject it or return the deleted resource.
func (w recorder) tokenSpent(ctx context.Context, o outcome) bool {
	if !o.closed() || o.mayRemain || o.op.ProvisionedBy != state.ByCloudControl {
		return false
	}
	entry, _ := w.stack.Ledger.Sent(ctx, o.op.LogicalID)
	return !entry.Undo && entry.FirstSentAt <= o.op.StartedAt && (o.deleted != nil || !w.stack.Inventory.AccountsFor(staterow.SubjectOf(o.op)))
}

// report logs an outcome and returns its event for the deployment history, if it has one.
func (w recorder) report(o outcome) (state.Event, bool) {
	op, report := o.op, w.stack.Report
	switch {
	case o.unresolved != nil:
		report.Warn("%v; %s", o.unresolved, o.unresolved.Remedy())
		// A malformed entry has no details to add to the result.
		if op.Malformed == "" {
			report.AddPending(checkpoint.PendingResult(w.stack.Target.Name, op))
		}
		return state.Event{}, false
	case o.stage != "" && o.text == "":
		return state.Event{}, false
	case o.warn:
		report.Warn("%s (%s): %s", op.LogicalID, op.ResourceType, o.text)
	default:
		report.Observe(run.Event{Kind: run.Notice, LogicalID: op.LogicalID, Type: op.ResourceType, PhysicalID: op.PhysicalID, Text: "reconciled: " + o.text})
	}
	ev := state.Event{
		EventType: state.ResourceSucceeded, Operation: op.ChangeType, LogicalID: op.LogicalID,
		ResourceType: op.ResourceType, PhysicalID: o.physicalID(), ProvisionedBy: op.ProvisionedBy,
	}
	if o.failed {
		ev.EventType, ev.Error = state.ResourceFailed, &state.EventError{Name: "Settled", Message: w.stack.Run.Env.Mask(o.text)}
	}
	return ev, true
}
