package cli

import (
	"cmp"
	"context"
	"path/filepath"
	"slices"
	"strings"

	"github.com/org/cdkd-action/ci"
	"github.com/org/cdkd-action/ci/github"
	"github.com/org/cdkd-action/ci/report"
	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/advice"
	"github.com/org/cdkd-action/internal/environments"
	"github.com/org/cdkd-action/internal/guide"
	"github.com/org/cdkd-action/internal/userfile"
)

// checksPullRequest reports whether the run is the one check of a pull request whose app this program deploys.
func (s *step) checksPullRequest() bool {
	return s.runs(ci.Diff) && s.in.OnlyNewChanges && !s.againstCloudFormation()
}

// checksFork reports whether that pull request is from a fork. A private repository can give forks a token
// that could assume a role and comment, so the check does not rely on failures.
func (s *step) checksFork() bool {
	return s.checksPullRequest() && isFork(s.surface)
}

// checkedPullRequest plans a pull request against state and its base branch. An error becomes the
// result, so that it replaces the verdict of an earlier commit in the comment.
func (s *step) checkedPullRequest(ctx context.Context) (*result.Run, error) {
	run, err := s.planPullRequest(ctx)
	if err == nil {
		s.offerDestroy(ctx, run)
		return run, nil
	}
	run = &result.Run{Command: "diff", Check: &result.Check{}, Message: s.secrets.Mask(withoutAppOutput(err)), Remedy: s.remedy(err), Page: page(err)}
	run.Outcome, run.Reason = engine.Classify(err)
	run.Kind = engine.Page(err)
	if run.Kind == guide.NoApp && s.surface.InStep() {
		run.Remedy = "if the job that synthesizes the app failed, its log says why. Otherwise, " + run.Remedy
	}
	return run, nil
}

// offerDestroy lets the report on a removed stack link to the manual workflow, or else give a command.
func (s *step) offerDestroy(ctx context.Context, run *result.Run) {
	removed := slices.DeleteFunc(slices.Clone(cmp.Or(run.Own, run).Stacks), func(st *result.Stack) bool { return !st.Removed })
	if len(removed) == 0 {
		return
	}
	for _, st := range removed {
		if command := s.stacks.DestroyCommand(st); command != "" {
			in := s.adviceInputs(st.Account)
			in.StackArgument = nil // no environment selects the stack
			st.DestroyCommand = strings.Trim(in.Complete(advice.Code(command)), "`")
		}
	}
	ctx, cancel := s.window.Interruptible(ctx)
	defer cancel()
	run.ManualWorkflowURL = github.ManualWorkflowURL(ctx, s.surface.Getenv, s.githubClient())
}

func (s *step) planPullRequest(ctx context.Context) (*result.Run, error) {
	opt := engine.PullRequestOptions{WithoutState: s.comparesWithBase(ctx)}
	opt.Parameters, opt.GiveUpExports = s.in.Parameters, s.in.ExportsInUse == ci.ExportsWarn
	opt.Consent = !s.checksFork() // no comment would show a fork's entry to the reviewers
	opt.Fails = func(run *result.Run) bool { return s.in.FailOn.Findings(run) != nil }
	var err error
	opt.Selection, err = s.selection(ctx)
	if err != nil && s.checksFork() && opt.Assembly == "" { // a fork lacks the secrets that the app may need
		return &result.Run{Command: "diff", Outcome: result.NoChange, Inconclusive: "the app was not synthesized"}, nil
	}
	if err != nil {
		return nil, err
	}
	opt.Jobs = s.stacks.Jobs
	opt.ReleasedTo = manualWorkflow{s}.advisor().ReleasedTo
	if opt.Moves, err = s.moves(); err != nil {
		return nil, err
	}
	diff := s.diffOptions()
	if diff.Router, err = s.routerOptions(); err != nil {
		return nil, err
	}
	var missing string
	if opt.Base, missing, err = s.baseAssembly(); err != nil {
		return nil, err
	}
	opt.BaseMoves = baseMoves(opt.Base)
	if opt.WithoutState {
		s.noteTemplatesOnly()
	}
	run, _ := s.engine.CheckPullRequest(ctx, opt, diff)
	if err := s.guard().CheckMoves(run); err != nil {
		return nil, err
	}
	run.Check.HasTargets = s.stacks.Targets != nil
	if s.stacks.TargetsParts() {
		run.Check.Jobs = s.stacks.Deployed
	}
	if s.stacks.WarnOfNewJobs(run, baseEnvironments(opt.Base)) {
		s.changesJob.Store(true)
	}
	if run.Remedy == "" && run.Kind == guide.StackSelection {
		run.Remedy = s.stacks.UndeclaredRemedy()
	}
	if run.Inconclusive != "" {
		run.Inconclusive = cmp.Or(missing, run.Inconclusive)
	}
	return run, nil
}

// baseMoves reads the copy of the mapping file that the synth action adds to an assembly. Without a
// readable one, the base branch is planned without entries, so that the pull request's count as its own.
func baseMoves(dir string) engine.Moves {
	body, err := userfile.Read(filepath.Join(dir, report.MappingFile))
	if dir == "" || err != nil {
		return engine.Moves{}
	}
	moves, _ := engine.ParseMoves(body)
	return moves
}

// baseEnvironments reads the copy of the file that the synth action adds to an assembly, or returns nil.
func baseEnvironments(dir string) []environments.Environment {
	if dir == "" {
		return nil
	}
	all, _ := readEnvironments(filepath.Join(dir, environments.File)) // the pull request may repair it
	return all
}

// addLabel gives a run the state of the label of accept-label, if that could let the diff pass.
func (s *step) addLabel(ctx context.Context, run *result.Run) {
	manual := run.ManualRuns()
	rejected := run.Outcome.ExitCode() == 0 && s.in.FailOn.Rejects(run)
	if s.in.AcceptLabel == "" || (!rejected && manual == nil) {
		return
	}
	ctx, cancel := s.window.Interruptible(ctx)
	defer cancel()
	state, err := github.ReadLabel(ctx, s.surface.Getenv, s.commentOptions(), s.in.AcceptLabel)
	// The label is not advised where a rerun or an entry in the mapping file does better.
	avoidable := run.Outage || slices.ContainsFunc(manual, func(m result.ManualRun) bool { return m.Avoidable })
	if state == result.LabelCurrent || !avoidable {
		run.Label = result.Label{Name: s.in.AcceptLabel, State: state}
	}
	if run.Label.Name != "" && manual != nil && run.ManualWorkflowURL == "" {
		run.ManualWorkflowURL = github.ManualWorkflowURL(ctx, s.surface.Getenv, s.githubClient())
	}
	if err != nil {
		s.noteOmission(ci.Annotation{
			Title: "accept-label", Page: guide.GitHub.URL(version),
			Message: "the label " + s.in.AcceptLabel + " was not checked; the job needs the permissions actions: read and pull-requests: read (" + err.Error() + ")",
		})
	}
}
