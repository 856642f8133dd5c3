package checkpoint

import (
	"context"
	"errors"
	"time"

	"github.com/org/cdkd-action/engine/internal/model/staterow"
	"github.com/org/cdkd-action/engine/internal/stack/inventory"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/provider"
	"github.com/org/cdkd-action/internal/provider/cfnstack"
	"github.com/org/cdkd-action/internal/provider/cloudcontrol"
	"github.com/org/cdkd-action/internal/provider/customresource"
	"github.com/org/cdkd-action/internal/routine"
)

// Intend records planned creates in the create-token ledger. If it returns an error, none of them
// may be sent to AWS.
func (l *Ledger) Intend(ctx context.Context, intents ...state.Intent) error {
	if len(intents) == 0 {
		return nil
	}
	tickets, err := l.file(ctx).Intend(ctx, intents...)
	l.mu.Lock()
	defer l.mu.Unlock()
	for i, intent := range intents {
		if err == nil {
			if intent.Name != "" {
				// For a resource that is looked up by name, the ticket's Token holds that name, so
				// the request needs a separate idempotency token.
				tickets[i].Token = run.NewToken()
			}
			l.tickets[intent.LogicalID] = tickets[i]
		}
		// Mark the create as not sent yet. That is needed after a failed write of the ledger too,
		// because S3 may have stored the entry anyway.
		if _, known := l.stack.Inventory.Fate(intent.LogicalID); err == nil || !known {
			l.setFate(intent.LogicalID, state.FateNothing)
		}
	}
	return err
}

// Admit sets the idempotency token and ownership tag of a create request. From then on, the create
// is assumed to have been sent. Admit returns false if [Ledger.Intend] has not recorded the create.
func (l *Ledger) Admit(req *provider.Request) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	ticket, ok := l.tickets[req.LogicalID]
	if ok {
		l.issue(req, ticket)
	}
	return ok
}

// IntendUnplanned combines [Ledger.Intend] and [Ledger.Admit] for a create that is not in the plan.
// If an earlier run may have sent the same create, it returns that run's ledger entry.
func (l *Ledger) IntendUnplanned(ctx context.Context, req *provider.Request, intent state.Intent) (earlier *state.Entry, err error) {
	intent.LogicalID, intent.Type, intent.Called, intent.Keep = req.LogicalID, req.Type, l.env.PublicName(req.Name), true
	if entry, open := l.Open(ctx)[req.LogicalID]; open && entry.Answers(intent) {
		earlier = &entry
	}
	tickets, err := l.file(ctx).Intend(ctx, intent)
	if err != nil {
		return nil, err
	}
	l.issue(req, tickets[0])
	return earlier, nil
}

func (l *Ledger) issue(req *provider.Request, ticket state.Ticket) {
	req.Token, req.OwnerTag = ticket.Token, ticket.OwnerTag
	l.setFate(req.LogicalID, state.FateUnknown)
}

func (l *Ledger) setFate(logicalID string, fate state.Fate) {
	l.stack.Inventory.Apply(inventory.CreateEnded{LogicalID: logicalID, Fate: fate})
}

// Sending is called just before a create is sent. It adds the create's properties to its entry in
// the create-token ledger, without waiting for the write.
//
// The entry may list similar resources that existed at planning time, so that they are not mistaken
// for the new resource. Set vacant if they no longer exist, which clears that list.
func (l *Ledger) Sending(ctx context.Context, logicalID, properties string, vacant bool) {
	l.file(ctx).Sending(logicalID, properties, vacant)
}

// SendingTo is like Sending, but also records the places outside the stack that the create writes to, and waits
// for the write.
func (l *Ledger) SendingTo(ctx context.Context, logicalID, properties string, vacant bool, places []string) error {
	return l.file(ctx).SendingTo(ctx, logicalID, properties, vacant, places)
}

// End notes in memory how a create ended, for [Ledger.Settle] to store. It does nothing unless
// [Ledger.Track] was called.
func (l *Ledger) End(logicalID, typ, physicalID string, err error) {
	tracked, _ := l.views()
	if tracked.loaded() == nil {
		return
	}
	fate := state.FateOf(err)
	switch {
	case physicalID != "":
		fate = state.FateOver
		tracked.evidence.Made(typ, physicalID)
	case definiteFailure(err), errors.Is(err, run.ErrNotStarted):
		fate = state.FateNothing
	case err != nil && l.interrupted() && provider.Ambiguous(err), run.Is[*cloudcontrol.OpenError](err):
		fate = state.FateOpen
	}
	l.setFate(logicalID, fate)
}

// Retire saves state and then drops the ledger entry of a create whose resource is now in state, so
// that another create of the logical ID gets a new idempotency token.
func (l *Ledger) Retire(ctx context.Context, logicalID string) error {
	if err := l.stack.State.FlushOrFail(); err != nil {
		return err
	}
	l.mu.Lock()
	delete(l.tickets, logicalID)
	l.mu.Unlock()
	return l.Drop(ctx, logicalID)
}

