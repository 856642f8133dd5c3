package report

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/awserror"
)

// DriftText renders a drift result for the end of a log.
func DriftText(run *result.DriftRun) string {
	piped := *run
	piped.Stacks = nil
	for _, s := range run.Stacks {
		piped.Stacks = append(piped.Stacks, withoutStoredPaths(s))
	}
	run = &piped
	var t lines
	for i, change := range securityDrift(run, oneLine) {
		if i == 0 {
			t.add("\nSecurity settings changed:")
		}
		t.add("  %s", change)
	}
	for _, s := range run.Stacks {
		t.add("")
		t.driftedStack(run, s)
	}
	b := string(t)
	if text := messageText(run.Message, run.Remedy, "") + seeText(driftPages(run)); text != "" {
		b += "\n" + text
	}
	b += "\n" + DriftTitle(run)
	if run.Duration > 0 {
		b += fmt.Sprintf(" (%s)", run.Duration.Round(100*time.Millisecond))
	}
	b += "\n"
	if acceptedDeclared(run) {
		b += changedBack + "\n"
	}
	for _, s := range run.Stacks {
		b += driftRemediesText(s)
	}
	return b
}

// DriftedStackText renders one stack's drift for a confirmation prompt.
func DriftedStackText(run *result.DriftRun, s *result.DriftedStack) string {
	var t lines
	t.driftedStack(run, withoutStoredPaths(s))
	return string(t)
}

// withoutStoredPaths returns a copy of s whose resources have only the app's paths. In the lines that
// scripts read, a path from state may only be added at the end.
func withoutStoredPaths(s *result.DriftedStack) *result.DriftedStack {
	out := *s
	out.Resources = slices.Clone(s.Resources)
	for i, r := range out.Resources {
		if r.PathIsStored {
			out.Resources[i].Path, out.Resources[i].StoredPath = "", r.Path
		}
	}
	return &out
}

func (t *lines) driftedStack(run *result.DriftRun, s *result.DriftedStack) {
	name := driftedStackPlace(s)
	if s.Message != "" {
		*t = append(*t, messageText(s.Message, s.Remedy, "Stack "+name+": ")...)
		if s.Resources == nil {
			return
		}
	}
	t.add("Stack %s: %s", name, driftCounts(s))
	for _, r := range driftedWhere(s, func(r *result.DriftedResource) bool { return r.Drift != result.InSync }) {
		t.driftedResource(run, r)
	}
	t.driftList("not checked", skippedChecks(s, oneLine, oneLine))
	t.driftList("not drift", excusedChanges(s, oneLine))
}

func (t *lines) driftList(heading string, items []string) {
	if items != nil {
		t.add("  %s:\n    %s", heading, strings.Join(items, "\n    "))
	}
}

func (t *lines) driftedResource(run *result.DriftRun, r *result.DriftedResource) {
	what := fmt.Sprintf("%s (%s)", oneLine(r.LogicalID), oneLine(r.Type))
	where, stored := oneLine(r.PhysicalID), ""
	if r.Path != "" {
		where += " at " + oneLine(ConstructName(r.Path))
	} else if r.PathIsStored && r.StoredPath != "" {
		stored = "  " + oneLine(ConstructName(r.StoredPath))
	}
	switch r.Drift {
	case result.DriftDeleted:
		t.add("  [-] %s %s: deleted%s", what, where, stored)
	case result.DriftFound:
		t.add("  [~] %s %s%s", what, where, stored)
	default:
		t.add("  [?] %s: %s", what, awserror.Shorten(oneLine(r.Reason)))
		return
	}
	for _, d := range differences(view{show: run.ShowValues}, r) {
		if d.hidden {
			t.add("      - %s: %s", d.path, hiddenChanged)
			continue
		}
		t.add("      - %s:", d.path)
		t.driftedValues(d)
		if d.undeclared {
			t.add("          not declared in the app")
		}
	}
	for _, g := range r.Gaps {
		t.add("      - %s: not compared: %s", oneLine(g.Path.String()), g.Why)
	}
	for _, text := range driftNotes(run, r, "") {
		t.add("      %s", awserror.Shorten(oneLine(text)))
	}
}

func (t *lines) driftedValues(d shownDifference) {
	edits := d.edits()
	switch {
	case d.entries:
		t.edits(d.path, edits, "removed: ", "added:   ")
	case d.expected == nil:
		t.add("          expected: undefined")
		t.edits(d.path, edits, "expected:", "actual:  ")
	case d.actual == nil:
		t.edits(d.path, edits, "expected:", "actual:  ")
		t.add("          actual:   undefined")
	case edits == nil:
		t.add("          %s", noVisibleDifference)
	default:
		t.edits(d.path, edits, "expected:", "actual:  ")
	}
}
