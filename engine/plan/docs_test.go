package plan

import (
	"os"
	"strings"
	"testing"

	"github.com/org/cdkd-action/engine/internal/catalog"
)

// The docs list the stateful types and those with conditional replacement rules.
func TestDocsListStatefulTypesAndReplacementRules(t *testing.T) {
	b, err := os.ReadFile("../../docs/plan-rules.md")
	if err != nil {
		t.Fatal(err)
	}
	data, err := os.ReadFile("../../docs/data-rules.md")
	if err != nil {
		t.Fatal(err)
	}
	guide := string(b)
	for typ := range catalog.All() {
		if Stateful(typ) && !strings.Contains(string(data), typ) {
			t.Errorf("docs/data-rules.md does not name %s", typ)
		}
	}
	for typ, entry := range catalog.All() {
		if entry.Replacement.If != nil && !strings.Contains(guide, typ) {
			t.Errorf("docs/plan-rules.md does not name %s, which has a conditional replacement rule", typ)
		}
	}
}
