package checkpoint

import (
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/org/cdkd-action/engine/internal/stack/inventory"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/iosync"
	"github.com/org/cdkd-action/internal/routine"
)

// Journal writes the rollback journal. The journal has one segment for each deploy that did not
// finish, which lists that deploy's operations.
type Journal struct {
	site
	lock      *Lock
	state     *State
	inventory *inventory.Inventory

	initial bool
	// live is set once the deployed changes have served traffic. A top-level stack and its nested
	// stacks share this flag.
	live   *atomic.Bool
	before *state.Record // a nested stack's state before this run
	// unpublished is a top-level stack's state from before this run saved its outputs ahead of the cleanup.
	unpublished atomic.Pointer[state.Record]
	// appending serializes writes, so that an older list of operations cannot overwrite a newer
	// one.
	appending iosync.Mutex
	appended  atomic.Bool
	stored    atomic.Bool // a write has put this run's operations in the bucket
	early     routine.Group

	mu         sync.Mutex
	usedStores []string // guarded by mu
}

// SetInitial records whether this is the stack's first deploy. Call it before changing any
// resource.
func (j *Journal) SetInitial(initial bool) { j.initial = initial }

// Initial reports whether this is the stack's first deploy.
func (j *Journal) Initial() bool { return j.initial }

// AddUsedStores adds to the [state.Segment.UsedStores] of this run. The next write of its operations saves them.
func (j *Journal) AddUsedStores(paths []string) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.usedStores = run.AppendUnique(j.usedStores, paths...)
}

func (j *Journal) copyUsedStores() []string {
	j.mu.Lock()
	defer j.mu.Unlock()
	return slices.Clone(j.usedStores)
}

func (j *Journal) segment(reason state.Reason) *state.Segment {
	// Rolling back a nested stack's first deploy deletes the whole nested stack. A deploy that
	// adopted resources created by an earlier run is therefore not marked as the first.
	initial := j.initial && len(j.inventory.Confirmed()) == 0
	g := &state.Segment{
		RunID: j.runID, Timestamp: time.Now().UnixMilli(), Reason: reason, InitialDeploy: initial, Live: j.Live(),
		RoleARN: j.env.Config.RoleARN, EngineVersion: j.env.Config.Version,
		Operations: j.inventory.Completed(), Failed: j.inventory.Failed(), UsedStores: j.copyUsedStores(),
	}
	if before := j.unpublished.Load(); before != nil {
		rememberOutputs(g, before)
	}
	return g
}

// RememberOutputs makes a later rollback restore the outputs of before. Call it before a top-level stack saves
// new outputs ahead of its cleanup. If the journal has earlier runs, the outputs are stored with them at once,
// because this run may end without operations of its own.
func (j *Journal) RememberOutputs(ctx context.Context, before *state.Record, hasEarlierRuns bool) error {
	j.unpublished.Store(before)
	if !hasEarlierRuns {
		return nil
	}
	return j.Amend(ctx, func(journal *state.Journal) (changed bool, _ error) {
		for _, g := range journal.Segments {
			changed = rememberOutputs(g, before) || changed
		}
		return changed, nil
	})
}

// rememberOutputs adds the outputs of before to g, unless it has some or has nothing to undo. It omits the
// references to other stacks, because a resource that is not rolled back may use the new ones.
func rememberOutputs(g *state.Segment, before *state.Record) (added bool) {
	if g.PreviousOutputs != nil || len(g.Operations) == 0 {
		return false
	}
	g.Remember(before)
	g.PreviousReads = nil
	return true
}

// Append writes this run's operations to the rollback journal, replacing any that it wrote before.
// A failure is only a warning. Nothing is written if another run has taken over the stack, because
// rolling this run back would also undo the other run's work.
func (j *Journal) Append(reason state.Reason) (written bool) {
	j.appending.Lock()
	defer j.appending.Unlock()
	if j.state.takeoverErr() != nil {
		return false
	}
	ctx, cancel := j.cleanup()
	defer cancel()
	j.appended.Store(true)
	err := j.lock.held.Load().AppendSegment(ctx, j.segment(reason))
	if err != nil && !errors.Is(err, state.ErrLost) {
		j.report.Warn("%v; this run cannot be rolled back later", err)
	}
	j.stored.CompareAndSwap(false, err == nil)
	return err == nil
}

// Appended reports whether Append has attempted a write.
func (j *Journal) Appended() bool { return j.appended.Load() }

// Unwritten reports whether the journal lacks this run's operations because a write has failed.
func (j *Journal) Unwritten() bool { return j.Appended() && !j.stored.Load() }

// appendEarly writes the operations so far to the rollback journal in the background. It is called
// when the run is cancelled, because the process may be killed soon afterwards.
func (j *Journal) appendEarly() { j.early.Go(func() { j.Append(state.Interrupted) }) }

// Wait waits for the background write that starts when the run is cancelled, if there is one.
func (j *Journal) Wait() { j.early.Wait() }

// AppendForParent writes the operations and previous outputs of a successfully deployed nested
// stack to its rollback journal, so that it can be rolled back if its parent fails.
func (j *Journal) AppendForParent(ctx context.Context, before *state.Record) {
	j.before = before
	g := j.segment(state.PendingParent)
	g.Remember(before)
	if err := j.lock.held.Load().AppendSegment(ctx, g); err != nil {
		j.report.Warn("%v; if the parent stack fails, this nested stack cannot be rolled back", err)
	}
}

// EndRollback removes this run's completed operations from the journal after they were rolled back.
// Its failed operations, if any, stay in the journal.
func (j *Journal) EndRollback(ctx context.Context) error {
	g := j.segment(state.RollbackClean)
	if len(g.Failed) == 0 {
		return j.Pop(ctx)
	}
	g.Operations, g.PreviousOutputs = nil, nil
	return j.lock.held.Load().AppendSegment(ctx, g)
}

// Amend calls edit with the stored rollback journal, if there is one, and writes it if edit changed it.
func (j *Journal) Amend(ctx context.Context, edit func(*state.Journal) (changed bool, _ error)) error {
	j.appending.Lock()
	defer j.appending.Unlock()
	journal, err := j.objects.ReadJournal(ctx)
	if journal == nil {
		return err
	}
	changed, err := edit(journal)
	if err != nil || !changed {
		return err
	}
	return j.Write(journal)
}

// Pop removes this run's operations from the rollback journal.
func (j *Journal) Pop(ctx context.Context) error { return j.objects.PopSegment(ctx, j.runID) }

// Write replaces the rollback journal. The S3 write is unconditional, so Write first verifies in
// the state bucket that this run still holds the stack's lock.
func (j *Journal) Write(journal *state.Journal) error {
	ctx, cancel := j.cleanup()
	defer cancel()
	if held := j.lock.held.Load(); errors.Is(held.Assure(ctx), state.ErrLost) || held.Verify(ctx) != nil {
		return run.ErrLockLost
	}
	return j.Overwrite(ctx, journal)
}

// Overwrite is Write without verifying the lock.
func (j *Journal) Overwrite(ctx context.Context, journal *state.Journal) error {
	return j.objects.WriteJournal(ctx, journal)
}
