package deploy

import (
	"cmp"
	"context"
	"strings"
	"time"

	"github.com/org/cdkd-action/engine/assembly"
	"github.com/org/cdkd-action/engine/internal/stack/app"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/routine"
)

// A Revision is the commit that a deploy applies. The zero value is an unknown commit.
type Revision struct {
	state.Origin
	AppDirectory string // the app's directory in the repository; "." for the root
	// MayFollow, if set, returns an error if the commit must not be deployed after the
	// given deploy. It is called concurrently: for all stacks before any is changed, and
	// again under each stack's lock.
	MayFollow func(ctx context.Context, stack string, deployed state.Deployment) error
}

func (r Revision) check(ctx context.Context, stack string, record state.Deployments) error {
	if deployed := record.LatestCommit(); deployed != nil && r.MayFollow != nil {
		return r.MayFollow(ctx, stack, *deployed)
	}
	return nil
}

// CheckStacks applies Config.CheckStack to the selected stacks, without planning or changing
// anything.
func CheckStacks(ctx context.Context, env *run.Env, selection app.Selection) error {
	stacks, err := app.Open(ctx, env, app.BesideFailedLookups(selection), nil)
	if err != nil {
		return err
	}
	return Revision{}.checkAll(ctx, stacks)
}

// checkEarly runs Revision.MayFollow and Config.CheckStack on all stacks, before any macro, asset
// build or move. Both checks run again under each stack's lock. The early check is therefore made
// only if MayFollow is set, which it never is outside a workflow, or if one stack's refusal has to
// stop the other stacks.
func checkEarly(ctx context.Context, env *run.Env, stacks *app.Stacks, opt DeployOptions) error {
	stopsOthers := env.Config.CheckStack != nil && len(stacks.Targets()) > 1
	if opt.DryRun || (opt.Revision.MayFollow == nil && !stopsOthers) {
		return nil
	}
	return opt.Revision.checkAll(ctx, stacks)
}

// checkAll checks, without locks, that each stack may be deployed, and returns the first refusal.
// Warnings are reported later, under the lock.
func (r Revision) checkAll(ctx context.Context, stacks *app.Stacks) error {
	var wg routine.Group
	errs := make([]error, len(stacks.Targets()))
	for i, t := range stacks.Targets() {
		wg.Go(func() {
			account := stacks.AccountOf(t)
			ctx, cancel := account.Env.Config.Window.Interruptible(ctx)
			defer cancel()
			objects := account.Store.Stack(t.Name, t.Region)
			present, _ := t.UnlockedPresence(ctx, objects)
			status := account.Env.ReadStatus(ctx, objects, present)
			if errs[i] = account.Env.CheckStatus(status, nil); errs[i] == nil {
				errs[i] = r.check(ctx, t.Name, status.Deployments)
			}
		})
	}
	wg.Wait()
	return cmp.Or(errs...)
}

// A deployment is this deploy's entry in the stack's deployment record (deployed.json). A nil
// *deployment means that the deploy is not recorded.
type deployment struct {
	stack   *stack
	earlier state.Deployments
	entry   state.Deployment
}

// openDeployment checks that this commit may follow the one in the stack's deployment record, and
// prepares this deploy's entry. The stack must be locked.
func (d *deployer) openDeployment(ctx context.Context) (*deployment, error) {
	if d.parent != nil || d.job.cleanupOnly() {
		return nil, nil
	}
	s, revision := d.stack, d.job.revision
	record, err := d.before.Status.Deployments, d.before.Status.Unread
	switch {
	case run.Is[*state.AccessError](err):
		if revision.Commit != "" {
			s.report.Warn("the deployed commit is neither checked nor recorded: %v", err)
		}
		return nil, nil
	case err != nil:
		return nil, err
	case revision.Commit == "" && record.ReviewKey == "":
		return nil, nil
	}
	s.report.Edit(func(res *result.Stack) { res.Deployments = record })
	entry := state.Deployment{Origin: revision.Origin, RunID: s.session.run.ID, StartedAt: time.Now().UTC().Truncate(time.Second), PlanDigest: d.job.planDigest}
	if revision.Commit != "" {
		entry.AppDirectory, entry.Environment = revision.AppDirectory, s.target.Environment
		entry.Path = strings.TrimPrefix(s.target.DisplayName, assembly.Prefix(s.target.Environment))
	}
	return &deployment{s, record, entry}, revision.check(ctx, s.target.Name, record)
}

// start writes this deploy's entry to the stack's deployment record, before the deploy's first
// change.
func (d *deployment) start(ctx context.Context, changes bool) error {
	if d == nil || (!changes && d.entry.Commit == "") {
		// The deploy has no changes and its commit is unknown. It needs no entry, because the stack
		// still matches the recorded commit.
		return nil
	}
	d.entry.Outcome, d.entry.Unchanged = state.DeploymentStarted, !changes
	if !changes {
		return nil
	}
	// The deploy continues if S3 denies this write. [deployment.finish] tries the write again, and
	// warns if it is denied.
	if err := d.write(ctx); !run.Is[*state.AccessError](err) {
		return err
	}
	return nil
}

// finish writes the deploy's outcome to the deployment record. A cancelled deploy skips the write,
// because it has little time left before it is killed.
func (d *deployment) finish(err error) {
	if d == nil || d.entry.Outcome == "" || d.stack.checkpoint.TakenOver() {
		return
	}
	window := d.stack.env.Config.Window
	switch res := d.stack.report.ResultSoFar(); {
	case err != nil && window.Interrupted():
		return
	case res.RolledBack:
		d.entry.Outcome = state.DeploymentRolledBack
	case err != nil:
		d.entry.Outcome = state.DeploymentFailed
	case len(res.Unaddressed) > 0:
		d.entry.Outcome = state.DeploymentPartial
	default:
		d.entry.Outcome = state.DeploymentSucceeded
	}
	ctx, cancel := window.Cleanup(run.CleanupTimeout)
	defer cancel()
	if err := d.write(ctx); err != nil {
		d.stack.report.Warn("%v", err)
	}
}

func (d *deployment) write(ctx context.Context) error {
	record := d.earlier.With(d.entry)
	d.earlier.ReviewKey = record.ReviewKey
	return d.stack.checkpoint.WriteDeployments(ctx, record)
}
