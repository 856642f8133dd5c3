package appdiff

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/org/cdkd-action/engine/assembly"
	"github.com/org/cdkd-action/engine/internal/model/move"
	"github.com/org/cdkd-action/engine/internal/stack/app"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/result"
)

// This file has the check of a pull request, which has three steps:
//
//  1. Plan each deploy job against state. These plans are what a merge deploys.
//  2. Plan the base branch in the same way, and set aside what its plans have too.
//  3. Compare the two assemblies. That finds what state cannot show: removed and relocated stacks, and
//     losses in what the base branch has yet to deploy.

// CheckOptions configure Check.
type CheckOptions struct {
	// BaseOptions describe the app. Base is "" if the base branch was not synthesized.
	BaseOptions
	// Jobs has the patterns of each deploy job. An entry with only exclusions names stacks that no job
	// deploys. Without Jobs, one job deploys the selection.
	Jobs      [][]string
	BaseMoves move.Moves // the base branch's mapping file
	// Consent marks the removals that the mapping file lists as consented.
	Consent bool
	// WithoutState only compares the assemblies, and sends no request. Base must then be set.
	WithoutState bool
	// Fails reports whether the plans of a run fail the check.
	Fails func(*result.Run) bool
	// ReleasedTo returns the environment of a stack if that is released by hand, or else "". It may be nil.
	ReleasedTo func(displayName string) string
}

// A Planner plans deploys against state.
type Planner struct {
	// Plan is called for several jobs at a time. Its result is never nil.
	Plan func(context.Context, *run.Env, app.Selection, move.Moves) (*result.Run, error)
	// StackConcurrency is the setting that Plan uses.
	StackConcurrency int
}

// A check is one run of Check.
type check struct {
	env      *run.Env
	opt      CheckOptions
	planner  Planner
	head     *assembly.Assembly
	base     *assembly.Assembly // nil if it cannot be read
	jobs     *jobs
	workflow workflowChange
	res      *result.Run

	addedUpdates []addedUpdate // see [check.awaitingRelease]
}

// Check plans a pull request, and sets its own changes apart in [result.Run.Own]. The result is never nil.
func Check(ctx context.Context, env *run.Env, opt CheckOptions, planner Planner) (*result.Run, error) {
	start, res := time.Now(), &result.Run{Command: "diff", Check: &result.Check{WithState: !opt.WithoutState}}
	defer func() { res.Duration = time.Since(start) }()
	ctx, cancel := env.Config.Window.Interruptible(ctx)
	defer cancel()
	k := &check{env: env, opt: opt, planner: planner, res: res, workflow: compareWorkflows(opt.Assembly, opt.Base)}
	return res, env.EndRun(res, k.run(ctx))
}

func (k *check) run(ctx context.Context) (err error) {
	if k.head, err = assembly.Read(k.opt.Assembly); err != nil {
		return err
	}
	if k.jobs, err = jobsOf(k.head, k.opt); err != nil {
		return err
	}
	k.readBase()
	if k.opt.WithoutState {
		return k.compareOnly(ctx)
	}
	planned, head := make([]*jobPlan, len(k.jobs.all)), k.head.WithCachedReferences()
	k.eachJob(func(i int, env *run.Env) { planned[i] = k.planJob(ctx, env, head, k.jobs.all[i]) })
	// The plans of the app have already reported its warnings.
	defer k.env.Mute()()
	if k.base != nil && k.workflow == sameWorkflow {
		base := k.base.WithCachedReferences()
		k.eachJob(func(i int, env *run.Env) { k.planMerged(ctx, env, base, planned[i]) })
	}
	k.combine(planned)
	if k.base != nil && k.res.Message == "" {
		k.addComparison(ctx)
	}
	k.conclude()
	return ctx.Err()
}

func (k *check) readBase() {
	if k.opt.Base == "" {
		k.res.Inconclusive = "the base branch was not synthesized"
		return
	}
	base, err := assembly.Read(k.opt.Base)
	if err != nil {
		k.res.Inconclusive = "the base assembly could not be read: " + k.env.Mask(err.Error())
		return
	}
	k.base, k.res.Check.Unassigned = base, k.jobs.unassigned(base)
	if k.workflow != sameWorkflow && !k.opt.WithoutState {
		k.res.Unseparated = editsWorkflow
	}
}

