package cli

import (
	"slices"

	"github.com/org/cdkd-action/engine/assembly"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/result"
)

// This file makes advised commands select the environment that the advice is about.

// noteStacks remembers the stacks of the chosen environments. The command reports an unreadable assembly.
func (s *step) noteStacks(dir string) {
	if s.stacks.Chosen == nil || s.stacks.Known != nil {
		return
	}
	app, err := assembly.ReadAsWritten(dir)
	if err != nil {
		return
	}
	for _, e := range s.stacks.Chosen {
		s.stacks.Known = append(s.stacks.Known, app.Within(e.Name).Stacks...)
	}
}

// stacksToAdviseOn returns those stacks of a run's environments that match, or else the first. It returns nil if the
// run has no stack of an environment.
func stacksToAdviseOn(run *result.Run, match func(*result.Stack) bool) []*result.Stack {
	all := slices.DeleteFunc(slices.Clone(run.Stacks), func(st *result.Stack) bool { return st.Environment == "" })
	matching := slices.DeleteFunc(slices.Clone(all), func(st *result.Stack) bool { return !match(st) })
	switch {
	case len(all) == 0:
		return nil
	case len(matching) == 0:
		return all[:1]
	}
	return matching
}

// mayMoveFrom reports whether a stack's plan removes the source of one of the run's possible moves, or the
// stack seems renamed.
func mayMoveFrom(run *result.Run, st *result.Stack) bool {
	if st.PossibleRename.From != "" {
		return true
	}
	for p := range plan.All(st.Plan) {
		for _, c := range p.Changes {
			isSource := func(m plan.PossibleMove) bool {
				return slices.Contains(m.From, plan.Location{Stack: p.Stack, LogicalID: c.LogicalID})
			}
			if c.Gone() && slices.ContainsFunc(run.PossibleMoves, isSource) {
				return true
			}
		}
	}
	return false
}
