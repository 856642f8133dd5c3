package report

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/org/cdkd-action/engine/amount"
	"github.com/org/cdkd-action/engine/drift"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/advice"
	"github.com/org/cdkd-action/internal/awserror"
)

// DriftTitle summarizes a drift result in one line.
func DriftTitle(run *result.DriftRun) string { return driftTitle(run, oneLine) }

func driftTitle(run *result.DriftRun, name func(string) string) string {
	stacks := run.Stacks
	if run.Drifted() {
		stacks = slices.DeleteFunc(slices.Clone(stacks), func(s *result.DriftedStack) bool { return !s.Drifted() })
	}
	subject := amount.Of(len(stacks), "stack")
	if len(stacks) == 1 {
		subject = "stack " + name(stacks[0].Name)
	}
	found := run.Count(result.DriftFound, result.DriftDeleted)
	settled := 0
	for _, s := range run.Stacks {
		settled += s.Settled()
	}
	verb := map[result.DriftMode]string{result.DriftAccept: "accepted", result.DriftRevert: "reverted"}[run.Mode]
	rest := ""
	if found > settled {
		rest = fmt.Sprintf("; %d unresolved", found-settled)
	}
	switch {
	case run.Message != "" && run.Outcome == result.Cancelled:
		return "Drift detection was cancelled"
	case run.Message != "":
		return "Drift detection failed"
	case found == 0 && noStackCompared(run.Stacks):
		return strings.ToUpper(subject[:1]) + subject[1:] + " could not be compared"
	case found == 0 && run.Outcome == result.NoChange:
		return "No drift in " + subject
	case found == 0:
		return "No drift was found in " + subject + ", but some resources could not be compared"
	case verb != "" && run.DryRun:
		return fmt.Sprintf("Drift would be %s for %d of %s in %s%s", verb, settled, amount.Of(found, "resource"), subject, rest)
	case verb != "":
		return fmt.Sprintf("Drift %s for %d of %s in %s%s", verb, settled, amount.Of(found, "resource"), subject, rest)
	}
	return fmt.Sprintf("%s %s drifted in %s", amount.Of(found, "resource"), amount.Form(found, "has", "have"), subject)
}

// noStackCompared reports whether no stack could be compared.
func noStackCompared(stacks []*result.DriftedStack) bool {
	return len(stacks) > 0 && !slices.ContainsFunc(stacks, func(s *result.DriftedStack) bool { return s.Message == "" || s.Resources != nil })
}

// driftCounts formats the number of resources with each drift result.
func driftCounts(s *result.DriftedStack) string {
	var parts []string
	for _, c := range []struct {
		is   result.Drift
		text string
	}{
		{result.DriftFound, "changed"}, {result.DriftDeleted, "deleted"}, {result.InSync, "in sync"},
		{result.DriftUnsupported, "unsupported"}, {result.DriftRefused, "not comparable"},
		{result.DriftOpen, "with a pending operation"}, {result.DriftFailed, "unreadable"},
	} {
		if n := s.Count(c.is); n > 0 {
			parts = append(parts, fmt.Sprintf("%d %s", n, c.text))
		}
	}
	if len(parts) == 0 {
		return "no resources"
	}
	return strings.Join(parts, " · ")
}

// A shownDifference is a drift difference with redacted values.
type shownDifference struct {
	path             string
	expected, actual any
	hidden           bool
}

func (d shownDifference) edits() []edit {
	return compare(nil, plan.PropertyChange{Path: d.path, Old: d.expected, New: d.actual, HasOld: d.expected != nil, HasNew: d.actual != nil})
}

// differences returns a resource's redacted differences.
func differences(w view, r *result.DriftedResource) []shownDifference {
	var out []shownDifference
	for _, d := range r.Differences {
		s := shownDifference{path: oneLine(d.Path.String()), hidden: d.Hidden}
		if !d.Hidden {
			red, at := w.redactor(r.LogicalID, r.Type), members(d.Path)
			s.expected = red.at(r.Type, at, d.Expected)
			s.actual = markChanged(s.expected, d.Expected != nil, red.at(r.Type, at, d.Actual))
		}
		out = append(out, s)
	}
	return out
}

// members returns the names in a path without list indexes, as the redactor expects.
func members(p drift.Path) (names []string) {
	for _, step := range p {
		if name, ok := step.(string); ok {
			names = append(names, name)
		}
	}
	return names
}

// DriftText renders a drift result for the end of a log.
func DriftText(run *result.DriftRun) string {
	var t lines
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
	return b + "\n"
}

// DriftedStackText renders one stack's drift for a confirmation prompt.
func DriftedStackText(run *result.DriftRun, s *result.DriftedStack) string {
	var t lines
	t.driftedStack(run, s)
	return string(t)
}

