package retry

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/org/cdkd-action/internal/amount"
)

// A Task names a retried operation and holds its callbacks.
type Task struct {
	Name string // the logical ID
	// Draining, if set, is closed when the run begins to shut down. That ends the delay before a
	// retry with an [InterruptedError].
	Draining <-chan struct{}
	// Crowded, if set, reports whether many operations are in flight. Retry delays then get 10%
	// jitter, except those for IAM propagation.
	Crowded func() bool
	// Throttled, if set, is called for each throttled attempt.
	Throttled func()
	// Retrying, if set, gets a line before each wait, for the debug log.
	Retrying func(line string)
	// GaveUp, if set, receives a summary of the retries when they end in failure.
	GaveUp func(line string)
}

// An InterruptedError reports that work was stopped while waiting for a retry. The last attempt
// failed; nothing is in flight.
type InterruptedError struct{ Last error }

func (e *InterruptedError) Error() string {
	return fmt.Sprintf("not retried because the run is stopping: %v", e.Last)
}

func (e *InterruptedError) Unwrap() error { return e.Last }

// A PropagationError is a refusal that was not retried because of Policy.LeavesPropagation.
type PropagationError struct{ error }

func (e *PropagationError) Unwrap() error { return e.error }

// Do calls op until it succeeds, returns an error that is not retryable, or runs out of retries. It
// returns op's last error unchanged, or an InterruptedError. If the context's deadline passes
// during a retry, the error also quotes the previous attempt's failure.
func Do(ctx context.Context, p Policy, t Task, op func(context.Context) error) error {
	var s sequence
	var previous error
	first := time.Now()
	for {
		start := time.Now()
		err := op(ctx)
		if err != nil && previous != nil && errors.Is(ctx.Err(), context.DeadlineExceeded) {
			return fmt.Errorf("%w; the previous attempt failed: %v", err, previous)
		}
		if err == nil || ctx.Err() != nil || exhausted(err) {
			return err
		}
		class := p.classOf(err)
		if class == Final {
			// The scheduled delays count in full, even if [Faster] has shortened them.
			sent := first.Add(max(start.Sub(first), s.slept))
			class = p.unlistedClass(attempt{err: err, first: first, sent: sent, took: time.Since(start)}, &s)
		}
		if p.LeavesPropagation && (class == Propagation || class == Early) {
			return &PropagationError{err}
		}
		previous = err
		if !p.Deleting && class != Cooldown && handlerRan(err) {
			s.handlerTime += time.Since(start)
		}
		if class == Throttle && t.Throttled != nil {
			t.Throttled()
		}
		delay, ok := p.next(&s, class, p.Deleting && handlerBusy(err))
		if !ok {
			if line := s.giveUpMessage(t.Name, p, err); line != "" && t.GaveUp != nil {
				t.GaveUp(line)
			}
			return err
		}
		if class != Propagation && class != Early && t.Crowded != nil && t.Crowded() {
			delay += time.Duration((rand.Float64() - 0.5) / 5 * float64(delay))
		}
		if t.Retrying != nil {
			t.Retrying(s.retrying(t.Name, p, class, delay, err))
		}
		if err := pause(ctx, t.Draining, delay, err); err != nil {
			return err
		}
	}
}

// An operation can consist of several API calls. When one is throttled, the functions below retry
// only that call. Restarting the whole operation would spend its attempts and the service's rate
// limit on calls that have already succeeded.

type taskKey struct{}

// InSteps returns a context in which Step retries throttled calls for the task.
func InSteps(ctx context.Context, t Task) context.Context {
	return context.WithValue(ctx, taskKey{}, t)
}

// Step runs one part of an operation and retries it while it is throttled. If Step gives up,
// enclosing calls of Step and [Do] do not retry either. It makes only one attempt unless ctx comes
// from [InSteps].
func Step(ctx context.Context, step func(context.Context) error) error {
	t, ok := ctx.Value(taskKey{}).(Task)
	if !ok {
		return step(ctx)
	}
	p := Policy{ThrottlesOnly: true}
	err := Do(ctx, p, t, step)
	if err != nil && p.classOf(err) == Throttle {
		return &exhaustedError{err}
	}
	return err
}

