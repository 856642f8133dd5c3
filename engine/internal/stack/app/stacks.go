package app

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/org/cdkd-action/engine/assembly"
	"github.com/org/cdkd-action/engine/internal/model/move"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/analysis/refgraph"
	"github.com/org/cdkd-action/internal/dynamicref"
	"github.com/org/cdkd-action/internal/graph"
	"github.com/org/cdkd-action/internal/guide"
	"github.com/org/cdkd-action/internal/provider"
	"github.com/org/cdkd-action/internal/routine"
	"github.com/org/cdkd-action/internal/stackname"
)

// Stacks are the top-level stacks of a command, in assembly order.
type Stacks struct {
	env           *run.Env
	targets       []*Target
	unselected    []*Target
	prerequisites graph.Edges // the stacks that each stack depends on, by Target.Key
	accounts      []*AccountStacks
	// references holds the references between all stacks of the assembly, selected or not.
	references []assembly.Reference
	unopened   error // see [Stacks.Unopened]

	mu       sync.Mutex
	reversed refgraph.Graph // see [AccountStacks.Reverse]
}

// AccountStacks are the selected stacks of one account. Each account has its own credentials and
// state bucket. The methods that the planner calls, such as MayExport, accept a nil receiver.
type AccountStacks struct {
	Env        *run.Env
	Store      *state.Store // the state bucket; Open sets it, but Select does not
	Targets    []*Target
	Unselected []*Target // the app's other stacks, of any account

	account   string    // the account ID; set by LoadMoves
	inApp     []*Target // all top-level stacks, of any account
	all       *Stacks
	described map[string]map[string]provider.Description // results of DescribeType, by region and type
	encrypted []dynamicref.Reference                     // the encrypted responses in state; set by OrderAsDeployed
	moves     map[string]*move.LoadedEdit                // set by LoadMoves, by region
	storages  sync.Map                                   // the *state.AssetStorage of each region that PrefetchStorage read

	// Listed returns the stacks that have state, as of its first successful call, up to the first that is
	// not one of Targets or nested in one. It needs Store.
	Listed func(context.Context) ([]state.Ref, error)

	undeclared func(context.Context) ([]run.StackStatus, error) // caches readUndeclared
}

func newStacks(env *run.Env, targets, unselected []*Target, prerequisites graph.Edges) *Stacks {
	s := &Stacks{env: env, targets: targets, unselected: unselected, prerequisites: prerequisites}
	for _, t := range targets {
		a := s.AccountOf(t)
		if a == nil {
			a = &AccountStacks{Env: env.In(t.Account), Unselected: unselected, inApp: slices.Concat(targets, unselected), all: s}
			a.Listed = run.Once(func(ctx context.Context) ([]state.Ref, error) { return a.Store.ListUntil(ctx, a.isOther) })
			a.undeclared = run.Once(a.readUndeclared)
			s.accounts = append(s.accounts, a)
		}
		a.Targets = append(a.Targets, t)
	}
	return s
}

func (a *AccountStacks) isOther(r state.Ref) bool {
	return !slices.ContainsFunc(a.Targets, func(t *Target) bool { return t.Name == stackname.Top(r.Stack) && t.Region == r.Region })
}

// Targets returns the stacks of all accounts.
func (s *Stacks) Targets() []*Target { return s.targets }

// Unselected returns the other stacks of the app.
func (s *Stacks) Unselected() []*Target { return s.unselected }

// Accounts returns the stacks grouped by account.
func (s *Stacks) Accounts() []*AccountStacks { return s.accounts }

// AccountOf returns the group of a selected stack.
func (s *Stacks) AccountOf(t *Target) *AccountStacks { return s.account(s.env.In(t.Account)) }

func (s *Stacks) account(env *run.Env) *AccountStacks {
	for _, a := range s.accounts {
		if a.Env == env {
			return a
		}
	}
	return nil
}

// EachAccount calls do concurrently for each account and joins the errors.
func (s *Stacks) EachAccount(do func(*AccountStacks) error) error {
	return concurrently(s.accounts, do)
}

func concurrently[T any](items []T, do func(T) error) error {
	errs := make([]error, len(items))
	var wg routine.Group
	for i, item := range items {
		wg.Go(func() { errs[i] = do(item) })
	}
	wg.Wait()
	return run.Join(run.NonNil(errs...))
}

// HasDependents reports whether another selected stack depends on t.
func (a *AccountStacks) HasDependents(t *Target) bool {
	if a == nil {
		return false
	}
	for _, keys := range a.all.prerequisites {
		if slices.Contains(keys, t.Key()) {
			return true
		}
	}
	return false
}

// Prerequisites returns the keys of the selected stacks that t depends on, directly
// or indirectly, nearest first.
func (a *AccountStacks) Prerequisites(t *Target) []string {
	if a == nil {
		return nil
	}
	keys := slices.Clone(a.all.prerequisites[t.Key()])
	for i := 0; i < len(keys); i++ {
		keys = run.AppendUnique(keys, a.all.prerequisites[keys[i]]...)
	}
	return keys
}

// CheckAccounts fails if a stack belongs to an account for which the run has no credentials. It
// also fails if the user named a state bucket and a stack belongs to a second account, because each
// account needs its own state bucket.
func (s *Stacks) CheckAccounts(ctx context.Context) error {
	if a := s.account(s.env); a != nil {
		account, err := s.env.Account(ctx)
		if err != nil {
			return err
		}
		if err := RequireAccount(a.Targets, account, s.env.Config.Others); err != nil {
			return err
		}
	}
	for _, a := range s.accounts {
		if named := s.env.Config.Bucket; a.Env != s.env && cmp.Or(named.Input, named.Environment, named.CDKJSON) != "" {
			return &run.InputError{
				What: fmt.Sprintf("a state bucket is specified, but stack %s belongs to another account (%s), which needs its own state bucket", a.Targets[0].Name, a.Targets[0].Account),
				Next: "unset state-bucket, CDKD_STATE_BUCKET and context.cdkd.stateBucket to use each account's default bucket, or use a separate step for each account",
				Page: guide.WrongAccount,
			}
		}
	}
	return nil
}

// CheckAccountOf is CheckAccounts for a single target, which need not be selected.
func (s *Stacks) CheckAccountOf(ctx context.Context, t *Target) error {
	return newStacks(s.env, []*Target{t}, nil, nil).CheckAccounts(ctx)
}

// RequireAccount rejects targets that are tied to a different account. others are the run's
// additional accounts, and are used only in the error message.
func RequireAccount(targets []*Target, account string, others []run.Account) error {
	var mismatches []string
	for _, t := range targets {
		if t.InOtherAccount(account) {
			mismatches = append(mismatches, fmt.Sprintf("%s is for account %s", assembly.Prefix(t.Environment)+t.Name, t.Account))
		}
	}
	if mismatches == nil {
		return nil
	}
	have := account
	for _, a := range others {
		have += " and " + a.ID
	}
	return &run.InputError{
		What: fmt.Sprintf("the credentials are for account %s, but %s", have, strings.Join(mismatches, ", ")),
		Next: "list a role for each account in role-arn, one per line; or use credentials for that account, or select other stacks",
		Page: guide.WrongAccount,
	}
}
