package cli

import (
	"context"
	"slices"

	"github.com/org/cdkd-action/ci/github"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/advice"
	"github.com/org/cdkd-action/signals"
)

// markBehind finds the stacks with a deployed commit that a pull request's run lacks, as a rerun does after
// another merge. Their plans show that commit's changes reversed, so no advice may help to deploy those.
func markBehind(ctx context.Context, window *signals.Window, history *github.History, run *result.Run) {
	ctx, cancel := window.Interruptible(ctx)
	defer cancel()
	isSeparated := run.Own != nil && run.Unseparated == "" && run.Inconclusive == ""
	for _, whole := range run.Stacks {
		deployed := result.DeployedCommit(whole.Deployments)
		if whole.Plan == nil || !whole.Plan.Changed() || deployed == nil || !history.Lacks(ctx, *deployed) {
			continue
		}
		for _, part := range []*result.Run{run, run.Own, run.Pending} {
			if part == nil {
				continue
			}
			i := slices.IndexFunc(part.Stacks, func(st *result.Stack) bool { return st.Name == whole.Name && st.Place() == whole.Place() })
			if i < 0 {
				continue
			}
			part.Stacks[i].Lacks = deployed
			if part == run.Pending || !isSeparated {
				withdrawAdvice(part, part.Stacks[i])
			}
		}
	}
}

// withdrawAdvice removes the advice to consent to a stack's changes, or to record them as moves.
func withdrawAdvice(run *result.Run, st *result.Stack) {
	run.PossibleMoves = slices.DeleteFunc(slices.Clone(run.PossibleMoves), func(m plan.PossibleMove) bool { return m.From[0].TopStack() == st.Name })
	st.Refusals = slices.Clone(st.Refusals) // the parts of a run share them
	for i, r := range st.Refusals {
		if r.Override == nil {
			continue
		}
		st.Refusals[i] = result.Refusal{Location: r.Location, Remedy: advice.UpdateBranch, Omitted: r.Omitted, Warning: r.Warning, Outdated: true}
		if st.Stop == result.StopRefusals {
			st.Remedy = advice.UpdateBranch
		}
	}
}
