package transfer

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/org/cdkd-action/engine/assembly"
	"github.com/org/cdkd-action/engine/internal/operation/repair"
	"github.com/org/cdkd-action/engine/internal/operation/settle"
	"github.com/org/cdkd-action/engine/internal/operation/step"
	"github.com/org/cdkd-action/engine/internal/planning/planner"
	"github.com/org/cdkd-action/engine/internal/stack/app"
	"github.com/org/cdkd-action/engine/internal/stack/checkpoint"
	"github.com/org/cdkd-action/engine/internal/stack/cloud"
	"github.com/org/cdkd-action/engine/internal/stack/ownership"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/cfn/template"
	"github.com/org/cdkd-action/internal/graph"
	"github.com/org/cdkd-action/internal/guide"
	"github.com/org/cdkd-action/internal/provider"
)

// selectStacks returns the selected stacks, without adding their dependencies. It expands their
// macros and fetches the resource schemas that are not embedded. If s.One is set, exactly one stack
// must match.
func selectStacks(ctx context.Context, env *run.Env, s app.Selection, parameters map[string]string, noMacros bool) (*app.Stacks, error) {
	s.Exclusively = true
	stacks, err := app.Open(ctx, env, app.Deploying(s), parameters)
	if err != nil {
		return nil, err
	}
	if n := len(stacks.Targets()); s.One && n != 1 {
		return nil, &run.InputError{What: fmt.Sprintf("%d stacks are selected, but this command accepts only one with these options", n), Next: "specify one stack", Page: guide.StackSelection}
	}
	if err := stacks.ExpandMacros(ctx, noMacros); err != nil {
		return stacks, err
	}
	for _, account := range stacks.Accounts() {
		account.ReadRegistry(ctx, provider.RouterOptions{})
	}
	return stacks, nil
}

// newRun returns the run of one stack, with a view of its own for [run.InOrder].
func newRun(account *app.AccountStacks, opt run.Options) *run.Run {
	opt.Described = account.Described()
	return run.New(account.Env.View(), account.Store, "", opt)
}

// sharedReads returns the limits on reads of resources for stacks that are rehearsed together, or nil if
// the limit of each stack is enough.
func sharedReads(stacks *app.Stacks, stacksAtOnce int) *graph.Share {
	if min(len(stacks.Targets()), stacksAtOnce) == 1 {
		return nil
	}
	return run.NewShare(0)
}

// producersFirst sorts the stacks so that each follows those that it depends on.
func producersFirst(stacks *app.Stacks) []*app.Target {
	// Prerequisites are transitive, so a stack has more prerequisites than any stack that it
	// depends on.
	count := func(t *app.Target) int { return len(stacks.AccountOf(t).Prerequisites(t)) }
	return slices.SortedStableFunc(slices.Values(stacks.Targets()), func(a, b *app.Target) int { return count(a) - count(b) })
}

// components bundles the objects that read and change one stack's state and resources.
type components struct {
	stack    *checkpoint.Stack
	client   *cloud.Client
	prover   *ownership.Prover
	executor *step.Executor
	settler  *settle.Settler
}

func newComponents(r *run.Run, t *app.Target, parent components) components {
	stack := checkpoint.New(r, t, parent.stack)
	client := cloud.New(stack)
	prover := ownership.New(client, nil, parent.prover)
	executor := step.New(prover, nil)
	return components{stack, client, prover, executor, settle.New(repair.New(executor, nil))}
}

// childTarget returns a nested stack with the parameters that its resource passes to it. Parameters
// that cannot be resolved yet are listed in the result's Unknown field.
func (c components) childTarget(logicalID string, n *assembly.Nested, resolved template.Resolved) (*app.Target, error) {
	properties := resolved.Clear.(*value.Object)
	var unknown []string
	if passed := resolved.Stored.(*value.Object).Object("Parameters"); passed != nil && !properties.Has("Parameters") {
		unknown = slices.DeleteFunc(slices.Clone(passed.Keys()), func(name string) bool { return !plan.Intrinsic(passed.Value(name)) })
		properties = value.NewObject("Parameters", provider.Without(passed, unknown))
	}
	parameters, hidden, err := planner.ChildParameters(c.client.InheritsNoEcho, logicalID, planner.PassReferences(properties, resolved.Stored), resolved.Masked)
	if err != nil {
		return nil, err
	}
	t := c.stack.Target.Child(logicalID, n, parameters, hidden)
	t.Unknown = unknown
	return t, nil
}

// noteLock tells the user during a dry run if another run holds the stack's lock.
func (c components) noteLock(ctx context.Context) {
	if lock, err := c.stack.Objects.Peek(ctx); err == nil && lock != nil && !lock.Expired(time.Now()) {
		c.stack.Report.Notice("%v", c.stack.Objects.Held(*lock))
	}
}
