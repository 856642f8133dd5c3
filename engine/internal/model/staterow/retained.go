package staterow

import (
	"github.com/org/cdkd-action/engine/internal/model/restype"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/cfn/catalog"
)

// Retained returns a resource's entry for the stack's list of retained resources. It has properties
// only if the stack could take the resource back by its name or place.
func Retained(logicalID string, row *state.Resource) state.Kept {
	kept := state.Kept{LogicalID: logicalID, ResourceType: row.ResourceType, PhysicalID: row.PhysicalID, OwnerTag: row.OwnerTag, ProvisionedBy: row.ProvisionedBy}
	if _, named := plan.NameRuleOf(row.ResourceType); row.Properties == nil || (!named && !row.Properties.Has(restype.Identifier(row.ResourceType))) {
		kept.Properties = placeOf(row)
		return kept
	}
	kept.Properties, kept.Exact = Merge(row.Properties, row.Begun), IsExact(row)
	return kept
}

// placeOf returns the properties that say where an attachment is, if its physical ID may not: a queue policy's
// ID names only its first queue, and SNS lists an unconfirmed subscription without its ID. It returns nil for
// other types.
func placeOf(row *state.Resource) *value.Object {
	slot := catalog.Of(row.ResourceType).Slot
	if slot.ID == nil || slot.Exclusive {
		return AttachmentKey(row.ResourceType, row.Properties)
	}
	return subset(row.Properties, slot.ID)
}

// AttachmentKey returns those of the properties that are in [restype.AttachmentKey], or nil.
func AttachmentKey(typ string, properties *value.Object) *value.Object {
	return subset(properties, restype.AttachmentKey(typ))
}

func subset(properties *value.Object, names []string) *value.Object {
	if properties == nil || names == nil {
		return nil
	}
	part := &value.Object{}
	for _, name := range names {
		SetOrDelete(part, name, properties.Value(name))
	}
	return part
}

// OfRetained returns as much of a retained resource's last state entry as is known.
func OfRetained(kept state.Kept) *state.Resource {
	row := &state.Resource{
		ResourceType: kept.ResourceType, PhysicalID: kept.PhysicalID, OwnerTag: kept.OwnerTag,
		Properties: kept.Properties, ProvisionedBy: kept.ProvisionedBy,
	}
	if !kept.Exact {
		return Inexact(row)
	}
	return row
}

// IsExact reports whether a state entry's properties are known, and were all applied to its resource.
func IsExact(row *state.Resource) bool { return row.Properties != nil && row.Begun == nil }

// Inexact returns a copy of a state entry whose resource may lack the recorded values, like that of
// an unfinished create.
func Inexact(row *state.Resource) *state.Resource {
	c := row.Clone()
	if IsExact(row) {
		c.Begun = row.Properties
	}
	return c
}
