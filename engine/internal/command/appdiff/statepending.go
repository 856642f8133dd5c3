package appdiff

import (
	"cmp"
	"slices"

	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/analysis/loss"
	"github.com/org/cdkd-action/internal/stackname"
)

// This file finds a pull request's own part of a plan against state.

// separateAgainstState splits a stack's result. merged is the base branch's, and may lack a plan. own
// shares no change with s. pending is nil if nothing is pending.
func separateAgainstState(s, merged *result.Stack) (own, pending *result.Stack) {
	own, pending = new(*s), new(*s)
	if s.Plan == nil {
		return own, nil
	}
	mergedPlan := cmp.Or(merged.Plan, &plan.Plan{})
	own.Plan, pending.Plan = separatePlan(s.Plan, mergedPlan, false)
	own.Risks, pending.Risks = divide(s.Risks, func(r result.Risk) bool {
		return slices.ContainsFunc(merged.Risks, func(m result.Risk) bool { return sameResource(r, m) && r.Message == m.Message })
	})
	// Refused changes follow their resources. Any other error is merged if the base branch has it too.
	refusedMerged := s.Stop == result.StopRefusals || (s.Message != "" && s.Message == merged.Message)
	if s.Outcome.ExitCode() == 0 || (refusedMerged && !isRefused(own)) {
		setPlanned(own)
	}
	setPlanned(pending)
	inheritsError := s.Outcome.ExitCode() != 0 && own.Outcome.ExitCode() == 0
	if !pending.Changed && pending.Risks == nil && !inheritsError {
		whole := new(*s)
		whole.Plan = own.Plan
		return whole, nil
	}
	own.Warnings, pending.Warnings = divide(s.Warnings, func(w string) bool { return slices.Contains(merged.Warnings, w) })
	if inheritsError && s.Stop != result.StopRefusals {
		pending.Warnings = append(pending.Warnings, "a deploy would fail: "+s.Message)
	}
	pending.Unchecked, pending.Incomplete, pending.MayReplaceData = nil, false, false
	return own, pending
}

func sameResource(a, b result.Risk) bool { return a.Stack == b.Stack && a.LogicalID == b.LogicalID }

// setPlanned gives a part of a stack's result the outcome of a plan without errors.
func setPlanned(s *result.Stack) {
	s.Changed, s.Outcome = s.Plan.Changed() || s.Plan.Undecided != nil, result.NoChange
	s.Stop, s.Reason, s.Message, s.Remedy, s.Page, s.Kind, s.Failures = "", "", "", "", "", "", nil
	if s.Changed {
		s.Outcome = result.Success
	}
}

// isRefused reports whether a stack's plan has a refused change that fails a diff.
func isRefused(s *result.Stack) bool {
	for p := range plan.All(s.Plan) {
		for _, c := range p.AllChanges() {
			lacksParameter := slices.ContainsFunc(s.Refusals, func(r result.Refusal) bool {
				return r.Stack == p.Stack && r.LogicalID == c.LogicalID && r.Omitted != nil
			})
			if c.Refused != "" && !lacksParameter {
				return true
			}
		}
	}
	return false
}

// separateStateWork divides the parts that only a plan against state has.
func separateStateWork(p, merged, own, pending *plan.Plan) {
	among := func(changes []*plan.Change) func(*plan.Change) bool {
		return func(c *plan.Change) bool {
			return slices.ContainsFunc(changes, func(m *plan.Change) bool {
				return m.LogicalID == c.LogicalID && m.PhysicalID == c.PhysicalID && isPartOf(c, m)
			})
		}
	}
	own.Cleanup, pending.Cleanup = divide(p.Cleanup, among(merged.Cleanup))
	own.Possible, pending.Possible = divide(p.Possible, among(merged.Possible))
	own.Undecided, pending.Undecided = divide(p.Undecided, func(id string) bool {
		isOwn := slices.ContainsFunc(own.Possible, func(c *plan.Change) bool { return c.LogicalID == id })
		return !isOwn && slices.Contains(merged.Undecided, id)
	})
	own.Moves, pending.Moves = divide(p.Moves, func(m plan.Move) bool {
		return slices.ContainsFunc(merged.Moves, func(o plan.Move) bool { return o.From == m.From && o.To == m.To })
	})
}

// withUndeployed adds to the pull request's own part of a stack what state cannot show: that it takes the
// place of another stack, or harms what the base branch has yet to deploy. whole is the stack's plan against
// state, and between compares the two assemblies.
func (k *check) withUndeployed(own, whole, between *result.Stack) *result.Stack {
	copyPossibleRename(own, whole, between)
	// A base branch with other settings says nothing about a stack's resources, and every change counts anyway.
	trusted := k.workflow == sameWorkflow
	if addLosses(own.Plan, whole.Plan, between.Plan, trusted) {
		own.Warnings = run.AppendUnique(slices.Clone(own.Warnings), between.Warnings...)
		own.Changed, own.Outcome = true, result.Worse(own.Outcome, result.Success)
	}
	if !trusted || own.Outcome.ExitCode() != 0 {
		return own
	}
	fails := func(s *result.Stack) bool {
		return k.opt.Fails(&result.Run{Command: "diff", Stacks: []*result.Stack{s}})
	}
	if fails(between) && !fails(own) {
		between.Warnings = append(between.Warnings, "the changes in "+between.Name+" are compared with the base branch, which is not deployed yet")
		return between
	}
	return own
}

// addLosses copies the changes that lose data from between to own, unless own already counts them. Without
// all, it copies only the new stores that take the place of another stack's. It reports whether it copied any.
func addLosses(own, whole, between *plan.Plan, all bool) (added bool) {
	for _, c := range between.Changes {
		if inState := whole.Change(c.LogicalID); c.Action == plan.Create && inState != nil && inState.Action != plan.Create {
			c.Exchange = false // the store exists already, for example after an import
		}
	}
	known, lost := loss.Destructive(own, loss.DataLoss), loss.Destructive(between, loss.DataLoss)
	for _, c := range between.Changes {
		mine := own.Change(c.LogicalID)
		_, isKnown := known[mine]
		_, isLost := lost[c]
		switch {
		case isKnown, !isLost, !all && c.Action != plan.Create:
			continue
		case mine == nil:
			own.Changes = append(own.Changes, c)
		case mine.Refused != "":
			continue
		case mine.Action == plan.Create && c.Action == plan.Create:
			mine.Exchange = true
		default:
			*mine = *c
		}
		added = true
	}
	for _, child := range between.Children {
		ownChild := childOf(own, child.Stack)
		if addLosses(ownChild, childOf(whole, child.Stack), child, all) {
			_, id, _ := stackname.Parent(child.Stack)
			own.AddChild(id, ownChild)
			added = true
		}
	}
	return added
}

// childOf returns the plan of a nested stack, or an empty one.
func childOf(p *plan.Plan, stack string) *plan.Plan {
	for _, child := range p.Children {
		if child.Stack == stack {
			return child
		}
	}
	return &plan.Plan{Stack: stack, Region: p.Region, Account: p.Account}
}
