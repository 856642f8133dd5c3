package state

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
)

const recordKey = shopKey + recordName

// stateWithResources returns a state with n resources.
func stateWithResources(n int) *Record {
	r := NewRecord("Shop", "eu-west-1")
	for i := range n {
		r.Set(fmt.Sprint("R", i), &Resource{PhysicalID: fmt.Sprint("p", i), ResourceType: "T"})
	}
	return r
}

func (c *cloud) savedRows(t *testing.T) int {
	t.Helper()
	r, err := ParseRecord(recordKey, []byte(c.body(t, recordKey)))
	if err != nil {
		t.Fatal(err)
	}
	return len(r.Resources)
}

func TestSavesAreSerializedAndBatched(t *testing.T) {
	c, k := shop(t)
	under, release := make(chan struct{}), make(chan struct{})
	c.on("PutObject", recordName, 0, 1, beforeRequest(func() { close(under); <-release }))
	s := NewSaver(t.Context(), k, Absent, SaverOptions{})
	for i := range 6 {
		if err := s.Save(stateWithResources(i + 1)); err != nil {
			t.Fatal(err)
		}
		if i == 0 {
			// Wait until the first S3 write starts, so that the other five saves share the second
			// write.
			<-under
		}
	}
	close(release)
	if err := s.Flush(t.Context()); err != nil {
		t.Fatal(err)
	}
	c.wantRequests(t, "PutObject "+recordKey, "PutObject "+recordKey)
	if n := c.savedRows(t); n != 6 {
		t.Errorf("%d resources saved, want 6", n)
	}
	if o, _ := c.Object(bucket, recordKey); ETag(o.ETag) != s.ETag() || o.ContentType != "application/json" {
		t.Errorf("etag %s and type %s in the bucket, the saver has %s; want equal ETags and application/json", o.ETag, o.ContentType, s.ETag())
	}
}

// State need not be saved again if it has been written or is being written. It must be saved again
// if the write failed or a different state is queued.
func TestUnchangedStateNeedsNoSecondSave(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, k := inProcessShop(t)
		release := make(chan struct{})
		c.on("PutObject", recordName, 0, 1, beforeRequest(func() { <-release }))
		s := NewSaver(t.Context(), k, Absent, SaverOptions{})
		says := func(when string, n int, want bool) {
			t.Helper()
			if got := s.Says(stateWithResources(n)); got != want {
				t.Errorf("%s: Says with %d rows is %t; want the opposite", when, n, got)
			}
		}
		says("at first", 1, false)
		s.Save(stateWithResources(1))
		synctest.Wait()
		says("on its way", 1, true)
		says("on its way", 2, false)
		s.Save(stateWithResources(2))
		says("with another behind it", 1, false)
		close(release)
		if err := s.Flush(t.Context()); err != nil {
			t.Fatal(err)
		}
		says("written", 2, true)
		c.on("PutObject", recordName, 0, 1, failWith(http.StatusForbidden, finalDenial))
		s.Save(stateWithResources(3))
		if s.Flush(t.Context()) == nil {
			t.Fatal("want Flush to fail")
		}
		says("failed", 3, false)
	})
}

func TestDiscardDropsQueuedSavesAndWaitsForTheWriteInProgress(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, k := inProcessShop(t)
		release := make(chan struct{})
		c.on("PutObject", recordName, 0, 1, beforeRequest(func() { <-release }))
		s := NewSaver(t.Context(), k, Absent, SaverOptions{})
		s.Save(stateWithResources(1))
		synctest.Wait() // the write is in flight
		s.Save(stateWithResources(2))
		discarded := make(chan error)
		go func() { discarded <- s.Discard(t.Context()) }()
		synctest.Wait()
		close(release)
		if err := <-discarded; err != nil {
			t.Fatal(err)
		}
		c.wantRequests(t, "PutObject "+recordKey)
		if err := k.Delete(t.Context(), s.ETag()); err != nil || c.has(recordKey) {
			t.Errorf("Delete returned %v, state file exists: %v; want the state deleted", err, c.has(recordKey))
		}
	})
}

func TestSaveSetsStackRegionAndTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, k := inProcessShop(t)
		r := &Record{Version: 8, StackName: "Other", Region: "us-east-1", Resources: map[string]*Resource{}}
		s := NewSaver(t.Context(), k, Absent, SaverOptions{})
		s.Save(r)
		if err := s.Flush(t.Context()); err != nil {
			t.Fatal(err)
		}
		want := "{\n  \"version\": 8,\n  \"stackName\": \"Shop\",\n  \"region\": \"eu-west-1\",\n  \"resources\": {},\n  \"lastModified\": 946684800000\n}"
		if diff := cmp.Diff(want, c.body(t, recordKey)); diff != "" {
			t.Errorf("(-want +got):\n%s", diff)
		}
		if r.StackName != "Other" {
			t.Error("the caller's record was changed")
		}
	})
}

