package state

import (
	"context"
	"net/http"
	"testing"
	"testing/synctest"
	"time"
)

// End cancels unfinished writes: no retry continues after it returns.
func TestStoppedStateWritersDoNotRetryS3Writes(t *testing.T) {
	given := func(t *testing.T) context.Context {
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		t.Cleanup(cancel)
		return ctx
	}
	for name, tt := range map[string]struct {
		key string
		// write starts a write, waits a second and calls End. It returns a function that writes
		// again.
		write func(*testing.T, *Stack) (again func() error)
	}{
		"the record": {recordName, func(t *testing.T, k *Stack) func() error {
			warned := 0
			s := NewSaver(t.Context(), k, Absent, SaverOptions{Warn: func(string) { warned++ }})
			s.Save(stateWithResources(1))
			if s.Flush(given(t)) == nil {
				t.Error("want Flush to fail")
			}
			s.End()
			if warned > 0 {
				t.Error("want no warning for a cancelled write")
			}
			return func() error {
				s.Save(stateWithResources(1))
				return s.Flush(t.Context())
			}
		}},
		"the ledger": {ledgerName, func(t *testing.T, k *Stack) func() error {
			l := k.OpenLedger(t.Context(), false, nil)
			if _, err := l.Intend(given(t), queueIntent("A")); err == nil {
				t.Error("want Intend to fail")
			}
			l.End(given(t))
			return func() error {
				_, err := l.Intend(t.Context(), queueIntent("A"))
				return err
			}
		}},
		"pending operations": {pendingName, func(t *testing.T, k *Stack) func() error {
			f := openPending(t, k, false)
			enter := func(p *Pending) { p.Enter(openCreate("A")) }
			if f.Change(given(t), enter) == nil {
				t.Error("want Change to fail")
			}
			f.End(given(t))
			return func() error { return f.Change(t.Context(), enter) }
		}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c, k := inProcessShop(t)
				c.on("PutObject", tt.key, 0, 12, failWith(http.StatusInternalServerError, "InternalError"))
				c.on("PutObject", tt.key, 0, 0, failWith(http.StatusForbidden, "AccessDenied"))
				again := tt.write(t, k)
				tried := len(c.requests())
				time.Sleep(persistTime)
				if more := c.requests(); tried == 0 || more != nil {
					t.Errorf("got %d tries, and %d after the end; want some before and none after", tried, len(more))
				}
				as[*AccessError](t, again()) // a later write is still attempted
			})
		})
	}
}

// After Leave, the lock is neither renewed nor removed.
func TestAbandonedLockIsLeftToExpire(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, k := inProcessShop(t)
		l, err := k.Lock(t.Context(), LockOptions{Operation: "deploy", Owner: "me"})
		if err != nil {
			t.Fatal(err)
		}
		l.Leave()
		c.requests()
		time.Sleep(LockTTL)
		if more := c.requests(); more != nil || !c.has(k.key(lockName)) {
			t.Errorf("requests after Leave: %v; want none, and the lock kept", more)
		}
	})
}
