package deploy

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/org/cdkd-action/engine/internal/command/rollback"
	"github.com/org/cdkd-action/engine/internal/stack/app"
	"github.com/org/cdkd-action/engine/internal/stack/checkpoint"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/guide"
	"github.com/org/cdkd-action/internal/provider"
	"github.com/org/cdkd-action/internal/stackname"
)

// RollbackOptions configure Rollback.
type RollbackOptions struct {
	Stack  string // if empty, the only stack with a rollback journal
	Region string // if empty, the region of its journal

	// RevertFailed also reverts failed operations, whose effect is unknown.
	RevertFailed bool
	// Orphan lists resources to leave in AWS as they are. A resource of a nested stack
	// is named by its path, Nested/Resource.
	Orphan []string
	// DropFailed lists failed operations, named as in Orphan, to remove from the latest run's part
	// of the rollback journal. If it is set, nothing is rolled back.
	DropFailed []string
	// SkipFinalSnapshot deletes without the final snapshot that a Snapshot policy asks for.
	SkipFinalSnapshot bool

	// Consent, if set, is asked with the plan of the rollback.
	Consent func(stack string, p *plan.Plan) bool

	LockWait        time.Duration
	ResourceTimeout time.Duration
	TypeTimeouts    map[string]time.Duration // as in DeployOptions
	Concurrency     int

	// DryRun returns the plan of the rollback, without a lock and without changing anything.
	DryRun bool
	// Wait should be that of the deploy that is rolled back.
	Wait provider.WaitMode
}

func (o RollbackOptions) runOptions() run.Options {
	return run.Options{
		DryRun: o.DryRun, Wait: o.Wait, SkipUnreadRollouts: true, SkipFinalSnapshot: o.SkipFinalSnapshot, LockWait: o.LockWait,
		ResourceTimeout: o.ResourceTimeout, TypeTimeouts: o.TypeTimeouts, Concurrency: o.Concurrency, Share: run.NewShare(o.Concurrency),
	}
}

func (o RollbackOptions) commandOptions() rollback.Options {
	return rollback.Options{RevertFailed: o.RevertFailed, Orphan: o.Orphan, DropFailed: o.DropFailed, Consent: o.Consent, LockWait: o.LockWait, Requested: true}
}

// Rollback reverts a stack's failed and interrupted deploys, newest first, back to the
// last successful one. The result is never nil.
func Rollback(ctx context.Context, env *run.Env, opt RollbackOptions) (*result.Run, error) {
	return execute(ctx, env, "rollback", opt.DryRun, func(ctx context.Context, res *result.Run) error {
		if opt.DryRun && len(opt.DropFailed) > 0 {
			return &run.InputError{What: "drop-failed cannot be combined with dry-run"}
		}
		store, err := env.Store(ctx)
		if err != nil {
			return err
		}
		ref, err := rollbackTarget(ctx, store, opt)
		if err != nil {
			return err
		}
		if ref == nil {
			env.Observe(run.Event{Kind: run.Notice, Text: "no stacks to roll back"})
			return nil
		}
		if err := app.CheckNames(env, ref.Stack); err != nil {
			return err
		}
		r := run.New(env, store, res.RunID, opt.runOptions())
		s := newStack(newSession(r), &app.Target{Name: ref.Stack, Region: ref.Region, DisplayName: ref.Stack}, nil)
		command := s.rollback.Command
		if opt.DryRun {
			command = s.previewRollback
		}
		err = command(ctx, opt.commandOptions())
		res.Add(s.finish(err, nil))
		env.Config.Window.Seal()
		return nil
	})
}

// previewRollback makes the checks that come with a lock, without taking one, and plans the rollback.
func (s *stack) previewRollback(ctx context.Context, opt rollback.Options) error {
	ctx, cancel := s.env.Config.Window.Interruptible(ctx)
	defer cancel()
	s.report.Observe(run.Event{Kind: run.StackStarted})
	return s.timed(func() error {
		other := readActivity(ctx, s.checkpoint)
		if err := cmp.Or(other.handover, s.env.CheckStatus(other.status, s.report.Warn)); err != nil {
			return err
		}
		other.warn(s)
		return s.rollback.Preview(ctx, opt, other.lock != nil || other.pending != nil || other.unconfirmed)
	})
}

// rollbackTarget returns the stack to roll back, or nil if there is none.
func rollbackTarget(ctx context.Context, store *state.Store, opt RollbackOptions) (*state.Ref, error) {
	if opt.Stack != "" && opt.Region != "" {
		return &state.Ref{Stack: opt.Stack, Region: opt.Region}, nil
	}
	refs, err := store.Journals(ctx)
	if err != nil {
		return nil, err
	}
	refs = slices.DeleteFunc(refs, func(r state.Ref) bool { return opt.Region != "" && r.Region != opt.Region })
	if opt.Stack != "" {
		refs = slices.DeleteFunc(refs, func(r state.Ref) bool { return r.Stack != opt.Stack })
	} else {
		// Do not offer a nested stack if its top-level stack is also a candidate, because the two
		// are rolled back together.
		all := slices.Clone(refs)
		refs = slices.DeleteFunc(refs, func(r state.Ref) bool {
			root, nested := stackname.Top(r.Stack), stackname.Nested(r.Stack)
			return nested && slices.Contains(all, state.Ref{Stack: root, Region: r.Region})
		})
	}
	var names []string
	for _, r := range refs {
		names = append(names, fmt.Sprintf("%s (%s)", r.Stack, r.Region))
	}
	switch {
	case len(refs) == 1:
		return &refs[0], nil
	case len(refs) == 0 && opt.Stack == "":
		return nil, nil
	case len(refs) == 0:
		return nil, noJournal(ctx, store, opt.Stack)
	}
	return nil, &run.InputError{
		What: fmt.Sprintf("several stacks can be rolled back: %s", strings.Join(names, ", ")),
		Next: "specify one stack, and its region with stack-region",
		Page: guide.StackSelection,
	}
}

// noJournal explains why a stack has nothing to roll back.
func noJournal(ctx context.Context, store *state.Store, stack string) error {
	recorded, err := run.RegionsOf(ctx, store, stack)
	if err != nil {
		return err
	}
	regions, err := store.Regions(ctx, stack)
	if err != nil {
		return err
	}
	for _, region := range regions {
		objects := store.Stack(stack, region)
		present, err := objects.Presence(ctx)
		if err != nil {
			return err
		}
		if present.Lock || checkpoint.ReadUnfinished(ctx, objects, present) {
			return rollback.UnfinishedRunError(objects)
		}
	}
	if len(recorded) == 0 {
		return run.StackNotFound(stack, store)
	}
	return &run.InputError{
		What: fmt.Sprintf("stack %s has no rollback journal: no deploy has failed or been interrupted since the last successful one (a killed run leaves no journal)", stack),
		Next: "deploy the intended version of the app",
		Page: guide.NothingToRollBack,
	}
}
