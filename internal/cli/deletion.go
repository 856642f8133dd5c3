package cli

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/org/cdkd-action/ci/report"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/amount"
	"github.com/org/cdkd-action/internal/stackname"
)

// confirmDeletion returns the prompt to delete data stores that were removed from the app, or nil
// if there is no prompt. --yes suppresses the prompt but does not allow the deletion.
func (s *step) confirmDeletion(ctx context.Context) func(*result.Run, []plan.Location) bool {
	if !s.surface.Interactive() || s.in.Yes {
		return nil
	}
	return func(preview *result.Run, stores []plan.Location) bool {
		preview.Mapping = s.mappingAdvice(preview)
		if !s.in.JSON {
			s.printRun(preview)
		}
		return s.confirm(ctx, deletionQuestion(preview, stores), false)
	}
}

// deletionQuestion asks for consent to give up data stores. A retained store needs it only if a new one
// takes its place.
func deletionQuestion(preview *result.Run, stores []plan.Location) string {
	var deleted, retained []string
	for _, l := range stores {
		name := report.Line(storeName(preview, l))
		if isRetained(preview, l) {
			retained = append(retained, name)
		} else {
			deleted = append(deleted, name)
		}
	}
	deletion := "Delete " + strings.Join(deleted, ", ") + ", including the data"
	empty := "with " + amount.Form(len(retained), "an empty store", "empty stores") + " in place of " + strings.Join(retained, ", ") +
		amount.Form(len(retained), ", which stays in AWS with its data?", ", which stay in AWS with their data?")
	switch {
	case retained == nil:
		return deletion + "?"
	case deleted == nil:
		return "Start " + empty
	}
	return deletion + ", and start " + empty
}

// isRetained reports whether a data store stays in AWS, in each of the stacks that have its stack's name.
func isRetained(preview *result.Run, l plan.Location) bool {
	var actions []plan.Action
	for _, st := range preview.Stacks {
		for p := range plan.All(st.Plan) {
			for _, c := range p.AllChanges() {
				if p.Stack == l.Stack && state.Subject(c.LogicalID) == l.LogicalID {
					actions = append(actions, c.Action)
				}
			}
		}
	}
	return slices.Contains(actions, plan.Retain) && !slices.Contains(actions, plan.Delete)
}

// storeName names a data store as its row in the plan does, or else by its location. A location
// does not say which of several stacks with the same name it is in.
func storeName(preview *result.Run, l plan.Location) string {
	named := slices.DeleteFunc(slices.Clone(preview.Stacks), func(st *result.Stack) bool { return st.Name != l.TopStack() })
	if len(named) != 1 {
		return l.String()
	}
	id := strings.Join(append(stackname.Split(l.Stack)[1:], l.LogicalID), "/")
	return cmp.Or(report.ConstructName(named[0].Plan.DisplayPath(id)), l.String())
}
