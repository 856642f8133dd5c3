package state

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/org/cdkd-action/internal/retry"
)

// A Ledger is a stack's create-token ledger, stored as create-tokens.json. A create that is unsafe
// to repeat, or whose name may already exist, is recorded here before it is sent. If the run dies,
// the next run then knows which resources may exist without being in state.
//
// Only entries that earlier runs wrote count as evidence that the stack owns an existing resource.
// Entries that the current run adds do not.
type Ledger struct {
	stack       *Stack
	unusable    error
	earlierRuns atomic.Pointer[ledgerDoc] // the creates of earlier runs whose resources are not in state
	writer      *batchWriter[*ledgerDoc]
	recorded    atomic.Bool // this run has saved state
	untagged    bool        // new creates get no ownership tag; see Untag
	// beforeSettle is the ledger as it was before SettleAhead removed the finished creates, or nil.
	// [Ledger.Sent] still finds those creates here.
	beforeSettle atomic.Pointer[ledgerDoc]
}

// OpenLedger reads the create-token ledger. The caller must hold the lock. exists, from
// [Presence.Ledger], says whether the ledger is in the bucket. If it is false, no request is sent.
// r is the state as read, or nil. If the state has been deleted since the ledger was written, the
// entries no longer prove ownership and the ledger is reset.
//
// An unreadable ledger is never overwritten. [Ledger.Intend] then returns the read error, so
// creates that must be recorded fail.
func (k *Stack) OpenLedger(ctx context.Context, exists bool, r *Record) *Ledger {
	l := &Ledger{stack: k}
	doc, etag := newLedgerDoc(), Absent
	if exists {
		found, e, err := k.readLedger(ctx)
		switch {
		case err != nil:
			l.unusable = err
		case found != nil:
			etag, doc.exists = e, true
			if r != nil || !found.recorded {
				doc = found
			}
		}
	}
	l.writer = newBatchWriter(ctx, k.store, k.key(ledgerName), doc, etag)
	before := doc.clone()
	maps.DeleteFunc(before.sent, func(id string, e Entry) bool { return e.done(r.Row(id)) })
	l.earlierRuns.Store(before)
	return l
}

// Untag disables the ownership tag for new entries. Entries of earlier runs are unchanged. Call it
// before Intend.
func (l *Ledger) Untag() { l.untagged = true }

// End waits for writes in progress, and cancels them if ctx is done first.
func (l *Ledger) End(ctx context.Context) { l.writer.end(ctx) }

// Remove deletes the ledger. It returns a *ConflictError if another run has taken over the stack
// and changed the ledger. gone is false if this run never saw a ledger or could not read it.
func (l *Ledger) Remove(ctx context.Context) (gone bool, err error) {
	if l.unusable != nil {
		return false, nil
	}
	err = l.writer.changeAfter(ctx, 0, func(d *ledgerDoc) bool {
		d.removed = d.exists
		return d.exists
	})
	return l.writer.current().removed, l.stack.wrapDeleteError(err)
}

// readLedger reads create-tokens.json. It returns nil if there is none.
func (k *Stack) readLedger(ctx context.Context) (*ledgerDoc, ETag, error) {
	key := k.key(ledgerName)
	body, etag, err := k.store.get(ctx, key)
	if errors.Is(err, errAbsent) {
		return nil, Absent, nil
	}
	var d *ledgerDoc
	if err == nil {
		d, err = parseLedger(key, body)
	}
	if err != nil {
		return nil, Absent, fmt.Errorf("read the create-token ledger of stack %s in %s: %w", k.Name, k.Region, err)
	}
	return d, etag, nil
}

// Err returns the error that made the ledger unusable, or nil.
func (l *Ledger) Err() error { return l.unusable }

// Nonce returns the ledger's random ID, which changes when the ledger is deleted or reset, and in
// [Ledger.Renew]. It returns "" if the ledger is unreadable.
func (l *Ledger) Nonce() string {
	if l.unusable != nil {
		return ""
	}
	return l.writer.current().nonce
}

// Open returns, by logical ID, the creates that earlier runs recorded and whose resources are not
// in state.
func (l *Ledger) Open() map[string]Entry { return maps.Clone(l.earlierRuns.Load().sent) }

// Sent returns the ledger entry for a logical ID's create, and that create's ownership tag, even if
// the resource is already in state. It returns the zero Entry if no create is recorded.
func (l *Ledger) Sent(logicalID string) (e Entry, ownerTag string) {
	if l.unusable != nil {
		return Entry{}, ""
	}
	d := l.writer.current()
	e, ok := d.sent[logicalID]
	if was := l.beforeSettle.Load(); !ok && was != nil {
		e, ok = was.sent[logicalID]
	}
	if !ok {
		return Entry{}, ""
	}
	return e, e.OwnerTag(d.nonce, logicalID)
}

// Abandoned returns a time by which the earlier run that left unfinished creates had certainly
// stopped, or the zero time if that is unknown.
func (l *Ledger) Abandoned() time.Time {
	if at := l.earlierRuns.Load().abandonedAt; at != 0 {
		return time.UnixMilli(at)
	}
	return time.Time{}
}

