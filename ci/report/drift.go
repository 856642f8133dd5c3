package report

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/org/cdkd-action/engine/amount"
	"github.com/org/cdkd-action/engine/drift"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/result"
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
		subject = "stack " + name(driftedStackName(stacks[0]))
	}
	found := run.Count(result.DriftFound, result.DriftDeleted)
	settled, partly := 0, 0
	for _, s := range run.Stacks {
		settled += s.Settled()
		partly += len(driftedWhere(s, func(r *result.DriftedResource) bool { return r.Partly }))
	}
	verb := map[result.DriftMode]string{result.DriftAccept: "accepted", result.DriftRevert: "reverted"}[run.Mode]
	changed, rest := settled+partly, ""
	if partly > 0 && settled == 0 {
		verb = "partly " + verb
	} else if partly > 0 {
		rest = fmt.Sprintf(", %d of them only partly", partly)
	}
	if found > changed {
		rest += fmt.Sprintf("; %d unresolved", found-changed)
	}
	switch {
	case run.Outcome == result.Cancelled && run.Mode == result.DriftRevert && found > 0:
		return fmt.Sprintf("Drift revert of %s was cancelled after %d of %s%s", subject, changed, amount.Of(found, "resource"), driftLockSuffix(run))
	case run.Message != "" && run.Outcome == result.Cancelled:
		return "Drift detection was cancelled" + driftLockSuffix(run)
	case run.Message != "":
		return "Drift detection failed"
	case len(run.Stacks) == 0:
		return "No stacks to check for drift"
	case found == 0 && noStackCompared(run.Stacks):
		return strings.ToUpper(subject[:1]) + subject[1:] + " could not be compared"
	case found == 0 && run.Outcome == result.NoChange:
		return "No drift in " + subject
	case found == 0:
		return "No drift was found in " + subject + ", but some resources could not be compared"
	case verb != "" && run.DryRun:
		return fmt.Sprintf("Drift would be %s for %d of %s in %s%s", verb, changed, amount.Of(found, "resource"), subject, rest)
	case verb != "":
		return fmt.Sprintf("Drift %s for %d of %s in %s%s", verb, changed, amount.Of(found, "resource"), subject, rest)
	}
	return fmt.Sprintf("%s %s drifted in %s", amount.Of(found, "resource"), amount.Form(found, "has", "have"), subject)
}

// driftLockSuffix says whether a cancelled run has released its lock. It holds one at a time.
func driftLockSuffix(run *result.DriftRun) string {
	i := slices.IndexFunc(run.Stacks, func(s *result.DriftedStack) bool { return s.LockReleased != nil })
	switch {
	case i < 0:
		return ""
	case *run.Stacks[i].LockReleased:
		return "; the lock was released"
	}
	return "; the stack " + stillLocked
}

// driftedWhere returns some of a stack's resources, those with changed security settings first.
func driftedWhere(s *result.DriftedStack, keep func(*result.DriftedResource) bool) []*result.DriftedResource {
	var first, rest []*result.DriftedResource
	for i := range s.Resources {
		switch r := &s.Resources[i]; {
		case !keep(r):
		case securityChanges(r) != nil:
			first = append(first, r)
		default:
			rest = append(rest, r)
		}
	}
	return append(first, rest...)
}

// driftedStackName returns a nested stack's construct path, or else the stack's name.
func driftedStackName(s *result.DriftedStack) string { return cmp.Or(s.Path, s.Name) }

// driftedName returns a resource's construct path, or else its logical ID.
func driftedName(r *result.DriftedResource) string { return cmp.Or(ConstructName(r.Path), r.LogicalID) }

// securityChanges returns the security settings of a resource that have drifted.
func securityChanges(r *result.DriftedResource) (properties []string) {
	for _, d := range r.Differences {
		if d.Security {
			properties = append(properties, d.Path.Property())
		}
	}
	return distinct(properties)
}

