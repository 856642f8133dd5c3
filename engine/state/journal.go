package state

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/routine"
	"github.com/org/cdkd-action/internal/stackname"
)

const journalVersion = 1

// A Journal is a stack's rollback journal, stored as rollback-journal.json. It records the changes
// of failed and interrupted deploys, so that they can be rolled back. Only the holder of the
// stack's lock may write it.
//
// A run that has lost its lock still saves its journal, which can overwrite that of a later failed run.
// The later run then cannot be rolled back.
type Journal struct {
	StackName, Region string
	Segments          []*Segment // oldest first

	read *value.Object
}

// A Segment is one run's part of the rollback journal.
type Segment struct {
	RunID         string
	Timestamp     int64 // Unix milliseconds
	Reason        Reason
	InitialDeploy bool
	// Live means that the run's changes have already served traffic, so a data store that the run
	// created may no longer be empty.
	Live          bool
	RoleARN       string // the role that the run used
	EngineVersion string

	Operations []*Operation // in order of completion
	Failed     []*Operation
	// UsedStores lists the data stores, as ID or Nested/ID, that this run created and that a later run
	// or a failed nested stack pointed a resource at. It outlasts that update.
	UsedStores []string

	// PreviousOutputs and PreviousReads hold a nested stack's outputs and cross-stack references
	// from before the run. They are set if Reason is PendingParent. A top-level stack has only
	// PreviousOutputs, and only if new outputs were saved ahead of a cleanup.
	PreviousOutputs, PreviousReads *value.Object

	// Superseded is a list of logical IDs in cdkd's format. This engine preserves it but does not
	// use it.
	Superseded []string

	read *value.Object
}

// A Reason says why a run wrote its changes to the rollback journal.
type Reason string

// The reasons for writing to the rollback journal.
const (
	NoRollback      Reason = "no-rollback-failure"
	Interrupted     Reason = "interrupted"
	RollbackStarted Reason = "auto-rollback-started"
	RollbackClean   Reason = "auto-rollback-clean"
	PendingParent   Reason = "nested-pending-parent"
)

// The kinds of change of an Operation.
const (
	OpCreate = "CREATE"
	OpUpdate = "UPDATE"
	OpDelete = "DELETE"
)

// An Operation is one change of one resource, completed or failed.
type Operation struct {
	LogicalID, ResourceType string
	ChangeType              string // OpCreate, OpUpdate or OpDelete
	PhysicalID              string // "" when it was not known
	ProvisionedBy           string
	Properties              *value.Object // the properties sent; secrets appear as their unresolved expressions
	Previous                *Resource     // the resource's state before an update or delete

	// Existing lists the resources that were already in AWS and that this create or update adopted
	// or overwrote. It is nil if there were none.
	Existing *Existing

	// Fields of a completed replacement.
	OldRetained     bool // the old resource still exists
	OldDeletedFirst bool // the old resource was deleted before the new one was created
	// WasReplaced points to false if the physical ID changed although only an update was sent, as
	// when a custom resource's handler returns a new ID.
	WasReplaced  *bool
	PreviousType string

	// Fields of a failed operation.
	IDFromError         bool // the physical ID was found in the error
	DeletionPolicy      string
	ReplacedID          string
	ReplacedType        string
	ReplacedDeleted     bool
	ReplacementOrphaned string // "create-first" or "delete-first"; preserved for the cdkd CLI

	read *value.Object
}

// Existing lists the resources that an operation adopted or overwrote, and that its rollback must
// not delete. In each element of Rows, Properties identifies the resource, for example by a role
// and a policy name, and Observed holds the resource's previous content, or nil if the operation
// did not change it.
type Existing struct{ Rows []*Resource }

// keptByPolicy reports whether op replaced a resource whose UpdateReplacePolicy is Retain. It is
// the default for OldRetained in journals that do not store that field.
func (op *Operation) keptByPolicy() bool {
	return op.ChangeType == OpUpdate && !op.OldDeletedFirst && op.Previous != nil &&
		op.Previous.PhysicalID != op.PhysicalID && op.Previous.UpdateReplacePolicy == "Retain"
}