// A Ticket holds the idempotency token and the ownership tag to send with a create.
type Ticket struct {
	Token    string // the idempotency token or, for an Intent with a Name, that name
	OwnerTag string // the value of the ownership tag, or ""
}

// Intend records creates in the ledger and waits for the write. The caller may send the creates
// only if Intend succeeds. Writes are batched: a single intent waits a few milliseconds for others,
// and calls made during a write share the next one.
func (l *Ledger) Intend(ctx context.Context, intents ...Intent) ([]Ticket, error) {
	err := l.unusable
	tickets := make([]Ticket, len(intents))
	if err == nil && len(intents) > 0 {
		var gather time.Duration
		if len(intents) == 1 {
			gather = batchDelay
		}
		err = l.writer.changeAfter(ctx, gather, func(d *ledgerDoc) (changed bool) {
			for i, intent := range intents {
				changed = d.enter(intent, l.untagged) || changed
				e := d.sent[intent.LogicalID]
				tickets[i] = Ticket{Token: e.Token}
				if !l.untagged || !e.ByName() {
					tickets[i].OwnerTag = e.OwnerTag(d.nonce, intent.LogicalID)
				}
			}
			d.exists = d.exists || changed
			d.recorded = d.recorded || l.recorded.Load()
			return changed
		})
	}
	if err != nil {
		return nil, fmt.Errorf("save planned creates to the create-token ledger of stack %s in %s: %w", l.stack.Name, l.stack.Region, err)
	}
	return tickets, nil
}

// enter adds an entry for the create i. If i.Keep is set and the ledger already has an entry for
// the same create, enter updates that entry and keeps its token.
func (d *ledgerDoc) enter(i Intent, withoutTag bool) (changed bool) {
	if old, ok := d.sent[i.LogicalID]; ok && i.Keep && old.Answers(i) {
		kept := old
		kept.settings, kept.Repeated = old.withSettings(i.Settings), i.Repeated
		kept.OwnStack = old.OwnStack || i.OwnStack
		// members records the elements of list properties, such as tags, that attempts of this
		// create have sent. Add this attempt's elements only if the earlier attempt recorded some.
		// Otherwise the earlier elements may be unknown, and a partial list would look complete.
		if old.members != "" {
			kept.members = union(old.members, i.Members)
		}
		if old.places == "" && i.RecordsPlaces {
			kept.places = union(noPlace, i.AssumedPlaces)
		}
		if old.Parent != i.Parent {
			kept.Parent = ""
		}
		if old.Locator != escapeSpaces(i.Locator) {
			kept.Locator = ""
		}
		kept.prerequisites = union("", slices.DeleteFunc(old.Prerequisites(), func(id string) bool { return !slices.Contains(i.Prerequisites, id) }))
		d.sent[i.LogicalID] = kept
		return kept != old
	}
	e := Entry{Base: i.base(), Token: i.Name, FirstSentAt: time.Now().UnixMilli(), Called: i.Called, Retain: i.Retain, Undo: i.Undo, Properties: i.Properties}
	e.planned, e.settings = strings.Join(propertyHashes(i.Planned), " "), e.withSettings(i.Settings)
	e.members, e.Parent, e.Repeated, e.OwnStack = union("", i.Members), i.Parent, i.Repeated, i.OwnStack
	e.prerequisites, e.Locator = union("", i.Prerequisites), escapeSpaces(i.Locator)
	for _, id := range i.LookAlikes {
		e.older = strings.TrimSpace(e.older + " " + shortHash(id)) // stored as hashes, because some physical IDs are secrets
	}
	if i.RecordsPlaces {
		e.places = noPlace
	}
	if i.Clears != "" {
		e.clears = shortHash(i.Clears)
	}
	if e.Token == "" {
		e.Token = retry.Token(16)
		if withoutTag {
			e.Token = untagged + e.Token[len(untagged):]
		}
	}
	d.sent[i.LogicalID], d.addedByThisRun[i.LogicalID] = e, true
	return true
}

// Sending adds the current time and the properties to the entry of a create that is about to be
// sent. The caller must already have searched AWS for a resource from any earlier attempt. Set
// vacant if the older resources that could be mistaken for this create's result
// ([Intent.LookAlikes]) no longer exist.
//
// Sending does not wait for the write, because the entry is valid without this update.
func (l *Ledger) Sending(logicalID, properties string, vacant bool) {
	if l.unusable != nil {
		return
	}
	at := time.Now()
	l.writer.queueEdit(0, func(d *ledgerDoc) bool { return d.sending(logicalID, properties, vacant, at) })
}

// SendingTo is like Sending, but also records the places that the create writes to, and waits for the write.
// Each place is one word. properties may be "".
func (l *Ledger) SendingTo(ctx context.Context, logicalID, properties string, vacant bool, places []string) error {
	at := time.Now()
	return l.amend(ctx, func(d *ledgerDoc) bool {
		e, ok := d.sent[logicalID]
		if !ok {
			return false
		}
		e.places = union(e.places, places)
		d.sent[logicalID] = e
		if properties != "" {
			d.sending(logicalID, properties, vacant, at)
		}
		return true
	})
}

