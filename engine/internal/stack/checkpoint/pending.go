package checkpoint

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/org/cdkd-action/engine/internal/stack/inventory"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/iosync"
	"github.com/org/cdkd-action/internal/provider/customresource"
)

// Pending writes the pending file (pending.json), which lists the work that the next run must
// finish if this run ends now: operations in progress, and replaced resources that await deletion.
// If there is no such work, the file is neither read nor written.
type Pending struct {
	site
	stack    *Stack
	handlers *customresource.Provider

	opening iosync.Mutex
	file    atomic.Pointer[state.PendingFile] // nil until it is needed
	// void is set if the stack's state was removed or exported after an earlier run wrote the
	// entries that were loaded from the pending file.
	void bool

	// planning guards planned, and is held while writePlanned records all of the plan's updates as
	// pending operations.
	planning iosync.Mutex
	planned  bool

	mu      sync.Mutex
	running map[operationKey]*Operation
	// suspended holds the operations that ended with an unknown outcome. Seal stores them.
	suspended []state.OpenOperation
	reported  int // how many of those a failed Seal has already reported
	// writtenAhead holds operations that were written to the pending file before they were sent to
	// AWS. At the end of the run, Seal removes those whose outcome is in the saved state.
	writtenAhead []*Operation
	nested       map[string]bool // nested stacks with pending operations
	// unstored holds the replaced resources that Depose failed to write. The next write includes
	// them.
	unstored []inventory.Instance
	dirty    bool // entries were written since the last Seal
	// awaitsSave is set if the last Seal left a finished update or delete, or a secret response, because
	// its outcome was not saved yet.
	awaitsSave bool

	undelivered keySet // responses to requests that never reached their handlers
	attempted   keySet // listed responses that this run has tried to delete
	warned      keySet // those that it has reported as remaining
}

func (p *Pending) open(ctx context.Context) (*state.PendingFile, error) {
	p.opening.Lock()
	defer p.opening.Unlock()
	if !p.Loaded() {
		file, err := p.objects.OpenPending(ctx, p.stack.Presence().Pending)
		if err != nil {
			return nil, err
		}
		p.file.Store(file)
		p.syncInventory()
	}
	return p.file.Load(), nil
}

// Loaded reports whether the file has been opened.
func (p *Pending) Loaded() bool { return p.file.Load() != nil }

// stored returns the file as last read or written; it is empty until Loaded.
func (p *Pending) stored() *state.Pending {
	if file := p.file.Load(); file != nil {
		return file.Current()
	}
	return &state.Pending{}
}

func (p *Pending) syncInventory() {
	// The mutex keeps a concurrent call from giving the inventory an older copy of the pending file
	// after a newer one.
	p.mu.Lock()
	defer p.mu.Unlock()
	p.stack.Inventory.Apply(inventory.DeposedStored{Instances: inventory.DeposedIn(p.stored())})
}

// change edits the pending file and waits for the write. It also stores the create-token ledger's
// nonce and the state's modification time, from which a later run can tell whether the stack's
// state was removed in the meantime.
func (p *Pending) change(ctx context.Context, edit func(*state.Pending)) error {
	file, err := p.open(ctx)
	if err != nil {
		return err
	}
	ledger := p.stack.Ledger.file(ctx)
	if err := ledger.Begin(ctx); err != nil {
		return err
	}
	var modified int64
	if written := p.stack.State.Written(); written != nil {
		modified = written.LastModified
	}
	p.mu.Lock()
	retried := p.unstored
	p.unstored = nil
	p.mu.Unlock()
	defer p.syncInventory()
	err = file.Change(ctx, func(doc *state.Pending) {
		// A command without a run ID adds no operations, so the pending file keeps the run ID of
		// its last writer.
		if p.runID != "" {
			for i, op := range doc.Operations {
				if op.RunID == "" && doc.RunID != p.runID {
					doc.Operations[i].RunID = doc.RunID
				}
			}
			doc.RunID, doc.Owner, doc.WrittenAt = p.runID, p.env.Config.Owner, time.Now().UnixMilli()
		}
		p.addDeposed(doc, retried)
		p.listingResponses(edit)(doc)
		doc.LedgerNonce, doc.RecordModified = ledger.Nonce(), modified
	})
	return p.retryIfFailed(retried, err)
}