// Put adds a run's part to the journal, replacing any that the same run added before.
func (j *Journal) Put(g *Segment) {
	if i := j.find(g.RunID); i >= 0 {
		j.Segments[i] = g
		return
	}
	j.Segments = append(j.Segments, g)
}

// Pop removes a run's part of the journal, and reports whether it existed.
func (j *Journal) Pop(runID string) bool {
	i := j.find(runID)
	if i < 0 {
		return false
	}
	j.Segments = slices.Delete(j.Segments, i, i+1)
	return true
}

// Remove removes g from the journal.
func (j *Journal) Remove(g *Segment) {
	j.Segments = slices.DeleteFunc(j.Segments, func(o *Segment) bool { return o == g })
}

func (j *Journal) find(runID string) int {
	if runID == "" {
		return -1
	}
	return slices.IndexFunc(j.Segments, func(g *Segment) bool { return g.RunID == runID })
}

// ReadJournal returns the journal, nil when there is none.
func (k *Stack) ReadJournal(ctx context.Context) (*Journal, error) {
	key := k.key(journalName)
	body, _, err := k.store.get(ctx, key)
	if errors.Is(err, errAbsent) {
		return nil, nil
	}
	var j *Journal
	if err == nil {
		j, err = ParseJournal(key, body)
	}
	if err != nil {
		return nil, fmt.Errorf("read the rollback journal of stack %s in %s: %w", k.Name, k.Region, err)
	}
	return j, nil
}

// ReadUndoable is like ReadJournal, but omits the changes of runs that were followed by a
// successful deploy, because those must not be rolled back. The journal can still have them if the
// successful deploy failed to delete it, or if a run that had lost its lock wrote to it afterwards.
func (k *Stack) ReadUndoable(ctx context.Context) (*Journal, error) {
	j, err := k.ReadJournal(ctx)
	if j == nil {
		return nil, err
	}
	top := stackname.Top(k.Name)
	runs, err := k.store.Stack(top, k.Region).RunIndex(ctx)
	denied := is[*AccessError](err)
	if denied {
		k.store.once("run index "+top, k.store.unchecked, fmt.Sprintf("could not check whether a later deploy of stack %s succeeded: %v", top, err))
	}
	if denied || (err == nil && runs.index == nil) {
		// Return the whole journal, because only the stack's index of past runs could show that a
		// later deploy succeeded.
		return j, nil
	} else if err != nil {
		return nil, err
	}
	j.Segments = slices.DeleteFunc(j.Segments, func(g *Segment) bool {
		// Keep a run's part of the journal if it has only failed creates. A successful deploy
		// leaves those there on purpose if it could not clean up their resources.
		if len(g.Operations) == 0 && !slices.ContainsFunc(g.Failed, func(op *Operation) bool { return op.ChangeType != OpCreate }) {
			return false
		}
		deploy := runs.index.deployAfter(g)
		if deploy != "" {
			k.store.warnOnce("stale "+g.RunID, fmt.Sprintf("run %s of stack %s is not rolled back, because deploy %s succeeded after it", g.RunID, k.Name, deploy))
		}
		return deploy != ""
	})
	return j, nil
}

// deployAfter returns the run ID of the last successful deploy if that deploy came after the run
// that wrote g to the rollback journal, or "".
//
// The order of the runs in the index is not enough, because a run that lost its lock is added late
// or never. deployAfter therefore also compares times. g.Timestamp is reliable, because the run
// verified that it still held the lock after taking that timestamp.
func (index *runIndex) deployAfter(g *Segment) string {
	i := slices.IndexFunc(index.Runs, func(r RunSummary) bool { return r.Command == "deploy" && r.Result == Succeeded })
	if i < 0 {
		return ""
	}
	finished, err := time.Parse(time.RFC3339, index.Runs[i].FinishedAt)
	if (err == nil && g.Timestamp > 0 && g.Timestamp < finished.UnixMilli()) ||
		slices.ContainsFunc(index.Runs[i:], func(r RunSummary) bool { return r.RunID == g.RunID }) {
		return index.Runs[i].RunID
	}
	return ""
}

