// Package cfndiff plans what `cdk deploy` would change in stacks that CloudFormation manages, by
// comparing the app's templates with the deployed ones.
//
// It only reads: it creates no change set and never opens the state bucket.
package cfndiff

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/org/cdkd-action/engine/cloudformation"
	"github.com/org/cdkd-action/engine/internal/app"
	"github.com/org/cdkd-action/engine/internal/run"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/engine/revision"
	"github.com/org/cdkd-action/engine/routine"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/template"
	"github.com/org/cdkd-action/engine/value"
)

// Options configure Diff.
type Options struct {
	app.Selection
	Parameters map[string]string // the values that the deploy would pass
	// ResetParameters gives omitted parameters their defaults instead of their deployed values.
	ResetParameters  bool
	StackConcurrency int // how many stacks are read at a time; 0 means 4
	// Synthesized says that this run synthesized the app. If no region is configured, a stack in the
	// default region may then have taken it from CDK_DEFAULT_REGION.
	Synthesized bool
}

// Diff plans the selected stacks. The result is never nil.
func Diff(ctx context.Context, env *run.Env, opt Options) (*result.Run, error) {
	start, res := time.Now(), &result.Run{Command: "diff"}
	defer func() { res.Duration = time.Since(start) }()
	ctx, cancel := env.Config.Window.Interruptible(ctx)
	defer cancel()

	var group routine.Group
	var credentialsErr error
	group.Go(func() { _, credentialsErr = env.Account(ctx) })
	stacks, err := app.Select(env, app.ForCloudFormation(app.Deploying(opt.Selection)), opt.Parameters)
	if err != nil {
		cancel()
	}
	group.Wait()
	if err := cmp.Or(err, credentialsErr); err != nil {
		return res, env.EndRun(res, err)
	}

	var results []*result.Stack
	var found atomic.Bool
	slots := make(chan struct{}, cmp.Or(opt.StackConcurrency, 4))
	for _, t := range stacks.Targets() {
		s := &result.Stack{Name: t.Name, Region: t.Region, DisplayName: t.DisplayName, Outcome: result.NoChange}
		if t.InOtherAccount(env.AccountID()) {
			s.Account = t.Account
		}
		results = append(results, s)
		group.Go(func() {
			slots <- struct{}{}
			defer func() { <-slots }()
			exists, err := planStack(ctx, env.In(t.Account), t, opt, s)
			if err != nil {
				env.FailStack(s, err)
			}
			if exists || err != nil {
				found.Store(true)
			}
		})
	}
	group.Wait()
	markEmptySuccessors(ctx, results)
	if err := ctx.Err(); err != nil {
		return res, env.EndRun(res, err)
	}
	for _, s := range results {
		res.Add(s)
	}
	res.NoneDeployed = !found.Load()
	guessed := func(t *app.Target) bool { return t.RegionGuessed(env, opt.Synthesized) }
	if res.NoneDeployed && slices.ContainsFunc(stacks.Targets(), guessed) {
		res.Inconclusive = "no region is set, so " + env.Region() + " was a guess; set the region input or AWS_REGION to the region of the stacks"
	}
	return res, env.EndRun(res, nil)
}

func planStack(ctx context.Context, env *run.Env, t *app.Target, opt Options, s *result.Stack) (exists bool, err error) {
	u := revision.Update{Stack: t.Name, Region: t.Region, Account: cmp.Or(t.Account, env.AccountID()), Head: t.InApp()}
	if err := env.CheckStatus(run.StackStatus{Ref: state.Ref{Stack: t.Name, Region: t.Region}, Account: u.Account}, nil); err != nil {
		return false, err
	}
	hideNoEcho(env, t)
	var deployed *cloudformation.Stack
	err = withAccess(env, t, u.Account, func(c *cloudformation.Client) (err error) {
		deployed, u.Base, err = c.Deployed(ctx, t.Name, u.Head)
		return err
	})
	if err != nil {
		return false, err
	}
	if deployed != nil && u.Base == nil {
		s.Warnings = append(s.Warnings, fmt.Sprintf("the CloudFormation stack is %s, so the plan treats it as new", deployed.Status))
	} else if deployed != nil {
		u.Parameters = changedParameters(t, u.Base.Template, deployed.Parameters, opt.ResetParameters)
		if !deployed.Stable() {
			s.Warnings = append(s.Warnings, fmt.Sprintf("the CloudFormation stack is %s, so its resources may not match the template that was compared", deployed.Status))
		}
	}
	if s.Plan, err = revision.CompareDeployed(u); err != nil {
		return false, err
	}
	s.Changed = s.Plan.Changed()
	noteUnchecked(s, t.Name, u.Base, u.Head)
	noteConsequences(s, u.Base == nil)
	if s.Changed {
		s.Outcome = result.Success
	}
	return deployed != nil, nil
}

// hideNoEcho adds the values of NoEcho parameters to the run's secrets, as evaluating the template
// would. The deployed template can still have such a value as plain text.
func hideNoEcho(env *run.Env, t *app.Target) {
	for _, p := range t.Template.Parameters {
		v, known := t.Parameters[p.Name]
		if !known {
			v, known = value.Text(p.Default)
		}
		if secret := p.NoEcho || t.ReachesNoEcho(p.Name); secret && known {
			env.Config.Secrets.AddNoEcho(v)
		}
	}
}

// changedParameters returns the parameters whose values may differ from the deployed ones. That
// includes every NoEcho parameter that is passed, since CloudFormation returns only a mask.
func changedParameters(t *app.Target, base *template.Template, deployed map[string]string, reset bool) (names []string) {
	for _, p := range t.Template.Parameters {
		old := base.Body.Object("Parameters").Object(p.Name)
		next, known := t.Parameters[p.Name]
		mayUseDefault := reset || !value.Equal(old.Value("Default"), p.Default)
		if !known && mayUseDefault && p.Default != nil {
			next, _ = value.Text(p.Default)
			known = true
		}
		same := !known || cloudformation.Lossy(next) == cloudformation.Lossy(deployed[p.Name])
		if !same || old.String("Type") != p.Type {
			names = append(names, p.Name)
		}
	}
	return names
}
