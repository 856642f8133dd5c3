package state

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"path"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/org/cdkd-action/internal/routine"
)

// batchDelay is how long a write is delayed, so that changes requested at nearly the same time
// share one S3 request.
const batchDelay = 5 * time.Millisecond

// A document is the parsed body of an S3 object that a [batchWriter] writes. It is cloned before each
// change. If a change leaves the document empty, the object is deleted.
type document[D any] interface {
	clone() D
	marshal() ([]byte, error)
	empty() bool
}

// A batchWriter batches one run's writes to one object. Changes requested within a few milliseconds, or
// during a write, share a write. Each write is conditional on the previous ETag, and after a
// conflict all later ones fail.
//
// If a write fails, its callers get the error and their changes are discarded, so that a later
// write does not include them.
type batchWriter[D document[D]] struct {
	store *Store
	key   string
	// ctx is never cancelled, so that a write continues when its caller stops waiting.
	ctx context.Context

	mu          sync.Mutex
	doc         D // the document as it was last written or read
	next        *writeBatch[D]
	busy        chan struct{} // closed when the writer becomes idle; nil while idle
	cancelWrite func()        // cancels the write in progress
	// conflictErr is set once a write conflicts with another process. All later changes fail with this
	// error.
	conflictErr error

	keepVersions atomic.Bool // keep the object's noncurrent S3 versions when it is deleted

	// Owned by the writing goroutine.
	writing context.Context
	etag    ETag
	// unanswered holds the hash of each body that was sent without a definite response. S3 may have
	// stored any of them.
	unanswered [][sha256.Size]byte
	// mayBeGone is set if a delete got no definite response, so the object may no longer exist.
	mayBeGone bool
}

// A writeBatch holds the changes that share one write.
type writeBatch[D any] struct {
	edits []func(D) (changed bool)
	done  chan struct{}
	err   error
}

func newBatchWriter[D document[D]](ctx context.Context, s *Store, key string, doc D, etag ETag) *batchWriter[D] {
	return &batchWriter[D]{store: s, key: key, ctx: context.WithoutCancel(ctx), doc: doc, etag: etag}
}

// current returns the document as last written. The caller must not modify it.
func (s *batchWriter[D]) current() D {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.doc
}

// change applies edit and waits for the write.
func (s *batchWriter[D]) change(ctx context.Context, edit func(D) (changed bool)) error {
	return s.changeAfter(ctx, batchDelay, edit)
}