func TestSavesFailAfterAnotherProcessChangesTheState(t *testing.T) {
	for _, tt := range []struct {
		name string
		read ETag
		act  func(*testing.T, *cloud, *Stack)
	}{
		{
			"the first save of a stack that is not new", Absent,
			func(t *testing.T, c *cloud, _ *Stack) { c.PutObject(bucket, recordKey, []byte("theirs")) },
		},
		{
			"a record written by another process since", `"0123456789abcdef0123456789abcdef"`,
			func(t *testing.T, c *cloud, _ *Stack) { c.PutObject(bucket, recordKey, []byte("theirs")) },
		},
		{
			"a record deleted by another process since", `"0123456789abcdef0123456789abcdef"`,
			func(t *testing.T, c *cloud, _ *Stack) {},
		},
	} {
		t.Run(tt.name, func(t *testing.T) {
			c, k := shop(t)
			tt.act(t, c, k)
			s := NewSaver(t.Context(), k, tt.read, SaverOptions{})
			s.Save(stateWithResources(1))
			err := s.Flush(t.Context())
			if e := as[*ConflictError](t, err); e.Key != recordKey || e.ETag != tt.read {
				t.Errorf("got %+v; want the state's key and the ETag that was read", e)
			}
			<-s.Conflict()
			c.requests()
			as[*ConflictError](t, s.Save(stateWithResources(2))) // after a conflict, every later save fails too
			as[*ConflictError](t, s.Flush(t.Context()))
			c.wantRequests(t)
			if c.has(recordKey) && c.body(t, recordKey) != "theirs" {
				t.Error("the other process's state was overwritten")
			}
		})
	}
}

func TestSaveSucceedsDespiteALostResponse(t *testing.T) {
	for _, tt := range []struct {
		name   string
		losses int
	}{
		{"sent again by the SDK", 1},
		{"sent again by the saver", 4},
	} {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c, k := inProcessShop(t)
				c.on("PutObject", recordName, 0, tt.losses, loseResponse)
				s := NewSaver(t.Context(), k, Absent, SaverOptions{})
				s.Save(stateWithResources(1))
				if err := s.Flush(t.Context()); err != nil {
					t.Fatal(err)
				}
				s.Save(stateWithResources(2)) // this save needs the ETag of the write whose response was lost
				if err := s.Flush(t.Context()); err != nil {
					t.Fatal(err)
				}
				if n := c.savedRows(t); n != 2 {
					t.Errorf("%d resources saved, want 2", n)
				}
			})
		})
	}
}

func TestSaveRetriesTransientErrors(t *testing.T) {
	for _, tt := range []struct {
		name string
		do   func(http.ResponseWriter, *http.Request, http.Handler)
	}{
		{"a dropped connection", dropConnection},
		{"a server's error", failWith(http.StatusInternalServerError, "InternalError")},
		{"throttling", failWith(http.StatusServiceUnavailable, "SlowDown")},
	} {
		t.Run(tt.name+"", func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c, k := inProcessShop(t)
				c.on("PutObject", recordName, 0, 7, tt.do)
				s := NewSaver(t.Context(), k, Absent, SaverOptions{})
				s.Save(stateWithResources(1))
				if err := s.Flush(t.Context()); err != nil {
					t.Fatal(err)
				}
				if n := c.savedRows(t); n != 1 {
					t.Errorf("%d resources saved, want 1", n)
				}
			})
		})
	}
}

func TestFailedSaveWarnsAndLaterSavesContinue(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, k := inProcessShop(t)
		n := new(warningLog)
		s := NewSaver(t.Context(), k, Absent, SaverOptions{Warn: n.add})
		s.Save(stateWithResources(1))
		if err := s.Flush(t.Context()); err != nil {
			t.Fatal(err)
		}
		etag := s.ETag()
		down := true
		c.on("PutObject", recordName, 0, 0, func(w http.ResponseWriter, r *http.Request, next http.Handler) {
			if down {
				panic(http.ErrAbortHandler)
			}
			next.ServeHTTP(w, r)
		})
		start := time.Now()
		s.Save(stateWithResources(2))
		err := s.Flush(t.Context())
		if err == nil || isConflict(err) || len(n.all()) != 1 {
			t.Fatalf("got %v, warnings %q; want a non-conflict error and one warning", err, n.all())
		}
		if d := time.Since(start); d < 15*time.Second || d > persistTime+time.Second {
			t.Errorf("gave up after %s, want about %s", d, persistTime)
		}
		if s.ETag() != etag {
			t.Error("the version changed without a write")
		}
		s.Save(stateWithResources(2))
		if err := s.Flush(t.Context()); err == nil || len(n.all()) != 1 {
			t.Errorf("second failed save: %v, warnings %q; want an error and no new warning", err, n.all())
		}
		down = false
		s.Save(stateWithResources(3))
		if err := s.Flush(t.Context()); err != nil || c.savedRows(t) != 3 {
			t.Errorf("the next save: %v, %d rows; want 3 rows saved", err, c.savedRows(t))
		}
		down = true
		s.Save(stateWithResources(4))
		if err := s.Flush(t.Context()); err == nil || len(n.all()) != 2 {
			t.Errorf("failed save after a successful save: %v, warnings %q; want an error and a second warning", err, n.all())
		}
	})
}

