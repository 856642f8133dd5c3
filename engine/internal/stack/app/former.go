package app

import (
	"cmp"
	"context"
	"slices"

	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/routine"
	"github.com/org/cdkd-action/internal/stackname"
)

// FormerStacks returns the stacks that t's environment has deployed and no longer declares, and that t may
// succeed: those in its region, and those with its name in another.
func (a *AccountStacks) FormerStacks(ctx context.Context, t *Target) (former []state.Ref, _ error) {
	owns := a.Env.Config.OwnsFormer
	if owns == nil {
		return nil, nil
	}
	undeclared, err := a.undeclared(ctx)
	for _, status := range undeclared {
		status.Declared = run.Declaration{Environment: t.Environment, DisplayName: t.DisplayName}
		// An app that gives a stack no region has left none: another job may deploy it there.
		relocated := status.Stack == t.Name && !t.anyRegion
		if (status.Region == t.Region || relocated) && owns(ctx, t.Environment, status) {
			former = append(former, status.Ref)
		}
	}
	return former, err
}

// ListBesideOthers returns all of the account's stacks that have state, or nil if they are all among Targets.
func (a *AccountStacks) ListBesideOthers(ctx context.Context) ([]state.Ref, error) {
	refs, err := a.Listed(ctx)
	if err != nil || !slices.ContainsFunc(refs, a.isOther) {
		return nil, err
	}
	return a.Store.List(ctx) // Listed may have stopped early
}

// readUndeclared reads the deployment records of the account's top-level stacks that the app lacks. It omits
// those that no workflow has deployed. After an outage, it returns the others with the error.
func (a *AccountStacks) readUndeclared(ctx context.Context) ([]run.StackStatus, error) {
	refs, err := a.ListBesideOthers(ctx)
	if err != nil || refs == nil {
		return nil, err
	}
	account := a.Env.AccountID()
	refs = slices.DeleteFunc(refs, func(ref state.Ref) bool {
		return ref.Region == "" || stackname.Nested(ref.Stack) || slices.ContainsFunc(a.inApp, func(t *Target) bool {
			return t.Name == ref.Stack && t.Region == ref.Region && !t.InOtherAccount(account)
		})
	})
	const readsAtOnce = 32
	all := make([]run.StackStatus, len(refs))
	routine.Each(readsAtOnce, refs, func(i int, ref state.Ref) {
		all[i] = run.StackStatus{Ref: ref, Account: account}
		all[i].Deployments, all[i].Unread = a.Store.Stack(ref.Stack, ref.Region).ReadDeployments(ctx)
	})
	for _, status := range all {
		if state.IsOutage(status.Unread) {
			err = status.Unread
		} else if status.Unread != nil {
			a.Env.WarnOfOmission("a new stack was not compared with stack %s: %v", status.Stack, status.Unread)
		}
	}
	return slices.DeleteFunc(all, func(status run.StackStatus) bool { return status.Deployments.LatestCommit() == nil }), cmp.Or(ctx.Err(), err)
}
