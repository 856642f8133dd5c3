package sim

import (
	"context"
	"iter"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/engine/state"
)

// diffAndDeploy runs a deploy. If any resources exist, it first runs a diff without faults, so that
// checkListed can compare the deploy's deletes with that diff.
func (w *world) diffAndDeploy(s step, o engine.DeployOptions) *process {
	o.RollbackTriggers = w.alarm.triggers
	if len(w.cloud.resources) > 0 && !w.skipDiffs {
		s.diff = w.execute(step{command: "diff"}, func(ctx context.Context, e *engine.Engine) *result.Run {
			run, _ := e.Diff(ctx, engine.DiffOptions{Selection: o.Selection, Moves: o.Moves, Replacements: o.Replacements, StackConcurrency: o.StackConcurrency})
			return run
		}).result
		for stack, c := range changesOf(s.diff) {
			if c.Action != plan.NoChange || c.Pending != "" {
				w.tracef("  %s %s.%s %s %s %s", c.Action, stack, c.LogicalID, c.PhysicalID, c.Pending, c.Refused)
			}
		}
		s.older = w.cloud.resources
	}
	return w.conclude(w.execute(s, func(ctx context.Context, e *engine.Engine) *result.Run {
		run, _ := e.Deploy(ctx, o) // the result.Run reports any error too
		return run
	}))
}

// changesOf yields the changes in all plans of a run, with the name of their stack.
func changesOf(run *result.Run) iter.Seq2[string, *plan.Change] {
	return func(yield func(string, *plan.Change) bool) {
		var plans []*plan.Plan
		for _, s := range run.Stacks {
			if s.Plan != nil {
				plans = append(append(plans, s.Plan), s.Plan.Children...)
			}
		}
		for _, p := range plans {
			for _, c := range p.AllChanges() {
				if !yield(p.Stack, c) {
					return
				}
			}
		}
	}
}

// checkListed checks that the preceding diff announced the deletion of r, a resource that existed
// before the deploy.
func (w *world) checkListed(p *process, r *resource) {
	if w.undoesUnfinishedDeploy(p, r) {
		return
	}
	inState := false
	for _, c := range changesOf(p.diff) {
		inState = inState || c.PhysicalID == r.id && c.OldType() == r.typ // a queue policy has the ID of its queue
	}
	for _, c := range changesOf(p.diff) {
		removes := c.Action == plan.Delete || (c.Action == plan.Replace || c.Action == plan.MayReplace) && c.UpdateReplacePolicy != "Retain"
		switch {
		case c.OldType() != r.typ || c.Refused != "":
		// The diff has no physical ID for a resource whose create response was never received.
		case removes && (c.PhysicalID == r.id || c.PhysicalID == ""):
			return
		case !inState && slices.Contains(r.intendedAs, state.Subject(c.LogicalID)) && strings.HasSuffix(c.Pending, "its result may be deleted"):
			return
		// Any update of a custom resource may replace it, because its handler decides that.
		case r.typ == customType && c.Action == plan.Update && c.PhysicalID == r.id:
			return
		}
	}
	w.violate(unlistedDelete, r, "%s was deleted, and the diff did not list that", r.id)
}
