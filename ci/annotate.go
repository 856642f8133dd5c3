package ci

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/org/cdkd-action/ci/report"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/result"
)

// Annotate creates workflow annotations for a run: first its errors, then the risks of its plan, the
// resources that still need attention and the warnings. On a terminal it does nothing, because the text
// report already lists them.
func (s *Surface) Annotate(run *result.Run) {
	if !s.step {
		return
	}
	if !run.Label.Accepts() { // otherwise the only errors are the refusals that it accepts
		s.AnnotateErrors(run)
	}
	if advice := report.RerunAdvice(run); advice != "" {
		s.Error(Annotation{Title: "Outage", Message: advice})
	}
	if advice := report.ManualRunAdvice(run); advice != "" {
		s.Notice(Annotation{Title: "Manual deploy", Message: report.Clean(advice)})
	}
	for _, c := range report.Concerns(run, maxAnnotations) {
		s.Warning(Annotation{Title: report.Clean(c.Title), Message: report.Clean(withRemedy(c.Message, c.Remedy)), File: c.File, Line: c.Line, Page: c.Page})
	}
}

// AnnotateErrors creates an error annotation for each failure in a run. On a terminal, it logs the
// failures instead.
func (s *Surface) AnnotateErrors(run *result.Run) {
	fail := func(title, message, remedy string, a Annotation) {
		if message != "" {
			a.Title, a.Message = report.Clean(title), report.Clean(withRemedy(message, remedy))
			s.Error(a)
		}
	}
	fail(report.Title(run), run.Message, run.Remedy, Annotation{Page: run.Page})
	for _, st := range counted(run).Stacks {
		fail(st.Name+" in "+st.Place(), st.Message, renameFirst(run, st), Annotation{Page: st.Page})
		for _, f := range st.RootFailures() {
			path := cmp.Or(f.Path, st.Plan.DisplayPath(f.LogicalID))
			fail(fmt.Sprintf("%s: %s of %s %s", st.Name, f.Action, cmp.Or(report.ConstructName(path), f.LogicalID), f.Verb()), f.Type+": "+f.Message, f.Remedy, Annotation{File: f.File, Line: f.Line, Page: f.Page})
		}
	}
}

// renameFirst returns a stack's remedy, after any likely rename that may have caused the error.
func renameFirst(run *result.Run, st *result.Stack) string {
	if st.PossibleRename.From != "" && st.Remedy != "" {
		return report.RenameText(st) + " To keep its resources and data, first add the entry in the report.\nOtherwise: " + st.Remedy
	}
	moves := slices.DeleteFunc(slices.Clone(run.PossibleMoves), func(m plan.PossibleMove) bool {
		return m.Ambiguous() || m.From[0].TopStack() != st.Name
	})
	if st.Stop != result.StopExports || len(moves) == 0 {
		return st.Remedy
	}
	return report.MovesText(run, moves) + "Record that first, with the refactor command in the report.\nIf the error remains: " + st.Remedy
}

func withRemedy(message, remedy string) string {
	if remedy == "" {
		return message
	}
	return message + "\nNext: " + remedy
}

// Locate rewrites the source file path of each [result.Risk] (a warning about a planned change) to
// be relative to the workspace. A path that is not found in the workspace is left unchanged.
func (s *Surface) Locate(run *result.Run) {
	for _, st := range run.Stacks {
		for i, r := range st.Risks {
			st.Risks[i].File = cmp.Or(s.inWorkspace(r.File), r.File)
		}
	}
	for _, part := range []*result.Run{run.Own, run.Pending} {
		if part != nil {
			s.Locate(part)
		}
	}
}
