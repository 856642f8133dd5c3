package state

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/org/cdkd-action/engine/value"
)

// Lock timings. They are part of the format: other tools that write to the bucket rely on them.
const (
	LockTTL      = 30 * time.Minute
	LockInterval = 2 * time.Minute // the time between renewals

	lockRetries = 3 // the number of retries after the first attempt
	// lockExtras is the number of additional attempts allowed when another run's lock blocks an
	// attempt but is gone before it can be read.
	lockExtras = 3
	lockPause  = 2 * time.Second

	// Intervals for polling and reporting during LockOptions.Wait.
	lockLongPause = 5 * time.Second
	lockReport    = 30 * time.Second
)

// A LockRecord is the content of lock.json. It describes the run that holds the lock.
type LockRecord struct {
	Owner     string
	Operation string
	// Acquired is when the lock was taken; Expires when it may be taken over. Zero means unknown.
	Acquired, Expires time.Time
}

// Withdrawing is the operation name that a deploy stores in its lock when it removes or changes
// exports; see [Lock.Announce].
const Withdrawing = "deploy, which takes exports away or changes them"

// Withdraws reports whether the holder may be removing or changing the stack's exports.
func (r LockRecord) Withdraws() bool { return r.Operation == Destroying || r.Operation == Withdrawing }

// Expired reports whether the lock may be taken over. A lock without an expiry time has expired.
func (r LockRecord) Expired(now time.Time) bool { return !now.Before(r.Expires) }

// parseLock parses a lock file. ok is false if the body is not a JSON object.
func parseLock(body []byte) (r LockRecord, ok bool) {
	o, err := value.ParseObject(body)
	if err != nil {
		return r, false
	}
	return LockRecord{
		Owner:     o.String("owner"),
		Operation: o.String("operation"),
		Acquired:  parseMillis(o.Value("timestamp")),
		Expires:   parseMillis(o.Value("expiresAt")),
	}, true
}

func (r LockRecord) marshal() []byte {
	o := value.NewObject(
		"owner", r.Owner,
		"timestamp", value.Int(r.Acquired.UnixMilli()),
		"expiresAt", value.Int(r.Expires.UnixMilli()))
	if r.Operation != "" {
		o.Set("operation", r.Operation)
	}
	b, _ := value.MarshalIndent(o) // encoding strings and numbers cannot fail
	return b
}

// same reports whether two records come from the same write by the same owner.
func (r LockRecord) same(o LockRecord) bool {
	return r.Owner == o.Owner && r.Acquired.Equal(o.Acquired) && r.Expires.Equal(o.Expires)
}

// LockOptions identifies the requester of a lock and sets how long it waits.
type LockOptions struct {
	Owner     string // from NewOwner
	Operation string // shown to other processes: "deploy", "destroy", …
	Subject   string // the noun for the stack in messages; default: "stack"

	// FailFast makes one attempt only.
	FailFast bool
	// Wait is how long to keep trying after the default retries. Waiting, if set, is called with
	// the holder every 30 seconds during that time.
	Wait    time.Duration
	Waiting func(*HeldError)

	// Warn, if set, receives warnings about a takeover, a failed renewal or a lost lock.
	Warn func(text string)
}

// A Lock is a held stack lock. It is renewed in the background until Release.
type Lock struct {
	stack *Stack
	opt   LockOptions

	// TookOver is the expired lock that this one replaced, nil when there was
	// none.
	TookOver *LockRecord

	contended bool // the first attempt found an existing lock

	lost     chan struct{}
	renewNow chan struct{} // requests an immediate renewal
	// announcements carries the requests of Announce to the goroutine that renews the lock.
	announcements chan announcement
	stop          context.CancelFunc // prevents further renewals
	abort         context.CancelFunc // cancels the renewal in progress
	stopped       chan struct{}      // closed when the renewal goroutine exits

	once       sync.Once
	releaseErr error

	mu     sync.Mutex // synchronizes renewals with Record
	record LockRecord
	etag   ETag
	gone   bool // the lock was lost and must not be deleted

	// sent holds the lock renewals that got no response. S3 may have stored any of them.
	sent []LockRecord
}

// Follows reports whether another run held the lock while this run was acquiring it. If so, any of
// the stack's files that were read from S3 during that time may be stale. The argument is the
// result of a [Stack.Presence] call made during that time.
func (l *Lock) Follows(listing Presence) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.contended || (listing.lock != Absent && listing.lock != l.etag)
}

