package drifts

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/org/cdkd-action/engine/drift"
	"github.com/org/cdkd-action/engine/internal/stack/app"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/provider"
)

// DriftOptions configure drift detection.
type DriftOptions struct {
	Recorded app.RecordSelection
	// App, if set, selects the stacks from a CDK app, and Recorded is ignored.
	App *app.Selection
	// WholeEnvironments says that App covers whole environments, whose stacks need not be deployed yet.
	WholeEnvironments bool

	Mode   result.DriftMode
	DryRun bool // report what Mode would do without doing it
	// Resources, if set, limits the run to these resources, each LogicalID or Stack:LogicalID. A
	// revert then also removes their undeclared protections.
	Resources []string
	// DeclaredOnly limits a revert to declared values and restorable settings.
	DeclaredOnly bool
	Ignore       []string // see [drift.ParsePattern]
	// Checks lists the optional checks to run: "policies" and "code". Their drift is never reverted.
	Checks []string
	// Consent, if set, is asked before a drifted stack is accepted or reverted.
	Consent func(*result.DriftedStack) bool

	Concurrency     int                      // resources processed in parallel; 0 means 4, or a rate limit if nothing changes
	ResourceTimeout time.Duration            // 0 means 30 minutes
	TypeTimeouts    map[string]time.Duration // overrides ResourceTimeout by resource type
	Wait            provider.WaitMode        // what a revert waits for
}

func (o DriftOptions) runOptions() run.Options {
	return run.Options{ResourceTimeout: o.ResourceTimeout, TypeTimeouts: o.TypeTimeouts, Concurrency: o.Concurrency, Wait: o.Wait, SkipUnreadRollouts: true}
}

// Drift compares stacks and their nested stacks with AWS, and accepts or reverts the
// differences if requested. A stack that fails does not stop the others.
func Drift(ctx context.Context, env *run.Env, opt DriftOptions) *result.DriftRun {
	start := time.Now()
	res := &result.DriftRun{Mode: opt.Mode, DryRun: opt.DryRun}
	defer func() { res.Duration = time.Since(start) }()
	ctx, cancel := env.Config.Window.Context(ctx)
	defer cancel()
	if err := driftAll(ctx, env, opt, res); err != nil {
		if interrupted(env, err) && !run.Is[*run.InterruptedError](err) {
			err = &run.InterruptedError{}
		}
		res.Outcome, res.Reason = env.Classify(err)
		res.Message, res.Remedy, res.Page = env.Mask(err.Error()), env.RunRemedy(err), env.PageURL(err)
	}
	res.Outcome = cmp.Or(res.Outcome, result.NoChange)
	env.Config.Window.Seal()
	return res
}

func driftAll(ctx context.Context, env *run.Env, opt DriftOptions, res *result.DriftRun) error {
	reads, cancel := env.Config.Window.Interruptible(ctx)
	defer cancel()
	if len(opt.Resources) == 0 {
		opt.Resources = nil
	}
	for _, check := range opt.Checks {
		if auditAdvice[check] == "" {
			return &run.InputError{What: fmt.Sprintf("drift-checks: expected policies or code, got %q", check)}
		}
	}
	var ignore []drift.Pattern
	for _, text := range opt.Ignore {
		pattern, err := drift.ParsePattern(text)
		if err != nil {
			return &run.InputError{What: "drift-ignore: " + err.Error()}
		}
		ignore = append(ignore, pattern)
	}
	accounts, listErr := selectStacks(reads, env, opt)
	if listErr == nil && !hasStacks(accounts) {
		env.Observe(run.Event{Kind: run.Warning, Text: "no stacks found in state; check that state-bucket and state-prefix match those used to deploy"})
	}
	for i, pattern := range ignore {
		if err := checkPattern(reads, env, accounts, pattern, opt.Ignore[i]); err != nil {
			return err
		}
	}
	if opt.Resources != nil {
		if listErr != nil {
			return listErr // a logical ID could be ambiguous
		}
		if err := selectResources(reads, accounts, opt.Resources); err != nil {
			return err
		}
	}
	opt.ResourceTimeout = cmp.Or(opt.ResourceTimeout, 30*time.Minute)
	var all []func() *comparison
	for _, a := range accounts {
		in := inspector{ignore: ignore, checks: opt.Checks, stacks: surveyOnce(a.store)}
		for _, ref := range a.refs {
			all = append(all, func() *comparison {
				c := newComparison(a.env, a.store, withRegion(a.env, ref), opt)
				c.inspector, c.only = in, a.only[ref]
				return c
			})
		}
	}
	return cmp.Or(compareAll(ctx, reads, env, opt, all, res), listErr)
}
