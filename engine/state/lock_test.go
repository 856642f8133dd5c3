package state

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
)

const lockKey = shopKey + lockName

func lockOptions(n *warningLog) LockOptions {
	return LockOptions{Owner: "me@here:1", Operation: "deploy", Warn: n.add}
}

// putLock puts another process's lock into the bucket.
func (c *cloud) putLock(owner string, expires time.Time) {
	r := LockRecord{Owner: owner, Operation: "destroy", Acquired: expires.Add(-LockTTL), Expires: expires}
	c.PutObject(bucket, lockKey, r.marshal())
}

func (c *cloud) removeLock(t *testing.T, k *Stack) {
	if err := k.store.remove(t.Context(), lockKey); err != nil {
		t.Error(err)
	}
}

func TestLockFileIsWrittenAndThenDeletedOnRelease(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, k := inProcessShop(t)
		l, err := k.Lock(t.Context(), lockOptions(new(warningLog)))
		if err != nil {
			t.Fatal(err)
		}
		want := "{\n  \"owner\": \"me@here:1\",\n  \"timestamp\": 946684800000,\n  \"expiresAt\": 946686600000,\n  \"operation\": \"deploy\"\n}"
		if diff := cmp.Diff(want, c.body(t, lockKey)); diff != "" {
			t.Errorf("lock (-want +got):\n%s", diff)
		}
		if o, _ := c.Object(bucket, lockKey); o.ContentType != "application/json" {
			t.Errorf("content type %q; want application/json", o.ContentType)
		}
		for range 2 {
			if err := l.Release(t.Context()); err != nil {
				t.Error(err)
			}
		}
		c.wantRequests(t, "PutObject "+lockKey, "DeleteObject "+lockKey)
		if c.has(lockKey) {
			t.Error("the lock is still there")
		}
	})
}

func TestLockShowsThatADeployIsChangingExports(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, k := inProcessShop(t)
		n := new(warningLog)
		l, err := k.Lock(t.Context(), lockOptions(n))
		if err != nil {
			t.Fatal(err)
		}
		says := func() LockRecord {
			t.Helper()
			r, err := k.Peek(t.Context())
			if err != nil || r == nil {
				t.Fatalf("got %+v, %v; want a lock", r, err)
			}
			return *r
		}
		if says().Withdraws() {
			t.Error("Withdraws is true before Announce")
		}
		if err := l.Announce(t.Context(), Withdrawing); err != nil || !says().Withdraws() {
			t.Errorf("got %v, %+v; want the lock to show Withdrawing", err, says())
		}
		time.Sleep(LockInterval + time.Second)
		if r := says(); !r.Withdraws() || r.Expires.Before(time.Now().Add(LockTTL-2*time.Second)) {
			t.Errorf("lock after renewal = %+v; want Withdrawing and a later expiry", r)
		}
		c.putLock("other", at(time.Hour))
		if err := l.Announce(t.Context(), "deploy"); !errors.Is(err, ErrLost) {
			t.Errorf("Announce after another run took the lock: %v; want ErrLost", err)
		}
		if err := l.Announce(t.Context(), "deploy"); !errors.Is(err, ErrLost) {
			t.Errorf("Announce on a lost lock: %v; want ErrLost", err)
		}
		if err := l.Release(t.Context()); err != nil || says().Owner != "other" {
			t.Errorf("got %v, %+v; want the other run's lock kept", err, says())
		}
	})
}

