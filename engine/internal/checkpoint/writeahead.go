package checkpoint

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/internal/restype"
	"github.com/org/cdkd-action/engine/internal/run"
	"github.com/org/cdkd-action/engine/internal/staterow"
	"github.com/org/cdkd-action/engine/provider"
	"github.com/org/cdkd-action/engine/provider/customresource"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
)

// WriteAhead stores, in one write, the deletes and reverts that a phase is about to
// send. Without it, a kill before the next save would leave state that lists
// deleted resources, and a plan would find nothing to do.
//
// Nested stacks write their own entries, and custom resources are stored by
// Sending. A destroy needs no entries, because its lock says state.Destroying.
func (p *Pending) WriteAhead(ctx context.Context, ops ...state.OpenOperation) {
	var ahead []*Operation
	for _, op := range ops {
		disputed := p.stack.Inventory.Disputed(op.LogicalID, staterow.SubjectOf(op)) != nil
		if op.ResourceType != restype.NestedStack && !restype.IsCustom(op.ResourceType) && !disputed {
			ahead = append(ahead, &Operation{pending: p, entry: p.startedNow(op), written: true})
		}
	}
	if ahead == nil {
		return
	}
	p.mu.Lock()
	p.closing = append(p.closing, ahead...)
	p.mu.Unlock()
	err := p.change(ctx, func(doc *state.Pending) {
		for _, op := range ahead {
			doc.Enter(op.entry)
		}
	})
	if err != nil {
		p.report.Warn("%v; if this run is killed, state may still list deleted resources", err)
	}
}

// WriteAheadDeletes is WriteAhead for the deletes of rows that are not retained.
func (p *Pending) WriteAheadDeletes(ctx context.Context, ids []string, rows map[string]*state.Resource) {
	var ops []state.OpenOperation
	for _, id := range ids {
		if row := rows[id]; row.DeletionPolicy != "Retain" {
			ops = append(ops, DeleteOf(id, row))
		}
	}
	p.WriteAhead(ctx, ops...)
}

// DeleteOf returns the entry for the delete of a row.
func DeleteOf(logicalID string, row *state.Resource) state.OpenOperation {
	return state.OpenOperation{
		LogicalID: logicalID, ResourceType: row.ResourceType, ChangeType: state.OpDelete,
		PhysicalID: row.PhysicalID, ProvisionedBy: cmp.Or(row.ProvisionedBy, state.BySDK),
	}
}

// WriteAhead stores an update, so that it is applied again after a kill. The first update
// also stores the planned ones, which then need no write unless they turn out to differ.
// It does nothing once the lock is lost, and a failure is only a warning.
func (op *Operation) WriteAhead(ctx context.Context, planned func() []state.OpenOperation) {
	p := op.pending
	ctx, cancel := p.env.Config.Window.Interruptible(ctx)
	defer cancel()
	if p.stack.CheckLock(ctx) != nil {
		return
	}
	p.mu.Lock()
	op.written = true
	entry := op.entry
	p.mu.Unlock()
	p.writePlanned(ctx, entry, planned)
	if slices.ContainsFunc(p.stored().Operations, func(stored state.OpenOperation) bool { return sameUpdate(stored, entry) }) {
		return
	}
	if err := p.change(ctx, func(doc *state.Pending) { doc.Enter(entry) }); err != nil && !run.Cancelled(err) {
		p.report.Warn("%v; if this run is killed, the next run will not detect the update of %s", err, entry.LogicalID)
	}
}

// writePlanned stores the first update and the planned ones. An earlier run's operation
// stays until the update that supersedes it is sent.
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
			entries, p.closing = append(entries, op), append(p.closing, &Operation{pending: p, entry: op, written: true})
		}
	}
	p.mu.Unlock()
	_ = p.change(ctx, func(doc *state.Pending) { // each update tries again and reports a failure
		for _, op := range entries {
			doc.Enter(op)
		}
	})
}

// sameUpdate reports whether this run has already stored an update as it is about to be sent.
func sameUpdate(stored, op state.OpenOperation) bool {
	return keyOf(stored) == keyOf(op) && stored.RunID == "" && stored.PhysicalID == op.PhysicalID && stored.Previous != nil &&
		value.Equal(stored.Properties, op.Properties) && value.Equal(stored.Previous.Properties, op.Previous.Properties) &&
		stored.Previous.Overwritten == op.Previous.Overwritten
}

// Sending stores a request before a custom resource's handler is invoked. From
// then on, only the response can show what the handler did.
func (p *Pending) Sending(ctx context.Context, r *provider.Request, requestType string, sent customresource.Sent) error {
	changeType := strings.ToUpper(requestType)
	p.mu.Lock()
	op := p.running[operationKey{r.LogicalID, changeType}]
	if op == nil { // the Delete that follows a failed Create
		op = &Operation{pending: p, request: r, entry: p.startedNow(state.OpenOperation{
			LogicalID: r.LogicalID, ResourceType: r.Type, ChangeType: changeType, PhysicalID: r.PhysicalID, ProvisionedBy: state.BySDK,
		})}
		p.closing = append(p.closing, op)
	}
	op.entry.RequestID, op.entry.ResponseKey, op.entry.AnswerBy = sent.RequestID, sent.ResponseKey, sent.AnswerBy.UnixMilli()
	op.invocations, op.written, p.dirty = append(op.invocations, sent), true, true
	entry := storable(op.entry)
	p.mu.Unlock()
	return p.change(ctx, func(doc *state.Pending) { doc.Enter(entry) })
}

// Undelivered records that a request reached no handler, so it has no response to discard.
func (p *Pending) Undelivered(sent customresource.Sent) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, op := range p.running {
		op.invocations = slices.DeleteFunc(op.invocations, func(other customresource.Sent) bool { return other == sent })
	}
}
