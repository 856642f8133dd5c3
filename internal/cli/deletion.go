package cli

import (
	"context"
	"strings"

	"github.com/org/cdkd-action/ci/report"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/result"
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
			names = append(names, report.Line(l.String()))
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
