package converge

import (
	"context"
	"errors"
	"fmt"

	"github.com/org/cdkd-action/engine/internal/operation/step"
	"github.com/org/cdkd-action/engine/internal/stack/inventory"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/cfn/template"
	"github.com/org/cdkd-action/internal/graph"
	"github.com/org/cdkd-action/internal/provider"
)

// stabilize waits for a resource that was not yet stable when an earlier run ended. It runs before
// the resource or its dependents are changed. A resource that has since failed or disappeared is
// recreated from the template. If resolved is zero, the properties are resolved when needed.
func (g *Template) stabilize(ctx context.Context, c *plan.Change, resolved template.Resolved) (recreated bool, err error) {
	op, row := g.inv.Stabilizing(c.LogicalID), g.inv.Row(c.LogicalID)
	if op == nil || row == nil || row.PhysicalID != op.PhysicalID {
		return false, nil
	}
	g.inv.Apply(inventory.Concluded{LogicalID: c.LogicalID, ChangeType: op.ChangeType, IfAbsent: true})
	err = g.loop.repairer.Apply(ctx, step.Await{Pending: op, Row: row}).Err
	switch failure, failed := errors.AsType[*provider.SettleError](err); {
	case err == nil:
		return false, nil
	case errors.Is(err, provider.ErrNotFound):
		g.loop.stack.Commit(inventory.Removed{LogicalID: c.LogicalID, PhysicalID: row.PhysicalID}, inventory.Completed{Op: &state.Operation{
			LogicalID: c.LogicalID, ResourceType: row.ResourceType, ChangeType: state.OpDelete,
			PhysicalID: row.PhysicalID, Previous: row, ProvisionedBy: row.ProvisionedBy,
		}})
		return true, g.recreateFailed(ctx, c, resolved, row)
	case failed && failure.After == 0 && op.ChangeType == state.OpCreate:
		if err = g.deleteFailed(ctx, c, row, err); err == nil {
			return true, g.recreateFailed(ctx, c, resolved, row)
		}
	case run.Cancelled(err):
		g.loop.stack.Pending.Report(*op) // tell the user that the next run resumes the wait
	}
	return false, g.report.Fail(c, row.PhysicalID, err)
}

// deleteFailed deletes a resource that failed to stabilize, as CloudFormation does after a
// failed create.
func (g *Template) deleteFailed(ctx context.Context, c *plan.Change, row *state.Resource, failure error) error {
	l := g.loop
	refuse := func(because string) error {
		return &step.RemakeError{LogicalID: c.LogicalID, Type: c.Type, PhysicalID: row.PhysicalID, Because: because, Err: failure}
	}
	verdict := step.Decide(l.stack, inventory.CurrentOf(c.LogicalID, row), inventory.OnFailure)
	switch verdict.Action() {
	case inventory.Retain:
		return refuse("its DeletionPolicy retains it")
	case inventory.Refuse:
		return refuse("its data would be lost (to allow this, " + l.stack.Target.ConsentAdvice(c.LogicalID) + ")")
	}
	if err := l.stack.Registry.CheckOrClaim(ctx); err != nil {
		return err
	}
	l.notice(inventory.CurrentOf(c.LogicalID, row), fmt.Sprintf("recreating: an earlier run created it, and it has since failed (%v)", failure))
	return l.repairer.Apply(ctx, step.Delete{Cause: step.Repair, Instance: step.Current, LogicalID: c.LogicalID, Row: row, Verdict: verdict}).Failure()
}

func (g *Template) recreateFailed(ctx context.Context, c *plan.Change, resolved template.Resolved, deleted *state.Resource) error {
	g.inv.Apply(inventory.Finished{LogicalID: c.LogicalID, ChangeType: state.OpCreate})
	err := g.loop.repairer.Cascade(ctx, c.LogicalID, deleted.ResourceType)
	if err == nil && resolved.Clear == nil {
		resolved, err = g.resolve(ctx, c.LogicalID)
	}
	if err != nil {
		return g.report.Fail(c, "", err)
	}
	again := *c
	again.Action, again.PhysicalID = plan.Create, ""
	return g.create(ctx, g.loop.executor.Define(&again, resolved), nil)
}

// verifications returns one task for each new resource that the deploy did not wait for, if its
// provider can check its status. The wait was skipped so that the resource's dependents could
// start.
func (g *Template) verifications() (tasks []graph.Task) {
	l := g.loop
	if l.stack.Run.Options.Wait == provider.WaitNone {
		return nil
	}
	for _, u := range g.report.ResultSoFar().Unawaited {
		driver, c := l.cloud.Router().Driver(u.Type), g.plan.Plan.Change(u.LogicalID)
		if u.Stack == l.stack.Target.Name && c != nil && driver != nil && driver.Resource().Verify != nil {
			tasks = append(tasks, l.task(u.LogicalID, u.Type, 0, func(ctx context.Context) error { return g.recordReadiness(ctx, c, driver) }))
		}
	}
	return tasks
}

// recordReadiness fails the deploy if AWS reports that a resource has failed. A resource that is neither
// ready nor failed stays in the result's list of resources that were not waited for.
func (g *Template) recordReadiness(ctx context.Context, c *plan.Change, driver *provider.Driver) error {
	ctx, cancel := context.WithTimeout(ctx, g.loop.cloud.Timeout(c.Type))
	defer cancel()
	row, req := g.inv.Row(c.LogicalID), g.loop.cloud.Request(c.LogicalID, c.Type)
	req.PhysicalID, req.Properties = row.PhysicalID, row.Properties
	ready, err := driver.Verify(ctx, req)
	failed := run.Is[*provider.SettleError](err)
	if ready || failed {
		g.report.Unawaited(c.LogicalID, c.Type, row.PhysicalID, "")
	}
	if !failed {
		if err != nil && !run.Cancelled(err) {
			g.report.Warn("%s (%s): could not check that it is ready: %v", c.LogicalID, c.Type, err)
		}
		return nil
	}
	// Mark the resource as not ready, so that the next deploy recreates it if this deploy is not
	// rolled back.
	g.loop.stack.Commit(inventory.Amended{LogicalID: c.LogicalID, Edit: func(row *state.Resource) { row.Unready = true }})
	g.report.Observe(run.Event{Kind: run.ResourceFailed, Action: c.Action, LogicalID: c.LogicalID, Type: c.Type, PhysicalID: row.PhysicalID, Text: err.Error()})
	return g.report.Fail(c, row.PhysicalID, err)
}
