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

// A schedule lets the requests of several engines take effect one at a time,
// and their answers be heard, in an order that its seed decides. Everything
// runs in one synctest bubble: what comes next is chosen only when nobody has
// anything left to do but to wait, and time passes only when the schedule lets
// it. A seed gives nearly the same run each time: within an engine the runtime
// decides which goroutine goes first, at random where it looks for races. What
// happened is told whole when a run fails.
type schedule struct {
	aws    *sandbox.Sandbox
	random *rand.Rand
	// Called around each effect, and when its answer is about to be heard.
	before, after, heard func(*enginetest.Turn)

	mu      sync.Mutex
	waiting []*enginetest.Turn
	arrived chan struct{} // holds a token when something arrived
	granted int           // turns so far
	moment  int           // after how many turns to do something else
	doThen  func()
	broken  map[string]bool // calls that do not get through
}

func newSchedule(aws *sandbox.Sandbox, seed uint64) *schedule {
	return &schedule{aws: aws, random: rand.New(rand.NewPCG(seed, 0)), arrived: make(chan struct{}, 1), broken: map[string]bool{}}
}

// A connection is that of one engine to AWS.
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
	c.heard(t)
	return t.Response, nil
}

var errBroken = errors.New("connection reset by peer")

// wait returns when it is the turn's turn, or it will not be.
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
	case goes := <-t.Proceed:
		if !goes {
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

// at has something else done after so many turns.
func (s *schedule) at(moment int, do func()) { s.moment, s.doThen = moment, do }

// run grants turns until all is done.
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
			continue // with what has come meanwhile
		}
		if s.grant() {
			continue
		}
		select { // until time has brought something
		case <-s.arrived:
		case <-done:
		}
	}
}

// grant lets one of those that wait have its turn, and tells whether there was
// one.
func (s *schedule) grant() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.waiting) == 0 {
		return false
	}
	// They may have come in any order.
	slices.SortStableFunc(s.waiting, func(a, b *enginetest.Turn) int {
		return cmp.Or(cmp.Compare(a.String(), b.String()), cmp.Compare(a.Arrival, b.Arrival))
	})
	i := s.random.IntN(len(s.waiting))
	t := s.waiting[i]
	s.waiting = slices.Delete(s.waiting, i, i+1)
	s.granted++
	t.Proceed <- true // from here on the count is its engine's to read
	return true
}

// cutOff is what happens to an engine whose network is gone for a while: what it
// asked before has taken effect or not, what it asks meanwhile has not, and it
// hears of neither. A call of those that the SDK sends once more afterwards does
// not get through either: nobody could tell it from one that was on its way for
// all that time.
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

// invocation is the same for a call and its repetitions by the SDK.
func invocation(t *enginetest.Turn) string { return t.Request.Header.Get("Amz-Sdk-Invocation-Id") }
