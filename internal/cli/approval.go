package cli

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/org/cdkd-action/ci"
	"github.com/org/cdkd-action/ci/github"
	"github.com/org/cdkd-action/ci/report"
	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/analysis/exposure"
	"github.com/org/cdkd-action/internal/analysis/loss"
	"github.com/org/cdkd-action/internal/analysis/review"
	"github.com/org/cdkd-action/internal/cli/format"
)

// scope identifies the run's pull request, or returns "" if there is none.
func (s *step) scope() string {
	pr, ok, err := github.SelectPullRequest(s.surface.Getenv, s.in.PRNumber)
	if err != nil || !ok {
		return ""
	}
	return pr.String()
}

// digestPlans sets the run's plan digest, which approvals refer to, and returns the plans.
func (s *step) digestPlans(run *result.Run, scope string) ([]review.Plan, error) {
	plans, err := review.Of(run, scope)
	if err != nil {
		return nil, err
	}
	s.shown = plans
	// A template-only comparison or a failed plan cannot be approved.
	if !slices.ContainsFunc(run.Stacks, func(st *result.Stack) bool { return st.Plan == nil || st.Plan.FromTemplates }) {
		run.PlanDigest = review.Digest(plans)
	}
	return plans, nil
}

// approval returns the approval check to run before a deploy, or nil if none is required.
func (s *step) approval(ctx context.Context) func(*result.Run) error {
	if s.in.ApprovedPlan == "" && !s.in.RequireReviewedPlan && (s.in.RequireApproval == ci.ApprovalNever || s.in.Yes) {
		return nil
	}
	return func(run *result.Run) error {
		plans, err := s.digestPlans(run, s.scope())
		if err != nil || len(plans) == 0 {
			return err
		}
		s.set("plan-digest", run.PlanDigest)
		switch {
		case s.in.RequireReviewedPlan:
			return s.reviewed(ctx, run)
		case s.in.ApprovedPlan != "":
			return s.approved(run, plans)
		}
		return s.confirmChanges(ctx, run)
	}
}

// approved checks that the plan's digest equals the approved-plan input. A digest depends on the
// pull request that it was computed for, so approved also accepts the digest that a diff outside
// any pull request gives for the same plan.
func (s *step) approved(run *result.Run, plans []review.Plan) error {
	unscoped, err := review.Of(run, "")
	if err != nil {
		return err
	}
	given := strings.ToLower(strings.TrimSpace(s.in.ApprovedPlan))
	if given == review.Digest(plans) || given == review.Digest(unscoped) {
		return nil
	}
	return &engine.PlanChangedError{
		What: fmt.Sprintf("the current plan is %s, but the approved plan is %s", run.PlanDigest, report.Line(given)),
		Next: "run diff, review the plan, and pass its plan-digest output as approved-plan",
	}
}

// reviewed returns an error unless the run's plan matches the plan that reviewers saw in the pull
// request comment.
func (s *step) reviewed(ctx context.Context, run *result.Run) error {
	reading, cancel := s.window.Interruptible(ctx)
	defer cancel()
	pulls, err := s.reviewedBeforeMerge(reading, run)
	if err == nil {
		s.log.Info().Msg("the plan matches the plan reviewed on " + pulls)
	}
	return err
}

// confirmChanges asks the user to confirm the changes that require-approval covers.
func (s *step) confirmChanges(ctx context.Context, run *result.Run) error {
	needs := broadening(run)
	switch s.in.RequireApproval {
	case ci.ApprovalDestructive:
		needs = destructive(run)
	case ci.ApprovalAnyChange:
		needs = append([]string{"all changes (require-approval: any-change)"}, needs...)
	}
	if len(needs) == 0 {
		return nil
	}
	if s.surface.Interactive() {
		for _, st := range run.Stacks {
			s.printPlan(st.Plan)
		}
		s.surface.Print("This needs approval:\n" + strings.Join(needs, "\n"))
		if s.confirm(ctx, "Deploy this?", false) {
			return nil
		}
	}
	input := "--approved-plan "
	if s.surface.InStep() {
		input = "approved-plan: "
	}
	return &engine.ApprovalError{
		What: "this needs approval:\n" + strings.Join(needs, "\n"),
		Next: "review the plan, then deploy again with " + input + run.PlanDigest,
	}
}

// broadening lists the changes that broaden IAM or network access, or may delete data.
func broadening(run *result.Run) []string {
	var lost, more []string
	for _, s := range run.Stacks {
		for p := range plan.All(s.Plan) {
			for _, c := range p.Changes {
				if c.Untold {
					more = append(more, fmt.Sprintf("%s in %s: changes in this nested stack are known only during the deploy", c.LogicalID, p.Stack))
				}
			}
			for _, l := range loss.Of(p) {
				lost = append(lost, fmt.Sprintf("%s (%s) in %s: %s", l.Change.LogicalID, l.Change.Type, p.Stack, l.Why))
			}
			for _, r := range exposure.Of(p) {
				if r.Broadens() {
					text := fmt.Sprintf("%s (%s) in %s: %s may %s", r.Change.LogicalID, r.Change.Type, p.Stack, r.Who, r.What)
					if r.On != "" {
						text += " on " + r.On
					}
					more = append(more, report.Line(text))
				}
			}
		}
	}
	return slices.Concat(format.TruncateLines(lost), format.TruncateLines(more))
}

// destructive names the resources that may be replaced, deleted or orphaned.
func destructive(run *result.Run) []string {
	var lines []string
	for _, s := range run.Stacks {
		for p := range plan.All(s.Plan) {
			changes := loss.Destructive(p, loss.Approval)
			for _, c := range p.Changes {
				if _, ok := changes[c]; ok {
					lines = append(lines, fmt.Sprintf("%s (%s) in %s: %s", c.LogicalID, c.Type, p.Stack, c.Action))
				}
			}
		}
	}
	return format.TruncateLines(lines)
}

// checkReviewed compares the current plan with the reviewed one, without deploying.
func (s *step) checkReviewed(ctx context.Context) error {
	run, err := s.planned(ctx)
	if err != nil {
		return s.refuse(err)
	}
	run.Command = string(ci.Check)
	plans, err := s.digestPlans(run, s.scope())
	if err != nil {
		return s.refuse(err)
	}
	if len(plans) > 0 && run.Outcome.ExitCode() == 0 {
		if err := s.reviewed(ctx, run); err != nil {
			run.Outcome, run.Reason = engine.Classify(err)
			run.Message, run.Remedy, run.Page = s.secrets.Mask(err.Error()), engine.Remedy(err), page(err)
			run.Kind = engine.Page(err)
		}
	}
	return s.finish(run)
}
