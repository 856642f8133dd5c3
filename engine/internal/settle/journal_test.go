package settle

import (
	"slices"
	"testing"

	"github.com/org/cdkd-action/engine/state"
)

func TestOutcomeOfAPendingOperationUpdatesTheRollbackJournal(t *testing.T) {
	op := func(change, physicalID string) *state.Operation {
		return &state.Operation{LogicalID: "Queue", ChangeType: change, PhysicalID: physicalID}
	}
	for name, tt := range map[string]struct {
		journaled []*state.Operation
		change    string
		completed *state.Operation
		want      []string
	}{
		"no effect leaves nothing to undo": {change: state.OpCreate},
		"a completed create can be undone": {change: state.OpCreate, completed: op(state.OpCreate, "a"), want: []string{"CREATE a"}},
		"a create completes a delete-first replacement": {
			journaled: []*state.Operation{{LogicalID: "Queue", ChangeType: state.OpUpdate, OldDeletedFirst: true}},
			change:    state.OpCreate, completed: op(state.OpCreate, "b"), want: []string{"UPDATE b"},
		},
		"a rollback's delete is not undone": {
			journaled: []*state.Operation{op(state.OpCreate, "a")},
			change:    state.OpDelete, completed: op(state.OpDelete, "a"), want: []string{"CREATE a"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			segment := &state.Segment{Operations: tt.journaled, Failed: []*state.Operation{op(tt.change, "")}}
			for pass := range 2 { // the second pass must change nothing
				amendSegment(segment, outcome{op: state.OpenOperation{LogicalID: "Queue", ChangeType: tt.change}, completed: tt.completed})
				var got []string
				for _, op := range segment.Operations {
					got = append(got, op.ChangeType+" "+op.PhysicalID)
				}
				if !slices.Equal(got, tt.want) || len(segment.Failed) > 0 {
					t.Errorf("pass %d: operations %q and %d failures, want %q and none", pass, got, len(segment.Failed), tt.want)
				}
			}
		})
	}
}
