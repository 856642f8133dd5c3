package run

import (
	"context"
	"errors"
	"fmt"

	"github.com/org/cdkd-action/internal/advice"
	"github.com/org/cdkd-action/internal/amount"
	"github.com/org/cdkd-action/internal/provider"
	"github.com/org/cdkd-action/internal/retry"
)

// ErrHalted reports that work on a nested stack stopped because of a failure outside it, such as in
// its parent.
var ErrHalted = errors.New("stopped because a resource outside this nested stack failed")

// ErrInterrupted reports that a signal stopped the remaining work.
var ErrInterrupted = errors.New("interrupted by a signal before completion")

// ErrLockLost reports that this run may no longer change the stack.
var ErrLockLost = errors.New("the stack lock was lost; another process may hold it")

// ErrNotStarted reports that a resource operation was never sent to AWS, for example because the
// run was interrupted or lost its lock.
var ErrNotStarted = errors.New("no new operations will start")

// ErrAbandoned marks an operation that was not awaited because the run is ending.
var ErrAbandoned = errors.New("stopped waiting: the run is ending")

// ErrDeferred reports that a stack's deploy is postponed, because other stacks of the run still
// import an export that it removes.
var ErrDeferred = errors.New("deferred until the importing stacks in this run are deployed")

// ErrNotPlanned reports that a stack could not be planned. The cause is in the stack's result.
var ErrNotPlanned = errors.New("the plan could not be computed")

// Cancelled reports whether err results from stopping a call, wait or retry.
func Cancelled(err error) bool {
	return errors.Is(err, provider.ErrDraining) || errors.As(err, new(*retry.InterruptedError)) ||
		errors.Is(err, context.Canceled) || errors.Is(err, ErrInterrupted)
}

// Ending adds ErrAbandoned to an error that occurred only because the run is ending.
// Other errors are returned unchanged.
func (e *Env) Ending(err error) error {
	if (e.Config.Window.Interrupted() && Cancelled(err)) || errors.Is(err, ErrNotStarted) || errors.Is(err, ErrHalted) {
		return errors.Join(ErrAbandoned, err)
	}
	return err
}

// An InterruptedError reports that a signal stopped work on a stack.
type InterruptedError struct {
	Done, Planned int
	Unrecorded    bool // the applied changes could not be saved to state
	Moved         bool // the run has moved resources in state
}

func (e *InterruptedError) Error() string {
	if e.Planned == 0 && e.Moved {
		return "cancelled after resources were moved in state"
	}
	if e.Planned == 0 {
		return "cancelled before anything was changed"
	}
	progress := fmt.Sprintf("cancelled after %d of %s", e.Done, amount.Of(e.Planned, "change"))
	if e.Unrecorded {
		return progress + ", and state could not be saved"
	}
	return progress + "; state is saved"
}

func (e *InterruptedError) Is(target error) bool { return target == ErrInterrupted }

// Remedy returns the advice for the user.
func (e *InterruptedError) Remedy() string {
	if e.Planned == 0 && !e.Moved {
		return ""
	}
	return advice.RerunCommand
}
