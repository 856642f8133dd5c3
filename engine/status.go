package engine

import (
	"context"

	"github.com/org/cdkd-action/engine/assembly"
	"github.com/org/cdkd-action/engine/internal/command/deploy"
	"github.com/org/cdkd-action/engine/internal/stack/app"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/routine"
)

// A Caller describes who runs a command.
type Caller = run.Caller

// A StackStatus says which repository deployed a stack, and whether its state file is missing.
type StackStatus = run.StackStatus

// CheckStacks applies Config.CheckStack to the selected stacks. It computes no plan and changes
// nothing.
func (e *Engine) CheckStacks(ctx context.Context, selection Selection) error {
	return deploy.CheckStacks(ctx, e.env, selection)
}

// CheckProjectRegion applies Config.ProjectRegion to stacks of an app in the caller's account. Call
// it before you pass their names to a command that reads only state. Commands that read the app do so themselves.
func (e *Engine) CheckProjectRegion(ctx context.Context, a *assembly.Assembly, stacks []*assembly.Stack) error {
	return app.CheckProjectRegion(ctx, e.env, a, stacks)
}

// Status reads which repository deployed a stack in the caller's account, and whether the stack's
// state file is missing.
func (e *Engine) Status(ctx context.Context, ref state.Ref) StackStatus {
	store, err := e.env.Store(ctx)
	if err != nil {
		return StackStatus{Ref: ref, Unread: err}
	}
	return e.env.LookUpStatus(ctx, store.Stack(ref.Stack, ref.Region))
}

// Statuses returns the [Engine.Status] of each stack, in the order of refs. It reads them concurrently.
func (e *Engine) Statuses(ctx context.Context, refs []state.Ref) []StackStatus {
	const readsAtOnce = 32
	all := make([]StackStatus, len(refs))
	routine.Each(readsAtOnce, refs, func(i int, ref state.Ref) {
		all[i] = e.Status(ctx, ref)
		all[i].Account = e.KnownAccount() // also if the stack is unreadable
	})
	return all
}
