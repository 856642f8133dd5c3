package checkpoint

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/state"
)

// OrphanLock holds the lock options of the commands that remove entries from state.
var OrphanLock = state.LockOptions{Operation: "orphan", FailFast: true}

// Orphan deletes a stack's state and registry entry, and leaves its resources in AWS. Cancellation
// does not interrupt it.
func (s *Stack) Orphan(etag state.ETag, force bool) error {
	ctx, cancel := s.Run.Env.Config.Window.Cleanup(saveTimeout)
	defer cancel()
	store, place := s.Run.Store, s.Objects
	if !force && place.Region != "" { // a deploy may have started since the state was read
		if err := s.Lock.Take(ctx, OrphanLock); err != nil {
			return err
		}
		defer s.Release()
		// A deploy that has already finished may have changed the state since it was read.
		if err := place.Confirm(ctx, etag); err != nil {
			return err
		}
	} else if _, _, err := place.ForceUnlock(ctx); err != nil {
		return err
	}
	s.Pending.deleteBeforeForgetting(ctx)
	if err := place.Forget(ctx, etag); err != nil {
		return err
	}
	regions := []string{place.Region}
	// State in the old layout has no region in its S3 key, so it may belong to any region.
	if place.Region == "" {
		var err error
		if regions, err = store.Regions(ctx, place.Name); err != nil {
			return err
		}
	}
	for _, region := range regions {
		unregisterStack(ctx, s.Run.Env, store, store.Stack(place.Name, region))
	}
	s.LogCommand()
	if place.Top() == place.Name && place.Region != "" {
		return place.RemoveHandover(ctx)
	}
	return nil
}

// unregisterStack removes the exports and registry entry of a stack whose resources are no
// longer managed.
func unregisterStack(ctx context.Context, env *run.Env, store *state.Store, place *state.Stack) {
	if err := store.Exports(place.Region).Update(ctx, place.Name, nil); err != nil {
		env.WarnStack(place, err.Error())
	}
	if err := place.HandOver(ctx, place.Registry()); err != nil {
		env.WarnStack(place, err.Error())
	}
}

// RenewTokens prevents later creates from reusing the idempotency tokens of resources that were
// removed from state but remain in AWS.
func (s *Stack) RenewTokens(ctx context.Context, record *state.Record, ids []string) {
	env, place := s.Run.Env, s.Objects
	present, err := place.Presence(ctx)
	before, after := "", ""
	if err == nil && present.Ledger {
		ledger := place.OpenLedger(ctx, true, record)
		defer ledger.End(ctx)
		before = ledger.Nonce()
		err = ledger.Renew(ctx, ids...)
		after = ledger.Nonce()
	}
	if err == nil && present.Pending {
		err = dropOrphanedEntries(ctx, env, place, ids, before, after)
	}
	if err != nil {
		env.WarnStack(place, err.Error())
	}
}

// dropOrphanedEntries removes the orphaned resources in ids from the pending file. It also changes
// the file's copy of the ledger nonce from before to after, which keeps the other entries valid.
func dropOrphanedEntries(ctx context.Context, env *run.Env, place *state.Stack, ids []string, before, after string) error {
	file, err := place.OpenPending(ctx, true)
	if err != nil {
		return err
	}
	defer file.End(ctx)
	for _, l := range file.Current().Leftovers {
		if Selects(ids, l.LogicalID) {
			env.WarnStack(place, fmt.Sprintf("%s (%s): its instance %s, which was pending deletion, is also removed from state and remains in AWS", l.LogicalID, l.ResourceType, l.PhysicalID))
		}
	}
	return file.Change(ctx, func(p *state.Pending) {
		dropPendingEntries(p, ids)
		if before != "" && p.LedgerNonce == before {
			p.LedgerNonce = after
		}
	})
}

// DiscardPending locks the stack and drops the pending operations of the logical IDs in ids. If
// unreadable is set, it deletes the whole pending file instead.
func (s *Stack) DiscardPending(ctx context.Context, ids []string, unreadable bool) (err error) {
	if err := s.Lock.Take(ctx, OrphanLock); err != nil {
		return err
	}
	defer s.Release()
	if err := s.Run.Env.CheckStack(ctx, s.Objects); err != nil {
		return err
	}
	ctx, cancel := s.Run.Env.Config.Window.Cleanup(saveTimeout)
	defer cancel()
	if unreadable {
		err = s.Objects.RemovePending(ctx)
	} else {
		err = discardEntries(ctx, s.Objects, ids)
	}
	if err == nil {
		s.LogCommand(ids...)
	}
	return err
}

// discardEntries removes the resources in ids from the pending file and the create-token ledger, so
// that a later deploy does not resume their creates.
func discardEntries(ctx context.Context, place *state.Stack, ids []string) error {
	file, err := place.OpenPending(ctx, true)
	if err != nil {
		return err
	}
	defer file.End(ctx)
	var creates []string
	for _, op := range file.Current().Operations {
		if Selects(ids, op.LogicalID) && op.ChangeType == state.OpCreate && op.Stage != state.StageSettling {
			creates = append(creates, op.LogicalID)
		}
	}
	sent, err := ReadUnconfirmed(ctx, place)
	if err != nil {
		return err
	}
	for id := range sent {
		if Selects(ids, id) {
			creates = run.AppendUnique(creates, id)
		}
	}
	err = file.Change(ctx, func(p *state.Pending) { dropPendingEntries(p, ids) })
	if err != nil || creates == nil {
		return err
	}
	present, err := place.Presence(ctx)
	if err != nil || !present.Ledger {
		return err
	}
	record, _, err := place.Read(ctx)
	if err != nil {
		return err
	}
	return dropLedgerEntries(ctx, place, record, creates)
}

// ReadUnconfirmed returns the creates in the create-token ledger whose resources are not in state.
func ReadUnconfirmed(ctx context.Context, place *state.Stack) (map[string]state.Entry, error) {
	record, _, err := place.Read(ctx)
	if err != nil {
		return nil, err
	}
	return UnconfirmedIn(ctx, place, record)
}

// UnconfirmedIn is like [ReadUnconfirmed], but uses the given state instead of reading it.
func UnconfirmedIn(ctx context.Context, place *state.Stack, record *state.Record) (map[string]state.Entry, error) {
	present, err := place.Presence(ctx)
	if err != nil || !present.Ledger {
		return nil, err
	}
	open := maps.Clone(place.OpenLedger(ctx, true, record).Open())
	maps.DeleteFunc(open, func(id string, e state.Entry) bool {
		row := record.Row(id)
		return row != nil && row.ResourceType == e.Type()
	})
	return open, nil
}

// Selects reports whether the IDs given to `state orphan --pending` include a resource.
func Selects(ids []string, logicalID string) bool {
	return slices.Contains(ids, run.AllPending) || slices.Contains(ids, logicalID)
}

func dropLedgerEntries(ctx context.Context, place *state.Stack, record *state.Record, ids []string) error {
	ledger := place.OpenLedger(ctx, true, record)
	defer ledger.End(ctx)
	return ledger.Drop(ctx, ids...)
}

func dropPendingEntries(p *state.Pending, ids []string) {
	p.Operations = slices.DeleteFunc(p.Operations, func(op state.OpenOperation) bool { return Selects(ids, op.LogicalID) })
	p.Leftovers = slices.DeleteFunc(p.Leftovers, func(l state.Leftover) bool { return Selects(ids, l.LogicalID) })
}
