package drifts

import (
	"cmp"
	"context"
	"time"

	"github.com/org/cdkd-action/engine/internal/operation/repair"
	"github.com/org/cdkd-action/engine/internal/operation/settle"
	"github.com/org/cdkd-action/engine/internal/operation/step"
	"github.com/org/cdkd-action/engine/internal/stack/app"
	"github.com/org/cdkd-action/engine/internal/stack/checkpoint"
	"github.com/org/cdkd-action/engine/internal/stack/cloud"
	"github.com/org/cdkd-action/engine/internal/stack/ownership"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/routine"
)

// ReadConcurrency and ReadTimeout limit the reads of one stack's resources.
const (
	ReadConcurrency = 8
	ReadTimeout     = time.Minute
)

// The reasons, as shown to the user, why a resource's properties are not read from AWS.
const (
	reasonPending  = "an operation from an earlier run is pending; deploy to reconcile it"
	reasonDisabled = "a drift baseline is disabled in state: "
)

// Recorded bundles the objects needed to read and change a stack from its state alone, without the
// CDK app.
type Recorded struct {
	Stack    *checkpoint.Stack
	Client   *cloud.Client
	Prover   *ownership.Prover
	Executor *step.Executor
	Settler  *settle.Settler
}

// OpenRecorded returns a [Recorded] for the stack ref. It sends no request.
func OpenRecorded(r *run.Run, ref state.Ref) Recorded {
	stack := checkpoint.New(r, &app.Target{Name: ref.Stack, Region: ref.Region, DisplayName: ref.Stack}, nil)
	client := cloud.New(stack)
	prover := ownership.New(client, nil, nil)
	executor := step.New(prover, nil)
	return Recorded{Stack: stack, Client: client, Prover: prover, Executor: executor, Settler: settle.New(repair.New(executor, nil))}
}

// withRegion fills in the default region if ref has none, which is the case for state stored under
// the old S3 key layout without a region.
func withRegion(env *run.Env, ref state.Ref) state.Ref {
	ref.Region = cmp.Or(ref.Region, env.Region())
	return ref
}

// load uses record as the stack's in-memory state. It fails if record is nil, which means that the
// stack has no state.
func (s Recorded) load(ctx context.Context, record *state.Record) error {
	if record == nil {
		return run.StackNotFound(s.Stack.Target.Name, s.Stack.Run.Store)
	}
	return s.Client.UseRecord(ctx, record)
}

// amend edits the stack's state under its lock, after reconciling the pending operations that can
// be resolved without waiting. edit also receives the resources that still have pending operations.
func (s Recorded) amend(ctx context.Context, operation string, edit func(record *state.Record, pending map[string]bool) (bool, error)) error {
	locked := OpenRecorded(s.Stack.Run, s.Stack.Ref())
	return locked.Stack.Amend(ctx, checkpoint.Amendment{
		Lock: state.LockOptions{Operation: operation, FailFast: true},
		Settle: func(ctx context.Context, r checkpoint.Reading) (checkpoint.Reading, error) {
			return locked.Settler.Settle(ctx, r, settle.Inspect)
		},
		Edit: func(record *state.Record) (bool, error) {
			changed, err := edit(record, locked.Stack.Pending.OpenIDs())
			if changed {
				record.DropSkippedOutputs()
			}
			return changed, err
		},
	})
}

// readEach calls read for each logical ID, concurrently and with a timeout.
func readEach(ctx context.Context, ids []string, concurrency int, read func(ctx context.Context, i int, logicalID string)) {
	routine.Each(concurrency, ids, func(i int, id string) {
		ctx, cancel := context.WithTimeout(ctx, ReadTimeout)
		defer cancel()
		read(ctx, i, id)
	})
}

// interrupted reports whether err is the result of a signal.
func interrupted(env *run.Env, err error) bool {
	return env.Config.Window.Interrupted() && run.Cancelled(err)
}
