package appdiff

import (
	"cmp"
	"context"
	"slices"

	"github.com/org/cdkd-action/engine/assembly"
	"github.com/org/cdkd-action/engine/internal/stack/app"
	"github.com/org/cdkd-action/engine/internal/stack/run"
)

// This file finds where the base branch's stacks are. A stack without an account or region matches a stack
// anywhere, which would hide that the pull request gives it another.

func hasEnvironments(base *assembly.Assembly, targets []*app.Target) bool {
	return len(base.Environments) > 0 || slices.ContainsFunc(targets, func(t *app.Target) bool { return t.Environment != "" })
}

// pinRegions puts the base assembly's stacks that name no region into the configured one.
func pinRegions(env *run.Env, base *assembly.Assembly, targets []*app.Target) {
	if !env.HasRegion() || !hasEnvironments(base, targets) {
		return
	}
	for _, s := range base.Stacks {
		s.Region = cmp.Or(s.Region, env.Region())
	}
}

// locateBase gives each stack of the base assembly the account that has it, if the app now names accounts.
// If the pull request adds the first environments, it also drops the stacks that leave the app before their
// first deploy.
func (k *check) locateBase(ctx context.Context) {
	if len(k.head.Environments) == 0 {
		for _, b := range k.base.Stacks {
			k.locatePinned(ctx, b)
		}
		return
	}
	adopts := len(k.base.Environments) == 0
	k.base.Stacks = slices.DeleteFunc(k.base.Stacks, func(b *assembly.Stack) bool {
		region := cmp.Or(b.Region, k.env.Region())
		namesakes := slices.DeleteFunc(slices.Clone(k.head.Stacks), func(s *assembly.Stack) bool {
			return s.Name != b.Name || cmp.Or(s.Region, k.env.Region()) != region
		})
		stays := slices.ContainsFunc(namesakes, func(s *assembly.Stack) bool { return s.AccountID == b.AccountID })
		if stays || (!adopts && b.AccountID != "") {
			return false
		}
		if adopts && k.isUndeclaredDefault(b) {
			return true
		}
		accounts, known := k.accountsWith(ctx, b, region)
		if known && len(accounts) == 1 {
			b.AccountID = accounts[0]
		}
		mayStay := b.AccountID == "" && len(namesakes) > 0
		undeployed := known && len(accounts) == 0
		if undeployed && b.AccountID == "" {
			k.noteUnlocated(b)
		}
		return adopts && undeployed && !mayStay
	})
}

// isUndeclaredDefault reports whether a stack of a base branch without environments belongs to none of those that the
// first workflows deploy. Such a branch synthesizes the app's default environment, which may be a personal one.
func (k *check) isUndeclaredDefault(b *assembly.Stack) bool {
	related := func(s *assembly.Stack) bool { return s.Name == b.Name || s.AccountID == b.AccountID }
	hasRole := slices.ContainsFunc(k.env.All(), func(env *run.Env) bool { return env.AccountID() == b.AccountID })
	return k.workflow == addedWorkflow && b.AccountID != "" && !hasRole && !slices.ContainsFunc(k.head.Stacks, related)
}

// locatePinned gives a deployed stack of the base assembly its account or region, if only the app names one.
func (k *check) locatePinned(ctx context.Context, b *assembly.Stack) {
	getsAccount := b.AccountID == "" && slices.ContainsFunc(k.head.Stacks, func(s *assembly.Stack) bool { return s.Name == b.Name && s.AccountID != "" })
	getsRegion := b.Region == "" && slices.ContainsFunc(k.head.Stacks, func(s *assembly.Stack) bool { return s.Name == b.Name && s.Region != "" })
	if !getsAccount && !getsRegion {
		return
	}
	region := cmp.Or(b.Region, k.env.Region())
	accounts, known := k.accountsWith(ctx, b, region)
	if !known || len(accounts) != 1 {
		return
	}
	b.Region = region
	if getsAccount {
		b.AccountID = accounts[0]
	}
}

// noteUnlocated makes the run inconclusive if the app gives an account to a stack of the base branch that
// none of the run's accounts has, and its data stores start empty there. A base branch with workflows has
// probably deployed that stack, in an account for which the pull request keeps no role.
func (k *check) noteUnlocated(b *assembly.Stack) {
	if workflowHash(k.opt.Base) == "" {
		return
	}
	for _, s := range k.head.Stacks {
		i := slices.IndexFunc(k.res.Stacks, named(s.DisplayName))
		sameStack := s.Name == b.Name || s.Path() == b.Path()
		if i >= 0 && sameStack && s.AccountID != "" {
			noteUnknownOrigin(k.res, k.res.Stacks[i], "the base branch may have deployed that stack to an account in which this check has no role")
		}
	}
}

// accountsWith returns the run's accounts in which state or CloudFormation has a stack. known is false if
// the run cannot look in all the accounts that matter.
func (k *check) accountsWith(ctx context.Context, s *assembly.Stack, region string) (accounts []string, known bool) {
	for _, env := range k.env.All() {
		if s.AccountID != "" && s.AccountID != env.AccountID() {
			continue
		}
		deployed, err := isDeployed(ctx, env, s.Name, region)
		if err != nil {
			return nil, false
		}
		if deployed {
			accounts = append(accounts, env.AccountID())
		}
		known = true
	}
	return accounts, known
}

func isDeployed(ctx context.Context, env *run.Env, name, region string) (bool, error) {
	store, err := env.Store(ctx)
	if err != nil {
		return false, err
	}
	regions, err := store.Regions(ctx, name)
	if err != nil || slices.Contains(regions, region) {
		return true, err
	}
	status, err := env.CloudFormationStatus(ctx, name, region)
	return status != "", err
}

// relocates reports whether s is new, and is the removed stack old in another account or region. Its name
// may follow its environment.
func (s *stack) relocates(old *stack) bool {
	declared := s.Environment != "" || old.Environment != ""
	sameStack := s.Name == old.Name || (declared && s.Path() == old.Path())
	return s.isNew() && sameStack
}
