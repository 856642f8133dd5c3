package ci

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/org/cdkd-action/ci/report"
	"github.com/org/cdkd-action/engine/result"
)

// Annotate creates workflow annotations for a run: first its errors, then the resources that still
// need attention and the warnings. On a terminal it does nothing, because the text report already
// lists them.
func (s *Surface) Annotate(run *result.Run) {
	if !s.step {
		return
	}
	s.AnnotateErrors(run)
	warned := map[string]bool{}
	for _, st := range run.Stacks {
		page := ""
		// If the stack has an error message, st.Page is the help page for that error, so the
		// warnings below must not link to it.
		if st.Message == "" {
			page = st.Page
		}
		for _, u := range st.Unaddressed {
			title, message := st.Name+" in "+st.Place()+" needs attention", u.Reason
			// A problem without a logical ID concerns the whole stack, so its title names only the
			// stack.
			if u.LogicalID != "" {
				title = fmt.Sprintf("%s: %s needs attention", st.Name, u.PathIn(st.Name))
			}
			if what := strings.TrimSpace(u.Type + " " + u.PhysicalID); what != "" {
				message = what + ": " + message
			}
			s.Warning(Annotation{
				Title:   report.Clean(title),
				Message: report.Clean(withRemedy(message, u.Remedy)),
				Page:    page,
			})
		}
		for _, w := range st.Warnings {
			if !warned[w] {
				s.Warning(Annotation{Title: report.Clean(st.Name), Message: report.Clean(w)})
			}
			warned[w] = true
		}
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
	for _, st := range run.Stacks {
		fail(st.Name+" in "+st.Place(), st.Message, st.Remedy, Annotation{Page: st.Page})
		for _, f := range st.RootFailures() {
			fail(fmt.Sprintf("%s: %s of %s %s", st.Name, f.Action, cmp.Or(report.ConstructName(f.Path), f.LogicalID), f.Verb()), f.Type+": "+f.Message, f.Remedy, Annotation{File: f.File, Line: f.Line, Page: f.Page})
		}
	}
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
}