// changeAfter is like change, with a custom batching delay.
func (s *batchWriter[D]) changeAfter(ctx context.Context, gather time.Duration, edit func(D) (changed bool)) error {
	r, err := s.queueEdit(gather, edit)
	if err != nil {
		return err
	}
	select {
	case <-r.done:
		return r.err
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// queueEdit queues edit without waiting for the write.
func (s *batchWriter[D]) queueEdit(gather time.Duration, edit func(D) (changed bool)) (*writeBatch[D], error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.conflictErr != nil {
		return nil, s.conflictErr
	}
	if s.next == nil {
		s.next = &writeBatch[D]{done: make(chan struct{})}
	}
	s.next.edits = append(s.next.edits, edit)
	if s.busy == nil {
		s.busy = make(chan struct{})
		s.writing, s.cancelWrite = context.WithCancel(s.ctx)
		go s.run(gather, s.busy, s.cancelWrite)
	}
	return s.next, nil
}

// waitIdle waits until no write is in progress.
func (s *batchWriter[D]) waitIdle(ctx context.Context) error {
	s.mu.Lock()
	busy := s.busy
	s.mu.Unlock()
	if busy == nil {
		return nil
	}
	select {
	case <-busy:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// end waits for writes in progress, and cancels them if ctx is done first.
func (s *batchWriter[D]) end(ctx context.Context) {
	if s.waitIdle(ctx) == nil {
		return
	}
	s.mu.Lock()
	busy, cancelWrite := s.busy, s.cancelWrite
	s.mu.Unlock()
	if busy != nil {
		cancelWrite()
		<-busy
	}
}

// run is the writing goroutine. It writes the queued changes in batches, and exits when the queue
// is empty.
func (s *batchWriter[D]) run(gather time.Duration, busy chan struct{}, done func()) {
	defer close(busy)
	defer done()
	time.Sleep(gather)
	for {
		s.mu.Lock()
		r, doc, refused := s.next, s.doc, s.conflictErr
		s.next = nil
		if r == nil {
			s.busy = nil
			s.mu.Unlock()
			return
		}
		s.mu.Unlock()

		if r.err = refused; r.err == nil {
			before := doc
			r.err = routine.Try(func() (err error) {
				doc, err = s.apply(before, r.edits)
				return err
			})
			if fault, ok := errors.AsType[*routine.PanicError](r.err); ok {
				// Report the panic here, because some callers do not wait for the result of their
				// change.
				s.store.warn(fmt.Sprintf("write %s: %v", s.key, fault))
			}
		}
		s.mu.Lock()
		s.doc = doc
		if isConflict(r.err) {
			s.conflictErr = r.err
		}
		s.mu.Unlock()
		close(r.done)
	}
}

// apply applies the edits and writes the result. It returns the new document, or the old one after
// an error.
func (s *batchWriter[D]) apply(doc D, edits []func(D) bool) (D, error) {
	next, changed := doc.clone(), false
	for _, edit := range edits {
		changed = edit(next) || changed
	}
	if !changed {
		return doc, nil
	}
	if err := s.write(next); err != nil {
		return doc, err
	}
	return next, nil
}

// write stores the document. An earlier write may have succeeded although its response was lost,
// which makes this write conflict. In that case write retries with the ETag of the stored version.
func (s *batchWriter[D]) write(next D) error {
	body, err := next.marshal()
	if err != nil {
		return err
	}
	if next.empty() && s.etag == Absent && len(s.unanswered) == 0 {
		return nil // nothing to delete
	}
	var etag ETag
	err = routine.Try(func() (err error) { // a panic loses the response too
		etag, err = s.send(next, body, s.etag)
		return err
	})
	if isConflict(err) && (len(s.unanswered) > 0 || s.mayBeGone) {
		found, e, readErr := s.store.get(s.writing, s.key)
		switch {
		case readErr == nil && slices.Contains(s.unanswered, sha256.Sum256(found)):
			etag, err = s.send(next, body, e)
		case errors.Is(readErr, errAbsent) && next.empty():
			etag, err = Absent, nil
		case errors.Is(readErr, errAbsent) && s.mayBeGone:
			etag, err = s.send(next, body, Absent)
		case readErr != nil && !errors.Is(readErr, errAbsent):
			// Report the failed read instead of the conflict. A conflict stops all later writes,
			// and this one may have been with this run's own earlier write.
			err = readErr
		}
	}
	switch {
	case err == nil:
		s.etag, s.unanswered, s.mayBeGone = etag, nil, false
	case isTransient(err) && next.empty():
		s.mayBeGone = true
	case isTransient(err):
		s.unanswered = append(s.unanswered, sha256.Sum256(body))
	}
	return err
}

func (s *batchWriter[D]) send(next D, body []byte, etag ETag) (ETag, error) {
	if !next.empty() {
		written, err := s.store.persist(s.writing, s.key, body, etag)
		if errors.Is(err, errUnsupported) {
			written, err = s.store.persist(s.writing, s.key, body, Legacy) // the endpoint has no conditional writes, so only the stack lock protects the object
		}
		return written, err
	}
	// The document is empty, so the object must be deleted, but no ETag is known for it. An earlier
	// write whose response was lost may have created the object. Report a conflict, so that the
	// caller reads the object to find out.
	if etag == Absent {
		return Absent, &ConflictError{Key: s.key, ETag: etag}
	}
	err := s.store.removeIf(s.writing, s.key, etag)
	if errors.Is(err, errUnsupported) {
		err = s.store.remove(s.writing, s.key) // the endpoint has no conditional deletes, so only the stack lock protects the object
	}
	if errors.Is(err, errAbsent) {
		err = nil
	}
	// Noncurrent versions of the deleted object still hold resource properties, so delete them too.
	// The create-token ledger is exempt: it keeps its versions, as the state file does.
	if name := path.Base(s.key); err == nil && !s.keepVersions.Load() && name != ledgerName && slices.Contains(objectsWithProperties[:], name) {
		s.store.Purge(s.writing, s.key)
	}
	return Absent, err
}
