package checkpoint

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/internal/model/staterow"
	"github.com/org/cdkd-action/engine/internal/stack/inventory"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/routine"
	"github.com/org/cdkd-action/internal/stackname"
)

// Delete deletes the state file of an empty stack and removes the stack from the stack registry.
// remains lists the stack's other S3 objects to delete; if it is nil, they are looked up. deleted,
// if set, is called as soon as the state file is gone.
func (s *Stack) Delete(ctx context.Context, remains *state.Remains, deleted func()) error {
	if err := s.CheckLock(ctx); err != nil {
		return err
	}
	// The list must precede the delete of the state: it takes over the retained resources, and shows that the
	// state was not lost.
	var listing routine.Group
	listing.Go(func() { s.site.warnIf(s.Objects.RetainLast(ctx, s.Inventory.Retained())) })
	ledgerGone, err := s.Ledger.file(ctx).Remove(ctx)
	listing.Wait()
	if err != nil {
		return err
	}
	if remains == nil {
		found, err := s.Objects.Remains(ctx)
		if err != nil {
			return fmt.Errorf("delete the state of stack %s in %s: %w", s.Objects.Name, s.Objects.Region, err)
		}
		remains = &found
	}
	hasSecrets := s.Pending.hasSecretResponses()
	remains.Ledger, remains.Pending = remains.Ledger && !ledgerGone, remains.Pending && !hasSecrets
	err = s.Objects.DeleteWith(ctx, s.State.ETag(), *remains)
	if err == nil && hasSecrets {
		err = s.Pending.closeWithResponses(ctx)
	}
	if err != nil {
		return err
	}
	if deleted != nil {
		deleted()
	}
	if !stackname.Nested(s.Target.Name) { // only top-level stacks are registered
		s.site.warnIf(s.Registry.marker.Release(ctx))
	}
	return nil
}

// FindRemains starts listing the stack's S3 objects for [Stack.Delete]. The returned function waits
// for the list and adds the objects that this run may have written since. It returns nil if the
// listing failed.
func (s *Stack) FindRemains(ctx context.Context) func() *state.Remains {
	var listing routine.Group
	var found state.Remains
	var err error
	listing.Go(func() { found, err = s.Objects.Remains(ctx) })
	return func() *state.Remains {
		listing.Wait()
		if err != nil {
			return nil
		}
		found.Pending = found.Pending || s.Pending.Loaded()
		found.Ledger = found.Ledger || s.Ledger.used()
		found.Journal = found.Journal || s.Journal.Appended()
		return &found
	}
}

// AbandonFirstDeploy cleans up the state bucket after a first deploy that ended before it changed
// any resource.
func (s *Stack) AbandonFirstDeploy() {
	ctx, cancel := s.site.cleanup()
	defer cancel()
	s.Ledger.Settle(ctx)
	_ = s.State.Discard()
	// A state file may already exist, because references to other stacks' exports are saved before
	// any resource.
	switch saved := s.State.Written() != nil; {
	case saved && s.Vacant(ctx, true):
		s.site.warnIf(s.Delete(ctx, nil, nil))
	case !saved && s.Parent == nil:
		s.site.warnIf(s.Registry.marker.ReleaseUnused(ctx))
	}
}

// Vacant reports whether the state file can be deleted after a stack's first deploy was rolled
// back. An empty state file is kept while any operation has an unknown outcome. Deleting it would
// discard the record of that operation, and the next deploy could create a duplicate resource.
func (s *Stack) Vacant(ctx context.Context, initial bool) bool {
	// Deleting state also deletes the rollback journal, which is the only record of a resource that
	// a failed create left behind.
	if !initial || !s.empty() || slices.ContainsFunc(s.Inventory.Failed(), staterow.IsPartialCreate) {
		return false
	}
	t := s.Target
	pending, err := s.pendingIDs(ctx)
	switch {
	case err != nil:
		s.Report.Warn("empty stack %s in %s remains in state: could not check for pending operations: %v", t.Name, t.Region, err)
	case len(pending) > 0:
		s.Report.Warn("empty stack %s in %s remains in state because of unconfirmed creates: %s; deploy or destroy again to "+
			"reconcile them, or check them manually and discard them: %s",
			t.Name, t.Region, strings.Join(pending, ", "), run.DiscardCommand(t.Name, run.AllPending))
	}
	return err == nil && len(pending) == 0
}

// NeverDeployed reports whether the stack is empty and no deploy has succeeded
// since the first one failed.
func (s *Stack) NeverDeployed(ctx context.Context) bool {
	if !s.empty() || s.Inventory.Header().Outputs.Len() > 0 {
		return false
	}
	journal, err := s.Objects.ReadJournal(ctx)
	if err != nil || journal == nil || len(journal.Segments) == 0 || !journal.Segments[0].InitialDeploy {
		return false
	}
	hasID := func(op *state.Operation) bool { return op.PhysicalID != "" }
	return !slices.ContainsFunc(journal.Segments, func(g *state.Segment) bool {
		return g.RunID != s.Run.ID && (len(g.Operations) > 0 || slices.ContainsFunc(g.Failed, hasID))
	})
}

// empty reports whether the state file would list no resource.
func (s *Stack) empty() bool {
	return !slices.ContainsFunc(s.Inventory.Instances(), func(in inventory.Instance) bool {
		return in.Role == inventory.Current || in.Role == inventory.Retained
	})
}

// pendingIDs brings the pending file up to date and returns the logical IDs that remain pending.
func (s *Stack) pendingIDs(ctx context.Context) ([]string, error) {
	s.Pending.Seal()
	ids := s.Inventory.UnconfirmedFailures()
	if s.Ledger.mayExist() {
		unanswered, err := s.Ledger.file(ctx).Unanswered(s.Ledger.settlement(s.Succeeded()))
		if err != nil {
			return nil, err
		}
		ids = append(ids, unanswered...)
	}
	file, err := s.Pending.open(ctx)
	if err != nil {
		return nil, err
	}
	for _, op := range file.Current().Operations {
		ids = append(ids, op.LogicalID)
	}
	for _, in := range s.Inventory.Deposed() {
		ids = append(ids, in.LogicalID)
	}
	slices.Sort(ids)
	return slices.Compact(ids), nil
}
