package recovery_test

import (
	"cmp"
	"errors"
	"math/rand/v2"
	"net/http"
	"slices"
	"sync"
	"testing/synctest"
	"time"

	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/internal/sandbox"
)

// A schedule serializes the requests of several engines in a seeded random order. Each step, called
// a turn, either lets one request take effect or delivers one response. The schedule runs in a
// synctest bubble and picks the next turn only when every goroutine is blocked.
//
// A seed reproduces a run only approximately, because the Go runtime orders the goroutines within
// an engine. A failing test therefore logs every request.
type schedule struct {
	aws    *sandbox.Sandbox
	random *rand.Rand
	// These hooks are called before a request takes effect, after it has taken effect, and just
	// before its response is delivered.
	before, after, beforeDelivery func(*enginetest.Turn)

	mu      sync.Mutex
	waiting []*enginetest.Turn
	arrived chan struct{} // signals that a request was added to waiting
	granted int           // how many times a waiting request has been allowed to proceed
	moment  int           // the turn after which doThen runs
	doThen  func()
	broken  map[string]bool // SDK invocation IDs of the calls that failed in a simulated outage; see cutOff
}

func newSchedule(aws *sandbox.Sandbox, seed uint64) *schedule {
	return &schedule{aws: aws, random: rand.New(rand.NewPCG(seed, 0)), arrived: make(chan struct{}, 1), broken: map[string]bool{}}
}

// A connection is the HTTP transport that passes one engine's requests through the schedule.
type connection struct {
	*schedule
	who string
}

func (c connection) RoundTrip(r *http.Request) (*http.Response, error) {
	t, err := enginetest.NewTurn(c.who, r)
	if err != nil {
		return nil, err
	}
	if err := c.wait(t); err != nil {
		return nil, err
	}
	c.before(t)
	t.Send(c.aws)
	c.after(t)
	if err := c.wait(t); err != nil {
		return nil, err
	}
	c.beforeDelivery(t)
	return t.Response, nil
}

var errBroken = errors.New("connection reset by peer")

// wait blocks until the schedule lets t proceed. It returns an error if the engine is disconnected
// or the request is cancelled first.
func (s *schedule) wait(t *enginetest.Turn) error {
	t.Proceed = make(chan bool, 1)
	s.mu.Lock()
	if s.broken[invocation(t)] {
		s.mu.Unlock()
		return errBroken
	}
	t.Arrival = s.granted
	s.waiting = append(s.waiting, t)
	s.mu.Unlock()
	select {
	case s.arrived <- struct{}{}:
	default:
	}
	select {
	case proceed := <-t.Proceed:
		if !proceed {
			return errBroken
		}
		return nil
	case <-t.Request.Context().Done():
		s.mu.Lock()
		defer s.mu.Unlock()
		s.waiting = slices.DeleteFunc(s.waiting, func(o *enginetest.Turn) bool { return o == t })
		return t.Request.Context().Err()
	}
}

// at arranges for the function do to be called once the schedule has taken the given number of
// steps.
func (s *schedule) at(moment int, do func()) { s.moment, s.doThen = moment, do }

// run lets waiting requests proceed, one at a time, until done is closed.
func (s *schedule) run(done <-chan struct{}) {
	for {
		synctest.Wait()
		select {
		case <-done:
			return
		default:
		}
		if s.doThen != nil && s.granted >= s.moment {
			s.doThen()
			s.doThen = nil
			continue
		}
		if s.random.IntN(30) == 0 {
			time.Sleep(time.Duration(s.random.IntN(4000)) * time.Millisecond)
			continue // more requests may have arrived
		}
		if s.grant() {
			continue
		}
		// No request is waiting. Blocking here lets virtual time advance.
		select {
		case <-s.arrived:
		case <-done:
		}
	}
}

// grant lets one random waiting request proceed. It returns false if none is waiting.
func (s *schedule) grant() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.waiting) == 0 {
		return false
	}
	// Requests arrive in a nondeterministic order, so sort them to make the choice depend only on
	// the seed.
	slices.SortStableFunc(s.waiting, func(a, b *enginetest.Turn) int {
		return cmp.Or(cmp.Compare(a.String(), b.String()), cmp.Compare(a.Arrival, b.Arrival))
	})
	i := s.random.IntN(len(s.waiting))
	t := s.waiting[i]
	s.waiting = slices.Delete(s.waiting, i, i+1)
	s.granted++
	// Wake the request last, because its goroutine may then read s.granted.
	t.Proceed <- true
	return true
}

// cutOff disconnects an engine for d. Requests that were in flight may have taken effect, those
// sent during d do not, and none gets a response. The SDK's retries of these requests fail even
// after d, because they would act like requests that were delayed for the whole outage.
func (s *schedule) cutOff(who string, d time.Duration) {
	s.breakAll(who)
	time.Sleep(d)
	s.breakAll(who)
}

func (s *schedule) breakAll(who string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.waiting = slices.DeleteFunc(s.waiting, func(t *enginetest.Turn) bool {
		if t.Owner == who {
			s.broken[invocation(t)] = true
			t.Proceed <- false
		}
		return t.Owner == who
	})
}

// invocation identifies a call across the SDK's retries.
func invocation(t *enginetest.Turn) string { return t.Request.Header.Get("Amz-Sdk-Invocation-Id") }