// definiteFailure reports whether Cloud Control, CloudFormation or a custom resource handler
// confirmed that a create failed. Any resource left by such a create is listed in the rollback
// journal.
func definiteFailure(err error) bool {
	return run.Is[*cloudcontrol.FailedError](err) || run.Is[*cloudcontrol.CancelledError](err) ||
		run.Is[*customresource.FailedError](err) || run.Is[*cfnstack.FailedError](err) || run.Is[*provider.ForeignError](err)
}

// ReplacementUnconfirmed reports whether the deploy being rolled back may have created a
// replacement whose physical ID is unknown. If so, the rollback must not overwrite that create's
// ledger entry, which is needed to find the replacement.
func (l *Ledger) ReplacementUnconfirmed(ctx context.Context, logicalID string) bool {
	if entry, _ := l.Sent(ctx, logicalID); entry.Base == "" || entry.Undo {
		return false
	}
	if !l.Tracking() {
		// The rollback command does not call [Ledger.Track]. It can overwrite a ledger entry only
		// if the create is also in the pending file, because it has already moved all other entries
		// to separate keys (see [Ledger.SetAside]).
		return l.stack.Pending.UnansweredCreates()[logicalID]
	}
	v := l.stack.Inventory
	fate, _ := v.Fate(logicalID)
	unanswered := fate == state.FateUnknown || fate == state.FateOpen
	return (unanswered && v.Row(logicalID) == nil) || (v.HasEarlierCreate(logicalID) && fate != state.FateOver)
}

// Settle writes the outcomes of this run's creates to the create-token ledger. It is called at the
// end of the run.
func (l *Ledger) Settle(ctx context.Context) {
	if l.Tracking() {
		l.warnIf(l.file(ctx).Settle(ctx, l.settlement(l.stack.Succeeded())))
	}
	l.warnIf(l.renewNonce(ctx))
}

// SettleAtEnd calls [Ledger.Settle] with a context that survives the run's cancellation.
func (l *Ledger) SettleAtEnd() {
	ctx, cancel := l.cleanup()
	defer cancel()
	l.Settle(ctx)
}

// SettleAgainst removes the create-token ledger's entries of the creates whose resources are in the
// given state.
func (l *Ledger) SettleAgainst(ctx context.Context, record *state.Record) {
	l.warnIf(l.file(ctx).Settle(ctx, state.Settlement{Record: record}))
}

// settlement returns the saved state and the outcomes of this run's creates, which together
// determine the entries to remove from the create-token ledger. final means that the deploy can no
// longer be rolled back. Until then, the entries of upserts (creates that also succeed on an
// existing resource) are kept, because a rollback needs them as proof that the resources are new.
func (l *Ledger) settlement(final bool) state.Settlement {
	s := l.stack
	end := state.Settlement{Record: s.State.Written()}
	if l.Tracking() {
		end.Fates = s.Inventory.Fates()
		for id := range s.State.unsaved() {
			if end.Fates[id] == state.FateOver { // the ledger entry must stay until the saved state has the resource
				end.Fates[id] = state.FateUnknown
			}
		}
	}
	if !final {
		end.Keep = func(logicalID string, row *state.Resource) bool {
			return staterow.IsUpsert(s.router, row) && !s.Inventory.WasRecreated(logicalID)
		}
	}
	if l.interrupted() {
		end.Sealed = time.Now()
	}
	return end
}

// settleAhead empties the create-token ledger concurrently with the run's last state save, as soon
// as the saved state lists every created resource. It does nothing for a nested stack, whose
// entries are still needed if the parent rolls back. The returned function must be called after the
// last save.
func (l *Ledger) settleAhead(saves <-chan struct{}) (wait func()) {
	tracked, _ := l.views()
	file := tracked.loaded()
	if file == nil || l.stack.Parent != nil {
		return func() {}
	}
	saved := make(chan struct{})
	var wg routine.Group
	wg.Go(func() {
		for !file.Settles(l.settlement(true)) {
			select {
			case <-saves:
			case <-saved:
				return
			}
		}
		ctx, cancel := l.cleanup()
		defer cancel()
		// The error is ignored because [Ledger.Settle] tries again and reports any failure.
		_ = file.SettleAhead(ctx, l.settlement(true))
	})
	return func() {
		close(saved)
		wg.Wait()
	}
}

// renewNonce changes the ledger's nonce, and with it future idempotency tokens, after resources were
// removed from state but left in AWS. A later create with the old token would return one of those
// resources.
//
// The pending file has a copy of the nonce, which must be updated to match. A cancelled run may not
// have time for both writes, so it keeps the old nonce.
func (l *Ledger) renewNonce(ctx context.Context) error {
	ids := l.stack.Inventory.SpentTokens()
	l.stack.Inventory.Apply(inventory.TokensRenewed{})
	if ids == nil || !l.mayExist() || l.interrupted() {
		return nil
	}
	if err := l.file(ctx).Renew(ctx, ids...); err != nil || l.stack.Pending.stored().Empty() {
		return err
	}
	return l.stack.Pending.change(ctx, func(*state.Pending) {})
}
