package checkpoint

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"

	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/analysis/plancount"
	"github.com/org/cdkd-action/internal/routine"
)

// phase holds the flags and channels that stop a stack's work.
type phase struct {
	// Nested stacks use these fields of their top-level stack, because they are all part of one
	// deploy.
	halted        context.Context
	halt          context.CancelFunc
	aborted, live atomic.Bool

	current atomic.Pointer[phaseChannels] // nil outside a phase of work
}

// phaseChannels holds the channels of one call to [Stack.Stopping].
type phaseChannels struct{ stopped, quit <-chan struct{} }

// Stopping starts a phase of work, such as a deploy or a rollback, and returns a channel that
// closes when no more operations may start or be retried. That happens when the run is cancelled or
// another run takes over the stack. With atFailure, it also happens when a resource fails in the
// top-level stack or any nested stack. done ends the phase.
func (s *Stack) Stopping(atFailure bool) (stop <-chan struct{}, done func()) {
	running := context.Background()
	if atFailure {
		running = s.Top().phase.halted
		s.Report.OnFailure(s.Top().phase.halt)
	}
	// With atFailure, a resource's failure cancels the parent context. The stop channel therefore
	// closes at once, without waiting for the goroutine below.
	running, end := context.WithCancel(running)
	stopped, quit, draining := running.Done(), make(chan struct{}), s.Run.Env.Config.Window.Draining()
	s.phase.current.Store(&phaseChannels{stopped, quit})

	var wg routine.Group
	wg.Go(func() {
		select {
		case <-quit:
			return
		case <-stopped:
		case <-draining:
			if atFailure {
				s.Journal.appendEarly()
			}
		case <-s.Lock.lost(): // the lock has already logged a warning about its new owner
		case <-s.State.conflict():
			s.Report.Warn("another process changed the state file; no new operations will start")
		}
		end()
	})
	return s.Stop(), func() {
		s.phase.current.Store(nil)
		s.Report.OnFailure(nil)
		close(quit)
		wg.Wait()
	}
}

// Stop returns the channel from the current call to [Stack.Stopping], which closes when no more
// operations may start. It returns nil if no such call is in effect.
func (s *Stack) Stop() <-chan struct{} {
	p := s.phase.current.Load()
	if p == nil {
		return nil
	}
	if run.IsClosed(s.Run.Env.Config.Window.Draining()) {
		// Another goroutine closes the channel. Wait for it, so that no operation starts after the
		// signal.
		select {
		case <-p.stopped:
		case <-p.quit:
		}
	}
	return p.stopped
}

// Halted reports whether a failure in the top-level stack or any of its nested stacks has stopped
// the deploy.
func (s *Stack) Halted() bool { return s.Top().phase.halted.Err() != nil }

// Abort stops the deploy of the top-level stack and its nested stacks, as a failed resource does.
// It also ends any waits for rollouts, such as an ECS deployment.
func (s *Stack) Abort() {
	s.Top().phase.aborted.Store(true)
	s.Top().phase.halt()
}

// Aborted reports whether Abort was called and the stack is not rolling back yet.
func (s *Stack) Aborted() bool { return s.Top().phase.aborted.Load() && s.Cause() != Rollback }

// CheckLock returns an error wrapping run.ErrNotStarted if the lock was lost, another run wrote the
// state file, or the inventory is inconsistent. It is called just before each change to a resource,
// because the change may have been queued for a long time.
func (s *Stack) CheckLock(ctx context.Context) error {
	err := s.Lock.Assure(ctx)
	if errors.Is(err, state.ErrLost) {
		err = run.ErrLockLost
	}
	if err = cmp.Or(s.State.conflictErr(), err, s.verify()); err != nil {
		return fmt.Errorf("%w: %w", run.ErrNotStarted, err)
	}
	return nil
}

// VerifyLock asks S3 whether this run still holds the lock, and returns an error wrapping
// run.ErrNotStarted if it does not. Call it before a change that cannot be undone, because
// CheckLock notices a force-unlock only at the next lock renewal. For a nested stack it also checks
// the top-level stack's lock, because another run can deploy the top-level stack without locking
// this nested stack.
func (s *Stack) VerifyLock(ctx context.Context) error {
	for _, stack := range slices.Compact([]*Stack{s, s.Top()}) {
		if held := stack.Lock.held.Load(); held != nil && (run.IsClosed(held.Lost()) || held.Verify(ctx) != nil) {
			return fmt.Errorf("%w: %w", run.ErrNotStarted, run.ErrLockLost)
		}
	}
	return nil
}

// Ousted returns an error if another run has taken over the stack or the inventory is inconsistent.
// Unlike StopCause it ignores cancellation, which no longer matters once all operations have
// started.
func (s *Stack) Ousted() error { return cmp.Or(s.State.takeoverErr(), s.verify()) }

// StopCause returns why work has stopped, or nil.
func (s *Stack) StopCause() error {
	if err := s.Ousted(); err != nil || !s.site.interrupted() {
		return err
	}
	return run.ErrInterrupted
}

// TakenOver reports whether another run has written the state file or taken the lock.
func (s *Stack) TakenOver() bool { return s.State.takeoverErr() != nil }

var crashOnViolation atomic.Bool

// CrashOnViolation makes an inconsistent inventory fatal to the process. Tests call it, so that a
// test that expects an error cannot pass because of such an inconsistency.
func CrashOnViolation() { crashOnViolation.Store(true) }

func (s *Stack) verify() error {
	err := s.Inventory.Verify()
	if err != nil && crashOnViolation.Load() {
		go panic(err) // in a new goroutine, so that the engine cannot recover from the panic
	}
	return err
}

// Interrupted returns the error for a stack that a signal stopped. p may be nil.
func (s *Stack) Interrupted(p *plan.Plan) error {
	e := &run.InterruptedError{Moved: s.Report.ResultSoFar().Moved}
	if p != nil && s.State.IsOpen() {
		res := s.Report.ResultSoFar()
		res.Plan = p
		n := plancount.Done(&res)
		e.Done, e.Unrecorded = n.Created+n.Updated+n.Deleted, len(s.State.unsaved()) > 0
		for action, planned := range plancount.Planned(p) {
			if action != plan.NoChange {
				e.Planned += planned
			}
		}
		// More changes may be done than were planned, because some nested stacks cannot be planned
		// in advance.
		e.Planned = max(e.Planned, e.Done)
	}
	return e
}
