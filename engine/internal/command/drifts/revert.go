package drifts

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/drift"
	"github.com/org/cdkd-action/engine/internal/model/staterow"
	"github.com/org/cdkd-action/engine/internal/operation/settle"
	"github.com/org/cdkd-action/engine/internal/operation/step"
	"github.com/org/cdkd-action/engine/internal/stack/inventory"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/cfn/schema"
	"github.com/org/cdkd-action/internal/dynamicref"
	"github.com/org/cdkd-action/internal/graph"
	"github.com/org/cdkd-action/internal/routine"
)

// revert updates the drifted resources to match state. It writes no rollback journal, because a
// rollback would bring the drift back. The next run determines the outcome of any update that was
// left pending.
func (c *comparison) revert(ctx, reads context.Context) error {
	stack := c.recorded.Stack
	defer func() {
		stack.Release()
		ended := stack.Report.ResultSoFar()
		c.result.Pending, c.result.LockReleased = ended.Pending, ended.LockReleased
	}()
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
	if err := c.compare(reads, before.Record, stack.Pending.OpenIDs()); err != nil {
		return err
	}
	confirmed := c.confirmed()
	if confirmed == nil {
		return nil
	}
	if err := stack.Run.Store.CheckResponseKey(reads, staterow.Encrypted(before.Record)); err != nil {
		return err
	}
	stack.State.Open(ctx, before.ETag, before.Record)
	var tasks []graph.Task
	for _, r := range confirmed {
		r.result.Left = "not started"
		tasks = append(tasks, graph.Task{ID: r.result.LogicalID, API: stack.Run.API(stack.Target.Region, r.result.Type), Run: func(ctx context.Context) error {
			if err := c.revertResource(ctx, r, stack.Inventory.Row(r.result.LogicalID)); err != nil {
				r.result.Left = c.env.Mask(err.Error())
				return err
			}
			r.settle()
			return nil
		}})
	}
	stop, done := stack.Stopping(false)
	pace := stack.Run.Pace(stop)
	pace.KeepGoing = true
	outcomes := graph.Run(ctx, tasks, nil, pace)
	done()
	return c.saveRevert(confirmed, outcomes)
}

// saveRevert writes state and the pending operations.
func (c *comparison) saveRevert(confirmed []resolution, outcomes map[string]graph.Outcome) error {
	for _, o := range outcomes {
		c.env.Explain(o.Err)
	}
	stack, interrupted := c.recorded.Stack, c.env.Config.Window.Interrupted()
	var wg routine.Group
	if stack.Inventory.Touched() {
		stack.Commit(inventory.SkippedOutputsDropped{})
		wg.Go(func() { c.logRevert(confirmed, outcomes) })
	}
	wg.Go(stack.Pending.Seal)
	err := stack.State.FlushOrWarn()
	wg.Wait()
	if err == nil && interrupted {
		return &run.InterruptedError{Done: c.result.Settled(), Planned: len(outcomes)}
	}
	return err
}

// logRevert adds the revert to the stack's history.
func (c *comparison) logRevert(confirmed []resolution, outcomes map[string]graph.Outcome) {
	updated := map[string][]string{}
	for _, r := range confirmed {
		if outcomes[r.result.LogicalID].Status == graph.Succeeded {
			updated[r.result.LogicalID] = r.properties()
		}
	}
	outcome := run.RunFailed
	switch {
	case len(updated) == len(confirmed):
		outcome = run.RunSucceeded
	case c.env.Config.Window.Interrupted():
		outcome = run.RunCancelled
	}
	c.recorded.Stack.LogUpdates(run.SortedKeys(outcomes), updated, outcome)
}

