package staterow

import (
	"time"

	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/cfn/catalog"
)

// DeclaresSnapshot reports whether a property of the resource asks for a final snapshot that Cloud Control's
// delete would not take.
func DeclaresSnapshot(row *state.Resource) bool {
	return declaredSnapshot(row) != "" && row.ProvisionedBy != state.ByCloudFormation
}

// FinalSnapshotName returns the name of the final snapshot for a delete at the given time. That is the
// declared name, unless it is a secret, which state does not have. A rollback does not use it either,
// because only one snapshot can have it, and that must be of the resource that had the data.
func FinalSnapshotName(row *state.Resource, rollback bool, at time.Time) string {
	if name := declaredSnapshot(row); name != "" && !HasSecret(name) && !rollback {
		return name
	}
	return plan.FinalSnapshotName(row.ResourceType, row.PhysicalID, at)
}

func declaredSnapshot(row *state.Resource) string {
	return row.Properties.String(catalog.FinalSnapshotProperty(row.ResourceType))
}
