package requestadvice

import (
	"cmp"
	"slices"

	"github.com/org/cdkd-action/engine/assembly"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/advice"
	"github.com/org/cdkd-action/internal/request"
)

// AddTo adds requests to a run: to its remedies, for the refused changes of a pull request, and for removed stacks.
// account is the caller's.
func (a Advisor) AddTo(run *result.Run, account string) {
	run.TakesRequests = true
	own := cmp.Or(run.Own, run)
	for _, s := range slices.Concat(run.Stacks, own.Stacks) {
		a.Stacks = withStack(a.Stacks, s, account)
	}
	run.Remedy = a.InRemedy(run.Remedy)
	if approval := a.approval(run, account); approval != "" {
		run.Remedy = "review the plan in the job summary, then approve it with " + advice.Code(approval)
	}
	for _, part := range []*result.Run{run, run.Own, run.Pending} {
		if part != nil {
			a.addToRemedies(part, account)
		}
	}
	for _, m := range run.ManualRuns() {
		m.Stacks[0].Request = a.command(a.stackOf(m.Stacks[0], account), request.Deploy, nil, overrideFlags(m.Override)...)
	}
	for _, s := range own.Stacks {
		if s.Removed {
			s.Request = a.command(a.stackOf(s, account), "state destroy", []string{s.Name})
		}
	}
}

// approval returns the command that deploys a plan which a deploy job has held back, or "".
func (a Advisor) approval(run *result.Run, account string) string {
	isHeldBack := a.Deploy != nil && run.HeldBack() && len(run.Stacks) > 0
	if !isHeldBack || hasRequest(run.Remedy) {
		return ""
	}
	commit, digest := request.Flag{Name: request.Commit, Value: a.Deploy.Commit}, request.Flag{Name: request.ApprovedPlan, Value: run.PlanDigest}
	return a.command(a.stackOf(run.Stacks[0], account), request.Deploy, a.Deploy.Stacks, commit, digest)
}

func (a Advisor) addToRemedies(run *result.Run, account string) {
	for _, s := range run.Stacks {
		subject := a.stackOf(s, account)
		for _, remedy := range append(s.Remedies(), &s.NextStep) {
			*remedy = a.withRequests(*remedy, subject)
		}
	}
}

// placed describes the stack of a result. account is the caller's.
func placed(s *result.Stack, account string) *assembly.Stack {
	if s.Plan != nil {
		account = cmp.Or(s.Plan.Account, account)
	}
	return &assembly.Stack{Name: s.Name, DisplayName: s.DisplayName, Environment: s.Environment, AccountID: cmp.Or(s.Account, account), Region: s.Region}
}

func indexOf(stacks []*assembly.Stack, s *assembly.Stack) int {
	return slices.IndexFunc(stacks, func(known *assembly.Stack) bool {
		samePlace := mayEqual(known.AccountID, s.AccountID) && mayEqual(known.Region, s.Region)
		samePath := known.DisplayName == s.DisplayName || s.DisplayName == s.Name // a command on state knows no paths
		return known.Name == s.Name && samePlace && samePath
	})
}

// withStack returns stacks with that of a result, which may also tell the place of a known one.
func withStack(stacks []*assembly.Stack, s *result.Stack, account string) []*assembly.Stack {
	added, all := placed(s, account), slices.Clone(stacks)
	i := indexOf(all, added)
	if i < 0 {
		return append(all, added)
	}
	all[i] = new(*all[i])
	all[i].AccountID, all[i].Region = cmp.Or(added.AccountID, all[i].AccountID), cmp.Or(added.Region, all[i].Region)
	return all
}

func (a Advisor) stackOf(s *result.Stack, account string) *assembly.Stack {
	described := placed(s, account)
	if i := indexOf(a.Stacks, described); i >= 0 {
		return a.Stacks[i]
	}
	return described
}

// The flags with which a deploy makes a change that it would refuse.
const (
	recreate    = "recreate"
	loseData    = "force-stateful-recreation"
	deleteFirst = "replace"
)

func overrideFlags(o result.Override) []request.Flag {
	flags := slices.Concat(repeated(recreate, o.Recreate), repeated(loseData, o.LoseData))
	if o.DeleteFirst {
		flags = append(flags, request.Flag{Name: deleteFirst})
	}
	return flags
}
