package state

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/org/cdkd-action/internal/routine"
)

// A Saver writes one stack's state in the background, one write at a time. Saves that arrive close
// together, or during a write, share the next write. Each write is conditional on the ETag of the
// previous one.
//
// After a conflict, another process owns the state and all later writes fail. Any other failure is
// reported, and the next write uses the same ETag.
type Saver struct {
	stack *Stack
	ctx   context.Context // used only for its values: saves continue after the run is cancelled
	opt   SaverOptions

	conflict chan struct{}

	// Owned by the writing goroutine.
	writing context.Context
	rows    rowCache
	// unanswered holds the hash of each body that was sent without a definite response. S3 may have
	// stored any of them.
	unanswered [][sha256.Size]byte
	upgraded   int  // the newest schema version that an upgrade warning has named
	warned     bool // a failure has been reported since the last successful write

	mu            sync.Mutex
	etag          ETag
	written       *Record       // the state as it was last written or read
	next          *Record       // the state that is waiting to be written
	sent          *Record       // the state in the latest write, which may be in progress
	busy          chan struct{} // closed when the writer becomes idle; nil while idle
	awaited       int           // callers waiting in Flush
	expectedSaves int           // outstanding Expect calls
	expecting     bool          // the next write is waiting for a save that Expect announced
	cancelDelay   func()        // ends the batching delay; nil if there is none
	cancelWrite   func()        // cancels the write in progress
	err           error         // the latest write's error; a conflict is permanent
	writeDone     chan struct{} // closed after the next write; nil without waiters
	stopped       bool
}

// SaverOptions configures a Saver. The zero value is valid.
type SaverOptions struct {
	// Read is the state that was read with the ETag passed to [NewSaver].
	Read *Record
	// Warn, if set, is called for the first of consecutive failed saves. A later save may still
	// succeed.
	Warn func(text string)
	// Gather is how long an S3 write is delayed, so that further saves can share it. There is no
	// delay if a caller is waiting for the write.
	Gather time.Duration
	// Patience is how long an S3 write is delayed, instead of Gather, if [Saver.Expect] has
	// announced another save. It applies only to a write that directly follows another write.
	Patience time.Duration
	// Saved, when set, is called after every write, one call at a time.
	Saved func(ETag)
}

// NewSaver returns a Saver that starts from the ETag that Read returned. Saves continue after ctx
// is cancelled, until End.
func NewSaver(ctx context.Context, k *Stack, read ETag, opt SaverOptions) *Saver {
	return &Saver{stack: k, ctx: context.WithoutCancel(ctx), opt: opt, etag: read, written: opt.Read, conflict: make(chan struct{})}
}

// Save queues a copy of r for writing, and does not wait. It fails only after a conflict.
func (s *Saver) Save(r *Record) error { return s.enqueue(r.Clone()) }

// SaveShared is like Save, but does not copy each Resource. The caller may replace entries of
// r.Resources afterwards, but must never modify one.
func (s *Saver) SaveShared(r *Record) error { return s.enqueue(r.cloneWith(maps.Clone(r.Resources))) }

func (s *Saver) enqueue(next *Record) error {
	next.StackName, next.Region = s.stack.Name, s.stack.Region
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.stopped {
		return s.err
	}
	s.next = next
	if s.busy == nil {
		s.busy = make(chan struct{})
		s.writing, s.cancelWrite = context.WithCancel(s.ctx)
		go s.run(s.busy, s.cancelWrite)
	}
	return nil
}

// Expect announces that Save is about to be called, so that the next write can wait briefly to
// include it. Call the returned function after that Save, or once it is clear that there will be
// none.
func (s *Saver) Expect() (done func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.expectedSaves++
	return sync.OnceFunc(func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.expectedSaves--
		if s.expectedSaves == 0 && s.expecting {
			s.endDelay()
		}
	})
}

// Says reports whether r equals the state in the latest S3 write, in which case r need not be
// saved. That write may still be in progress.
func (s *Saver) Says(r *Record) bool {
	s.mu.Lock()
	sent, other := s.sent, s.next != nil || s.err != nil
	s.mu.Unlock()
	if sent == nil || other {
		return false
	}
	next := r.Clone()
	next.StackName, next.Region, next.LastModified = sent.StackName, sent.Region, sent.LastModified
	a, errA := next.Marshal()
	b, errB := sent.Marshal()
	return errA == nil && errB == nil && bytes.Equal(a, b)
}

// Flush waits until everything given to Save is written, and returns nil only
// if it is.
func (s *Saver) Flush(ctx context.Context) error {
	s.mu.Lock()
	s.awaited++
	s.endDelay()
	s.mu.Unlock()
	defer func() {
		s.mu.Lock()
		s.awaited--
		s.mu.Unlock()
	}()
	for {
		s.mu.Lock()
		busy, err := s.busy, s.err
		s.mu.Unlock()
		if busy == nil {
			return err
		}
		select {
		case <-busy:
		case <-ctx.Done():
			return s.wrapSaveError(context.Cause(ctx))
		}
	}
}

