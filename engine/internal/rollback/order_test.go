package rollback

import (
	"testing"

	"github.com/org/cdkd-action/engine/state"
)

// The exception is that a recreated resource waits for any dependency that is also recreated.
func TestRollbackUndoesOperationsInReverseOrder(t *testing.T) {
	op := func(id string, deletedFirst bool, dependencies ...string) *state.Operation {
		return &state.Operation{LogicalID: id, OldDeletedFirst: deletedFirst, Previous: &state.Resource{Dependencies: dependencies}}
	}
	for _, tt := range []struct {
		name      string
		completed []*state.Operation
		want      string
	}{
		{"newest first", []*state.Operation{op("A", false), op("B", false, "A")}, "BA"},
		{"recreated after its recreated dependency", []*state.Operation{op("A", true), op("B", true, "A"), op("C", false, "B")}, "CAB"},
		{"an updated dependency is not waited for", []*state.Operation{op("A", false), op("B", true, "A")}, "BA"},
		{"a cycle is broken at the newest", []*state.Operation{op("A", true, "B"), op("B", true, "A")}, "BA"},
	} {
		got := ""
		for _, op := range undoOrder(tt.completed) {
			got += op.LogicalID
		}
		if got != tt.want {
			t.Errorf("%s: order %s, want %s", tt.name, got, tt.want)
		}
	}
}
