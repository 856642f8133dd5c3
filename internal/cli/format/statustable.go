package format

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/org/cdkd-action/ci/report"
	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/amount"
	"github.com/org/cdkd-action/internal/stackname"
)

// StatusTable has one row for each top-level stack, and a note for each that needs attention. A nested stack
// counts with its top-level stack, unless that has no state.
func StatusTable(all []engine.StackSummary, now time.Time) report.Table {
	t := report.Table{
		Title: "Stacks",
		Columns: []report.Column{
			{Title: "Stack", Code: true}, {Title: "Region"}, {Title: "Last deploy"}, {Title: "When (UTC)"}, {Title: "Commit"}, {Title: "Resources"},
		},
	}
	families := map[state.Ref][]engine.StackSummary{}
	for _, s := range all {
		if !stackname.Nested(s.Stack) {
			families[s.Ref] = nil
		}
	}
	for _, s := range all {
		owner := state.Ref{Stack: stackname.Top(s.Stack), Region: s.Region}
		if _, listed := families[owner]; !listed {
			owner = s.Ref
		}
		families[owner] = append(families[owner], s)
	}
	for _, s := range all {
		family := families[s.Ref]
		if family == nil {
			continue
		}
		outcome, when, commit := "unknown", "", ""
		movedTo := successors(family)
		if fate := fateText(s, movedTo, all); fate != "" {
			outcome, s.LastRun, movedTo = fate, nil, nil // the note has nothing to add about them
		} else if e := s.LastRun; e != nil {
			outcome, when, commit = lastRunText(e), minuteText(e.Started), commitText(e.Origin)
			t.Commits = append(t.Commits, e.Origin.Commit, s.LastSuccess.Commit)
		}
		t.Rows = append(t.Rows, []string{s.Stack, s.Region, outcome, when, commit, resourceCount(family)})
		name := s.Stack
		if slices.ContainsFunc(all, func(o engine.StackSummary) bool { return o.Stack == s.Stack && o.Region != s.Region }) {
			name = RefText(s.Ref)
		}
		if note := statusNote(s, family, movedTo, now); note != "" {
			t.Notes = append(t.Notes, name+": "+note)
		}
	}
	if t.Rows == nil {
		t.Notes = []string{"No stacks found in state."}
	}
	return t
}

// fateText says what became of a stack whose resources have all moved. It returns "" for any other stack, and if
// the last run needs attention. The deploys of a renamed stack no longer do.
func fateText(s engine.StackSummary, movedTo []string, all []engine.StackSummary) string {
	if movedTo == nil || (s.LastRun != nil && s.LastRun.Command == "destroy") {
		return ""
	}
	for _, other := range all {
		if other.Region == s.Region && other.Record != nil && slices.Contains(other.Record.FormerNames, s.Stack) {
			return "renamed to " + other.Stack
		}
	}
	if s.LastRun != nil && s.LastRun.Outcome != engine.RunSucceeded {
		return ""
	}
	return "moved to " + strings.Join(movedTo, ", ")
}

// lastRunText says how a stack's latest run ended. An outcome that needs attention is in capitals.
func lastRunText(e *engine.HistoryEntry) string {
	text := spaced(string(e.Outcome))
	switch {
	case e.Command == "rollback" && e.Outcome == engine.RunSucceeded:
		return "ROLLED BACK"
	case e.Command != "deploy":
		text = report.Line(e.Command + " " + text)
	}
	if e.Outcome == engine.RunSucceeded || e.Outcome == engine.RunRunning {
		return text
	}
	return strings.ToUpper(text)
}

// resourceCount counts the resources of a stack and its nested stacks.
func resourceCount(family []engine.StackSummary) string {
	n := 0
	for _, s := range family {
		switch {
		case s.Record != nil:
			n += len(s.Record.Resources)
		case !s.Stateless:
			return "unknown"
		}
	}
	if successors(family) != nil { // only the entries of emptied nested stacks remain
		return "0"
	}
	return strconv.Itoa(n)
}

// statusNote says what a stack's row cannot show, or returns "". It gives no advice while a run holds the lock.
func statusNote(s engine.StackSummary, family []engine.StackSummary, movedTo []string, now time.Time) string {
	if s.Lock != nil && !s.Lock.Expired(now) {
		return lockText(s.Lock, now) + "."
	}
	var facts []string
	if movedTo != nil {
		facts = append(facts, "its resources moved to "+strings.Join(movedTo, ", "))
	}
	pending := 0
	for _, member := range family {
		pending += member.Pending
	}
	if pending > 0 {
		facts = append(facts, amount.Of(pending, "operation")+" "+amount.Form(pending, "is", "are")+" pending")
	}
	e, next := s.LastRun, ""
	switch {
	case e == nil, e.Command == "deploy" && e.Outcome == engine.RunSucceeded:
		return sentences(facts, "")
	case e.Command == "destroy":
		next = "Next: destroy again, or deploy."
	case e.Outcome == engine.RunRolledBack && s.Undoable: // an automatic rollback reverts only its own run
		facts = append(facts, "changes of an earlier deploy that did not complete remain")
		next = "Next: deploy again, or roll back."
	case e.Outcome == engine.RunSucceeded, e.Outcome == engine.RunRolledBack:
	case s.Undoable:
		next = "Next: deploy again, or roll back."
	default:
		next = "Next: deploy again."
	}
	if s.LastSuccess.Commit != "" {
		facts = append(facts, "last success "+commitText(s.LastSuccess))
	}
	if facts == nil && next != "" {
		facts = append(facts, "the last "+report.Line(e.Command)+" did not complete")
	}
	return sentences(facts, next)
}

// successors returns the stacks that took over the resources of a stack that has none left, as after a rename.
func successors(family []engine.StackSummary) (names []string) {
	for _, s := range family {
		for _, id := range s.Record.LogicalIDs() {
			if s.Record.Row(id).ResourceType != stackname.NestedType {
				return nil
			}
		}
		if s.Record == nil {
			continue
		}
		for _, id := range s.Record.MovedTo.Keys() {
			stack, _, _ := strings.Cut(s.Record.MovedTo.String(id), ".")
			if top := stackname.Top(stack); top != stackname.Top(s.Stack) && !slices.Contains(names, top) {
				names = append(names, top)
			}
		}
	}
	return names
}

func sentences(facts []string, next string) string {
	if facts == nil {
		return ""
	}
	return strings.TrimSpace(strings.Join(facts, "; ") + ". " + next)
}
