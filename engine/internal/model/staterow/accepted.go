package staterow

import (
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/cfn/catalog"
)

// HasAccepted reports whether an undeclared value at or below a dotted path was accepted as drift.
func HasAccepted(row *state.Resource, path string) bool {
	return slices.ContainsFunc(row.Accepted(), func(names []string) bool {
		return strings.HasPrefix(strings.Join(names, ".")+".", path+".")
	})
}

// UndeclaredIndexes returns the indexes of a table that are among found but not among declared.
func UndeclaredIndexes(declared, found []any) []any {
	return slices.DeleteFunc(slices.Clone(found), func(index any) bool { return WithSameKey(declared, index, "IndexName") != nil })
}

// WithSameKey returns the element of list whose member key equals that of element, or nil.
func WithSameKey(list []any, element any, key string) *value.Object {
	wanted, _ := element.(*value.Object)
	if wanted.String(key) == "" {
		return nil
	}
	for _, v := range list {
		if candidate, _ := v.(*value.Object); candidate.String(key) == wanted.String(key) {
			return candidate
		}
	}
	return nil
}

// WithOverwritten returns what a rollback sends: a copy of properties, which were declared before an
// update, with the undeclared values that AWS had then. previous is the state entry from before the
// update, and released has the properties that the update sent. The result also lists the dotted paths of
// those values.
func WithOverwritten(properties, released *value.Object, previous *state.Resource) (restored *value.Object, paths []string) {
	restored = WithExisting(properties, released, previous)
	for path, v := range previous.Overwritten.All() {
		v = WithoutMasks(v, nil)
		if v == nil || IndexAt(previous.ResourceType, path) != "" {
			continue
		}
		if path == catalog.Of(previous.ResourceType).Indexes {
			declared := restored.List(path)
			accepted := UndeclaredIndexes(declared, previous.Overwritten.List(path))
			if previous.ProvisionedBy != state.ByCloudControl { // the update left the others alone, and they may be gone since
				accepted = slices.DeleteFunc(accepted, func(index any) bool { return WithSameKey(released.List(path), index, "IndexName") == nil })
			}
			if len(accepted) == 0 {
				continue
			}
			v = slices.Concat(declared, accepted)
		} else if catalog.At(restored, path) != nil && !extends(previous.Overwritten.List(path), restored.List(path)) {
			continue
		}
		catalog.SetAt(restored, path, value.Clone(v))
		paths = append(paths, path)
	}
	return restored, paths
}

// WithoutMasks returns v without the masked members that declared lacks. It returns nil if nothing remains of an
// undeclared value.
func WithoutMasks(v, declared any) any {
	members, isObject := v.(*value.Object)
	known, _ := declared.(*value.Object)
	switch {
	case !Masked(v), declared != nil && (known == nil || !isObject):
		return v
	case !isObject:
		return nil
	}
	kept := value.NewObject()
	for name, member := range members.All() {
		SetOrDelete(kept, name, WithoutMasks(member, known.Value(name)))
	}
	if kept.Len() == 0 && declared == nil {
		return nil
	}
	return kept
}

// extends reports whether a recorded list is a declared one followed by accepted elements.
func extends(recorded, declared []any) bool {
	return len(declared) > 0 && len(recorded) > len(declared) && value.Equal(recorded[:len(declared)], declared)
}
