package checkpoint

import (
	"context"
	"errors"
	"slices"

	"github.com/org/cdkd-action/engine/internal/stack/inventory"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/state"
)

// SaveImport saves next, the state after importing the resources whose logical IDs are in ids.
// Cancellation does not interrupt it.
func (s *Stack) SaveImport(before Reading, next *state.Record, ids []string) error {
	if err := s.Lock.Assure(context.Background()); err != nil {
		return errors.Join(run.ErrLockLost, err)
	}
	ctx, cancel := s.Run.Env.Config.Window.Cleanup(saveTimeout)
	defer cancel()
	if before.Presence.Journal {
		if err := s.Objects.MarkImported(ctx, next, ids); err != nil {
			return err
		}
	}
	s.State.RecordPaths(s.Target.ConstructPath)
	if _, err := s.State.Replace(ctx, before.ETag, before.Record, next); err != nil {
		return err
	}
	s.afterImport(ctx, next, ids)
	s.LogCommand(ids...)
	return nil
}

// afterImport updates the stack's other S3 objects, such as the exports index, to match the
// imported state. Failures are only warnings, because the import itself is already saved.
func (s *Stack) afterImport(ctx context.Context, next *state.Record, ids []string) {
	if s.Target.Parent == nil {
		s.site.warnIf(s.Registry.CheckOrClaim(ctx))
	}
	presence, err := s.Objects.Presence(ctx)
	s.site.warnIf(err)
	if presence.Ledger {
		s.site.warnIf(dropLedgerEntries(ctx, s.Objects, next, ids))
	}
	if presence.Pending {
		s.site.warnIf(s.dropImportedEntries(ctx, next, ids))
	}
	s.site.warnIf(s.Objects.Retain(ctx, presence.Retained, s.Inventory.Retained(), next))
	s.site.warnIf(s.Run.Store.Exports(s.Target.Region).Update(ctx, s.Target.Name, next))
}

// dropImportedEntries drops the pending operations of the imported logical IDs. It warns if such an
// operation created a different resource from the imported one.
func (s *Stack) dropImportedEntries(ctx context.Context, next *state.Record, ids []string) error {
	file, err := s.Objects.OpenPending(ctx, true)
	if err != nil {
		return err
	}
	defer file.End(ctx)
	for _, op := range file.Current().Operations {
		if slices.Contains(ids, op.LogicalID) && op.PhysicalID != "" && op.PhysicalID != next.Row(op.LogicalID).PhysicalID {
			s.Report.Warn("an earlier run created %s for %s (%s), but a different resource was imported; delete the earlier one if it is not needed", op.PhysicalID, op.LogicalID, op.ResourceType)
		}
	}
	return file.Change(ctx, func(p *state.Pending) {
		p.Operations = slices.DeleteFunc(p.Operations, func(op state.OpenOperation) bool { return slices.Contains(ids, op.LogicalID) })
		p.Leftovers = slices.DeleteFunc(p.Leftovers, func(l state.Leftover) bool { return l.Malformed == "" && inventory.InUse(next, l.LogicalID, l.Row()) })
	})
}

// ForgetExported removes the state of a stack that CloudFormation now manages.
// Cancellation does not interrupt it.
func (s *Stack) ForgetExported(etag state.ETag) error {
	ctx, cancel := s.Run.Env.Config.Window.Cleanup(saveTimeout)
	defer cancel()
	if err := s.Lock.Assure(ctx); err != nil {
		return errors.Join(run.ErrLockLost, err)
	}
	s.Pending.deleteBeforeForgetting(ctx)
	if err := s.Objects.Forget(ctx, etag); err != nil {
		return err
	}
	unregisterStack(ctx, s.Run.Env, s.Run.Store, s.Objects)
	s.LogCommand()
	return nil
}