func TestSaveRetriesVerifyingAWriteWhoseResponseWasLost(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, k := inProcessShop(t)
		c.on("PutObject", recordName, 0, 1, loseResponse)
		c.on("GetObject", recordName, 0, 4, dropConnection) // reading the state back fails temporarily
		s := NewSaver(t.Context(), k, Absent, SaverOptions{})
		s.Save(stateWithResources(1))
		if err := s.Flush(t.Context()); err != nil || c.savedRows(t) != 1 {
			t.Errorf("got %v; want one row saved", err)
		}
	})
}

func TestSaveSucceedsAfterAnEarlierSaveGotNoResponse(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, k := inProcessShop(t)
		s := NewSaver(t.Context(), k, Absent, SaverOptions{})
		down := true
		c.on("PutObject", recordName, 0, 1, loseResponse) // the write succeeds, then responses stop for a while
		c.on("PutObject", recordName, 0, 0, func(w http.ResponseWriter, r *http.Request, next http.Handler) {
			if down {
				panic(http.ErrAbortHandler)
			}
			next.ServeHTTP(w, r)
		})
		s.Save(stateWithResources(1))
		if err := s.Flush(t.Context()); err == nil {
			t.Fatal("want Flush to fail without a response")
		}
		down = false
		s.Save(stateWithResources(2))
		if err := s.Flush(t.Context()); err != nil || c.savedRows(t) != 2 {
			t.Errorf("the next save: %v; want two rows saved", err)
		}
	})
}

func TestDeniedSaveNamesThePermissionAndIsNotRetried(t *testing.T) {
	c, k := shop(t)
	c.on("PutObject", recordName, 0, 0, failWith(http.StatusForbidden, finalDenial))
	n := new(warningLog)
	s := NewSaver(t.Context(), k, Absent, SaverOptions{Warn: n.add})
	s.Save(stateWithResources(1))
	e := as[*AccessError](t, s.Flush(t.Context()))
	if e.Permission != "s3:PutObject" || e.Bucket != bucket || len(n.all()) != 1 {
		t.Errorf("got %+v, warnings %q; want s3:PutObject on the bucket and one warning", e, n.all())
	}
	c.wantRequests(t, "PutObject "+recordKey) // a denied write is not retried
}

func TestFirstSaveSucceedsIfS3LacksConditionalWrites(t *testing.T) {
	c, k := shop(t)
	c.on("PutObject", recordName, 0, 0, func(w http.ResponseWriter, r *http.Request, next http.Handler) {
		if r.Header.Get("If-None-Match") != "" {
			failWith(http.StatusNotImplemented, "NotImplemented")(w, r, next)
			return
		}
		next.ServeHTTP(w, r)
	})
	s := NewSaver(t.Context(), k, Absent, SaverOptions{})
	s.Save(stateWithResources(1))
	if err := s.Flush(t.Context()); err != nil || c.savedRows(t) != 1 {
		t.Errorf("got %v; want one row saved", err)
	}
}

