package requestadvice

import (
	"cmp"

	"github.com/org/cdkd-action/engine/assembly"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/environments"
	"github.com/org/cdkd-action/internal/request"
)

// AddToDrift adds requests to the remedies of a drift check. account is the caller's.
func (a Advisor) AddToDrift(run *result.DriftRun, account string) {
	run.TakesRequests = true
	for _, s := range run.Stacks {
		account := cmp.Or(s.Account, account)
		known := a.find(s.Name, account, s.Region)
		if known == nil {
			continue
		}
		top := new(*known)
		top.AccountID, top.Region = account, s.Region
		inPlace := a
		inPlace.Stacks = replaced(a.Stacks, known, top)
		s.Remedy = inPlace.withRequests(s.Remedy, top)
		for _, remedy := range s.Remedies {
			if remedy.Effect != nil {
				remedy.Effect.Requests = inPlace.resolving(top, s, remedy.Effect)
			}
		}
	}
}

func replaced(stacks []*assembly.Stack, old, with *assembly.Stack) (all []*assembly.Stack) {
	for _, s := range stacks {
		if s == old {
			s = with
		}
		all = append(all, s)
	}
	return all
}

// resolving returns the commands that have a remedy's effect on s, which is top or is nested in it. They name
// each resource with its stack, because they select top with all its nested stacks.
func (a Advisor) resolving(top *assembly.Stack, s *result.DriftedStack, effect *result.DriftEffect) []string {
	var entries []string
	for _, id := range effect.Resources {
		entries = append(entries, s.Name+":"+id)
	}
	yes := request.Flag{Name: request.Yes}
	drift := func(switches ...string) string {
		var flags []request.Flag
		for _, name := range switches {
			flags = append(flags, request.Flag{Name: name})
		}
		flags = append(flags, repeated("resource", entries)...)
		return a.command(top, request.Drift, []string{top.DisplayName}, append(flags, yes)...)
	}
	switch effect.Action {
	case result.RevertDeclared:
		return allOrNone(drift("revert", "declared-only"))
	case result.RevertUndeclared:
		return allOrNone(drift("revert"))
	case result.AcceptDrift:
		return allOrNone(drift("accept"))
	case result.RedeployDeleted:
		return allOrNone(a.redeploy(top, s, repeated(recreate, entries)))
	case result.FinishRecreating:
		return allOrNone(a.redeploy(top, s, nil))
	case result.RecreateDeleted:
		orphan := a.command(top, "state orphan", []string{s.Name}, append(repeated("resource", effect.Resources), yes)...)
		return allOrNone(orphan, a.redeploy(top, s, nil))
	}
	return nil
}

// redeploy returns a deploy of the commit that a stack already has, so that a repair releases nothing else.
func (a Advisor) redeploy(top *assembly.Stack, s *result.DriftedStack, flags []request.Flag) string {
	e, _ := a.environmentOf(top)
	deployed := result.DeployedCommit(s.Deployments)
	switch {
	case deployed != nil:
		flags = append(flags, request.Flag{Name: request.Commit, Value: deployed.Commit})
	case e.Deploy == environments.Manual:
		return ""
	}
	return a.command(top, request.Deploy, []string{top.DisplayName}, flags...)
}

func allOrNone(commands ...string) []string {
	for _, command := range commands {
		if command == "" {
			return nil
		}
	}
	return commands
}
