package cli

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/org/cdkd-action/ci"
	"github.com/org/cdkd-action/ci/report"
	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/cli/format"
)

// doneLine logs a completed operation like its row in a plan, as in "updated  Api/GetOrder (136ms)".
func (s *step) doneLine(ev engine.Event) string {
	name, facts := s.plannedPath(ev), []string(nil)
	switch {
	case name == "":
		name, facts = s.stackLabel(ev)+s.stackQualifier(ev)+": "+ev.LogicalID, []string{ev.Type}
	case s.in.Verbose:
		name, facts = name+s.stackQualifier(ev), []string{ev.LogicalID, ev.Type}
	default:
		name += s.stackQualifier(ev)
	}
	_, stays := s.staying.Load(resourceKey(ev))
	switch otherInstance := stays && ev.Action == plan.Delete; {
	case otherInstance && ev.Rollback:
		facts = append(facts, "rollback of its replacement")
	case otherInstance:
		facts = append(facts, "old resource")
	case ev.Rollback && !isRestore(ev):
		facts = append(facts, "rollback")
	}
	facts = append(facts, fmt.Sprint(format.Round(ev.Elapsed)))
	return fmt.Sprintf("%-8s %s", pastVerb(ev), report.Line(name+" ("+strings.Join(facts, ", ")+")"))
}

// isRestore reports whether a rollback has updated a resource in place. One that it creates again is empty.
func isRestore(ev engine.Event) bool { return ev.Rollback && ev.Action == plan.Update }

func pastVerb(ev engine.Event) string {
	switch {
	case isRestore(ev):
		return "restored"
	case ev.Action == plan.Delete:
		return "deleted"
	case ev.Action == plan.Create:
		return "created"
	case ev.Action == plan.Replace:
		return "replaced"
	}
	return "updated"
}

// stackOutcome says how the work on a stack ended, in the words of the final report.
func (s *step) stackOutcome(st *result.Stack) string {
	done := "deployed"
	switch {
	case s.changesNothing():
		done = "planned"
	case s.stacks.Destroys:
		done = "destroyed"
	case s.runs(ci.Rollback):
		done = "rolled back"
	case s.runs(ci.Refactor):
		done = "refactored"
	case s.runs(ci.Publish):
		done = "published"
	}
	words := map[result.Outcome]string{result.Success: done, result.NoChange: "no changes", result.Partial: "needs attention"}
	return cmp.Or(words[st.Outcome], string(st.Outcome))
}

// changesNothing reports whether the command is a plan or a dry run.
func (s *step) changesNothing() bool { return s.onlyPlans() || s.in.DryRun }

// endsRun reports whether a stack is the only one of its run, so that the text report follows with its duration.
func (s *step) endsRun(ev engine.Event) bool {
	only := len(ev.Among) == 1
	if ev.Among == nil {
		only = s.runs(ci.Rollback) || slices.Equal(s.stacks.Entries, []string{ev.Stack})
	}
	return only && !s.in.JSON
}
