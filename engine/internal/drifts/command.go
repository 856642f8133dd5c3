package drifts

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/org/cdkd-action/engine/internal/app"
	"github.com/org/cdkd-action/engine/internal/run"
	"github.com/org/cdkd-action/engine/result"
)

// DriftOptions configure drift detection.
type DriftOptions struct {
	Recorded app.RecordSelection
	// App, if set, selects the stacks from a CDK app, and Recorded is ignored.
	App *app.Selection

	Mode   result.DriftMode
	DryRun bool // report what Mode would do without doing it
	// Consent, if set, is asked before a drifted stack is accepted or reverted.
	Consent func(*result.DriftedStack) bool

	Concurrency     int                      // resources processed in parallel; 0 means 4
	ResourceTimeout time.Duration            // 0 means 30 minutes
	TypeTimeouts    map[string]time.Duration // overrides ResourceTimeout by resource type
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
		if interrupted(env, err) {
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
	accounts, listErr := selectStacks(reads, env, opt)
	if listErr == nil && !slices.ContainsFunc(accounts, func(a accountStacks) bool { return len(a.refs) > 0 }) {
		env.Observe(run.Event{Kind: run.Warning, Text: "no stacks found in state; check that state-bucket and state-prefix match those used to deploy"})
	}
	opt.Concurrency = cmp.Or(opt.Concurrency, 4)
	opt.ResourceTimeout = cmp.Or(opt.ResourceTimeout, 30*time.Minute)
	for _, a := range accounts {
		for _, ref := range a.refs {
			if env.Config.Window.Interrupted() {
				return run.ErrInterrupted
			}
			c := newComparison(a.env, a.store, withRegion(a.env, ref), opt)
			err := c.run(ctx, reads)
			res.Add(c.finish(err))
			if interrupted(env, err) {
				return run.ErrInterrupted
			}
		}
	}
	return listErr
}