// revertResource updates a resource and reads it back, because an update that AWS
// accepts does not always change every property.
func (c *comparison) revertResource(ctx context.Context, r resolution, row *state.Resource) error {
	id := r.result.LogicalID
	s, err := c.revertStep(ctx, r, row)
	if err != nil {
		return err
	}
	if out := c.recorded.Executor.Apply(ctx, s); out.Err != nil {
		return out.Err
	}
	after, err := c.inspectSettled(ctx, r, row)
	if err != nil {
		return fmt.Errorf("updated, but verification failed: %w", err)
	}
	// A value that was left can have a shorter path once its neighbors are reverted.
	left := slices.DeleteFunc(slices.Clone(r.Differences), among(r.selected))
	remaining := slices.DeleteFunc(slices.Clone(after.Differences), func(d drift.Difference) bool {
		return slices.ContainsFunc(left, func(l drift.Difference) bool { return isAtOrBelow(l.Path.Dotted(), d.Path.Dotted()) })
	})
	if drifted := (drift.Comparison{Differences: remaining}).Properties(); len(drifted) > 0 {
		return errors.New("updated, but still drifted: " + strings.Join(drifted, ", ") + "; fix these properties manually or accept the drift")
	}
	// An earlier attempt to save a drift baseline failed, for example because the resource lacked
	// declared properties (see MissingProperties). It now matches state, so save the baseline.
	if baselinePostponed(row) && r.left == "" {
		own := WithoutAttached(c.recorded.Stack.Inventory.Rows(), row, after.check.Accept(everything))
		baseline := c.recorded.Client.Storable(own, row.Properties)
		c.recorded.Stack.Commit(inventory.Amended{LogicalID: id, Edit: func(row *state.Resource) { row.Observed = baseline }})
	}
	return nil
}

func (c *comparison) revertStep(ctx context.Context, r resolution, row *state.Resource) (step.Step, error) {
	client, id := c.recorded.Client, r.result.LogicalID
	decision, err := client.Router().Recorded(id, row.ResourceType, row.ProvisionedBy)
	if err != nil {
		return nil, err
	}
	from, to := r.check.Revert(among(r.selected))
	if addsSecretReferences(to, row.Properties) {
		return nil, errors.New("its baseline or its values in AWS contain secret references that were not deployed and will not be resolved; revert it manually")
	}
	resolved, err := client.ResolveForSend(ctx, to)
	if err != nil {
		return nil, fmt.Errorf("resolve references in stored properties: %w", err)
	}
	req := client.RowRequest(id, row)
	req.Properties, req.RevertsDrift = resolved.Clear.(*value.Object), true
	req.Previous = req.Properties.Clone()
	for _, name := range r.properties() {
		staterow.SetOrDelete(req.Previous, name, from.Value(name))
	}
	if staterow.MaskedLeaves(req.Properties, nil) != nil {
		return nil, errors.New("its baseline contains a secret that is not stored and cannot be resent; revert it manually")
	}
	c.recorded.Prover.Names.Set(req)
	drifted := row.Clone()
	drifted.Observed = client.Storable(r.check.Accept(among(r.selected)), row.Properties)
	drifted.Properties = r.host.withoutScaled(drift.Apply(row.Properties, drifted.Observed, drift.Comparison{Differences: r.selected}, nil))
	return step.RevertDrift{Request: req, Decision: decision, Row: row, Drifted: drifted}, nil
}

// addsSecretReferences reports whether a property has a secret reference more often than declared.
func addsSecretReferences(properties, declared *value.Object) bool {
	return slices.ContainsFunc(properties.Keys(), func(name string) bool {
		sent, own := value.JSON(properties.Value(name)), value.JSON(declared.Value(name))
		return slices.ContainsFunc(staterow.SecretReferences(sent), func(r dynamicref.Reference) bool {
			return strings.Count(sent, r.Text) > strings.Count(own, r.Text)
		})
	})
}

// revertRefusal returns why the drift of a resource cannot be reverted, or "".
func revertRefusal(r resolution) string {
	if staterow.HasMasks(r.check.Row) {
		return "its NoEcho value is not stored and cannot be resent: revert it manually, or accept the drift and deploy with the parameter's value"
	}
	if typ, ok := schema.Lookup(r.result.Type); ok {
		for _, name := range r.properties() {
			if typ.Replaces(name) == schema.Replaces {
				return name + " cannot be updated in place: replace the resource with a deploy, or accept the drift"
			}
		}
	}
	return ""
}