func TestSaveMigratesOldStateToARegionalS3Key(t *testing.T) {
	c, k := shop(t)
	const legacy = "cdkd/Shop/state.json"
	c.PutObject(bucket, legacy, testdata(t, "records/v1.json"))
	r, etag, err := k.Read(t.Context())
	if err != nil || etag != Legacy || len(r.Resources) != 2 {
		t.Fatalf("read %+v, %q, %v; want legacy state with two resources", r, etag, err)
	}
	s := NewSaver(t.Context(), k, etag, SaverOptions{})
	c.requests()
	for range 2 {
		s.Save(r)
		if err := s.Flush(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	c.wantRequests(t, "PutObject "+recordKey, "DeleteObject "+legacy, "PutObject "+recordKey)
}

func TestStateIsSavedAfterTheRunIsCancelled(t *testing.T) {
	c, k := shop(t)
	ctx, cancel := context.WithCancel(t.Context())
	s := NewSaver(ctx, k, Absent, SaverOptions{})
	cancel()
	s.Save(stateWithResources(1))
	if err := s.Flush(t.Context()); err != nil || c.savedRows(t) != 1 {
		t.Errorf("got %v; want one row saved", err)
	}
}

func TestFlushStopsWaitingWhenItsContextIsCancelled(t *testing.T) {
	c, k := shop(t)
	release := make(chan struct{})
	c.on("PutObject", recordName, 0, 1, beforeRequest(func() { <-release }))
	s := NewSaver(t.Context(), k, Absent, SaverOptions{})
	s.Save(stateWithResources(1))
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if err := s.Flush(ctx); !errors.Is(err, context.Canceled) || !strings.Contains(err.Error(), "Shop") {
		t.Errorf("got %v; want context.Canceled with the stack's name", err)
	}
	close(release)
	if err := s.Flush(t.Context()); err != nil {
		t.Error(err)
	}
}

// With many concurrent saves, the last state is the one stored. Run with -race.
func TestConcurrentSavesStoreTheLastState(t *testing.T) {
	c, k := shop(t)
	var saved []ETag
	s := NewSaver(t.Context(), k, Absent, SaverOptions{Saved: func(e ETag) { saved = append(saved, e) }})
	var mu sync.Mutex
	record := NewRecord("Shop", "eu-west-1")
	var wg sync.WaitGroup
	const n = 50
	for i := range n {
		wg.Go(func() {
			mu.Lock()
			defer mu.Unlock()
			record.Set(fmt.Sprint("R", i), &Resource{PhysicalID: "p", ResourceType: "T"})
			if err := s.Save(record); err != nil {
				t.Error(err)
			}
		})
	}
	wg.Wait()
	if err := s.Flush(t.Context()); err != nil {
		t.Fatal(err)
	}
	if got := c.savedRows(t); got != n {
		t.Errorf("%d resources saved, want %d", got, n)
	}
	if len(saved) == 0 || saved[len(saved)-1] != s.ETag() {
		t.Errorf("Saved received %v; want the last to be %s", saved, s.ETag())
	}
}

// Nearly simultaneous saves share a write, and Flush skips the batching delay.
func TestNearlySimultaneousStateSavesAreBatchedIntoOneS3Write(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, k := inProcessShop(t)
		s := NewSaver(t.Context(), k, Absent, SaverOptions{Gather: 10 * time.Millisecond})
		s.Save(stateWithResources(1))
		time.Sleep(9 * time.Millisecond)
		s.Save(stateWithResources(2))
		time.Sleep(time.Second)
		c.wantRequests(t, "PutObject "+recordKey)
		if n := c.savedRows(t); n != 2 {
			t.Errorf("%d resources saved without Flush, want 2", n)
		}

		start := time.Now()
		s.Save(stateWithResources(3))
		synctest.Wait()
		if err := s.Flush(t.Context()); err != nil || time.Since(start) >= 10*time.Millisecond {
			t.Errorf("waited for %s: %v; want no batching delay", time.Since(start), err)
		}
		if n := c.savedRows(t); n != 3 {
			t.Errorf("%d resources saved after Flush, want 3", n)
		}

		s.Save(stateWithResources(4))
		synctest.Wait()
		if err := s.Discard(t.Context()); err != nil {
			t.Error(err)
		}
		s.Save(stateWithResources(5))
		synctest.Wait()
		s.End()
		if n := c.savedRows(t); n != 3 {
			t.Errorf("%d resources in state after Discard and End, want 3", n)
		}
	})
}

// A write that directly follows another waits for a save that Expect announced, for at most
// SaverOptions.Patience.
func TestStateWriteIsDelayedToIncludeAnExpectedChange(t *testing.T) {
	for name, tt := range map[string]struct {
		comes time.Duration // the delay from the first write to the announced save
		rows  int           // the number of resources in the second write
	}{"in time": {30 * time.Millisecond, 3}, "too late": {60 * time.Millisecond, 2}} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c, k := inProcessShop(t)
				release := make(chan struct{})
				c.on("PutObject", recordName, 0, 1, beforeRequest(func() { <-release }))
				s := NewSaver(t.Context(), k, Absent, SaverOptions{Gather: 10 * time.Millisecond, Patience: 50 * time.Millisecond})
				came := s.Expect()
				s.Save(stateWithResources(1))
				// Let the first write start. Unlike the second, it does not wait for the save that
				// Expect announced.
				time.Sleep(11 * time.Millisecond)
				s.Save(stateWithResources(2))
				close(release)
				time.Sleep(tt.comes)
				s.Save(stateWithResources(3))
				came()
				synctest.Wait()
				if n := c.savedRows(t); n != tt.rows {
					t.Errorf("%d resources saved, want %d", n, tt.rows)
				}
				if err := s.Flush(t.Context()); err != nil {
					t.Error(err)
				}
			})
		})
	}
}

// finalDenial is an S3 error code that fails a write in one request. After AccessDenied, the client
// may repeat the write with encryption headers.
const finalDenial = "AllAccessDisabled"