func TestLockHeldByAnotherRunIsRetriedALimitedNumberOfTimes(t *testing.T) {
	for _, tt := range []struct {
		name     string
		opt      func(*LockOptions)
		hold     func(*testing.T, *cloud, *Stack)
		attempts int
		after    time.Duration
		readable bool
	}{
		{
			name:     "a retrying command makes 4 attempts 2 s apart",
			hold:     func(_ *testing.T, c *cloud, _ *Stack) { c.putLock("other", at(time.Hour)) },
			attempts: 4, after: 6 * time.Second, readable: true,
		},
		{
			name:     "a fail-fast command makes one attempt",
			opt:      func(o *LockOptions) { o.FailFast = true },
			hold:     func(_ *testing.T, c *cloud, _ *Stack) { c.putLock("other", at(time.Hour)) },
			attempts: 1, readable: true,
		},
		{
			name: "vanishing locks get 3 immediate extra attempts",
			hold: func(t *testing.T, c *cloud, k *Stack) {
				c.on("PutObject", lockName, 0, 0, failWith(http.StatusPreconditionFailed, "PreconditionFailed"))
			},
			attempts: 7, after: 6 * time.Second,
		},
		{
			name: "an invalid lock file is unreadable and is not deleted",
			hold: func(_ *testing.T, c *cloud, _ *Stack) {
				c.PutObject(bucket, lockKey, []byte("[]"))
			},
			attempts: 7, after: 6 * time.Second,
		},
		{
			name:     "waiting goes on for as long as asked",
			opt:      func(o *LockOptions) { o.Wait = time.Minute },
			hold:     func(_ *testing.T, c *cloud, _ *Stack) { c.putLock("other", at(time.Hour)) },
			attempts: 16, after: 66 * time.Second, readable: true,
		},
	} {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c, k := inProcessShop(t)
				tt.hold(t, c, k)
				opt := lockOptions(new(warningLog))
				if tt.opt != nil {
					tt.opt(&opt)
				}
				start := time.Now()
				_, err := k.Lock(t.Context(), opt)
				held := as[*HeldError](t, err)
				if held.Attempts != tt.attempts || time.Since(start) != tt.after || held.Readable != tt.readable {
					t.Errorf("%d attempts in %s, readable %v; want %d in %s, %v",
						held.Attempts, time.Since(start), held.Readable, tt.attempts, tt.after, tt.readable)
				}
				puts := 0
				log := c.requests()
				if len(log) != 2*tt.attempts {
					t.Errorf("%d requests for %d attempts, want a put and a get for each", len(log), tt.attempts)
				}
				for _, r := range log {
					if r == "PutObject "+lockKey {
						puts++
					}
					if strings.HasPrefix(r, "Delete") {
						t.Errorf("sent %s; want no deletes", r)
					}
				}
				if puts != tt.attempts {
					t.Errorf("%d puts, want %d", puts, tt.attempts)
				}
			})
		})
	}
}

func TestWaitingRunAcquiresTheLockOnceItIsReleased(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, k := inProcessShop(t)
		c.putLock("other", at(time.Hour))
		time.AfterFunc(5*time.Second, func() { c.removeLock(t, k) })
		start := time.Now()
		l, err := k.Lock(t.Context(), lockOptions(new(warningLog)))
		if err != nil {
			t.Fatal(err)
		}
		defer l.Release(t.Context())
		if d := time.Since(start); d != 6*time.Second {
			t.Errorf("lock acquired after %s, want 6s", d)
		}
	})
}

func TestRunWaitingForALockPeriodicallyReportsWhoHoldsIt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, k := inProcessShop(t)
		c.putLock("other", at(time.Hour))
		opt := lockOptions(new(warningLog))
		opt.Wait = 70 * time.Second
		var told []time.Duration
		start := time.Now()
		opt.Waiting = func(h *HeldError) {
			told = append(told, time.Since(start))
			if h.Owner != "other" {
				t.Errorf("Waiting received owner %q; want other", h.Owner)
			}
		}
		_, err := k.Lock(t.Context(), opt)
		as[*HeldError](t, err)
		if diff := cmp.Diff([]time.Duration{6 * time.Second, 36 * time.Second, 66 * time.Second}, told); diff != "" {
			t.Errorf("times of Waiting calls (-want +got):\n%s", diff)
		}
	})
}

func TestLockWaitEndsWithTheContext(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, k := inProcessShop(t)
		c.putLock("other", at(time.Hour))
		ctx, cancel := context.WithCancel(t.Context())
		time.AfterFunc(time.Second, cancel)
		start := time.Now()
		_, err := k.Lock(ctx, lockOptions(new(warningLog)))
		if !errors.Is(err, context.Canceled) || time.Since(start) != time.Second {
			t.Errorf("ended after %s with %v; want context.Canceled after 1s", time.Since(start), err)
		}
	})
}

func TestLockingIsNotRetriedIfAccessIsDenied(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, k := inProcessShop(t)
		c.on("PutObject", lockName, 0, 0, failWith(http.StatusForbidden, "AccessDenied"))
		start := time.Now()
		_, err := k.Lock(t.Context(), lockOptions(new(warningLog)))
		denied := as[*AccessError](t, err)
		if denied.Permission != "s3:PutObject" || time.Since(start) != 0 {
			t.Errorf("missing permission %s was reported after %s; want s3:PutObject immediately", denied.Permission, time.Since(start))
		}
	})
}