func (t *lines) driftedStack(run *result.DriftRun, s *result.DriftedStack) {
	name := oneLine(s.Name) + " in " + oneLine(s.Place())
	if s.Message != "" {
		*t = append(*t, messageText(s.Message, s.Remedy, "Stack "+name+": ")...)
		if s.Resources == nil {
			return
		}
	}
	t.add("Stack %s: %s", name, driftCounts(s))
	for i := range s.Resources {
		t.driftedResource(run, &s.Resources[i])
	}
}

func (t *lines) driftedResource(run *result.DriftRun, r *result.DriftedResource) {
	what := fmt.Sprintf("%s (%s)", oneLine(r.LogicalID), oneLine(r.Type))
	switch r.Drift {
	case result.InSync:
		return
	case result.DriftDeleted:
		t.add("  [-] %s %s: deleted", what, oneLine(r.PhysicalID))
	case result.DriftFound:
		t.add("  [~] %s %s", what, oneLine(r.PhysicalID))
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
		if d.expected == nil {
			t.add("          expected: undefined")
		}
		t.edits(d.path, d.edits(), "expected:", "actual:  ")
		if d.actual == nil {
			t.add("          actual:   undefined")
		}
	}
	for _, g := range r.Gaps {
		t.add("      - %s: not compared: %s", oneLine(g.Path.String()), g.Why)
	}
	if text := driftAction(run, r); text != "" {
		t.add("      %s", awserror.Shorten(oneLine(text)))
	}
}

// driftAction describes whether a resource's drift was accepted or reverted. It returns "" if neither was
// attempted.
func driftAction(run *result.DriftRun, r *result.DriftedResource) string {
	if run.Mode == result.DriftDetect {
		return ""
	}
	verb := "reverted"
	if run.Mode == result.DriftAccept {
		verb = "accepted"
	}
	switch {
	case r.Settled && run.DryRun:
		return "would be " + verb
	case r.Settled:
		return verb
	case r.Left != "":
		return "not " + verb + ": " + r.Left
	}
	return ""
}

// DriftJSON renders a drift result as JSON.
func DriftJSON(run *result.DriftRun) (string, error) {
	o := value.NewObject("command", "drift", "outcome", string(run.Outcome), "drifted", run.Drifted())
	setText(o, "failureReason", string(run.Reason))
	setText(o, "message", run.Message)
	setText(o, "remedy", run.Remedy)
	setText(o, "page", run.Page)
	o.Set("stacks", list(run.Stacks, func(s *result.DriftedStack) *value.Object {
		n := value.NewObject("stackName", s.Name, "region", s.Region, "outcome", string(s.Outcome), "drifted", s.Drifted())
		setText(n, "account", s.Account)
		setText(n, "message", s.Message)
		setText(n, "remedy", s.Remedy)
		setText(n, "page", s.Page)
		setTrue(n, "declined", s.Declined)
		n.Set("resources", list(s.Resources, func(r result.DriftedResource) *value.Object { return driftedNode(run, r) }))
		return n
	}))
	b, err := value.MarshalIndent(shownJSON(o))
	return string(b) + "\n", err
}

func driftedNode(run *result.DriftRun, r result.DriftedResource) *value.Object {
	n := value.NewObject("logicalId", r.LogicalID, "resourceType", r.Type, "physicalId", r.PhysicalID, "status", string(r.Drift))
	setText(n, "reason", r.Reason)
	if r.Drift == result.InSync || r.Drift == result.DriftFound {
		baseline := "properties"
		if r.Observed {
			baseline = "observedProperties"
		}
		n.Set("baseline", baseline)
	}
	if r.Drift == result.DriftFound {
		n.Set("differences", list(differences(view{show: run.ShowValues, verbatim: true}, &r), func(d shownDifference) *value.Object {
			o := value.NewObject("path", d.path)
			if d.hidden {
				o.Set("hidden", true)
				return o
			}
			if d.expected != nil {
				o.Set("expected", d.expected)
			}
			if d.actual != nil {
				o.Set("actual", d.actual)
			}
			return o
		}))
	}
	if len(r.Gaps) > 0 {
		n.Set("notCompared", list(r.Gaps, func(g drift.Gap) *value.Object {
			return value.NewObject("path", g.Path.String(), "reason", string(g.Why))
		}))
	}
	setTrue(n, "settled", r.Settled)
	setText(n, "left", r.Left)
	return n
}

