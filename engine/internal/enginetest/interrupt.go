package enginetest

import (
	"io"
	"net/http"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/provider"
	"github.com/org/cdkd-action/internal/routine"
	"github.com/org/cdkd-action/internal/sandbox"
)

// CancelAfter starts a deploy and sends it SIGINT once it has called each of the given AWS actions.
func (s *Stack) CancelAfter(actions ...string) *result.Stack {
	s.T.Helper()
	r := s.ProcessWithoutDeadline()
	done, started := make(chan *result.Stack, 1), time.Now()
	go func() { defer close(done); done <- r.Deploy() }()
	for _, a := range actions {
		s.awaitRequestsSince(started, 1, a)
	}
	r.Interrupt()
	st := <-done
	s.wantPendingSavedBeforeUnlock()
	return st
}

// wantPendingSavedBeforeUnlock fails the test unless the cancelled run saved its pending operations
// before it released the lock. How long that takes is tested in internal/tools/measure.
func (s *Stack) wantPendingSavedBeforeUnlock() {
	s.T.Helper()
	var savedAt, unlockedAt time.Time
	for _, r := range s.Log() {
		switch {
		case r.Action == "PutObject" && strings.HasSuffix(r.Resource, "/pending.json"):
			savedAt = r.End
		case r.Action == "DeleteObject" && strings.HasSuffix(r.Resource, "/lock.json"):
			unlockedAt = r.End
		}
	}
	if savedAt.IsZero() || savedAt.After(unlockedAt) {
		s.T.Errorf("lock released at %v, pending operations saved at %v; want the save first", unlockedAt, savedAt)
	}
}

// CancelAt calls run and sends SIGINT during its call of the given AWS action. That call takes
// effect but gets no response.
func (s *Stack) CancelAt(action string, run func(*Process) *result.Stack) {
	s.ClearLog()
	defer s.RemoveFault(s.AddFault(sandbox.Fault{Action: action, After: true, Hold: true}))
	r, done := s.ProcessWithoutDeadline(), make(chan *result.Stack, 1)
	go func() { defer close(done); done <- run(r) }()
	s.AwaitRequest(action)
	r.Interrupt()
	s.Want(<-done, result.Cancelled)
}

// CancelWhileWaiting starts a deploy and sends it SIGINT when it reports that it is waiting for a
// resource, in a message that contains the given text.
func (s *Stack) CancelWhileWaiting(what string) *result.Stack {
	s.T.Helper()
	r := s.ProcessWithoutDeadline()
	cancel := sync.OnceFunc(r.Interrupt)
	s.OnEvent = func(ev engine.Event) {
		if ev.Kind == engine.ResourceStatus && strings.Contains(ev.Text, what) {
			cancel()
		}
	}
	defer func() { s.OnEvent = nil }()
	st := r.DeployWith(engine.DeployOptions{Wait: provider.WaitFull})
	s.Want(st, result.Cancelled)
	return st
}

// KillAfter calls run and simulates a kill once the given AWS action has taken effect and the
// create-token ledger contains every string in written. It then removes the lock that the run left.
// Requests that the caller has blocked with a fault stay blocked until the kill.
func (s *Stack) KillAfter(action string, run func() *result.Stack, written ...string) {
	s.AddFault(sandbox.Fault{Action: action, Count: 1, After: true, Hold: true, Drop: true})
	var killed routine.Group
	started := time.Now()
	killed.Go(func() { run() })
	s.awaitRequestsSince(started, 1, action)
	for _, text := range written {
		for end := time.Now().Add(time.Minute); !strings.Contains(s.Object(SlowKey+"create-tokens.json"), text); {
			if time.Now().After(end) {
				s.T.Errorf("the create-token ledger does not contain %s", text)
				break
			}
			time.Sleep(5 * time.Millisecond)
		}
	}
	dead := s.AddFault(sandbox.Fault{Status: 400, Code: "Gone", Optional: true})
	s.Release("")
	killed.Wait()
	s.RemoveFault(dead)
	Must(s.Process().Engine.ForceUnlock(s.T.Context(), []string{"Slow"}, "us-east-1"))
}

// KillAt simulates a kill by failing all requests, starting with the nth one that matches the
// predicate. If after is set, that request still takes effect. The returned function lets requests
// through again, removes the lock, and reports whether the kill happened.
func (s *Stack) KillAt(nth int, after bool, of func(*http.Request) bool) (revive func() (reached bool)) {
	count, dead := 0, false
	s.Intercept = func(r *http.Request) *http.Response {
		s.Mu.Lock()
		defer s.Mu.Unlock()
		if !dead && of(r) {
			count++
			dead = count >= nth
			if dead && after {
				if out, err := http.DefaultClient.Do(r); err == nil {
					out.Body.Close()
				}
			}
		}
		if !dead {
			return nil
		}
		return &http.Response{StatusCode: http.StatusBadRequest, Header: http.Header{}, Request: r,
			Body: io.NopCloser(strings.NewReader(`{"__type": "Gone", "message": "killed"}`))}
	}
	return func() bool {
		s.Mu.Lock()
		s.Intercept = nil
		reached := dead
		s.Mu.Unlock()
		if _, err := s.ProcessWithoutDeadline().Engine.ForceUnlock(s.T.Context(), []string{"Slow"}, "us-east-1"); err != nil {
			s.T.Fatal(err)
		}
		return reached
	}
}

// AnyRequest matches every request.
func AnyRequest(*http.Request) bool { return true }

// RequestsToKill selects the requests at which to kill a run: all with
// CDKD_EVERY_REQUEST=true, otherwise a sample.
func RequestsToKill() (first, step int) {
	if os.Getenv("CDKD_EVERY_REQUEST") == "true" {
		return 1, 1
	}
	return 3, 11
}
