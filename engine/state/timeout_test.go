package state

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"testing"
	"testing/synctest"
	"time"
)

// hangs returns an S3 request hook that withholds the response until end is closed. If taken is
// set, the request takes effect first.
func hangs(end <-chan struct{}, taken bool) func(http.ResponseWriter, *http.Request, http.Handler) {
	return func(_ http.ResponseWriter, r *http.Request, next http.Handler) {
		if taken {
			next.ServeHTTP(httptest.NewRecorder(), r)
		}
		<-end
	}
}

// A stalled connection delays a save by a few seconds, and by less once the run is cancelled.
func TestSaveIsRetriedIfTheConnectionHangs(t *testing.T) {
	const backOff = time.Second // the SDK's maximum delay before its first retry
	for _, tt := range []struct {
		name  string
		drain time.Duration // time until the run is cancelled; -1 for never
		taken bool
		least time.Duration
	}{
		{"request not applied", -1, false, attemptTimeout},
		{"request applied and response lost", -1, true, attemptTimeout},
		{"a signal before", 0, false, drainingTimeout},
		{"a signal, and the answer lost", 0, true, drainingTimeout},
		{"a signal soon after", time.Second, false, time.Second + drainingTimeout},
		{"a late signal does not extend the timeout", attemptTimeout - time.Second, false, attemptTimeout},
	} {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				draining := make(chan struct{})
				c, k := inProcessShop(t, func(o *Options) { o.Draining = draining })
				end := make(chan struct{})
				defer close(end)
				c.on("PutObject", recordName, 0, 1, hangs(end, tt.taken))
				if tt.drain == 0 {
					close(draining)
				} else if tt.drain > 0 {
					time.AfterFunc(tt.drain, func() { close(draining) })
				}
				start := time.Now()
				s := NewSaver(t.Context(), k, Absent, SaverOptions{})
				if err := s.Save(NewRecord("Shop", "eu-west-1")); err != nil {
					t.Fatal(err)
				}
				if err := s.Flush(t.Context()); err != nil {
					t.Error(err)
				}
				if d := time.Since(start); d < tt.least || d > tt.least+backOff {
					t.Errorf("saved after %s, want %s plus at most the SDK's retry delay", d, tt.least)
				}
				if !c.has(shopKey + recordName) {
					t.Error("the state file was not written")
				}
			})
		})
	}
}

// A timeout is reported as a missing response, not as a cancellation.
func TestStateReadTimeoutIsReportedAsTransientErrorNotAsCancellation(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, k := inProcessShop(t)
		end := make(chan struct{})
		defer close(end)
		c.on("GetObject", recordName, 0, 0, hangs(end, false))
		_, _, err := k.Read(t.Context())
		if err == nil || errors.Is(err, context.Canceled) || !isTransient(err) {
			t.Errorf("got %v; want a transient error", err)
		}
		if _, ok := errors.AsType[*unansweredError](err); !ok {
			t.Errorf("got %v; want an unansweredError", err)
		}
		ctx, cancel := context.WithCancelCause(t.Context())
		time.AfterFunc(time.Second, func() { cancel(errors.New("enough")) })
		if _, _, err = k.Read(ctx); !errors.Is(err, context.Canceled) {
			t.Errorf("cancelled by the caller: got %v; want context.Canceled", err)
		}
	})
}

// A delete retried after a lost response fails because the object is gone. That counts as success.
func TestDeletingTheStateFileSucceedsEvenIfTheS3ResponseIsLost(t *testing.T) {
	c, k := shop(t)
	record := func() ETag {
		c.PutObject(bucket, recordKey, []byte("{}"))
		o, _ := c.Object(bucket, recordKey)
		return ETag(o.ETag)
	}
	etag := record()
	c.on("DeleteObject", recordName, 0, 1, loseResponse)
	if err := k.Delete(t.Context(), etag); err != nil {
		t.Error(err)
	}
	if c.has(recordKey) {
		t.Error("the state file still exists")
	}
	etag = record()
	c.PutObject(bucket, recordKey, []byte("another's"))
	if err := k.Delete(t.Context(), etag); !isConflict(err) {
		t.Errorf("another process's record: got %v; want a conflict", err)
	}
}

// TimedOut tells a save that got no response from one that was denied. A timed-out save may still
// reach S3, so the run must keep its lock.
func TestTimedOutSaveIsDistinguishedFromADeniedSave(t *testing.T) {
	for _, hung := range []bool{true, false} {
		synctest.Test(t, func(t *testing.T) {
			c, k := inProcessShop(t)
			end := make(chan struct{})
			defer close(end)
			do := failWith(http.StatusForbidden, "AccessDenied")
			if hung {
				do = hangs(end, false)
			}
			c.on("PutObject", recordName, 0, 0, do)
			s := NewSaver(t.Context(), k, Absent, SaverOptions{})
			s.Save(stateWithResources(1))
			if err := s.Flush(t.Context()); err == nil || TimedOut(err) != hung {
				t.Errorf("hung %t: %v; want an error that is TimedOut only if hung", hung, err)
			}
		})
	}
}

// After a signal, state is saved and the lock released even if S3 is slow or fails briefly.
func TestCancelledRunSavesAndUnlocksDespiteSlowS3(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		draining := make(chan struct{})
		c, k := inProcessShop(t, func(o *Options) { o.Draining = draining })
		lock, err := k.Lock(t.Context(), LockOptions{Owner: "me", Operation: "deploy"})
		if err != nil {
			t.Fatal(err)
		}
		c.on("PutObject", recordName, 0, 0, func(w http.ResponseWriter, r *http.Request, next http.Handler) {
			time.Sleep(2 * time.Second)
			next.ServeHTTP(w, r)
		})
		c.on("DeleteObject", lockName, 0, 3, failWith(http.StatusInternalServerError, "InternalError"))
		close(draining)
		start, s := time.Now(), NewSaver(t.Context(), k, Absent, SaverOptions{})
		if err := errors.Join(s.Save(stateWithResources(1)), s.Flush(t.Context())); err != nil || time.Since(start) > 6*time.Second {
			t.Errorf("after %s: %v; want a save within 6s", time.Since(start), err)
		}
		if err := lock.Release(t.Context()); err != nil || c.has(shopKey+lockName) {
			t.Errorf("the lock was not released: %v", err)
		}
	})
}