// securityDrift describes each resource with changed security settings.
func securityDrift(run *result.DriftRun, name func(string) string) (all []string) {
	for _, s := range run.Stacks {
		for _, r := range driftedWhere(s, func(r *result.DriftedResource) bool { return securityChanges(r) != nil }) {
			where := name(cmp.Or(ConstructName(r.Path), driftedStackName(s)+"."+r.LogicalID))
			all = append(all, where+": "+name(strings.Join(securityChanges(r), ", ")))
		}
	}
	return all
}

// excusedChanges lists the differences that are not drift, by resource and owner. It shows no values.
func excusedChanges(s *result.DriftedStack, name func(string) string) (all []string) {
	for _, r := range s.Resources {
		var reasons []string
		paths := map[string][]string{}
		for _, e := range r.Excused {
			reason := "ignored"
			switch e.Kind {
			case drift.Owned:
				reason = "changed by " + name(e.Owner)
			case drift.New:
				reason = "new in AWS"
			}
			reasons, paths[reason] = append(reasons, reason), append(paths[reason], name(e.Path.Dotted()))
		}
		for _, reason := range distinct(reasons) {
			all = append(all, name(driftedName(&r))+": "+strings.Join(distinct(paths[reason]), ", ")+" ("+reason+")")
		}
	}
	return all
}

// skippedChecks lists the optional checks that could not run, by reason. Many resources are only counted.
func skippedChecks(s *result.DriftedStack, name, text func(string) string) (all []string) {
	var order []result.SkippedCheck
	resources := map[result.SkippedCheck][]string{}
	for _, r := range driftedWhere(s, func(r *result.DriftedResource) bool { return r.NotChecked != nil }) {
		if resources[*r.NotChecked] == nil {
			order = append(order, *r.NotChecked)
		}
		resources[*r.NotChecked] = append(resources[*r.NotChecked], name(driftedName(r)))
	}
	for _, skipped := range order {
		subject := strings.Join(resources[skipped], ", ")
		if n := len(resources[skipped]); n > maxSkippedNames {
			subject = amount.Of(n, "resource")
		}
		all = append(all, skipped.Check+" of "+subject+": "+text(skipped.Reason))
	}
	return all
}

const maxSkippedNames = 3

func (p *page) notChecked(items []string) {
	if len(items) > 0 {
		p.line("Not checked:\n\n- " + strings.Join(items, "\n- "))
	}
}

// driftNotes returns the remarks that follow a resource's differences.
func driftNotes(run *result.DriftRun, r *result.DriftedResource) (notes []string) {
	if r.Unverified != "" && run.Mode == result.DriftDetect {
		notes = append(notes, "may not be drift: "+r.Unverified)
	}
	if run.Mode == result.DriftDetect {
		notes = append(notes, r.Advice)
	}
	for _, risk := range r.Risks {
		notes = append(notes, "risk of the revert: "+risk)
	}
	return distinct(append(notes, driftAction(run, r)))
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
	path                 string
	expected, actual     any
	hidden               bool
	undeclared, security bool
	// entries is set if entries were only added to a list, or only removed. The list may have others.
	entries bool
}

func (d shownDifference) edits() []edit {
	return compare(nil, plan.PropertyChange{Path: d.path, Old: d.expected, New: d.actual, HasOld: d.expected != nil, HasNew: d.actual != nil})
}

// differences returns a resource's redacted differences, those of security settings first.
func differences(w view, r *result.DriftedResource) []shownDifference {
	var first, rest []shownDifference
	for _, d := range r.Differences {
		if d.Security {
			first = append(first, showDifference(w, r, d))
		} else {
			rest = append(rest, showDifference(w, r, d))
		}
	}
	return append(first, rest...)
}

