package converge

import (
	"context"
	"errors"
	"iter"
	"slices"

	"github.com/org/cdkd-action/engine/internal/operation/step"
	"github.com/org/cdkd-action/engine/internal/stack/inventory"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/internal/graph"
)

// empty is the [Goal] of a destroy. The resources in state are deleted first, because they may
// still use replaced resources that await deletion. The replaced resources follow, together with
// their own dependencies.
type empty struct {
	loop    *Loop
	plan    *plan.Plan
	blocked bool // a delete was skipped, or a replaced resource still exists
}

func (*empty) FailFast() bool { return false }

// Apply clears the stack's outputs in memory; the save after the first delete stores that change.
// The list of imported values is kept until the state file is deleted, because the remaining
// resources may use them.
func (g *empty) Apply(context.Context) error {
	g.loop.inv.Apply(inventory.TeardownStarted{})
	return nil
}

func (g *empty) Unwanted(ctx context.Context) iter.Seq2[Batch, error] {
	l := g.loop
	return func(yield func(Batch, error) bool) {
		// Collect the replaced resources before anything is deleted, because the policy that
		// decides whether to keep one may come from its replacement's state entry.
		deposed, err := l.takeDeposed(ctx)
		if err != nil {
			yield(Batch{}, err)
			return
		}
		first, last := g.partition(deposed)
		if !yield(Batch{Removals: first, Finish: g.finishBatch}, nil) || g.blocked {
			for _, in := range deposed {
				l.unaddressed(in, "the replaced resource was not deleted: resources that may use it still exist", run.RetryDeleteRemedy)
			}
			return
		}
		last = append(removalsOf(l.removableDeposed(ctx, deposed), deposedPolicy{l, step.Destroy}), last...)
		yield(Batch{Removals: last, Finish: g.finishBatch}, nil)
	}
}

func (g *empty) Finish(context.Context) error { return g.loop.stack.Ousted() }

// partition splits the resources in state into those that a replaced resource in deposed depends on
// or drains through (used) and the rest (unused).
func (g *empty) partition(deposed []inventory.Instance) (unused, used []Removal) {
	l := g.loop
	var ids, dependencies []string
	for _, c := range g.plan.Changes {
		ids = append(ids, c.LogicalID)
	}
	for _, in := range deposed {
		dependencies = run.AppendUnique(dependencies, in.Row.Dependencies...)
		for id, row := range l.inv.All() {
			if inventory.DrainsThrough(in.Row, row) {
				dependencies = run.AppendUnique(dependencies, id)
			}
		}
	}
	dependencies = l.inv.WithDependencies(dependencies)
	// The ignored result lists the resources to keep because a remaining logical ID manages them
	// too. It is empty in a destroy, because no logical ID remains.
	current, _ := l.inv.Removable(l.cloud.Router(), inventory.CurrentsOf(ids, l.inv.Rows()))
	for _, r := range removalsOf(current, currentPolicy{l, step.Destroy}) {
		if slices.Contains(dependencies, r.LogicalID) {
			used = append(used, r)
		} else {
			unused = append(unused, r)
		}
	}
	return unused, used
}

// finishBatch returns the batch's error. A skipped delete is not an error, and neither are
// the deletes that it blocks, unless another delete failed.
func (g *empty) finishBatch(results []Result) error {
	l := g.loop
	outcomes, instances := map[string]graph.Outcome{}, map[string]inventory.Instance{}
	var deposedRemains, failed bool
	for _, r := range results {
		switch id := r.Removal.LogicalID; {
		case r.Status == graph.Succeeded:
		case r.Removal.Role == inventory.Deposed:
			l.reportUndeleted(r)
			g.blocked, deposedRemains = true, true
		case errors.Is(r.Err, run.ErrKept):
			g.blocked = true
		default:
			outcomes[id], instances[id] = r.Outcome, r.Removal.Instance
			failed = failed || r.Status == graph.Failed
		}
	}
	l.prover.Claims.CompleteTransfers()
	if stopped := l.stack.StopCause(); deposedRemains && stopped != nil {
		return stopped
	}
	for _, id := range run.SortedKeys(outcomes) {
		if g.blocked && !failed && outcomes[id].Status == graph.Skipped {
			l.unaddressed(instances[id], "not deleted: a dependent resource still exists", afterDependents)
			delete(outcomes, id)
		}
	}
	return l.errorOf(outcomes)
}
