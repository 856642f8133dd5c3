package deploy

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/internal/planning/planner"
	"github.com/org/cdkd-action/engine/internal/stack/app"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/analysis/exposure"
	"github.com/org/cdkd-action/internal/analysis/loss"
	"github.com/org/cdkd-action/internal/stackname"
)

// An ApprovalError reports that a deploy requires approval. Nothing was changed.
type ApprovalError struct {
	What string
	Next string
}

func (e *ApprovalError) Error() string { return e.What }

// Remedy suggests how to resolve the error.
func (e *ApprovalError) Remedy() string { return e.Next }

// A proposal is a top-level stack's plan and the inputs that it was computed from.
type proposal struct {
	plan     *plan.Plan
	etag     state.ETag
	external map[string]any // SSM parameters and exports that the plan read and the run does not write

	planned *planner.Plan
	stack   *stack
	err     error // the error from checking the plan, if any
	checked bool  // the plan passed its checks while the stack was locked
	started bool  // the deploy has begun to apply the plan
}

// approvals holds the approved plan of every selected stack. It is nil if no approval
// is required.
type approvals map[*app.Target]*proposal

// approve plans all stacks and asks for approval before anything is locked. If planning fails or
// approval is denied, it adds the plans to res.
//
// A deploy that moves resources is planned here even if it needs no approval, so that nothing is
// moved unless every stack can be planned and no plan is refused.
func approve(ctx context.Context, stacks *app.Stacks, opt DeployOptions, g *gate, res *result.Run) (approvals, error) {
	hasMoves := slices.ContainsFunc(stacks.Accounts(), func(a *app.AccountStacks) bool { return a.MoveEdits() != nil })
	if opt.Approve == nil && !hasMoves {
		return nil, nil
	}
	planned := &result.Run{Command: res.Command, DryRun: true, Version: res.Version}
	proposals := previewAll(ctx, stacks, opt, forApproval, planned)
	if planned.Outcome.ExitCode() != 0 {
		res.Outcome, res.Reason, res.Stacks, res.PossibleMoves = planned.Outcome, planned.Reason, planned.Stacks, planned.PossibleMoves
		for _, s := range res.Stacks {
			s.Changed = false
			if s.Plan != nil {
				// Drop the moves, because none was applied and a deploy's report would show them as
				// done.
				s.Plan.Moves = nil
			}
		}
		return nil, run.ErrNotPlanned
	}
	// There is nothing to approve if no stack will be deployed.
	stopsAll := slices.ContainsFunc(slices.Collect(maps.Values(proposals)), (*proposal).refused)
	if opt.Approve != nil && !stopsAll {
		err := opt.Approve(planned)
		res.PlanDigest = planned.PlanDigest
		if err != nil {
			res.Stacks, res.PossibleMoves = planned.Stacks, planned.PossibleMoves
			return nil, err
		}
	}
	g.decide(ctx, proposals)
	if opt.Approve == nil {
		return nil, nil
	}
	approved := approvals{}
	for _, t := range stacks.Targets() {
		// A stack that was not planned gets an empty proposal, so that [proposal.check] rejects any
		// plan for it.
		approved[t] = cmp.Or(proposals[t.Key()], &proposal{})
	}
	return approved, nil
}

// check fails if the plan computed under the stack's lock goes beyond p, the approved plan. p is
// nil if no approval is required.
//
// The state, and the SSM parameters and exports from outside the run, must be unchanged since the
// approval. The plans may still differ, because other stacks of the run have been deployed in
// between. Such a difference is accepted unless it deletes or replaces a resource, loses data or
// broadens access.
func (p *proposal) check(locked *planner.Plan, etag state.ETag) error {
	t := locked.Stack().Target
	switch {
	case p == nil:
		return nil
	case t.Parent != nil:
		return p.checkExternal(locked)
	case p.plan == nil || etag != p.etag:
		return &run.PlanChangedError{
			What: fmt.Sprintf("stack %s in %s was changed by another run after its plan was approved; the stack was not deployed", t.Name, t.Region),
			Next: "review the new plan and deploy again",
		}
	}
	approved := p.plan.FromState()
	if extra := append(unapprovedActions(locked.Plan, approved), unapprovedRisks(locked.Plan, approved)...); len(extra) > 0 {
		return &run.PlanChangedError{
			What: fmt.Sprintf("stack %s in %s was not deployed: other stacks in this run or pending operations would delete, replace or broaden access to resources beyond the approved plan: %s",
				t.Name, t.Region, strings.Join(extra, ", ")),
			Next: "run diff, review the new plan and deploy again",
		}
	}
	return p.checkExternal(locked)
}

