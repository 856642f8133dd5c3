package staterow

import (
	"github.com/org/cdkd-action/engine/internal/model/restype"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/provider"
	"github.com/org/cdkd-action/internal/stackname"
)

// WithPolicy returns a copy of the state entry with another deletion policy.
func WithPolicy(row *state.Resource, policy string) *state.Resource {
	c := row.Clone()
	c.DeletionPolicy = policy
	return c
}

// IsUpsert reports whether a resource's create call also succeeds if the resource exists, and so
// may have returned someone else's. A lookup before the create does not rule that out, because the
// name may have been taken in between.
func IsUpsert(router *provider.Router, row *state.Resource) bool {
	driver := router.Driver(row.ResourceType)
	return row.ProvisionedBy != state.ByCloudControl && (driver.Adopts() || driver.IsAttachment())
}

// Begun returns the properties sent with an incomplete create, or nil if the create completed.
func Begun(router *provider.Router, row *state.Resource) *value.Object {
	// An incomplete create stores only its immutable properties in row.Properties. If
	// row.Properties differs from those, another tool has updated the resource since the create.
	if row.Begun == nil || !value.Equal(row.Properties, restype.FixedProperties(router, row.ResourceType, row.Begun)) {
		return nil
	}
	return row.Begun
}

// Sent returns a state entry without the properties that were never sent to AWS.
func Sent(router *provider.Router, row *state.Resource) *state.Resource {
	if row == nil || row.ProvisionedBy == state.ByCloudControl {
		return row
	}
	unsent := router.Unsent(row.ResourceType, row.Properties)
	if len(unsent) == 0 {
		return row
	}
	c := row.Clone()
	c.Properties = provider.Without(row.Properties, unsent)
	return c
}

// DetachedOnDelete returns the properties that the provider clears before it deletes the resource
// itself, such as a role's policies.
func DetachedOnDelete(router *provider.Router, row *state.Resource) []string {
	if row.ResourceType == restype.LambdaFunction && !row.Properties.Has("VpcConfig") {
		return nil
	}
	if driver := router.Driver(row.ResourceType); driver != nil && row.ProvisionedBy != state.ByCloudControl {
		return driver.Resource().Strips
	}
	return nil
}

// IsEmpty reports whether a stack has no state or manages no resource, as after a failed first deploy.
func IsEmpty(record *state.Record) bool { return record == nil || len(record.Resources) == 0 }

// HasNested reports whether a stack's state contains a nested stack.
func HasNested(record *state.Record) bool {
	for _, row := range record.Resources {
		if row.ResourceType == stackname.NestedType {
			return true
		}
	}
	return false
}

// NestedIDs returns the logical IDs of the nested stacks in a stack's state.
func NestedIDs(r *state.Record) (ids []string) {
	for _, id := range r.LogicalIDs() {
		if r.Row(id).ResourceType == stackname.NestedType {
			ids = append(ids, id)
		}
	}
	return ids
}