// The takeover also requires a conditional delete of the lock to succeed.
func TestOnlyAnExpiredLockCanBeTakenOver(t *testing.T) {
	expired := func(c *cloud) { c.putLock("dead", at(0)) }
	for _, tt := range []struct {
		name  string
		hold  func(*testing.T, *cloud, *Stack)
		owner string // the expected owner of the lock afterwards
		taken bool
		warns string
		says  string // text that the error must contain
	}{
		{
			name:  "an expired lock is taken over with a warning",
			hold:  func(_ *testing.T, c *cloud, _ *Stack) { expired(c) },
			owner: "me@here:1", taken: true, warns: "took over the expired lock of stack Shop in eu-west-1 from dead (destroy)",
		},
		{
			name: "one without a readable expiry counts as expired",
			hold: func(_ *testing.T, c *cloud, _ *Stack) {
				c.PutObject(bucket, lockKey, []byte(`{"owner":"dead","timestamp":99999999999999,"expiresAt":"soon"}`))
			},
			owner: "me@here:1", taken: true, warns: "from dead",
		},
		{
			name: "an expiry far in the future is respected",
			hold: func(_ *testing.T, c *cloud, _ *Stack) {
				c.PutObject(bucket, lockKey, []byte(`{"owner":"far","timestamp":1,"expiresAt":99999999999999999999}`))
			},
			owner: "far", says: "it expires in more than a year",
		},
		{
			name: "the lock is renewed during the takeover",
			hold: func(_ *testing.T, c *cloud, _ *Stack) {
				expired(c)
				c.on("DeleteObject", lockName, 0, 1, beforeRequest(func() { c.putLock("dead", at(time.Hour)) }))
			},
			owner: "dead",
		},
		{
			name: "the lock is released during the takeover",
			hold: func(t *testing.T, c *cloud, k *Stack) {
				expired(c)
				c.on("DeleteObject", lockName, 0, 1, beforeRequest(func() { c.removeLock(t, k) }))
			},
		},
		{
			name: "somebody else took it over first: contended",
			hold: func(_ *testing.T, c *cloud, _ *Stack) {
				expired(c)
				c.on("PutObject", lockName, 1, 1, beforeRequest(func() { c.putLock("faster", at(time.Hour)) }))
			},
			owner: "faster",
		},
		{
			name: "no takeover without conditional deletes",
			hold: func(_ *testing.T, c *cloud, _ *Stack) {
				expired(c)
				c.on("DeleteObject", lockName, 0, 0, failWith(http.StatusNotImplemented, "NotImplemented"))
			},
			owner: "dead", says: "it has expired, but it cannot be taken over safely",
		},
		{
			name: "no takeover if deleting is denied",
			hold: func(_ *testing.T, c *cloud, _ *Stack) {
				expired(c)
				c.on("DeleteObject", lockName, 0, 0, failWith(http.StatusForbidden, "AccessDenied"))
			},
			owner: "dead", says: "it has expired, but it cannot be taken over safely",
		},
	} {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c, k := inProcessShop(t)
				tt.hold(t, c, k)
				n := new(warningLog)
				opt := lockOptions(n)
				opt.FailFast = true
				l, err := k.Lock(t.Context(), opt)
				if l != nil {
					defer l.Release(t.Context())
					if l.TookOver == nil || l.TookOver.Owner != "dead" {
						t.Errorf("took over %+v; want the dead run's lock", l.TookOver)
					}
				} else {
					held := as[*HeldError](t, err)
					if !strings.Contains(held.Error(), tt.says) || !strings.Contains(held.Remedy(), "\n  cdkd-action force-unlock Shop") {
						t.Errorf("got %q, remedy %q, want %q", held, held.Remedy(), tt.says)
					}
				}
				if (l != nil) != tt.taken {
					t.Errorf("taken: %v, want %v (%v)", l != nil, tt.taken, err)
				}
				if tt.owner == "" {
					if c.has(lockKey) {
						t.Error("want no lock in the bucket")
					}
				} else if got, _ := parseLock([]byte(c.body(t, lockKey))); got.Owner != tt.owner {
					t.Errorf("lock owner = %q, want %q", got.Owner, tt.owner)
				}
				if got := strings.Join(n.all(), "\n"); !strings.Contains(got, tt.warns) || (tt.warns == "") != (got == "") {
					t.Errorf("warned %q, want %q", got, tt.warns)
				}
			})
		})
	}
}

// A takeover does not purge the lock's earlier versions.
func TestLockTakeoverKeepsOldObjectVersions(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, k := inProcessShop(t)
		versioned(t, k.store)
		c.putLock("dead", at(0))
		c.requests()
		l, err := k.Lock(t.Context(), lockOptions(new(warningLog)))
		if err != nil {
			t.Fatal(err)
		}
		defer l.Release(t.Context())
		c.wantRequests(t, "PutObject "+lockKey, "GetObject "+lockKey,
			// The expired lock belonged to a destroy, so the takeover reads state in order to
			// record that destroy's deletes as pending.
			"GetObject "+recordKey, "GetObject "+"cdkd/Shop/state.json",
			"DeleteObject "+lockKey, "PutObject "+lockKey, "GetObject "+ledgerKey)
	})
}