// compareOnly makes the comparison of the assemblies the whole result.
func (k *check) compareOnly(ctx context.Context) error {
	if k.base == nil {
		return nil
	}
	if k.workflow != sameWorkflow {
		k.res.Inconclusive = editsWorkflow
	}
	_, err := k.compare(ctx, k.res)
	return err
}

// compare compares the stacks of all jobs with the base assembly, and adds them to res.
func (k *check) compare(ctx context.Context, res *result.Run) (*comparison, error) {
	opt := k.opt.BaseOptions
	opt.Selection.Selection = exactly(k.jobs.stacks())
	c, source, err := baseComparison(k.env, opt, func(string) (*assembly.Assembly, error) { return k.base, nil })
	if err != nil {
		return nil, err
	}
	// The pull request may have taken a removed stack out of the jobs too.
	source.reportsRemoval = func(s *assembly.Stack) bool { return !k.jobs.leavesOut(s) }
	c.inCheck = true
	err = c.run(ctx, res)
	c.locate(res)
	k.markConsented(res)
	return c, err
}

// markConsented marks the removals that the mapping file's "delete" lists name.
func (k *check) markConsented(res *result.Run) {
	if !k.opt.Consent {
		return
	}
	file := move.FileOf(k.opt.Moves)
	for _, s := range res.Stacks {
		for p := range plan.All(s.Plan) {
			listed := file.Deletions(cmp.Or(p.Account, k.env.AccountID(), file.OnlyAccount()), s.Region)
			for _, c := range p.Changes {
				c.Facts.Consented = c.Gone() && listed.Contains(plan.Location{Stack: p.Stack, LogicalID: c.LogicalID})
			}
		}
	}
}

// addComparison adds what only the comparison of the assemblies shows to the pull request's own part.
func (k *check) addComparison(ctx context.Context) {
	k.locateBase(ctx)
	c, err := k.compare(ctx, &result.Run{})
	if err != nil {
		k.noteUncompared(k.env.Mask(err.Error()))
		return
	}
	own := k.res.Own
	for _, between := range c.stacks {
		i := slices.IndexFunc(own.Stacks, named(between.DisplayName))
		switch {
		case between.diff == nil:
			k.noteUncompared(between.result.Message)
		case i < 0: // it could not be planned against state
			own.Stacks = append(own.Stacks, between.result)
		case own.Stacks[i].Plan != nil:
			whole := k.res.Stacks[slices.IndexFunc(k.res.Stacks, named(between.DisplayName))]
			k.restoreAddedUpdates(own.Stacks[i], between.result)
			own.Stacks[i] = k.withUndeployed(own.Stacks[i], whole, between.result)
			if k.workflow == editedWorkflow && !between.isNew() {
				noteUnknownOrigin(k.res, whole, workflowRelocates)
			}
		}
	}
	for _, removed := range c.reported()[len(c.stacks):] {
		own.Stacks = append(own.Stacks, removed.result)
	}
}

func (k *check) noteUncompared(why string) {
	k.res.Inconclusive = cmp.Or(k.res.Inconclusive, "the app could not be compared with the base branch: "+why)
}

// conclude sets the outcomes. Only the pull request's own part can fail the run.
func (k *check) conclude() {
	res, own := k.res, &result.Run{Command: k.res.Command, PossibleMoves: k.res.Own.PossibleMoves}
	for _, s := range res.Own.Stacks {
		own.Add(s)
	}
	res.Own = own
	if res.Message != "" {
		return
	}
	res.Outcome, res.Reason = result.Worse(own.Outcome, result.NoChange), own.Reason
	if res.Changed() {
		res.Outcome = result.Worse(res.Outcome, result.Success)
	}
}

// named returns a predicate for the result of one of the app's stacks.
func named(displayName string) func(*result.Stack) bool {
	return func(s *result.Stack) bool { return s.DisplayName == displayName }
}