func (p *proposal) checkExternal(locked *planner.Plan) error {
	t, now := locked.Stack().Target, locked.ExternalValues()
	for _, what := range run.SortedKeys(now) {
		if was, read := p.external[what]; read && !value.Equal(was, now[what]) {
			return &run.PlanChangedError{
				What: fmt.Sprintf("%s has changed since the plan for stack %s in %s was approved; the stack was not deployed", what, t.Name, t.Region),
				Next: "run diff, review the new plan and deploy again",
			}
		}
	}
	return nil
}

// unapprovedActions describes each resource that the current plan (now) deletes, replaces or
// recreates although the approved plan kept it. approved may be nil.
func unapprovedActions(now, approved *plan.Plan) (all []string) {
	for _, c := range now.Changes {
		var before *plan.Change
		if approved != nil {
			before = approved.Change(c.LogicalID)
		}
		kept := before == nil || (!destroys(before.Action) && !before.Untold)
		recreates := c.Action == plan.Create && before != nil && before.Action != plan.Create
		if (destroys(c.Action) && kept) || recreates {
			all = append(all, fmt.Sprintf("%s (%s) of %s: %s", c.LogicalID, c.Type, now.Stack, c.Action))
		}
	}
	for _, child := range now.Children {
		var was *plan.Plan
		if approved != nil {
			if i := slices.IndexFunc(approved.Children, func(p *plan.Plan) bool { return p.Stack == child.Stack }); i >= 0 {
				was = approved.Children[i]
			}
		}
		all = append(all, unapprovedActions(child, was)...)
	}
	return all
}

// unapprovedRisks describes the broadened access and the data loss that the current plan (now) has
// and the approved plan did not show. Access is compared only for resources whose values were all
// known at the time of approval.
func unapprovedRisks(now, approved *plan.Plan) (all []string) {
	for _, r := range exposure.Beyond(now, approved) {
		c := r.Change
		if before := approved.Change(c.LogicalID); before == nil || fullyKnown(before) {
			all = run.AppendUnique(all, fmt.Sprintf("%s (%s) of %s: access is broadened", c.LogicalID, c.Type, now.Stack))
		}
	}
	seen := loss.Of(approved)
	for _, l := range loss.Of(now) {
		c := l.Change
		if c.Action == plan.Update && !slices.ContainsFunc(seen, func(s loss.Loss) bool { return s.Change.LogicalID == c.LogicalID }) {
			all = run.AppendUnique(all, fmt.Sprintf("%s (%s) of %s: %s", c.LogicalID, c.Type, now.Stack, l.Why))
		}
	}
	for _, child := range now.Children {
		was := &plan.Plan{}
		if row := approved.Change(stackname.Relative(child.Stack, now.Stack)); row != nil && row.Untold {
			continue
		} else if i := slices.IndexFunc(approved.Children, func(p *plan.Plan) bool { return p.Stack == child.Stack }); i >= 0 {
			was = approved.Children[i]
		}
		all = append(all, unapprovedRisks(child, was)...)
	}
	return all
}

func fullyKnown(c *plan.Change) bool {
	return !plan.Unresolved(c.Desired) && !strings.Contains(value.JSON(c.Desired), "{{resolve:ssm:") && !slices.ContainsFunc(c.Properties, planner.Provisional)
}

func destroys(a plan.Action) bool {
	return a == plan.Delete || a == plan.Replace || a == plan.MayReplace
}