func TestLockIsAcquiredDespiteALostResponse(t *testing.T) {
	for _, tt := range []struct {
		name   string
		losses int
	}{
		{"the SDK's retry conflicts with its first attempt", 1},
		{"every attempt loses its response", 3},
	} {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c, k := inProcessShop(t)
				c.on("PutObject", lockName, 0, tt.losses, loseResponse)
				l, err := k.Lock(t.Context(), lockOptions(new(warningLog)))
				if err != nil {
					t.Fatal(err)
				}
				if err := l.Release(t.Context()); err != nil || c.has(lockKey) {
					t.Errorf("released with %v, lock exists: %v; want the lock removed", err, c.has(lockKey))
				}
			})
		})
	}
}

// On an endpoint without ETags, a lock is not renewed, and is deleted only after checking its
// owner.
func TestLockIsNotRenewedOrTakenOverIfS3ReturnsNoETags(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, k := inProcessShop(t)
		nameless := func(w http.ResponseWriter, r *http.Request, next http.Handler) {
			rec := httptest.NewRecorder()
			next.ServeHTTP(rec, r)
			rec.Header().Del("ETag")
			maps.Copy(w.Header(), rec.Header())
			w.WriteHeader(rec.Code)
			w.Write(rec.Body.Bytes())
		}
		c.on("PutObject", lockName, 0, 0, nameless)
		c.on("GetObject", lockName, 0, 0, nameless)
		c.putLock("dead", at(0))
		opt := lockOptions(new(warningLog))
		opt.FailFast = true
		_, err := k.Lock(t.Context(), opt)
		if held := as[*HeldError](t, err); held.Refused == "" || !c.has(lockKey) {
			t.Errorf("got %+v, lock exists: %v; want a refused takeover and the lock kept", held, c.has(lockKey))
		}
		c.removeLock(t, k)
		l, err := k.Lock(t.Context(), opt)
		if err != nil {
			t.Fatal(err)
		}
		c.requests()
		time.Sleep(time.Hour)
		c.wantRequests(t)
		if err := l.Release(t.Context()); err != nil || c.has(lockKey) {
			t.Errorf("got %v, lock exists: %v; want the lock removed", err, c.has(lockKey))
		}
	})
}

func TestLockHolderIsDescribedWithoutLocking(t *testing.T) {
	c, k := shop(t)
	c.putLock("other", at(time.Hour))
	r, err := k.Peek(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	want := "the lock of stack Shop in eu-west-1 is held by other for destroy; it expires in 60 minutes"
	if text := k.Held(*r).Error(); text != want {
		t.Errorf("got %q, want %q", text, want)
	}
}

func TestLockRetriesConditionalRequestConflicts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, k := inProcessShop(t)
		c.on("PutObject", lockName, 0, 2, failWith(http.StatusConflict, "ConditionalRequestConflict"))
		l, err := k.Lock(t.Context(), lockOptions(new(warningLog)))
		if err != nil {
			t.Fatal(err)
		}
		l.Release(t.Context())
		c.wantRequests(t, "PutObject "+lockKey, "PutObject "+lockKey, "PutObject "+lockKey, "DeleteObject "+lockKey)
	})
}

func TestLockIsRenewedEveryTwoMinutesUntilReleased(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, k := inProcessShop(t)
		n := new(warningLog)
		l, err := k.Lock(t.Context(), lockOptions(n))
		if err != nil {
			t.Fatal(err)
		}
		before, _ := parseLock([]byte(c.body(t, lockKey)))
		time.Sleep(time.Hour + time.Second)
		synctest.Wait()
		after, _ := parseLock([]byte(c.body(t, lockKey)))
		want := before
		want.Expires = before.Acquired.Add(time.Hour + LockTTL)
		if diff := cmp.Diff(want, after); diff != "" {
			t.Errorf("lock after an hour (-want +got):\n%s", diff)
		}
		if got := len(c.requests()); got != 31 {
			t.Errorf("%d requests in an hour, want the first and 30 renewals", got)
		}
		if err := l.Release(t.Context()); err != nil || c.has(lockKey) || len(n.all()) > 0 {
			t.Errorf("release: %v, lock exists: %v, warnings %q; want the lock removed without warnings", err, c.has(lockKey), n.all())
		}
		time.Sleep(time.Hour)
		c.wantRequests(t, "DeleteObject "+lockKey)
	})
}