// An exhaustedError marks an error whose retries are exhausted.
type exhaustedError struct{ error }

func (e *exhaustedError) Unwrap() error { return e.error }

func (p Policy) classOf(err error) Class {
	class := p.Of(err)
	switch {
	case class == Collision && p.NameTaken:
		return Cooldown
	case class == Collision:
		return Final
	case p.ThrottlesOnly && class != Throttle:
		if class == Server && status(err) == 503 {
			return Throttle
		}
		return Final
	}
	return class
}

// handlerBudget limits the total time for retrying a Cloud Control create or update. It counts the
// attempts as well as the delays between them, because each attempt may create and delete a whole
// resource. An IAM propagation error gets one retry even after this time, and so does a throttled
// update.
const handlerBudget = 47 * time.Second

// handlerRan reports whether a Cloud Control resource handler worked on the operation and failed. A
// ResourceConflict does not count, because it only means that the resource was busy.
func handlerRan(err error) bool {
	return slices.ContainsFunc(chain(err), func(l link) bool { return l.handler != "" && l.code != "ResourceConflict" })
}

// conflictBudget is how long a delete is retried while its handler reports a conflict, as CloudFormation does.
const conflictBudget = 2 * time.Minute

// handlerBusy reports whether a Cloud Control resource handler found the resource busy.
func handlerBusy(err error) bool {
	return slices.ContainsFunc(chain(err), func(l link) bool {
		return l.handler != "" && l.code == "ResourceConflict" && !keepsResource.MatchString(l.message)
	})
}

// A sequence counts the retries and delays of one call to Do.
type sequence struct {
	retries        int // total for all error classes
	propagation    int
	server         int
	throttle       int
	early, held    int
	earlyBackoff   time.Duration // total delay of the retries of class Early
	backoff        time.Duration // total delay of IAM propagation retries
	slept          time.Duration
	handlerTime    time.Duration // time spent in Cloud Control handlers that then failed
	sawPropagation bool          // whether an IAM propagation error has occurred
}

// limit returns the maximum number of retries, given the errors so far.
func (p Policy) limit(s *sequence) int {
	switch {
	case p.Schedule != nil:
		return p.Schedule.Retries
	case s.sawPropagation:
		return PropagationProbe.Retries
	}
	return Generic.Retries
}

// usedUp reports whether the number of retries forbids another of a class.
func (p Policy) usedUp(s *sequence, class Class) bool {
	if s.retries >= p.limit(s) {
		return true
	}
	// An IAM propagation error raises the total number of retries allowed, but all other classes of
	// error together still get only Generic.Retries.
	return p.Schedule == nil && class != Propagation && class != Early && s.retries-s.propagation-s.early >= Generic.Retries
}

// next counts a failure and returns the wait before the next attempt. A delete of a busy resource is
// limited by time.
func (p Policy) next(s *sequence, class Class, busy bool) (time.Duration, bool) {
	if class == Final {
		return 0, false
	}
	if p.Schedule == nil && (class == Propagation || class == Early) {
		s.sawPropagation = true
	}
	mayWait := busy && s.slept < conflictBudget
	if p.usedUp(s, class) && !mayWait {
		return 0, false
	}
	// Class Early has time limits of its own.
	overBudget := class != Early && s.handlerTime > 0 && s.handlerTime+s.slept >= handlerBudget
	firstPropagation := class == Propagation && s.propagation == 0
	firstThrottledUpdate := class == Throttle && p.Updating && s.throttle == 0
	if overBudget && !firstPropagation && !firstThrottledUpdate {
		return 0, false
	}
	schedule := Generic
	switch {
	case p.Schedule != nil:
		schedule = *p.Schedule
	case class == Propagation, class == Early:
		schedule = PropagationProbe
	case class == Held:
		schedule = Destroy
	case class == Cooldown:
		schedule = NameCooldown
	}
	delay := schedule.Delay(s.retries)
	if p.MaxSleep > 0 && s.slept+delay > p.MaxSleep {
		return 0, false
	}
	s.retries++
	s.slept += delay
	switch {
	case class == Propagation && p.Schedule == nil:
		s.propagation++
		s.backoff += delay
	case class == Server:
		s.server++
	case class == Throttle:
		s.throttle++
	case class == Early:
		s.early++
		s.earlyBackoff += delay
	case class == Held:
		s.held++
	}
	return delay, true
}

