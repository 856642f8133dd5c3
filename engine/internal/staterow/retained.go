package staterow

import (
	"regexp"

	"github.com/org/cdkd-action/engine/internal/catalog"
	"github.com/org/cdkd-action/engine/internal/restype"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/secret"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
)

// Retained returns a resource's entry for the stack's list of retained resources.
//
// That list outlives the stack, so it omits the values that may be secret. Such a property is null,
// or masked if its value in AWS must not be stored either.
func Retained(logicalID string, row *state.Resource) state.Kept {
	kept := state.Kept{LogicalID: logicalID, ResourceType: row.ResourceType, PhysicalID: row.PhysicalID, OwnerTag: row.OwnerTag, ProvisionedBy: row.ProvisionedBy}
	if _, named := plan.NameRuleOf(row.ResourceType); row.Properties == nil || !named && !row.Properties.Has(restype.Identifier(row.ResourceType)) {
		return kept
	}
	kept.Properties = &value.Object{}
	for name, v := range Merge(row.Properties, row.Begun).All() {
		switch {
		case !MayBeSecret(row.ResourceType, name, v):
			kept.Properties.Set(name, v)
		case HasSecret(v):
			kept.Properties.Set(name, state.Masked)
		default:
			kept.Properties.Set(name, nil)
		}
	}
	return kept
}

// freeForm matches the properties and members in which users put secrets under arbitrary names.
var freeForm = regexp.MustCompile(`^\{"Value":|"\w*(Environment|Variables|UserData|ZipFile|Input|HeaderParameters)":`)

// MayBeSecret reports whether the value of a property may contain a secret in plaintext.
func MayBeSecret(typ, name string, v any) bool {
	if text, isText := v.(string); isText && secret.IsExpression(text) {
		return false
	} else if isText && catalog.Of(typ).IsCredential(name) {
		return true
	}
	looksSecret := func(text string) bool { return secret.Discreet(text) != text }
	assignment := value.JSON(value.NewObject(name, v))
	return freeForm.MatchString(assignment) || looksSecret(assignment) || containsString(v, looksSecret)
}

// OfRetained returns as much of a retained resource's last state entry as is known.
func OfRetained(kept state.Kept) *state.Resource {
	return &state.Resource{
		ResourceType: kept.ResourceType, PhysicalID: kept.PhysicalID, OwnerTag: kept.OwnerTag,
		Properties: kept.Properties, ProvisionedBy: kept.ProvisionedBy,
	}
}