func TestRenewalIntervalIsAQuarterOfTheTTLWithinLimits(t *testing.T) {
	for ttl, want := range map[time.Duration]time.Duration{
		LockTTL: 2 * time.Minute, 4 * time.Minute: time.Minute, time.Second: time.Second,
	} {
		if got := renewalInterval(ttl); got != want {
			t.Errorf("renewalInterval(%s) = %s, want %s", ttl, got, want)
		}
	}
}

func TestLockIsLostByTakeoverOrRemovalButNotByFailedRenewals(t *testing.T) {
	for _, tt := range []struct {
		name  string
		act   func(*testing.T, *cloud, *Stack)
		lost  bool
		warns string
		left  bool // a lock remains in the bucket
	}{
		{
			name:  "another holder: lost, named, and not deleted",
			act:   func(_ *testing.T, c *cloud, _ *Stack) { c.putLock("thief", at(time.Hour)) },
			lost:  true,
			warns: "lost to thief (destroy)",
			left:  true,
		},
		{
			name:  "removed: lost",
			act:   func(t *testing.T, c *cloud, k *Stack) { c.removeLock(t, k) },
			lost:  true,
			warns: "removed by another process",
		},
		{
			name: "a renewal's answer lost: adopted",
			act: func(_ *testing.T, c *cloud, _ *Stack) {
				c.on("PutObject", lockName, 0, 3, loseResponse)
			},
		},
		{
			name: "14 renewals missed: still held",
			act: func(_ *testing.T, c *cloud, _ *Stack) {
				c.on("PutObject", lockName, 0, 14*3, dropConnection)
			},
		},
		{
			name: "expired without renewal: warns once and continues",
			act: func(_ *testing.T, c *cloud, _ *Stack) {
				c.on("PutObject", lockName, 0, 18*3, dropConnection)
			},
			warns: "could not be renewed and has expired",
		},
		{
			name: "access temporarily denied: continues",
			act: func(_ *testing.T, c *cloud, _ *Stack) {
				c.on("PutObject", lockName, 0, 3, failWith(http.StatusForbidden, "ExpiredToken"))
			},
		},
	} {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c, k := inProcessShop(t)
				n := new(warningLog)
				l, err := k.Lock(t.Context(), lockOptions(n))
				if err != nil {
					t.Fatal(err)
				}
				tt.act(t, c, k)
				time.Sleep(45 * time.Minute)
				synctest.Wait()
				select {
				case <-l.Lost():
					if !tt.lost {
						t.Error("the lock was lost; want it held")
					}
				default:
					if tt.lost {
						t.Error("the lock is held; want it lost")
					}
				}
				if got := n.all(); tt.warns == "" && len(got) > 0 || tt.warns != "" && (len(got) != 1 || !strings.Contains(got[0], tt.warns)) {
					t.Errorf("warned %q, want %q", got, tt.warns)
				}
				c.requests()
				if err := l.Release(t.Context()); err != nil {
					t.Error(err)
				}
				if tt.lost && len(c.requests()) > 0 {
					t.Error("releasing a lost lock sent requests")
				}
				if c.has(lockKey) != tt.left {
					t.Errorf("lock exists: %v, want %v", c.has(lockKey), tt.left)
				}
			})
		})
	}
}

// If a lock expired because its renewals failed, the run checks that it still holds the lock before
// it changes anything.
func TestRunRenewsOrGivesUpItsExpiredLockBeforeChangingAnything(t *testing.T) {
	for _, tt := range []struct {
		name     string
		away     time.Duration // how long writes fail
		then     func(*testing.T, *cloud, *Stack)
		lost     bool
		warns    string
		requests bool
	}{
		{name: "not expired: no requests", away: 29 * time.Minute},
		{name: "expired, and nobody took it: renewed", away: 33 * time.Minute, warns: "has expired", requests: true},
		{
			name: "taken over: lost", away: 33 * time.Minute, lost: true, requests: true,
			then:  func(t *testing.T, c *cloud, _ *Stack) { c.putLock("heir", at(time.Hour)) },
			warns: "lost to heir",
		},
		{
			name: "cannot be renewed: given up", away: 33 * time.Minute, lost: true, requests: true,
			then:  func(_ *testing.T, c *cloud, _ *Stack) { c.on("PutObject", lockName, 0, 0, dropConnection) },
			warns: "no new operations will start",
		},
	} {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c, k := inProcessShop(t)
				n := new(warningLog)
				l, err := k.Lock(t.Context(), lockOptions(n))
				if err != nil {
					t.Fatal(err)
				}
				gone := true
				c.on("PutObject", lockName, 0, 0, func(w http.ResponseWriter, r *http.Request, next http.Handler) {
					if gone {
						dropConnection(w, r, next)
					}
					next.ServeHTTP(w, r)
				})
				time.Sleep(tt.away)
				synctest.Wait()
				gone = false
				if tt.then != nil {
					c.mu.Lock()
					c.faults = nil
					c.mu.Unlock()
					tt.then(t, c, k)
				}
				c.requests()
				var wg sync.WaitGroup
				for range 3 {
					wg.Go(func() {
						if err := l.Assure(t.Context()); errors.Is(err, ErrLost) != tt.lost || !tt.lost && err != nil {
							t.Errorf("got %v, want ErrLost: %t", err, tt.lost)
						}
					})
				}
				wg.Wait()
				writes := slices.DeleteFunc(c.requests(), func(r string) bool { return !strings.HasPrefix(r, "PutObject") })
				if len(writes) > 0 != tt.requests || !tt.lost && len(writes) > 1 {
					t.Errorf("requests %v; want writes only after expiry, and at most one if the lock is kept", writes)
				}
				if got := strings.Join(n.all(), "\n"); !strings.Contains(got, tt.warns) {
					t.Errorf("warned %q, want %q", got, tt.warns)
				}
				l.Release(t.Context())
			})
		})
	}
}