func (d *ledgerDoc) sending(logicalID, properties string, vacant bool, at time.Time) (changed bool) {
	e, ok := d.sent[logicalID]
	if ok {
		e.Properties, e.planned, e.FirstSentAt, e.FailedAt = properties, "", at.UnixMilli(), 0
		if vacant {
			e.older = ""
		}
		d.sent[logicalID] = e
	}
	return ok
}

// Entries returns all entries, including those whose resource is already in state.
func (l *Ledger) Entries() (map[string]Entry, error) {
	return maps.Clone(l.writer.current().sent), l.unusable
}

// Renote replaces the resource properties stored in ledger entries. properties maps each entry's
// key to the new value, or to "" to clear it.
func (l *Ledger) Renote(ctx context.Context, properties map[string]string) error {
	return l.amend(ctx, func(d *ledgerDoc) bool {
		for id, noted := range properties {
			e := d.sent[id]
			e.Properties = noted
			d.sent[id] = e
		}
		return len(properties) > 0
	})
}

// SetAside moves the entries of unfinished creates to new keys (see [Aside]). A new create for the
// same logical ID would otherwise overwrite the entry, and with it the evidence that a resource may
// exist. [Ledger.Open] still returns the moved entries.
func (l *Ledger) SetAside(ctx context.Context, logicalIDs ...string) error {
	err := l.amend(ctx, func(d *ledgerDoc) bool { return d.setAside(logicalIDs) })
	for stored := err != nil; !stored; {
		was := l.earlierRuns.Load()
		before := was.clone()
		before.setAside(logicalIDs)
		stored = l.earlierRuns.CompareAndSwap(was, before)
	}
	return err
}

func (d *ledgerDoc) setAside(logicalIDs []string) (changed bool) {
	for _, id := range logicalIDs {
		if e, ok := d.sent[id]; ok {
			delete(d.sent, id)
			if other, taken := d.sent[Aside(id, e)]; taken && e.ByName() && other.FirstSentAt != e.FirstSentAt {
				// The new key is taken by an earlier create with the same physical name. Move that
				// entry to a third key instead of overwriting it, because its resource has a
				// different ownership tag.
				d.sent[id+"@"+shortHash(fmt.Sprint(other.Token, " ", other.FirstSentAt))] = other
			}
			d.sent[Aside(id, e)], d.addedByThisRun[Aside(id, e)] = e, d.addedByThisRun[id]
			changed = true
		}
	}
	return changed
}

// Recorded notes in the ledger, if there is one, that the stack's state has been saved. A later run
// that finds this flag but no state knows that the state was deleted. Recorded does not wait for
// the write.
func (l *Ledger) Recorded() {
	if l.recorded.Swap(true) || l.unusable != nil {
		return
	}
	l.writer.queueEdit(batchDelay, func(d *ledgerDoc) bool {
		changed := d.exists && !d.recorded
		d.recorded = true
		return changed
	})
}

// Begin writes an empty ledger if there is none. Call it before storing [Ledger.Nonce] in another
// object, such as pending.json.
func (l *Ledger) Begin(ctx context.Context) error {
	if l.unusable == nil && l.writer.current().exists {
		return nil
	}
	return l.amend(ctx, func(d *ledgerDoc) bool {
		changed := !d.exists
		d.exists, d.recorded = true, d.recorded || l.recorded.Load()
		return changed
	})
}

// Drop removes entries whose resources are in state, deleted or abandoned.
func (l *Ledger) Drop(ctx context.Context, logicalIDs ...string) error {
	return l.amend(ctx, func(d *ledgerDoc) bool { return d.drop(logicalIDs) })
}

// Renew is like Drop for resources that the stack gives up on purpose, for example by orphaning
// them. It also changes the ledger's nonce, so that a later create does not reuse a token, unless a
// remaining entry's ownership tag depends on the nonce.
func (l *Ledger) Renew(ctx context.Context, logicalIDs ...string) error {
	return l.amend(ctx, func(d *ledgerDoc) bool {
		d.drop(logicalIDs)
		// An entry whose Token is a physical name derives its ownership tag from the nonce, so the
		// nonce must not change while such an entry remains.
		if !slices.ContainsFunc(slices.Collect(maps.Values(d.sent)), Entry.ByName) {
			d.nonce = newLedgerDoc().nonce
		}
		return d.exists
	})
}

func (d *ledgerDoc) drop(logicalIDs []string) (changed bool) {
	for _, id := range logicalIDs {
		if _, ok := d.sent[id]; ok {
			delete(d.sent, id)
			changed = true
		}
	}
	return changed
}

func (l *Ledger) amend(ctx context.Context, edit func(*ledgerDoc) bool) error {
	err := l.unusable
	if err == nil {
		err = l.writer.change(ctx, edit)
	}
	if err != nil {
		return fmt.Errorf("update the create-token ledger of stack %s in %s: %w", l.stack.Name, l.stack.Region, err)
	}
	return nil
}
