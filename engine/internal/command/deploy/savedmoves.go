package deploy

import (
	"github.com/org/cdkd-action/engine/internal/stack/app"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/result"
)

// savedMoves holds the moves that a run has completed in state, for each selected stack that they involve.
type savedMoves map[*app.Target][]plan.Move

func (saved savedMoves) add(a *app.AccountStacks, region string, moves []plan.Move) {
	for _, t := range a.Targets {
		for _, m := range moves {
			if t.Region == region && m.Involves(t.Name) {
				saved[t] = append(saved[t], m)
			}
		}
	}
}

// report adds the moves to res, which must have a result for each stack. No later run shows them, so a stack
// that ended before its plan gets a plan with only the moves.
func (saved savedMoves) report(stacks *app.Stacks, res *result.Run) {
	for i, t := range stacks.Targets() {
		if saved[t] == nil {
			continue
		}
		s := res.Stacks[i]
		s.Changed, s.Moved = true, true
		if s.Plan == nil {
			s.Plan = &plan.Plan{Stack: t.Name, Region: t.Region, Moves: saved[t]}
		}
	}
}

// reportStop is like report, for a run that err has stopped during its moves.
func (saved savedMoves) reportStop(stacks *app.Stacks, res *result.Run, err error) {
	if len(saved) == 0 {
		return
	}
	for _, t := range stacks.Targets() {
		env := stacks.AccountOf(t).Env
		s := t.NewResult(env)
		s.NotStarted = true
		s.Outcome, s.Reason = env.Classify(err)
		if env.Config.Window.Interrupted() && run.Cancelled(err) {
			s.Outcome, s.Reason = result.Cancelled, ""
		}
		res.Add(s)
	}
	saved.report(stacks, res)
}