func TestReleaseDeletesTheLockOnlyIfThisRunStillHoldsIt(t *testing.T) {
	for _, tt := range []struct {
		name string
		act  func(*testing.T, *cloud, *Stack)
		err  string
		left bool
	}{
		{
			name: "taken over: kept, with an error",
			act:  func(_ *testing.T, c *cloud, _ *Stack) { c.putLock("thief", at(time.Hour)) },
			err:  "modified by another process", left: true,
		},
		{
			name: "gone: fine",
			act:  func(t *testing.T, c *cloud, k *Stack) { c.removeLock(t, k) },
		},
		{
			name: "a lost response and a conflicting retry succeed",
			act:  func(_ *testing.T, c *cloud, _ *Stack) { c.on("DeleteObject", lockName, 0, 1, loseResponse) },
		},
		{
			name: "no conditional delete: deleted when it says that it is ours",
			act: func(_ *testing.T, c *cloud, _ *Stack) {
				c.on("DeleteObject", lockName, 0, 1, failWith(http.StatusNotImplemented, "NotImplemented"))
			},
		},
		{
			name: "no conditional delete, and somebody else's: left",
			act: func(_ *testing.T, c *cloud, _ *Stack) {
				c.on("DeleteObject", lockName, 0, 1, failWith(http.StatusNotImplemented, "NotImplemented"))
				c.putLock("thief", at(time.Hour))
			},
			err: "this run no longer holds it", left: true,
		},
		{
			name: "no conditional delete, and unreadable: left, naming the permission",
			act: func(_ *testing.T, c *cloud, _ *Stack) {
				c.on("DeleteObject", lockName, 0, 1, failWith(http.StatusForbidden, "AccessDenied"))
				c.on("GetObject", lockName, 0, 0, failWith(http.StatusForbidden, "AccessDenied"))
			},
			err: "could not read its owner", left: true,
		},
	} {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c, k := inProcessShop(t)
				l, err := k.Lock(t.Context(), lockOptions(new(warningLog)))
				if err != nil {
					t.Fatal(err)
				}
				tt.act(t, c, k)
				err = l.Release(t.Context())
				if tt.err == "" && err != nil || tt.err != "" && (err == nil || !strings.Contains(err.Error(), tt.err)) {
					t.Errorf("got %v, want %q", err, tt.err)
				}
				if c.has(lockKey) != tt.left {
					t.Errorf("lock exists: %v, want %v", c.has(lockKey), tt.left)
				}
			})
		})
	}
}

func TestLockReleaseDoesNotWaitForARenewal(t *testing.T) {
	for _, tt := range []struct {
		name    string
		arrives bool // S3 applies the renewal, and only the response hangs
	}{{"that hangs", false}, {"whose answer hangs", true}} {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c, k := inProcessShop(t)
				hang := make(chan struct{})
				defer close(hang)
				c.on("PutObject", lockName, 1, 1, func(_ http.ResponseWriter, r *http.Request, next http.Handler) {
					if tt.arrives {
						next.ServeHTTP(httptest.NewRecorder(), r)
					}
					<-hang
				})
				l, err := k.Lock(t.Context(), lockOptions(new(warningLog)))
				if err != nil {
					t.Fatal(err)
				}
				time.Sleep(LockInterval + time.Second)
				start := time.Now()
				if err := l.Release(t.Context()); err != nil || c.has(lockKey) {
					t.Errorf("got %v, lock exists: %v; want the lock removed", err, c.has(lockKey))
				}
				if d := time.Since(start); d != renewalGrace {
					t.Errorf("released after %s, want %s", d, renewalGrace)
				}
			})
		})
	}
}

