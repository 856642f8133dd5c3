package checkpoint

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/org/cdkd-action/engine/internal/model/restype"
	"github.com/org/cdkd-action/engine/internal/model/staterow"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/provider"
	"github.com/org/cdkd-action/internal/provider/customresource"
	"github.com/org/cdkd-action/internal/stackname"
)

// writeAheadPauses are the pauses between the attempts of a write that a change has to wait for.
var writeAheadPauses = []time.Duration{time.Second, 2 * time.Second, 4 * time.Second}

// WriteAhead stores deletes and rollback updates in the pending file, in one write, before they are
// sent. Without these entries, a run that is killed before its next save would leave deleted
// resources in state, and the next plan would treat them as unchanged. After a killed rollback, the
// next one cannot tell which were sent, so it can report a refused update as unknown, and plans can
// briefly list the deletion of a resource that was never created.
//
// Nested stacks are skipped because they have their own pending files, and custom resources because
// [Pending.Sending] stores them. A destroy does not need WriteAhead: its lock tells the next run
// that any resource may be deleted (see [state.Destroying]).
//
// After an error, the operations must not be sent. So if the state bucket stays unavailable through
// all of writeAheadPauses, a failed release can stay in place, even after an alarm. A failed write is
// only a warning if the saved state already has what the operations restore.
func (p *Pending) WriteAhead(ctx context.Context, ops ...state.OpenOperation) error {
	var ahead []*Operation
	for _, op := range ops {
		disputed := p.stack.Inventory.Disputed(op.LogicalID, staterow.SubjectOf(op)) != nil
		if op.ResourceType != stackname.NestedType && !restype.IsCustom(op.ResourceType) && !disputed {
			ahead = append(ahead, &Operation{pending: p, entry: p.startedNow(op), written: true})
		}
	}
	if ahead == nil {
		return nil
	}
	enter := func(doc *state.Pending) {
		for _, op := range ahead {
			doc.Enter(op.entry)
		}
	}
	if !slices.ContainsFunc(ahead, p.outdatesSavedState) {
		p.warnIf(p.change(ctx, enter))
	} else if err := p.changeWithRetries(ctx, enter); err != nil {
		return err
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.writtenAhead = append(p.writtenAhead, ahead...)
	return nil
}

// outdatesSavedState reports whether the saved state is wrong once op is sent.
func (p *Pending) outdatesSavedState(op *Operation) bool {
	row := p.stack.State.Written().Row(op.entry.LogicalID)
	if row == nil || row.PhysicalID != op.entry.PhysicalID {
		return false
	}
	return op.entry.ChangeType == state.OpDelete || !value.Equal(row.Properties, op.entry.Properties)
}

// changeWithRetries is [Pending.change] for a write that must precede a request. It outlasts a short outage,
// unless the run is cancelled or another run has taken over the stack.
func (p *Pending) changeWithRetries(ctx context.Context, edit func(*state.Pending)) error {
	err := p.change(ctx, edit)
	for _, pause := range writeAheadPauses {
		if err == nil || run.Is[*state.ConflictError](err) || p.stack.TakenOver() {
			return err
		}
		if provider.Sleep(ctx, p.env.Config.Window.Draining(), pause) != nil {
			break
		}
		err = p.change(ctx, edit)
	}
	if err != nil {
		return &RecordError{fmt.Errorf("the change was not sent, because it could not be recorded first: %w", err)}
	}
	return nil
}

// WriteAheadDeletes stores a pending delete for each logical ID in ids, unless its DeletionPolicy
// is Retain. See [Pending.WriteAhead].
func (p *Pending) WriteAheadDeletes(ctx context.Context, ids []string, rows map[string]*state.Resource) error {
	var ops []state.OpenOperation
	for _, id := range ids {
		if row := rows[id]; row.DeletionPolicy != "Retain" {
			ops = append(ops, DeleteOf(id, row))
		}
	}
	return p.WriteAhead(ctx, ops...)
}

// DeleteOf returns the pending operation that describes the delete of a resource.
func DeleteOf(logicalID string, row *state.Resource) state.OpenOperation {
	return state.OpenOperation{
		LogicalID: logicalID, ResourceType: row.ResourceType, ChangeType: state.OpDelete,
		PhysicalID: row.PhysicalID, ProvisionedBy: cmp.Or(row.ProvisionedBy, state.BySDK),
	}
}

// WriteAhead stores an update in the pending file before it is sent, so that the next run applies
// it again if this run is killed. The run's first call also stores all updates that planned
// returns; later calls then write only if their update differs from the plan. Nothing is written
// once the lock is lost. After an error, the update must not be sent.
func (op *Operation) WriteAhead(ctx context.Context, planned func() []state.OpenOperation) error {
	p := op.pending
	ctx, cancel := p.env.Config.Window.Interruptible(ctx)
	defer cancel()
	if err := p.stack.CheckLock(ctx); err != nil {
		return err
	}
	p.mu.Lock()
	op.written = true
	entry := op.entry
	p.mu.Unlock()
	p.writePlanned(ctx, entry, planned)
	if slices.ContainsFunc(p.stored().Operations, func(stored state.OpenOperation) bool { return sameUpdate(stored, entry) }) {
		return nil
	}
	return p.changeWithRetries(ctx, func(doc *state.Pending) { doc.Enter(entry) })
}

// writePlanned stores the run's first resource update and all other planned updates in the pending
// file, in one write. Later calls do nothing. It skips resources that have an earlier run's pending
// operation, because the earlier run's entry must stay until the new update is actually sent.
func (p *Pending) writePlanned(ctx context.Context, first state.OpenOperation, planned func() []state.OpenOperation) {
	p.planning.Lock()
	defer p.planning.Unlock()
	if p.planned {
		return
	}
	p.planned = true
	entries, others, earlier := []state.OpenOperation{first}, planned(), p.OpenIDs()
	p.mu.Lock()
	for _, op := range others {
		if op = p.startedNow(op); !earlier[op.LogicalID] && op.LogicalID != first.LogicalID {
			entries, p.writtenAhead = append(entries, op), append(p.writtenAhead, &Operation{pending: p, entry: op, written: true})
		}
	}
	p.mu.Unlock()
	// If this write fails, Operation.WriteAhead retries it for each update and reports the error.
	_ = p.change(ctx, func(doc *state.Pending) {
		for _, op := range entries {
			doc.Enter(op)
		}
	})
}

// sameUpdate reports whether stored, an entry in the pending file, was written by this run and
// matches op, the update that is about to be sent.
func sameUpdate(stored, op state.OpenOperation) bool {
	return keyOf(stored) == keyOf(op) && stored.RunID == "" && stored.PhysicalID == op.PhysicalID && stored.Previous != nil &&
		value.Equal(stored.Properties, op.Properties) && value.Equal(stored.Previous.Properties, op.Previous.Properties) &&
		stored.Previous.Overwritten == op.Previous.Overwritten
}

// Sending stores a custom resource request in the pending file before the handler is invoked. If
// the run is killed, the next run uses the entry to find the handler's response, which is the only
// way to learn what the handler did.
func (p *Pending) Sending(ctx context.Context, r *provider.Request, requestType string, sent customresource.Sent) error {
	changeType := strings.ToUpper(requestType)
	p.mu.Lock()
	op := p.running[operationKey{r.LogicalID, changeType}]
	if op == nil {
		// [Pending.Begin] is not called for the Delete request that cleans up after a custom
		// resource's failed Create, so create its Operation here.
		op = &Operation{pending: p, request: r, entry: p.startedNow(state.OpenOperation{
			LogicalID: r.LogicalID, ResourceType: r.Type, ChangeType: changeType, PhysicalID: r.PhysicalID, ProvisionedBy: state.BySDK,
		})}
		p.writtenAhead = append(p.writtenAhead, op)
	}
	op.entry.RequestID, op.entry.ResponseKey, op.entry.AnswerBy = sent.RequestID, sent.ResponseKey, sent.AnswerBy.UnixMilli()
	op.invocations, op.written, p.dirty = append(op.invocations, sent), true, true
	entry := storable(op.entry)
	p.mu.Unlock()
	return p.change(ctx, func(doc *state.Pending) { doc.Enter(entry) })
}

// Undelivered records that a custom resource request never reached its handler, so there is no
// response to delete from S3.
func (p *Pending) Undelivered(sent customresource.Sent) {
	p.undelivered.add(sent.ResponseKey)
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, op := range p.running {
		op.invocations = slices.DeleteFunc(op.invocations, func(other customresource.Sent) bool { return other == sent })
	}
}
