package settle

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/org/cdkd-action/engine/internal/model/staterow"
	"github.com/org/cdkd-action/engine/internal/operation/repair"
	"github.com/org/cdkd-action/engine/internal/operation/step"
	"github.com/org/cdkd-action/engine/internal/stack/app"
	"github.com/org/cdkd-action/engine/internal/stack/checkpoint"
	"github.com/org/cdkd-action/engine/internal/stack/cloud"
	"github.com/org/cdkd-action/engine/internal/stack/ownership"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/amount"
)

// A Mode says what to do about operations that are still in progress.
type Mode int

// The modes of Settle.
const (
	// Resume waits for the operations to finish.
	Resume Mode = iota
	// Cancel cancels running creates and resends none. It is used when the stack is being
	// destroyed.
	Cancel
	// Inspect checks each operation once. It does not wait, resend a request or invoke a custom
	// resource's handler.
	Inspect
)

// ErrPending reports a pending operation whose outcome cannot be determined in [Inspect] mode.
var ErrPending = errors.New("deploy to reconcile it")

// A Settler determines and saves the outcomes of the operations that earlier runs left unfinished
// in one stack.
type Settler struct {
	Unconfirmed *Unconfirmed

	stack    *checkpoint.Stack
	repairer *repair.Repairer

	etagBefore *state.ETag
	history    []state.Event // events buffered until EmitHistory
}

// New returns a Settler for the stack that repairer works on.
func New(repairer *repair.Repairer) *Settler {
	stack := repairer.Stack()
	return &Settler{
		Unconfirmed: &Unconfirmed{stack: stack, prover: repairer.Prover(), repairer: repairer},
		stack:       stack,
		repairer:    repairer,
	}
}

// Repairer returns the stack's [repair.Repairer], which handles a step's effects on other
// resources.
func (s *Settler) Repairer() *repair.Repairer { return s.repairer }

// Executor returns the stack's [step.Executor], which changes resources.
func (s *Settler) Executor() *step.Executor { return s.repairer.Executor() }

// Prover returns the stack's [ownership.Prover], which checks who owns a resource.
func (s *Settler) Prover() *ownership.Prover { return s.repairer.Prover() }

// Cloud returns the stack's client.
func (s *Settler) Cloud() *cloud.Client { return s.repairer.Cloud() }

// Stack returns the stack whose pending operations s handles.
func (s *Settler) Stack() *checkpoint.Stack { return s.stack }

// ETagBefore returns the ETag that the state file had before [Settler.Settle] saved the outcomes of
// pending operations, or nil if nothing was pending.
func (s *Settler) ETagBefore() *state.ETag { return s.etagBefore }

// Settle determines the outcomes of the locked stack's pending operations and saves them. r is the
// stack's state as it was read, and the result is r brought up to date. Settle sends no request if
// nothing is pending.
func (s *Settler) Settle(ctx context.Context, r checkpoint.Reading, mode Mode) (checkpoint.Reading, error) {
	if !r.Presence.Pending && (mode == Inspect || leftInProgress(r.Record, nil) == nil) {
		return r, nil
	}
	r, err := s.confirm(ctx, r, mode)
	if err != nil {
		return r, err
	}
	pending, err := s.stack.Pending.Load(ctx)
	if err != nil {
		return r, err
	}
	target := s.stack.Target
	record := cmp.Or(r.Record, state.NewRecord(target.Name, target.Region))
	if err := s.Cloud().UseRecord(ctx, record); err != nil {
		return r, err
	}
	if mode != Inspect {
		if err := s.stack.Run.Store.CheckResponseKey(ctx, staterow.Encrypted(record)); err != nil {
			return r, err
		}
	}
	s.Prover().SetDesired(app.Removal(target, record))
	s.etagBefore = new(r.ETag)
	s.stack.State.Open(ctx, r.ETag, r.Record)
	defer s.stack.State.Close()
	if err := s.settleAll(ctx, pending, mode); err != nil {
		return r, err
	}

	r.ETag, r.Presence.Ledger = s.stack.State.ETag(), s.stack.Presence().Ledger || s.stack.Ledger.Nonce(ctx) != ""
	if settled := s.stack.Inventory.Record(); r.Record != nil || len(settled.Resources) > 0 {
		settled.LastModified = s.stack.State.Written().LastModified
		r.Record = settled
	}
	s.stack.SetReading(r)
	return r, nil
}

// confirm checks that the state in r is still current, and that the stack registry does not assign
// the stack's name to another state prefix. It claims the name if no prefix uses it.
func (s *Settler) confirm(ctx context.Context, r checkpoint.Reading, mode Mode) (checkpoint.Reading, error) {
	registry := s.stack.Registry
	if mode == Inspect { // commands that use Inspect read state after taking the lock, so r is current
		s.stack.SetReading(r)
		return r, registry.CheckOrClaimUncached(ctx)
	}
	r, err := s.stack.Confirm(ctx, r)
	if err != nil {
		return r, err
	}
	registry.Reset()
	if r.Record == nil && mode == Resume {
		return r, registry.Claim(ctx)
	}
	return r, registry.CheckOrClaim(ctx)
}

// settleAll determines and saves the outcomes of all pending operations. If it fails for some
// operations, it still saves the outcomes of the others.
func (s *Settler) settleAll(ctx context.Context, pending *state.Pending, mode Mode) error {
	if n := len(pending.Operations); n > 0 {
		when := ""
		if pending.SealedAt > 0 {
			when = ", cancelled at " + time.UnixMilli(pending.SealedAt).UTC().Format(time.RFC3339)
		}
		s.stack.Report.Notice("reconciling %s left pending by %s%s", amount.Of(n, "operation"), pending.By(), when)
	}
	r := newResolver(s.repairer, pending, mode)
	if err := r.dropRecreated(ctx); err != nil {
		return err
	}
	outcomes, failure := r.resolveAll(ctx)
	outcomes = r.withoutRolledBackCreates(outcomes)
	gone := append(r.cancelAttachmentDeletes(outcomes), r.deletedVoidInstances(ctx)...)
	history, err := recorder{s.stack, s.Cloud(), pending}.record(outcomes, gone)
	s.history = append(s.history, history...)
	return cmp.Or(err, failure)
}

// Reload reads the stack's state again, for use when another run changed it after r was read and
// before the lock was taken. It also determines the outcomes of any operations that the other run
// left pending.
func (s *Settler) Reload(ctx context.Context, r checkpoint.Reading, mode Mode) (checkpoint.Reading, error) {
	r, err := s.stack.Reread(ctx, r)
	if err != nil || s.stack.Pending.Loaded() {
		return r, err
	}
	// Discard the in-memory view of the create-token ledger, because it is based on the outdated
	// state.
	s.stack.Ledger.Untrack()
	return s.Settle(ctx, r, mode)
}

// EmitHistory adds the outcomes of the pending operations to the deployment history. Call it once
// this run's history has been started.
func (s *Settler) EmitHistory() {
	for _, ev := range s.history {
		s.stack.Report.Emit(ev)
	}
	s.history = nil
}