func TestForceUnlockRemovesAnyLockAndReportsItsOwner(t *testing.T) {
	c, k := shop(t)
	if r, err := k.Peek(t.Context()); r != nil || err != nil {
		t.Fatalf("no lock: got %v, %v; want nil", r, err)
	}
	c.putLock("other", at(time.Hour))
	r, err := k.Peek(t.Context())
	if err != nil || r.Owner != "other" || r.Operation != "destroy" || r.Expired(time.Now()) {
		t.Fatalf("got %+v, %v; want the other run's unexpired destroy lock", r, err)
	}
	c.PutObject(bucket, "cdkd/Shop/lock.json", []byte("{}"))
	r, there, err := k.ForceUnlock(t.Context())
	if err != nil || !there || r.Owner != "other" {
		t.Fatalf("got %+v, %v; want the other run as holder", r, err)
	}
	if c.has(lockKey) || c.has("cdkd/Shop/lock.json") {
		t.Error("a lock is still there")
	}
	c.PutObject(bucket, lockKey, []byte("null"))
	_, err = k.Peek(t.Context())
	as[*MalformedError](t, err)
	if r, there, err = k.ForceUnlock(t.Context()); err != nil || !there || r != nil || c.has(lockKey) {
		t.Errorf("an unreadable lock: got %+v, there %t, %v, still there: %v; want it removed without a holder", r, there, err, c.has(lockKey))
	}
	if r, there, err = k.ForceUnlock(t.Context()); err != nil || there || r != nil {
		t.Errorf("no lock: got %+v, there %t, %v; want nothing found", r, there, err)
	}
}

func TestOnlyOneConcurrentRunAcquiresTheLock(t *testing.T) {
	_, k := shop(t)
	const runs = 8
	got := make(chan *Lock, runs)
	for i := range runs {
		go func() {
			l, err := k.Lock(t.Context(), LockOptions{Owner: fmt.Sprint("run ", i), Operation: "deploy", FailFast: true})
			if err != nil {
				if _, ok := errors.AsType[*HeldError](err); !ok {
					t.Error(err)
				}
				l = nil
			}
			got <- l
		}()
	}
	var winners []*Lock
	for range runs {
		if l := <-got; l != nil {
			winners = append(winners, l)
		}
	}
	if len(winners) != 1 {
		t.Fatalf("%d of %d runs acquired the lock; want exactly one", len(winners), runs)
	}
	if err := winners[0].Release(t.Context()); err != nil {
		t.Error(err)
	}
}

func TestLockOwnerIsUniqueAndNamesTheWorkflowRun(t *testing.T) {
	workflow := func(name string) string {
		return map[string]string{
			"USER": "runner", "GITHUB_ACTIONS": "true", "GITHUB_RUN_ID": "77", "GITHUB_RUN_ATTEMPT": "2",
		}[name]
	}
	a, b := NewOwner(workflow), NewOwner(workflow)
	if !strings.HasPrefix(a, "runner@gha-77-2-") || a == b {
		t.Errorf("got %q and %q; want distinct owners with the run's prefix", a, b)
	}
	if o := NewOwner(func(string) string { return "" }); !strings.HasPrefix(o, "unknown@") || strings.Contains(o, "gha") {
		t.Errorf("got %q; want unknown@ and no workflow run", o)
	}
}

func FuzzLock(f *testing.F) {
	f.Add(fixtures(f, "lock.json"))
	f.Add([]byte(`{"owner":1,"expiresAt":1e400}`))
	f.Add([]byte(`null`))
	f.Fuzz(func(t *testing.T, b []byte) {
		r, ok := parseLock(b)
		if !ok {
			return
		}
		again, ok := parseLock(r.marshal())
		if !ok || !r.Expires.IsZero() && !again.Expires.Equal(r.Expires) {
			t.Errorf("read %+v, again %+v; want the same expiry", r, again)
		}
	})
}