// WriteJournal saves the journal, or deletes it if it is empty. The caller must hold the lock.
// Rollback depends on the journal, so transient errors are retried beyond the SDK's attempts.
func (k *Stack) WriteJournal(ctx context.Context, j *Journal) error {
	if len(j.Segments) == 0 {
		return k.DeleteJournal(ctx)
	}
	k.appended.Store(nil)
	j.StackName, j.Region = k.Name, k.Region
	body, err := j.Marshal()
	if err != nil {
		return k.wrapJournalError("write", err)
	}
	for tries := 0; ; tries++ {
		_, err := k.store.put(ctx, k.key(journalName), body, typeJSON, always)
		if err == nil {
			return nil
		}
		if tries == 2 || !isTransient(err) || routine.Sleep(ctx, 500*time.Millisecond) != nil {
			return k.wrapJournalError("write", err)
		}
	}
}

// maxLockCheckAge is how recently a run must have verified that it holds the lock when it writes
// the rollback journal.
const maxLockCheckAge = time.Second

// appended caches the rollback journal that AppendSegment last wrote, and the time at which that
// call verified the lock.
type appended struct {
	journal       *Journal
	lock          *Lock
	lockCheckedAt time.Time
}

// AppendSegment writes a run's changes, g, to the rollback journal, replacing any that the run
// wrote before. It writes nothing if g has no operations, unless g holds a nested stack's previous
// outputs. It never overwrites an unreadable journal.
//
// Journal writes are unconditional, so only the lock keeps two runs from overwriting each other.
// AppendSegment therefore verifies the lock while it reads the journal, and returns ErrLost if this
// run no longer holds it.
func (l *Lock) AppendSegment(ctx context.Context, g *Segment) error {
	if !g.hasChanges() {
		return nil
	}
	// A cancelled run writes the journal twice in quick succession and is short of time. The second
	// write therefore starts from the journal that the first one saved, and does not verify the
	// lock again.
	if a := l.stack.appended.Swap(nil); a != nil && a.lock == l && g.Reason == Interrupted && time.Since(a.lockCheckedAt) <= maxLockCheckAge {
		a.journal.Put(g)
		return l.stack.WriteJournal(ctx, a.journal)
	}
	var wg routine.Group
	var lost error
	a := &appended{lock: l, lockCheckedAt: time.Now()}
	wg.Go(func() { lost = l.Verify(ctx) })
	err := l.stack.changeJournal(ctx, func(j *Journal) bool {
		j.Put(g)
		a.journal = j
		wg.Wait()
		if lost == nil && time.Since(a.lockCheckedAt) > maxLockCheckAge {
			lost = l.Verify(ctx)
		}
		return lost == nil
	})
	wg.Wait()
	if err = cmp.Or(lost, err); err == nil {
		l.stack.appended.Store(a)
	}
	return err
}

func (g *Segment) hasChanges() bool {
	return len(g.Operations) > 0 || len(g.Failed) > 0 || g.Reason == PendingParent
}

// PopSegment removes a run's changes from the stored rollback journal.
func (k *Stack) PopSegment(ctx context.Context, runID string) error {
	return k.changeJournal(ctx, func(j *Journal) bool { return j.Pop(runID) })
}

func (k *Stack) changeJournal(ctx context.Context, change func(*Journal) bool) error {
	j, err := k.ReadJournal(ctx)
	if err != nil {
		return err
	}
	if j == nil {
		j = &Journal{}
	}
	if !change(j) {
		return nil
	}
	return k.WriteJournal(ctx, j)
}

// DeleteJournal removes the journal and its earlier versions.
func (k *Stack) DeleteJournal(ctx context.Context) error {
	k.appended.Store(nil)
	key := k.key(journalName)
	if err := k.store.remove(ctx, key); err != nil {
		return k.wrapJournalError("delete", err)
	}
	k.store.Purge(ctx, key)
	return nil
}

func (k *Stack) wrapJournalError(what string, err error) error {
	return fmt.Errorf("%s the rollback journal of stack %s in %s: %w", what, k.Name, k.Region, err)
}