func (s *sequence) retrying(name string, p Policy, class Class, delay time.Duration, err error) string {
	count := fmt.Sprintf("%d/%d", s.retries, p.limit(s))
	if class == Early || class == Held || s.retries > p.limit(s) { // another limit applies
		count = fmt.Sprint(s.retries)
	}
	line := fmt.Sprintf("%s: %s, retry %s in %gs", name, class, count, delay.Seconds())
	if class == Propagation {
		line += fmt.Sprintf(" (%.2fs of propagation backoff)", s.backoff.Seconds())
	}
	return line + ": " + err.Error()
}

// giveUpMessage summarizes the failed retries for the log. It returns "" unless some were for IAM
// propagation or a server error.
func (s *sequence) giveUpMessage(name string, p Policy, err error) string {
	var parts []string
	if s.propagation > 0 {
		part := fmt.Sprintf("%d IAM-propagation %s over %.2fs of propagation backoff",
			s.propagation, amount.Form(s.propagation, "retry", "retries"), s.backoff.Seconds())
		if s.retries >= p.limit(s) {
			part += " (the full propagation budget)"
		}
		parts = append(parts, part)
	}
	if s.early > 0 {
		parts = append(parts, fmt.Sprintf("%d %s over %.2fs in case a new role or policy had not taken effect",
			s.early, amount.Form(s.early, "retry", "retries"), s.earlyBackoff.Seconds()))
	}
	if s.server > 0 {
		parts = append(parts, fmt.Sprintf("%d transient server-error %s (HTTP 5xx)", s.server, amount.Form(s.server, "retry", "retries")))
	}
	if parts == nil {
		return ""
	}
	return fmt.Sprintf("%s: gave up after %s - %s%s", name, strings.Join(parts, " and "), err, supportDetails(err))
}

// supportDetails formats the error code, HTTP status and request ID, for AWS Support.
func supportDetails(err error) string {
	var name, id string
	var code int
	for _, l := range chain(err) {
		if l.code != "" && (code == 0 || name == "") {
			// Use the error code of the wrapped error that has the HTTP status or, failing that,
			// the innermost error code.
			name = l.code
		}
		if code == 0 {
			code = l.status
		}
		if id == "" {
			id = l.requestID
		}
	}
	var s []string
	if name != "" {
		s = append(s, "name="+name)
	}
	if code != 0 {
		s = append(s, fmt.Sprintf("http=%d", code))
	}
	if id != "" {
		s = append(s, "requestId="+id)
	}
	if s == nil {
		return ""
	}
	if code == 0 {
		s = append(s, "no-$metadata")
	}
	return " [" + strings.Join(s, " ") + "]"
}

func status(err error) int {
	for _, l := range chain(err) {
		if l.status != 0 {
			return l.status
		}
	}
	return 0
}

func pause(ctx context.Context, draining <-chan struct{}, d time.Duration, last error) error {
	select {
	case <-draining:
		return &InterruptedError{last}
	default:
	}
	timer := time.NewTimer(Pause(ctx, d))
	defer timer.Stop()
	select {
	case <-timer.C:
		return nil
	case <-draining:
		return &InterruptedError{last}
	case <-ctx.Done():
		return errors.Join(context.Cause(ctx), last)
	}
}

// Read calls read, and retries it only while it is throttled.
func Read[T any](ctx context.Context, t Task, read func(context.Context) (T, error)) (v T, err error) {
	err = Do(ctx, ForReading(), t, func(ctx context.Context) error {
		v, err = read(ctx)
		return err
	})
	return v, err
}
