package sandbox

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"regexp"
	"runtime"
	"slices"
	"time"

	"golang.org/x/time/rate"
)

// A Fault injects a failure into matching calls. Its effects apply in the order Delay, Hold, then
// Drop or Status. A Fault with no effect only marks calls in the log.
//
// Clients may retry after a dropped connection: the SDKs do, and so does Go's transport for GET and
// HEAD on a reused connection. Use Count 0 to fail the retries too.
type Fault struct {
	ID string // generated if ""

	// The next four fields select the calls that match. The fault applies to Count of those calls
	// (0 means all), starting with the Nth (0 means the first).
	Service  string // signing name; "" matches any
	Action   string // "" matches any
	Mentions string // text that the path, query or body must contain
	Changing bool   // skip Get*, List*, Describe* and Head* actions
	Nth      int
	Count    int
	// Rate, if set, simulates throttling: Rate calls per second, in bursts of up to Burst, pass
	// unaffected, and the fault applies only to the excess.
	Rate  rate.Limit
	Burst int

	// After applies the fault after the call has taken effect, for example to simulate a lost
	// response. By default, the fault is applied before the call is served.
	After bool
	Delay time.Duration
	Hold  bool // block the call until [Sandbox.Release]
	Drop  bool // close the connection without a response
	// Status, if set, makes the call fail with this HTTP status. Code and Message are sent in the
	// service's own error format.
	Status  int
	Code    string
	Message string
	// Replace, if set, edits the response body: each occurrence of Replace[0] becomes Replace[1].
	Replace [2]string

	// Optional means that the test is valid even if the fault never applies to a call; see
	// [Sandbox.CheckFaults].
	Optional bool
}

type fault struct {
	Fault
	origin   string // the file and line that added the fault
	seen     int
	limiter  *rate.Limiter // enforces Fault.Rate; nil if that is unset
	released chan struct{}
}

func (f *fault) matches(c *call) bool {
	sameCall := (f.Service == "" || f.Service == c.Service) && (f.Action == "" || f.Action == c.Action)
	if !sameCall || (f.Mentions != "" && !c.mentions(f.Mentions)) {
		return false
	}
	return !f.Changing || !readOnlyAction.MatchString(c.Action)
}

var readOnlyAction = regexp.MustCompile(`^(Get|List|Describe|Head)`)

// AddFault adds a fault and returns its ID. If several faults match a call, only the one that was
// added first applies.
func (s *Sandbox) AddFault(f Fault) string {
	if f.Status == 0 && f.Code != "" {
		f.Status = http.StatusBadRequest
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.faultCount++
	if f.ID == "" {
		f.ID = fmt.Sprintf("fault-%d", s.faultCount)
	}
	added := &fault{Fault: f, released: make(chan struct{})}
	if f.Rate > 0 {
		added.limiter = rate.NewLimiter(f.Rate, max(f.Burst, 1))
	}
	s.faults = append(s.faults, added)
	if !f.Optional {
		_, file, line, _ := runtime.Caller(1)
		added.origin = fmt.Sprintf("%s:%d", file, line)
		s.unfired = append(s.unfired, added)
	}
	return f.ID
}

// CheckFaults returns an error for each fault that never applied to a call, unless it is optional.
// A test with such a fault did not test the failure that it describes. Removed faults count too.
func (s *Sandbox) CheckFaults() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	var errs []error
	for _, f := range s.unfired {
		errs = append(errs, fmt.Errorf("%s: the fault for %s:%s never fired; mark it as optional if that is expected",
			f.origin, cmp.Or(f.Service, "*"), cmp.Or(f.Action, "*")))
	}
	return errors.Join(errs...)
}

// A Test is the part of testing.TB that [StartFor] needs.
type Test interface {
	Context() context.Context
	Cleanup(func())
	Error(args ...any)
	Failed() bool
	Skipped() bool
}

// StartFor is like [Start], and fails the test at its end if [Sandbox.CheckFaults] does.
func StartFor(t Test, o Options) (*Sandbox, error) {
	s, err := Start(t.Context(), o)
	if err != nil {
		return nil, err
	}
	t.Cleanup(func() {
		if err := s.CheckFaults(); err != nil && !t.Failed() && !t.Skipped() {
			t.Error(err)
		}
	})
	return s, nil
}

// RemoveFault removes a fault, or all faults if id is "", and lets the calls that they block
// continue. It reports whether it removed any.
func (s *Sandbox) RemoveFault(id string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	before := len(s.faults)
	s.faults = slices.DeleteFunc(s.faults, func(f *fault) bool {
		gone := id == "" || f.ID == id
		if gone {
			close(f.released)
		}
		return gone
	})
	return len(s.faults) < before
}

// Release removes a fault that has Hold set, so that the calls that it blocks continue. If id is
// "", it removes all such faults.
func (s *Sandbox) Release(id string) bool {
	s.mu.Lock()
	var held []string
	for _, f := range s.faults {
		if f.Hold && (id == "" || f.ID == id) {
			held = append(held, f.ID)
		}
	}
	s.mu.Unlock()
	for _, id := range held {
		s.RemoveFault(id)
	}
	return len(held) > 0
}

// faultFor returns the fault to apply to a call, or nil. The call counts toward Nth and Count of
// every matching fault, even those that are not applied.
func (s *Sandbox) faultFor(c *call) *fault {
	s.mu.Lock()
	defer s.mu.Unlock()
	var selected *fault
	for _, f := range s.faults {
		if !f.matches(c) {
			continue
		}
		f.seen++
		first := max(f.Nth, 1)
		due := f.seen >= first && (f.Count == 0 || f.seen < first+f.Count)
		if selected == nil && due && (f.limiter == nil || !f.limiter.Allow()) {
			selected = f
		}
	}
	if selected != nil {
		c.Fault = selected.ID
		s.unfired = slices.DeleteFunc(s.unfired, func(f *fault) bool { return f == selected })
	}
	return selected
}

// A latency is the minimum duration of matching calls.
type latency struct {
	service, action string
	d               time.Duration
}

// SetLatency sets the minimum duration of calls to a service's action. An empty service or action
// matches all. If several settings match a call, the most specific applies.
func (s *Sandbox) SetLatency(service, action string, d time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.latencies = slices.DeleteFunc(s.latencies, func(l latency) bool { return l.service == service && l.action == action })
	s.latencies = append(s.latencies, latency{service, action, d})
}

func (s *Sandbox) latencyOf(c *call) time.Duration {
	s.mu.Lock()
	defer s.mu.Unlock()
	best, d := -1, time.Duration(0)
	for _, l := range s.latencies {
		if (l.service != "" && l.service != c.Service) || (l.action != "" && l.action != c.Action) {
			continue
		}
		weight := 0
		if l.service != "" {
			weight++
		}
		if l.action != "" {
			weight += 2
		}
		if weight > best {
			best, d = weight, l.d
		}
	}
	return d
}
