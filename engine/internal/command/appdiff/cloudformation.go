package appdiff

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"github.com/org/cdkd-action/engine/assembly"
	"github.com/org/cdkd-action/engine/internal/stack/app"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/analysis/constraint"
	"github.com/org/cdkd-action/internal/aws/cloudformation"
	"github.com/org/cdkd-action/internal/routine"
)

// Options configure Diff.
type Options struct {
	app.Selection
	Parameters map[string]string // the values that the deploy would pass
	// ResetParameters gives omitted parameters their defaults instead of their deployed values.
	ResetParameters  bool
	StackConcurrency int // how many stacks are read at a time; 0 means 4
	// Base, if set, is the directory of the base branch's assembly. The result then separates the changes
	// that this assembly has too; see [result.Run.Pending]. Reports hide the deployed text that neither
	// assembly has, even if this one cannot be read.
	Base string
	// CompareWorkflows separates nothing if the pull request edits the workflow that synthesized both
	// assemblies.
	CompareWorkflows bool
}

// Diff plans the selected stacks against CloudFormation. The result is never nil.
func Diff(ctx context.Context, env *run.Env, opt Options) (*result.Run, error) {
	start, res := time.Now(), &result.Run{Command: "diff"}
	defer func() { res.Duration = time.Since(start) }()
	ctx, cancel := env.Config.Window.Interruptible(ctx)
	defer cancel()

	var group routine.Group
	var credentialsErr error
	group.Go(func() { _, credentialsErr = env.Account(ctx) })
	stacks, err := app.Select(env, app.BesideFailedLookups(app.ForCloudFormation(app.Deploying(app.ApplyingTags(opt.Selection)))), opt.Parameters)
	if err != nil {
		cancel()
	}
	group.Wait()
	if err := cmp.Or(err, credentialsErr); err != nil {
		return res, env.EndRun(res, err)
	}

	deployed := &deployedStacks{env: env, app: slices.Concat(stacks.Targets(), stacks.Unselected())}
	c := deployed.comparison(opt, stacks.Targets(), stacks.Unselected())
	if opt.Base != "" {
		if base, err := assembly.ReadAsWritten(opt.Base); err != nil {
			res.Unseparated = "the base assembly could not be read: " + env.Mask(err.Error())
		} else {
			pinRegions(env, base, stacks.Targets())
			c.merged = newBaseAssembly(base, opt.Selection.Selection, env.Region())
			c.standIn, deployed.merged = c.merged, c.merged
		}
	}
	if err := c.run(ctx, res); err != nil {
		return res, env.EndRun(res, err)
	}
	res.NoneDeployed = !slices.ContainsFunc(c.stacks, func(s *stack) bool { return s.diff == nil || s.base.deployed != nil })
	var merged map[location]*stack
	if c.merged != nil {
		merged, err = planBase(ctx, deployed, c, opt)
	}
	if opt.Base != "" {
		markPublished(res, publishedText(c, merged))
	}
	switch {
	case merged == nil:
	case opt.CompareWorkflows && compareWorkflows(opt.Assembly, opt.Base) == editedWorkflow:
		res.Unseparated = editsWorkflow
		for _, s := range c.stacks {
			if c.merged.find(s.Target) != nil {
				noteUnknownOrigin(res, s.result, workflowRelocates)
			}
		}
	default:
		err = separatePending(ctx, res, deployed, c, merged)
	}
	c.locate(res)
	hideWebhookNames(res)
	return res, env.EndRun(res, err)
}

// deployedStacks is the source that asks CloudFormation. It reads each stack once.
type deployedStacks struct {
	env    *run.Env
	app    []*app.Target // all of the app's stacks
	merged *baseAssembly // the base branch, or nil
	reads  sync.Map      // of func() (baseline, error), by location
}

type location struct {
	environment
	name string
}

func (d *deployedStacks) comparison(opt Options, selected, unselected []*app.Target) *comparison {
	hideNoEcho(d.env, selected)
	return &comparison{
		env: d.env, source: d, rules: plan.CloudFormationRules, stacks: newStacks(d.env, selected), unselected: newStacks(d.env, unselected),
		resetParameters: opt.ResetParameters, concurrency: opt.StackConcurrency,
	}
}

