package ownership

import (
	"github.com/org/cdkd-action/engine/internal/restype"
	"github.com/org/cdkd-action/engine/plan"
)

// parent returns the logical ID of the resource that will contain a change's resource, or "". The
// create-token ledger stores it, so that a later run can conclude that the child is gone once the
// parent has left state. A parent with a Retain policy does not count, because it can exist without
// being in state.
func (in *Intents) parent(c *plan.Change) string {
	desired := in.desired.get()
	r := desired.Resource(c.LogicalID)
	if r == nil {
		return ""
	}
	parent := desired.Resource(r.Properties.Object(restype.ParentProperty(in.cloud.Router(), c.Type)).String("Ref"))
	if parent == nil || restype.Service(parent.Type) != restype.Service(c.Type) || plan.Keeps(parent.DeletionPolicy) || plan.Keeps(parent.UpdateReplacePolicy) {
		return ""
	}
	return parent.LogicalID
}
