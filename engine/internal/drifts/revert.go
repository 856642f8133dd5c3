package drifts

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/drift"
	"github.com/org/cdkd-action/engine/graph"
	"github.com/org/cdkd-action/engine/internal/inventory"
	"github.com/org/cdkd-action/engine/internal/run"
	"github.com/org/cdkd-action/engine/internal/settle"
	"github.com/org/cdkd-action/engine/internal/staterow"
	"github.com/org/cdkd-action/engine/internal/step"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/engine/routine"
	"github.com/org/cdkd-action/engine/schema"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/dynamicref"
)

// revert updates the drifted resources to match state. If it does not complete, it writes the
// rollback journal so that the user can roll back. The next run determines the outcome of any
// update that was left pending.
func (c *comparison) revert(ctx, reads context.Context) error {
	stack := c.recorded.Stack
	defer stack.Release()
	before, err := stack.Acquire(reads, state.LockOptions{Operation: "drift-revert", FailFast: true})
	if err != nil {
		return err
	}
	if before, err = stack.Confirm(reads, before); err != nil {
		return err
	}
	if before, err = c.recorded.Settler.Settle(reads, before, settle.Inspect); err != nil {
		return err
	}
	if err := c.compare(reads, before.Record, stack.Pending.OpenIDs()); err != nil || !c.confirm() {
		return err
	}
	stack.State.Open(ctx, before.ETag, before.Record)
	var tasks []graph.Task
	for _, r := range c.resolvable(before.Record) {
		r.Left = "not started"
		tasks = append(tasks, graph.Task{ID: r.LogicalID, API: stack.Run.API(stack.Target.Region, r.Type), Run: func(ctx context.Context) error {
			if err := c.revertResource(ctx, r, stack.Inventory.Row(r.LogicalID)); err != nil {
				r.Left = c.env.Mask(err.Error())
				return err
			}
			r.Settled, r.Left = true, ""
			return nil
		}})
	}
	stop, done := stack.Stopping(false)
	pace := stack.Run.Pace(stop)
	pace.KeepGoing = true
	outcomes := graph.Run(ctx, tasks, nil, pace)
	done()
	return c.saveRevert(outcomes)
}

// saveRevert writes state, the pending operations and, after an incomplete revert, the rollback
// journal.
func (c *comparison) saveRevert(outcomes map[string]graph.Outcome) error {
	complete := true
	for _, o := range outcomes {
		c.env.Explain(o.Err)
		complete = complete && o.Status == graph.Succeeded
	}
	stack, reason := c.recorded.Stack, state.NoRollback
	if c.env.Config.Window.Interrupted() {
		reason = state.Interrupted
	}
	var wg routine.Group
	if stack.Inventory.Touched() {
		stack.Commit(inventory.SkippedOutputsDropped{})
		wg.Go(func() { stack.LogCommand(run.SortedKeys(outcomes)...) })
		if !complete {
			wg.Go(func() { stack.Journal.Append(reason) })
		}
	}
	wg.Go(stack.Pending.Seal)
	err := stack.State.FlushOrWarn()
	wg.Wait()
	if err == nil && reason == state.Interrupted {
		return run.ErrInterrupted
	}
	return err
}

// revertResource updates a resource and reads it back, because an update that AWS
// accepts does not always change every property.
func (c *comparison) revertResource(ctx context.Context, r *result.DriftedResource, row *state.Resource) error {
	s, err := c.revertStep(ctx, r, row)
	if err != nil {
		return err
	}
	if out := c.recorded.Executor.Apply(ctx, s); out.Err != nil {
		return out.Err
	}
	actual, err := readOwn(ctx, c.recorded.Client, r.LogicalID, row)
	if err != nil {
		return fmt.Errorf("updated, but verification failed: %w", err)
	}
	if drifted := differences(c.recorded.Client.Router(), row, actual).Properties(); len(drifted) > 0 {
		return errors.New("updated, but still drifted: " + strings.Join(drifted, ", ") + "; fix these properties manually or accept the drift")
	}
	// An earlier attempt to save a drift baseline failed, for example because the resource lacked
	// declared properties (see MissingProperties). It now matches state, so save the baseline.
	if baselinePostponed(row) {
		baseline := c.recorded.Client.Storable(actual, row.Properties)
		c.recorded.Stack.Commit(inventory.Amended{LogicalID: r.LogicalID, Edit: func(row *state.Resource) { row.Observed = baseline }})
	}
	return nil
}

func (c *comparison) revertStep(ctx context.Context, r *result.DriftedResource, row *state.Resource) (step.Step, error) {
	client, actual := c.recorded.Client, c.actual[r.LogicalID]
	decision, err := client.Router().Recorded(r.LogicalID, row.ResourceType, row.ProvisionedBy)
	if err != nil {
		return nil, err
	}
	accepted := drift.Accepted(row, r.Properties())
	references := func(o *value.Object) []dynamicref.Reference { return staterow.SecretReferences(value.JSON(o)) }
	same := func(a, b dynamicref.Reference) bool { return a.Text == b.Text }
	if !slices.EqualFunc(references(accepted), references(row.Properties), same) {
		return nil, errors.New("its baseline contains secret references that were not deployed and will not be resolved; revert it manually")
	}
	resolved, err := client.ResolveForSend(ctx, accepted)
	if err != nil {
		return nil, fmt.Errorf("resolve references in stored properties: %w", err)
	}
	req := client.RowRequest(r.LogicalID, row)
	req.Previous, req.Properties = drift.Revert(resolved.Clear.(*value.Object), drift.Baseline(row), actual, r.Comparison)
	if staterow.MaskedLeaves(req.Properties, nil) != nil {
		return nil, errors.New("its baseline contains a secret that is not stored and cannot be resent; revert it manually")
	}
	c.recorded.Prover.Names.Set(req)
	drifted := row.Clone()
	drifted.Observed = client.Storable(actual, row.Properties)
	drifted.Properties = drift.Apply(row.Properties, drifted.Observed, r.Comparison, nil)
	return step.RevertDrift{Request: req, Decision: decision, Row: row, Drifted: drifted}, nil
}

// revertRefusal returns why the drift of a resource cannot be reverted, or "".
func revertRefusal(r *result.DriftedResource, row *state.Resource, orphanCommand string) string {
	switch {
	case r.Drift == result.DriftDeleted:
		return "the resource was deleted and cannot be reverted: remove it from state (" + orphanCommand + "), then deploy"
	case staterow.HasMasks(row):
		return "its NoEcho value is not stored and cannot be resent: revert it manually, or accept the drift and deploy with the parameter's value"
	}
	if typ, ok := schema.Lookup(r.Type); ok {
		for _, name := range r.Properties() {
			if typ.Replaces(name) == schema.Replaces {
				return name + " cannot be updated in place: replace the resource with a deploy, or accept the drift"
			}
		}
	}
	return ""
}