func (d *deployedStacks) locate(t *app.Target) location {
	return location{environment{cmp.Or(t.Account, d.env.AccountID()), t.Region}, t.Name}
}

func (d *deployedStacks) read(ctx context.Context, t *app.Target) (baseline, error) {
	once, _ := d.reads.LoadOrStore(d.locate(t), sync.OnceValues(func() (baseline, error) { return d.fetch(ctx, t) }))
	return once.(func() (baseline, error))()
}

func (d *deployedStacks) fetch(ctx context.Context, t *app.Target) (baseline, error) {
	env, b := d.env.In(t.Account), baseline{account: d.locate(t).account}
	if err := env.CheckStatus(run.StackStatus{Ref: state.Ref{Stack: t.Name, Region: t.Region}, Account: b.account}, nil); err != nil {
		return b, err
	}
	var head *assembly.Nested
	if t.Template != nil {
		head = t.InApp()
	}
	var base baseline
	if d.merged != nil {
		base, _ = d.merged.read(ctx, t) // an assembly is already in memory
	}
	err := withAccess(env, t, d.lookupRole, func(c *cloudformation.Client) (err error) {
		b.deployed, b.templates, err = c.Deployed(ctx, t.Name, base.templates, head)
		return err
	})
	if b.deployed != nil {
		b.settings = settings{b.deployed.Tags, b.deployed.Protected, b.deployed.Topics}
	}
	return b, err
}

// removed returns the stacks that are not in the app, but that the base branch has or that a deployed
// stack stops reading.
func (d *deployedStacks) removed(c *comparison) (all []removal) {
	known := map[location]bool{}
	for _, s := range slices.Concat(c.stacks, c.unselected) {
		known[d.locate(s.Target)] = true
	}
	if c.merged != nil {
		all = c.merged.removed(c)
	}
	for _, r := range all {
		known[d.locate(r.Target)] = true
	}
	for _, s := range compared(c.stacks) {
		if !s.diff.Plan.Changed() {
			continue
		}
		old, new := s.reads()
		stillRead := map[location]bool{}
		for read := range new {
			stillRead[producerOf(s, read)] = true
		}
		for _, read := range sorted(old) {
			if at := producerOf(s, read); at.name != "" && !known[at] && !stillRead[at] {
				known[at] = true
				all = append(all, removal{Target: &app.Target{Name: at.name, DisplayName: at.name, Region: at.region, Account: at.account}, reader: s})
			}
		}
	}
	return all
}

// noteStatus reports a deployed stack that cannot be updated as it is. The statuses are those of the user
// guide's "Stack status codes".
func (c *comparison) noteStatus(s *stack) {
	deployed := s.base.deployed
	if deployed == nil || deployed.Stable() {
		return
	}
	needsRepair := func(remedy string) {
		c.addRisk(s, result.Risk{Stack: s.Name}, constraint.Violation{
			Message: "CloudFormation cannot update a stack that is " + deployed.Status, Remedy: remedy, Cause: constraint.Because("status"),
		})
	}
	switch {
	case s.base.templates == nil:
		s.warn("the CloudFormation stack is %s, so the plan treats it as new", deployed.Status)
	case deployed.Status == "CREATE_FAILED": // without a rollback, so some resources exist and may have data
		s.result.Changed = true
		s.warn("the CloudFormation stack is %s, so the deploy also creates the resources that are still missing", deployed.Status)
	case deployed.Status == "DELETE_FAILED":
		needsRepair("finish deleting the stack, which deletes the data in the resources that it does not retain; the next deploy then creates it again")
	case deployed.Status == "IMPORT_ROLLBACK_FAILED": // cdk rollback and ContinueUpdateRollback apply only to updates
		needsRepair("find the cause in the stack's events, and ask AWS Support how to finish the import's rollback")
	case deployed.Status == "UPDATE_ROLLBACK_FAILED":
		needsRepair("fix the cause in the stack's events, and continue the rollback with `cdk rollback " + s.Path() + "`")
	default:
		s.warn("the CloudFormation stack is %s, so its resources may not match the template that was compared", deployed.Status)
	}
}
