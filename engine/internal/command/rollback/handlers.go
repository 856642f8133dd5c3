package rollback

import (
	"context"
	"errors"

	"github.com/org/cdkd-action/engine/internal/model/restype"
	"github.com/org/cdkd-action/engine/internal/model/staterow"
	"github.com/org/cdkd-action/engine/internal/operation/step"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/cfn/catalog"
	"github.com/org/cdkd-action/internal/provider"
)

// A custom resource is reverted before its handler, because a down-migration needs the new code. A
// handler whose code carries data then writes the failed deploy's data again, so it gets one more Update
// once its code is restored. That event has the restored properties on both sides, because the old code
// may not know those of the failed deploy.

// noteNewHandler is called after the revert of op. It notes a custom resource that the failed deploy's
// code has reverted.
func (g *goal) noteNewHandler(op *state.Operation) {
	if !catalog.IsCustom(op.ResourceType) || op.Previous == nil || value.Equal(op.Properties, op.Previous.Properties) {
		return
	}
	// A restored original has never had the failed deploy's data, and its handler could replace it.
	if staterow.Replaced(op) && op.Previous.Is(g.inv.Row(op.LogicalID)) {
		return
	}
	// This property marks an AwsCustomResource. Its code carries no data, and its call may not be repeatable.
	if op.Previous.Properties.Has("InstallLatestAwsSdk") {
		return
	}
	if function := g.unrevertedHandler(op.Previous); function != "" {
		g.mu.Lock()
		defer g.mu.Unlock()
		g.revertedByNewCode[op.LogicalID] = function
	}
}

// rerunHandlers sends the additional Update events, or warns if it cannot.
func (g *goal) rerunHandlers(ctx context.Context) {
	if len(g.revertedByNewCode) == 0 {
		return
	}
	for _, id := range dependenciesFirst(g.inv.Rows()) {
		function, due := g.revertedByNewCode[id]
		if !due {
			continue
		}
		if err := g.rerun(ctx, id); err != nil {
			g.report.Warn("%s (%s) was reverted before function %s, so the failed deploy's code ran, and any data that it wrote may remain (%v). "+
				"To run the restored code, change a property of %[1]s and deploy", id, g.inv.Row(id).ResourceType, function, err)
		}
	}
}

func (g *goal) rerun(ctx context.Context, logicalID string) error {
	row := g.inv.Row(logicalID)
	switch {
	case g.stopped():
		return errStopped
	case g.unrevertedHandler(row) != "": // its revert failed, or follows in a parent stack
		return errors.New("the function is not reverted yet")
	}
	// If the handler returns a new ID, the resource's readers must still be matched by the original one.
	if original := g.restored.original(logicalID); original != nil {
		defer g.restored.set(logicalID, original)
	}
	op := &state.Operation{
		LogicalID: logicalID, ResourceType: row.ResourceType, ChangeType: state.OpUpdate, PhysicalID: row.PhysicalID, Previous: row, Properties: row.Properties,
	}
	return g.revert(ctx, step.Revert{Operation: op, Row: row, Repeat: true})
}

// unrevertedHandler returns the logical ID of a function, in this stack or a parent, that serves a
// custom resource and still runs the failed deploy's code. It returns "" if there is none.
func (g *goal) unrevertedHandler(custom *state.Resource) string {
	token := value.NewObject("ServiceToken", custom.Properties.Value("ServiceToken"))
	for at := g; at != nil; at = at.parent {
		for _, op := range at.operations {
			row := at.inv.Row(op.LogicalID)
			if op.ResourceType != restype.FunctionHandler || op.Previous == nil || row == nil {
				continue
			}
			differs := provider.Compare(op.Previous.Properties, row.Properties).Changed("Code", "Handler", "Layers", "Environment")
			if differs && at.inv.Serves(at.router, op.LogicalID, token) {
				return op.LogicalID
			}
		}
	}
	return ""
}
