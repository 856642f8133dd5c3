package sandbox

import (
	"context"
	"maps"
	"net"
	"net/http"
	"slices"
)

// Log returns the requests so far, in order of arrival.
func (s *Sandbox) Log() []Request {
	s.mu.Lock()
	defer s.mu.Unlock()
	out := make([]Request, len(s.log))
	for i, r := range s.log {
		out[i] = *r
	}
	return out
}

// ClearLog removes completed requests from the log.
func (s *Sandbox) ClearLog() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.log = slices.DeleteFunc(s.log, func(r *Request) bool { return r.State == Done })
}

// Await waits until n logged requests satisfy wanted, and returns them.
func (s *Sandbox) Await(ctx context.Context, n int, wanted func(Request) bool) ([]Request, error) {
	for {
		s.mu.Lock()
		changed := s.changed
		s.mu.Unlock()
		found := slices.DeleteFunc(s.Log(), func(r Request) bool { return !wanted(r) })
		if len(found) >= n {
			return found, nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return found, ctx.Err()
		}
	}
}

// Connections is how many connections clients have made so far.
func (s *Sandbox) Connections() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.accepted
}

// Left waits until every client connection except the first n is closed, where n is an earlier
// result of [Sandbox.Connections]. Tests call it after killing a process, because all of the
// process's requests have taken effect once its connections are closed.
func (s *Sandbox) Left(ctx context.Context, n int) error {
	// Some connections may still be in the listener's queue, and so not yet in s.open. Completing a
	// request on a new connection ensures that they have been accepted.
	last, err := http.NewRequestWithContext(ctx, http.MethodGet, s.URL+controlPath, nil)
	if err != nil {
		return err
	}
	answer, err := (&http.Transport{DisableKeepAlives: true}).RoundTrip(last)
	if err != nil {
		return err
	}
	answer.Body.Close()
	for {
		s.mu.Lock()
		changed, open := s.changed, slices.Collect(maps.Values(s.open))
		s.mu.Unlock()
		if !slices.ContainsFunc(open, func(number int) bool { return number > n }) {
			return nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

func (s *Sandbox) connection(c net.Conn, state http.ConnState) {
	switch state {
	case http.StateNew:
		s.edit(func() { s.accepted++; s.open[c] = s.accepted })
	case http.StateClosed, http.StateHijacked:
		s.edit(func() { delete(s.open, c) })
	}
}

// edit runs change under the mutex, and then wakes the goroutines that wait in Await or Left.
func (s *Sandbox) edit(change func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	change()
	close(s.changed)
	s.changed = make(chan struct{})
}
