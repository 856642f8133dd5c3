package cli

import (
	"context"

	"github.com/org/cdkd-action/ci"
	"github.com/org/cdkd-action/ci/github"
	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/guide"
	"github.com/org/cdkd-action/engine/result"
)

// comparedTemplates compares the app's templates with those of the base branch, for runs without
// AWS credentials.
func (s *step) comparedTemplates(ctx context.Context) (*result.Run, error) {
	base, err := s.project.Resolve(s.expandAssemblyOutput(s.in.BaseApp), "")
	if err != nil {
		return nil, err
	}
	if base.Assembly == "" {
		return nil, &engine.InputError{
			What: "base-" + noFolder(s.in.BaseApp, s.in.WorkingDirectory) + ", and without AWS credentials there is nothing else to compare with",
			Next: "synthesize the base branch in an earlier step and set base-app to its output directory",
			Page: guide.NoApp,
		}
	}
	sel, err := s.selection(ctx)
	if err != nil {
		return nil, err
	}
	s.surface.Notice(ci.Annotation{Title: "Templates only", Message: "no AWS credentials: comparing templates with base-app instead of the deployed state"})
	run, _ := s.engine.DiffTemplates(ctx, engine.TemplateDiffOptions{Selection: sel, Base: base.Assembly})
	return run, nil
}

func (s *step) againstCloudFormation() bool { return s.in.Against == ci.AgainstCloudFormation }

// comparedWithCloudFormation compares the app's templates with those that CloudFormation deployed.
func (s *step) comparedWithCloudFormation(ctx context.Context) (*result.Run, error) {
	sel, err := s.selection(ctx)
	if err != nil {
		return nil, err
	}
	if len(sel.Patterns) == 0 && !s.in.All {
		sel.All, sel.Patterns = false, []string{"**"}
	}
	opt := engine.CloudFormationDiffOptions{
		Selection: sel, Parameters: s.in.Parameters, ResetParameters: s.explicit("previous-parameters") && !s.in.PreviousParameters,
		StackConcurrency: s.in.StackConcurrency, Synthesized: s.synthesis > 0,
	}
	run, _ := s.engine.DiffCloudFormation(ctx, opt)
	return run, nil
}

// offerCloudFormation extends the remedy of a diff that found no state bucket, which is what a team
// that deploys with the cdk CLI meets first.
func (s *step) offerCloudFormation(run *result.Run, err error) {
	if err != nil && engine.Page(err) == guide.NoStateBucket && s.in.Command == ci.Diff {
		run.Remedy = "if CloudFormation deploys this app, repeat this command with --against cloudformation (in a workflow, against: cloudformation), which needs no bucket.\nOtherwise, " + run.Remedy
	}
}

// explainFork sets the remedy for missing credentials on a pull request from a fork.
func (s *step) explainFork(run *result.Run) {
	if run.Reason != result.ReasonCredentials || s.in.BaseApp != "" {
		return
	}
	if pr, ok, err := github.PullRequestFromEnv(s.surface.Getenv); err != nil || !ok || !pr.Fork {
		return
	}
	run.Remedy = "pull requests from forks get no credentials: set base-app to the base branch's assembly to compare templates instead"
}
