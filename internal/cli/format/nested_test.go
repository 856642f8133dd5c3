package format

import (
	"strings"
	"testing"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/state"
)

func TestListingsNameEveryLevelOfNesting(t *testing.T) {
	exported, imported := &engine.Exported{}, &engine.Imported{}
	for _, name := range []string{"Shop~Orders", "Shop~Billing"} {
		outer, inner := state.Ref{Stack: name}, state.Ref{Stack: name + "~Data"}
		exported.Nested = append(exported.Nested, &engine.Exported{Ref: outer, Nested: []*engine.Exported{
			{Ref: inner, Resources: []engine.ExportedResource{{LogicalID: "Queue"}}},
		}})
		imported.Nested = append(imported.Nested, &engine.Imported{Ref: outer, Nested: []*engine.Imported{
			{Ref: inner, Resources: []engine.ImportedResource{{LogicalID: "Queue"}}},
		}})
	}
	for _, text := range []string{ExportedText(exported), ImportedText(imported, true)} {
		for _, want := range []string{"  Orders/Data/Queue (", "  Billing/Data/Queue ("} {
			if !strings.Contains(text, want) {
				t.Errorf("want %q in:\n%s", want, text)
			}
		}
	}
}
