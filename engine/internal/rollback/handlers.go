package rollback

import (
	"github.com/org/cdkd-action/engine/internal/catalog"
	"github.com/org/cdkd-action/engine/internal/restype"
	"github.com/org/cdkd-action/engine/provider"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
)

// warnOfNewHandler warns if a custom resource has just been reverted by a function that is not
// reverted yet. A down-migration needs that order, but a handler whose code carries data writes the
// failed deploy's data again.
func (g *goal) warnOfNewHandler(op *state.Operation) {
	if !catalog.IsCustom(op.ResourceType) || op.Previous == nil || value.Equal(op.Properties, op.Previous.Properties) {
		return
	}
	if function := g.unrevertedHandler(op.Previous); function != "" {
		g.report.Warn("%s (%s) was reverted before function %s, so the failed deploy's code ran, and any data that it wrote may remain. "+
			"To run the restored code, change a property of %[1]s and deploy", op.LogicalID, op.ResourceType, function)
	}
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
