package converge

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/org/cdkd-action/engine/internal/model/restype"
	"github.com/org/cdkd-action/engine/internal/model/staterow"
	"github.com/org/cdkd-action/engine/internal/operation/step"
	"github.com/org/cdkd-action/engine/internal/stack/inventory"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/graph"
	"github.com/org/cdkd-action/internal/iosync"
	"github.com/org/cdkd-action/internal/routine"
	"github.com/org/cdkd-action/internal/stackname"
)

// A Removal is a resource to remove because the [Goal] does not contain it. Several removals can
// have the same logical ID if earlier replacements left old resources behind.
type Removal struct {
	inventory.Instance
	Policy Policy

	// nested is set in place of Policy for a nested stack that stays, but has resources to remove.
	nested *deferredCleanup
	// withNetwork is [step.Delete.WithNetwork].
	withNetwork bool
}

// A Batch is a set of removals that run together, in dependency order.
type Batch struct {
	Removals []Removal
	// Finish receives the results, in the order of Removals. An error ends the run.
	Finish func([]Result) error
}

// A Result is how a removal ended.
type Result struct {
	Removal Removal
	graph.Outcome
}

// A Policy decides how a resource is removed from the stack. It checks who owns the resource,
// chooses between deleting and retaining it, and reports the outcome.
type Policy interface {
	// Decide chooses what happens to a resource. It is called once the resource's dependents are
	// removed. A Disposal other than Delete is carried out even if Decide also returns an error.
	Decide(context.Context, inventory.Instance) (Decision, error)
	// Deleted receives the outcome of the delete, if Decide chose one, and returns the error of the
	// removal.
	Deleted(inventory.Instance, step.Outcome) error
	// Ended is called when a removal of a batch ends. If it returns an error, the resource's
	// dependencies are not removed.
	Ended(inventory.Instance, error) error
}

// A Disposal is what happens to a resource that the stack no longer needs.
type Disposal int

// The values of Disposal. Only Delete changes the resource in AWS.
const (
	Skip   Disposal = iota // no action
	Delete                 // the resource is deleted
	Forget                 // the resource is removed from state, because it has another owner
	Retain                 // the resource is removed from state and reported as retained
	Spare                  // like Retain, but the entry stays until a destroy deletes the state file
	Orphan                 // like Retain, but listed in state so that a later deploy can adopt it again
)

// A Decision is the choice of a [Policy] for one resource. The zero value leaves the resource
// alone.
type Decision struct {
	Disposal Disposal
	Row      *state.Resource   // if set, used in place of the resource's state entry
	Cause    step.Cause        // used only with Delete
	Verdict  inventory.Verdict // used only with Delete
	Reason   string            // why it is retained; "" if its deletion policy is the reason
}

// RemoveAll removes each resource after the resources that depend on it.
func (l *Loop) RemoveAll(ctx context.Context, removals []Removal) []Result {
	if len(removals) == 0 {
		return nil
	}
	instances := make([]inventory.Instance, len(removals))
	// Delete only one resource per logical ID at a time, because the pending file holds one delete
	// per logical ID.
	exclusive := map[string]*iosync.Mutex{}
	for i, r := range removals {
		instances[i], exclusive[r.LogicalID] = r.Instance, new(iosync.Mutex)
	}
	keys, after := inventory.DeletionOrder(instances)
	l.holdNetwork(instances, keys, after)
	tasks := make([]graph.Task, len(removals))
	for i, r := range removals {
		typ := r.Row.ResourceType
		r.withNetwork = l.deletesNetworkOf(r.Row, instances)
		tasks[i] = l.task(keys[i], typ, restype.Duration(typ), func(ctx context.Context) error {
			if r.nested != nil {
				return r.nested.resume(ctx)
			}
			// Nested stacks skip the mutex: a task blocked on it would count against the
			// concurrency limit and could starve the nested stack's own resources.
			if typ != stackname.NestedType {
				exclusive[r.LogicalID].Lock()
				defer exclusive[r.LogicalID].Unlock()
			}
			err := routine.Try(func() error { return l.Remove(ctx, r) })
			return r.Policy.Ended(r.Instance, err)
		})
	}
	opt := l.stack.Run.Pace(l.stack.Stop())
	opt.KeepGoing = true
	waits := l.holdOrigins(instances, tasks, after)
	outcomes := graph.Run(ctx, append(tasks, waits...), after, opt)
	results := make([]Result, len(removals))
	for i, r := range removals {
		results[i] = Result{r, outcomes[keys[i]]}
	}
	return results
}