// Wrote waits until a state that satisfies ok has been written, skipping any batching delay. It
// fails only when ctx is done.
func (s *Saver) Wrote(ctx context.Context, ok func(*Record) bool) error {
	for {
		s.mu.Lock()
		if s.written != nil && ok(s.written) {
			s.mu.Unlock()
			return nil
		}
		s.endDelay()
		if s.writeDone == nil {
			s.writeDone = make(chan struct{})
		}
		turn := s.writeDone
		s.mu.Unlock()
		select {
		case <-turn:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// endDelay ends the batching delay. The caller holds s.mu.
func (s *Saver) endDelay() {
	if s.cancelDelay != nil {
		s.cancelDelay()
	}
}

// gather waits briefly, so that nearly simultaneous calls to Save share one S3 write.
func (s *Saver) gather(follows bool) {
	s.mu.Lock()
	if s.opt.Gather <= 0 || s.next == nil || s.awaited > 0 {
		s.mu.Unlock()
		return
	}
	limit := s.opt.Gather
	if s.expecting = follows && s.expectedSaves > 0; s.expecting {
		limit = max(limit, s.opt.Patience)
	}
	wait, cancelDelay := context.WithTimeout(s.writing, limit)
	s.cancelDelay = cancelDelay
	s.mu.Unlock()
	<-wait.Done()
	s.mu.Lock()
	defer s.mu.Unlock()
	s.cancelDelay = nil
	cancelDelay()
}

// Discard drops the queued save and waits for the write in progress. Call it before deleting the
// state.
func (s *Saver) Discard(ctx context.Context) error {
	s.mu.Lock()
	s.next = nil
	s.mu.Unlock()
	return s.Flush(ctx)
}

// End drops the queued save, cancels the write in progress and waits for the writer to exit.
func (s *Saver) End() {
	s.mu.Lock()
	busy, cancelWrite := s.busy, s.cancelWrite
	s.next = nil
	s.mu.Unlock()
	if busy != nil {
		cancelWrite()
		<-busy
	}
}

// Conflict is closed when a save fails because another process wrote the state.
func (s *Saver) Conflict() <-chan struct{} { return s.conflict }

// ETag returns the ETag last written or read.
func (s *Saver) ETag() ETag {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.etag
}

// Written returns the state as last written or read. The caller must not modify it.
func (s *Saver) Written() *Record {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.written
}

// run is the writing goroutine. It writes the latest queued state, and exits when no more is
// queued.
func (s *Saver) run(busy chan struct{}, done func()) {
	defer close(busy)
	defer done()
	for follows := false; ; follows = true {
		s.gather(follows)
		s.mu.Lock()
		next, etag := s.next, s.etag
		s.next = nil
		if next == nil || s.stopped {
			s.busy = nil
			s.mu.Unlock()
			return
		}
		next.LastModified = time.Now().UnixMilli()
		s.sent = next
		s.mu.Unlock()

		var written ETag
		err := routine.Try(func() (err error) {
			written, err = s.write(next, etag)
			return err
		})
		if err != nil {
			err = s.wrapSaveError(err)
		}
		s.mu.Lock()
		s.err = err
		if err == nil {
			s.etag, s.written = written, next
		}
		s.stopped = isConflict(err)
		if s.writeDone != nil {
			close(s.writeDone)
			s.writeDone = nil
		}
		s.mu.Unlock()

		switch {
		case err == nil:
			s.warned = false
			if etag == Legacy {
				s.dropLegacy()
			}
			if s.opt.Saved != nil {
				s.opt.Saved(written)
			}
		case isConflict(err):
			close(s.conflict)
		// Do not warn about a cancelled write, because the caller that cancelled it reports that.
		case !s.warned && s.writing.Err() == nil:
			s.warned = true
			s.warn(err.Error())
		}
	}
}

// write saves the state. An earlier write may have succeeded although its response was lost, which
// makes this write conflict. In that case write retries with the ETag of the stored version.
func (s *Saver) write(r *Record, etag ETag) (ETag, error) {
	if version, reason := versionFor(r); reason != "" && version > s.upgraded {
		s.upgraded = version
		s.warn(fmt.Sprintf("upgrading the state of stack %s from schema version %d to %d because %s; older cdkd releases cannot read it", printable(s.stack.Name), r.Version, version, reason))
	}
	body, err := s.stack.body(r, &s.rows)
	if err != nil {
		return "", err
	}
	written, err := s.stack.saveRecord(s.writing, body, etag)
	if isConflict(err) && len(s.unanswered) > 0 {
		found, e, readErr := s.stack.store.get(s.writing, s.stack.key(recordName))
		switch {
		case readErr == nil && slices.Contains(s.unanswered, sha256.Sum256(found)):
			written, err = s.stack.saveRecord(s.writing, body, e)
		case readErr != nil && !errors.Is(readErr, errAbsent):
			// Report the failed read instead of the ETag conflict. A conflict stops all later
			// writes, and this conflict may have been caused by this run's own earlier write.
			err = readErr
		}
	}
	switch {
	case err == nil:
		s.unanswered = nil
	case isTransient(err):
		s.unanswered = append(s.unanswered, sha256.Sum256(body))
	}
	return written, err
}

func (s *Saver) warn(text string) {
	if s.opt.Warn != nil {
		s.opt.Warn(text)
	}
}

func (s *Saver) wrapSaveError(err error) error {
	return fmt.Errorf("save the state of stack %s in %s: %w", s.stack.Name, s.stack.Region, err)
}

// dropLegacy deletes the state file at the old-format key, which has no region, after the state has
// been saved at the current key.
func (s *Saver) dropLegacy() {
	key := s.stack.legacyKey(recordName)
	if err := s.stack.store.remove(s.writing, key); err != nil {
		s.warn(fmt.Sprintf("the state file was moved, but the old file could not be deleted: %v", err))
	}
}

func (k *Stack) saveRecord(ctx context.Context, body []byte, etag ETag) (ETag, error) {
	return k.store.persist(ctx, k.key(recordName), body, etag)
}