// DriftMarkdown renders a full drift result for the step summary or a comment.
func DriftMarkdown(run *result.DriftRun) string {
	p := &page{}
	p.line("### " + sentence(driftTitle(run, code)))
	p.message(run.Message, run.Remedy)
	for _, s := range run.Stacks {
		if s.Drifted() || s.Incomparable() || len(run.Stacks) > 1 {
			p.line("#### " + code(s.Name) + " in " + code(s.Place()))
		}
		p.driftedStack(run, s)
	}
	p.see(driftPages(run))
	return p.b.String()
}

// DriftIssueTitle returns the title of the issue for a stack's drift.
func DriftIssueTitle(s *result.DriftedStack) string {
	return "Drift: " + oneLine(s.Name) + " in " + oneLine(s.Place()) + " has drifted"
}

// DriftIssue renders the issue body for a drifted stack, or the closing comment if the stack is in
// sync. It includes next steps and a link to runURL, because the reader did not start the run.
func DriftIssue(run *result.DriftRun, s *result.DriftedStack, runURL string) string {
	by := ""
	if runURL != "" {
		by = " ([workflow run](" + runURL + "))"
	}
	if s.Outcome == result.NoChange || s.Outcome == result.Success {
		return "Stack " + code(s.Name) + " in " + code(s.Place()) + " is in sync again" + by + ".\n"
	}
	p := &page{}
	one := &result.DriftRun{Mode: run.Mode, DryRun: run.DryRun, ShowValues: run.ShowValues, Outcome: s.Outcome, Stacks: []*result.DriftedStack{s}}
	p.line(sentence(driftTitle(one, code)) + " in " + code(s.Place()) + by + ".")
	p.deployed(s.Deployments)
	p.driftedStack(one, s)
	revert := advice.Command("drift", s.Name, "--stack-region", s.Region, "--revert")
	accept := advice.Command("drift", s.Name, "--stack-region", s.Region, "--accept")
	p.line("**What to do:** run " + code(revert) + " to restore the deployed configuration, or " + code(accept) + " to save the current one " +
		"to state and then update the app to match. This issue is updated by each run and closed when the stack is in sync.")
	return p.b.String()
}

// NewDriftSection renders a drift result as a comment section.
func NewDriftSection(run *result.DriftRun) Section {
	return Section{
		Title: sentence(driftTitle(run, code)), Outcome: run.Outcome, Changed: run.Drifted(),
		Stacks: len(run.Stacks), Body: DriftMarkdown(run),
	}
}

func (p *page) driftedStack(run *result.DriftRun, s *result.DriftedStack) {
	p.message(s.Message, s.Remedy)
	if s.Message == "" || s.Resources != nil {
		p.line(driftCounts(s))
	}
	var gone, found, other []*result.DriftedResource
	for i := range s.Resources {
		switch r := &s.Resources[i]; r.Drift {
		case result.InSync:
		case result.DriftDeleted:
			gone = append(gone, r)
		case result.DriftFound:
			found = append(found, r)
		default:
			other = append(other, r)
		}
	}
	if len(gone) > 0 {
		var rows [][]string
		for _, r := range gone {
			rows = append(rows, []string{code(r.LogicalID), code(r.Type), code(r.PhysicalID), prose(driftAction(run, r))})
		}
		p.alert("CAUTION", "Deleted outside of a deploy:\n\n"+table([]string{"Resource", "Type", "Physical ID", ""}, rows))
	}
	if len(found) > 0 {
		p.line("Changed outside of a deploy, expected (−) and actual (+):")
	}
	for _, r := range found {
		p.line("**" + code(r.LogicalID) + "** (" + code(r.Type) + physical(r.PhysicalID) + ")")
		p.line(fence("diff", driftLines(run, r)))
		if text := driftAction(run, r); text != "" {
			p.line(prose(sentence(text)))
		}
	}
	if len(other) > 0 {
		p.folded(amount.Of(len(other), "resource")+" not compared", !slices.ContainsFunc(other, func(r *result.DriftedResource) bool { return r.Drift == result.DriftUnsupported }), func() {
			var rows [][]string
			for _, r := range other {
				rows = append(rows, []string{code(r.LogicalID), code(r.Type), prose(shorten(r.Reason, maxCellLength))})
			}
			p.line(table([]string{"Resource", "Type", "Reason"}, rows))
		})
	}
}

// driftLines renders the differences as diff lines, from expected to actual.
func driftLines(run *result.DriftRun, r *result.DriftedResource) string {
	var b strings.Builder
	for _, d := range differences(view{show: run.ShowValues}, r) {
		if d.hidden {
			fmt.Fprintf(&b, "! %s: %s\n", d.path, hiddenChanged)
		} else {
			b.WriteString(diffOf(d.path, d.edits()))
		}
	}
	for _, g := range r.Gaps {
		fmt.Fprintf(&b, "# %s: not compared: %s\n", oneLine(g.Path.String()), g.Why)
	}
	return b.String()
}