// Remove asks r.Policy what to do with one resource, and does it.
func (l *Loop) Remove(ctx context.Context, r Removal) error {
	decision, err := r.Policy.Decide(ctx, r.Instance)
	id, row := r.LogicalID, cmp.Or(decision.Row, r.Row)
	retain := step.Retain{LogicalID: id, Row: row, Reason: decision.Reason}
	switch decision.Disposal {
	case Delete:
		if err != nil {
			return err
		}
		s := step.Delete{Cause: decision.Cause, Instance: step.Current, LogicalID: id, Row: row, Verdict: decision.Verdict, WithNetwork: r.withNetwork}
		if r.Role == inventory.Deposed {
			s.Instance = step.Deposed
		}
		return r.Policy.Deleted(r.Instance, l.repairer.Apply(ctx, s))
	case Retain:
		l.repairer.Apply(ctx, retain)
		fallthrough
	case Forget:
		l.stack.Commit(inventory.Removed{LogicalID: id, PhysicalID: row.PhysicalID})
	case Spare:
		l.repairer.Apply(ctx, retain)
		l.stack.Commit(inventory.Spared{LogicalID: id})
	case Orphan:
		l.repairer.Apply(ctx, retain)
		l.orphan(ctx, id, row)
	}
	return err
}

// orphan records in state that a rollback retained a resource. State holds one such orphan per
// logical ID, so an earlier one moves to the list of retained resources.
func (l *Loop) orphan(ctx context.Context, logicalID string, row *state.Resource) {
	earlier := l.inv.DisplacedOrphan(logicalID, row)
	l.stack.Commit(inventory.Orphaned{LogicalID: logicalID, Row: row, At: time.Now()})
	if earlier == nil {
		return
	}
	kept := staterow.Retained(earlier.LogicalID, earlier.State)
	kept.KeptAt = earlier.OrphanedAt
	l.report.Warn("%s (%s, %s), left by an earlier rollback, is now listed as retained; delete it or import it", kept.LogicalID, kept.ResourceType, kept.PhysicalID)
	l.stack.Retained.Add(ctx, kept)
}

func removalsOf(instances []inventory.Instance, policy Policy) (removals []Removal) {
	for _, in := range instances {
		removals = append(removals, Removal{Instance: in, Policy: policy})
	}
	return removals
}

// reportUndeleted reports the removals that did not succeed and are not reported yet.
func (l *Loop) reportUndeleted(results ...Result) {
	waiting := onlyLingering(results)
	for _, r := range results {
		nested, deposed := r.Removal.nested, r.Removal.Role == inventory.Deposed
		reason := "removed from the template but not deleted"
		if nested != nil {
			reason = "resources removed from its template were not deleted"
		} else if deposed {
			reason = "the replaced resource was not deleted"
		}
		switch {
		case r.Status == graph.Succeeded, errors.Is(r.Err, run.ErrKept):
			continue
		case errors.Is(r.Err, step.ErrLingering):
			l.notice(r.Removal.Instance, "a later deploy will delete it: "+r.Err.Error())
			continue
		case r.Status == graph.Skipped && waiting && nested == nil:
			l.notice(r.Removal.Instance, "a later deploy will delete it, after its dependents")
			continue
		case r.Status == graph.Skipped:
			reason += ": a dependent resource still exists"
		case r.Status == graph.NotStarted, errors.Is(r.Err, run.ErrAbandoned):
			if !deposed && (nested == nil || !nested.cleanup.hasDeposed()) {
				// No separate report is needed, because the resource is still in state and the run
				// reports that it ended early.
				continue
			}
			reason += ": the run ended early"
		default:
			l.stack.Run.Env.Explain(r.Err)
			reason += ": " + r.Err.Error()
		}
		remedy := run.RetryDeleteRemedy
		if first := cmp.Or(run.Remedy(r.Err), l.report.DenialRemedy(r.Err)); first != "" {
			remedy = first + "; " + remedy
		}
		l.unaddressed(r.Removal.Instance, reason, remedy)
	}
}

// onlyLingering reports whether some deletes failed, and all of those failed only because AWS has
// not released the resource yet (see [step.ErrLingering]).
func onlyLingering(results []Result) bool {
	failed := slices.DeleteFunc(slices.Clone(results), func(r Result) bool { return r.Status == graph.Succeeded || r.Status == graph.Skipped })
	return len(failed) > 0 && !slices.ContainsFunc(failed, func(r Result) bool { return !errors.Is(r.Err, step.ErrLingering) })
}
