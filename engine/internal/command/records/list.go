package records

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/internal/stack/checkpoint"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/advice"
	"github.com/org/cdkd-action/internal/routine"
)

// List returns the stacks that have state, in key order.
func List(ctx context.Context, env *run.Env) ([]state.Ref, error) {
	store, err := env.Store(ctx)
	if err != nil {
		return nil, err
	}
	refs, traces, err := store.ListAll(ctx)
	reportIncompleteStacks(ctx, env, store, traces)
	return refs, err
}

// ListDestroyable is like [List], but adds the stacks whose first deploy has not saved state.
func ListDestroyable(ctx context.Context, env *run.Env) ([]state.Ref, error) {
	store, err := env.Store(ctx)
	if err != nil {
		return nil, err
	}
	refs, traces, err := store.ListAll(ctx)
	for _, t := range traces {
		if t.Started() {
			refs = append(refs, t.Ref)
		}
	}
	reportIncompleteStacks(ctx, env, store, slices.DeleteFunc(traces, state.Trace.Started))
	return refs, err
}

// Survey is like [List], but also reads each stack's state and lock.
func Survey(ctx context.Context, env *run.Env) ([]state.Surveyed, error) {
	store, err := env.Store(ctx)
	if err != nil {
		return nil, err
	}
	all, traces, err := store.Survey(ctx)
	reportIncompleteStacks(ctx, env, store, traces)
	return all, err
}

func listsOnlyResponses(ctx context.Context, store *state.Store, t state.Trace) bool {
	if !t.OnlyPending() {
		return false
	}
	pending, err := store.Stack(t.Stack, t.Region).ReadPending(ctx)
	return pending == nil && err == nil
}

// reportIncompleteStacks reports stacks that have files in the state bucket but no state file, and
// stacks that are being migrated.
func reportIncompleteStacks(ctx context.Context, env *run.Env, store *state.Store, traces []state.Trace) {
	for _, t := range traces {
		if t.Handover {
			place := store.Stack(t.Stack, t.Region)
			if err := checkpoint.RefuseHandover(ctx, place); err != nil {
				env.WarnStack(place, checkpoint.WithRemedy(err))
			}
			continue
		}
		if listsOnlyResponses(ctx, store, t) {
			env.Observe(run.Event{Kind: run.Notice, Stack: t.Stack, Region: t.Region, Text: "the stack is gone, but a custom resource's response remains in the state bucket " +
				"and may contain a secret; delete it: " + advice.Code(advice.Command("state destroy", t.Stack, "--stack-region", t.Region))})
			continue
		}
		env.Observe(run.Event{Kind: run.Notice, Stack: t.Stack, Region: t.Region, Text: fmt.Sprintf(
			"the stack has no state in %s, but a run is in progress or ended before saving (found %s); deploy or destroy the stack, or discard these files: %s",
			t.Region, strings.Join(t.Objects, ", "), advice.Code(advice.Command("state orphan", t.Stack, "--stack-region", t.Region)))})
	}
}

// An Overview describes the state bucket.
type Overview struct {
	Bucket  string
	Source  state.Source // how the bucket was chosen
	Region  string       // "" if unknown
	Version int          // schema version of the first stack's state; 0 if unknown
	Stacks  int
	Assets  []state.AssetStorage
}

// Info describes the state bucket. Unreadable state or asset storage is omitted with a
// warning.
func Info(ctx context.Context, env *run.Env) (*Overview, error) {
	store, err := env.Store(ctx)
	if err != nil {
		return nil, err
	}
	o := &Overview{Bucket: store.Bucket(), Source: env.BucketChoice().Source}
	if store.Located() {
		o.Region = store.Region()
	}
	var wg routine.Group
	wg.Go(func() {
		var err error
		if o.Assets, err = store.AssetStorages(ctx); err != nil {
			env.Observe(run.Event{Kind: run.Warning, Text: err.Error()})
		}
	})
	refs, traces, err := store.ListAll(ctx)
	reportIncompleteStacks(ctx, env, store, traces)
	if len(refs) > 0 {
		first, err := store.Stack(refs[0].Stack, refs[0].Region).View(ctx)
		if err != nil {
			env.Observe(run.Event{Kind: run.Warning, Text: err.Error()})
		}
		if first != nil {
			o.Version = first.Version
		}
	}
	wg.Wait()
	o.Stacks = len(refs)
	return o, err
}
