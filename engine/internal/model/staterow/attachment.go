package staterow

import (
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/internal/model/restype"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/analysis/refmatch"
	"github.com/org/cdkd-action/internal/cfn/catalog"
	"github.com/org/cdkd-action/internal/provider"
)

// IsAttached reports whether row is attached to owner, as a policy is to a role.
func IsAttached(router *provider.Router, row, owner *state.Resource) bool {
	return OwnerNames(router, row, owner) != nil
}

// OwnerNames returns the names or ARNs by which part (for example, a policy) refers to owner (for
// example, a role). It returns nil if part is not attached to owner.
func OwnerNames(router *provider.Router, part, owner *state.Resource) (names []string) {
	for _, property := range NamingProperties(router, part, owner.ResourceType) {
		for _, v := range append(slices.Clone(part.Properties.List(property)), part.Properties.Value(property)) {
			if name, ok := v.(string); ok && refmatch.IsNameOf(name, owner) && !slices.Contains(names, name) {
				names = append(names, name)
			}
		}
	}
	return names
}

// NamingProperties returns the properties that can attach part to a resource of type typ, such as a
// policy's Roles for a role. The type matters because IDs alone are ambiguous: a role and a user
// may have the same name, and a function URL has the ID of its function.
func NamingProperties(router *provider.Router, part *state.Resource, typ string) []string {
	if restype.Service(part.ResourceType) != restype.Service(typ) {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(restype.OwnerProperties(router, part.ResourceType)), func(property string) bool { return !strings.Contains(property, restype.Noun(typ)) })
}

// WithSentTargets applies to a resource that attaches to several targets, such as a policy on
// roles. If its create is incomplete, the result has the properties that were sent, which are the
// only record of its targets. Other state entries are returned unchanged.
func WithSentTargets(router *provider.Router, row *state.Resource) *state.Resource {
	if _, spreads := restype.SpreadOf(row.ResourceType); spreads && Begun(router, row) != nil {
		row = row.Clone()
		row.Properties = row.Begun
	}
	return row
}

// SharesTarget reports whether two state entries attach the same item to a common target, such as
// the same policy to one role.
func SharesTarget(row, other *state.Resource) bool {
	spread, _ := restype.SpreadOf(row.ResourceType)
	return slices.ContainsFunc(spread.Targets, func(property string) bool {
		return slices.ContainsFunc(row.Properties.List(property), func(target any) bool { return SharesOn(row, other, property, target) })
	})
}

// SharesOn reports whether the resource other attaches the same item to target as row does, such as
// a policy of the same name to a role. property names the list of targets, such as Roles.
func SharesOn(row, other *state.Resource, property string, target any) bool {
	spread, _ := restype.SpreadOf(row.ResourceType)
	return other.ResourceType == row.ResourceType &&
		catalog.SameValue(row.ResourceType, spread.Key, other.Properties.String(spread.Key), row.Properties.String(spread.Key)) &&
		slices.ContainsFunc(other.Properties.List(property), func(v any) bool { return value.Equal(v, target) })
}

// WithoutShared returns a copy of an attachment, such as a policy on several roles, without the
// targets to which one of others attaches the same item. It returns nil if no target remains, or if
// the type has no list of targets (see [restype.Spread]).
func WithoutShared(row *state.Resource, others []*state.Resource) (rest *state.Resource) {
	properties := row.Properties.Clone()
	spread, _ := restype.SpreadOf(row.ResourceType)
	for _, property := range spread.Targets {
		left := slices.DeleteFunc(slices.Clone(properties.List(property)), func(target any) bool {
			return slices.ContainsFunc(others, func(other *state.Resource) bool { return SharesOn(row, other, property, target) })
		})
		if properties.Has(property) {
			properties.Set(property, left)
		}
		if len(left) > 0 {
			rest = row.Clone()
			rest.Properties = properties
		}
	}
	return rest
}

// DroppedTargets returns a state entry with only the targets that an update detaches, such as the
// roles removed from a policy. It returns nil if there are none.
func DroppedTargets(typ, physicalID string, previous, wanted *value.Object) *state.Resource {
	if _, spreads := restype.SpreadOf(typ); !spreads {
		return nil
	}
	return WithoutShared(New(typ, physicalID, previous), []*state.Resource{New(typ, physicalID, wanted)})
}

// WithoutHosts returns a copy of an attachment's state entry without the targets named in lost,
// such as deleted roles in a policy's Roles. exists is false if a scalar property names a lost
// target. It is also false if no target remains, unless outlives says that the resource exists on
// its own, as an instance profile does.
func WithoutHosts(row *state.Resource, hostProperties, lost []string, outlives bool) (part *state.Resource, exists bool) {
	isLost := func(v any) bool {
		name, _ := v.(string)
		return slices.Contains(lost, name)
	}
	part = row.Clone()
	part.Properties = row.Properties.Clone()
	for _, property := range hostProperties {
		v, declared := row.Properties.Get(property)
		switch hosts, isList := v.([]any); {
		case isList:
			hosts = slices.DeleteFunc(slices.Clone(hosts), isLost)
			part.Properties.Set(property, hosts)
			exists = exists || len(hosts) > 0
		case isLost(v):
			return row, false
		case declared:
			exists = true
		}
	}
	return part, exists || outlives
}

// OnCommonTargets narrows two attachments to the targets that they have in common, such as the
// roles that two policies both list. It returns a copy of a's properties and a copy of b.
func OnCommonTargets(a, b *state.Resource) (*value.Object, *state.Resource) {
	properties, row := a.Properties.Clone(), b.Clone()
	row.Properties = b.Properties.Clone()
	spread, _ := restype.SpreadOf(a.ResourceType)
	for _, property := range spread.Targets {
		var common any
		unshared := func(target any) bool { return !SharesOn(a, b, property, target) }
		if targets := slices.DeleteFunc(slices.Clone(properties.List(property)), unshared); len(targets) > 0 {
			common = targets
		}
		SetOrDelete(properties, property, common)
		SetOrDelete(row.Properties, property, common)
	}
	return properties, row
}