// Lock acquires the stack's lock, or returns a *HeldError. Cancelling ctx stops the wait, but does
// not release an acquired lock; only Release does.
func (k *Stack) Lock(ctx context.Context, opt LockOptions) (*Lock, error) {
	if opt.Subject == "" {
		opt.Subject = "stack"
	}
	if opt.Warn == nil {
		opt.Warn = func(string) {}
	}
	l, err := k.acquire(ctx, opt)
	if err != nil {
		return nil, err
	}
	ctx = context.WithoutCancel(ctx)
	l.renew(ctx)
	if l.TookOver != nil {
		if err := k.recordLockHolderEnd(ctx, l.TookOver); err != nil {
			opt.Warn(err.Error())
		}
	}
	return l, nil
}

// Peek reads the lock without acquiring it. It returns nil if there is none, and a *MalformedError
// if the lock file is invalid.
func (k *Stack) Peek(ctx context.Context) (*LockRecord, error) {
	body, _, err := k.store.get(ctx, k.key(lockName))
	if errors.Is(err, errAbsent) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("read the lock of stack %s in %s: %w", k.Name, k.Region, err)
	}
	r, ok := parseLock(body)
	if !ok {
		return nil, fmt.Errorf("read the lock of stack %s in %s: %w", k.Name, k.Region, k.notALock())
	}
	return &r, nil
}

func (k *Stack) notALock() error {
	return &MalformedError{
		Key:      k.key(lockName),
		Problems: []string{"the content is not a valid lock"},
		Hint:     "remove it with force-unlock",
	}
}

// peek is like Peek, but also returns the ETag, and returns a nil record for an invalid lock file.
func (k *Stack) peek(ctx context.Context) (*LockRecord, ETag, error) {
	body, etag, err := k.store.get(ctx, k.key(lockName))
	if errors.Is(err, errAbsent) {
		return nil, Absent, nil
	}
	if err != nil {
		return nil, Absent, err
	}
	if r, ok := parseLock(body); ok {
		return &r, etag, nil
	}
	return nil, etag, nil
}

// Held returns an error that describes the lock r, as returned by Peek. It is for commands that
// report a lock without trying to acquire it.
func (k *Stack) Held(r LockRecord) *HeldError { return k.heldBy(LockOptions{Subject: "stack"}, &r) }

// Held returns the error that another run would get when it tries to acquire this lock.
func (l *Lock) Held() *HeldError {
	r := l.Record()
	return l.stack.heldBy(l.opt, &r)
}

func (k *Stack) heldBy(opt LockOptions, r *LockRecord) *HeldError {
	e := &HeldError{
		Subject: opt.Subject, Stack: k.Name, Region: k.Region, Seen: time.Now(),
		bucket: k.store.bucket, prefix: k.prefix, profile: k.store.profile, requester: opt.Owner,
	}
	if r != nil {
		e.Readable, e.Owner, e.Operation, e.ExpiresAt = true, r.Owner, r.Operation, r.Expires
	}
	return e
}

// ForceUnlock removes the stack's lock, at both the current and the old-format key, regardless of
// who holds it. It returns the holder, which is nil if the lock file was unreadable, and whether a
// lock file existed.
//
// It first records in the create-token ledger when the holder's run ended at the latest. If that
// run was a destroy, it also records pending deletes. A failure to record either is only a warning.
func (k *Stack) ForceUnlock(ctx context.Context) (holder *LockRecord, existed bool, err error) {
	r, etag, readErr := k.peek(ctx)
	existed = r != nil || etag != Absent || readErr != nil
	if r != nil || etag != Absent {
		err := k.recordLockHolderEnd(ctx, r)
		if r != nil {
			err = errors.Join(err, k.recordInterruptedDestroy(ctx, *r, Absent))
		}
		if err != nil {
			k.store.warn(err.Error())
		}
	}
	for _, key := range []string{k.key(lockName), k.legacyKey(lockName)} {
		if err := k.store.remove(ctx, key); err != nil {
			return r, existed, fmt.Errorf("unlock stack %s in %s: %w", k.Name, k.Region, err)
		}
	}
	k.store.Purge(ctx, k.key(lockName))
	return r, existed, nil // readErr is ignored, because an unreadable lock can still be removed
}