// retryIfFailed takes err, the result of writing replaced resources (instances) to the pending
// file, and returns it unchanged. If that write failed, it queues the resources for the next write.
func (p *Pending) retryIfFailed(instances []inventory.Instance, err error) error {
	if err != nil {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.unstored = append(p.unstored, instances...)
	}
	return err
}

// OpenIDs returns the logical IDs that have an operation in the pending file. Operations from
// before the stack's state was removed or exported do not count.
func (p *Pending) OpenIDs() map[string]bool {
	ids := map[string]bool{}
	for _, op := range p.stored().Operations {
		ids[op.LogicalID] = ids[op.LogicalID] || !op.Void
	}
	return ids
}

// UnansweredCreates returns the logical IDs for which the pending file has a create with no result
// yet, or a malformed entry that might be such a create. The create-token ledger may list the same
// creates. All other pending operations concern resources that are already in state.
func (p *Pending) UnansweredCreates() map[string]bool {
	ids := map[string]bool{}
	for _, op := range p.stored().Operations {
		if !op.Void && (op.Malformed != "" || (op.ChangeType == state.OpCreate && op.Stage != state.StageSettling)) {
			ids[op.LogicalID] = true
		}
	}
	return ids
}

// Any reports whether this or an earlier run leaves any work for the next run to finish, such as an
// operation whose outcome is unknown.
func (p *Pending) Any() bool {
	v := p.stack.Inventory
	p.mu.Lock()
	defer p.mu.Unlock()
	return len(p.suspended)+len(p.writtenAhead)+len(v.AllUnresolved())+len(v.Unsealed().Partial) > 0 ||
		(p.stack.Presence().Pending && !p.Loaded()) || !p.stored().Empty()
}

// Depose records in the pending file that resources await deletion, typically because they are
// being replaced, or updates their entries. Call it before they are removed from state, so that a
// killed run cannot lose track of them.
func (p *Pending) Depose(ctx context.Context, instances ...inventory.Instance) error {
	if len(instances) == 0 {
		return nil
	}
	p.mu.Lock()
	p.dirty = true
	p.mu.Unlock()
	return p.retryIfFailed(instances, p.change(ctx, func(doc *state.Pending) { p.addDeposed(doc, instances) }))
}

func (p *Pending) addDeposed(doc *state.Pending, instances []inventory.Instance) {
	for _, in := range instances {
		in.Row = p.stack.Inventory.WithPendingUses(in.LogicalID, in.Row)
		doc.Leave(in.Entry())
	}
}

// MarkDeleting records that a replaced resource is about to be deleted, so that no rollback
// restores it.
func (p *Pending) MarkDeleting(ctx context.Context, row *state.Resource) error {
	return p.change(ctx, func(doc *state.Pending) {
		for i, entry := range doc.Leftovers {
			if entry.Malformed == "" && row.Is(entry.Row()) {
				doc.Leftovers[i].Deleting = true
			}
		}
	})
}

// DropDeposed removes a replaced resource that no longer exists from the pending file now, instead
// of at the end of the run.
func (p *Pending) DropDeposed(ctx context.Context, row *state.Resource) error {
	return p.change(ctx, func(doc *state.Pending) {
		doc.Leftovers = slices.DeleteFunc(doc.Leftovers, func(entry state.Leftover) bool { return entry.Malformed == "" && row.Is(entry.Row()) })
	})
}

// pruneDeposed removes from doc the replaced resources that no longer await deletion, because they
// were deleted or are in use again.
func (p *Pending) pruneDeposed(doc *state.Pending) {
	v := p.stack.Inventory
	doc.Leftovers = slices.DeleteFunc(doc.Leftovers, func(entry state.Leftover) bool {
		row := entry.Row()
		// A replaced resource that was put back into use stays in the pending file until the saved
		// state lists the resource. Until then, nothing else records it.
		unsaved := v.InheritedRow(entry.LogicalID, row, time.Time{}) != nil && !inventory.InUse(p.stack.State.Written(), entry.LogicalID, row)
		return entry.Malformed == "" && ((v.InUse(entry.LogicalID, row) && !unsaved) || v.IsDisposed(row))
	})
}
