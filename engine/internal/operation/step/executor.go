package step

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/org/cdkd-action/engine/internal/stack/checkpoint"
	"github.com/org/cdkd-action/engine/internal/stack/cloud"
	"github.com/org/cdkd-action/engine/internal/stack/inventory"
	"github.com/org/cdkd-action/engine/internal/stack/ownership"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/provider"
	"github.com/org/cdkd-action/internal/requestlog"
	"github.com/org/cdkd-action/internal/routine"
)

// A Step is one operation on one physical resource.
type Step interface {
	apply(context.Context, *Executor, SideEffects) Outcome
}

// An Outcome is the result of a step.
type Outcome struct {
	// Created describes the resource as far as it is known. It can be set even if the step failed.
	provider.Created
	Err error

	// Undeletable reports that a Delete removed its resource from state, but not from AWS. The user has been told.
	Undeletable bool
	// Skipped says why a provider chose not to delete the resource.
	Skipped string
	// Withheld reports that a Delete only removed its resource from state.
	Withheld bool
	// Recorded reports that a Revert or Recreate was sent and its result is in state. A recreated
	// resource that is still stabilizing is recorded despite Err.
	Recorded bool
	// Unreverted describes the changes that a Revert could not undo.
	Unreverted []string
	// Found is set if a Create failed but its resource turned out to exist. It is the step that
	// adopts that resource, and the caller must apply it.
	Found *Adopt
}

// Failure returns Err, or a skipped delete as an error.
func (o Outcome) Failure() error {
	if o.Err == nil && o.Skipped != "" {
		return errors.New(o.Skipped)
	}
	return o.Err
}

func outcome(physicalID string, err error) Outcome {
	return Outcome{Created: provider.Created{PhysicalID: physicalID}, Err: err}
}

// An Executor applies the steps of one stack. It is safe for concurrent use.
type Executor struct {
	prover    *ownership.Prover
	cloud     *cloud.Client
	router    *provider.Router
	stack     *checkpoint.Stack
	inventory *inventory.Inventory
	report    *run.Reporter
	env       *run.Env
	nested    provider.Provider

	mu            sync.Mutex               // guards the maps, which are keyed by logical ID
	snapshots     map[string]string        // the name of each resource's first final snapshot in this run
	secretOutputs map[string]*value.Object // see SetSecretOutputs
	dependencies  map[string][]string      // see KeepDependencies

	readers revertedReaders
}

// New returns the executor of the prover's stack. nested is the provider for nested stacks, and may
// be nil if no step operates on a nested stack.
func New(prover *ownership.Prover, nested provider.Provider) *Executor {
	stack := prover.Stack
	return &Executor{
		prover: prover, cloud: prover.Cloud, router: prover.Cloud.Router(), nested: nested,
		stack: stack, inventory: stack.Inventory, report: stack.Report, env: stack.Run.Env,
		snapshots: map[string]string{}, secretOutputs: map[string]*value.Object{}, dependencies: map[string][]string{},
	}
}

// Prover returns the stack's [ownership.Prover], which checks who owns a resource.
func (x *Executor) Prover() *ownership.Prover { return x.prover }

// Cloud returns the stack's read-only client.
func (x *Executor) Cloud() *cloud.Client { return x.cloud }

// Stack returns the stack.
func (x *Executor) Stack() *checkpoint.Stack { return x.stack }

// Apply applies a step without repairing its [SideEffects] on other resources.
func (x *Executor) Apply(ctx context.Context, s Step) Outcome {
	return x.ApplyWith(ctx, s, noSideEffects{})
}

// ApplyWith applies a step and lets effects protect the other resources that it affects.
func (x *Executor) ApplyWith(ctx context.Context, s Step, effects SideEffects) Outcome {
	return s.apply(ctx, x, effects)
}

// perform checks the stack's lock and runs send with a timeout. It reports the operation's start,
// progress and result to the user, and records its start and result in the deployment history.
func (x *Executor) perform(ctx context.Context, ev operationEvent, timeout time.Duration, send func(context.Context, permit) (physicalID string, err error)) error {
	call, err := x.checkLock(ctx)
	if err != nil {
		return err
	}
	if ev.Action != plan.Delete {
		timeout = max(timeout, x.cloud.RolloutTimeout(ev.Type))
	}
	start := time.Now()
	ctx, cancel := context.WithTimeoutCause(ctx, timeout, &run.TimeoutError{After: timeout})
	defer cancel()
	x.reportStart(ev)
	stop := Heartbeat(func(elapsed time.Duration) {
		waiting := ev.Event
		waiting.Kind, waiting.Elapsed = run.ResourceWaiting, elapsed
		x.report.Observe(waiting)
	})
	var id string
	err = routine.Try(func() (err error) {
		id, err = send(requestlog.For(ctx, x.stack.Target.Name, ev.LogicalID, ev.Type), call)
		return err
	})
	stop()
	if err == nil {
		x.noteChange(ev)
	}
	if ctx.Err() != nil && errors.Is(err, context.DeadlineExceeded) {
		err = fmt.Errorf("%w: %w", context.Cause(ctx), err)
	}
	if status := x.cloud.TakeStatus(ev.LogicalID); status != "" && ctx.Err() != nil && run.Is[*run.TimeoutError](err) {
		err = fmt.Errorf("%w; last status: %s", err, status)
	}
	ev.PhysicalID = cmp.Or(id, ev.PhysicalID)
	x.reportEnd(ev, start, err)
	return err
}

func (x *Executor) rollingBack() bool { return x.stack.Cause() == Rollback }
