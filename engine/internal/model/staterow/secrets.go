package staterow

import (
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/internal/model/restype"
	"github.com/org/cdkd-action/engine/secret"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/dynamicref"
)

// SecretReferences returns the dynamic references in text that may resolve to a secret.
func SecretReferences(text string) []dynamicref.Reference {
	return slices.DeleteFunc(dynamicref.Find(text), func(r dynamicref.Reference) bool { return !r.Valid() })
}

// RefersToSecret reports whether text contains a dynamic reference that may resolve to a secret.
func RefersToSecret(text string) bool { return len(SecretReferences(text)) > 0 }

// StandsForSecret reports whether text is the placeholder for a masked secret or contains a dynamic
// reference.
func StandsForSecret(text string) bool {
	return text == secret.Masked || strings.Contains(text, "{{resolve:")
}

// HasSecret reports whether v contains a mask or a dynamic reference.
func HasSecret(v any) bool { return value.Contains(v, StandsForSecret) }

// WithSecrets returns the names of the properties that contain a mask or a dynamic reference.
func WithSecrets(properties *value.Object) []string {
	return slices.DeleteFunc(properties.Keys(), func(name string) bool { return !HasSecret(properties.Value(name)) })
}

// HasEncrypted reports whether v contains an encrypted field of a custom resource's response.
func HasEncrypted(v any) bool { return value.Contains(v, dynamicref.HasEncrypted) }

// Encrypted returns the encrypted responses that a stack's resources have returned or received. r may be nil.
func Encrypted(r *state.Record) (all []dynamicref.Reference) {
	for _, id := range r.LogicalIDs() {
		row := r.Row(id)
		stored := []any{row.Properties, row.Begun}
		if restype.IsCustom(row.ResourceType) {
			stored = append(stored, row.Attributes)
		}
		if HasEncrypted(stored) {
			all = append(all, dynamicref.Encrypted(value.JSON(stored))...)
		}
	}
	return all
}

// HasLiteral reports whether a string in v contains true, false or null.
func HasLiteral(v any) bool { return value.Contains(v, secret.ContainsLiteral) }

// Masked reports whether v contains the placeholder that replaces a secret in state.
func Masked(v any) bool {
	return value.Contains(v, func(text string) bool { return text == secret.Masked })
}

// HasMasks reports whether a state entry has NoEcho properties, which are stored as masks. Two
// masks compare equal even if the values behind them differ.
func HasMasks(row *state.Resource) bool {
	return len(row.NoEchoLeaves) > 0 || strings.Contains(value.JSON(row.Properties), `"`+state.Masked+`"`)
}

// MaskedLeaves returns the paths of the masks in v, each starting with prefix.
func MaskedLeaves(v any, prefix []any) (paths []any) {
	visit := func(v any, step any) {
		paths = append(paths, MaskedLeaves(v, append(prefix[:len(prefix):len(prefix)], step))...)
	}
	switch v := v.(type) {
	case *value.Object:
		for name, m := range v.All() {
			visit(m, name)
		}
	case []any:
		for i, m := range v {
			visit(m, value.Int(int64(i)))
		}
	case string:
		if Masked(v) {
			paths = append(paths, prefix)
		}
	}
	return paths
}

// MaskAttributes updates a state entry's list of masked attributes in place. If all is set, it
// masks every attribute first.
func MaskAttributes(row *state.Resource, all bool) {
	row.Attributes, row.NoEchoAttributes = row.Attributes.Clone(), nil
	for name, v := range row.Attributes.All() {
		if all {
			row.Attributes.Set(name, state.Masked)
		}
		if all || Masked(v) {
			row.NoEchoAttributes = append(row.NoEchoAttributes, name)
		}
	}
}
