package rollback

import (
	"cmp"
	"context"
	"path"
	"slices"

	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/stackname"
)

// One unfinished run may create a store, and a later run point the app at it. The later run's update leaves the journal
// when it is undone, so the store is first marked in the earlier run, whose rollback then holds it. A stack marks the
// stores of its nested stacks in its own journal, because it does not hold their locks.

// saveUsedStores marks the stores that this run's updates have named. It reports whether this run's operations may
// now leave the journal. A failed nested stack also marks in its parents, whose own rollbacks may never finish.
func (s *Stack) saveUsedStores() bool {
	if len(s.family.copyUpdates()) == 0 {
		return true
	}
	ctx, cancel := s.stack.Run.Env.Config.Window.Cleanup(run.CleanupTimeout)
	defer cancel()
	err := s.markEarlierRuns(ctx)
	for parent := s.parent; parent != nil; parent = parent.parent {
		err = cmp.Or(err, parent.markThisRun(ctx), parent.markEarlierRuns(ctx))
	}
	if err != nil {
		s.report.Warn("%v; this run stays in the rollback journal", err)
	}
	return err == nil
}

func (s *Stack) markEarlierRuns(ctx context.Context) error {
	if !s.stack.Presence().Journal {
		return nil
	}
	return s.stack.Journal.Amend(ctx, func(journal *state.Journal) (bool, error) {
		isThisRun := func(segment *state.Segment) bool { return segment.RunID == s.stack.Run.ID }
		return s.markUsedStores(ctx, slices.DeleteFunc(slices.Clone(journal.Segments), isThisRun))
	})
}

// markThisRun marks the stores that a deploy in progress has created so far.
func (s *Stack) markThisRun(ctx context.Context) error {
	segment := &state.Segment{RunID: s.stack.Run.ID, Operations: s.inv.Completed()}
	_, err := s.markUsedStores(ctx, []*state.Segment{segment})
	s.stack.Journal.AddUsedStores(segment.UsedStores)
	return err
}

// markUsedStores marks the stores that the runs created, and that the updates being rolled back newly name.
func (s *Stack) markUsedStores(ctx context.Context, runs []*state.Segment) (changed bool, _ error) {
	if len(s.family.copyUpdates()) == 0 {
		return false, nil
	}
	for _, segment := range runs {
		stores, err := s.storesAddedBy(ctx, segment, s.stack.Target.Name, s.inv.Row)
		if err != nil {
			return false, err
		}
		for _, at := range run.SortedKeys(stores) {
			if !slices.Contains(segment.UsedStores, at) && s.family.gainedUser(path.Base(at), stores[at]) {
				segment.UsedStores, changed = append(segment.UsedStores, at), true
			}
		}
	}
	return changed, nil
}

// storesAddedBy returns, by path, the stores that one run created in a stack and its nested stacks.
func (s *Stack) storesAddedBy(ctx context.Context, segment *state.Segment, stack string, rowOf func(string) *state.Resource) (map[string]*state.Resource, error) {
	stores := map[string]*state.Resource{}
	for _, op := range slices.Concat(segment.Operations, segment.Failed) {
		if op.ResourceType != stackname.NestedType {
			if addsStore(op) {
				stores[op.LogicalID] = cmp.Or(rowOf(op.LogicalID), rowAfter(op))
			}
			continue
		}
		inner, err := s.storesAddedWithin(ctx, stackname.Child(stack, op.LogicalID), segment.RunID)
		if err != nil {
			return nil, err
		}
		for at, row := range inner {
			stores[op.LogicalID+"/"+at] = row
		}
	}
	return stores, nil
}

func (s *Stack) storesAddedWithin(ctx context.Context, nested, runID string) (map[string]*state.Resource, error) {
	objects := s.stack.Run.Store.Stack(nested, s.stack.Target.Region)
	journal, err := objects.ReadJournal(ctx)
	segment := journal.Segment(runID)
	if segment == nil {
		return nil, err
	}
	record, _, err := objects.Read(ctx)
	if err != nil {
		return nil, err
	}
	return s.storesAddedBy(ctx, segment, nested, record.Row)
}
