package catalog

import (
	"strings"
	"testing"
)

func TestVanishingPropertiesAreCleared(t *testing.T) {
	for typ, properties := range vanishing {
		for property := range strings.FieldsSeq(properties) {
			if Of(typ).Removals.For(property).Effect != Clear {
				t.Errorf("removing %s of %s does not clear it", property, typ)
			}
		}
	}
}