// An interrupted run must find out whether it wrote the lock, because no other run would release
// it.
func TestRunCancelledWhileLockingLearnsWhetherItHoldsTheLock(t *testing.T) {
	for _, tt := range []struct {
		name    string
		prepare func(c *cloud, interrupt func(), end <-chan struct{})
		held    bool // this run ends up with the lock
		owner   string
		after   time.Duration
		warns   string
	}{
		{
			name: "a signal before locking: no requests",
			prepare: func(_ *cloud, interrupt func(), _ <-chan struct{}) {
				interrupt()
			},
		},
		{
			name: "a signal while the lock is written: its answer is waited for",
			prepare: func(c *cloud, interrupt func(), _ <-chan struct{}) {
				c.on("PutObject", lockName, 0, 1, beforeRequest(interrupt))
			},
			held: true, owner: "me@here:1",
		},
		{
			name: "a signal and a lost response: the lock is found by reading",
			prepare: func(c *cloud, interrupt func(), _ <-chan struct{}) {
				c.on("PutObject", lockName, 0, 3, func(w http.ResponseWriter, r *http.Request, next http.Handler) {
					interrupt()
					loseResponse(w, r, next)
				})
			},
			held: true, owner: "me@here:1", after: responseGrace,
		},
		{
			name: "a signal when an expired lock is met: it is left",
			prepare: func(c *cloud, interrupt func(), _ <-chan struct{}) {
				c.putLock("dead", at(0))
				c.on("GetObject", lockName, 0, 1, beforeRequest(interrupt))
			},
			owner: "dead",
		},
		{
			name: "a signal while an expired lock is removed: it is taken over whole",
			prepare: func(c *cloud, interrupt func(), _ <-chan struct{}) {
				c.putLock("dead", at(0))
				c.on("DeleteObject", lockName, 0, 1, beforeRequest(interrupt))
			},
			held: true, owner: "me@here:1", warns: "took over the expired lock",
		},
		{
			name: "no response in time: warns that the lock may exist",
			prepare: func(c *cloud, interrupt func(), end <-chan struct{}) {
				c.on("PutObject", lockName, 0, 0, func(w http.ResponseWriter, r *http.Request, next http.Handler) {
					interrupt()
					hangs(end, false)(w, r, next)
				})
			},
			after: responseGrace, warns: "S3 did not confirm whether the lock of stack Shop in eu-west-1 was acquired; if so, it expires at 2000-01-01T00:30:00Z, or remove it with force-unlock",
		},
	} {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c, k := inProcessShop(t)
				stopped := errors.New("interrupted")
				ctx, cancel := context.WithCancelCause(t.Context())
				end := make(chan struct{})
				defer close(end)
				tt.prepare(c, func() { cancel(stopped) }, end)
				n := new(warningLog)
				start := time.Now()
				l, err := k.Lock(ctx, lockOptions(n))
				if d := time.Since(start); d > tt.after {
					t.Errorf("Lock returned after %s, want %s at most", d, tt.after)
				}
				if (l != nil) != tt.held || (err == nil) != tt.held || err != nil && !errors.Is(err, stopped) && !errors.Is(err, context.Canceled) {
					t.Errorf("held: %v, want %v (%v)", l != nil, tt.held, err)
				}
				object, _ := c.Object(bucket, lockKey)
				if got, _ := parseLock(object.Body); got.Owner != tt.owner {
					t.Errorf("lock owner = %q, want %q", got.Owner, tt.owner)
				}
				if got := strings.Join(n.all(), "\n"); !strings.HasPrefix(got, tt.warns) || (tt.warns == "") != (got == "") {
					t.Errorf("warned %q, want %q", got, tt.warns)
				}
				if l != nil {
					if err := l.Release(t.Context()); err != nil || c.has(lockKey) {
						t.Errorf("released with %v, lock exists: %v; want the lock removed", err, c.has(lockKey))
					}
				}
			})
		})
	}
}

func TestLockDescriptionCanBeUpdatedDuringRenewal(t *testing.T) {
	for name, renewal := range map[string]func(http.ResponseWriter, *http.Request, http.Handler){
		"in progress": beforeRequest(func() { time.Sleep(2 * time.Second) }),
		"response lost": func(w http.ResponseWriter, r *http.Request, next http.Handler) {
			next.ServeHTTP(httptest.NewRecorder(), r)
			failWith(http.StatusBadRequest, "Injected")(w, r, next)
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c, k := inProcessShop(t)
				n := new(warningLog)
				l, err := k.Lock(t.Context(), lockOptions(n))
				if err != nil {
					t.Fatal(err)
				}
				defer l.Leave()
				c.on("PutObject", lockName, 0, 1, renewal)
				time.Sleep(LockInterval + time.Second)
				if err := l.Announce(t.Context(), Withdrawing); err != nil {
					t.Fatal(err)
				}
				if r, err := k.Peek(t.Context()); err != nil || !r.Withdraws() {
					t.Errorf("got %+v, %v; want the lock to show Withdrawing", r, err)
				}
			})
		})
	}
}