func showDifference(w view, r *result.DriftedResource, d drift.Difference) shownDifference {
	s := shownDifference{path: oneLine(d.Path.String()), hidden: d.Hidden, undeclared: d.Undeclared, security: d.Security}
	_, removed := d.Expected.([]any)
	_, added := d.Actual.([]any)
	onlyRemoved, onlyAdded := removed && d.Actual == nil, added && d.Expected == nil
	s.entries = onlyRemoved || onlyAdded
	if !d.Hidden {
		red, at := w.driftRedactor(r), members(d.Path)
		s.expected = red.at(r.Type, at, d.Expected)
		s.actual = markChanged(s.expected, d.Expected != nil, red.at(r.Type, at, d.Actual))
	}
	return s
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
	t.driftedStack(run, s)
	return string(t)
}

func (t *lines) driftedStack(run *result.DriftRun, s *result.DriftedStack) {
	name := oneLine(driftedStackName(s)) + " in " + oneLine(s.Place())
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
	where := oneLine(r.PhysicalID)
	if r.Path != "" {
		where += " at " + oneLine(ConstructName(r.Path))
	}
	switch r.Drift {
	case result.DriftDeleted:
		t.add("  [-] %s %s: deleted", what, where)
	case result.DriftFound:
		t.add("  [~] %s %s", what, where)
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
	for _, text := range driftNotes(run, r) {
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
	case r.Partly && run.DryRun:
		return "would be " + verb + ", except " + r.Left
	case r.Partly:
		return verb + ", except " + r.Left
	case r.Left != "":
		return "not " + verb + ": " + r.Left
	}
	return ""
}

// DriftMarkdown renders a full drift result for the step summary or a comment.
func DriftMarkdown(run *result.DriftRun) string {
	p := &page{}
	p.line("### " + sentence(driftTitle(run, code)))
	p.message(run.Message, run.Remedy)
	if acceptedDeclared(run) {
		p.line(changedBack)
	}
	p.securityDrift(run)
	if len(run.Omissions) > 0 {
		p.alert("WARNING", omissionItems(run.Omissions))
	}
	for _, s := range run.Stacks {
		if s.Drifted() || s.Incomparable() || len(run.Stacks) > 1 {
			p.line("#### " + code(driftedStackName(s)) + " in " + placeMarkdown(s.Region, s.Account))
		}
		p.driftedStack(run, s)
		p.driftRemedies(run, s)
	}
	p.see(driftPages(run))
	return p.b.String()
}

func (p *page) securityDrift(run *result.DriftRun) {
	if changes := securityDrift(run, code); changes != nil {
		p.alert("CAUTION", "Security settings changed:\n\n- "+strings.Join(changes, "\n- ")+"\n")
	}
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
	for _, r := range driftedWhere(s, func(r *result.DriftedResource) bool { return r.Drift != result.InSync }) {
		switch r.Drift {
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
			rows = append(rows, []string{code(driftedName(r)), code(r.Type), code(r.PhysicalID), prose(driftAction(run, r))})
		}
		p.alert("CAUTION", "Deleted outside of a deploy:\n\n"+table([]string{"Resource", "Type", "Physical ID", ""}, rows))
	}
	if len(found) > 0 {
		p.line("Changed outside of a deploy, expected (−) and actual (+):")
	}
	for _, r := range found {
		name := "**" + code(r.LogicalID) + "** ("
		if r.Path != "" {
			name = "**" + code(ConstructName(r.Path)) + "** (" + code(r.LogicalID) + ", "
		}
		p.line(name + code(r.Type) + physical(r.PhysicalID) + ")")
		p.line(fence("diff", driftLines(run, r)))
		for _, text := range driftNotes(run, r) {
			p.line(prose(sentence(text)))
		}
	}
	p.notChecked(skippedChecks(s, code, prose))
	if excused := excusedChanges(s, code); excused != nil {
		p.folded("Not drift: "+amount.Of(len(excused), "change"), false, func() { p.line("- " + strings.Join(excused, "\n- ")) })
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
		if d.undeclared {
			fmt.Fprintf(&b, "# %s: not declared in the app\n", d.path)
		}
	}
	for _, g := range r.Gaps {
		fmt.Fprintf(&b, "# %s: not compared: %s\n", oneLine(g.Path.String()), g.Why)
	}
	return b.String()
}
