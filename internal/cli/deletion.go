package cli

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/org/cdkd-action/ci/report"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/resourcepath"
	"github.com/org/cdkd-action/internal/stackname"
)

// confirmDeletion returns the prompt to delete data stores that were removed from the app, or nil
// if there is no prompt. --yes suppresses the prompt but does not allow the deletion.
func (s *step) confirmDeletion(ctx context.Context) func(*result.Run, []plan.Location) bool {
	if !s.surface.Interactive() || s.in.Yes {
		return nil
	}
	return func(preview *result.Run, stores []plan.Location) bool {
		var names []string
		for _, l := range stores {
			names = append(names, report.Line(storeName(preview, l)))
		}
		note := ""
		if report.PlannedCounts(preview)[plan.Retain] > 0 {
			note = " Retained stores only leave the app."
		}
		preview.Mapping = s.mappingAdvice()
		if !s.in.JSON {
			s.printRun(preview)
		}
		return s.confirm(ctx, "Delete "+strings.Join(names, ", ")+", including the data?"+note, false)
	}
}

// storeName names a data store as its row in the plan does, or else by its location. A location
// does not say which of several stacks with the same name it is in.
func storeName(preview *result.Run, l plan.Location) string {
	named := slices.DeleteFunc(slices.Clone(preview.Stacks), func(st *result.Stack) bool { return st.Name != l.TopStack() })
	if len(named) != 1 {
		return l.String()
	}
	id := strings.Join(append(stackname.Split(l.Stack)[1:], l.LogicalID), "/")
	return cmp.Or(report.ConstructName(resourcepath.In(named[0].Plan, id)), l.String())
}
