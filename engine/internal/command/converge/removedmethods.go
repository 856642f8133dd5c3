package converge

import (
	"context"

	"github.com/org/cdkd-action/engine/internal/model/restype"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/plan"
)

// deleteRemovedMethods deletes the methods that were removed from a REST API before its new API
// Gateway deployment takes a capture of the API. CloudFormation deletes them after the capture,
// so the stage keeps serving them (aws/aws-cdk#14660). Deleting early is safe: clients are
// unaffected until the stage switches deployments, and a rollback recreates the methods.
func (g *Template) deleteRemovedMethods(ctx context.Context) error {
	redeployed := map[string]bool{}
	for _, c := range g.plan.Plan.Changes {
		if c.Type == restype.RestDeployment && c.Action == plan.Create {
			redeployed[c.Desired.String("RestApiId")] = true
		}
	}
	for _, c := range g.plan.Plan.Changes {
		if c.Type != restype.RestMethod || c.Action != plan.Delete {
			continue
		}
		row := g.inv.Row(c.LogicalID)
		if row == nil || !redeployed[row.Properties.String("RestApiId")] || run.IsClosed(g.loop.stack.Stop()) || g.inv.Heir(g.loop.cloud.Router(), c.LogicalID, row, nil) != "" {
			continue
		}
		if err := g.loop.repairer.DeleteFirst(ctx, c, row); err != nil {
			return g.report.ResourcesError(g.report.Fail(c, row.PhysicalID, err))
		}
	}
	return nil
}
