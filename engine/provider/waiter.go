package provider

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/org/cdkd-action/engine/retry"
	"github.com/org/cdkd-action/internal/timescale"
)

// Invisible is the state of a resource that reads do not show, as they may not
// right after its create.
const Invisible = "not visible yet"

// OutageLimit is how long a wait goes on without seeing its resource, because
// reads fail or do not show it.
const OutageLimit = 2 * time.Minute

// Outage tells whether a read failed for a reason that says nothing about the
// resource: no network, throttling, a server's error.
func Outage(err error) bool {
	_, network := errors.AsType[net.Error](err)
	class := retry.Classifier{}.Of(err)
	return network || class == retry.Throttle || class == retry.Server
}

// A Waiter polls until a resource has settled.
type Waiter struct {
	// From is the wait mode from which on it waits: WaitNone is always.
	From WaitMode
	// What is awaited, for messages: "table ACTIVE".
	What string
	// Read gives the state, with a detail for messages ("" for none).
	Read func(ctx context.Context, r *Request) (state, detail string, err error)
	// OK and Failed are the states that end the wait; all others go on.
	OK, Failed []string
	// Progressing, if set, is the state of a healthy rollout. Only the time spent in other
	// states counts, against Request.StallTimeout.
	Progressing string
	// Abortable makes the wait fail once Request.Aborted is true.
	Abortable bool

	First, Cap time.Duration // delays between reads; 1 s and 10 s when zero
	Growth     float64       // of the delay; 1.5 when zero
	Timeout    time.Duration // 10 minutes when zero
	// TimeoutWarns makes running out of time a notice instead of an error.
	TimeoutWarns bool
	// Beside says that a create's satellites do not change the state, so that the wait need not follow them.
	Beside bool
	// Mendable says that an update is taken before the resource has settled, and may be what it needs to.
	Mendable bool
	// Command tells how to look at the state by hand, for a wait not made.
	Command func(r *Request) string
}

// A SettleError says that a resource was made and then failed, or did not
// settle in time.
type SettleError struct {
	What, State, Detail string
	After               time.Duration // not zero: out of time
}

func (e *SettleError) Error() string {
	var b strings.Builder
	if e.After > 0 {
		fmt.Fprintf(&b, "wait for %s: still %s after %s", e.What, e.State, e.After)
	} else {
		fmt.Fprintf(&b, "wait for %s: it became %s", e.What, e.State)
	}
	if e.Detail != "" {
		b.WriteString(": " + e.Detail)
	}
	return b.String()
}

// Applies tells whether a mode makes this wait.
func (w *Waiter) Applies(mode WaitMode) bool {
	rank := func(m WaitMode) int {
		return slices.Index([]WaitMode{WaitNone, WaitDefault, WaitRollouts, WaitFull}, m)
	}
	return w != nil && rank(mode) >= rank(w.From)
}

// leaving tells whether a state that the wait goes on in is one of a resource that
// is being deleted, by the words that services have for it.
func (w *Waiter) leaving(state string) bool {
	if slices.Contains(w.OK, state) || slices.Contains(w.Failed, state) {
		return false
	}
	state = strings.ToLower(state)
	return slices.ContainsFunc([]string{"delet", "terminat", "shutting", "drain"}, func(word string) bool { return strings.Contains(state, word) })
}

// Wait polls until the resource has settled, failed or ran out of time. It
// returns ErrDraining as soon as r.Draining closes. An Outage is outlasted for
// two minutes; what stays Invisible as long is ErrNotFound.
func (w *Waiter) Wait(ctx context.Context, r *Request) error {
	delay := or(w.First, time.Second)
	limit := or(w.Timeout, 10*time.Minute)
	if w.Progressing != "" {
		limit = or(r.StallTimeout, limit)
	}
	growth := or(w.Growth, 1.5)
	start := time.Now()
	answered, missed := start, start // the last read that did not fail; since when all have missed it
	beat := Heartbeat{Of: r.LogicalID, What: "waiting for " + w.What}
	for left, counted := limit, start; ; {
		state, detail, err := w.Read(ctx, r)
		if err == nil {
			answered = time.Now()
		}
		if err != nil || state != Invisible {
			missed = time.Now()
		}
		switch {
		case err != nil && time.Since(answered) < OutageLimit && ctx.Err() == nil && Outage(err):
			state, detail = "unknown", err.Error()
		case err != nil:
			return fmt.Errorf("wait for %s: %w", w.What, err)
		case state == Invisible && time.Since(missed) >= OutageLimit:
			return fmt.Errorf("wait for %s: %w", w.What, ErrNotFound)
		case slices.Contains(w.OK, state):
			return nil
		case slices.Contains(w.Failed, state):
			return &SettleError{What: w.What, State: state, Detail: detail}
		case w.Abortable && r.Aborted != nil && r.Aborted():
			return &SettleError{What: w.What, State: state, Detail: "a rollback trigger stopped the deploy", After: max(time.Since(start).Round(time.Second), time.Second)}
		}
		if w.Progressing == "" || state != w.Progressing {
			left -= time.Since(counted)
		}
		if counted = time.Now(); left <= 0 {
			err := &SettleError{What: w.What, State: state, Detail: detail, After: limit}
			if w.TimeoutWarns {
				r.notice(err.Error())
				return nil
			}
			return err
		}
		if detail != "" {
			state += ": " + detail
		}
		if ctx.Err() == nil { // otherwise the detail may be incomplete
			beat.Tell(r, state)
		}
		if err := Sleep(ctx, r.Draining, min(delay, left)); err != nil {
			return err
		}
		delay = min(time.Duration(float64(delay)*growth), or(w.Cap, 10*time.Second))
	}
}

// within is the waiter for a resource to be ready, with all the time that the operation has
// where that is more than its own. One that only warns keeps its own, unless it was asked for.
func (w *Waiter) within(ctx context.Context) *Waiter {
	deadline, ok := ctx.Deadline()
	if !ok || w.TimeoutWarns && w.From != WaitFull {
		return w
	}
	const toTell = 30 * time.Second // the wait's own error says more than the context's
	longer := *w
	longer.Timeout = max(or(w.Timeout, 10*time.Minute), (time.Until(deadline) - toTell).Round(time.Second))
	return &longer
}

// Sleep waits for d, or until the context ends or draining closes: then it
// returns the context's error or ErrDraining.
func Sleep(ctx context.Context, draining <-chan struct{}, d time.Duration) error {
	t := time.NewTimer(timescale.Pause(ctx, d))
	defer t.Stop()
	select {
	case <-t.C:
		return nil
	case <-draining:
		return ErrDraining
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

func or[T comparable](v, otherwise T) T {
	var zero T
	if v == zero {
		return otherwise
	}
	return v
}

// A Heartbeat tells once a minute that something is still waited for. The zero
// value starts counting when it is first asked.
type Heartbeat struct {
	Of, What    string // Of is what waits
	start, last time.Time
}

// Tell says what is waited for, with a line for the log when a minute has passed.
func (h *Heartbeat) Tell(r *Request, state string) {
	line := ""
	if h.due() {
		line = fmt.Sprintf("%s: %s for %s (%s)", h.Of, h.What, time.Since(h.start).Round(time.Second), state)
	}
	r.waiting(fmt.Sprintf("%s (%s)", h.What, state), line)
}

// due returns true once a minute.
func (h *Heartbeat) due() bool {
	now := time.Now()
	if h.start.IsZero() {
		h.start, h.last = now, now
	}
	if now.Sub(h.last) < time.Minute {
		return false
	}
	h.last = now
	return true
}
