package app

import (
	"cmp"
	"context"
	"slices"
)

// BesideFailedAccounts returns a selection for which [Open] continues if it cannot open an account's state
// bucket. [Stacks.Accounts] then omits that account, and the command must report [Stacks.Unopened].
func BesideFailedAccounts(s Selection) Selection {
	s.besideFailedAccounts = true
	return s
}

// Unopened returns the errors of the accounts that [BesideFailedAccounts] omitted, or nil.
func (s *Stacks) Unopened() error { return s.unopened }

// setAsideFailedAccounts opens the state bucket of each account. callerErr is the result for the caller's.
func (s *Stacks) setAsideFailedAccounts(ctx context.Context, callerErr error) {
	named := s.env.Config.Bucket
	if cmp.Or(named.Input, named.Environment, named.CDKJSON) != "" {
		return // a named bucket serves one account, so CheckAccounts rejects any other
	}
	s.unopened = s.EachAccount(func(a *AccountStacks) (err error) {
		if a.Env == s.env && callerErr != nil {
			return callerErr
		}
		// Opening a bucket tolerates a refused role, so this listing can be the first request to fail.
		if err := a.CheckProjectRegion(ctx, a.Targets...); err != nil {
			return err
		}
		a.Store, err = a.Env.Store(ctx)
		return err
	})
	s.accounts = slices.DeleteFunc(s.accounts, func(a *AccountStacks) bool { return a.Store == nil })
}
