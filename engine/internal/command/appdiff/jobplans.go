package appdiff

import (
	"cmp"
	"context"
	"reflect"
	"slices"

	"github.com/org/cdkd-action/engine/assembly"
	"github.com/org/cdkd-action/engine/internal/stack/app"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/guide"
)

// This file plans the deploy jobs of a check against state, and combines their results.

// A jobPlan has one job's plans against state. Each job is planned alone, as it deploys: one plan for Dev
// and Prod would mistake a deletion in one and a creation in the other for a move.
type jobPlan struct {
	job
	head   *result.Run
	merged *result.Run // the base branch's plans; empty if they are unknown or not needed
}

// eachJob calls work for several jobs at a time, and keeps their events in the order of the jobs.
func (k *check) eachJob(work func(i int, env *run.Env)) {
	var views []*run.Env
	var stacks [][]*assembly.Stack
	for _, j := range k.jobs.all {
		views, stacks = append(views, k.env.View()), append(stacks, j.stacks)
	}
	run.InOrder(app.JobsAtOnce(k.planner.StackConcurrency, stacks), views, func(i int) { work(i, views[i]) })
}

func (k *check) planJob(ctx context.Context, env *run.Env, proposed *assembly.Assembly, j job) *jobPlan {
	selection := app.InParsed(k.opt.Selection, proposed)
	selection.Selection = j.selection
	if len(k.jobs.all) > 1 { // a parameter may be for another job
		selection = app.WithAnyParameters(selection)
	}
	head, _ := k.planner.Plan(ctx, env, selection, k.opt.Moves) // the result has the error
	k.markConsented(head)
	return &jobPlan{job: j, head: head, merged: &result.Run{}}
}

// planMerged plans the base branch's versions of a job's stacks, unless there is nothing to separate.
func (k *check) planMerged(ctx context.Context, env *run.Env, base *assembly.Assembly, p *jobPlan) {
	idle := p.head.Outcome == result.NoChange && !p.head.Changed() && !slices.ContainsFunc(p.head.Stacks, hasRisks)
	if idle {
		return
	}
	stacks := slices.DeleteFunc(slices.Clone(base.Stacks), func(b *assembly.Stack) bool {
		return !slices.ContainsFunc(p.stacks, func(s *assembly.Stack) bool { return k.locationOf(s) == k.locationOf(b) })
	})
	if len(stacks) == 0 {
		return
	}
	selection := app.WithAnyParameters(app.InParsed(k.opt.Selection, base))
	selection.Selection = exactly(stacks)
	selection.Strict, selection.IgnoreErrors, selection.FailedLookups = false, true, nil
	p.merged, _ = k.planner.Plan(ctx, env, selection, k.opt.BaseMoves) // without these plans, every change counts
}

func hasRisks(s *result.Stack) bool { return len(s.Risks) > 0 }

func (k *check) locationOf(s *assembly.Stack) location {
	return location{environment{cmp.Or(s.AccountID, k.env.AccountID()), cmp.Or(s.Region, k.env.Region())}, s.Name}
}

// mergedStack returns the base branch's result for a stack, or an empty one.
func (p *jobPlan) mergedStack(s *result.Stack) *result.Stack {
	for _, m := range p.merged.Stacks {
		if m.Name == s.Name && m.Place() == s.Place() {
			return m
		}
	}
	return &result.Stack{}
}

// combine adds the plans of all jobs to the result, and divides them.
func (k *check) combine(planned []*jobPlan) {
	res := k.res
	res.Own, res.Pending, res.NoEarlierStacks = &result.Run{Command: res.Command}, &result.Run{Command: res.Command}, true
	for _, p := range planned {
		k.addJob(p)
		res.Check.Jobs = append(res.Check.Jobs, displayNames(p.stacks))
		res.Outage = res.Outage || metOutage(p.head) || metOutage(p.merged)
	}
	if res.Pending.Stacks == nil {
		res.Pending, res.Own.PossibleMoves = nil, res.PossibleMoves
	}
}

func metOutage(r *result.Run) bool {
	return r.Outage || slices.ContainsFunc(r.Stacks, func(s *result.Stack) bool { return s.Outage })
}

func (k *check) addJob(p *jobPlan) {
	res, head := k.res, p.head
	if head.Message != "" {
		gap := result.Gap{Stacks: displayNames(p.stacks), Reason: head.Reason, Message: head.Message, Remedy: head.Remedy, Page: head.Page}
		if head.Outcome != result.Cancelled && isGap(gap, head.Kind, p.merged.Message) {
			k.addGap(gap)
			return
		}
		if res.Message == "" {
			res.Outcome, res.Reason, res.Kind = head.Outcome, head.Reason, head.Kind
			res.Message, res.Remedy, res.Page = head.Message, head.Remedy, head.Page
		}
	}
	for _, s := range head.Stacks {
		k.addStack(s, p.mergedStack(s))
		if s.Plan != nil && len(s.Plan.EmptyStores) > 0 && !head.NoEarlierStacks {
			res.NoEarlierStacks = false
		}
	}
	own, pending := divide(head.PossibleMoves, func(m plan.PossibleMove) bool {
		return slices.ContainsFunc(p.merged.PossibleMoves, func(merged plan.PossibleMove) bool { return reflect.DeepEqual(m, merged) })
	})
	res.PossibleMoves = append(res.PossibleMoves, head.PossibleMoves...)
	res.Own.PossibleMoves, res.Pending.PossibleMoves = append(res.Own.PossibleMoves, own...), append(res.Pending.PossibleMoves, pending...)
}

func (k *check) addStack(s, merged *result.Stack) {
	res := k.res
	if slices.ContainsFunc(res.Stacks, named(s.DisplayName)) { // several jobs depend on it
		return
	}
	gap := result.Gap{Stacks: []string{s.DisplayName}, Reason: s.Reason, Message: s.Message, Remedy: s.Remedy, Page: s.Page}
	unplanned := s.Plan == nil && s.Outcome.ExitCode() == 1
	if unplanned && isGap(gap, s.Kind, merged.Message) {
		k.addGap(gap)
		return
	}
	if k.opt.ReleasedTo != nil {
		s.ReleasedTo = k.opt.ReleasedTo(s.DisplayName)
	}
	own, pending := separateAgainstState(s, k.awaitingRelease(s, merged))
	res.Stacks, res.Own.Stacks = append(res.Stacks, s), append(res.Own.Stacks, own)
	if pending != nil {
		res.Pending.Add(pending)
	}
}

// isGap reports whether an error that left no plan has a cause outside the pull request. merged is the
// base branch's error.
func isGap(gap result.Gap, kind guide.Page, merged string) bool {
	inApp := gap.Reason == result.ReasonTemplate || gap.Reason == result.ReasonSynth
	inMapping := kind == guide.MoveRejected
	inEnvironments := kind == guide.StackSelection // another one owns the stack
	inPullRequest := inApp || inMapping || inEnvironments
	alsoInBase := merged != "" && merged == gap.Message
	return !inPullRequest || alsoInBase
}

func (k *check) addGap(gap result.Gap) {
	found := k.res.Check
	i := slices.IndexFunc(found.Gaps, func(g result.Gap) bool { return g.Message == gap.Message })
	if i < 0 {
		found.Gaps = append(found.Gaps, gap)
		return
	}
	for _, name := range gap.Stacks {
		if !slices.Contains(found.Gaps[i].Stacks, name) {
			found.Gaps[i].Stacks = append(found.Gaps[i].Stacks, name)
		}
	}
}
