package restype

import (
	"slices"

	"github.com/org/cdkd-action/internal/cfn/catalog"
)

// AttachmentKey returns the properties by which a type's create recognizes an identical attachment, such as a
// subscription's topic, protocol and endpoint. It returns nil if the catalog has none.
func AttachmentKey(typ string) []string {
	facts := catalog.Of(typ)
	if facts.Identical.Host.Property == "" || len(facts.Keys) == 0 {
		return nil
	}
	return append(slices.Clip(facts.Keys[0].Scope), facts.Keys[0].Property)
}
