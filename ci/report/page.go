package report

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/org/cdkd-action/engine/amount"
	"github.com/org/cdkd-action/engine/exposure"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/awserror"
)

// Comment renders a run for a pull request: [Markdown], truncated to limit bytes. rest is a
// sentence that says where to find the full report.
func Comment(run *result.Run, limit int, rest string) string {
	return Fit(Markdown(run), limit, rest)
}

// Markdown renders a run in full.
func Markdown(run *result.Run) string { return body(run) + newResources(run) + footer(run) }

func footer(run *result.Run) string {
	var parts []string
	if run.RunID != "" {
		parts = append(parts, "run "+htmlCode(run.RunID))
	}
	if run.PlanDigest != "" {
		parts = append(parts, "plan "+htmlCode(run.PlanDigest))
	}
	if len(parts) == 0 {
		return ""
	}
	return "\n<sub>" + strings.Join(parts, " · ") + "</sub>\n"
}

func body(run *result.Run) string {
	all := run
	run = shown(run)
	p := &page{run: run, listed: map[*plan.Change]bool{}, rules: rulesOf(all, run)}
	p.line("### " + title(run, code))
	if fromTemplates(run) {
		p.alert("IMPORTANT", onlyTemplates)
	}
	p.counts()
	p.message(run.Message, run.Remedy)
	for _, s := range run.Stacks {
		p.problems(s)
	}
	p.see(pagesOf(run))
	if planned(run) {
		p.risks()
		p.destructive()
		p.possibleMoves()
		p.deletions()
		p.exposures()
		p.warnings(run.Stacks...)
	} else {
		p.possibleMoves()
		p.deletions()
		p.kept()
		p.unawaited()
	}
	p.appWarnings(all.AppWarnings)
	p.moves()
	for _, s := range run.Stacks {
		p.stack(s)
	}
	p.outputs()
	return p.b.String()
}

// A page is Markdown under construction: blocks with a blank line between.
type page struct {
	run    *result.Run
	b      strings.Builder
	listed map[*plan.Change]bool // changes already listed in the alert on destructive changes
	rules  map[*plan.Plan][]exposure.Rule
}

func (p *page) line(text string) {
	if p.b.Len() > 0 {
		p.b.WriteByte('\n')
	}
	p.b.WriteString(strings.TrimRight(text, "\n ") + "\n")
}

// alert writes a GitHub alert block.
func (p *page) alert(kind, markdown string) {
	var b strings.Builder
	b.WriteString("> [!" + kind + "]\n")
	for line := range strings.Lines(markdown) {
		b.WriteString("> " + line)
	}
	p.line(b.String())
}

// table renders rows, without the columns that are empty in all of them.
func table(head []string, rows [][]string) string {
	var b strings.Builder
	used := make([]bool, len(head))
	for i := range head {
		used[i] = slices.ContainsFunc(rows, func(r []string) bool { return r[i] != "" })
	}
	write := func(cells []string) {
		for i, c := range cells {
			if used[i] {
				b.WriteString("| " + c + " ")
			}
		}
		b.WriteString("|\n")
	}
	rule := make([]string, len(head))
	for i := range rule {
		rule[i] = "---"
	}
	write(head)
	write(rule)
	for _, r := range rows {
		write(r)
	}
	return b.String()
}

// maxCellLength is the maximum length of a value in a table.
const maxCellLength = 300

// maxExpandedLines is the maximum number of lines shown without collapsing.
const maxExpandedLines = 15

// folded wraps the output of body in a collapsible section, which is expanded if open is set.
func (p *page) folded(summary string, open bool, body func()) {
	tag := "<details>"
	if open {
		tag = "<details open>"
	}
	p.line(tag + "<summary>" + summary + "</summary>")
	body()
	p.line("</details>")
}

// counts writes the line of figures below the title, such as the number of unchanged resources and
// the duration.
func (p *page) counts() {
	var parts []string
	switch {
	case planned(p.run):
		parts = outputsToDo(p.run)
		if n := PlannedCounts(p.run)[plan.NoChange]; n > 0 && p.run.Changed() {
			parts = append(parts, fmt.Sprintf("%d unchanged", n))
		}
		if idle := unchanged(p.run); len(idle) > 0 && p.run.Changed() {
			parts = append(parts, "no changes in "+idle)
		}
		longest := time.Duration(0)
		for _, s := range p.run.Stacks {
			longest = max(longest, chainTime(s))
		}
		if longest >= minShownEstimate {
			parts = append(parts, "estimated time: "+estimateText(longest)+" or more")
		}
		if p.run.DryRun {
			parts = append(parts, "dry run: nothing was written")
		}
	case p.run.Outcome == result.NoChange:
	default:
		c := p.run.Counts()
		if p.run.Outcome == result.Success {
			c = result.Counts{Unchanged: c.Unchanged} // the title already has the other counts
		}
		if text := resultCountsText(c); text != "" {
			parts = append(parts, text)
		}
		if d := p.run.Duration.Round(100 * time.Millisecond); d > 0 {
			parts = append(parts, "took "+d.String())
		}
	}
	if len(parts) > 0 {
		p.line(strings.Join(parts, " · "))
	}
}

// unchanged lists the names of the stacks without changes. Naming them tells readers that these
// stacks were checked, and not merely left out of the run.
func unchanged(run *result.Run) string {
	var names []string
	for _, s := range run.Stacks {
		if s.Outcome == result.NoChange && !s.Changed {
			names = append(names, code(s.Name+run.Apart(s)))
		}
	}
	return abridged(names)
}

// message writes an error message and the advice on how to fix it.
func (p *page) message(message, remedy string) {
	if message != "" {
		p.line(fence("text", wrap(shorten(awserror.Shorten(Clean(message)), maxValueLength), 100)))
	}
	if remedy != "" {
		p.line("**What to do:** " + prose(remedy))
	}
}

// problems writes everything about a stack that needs attention.
func (p *page) problems(s *result.Stack) {
	// The report of a plan shows warnings later, after the destructive changes.
	warned := len(s.Warnings) > 0 && !planned(p.run)
	if s.Message == "" && s.Remedy == "" && s.Lock == nil && len(s.Failures) == 0 && len(s.Unaddressed) == 0 && len(s.Pending) == 0 && !warned {
		return
	}
	heading, message := "#### "+code(s.Name)+" in "+code(s.Place())+outcomeSuffix(s), s.Message
	switch short := message != "" && len(message) <= 120 && !strings.Contains(message, "\n"); {
	// Put the short message in the heading, because the failures below give the details.
	case short && len(s.Failures) > 0:
		p.line(heading + ": " + prose(message))
		message = ""
	case short:
		p.line(heading)
		p.line(sentence(prose(message)))
		message = ""
	default:
		p.line(heading)
	}
	p.message(message, s.Remedy)
	if l := s.Lock; l != nil {
		text := "The lock is held by " + code(l.Owner) + " for " + code(l.Operation)
		if l.ExpiresAt > 0 {
			text += ", until " + time.UnixMilli(l.ExpiresAt).UTC().Format("2006-01-02 15:04:05 UTC") + " unless it is renewed"
		}
		p.line(text + ".")
		if l.RunURL != "" {
			p.line("Workflow run: " + code(l.RunURL))
		}
	}
	for _, f := range s.FailuresBesideLeft() {
		p.line("**" + label(f.Action) + " " + f.Verb() + ":** " + resource(f.Path, f.LogicalID, f.Type) + physical(f.PhysicalID))
		p.message(f.Message, f.Remedy)
	}
	if len(s.Unaddressed) > 0 {
		var b strings.Builder
		for _, u := range s.Unaddressed {
			if u.LogicalID == "" {
				b.WriteString("- The stack")
			} else {
				fmt.Fprintf(&b, "- %s (%s)%s", code(u.PathIn(s.Name)), code(u.Type), physical(u.PhysicalID))
			}
			if u.Reason != "" {
				b.WriteString(": " + prose(u.Reason))
			}
			if u.Remedy != "" {
				b.WriteString(". **What to do:** " + prose(u.Remedy))
			}
			b.WriteByte('\n')
		}
		p.line("**Needs attention**")
		p.line(b.String())
	}
	if len(s.Pending) > 0 {
		var b strings.Builder
		for _, o := range s.Pending {
			fmt.Fprintf(&b, "- %s (%s)%s: %s\n", code(o.LogicalID), code(o.Type), physical(o.PhysicalID), prose(pendingStatus(o)))
		}
		p.line("**Pending operations**, resumed by the next run")
		p.line(b.String())
	}
	if warned {
		p.warnings(s)
	}
}

// warnings writes the stacks' warnings, with stack names if there are several.
func (p *page) warnings(stacks ...*result.Stack) {
	var b strings.Builder
	for _, s := range stacks {
		for _, w := range s.Warnings {
			stack := ""
			if len(stacks) > 1 && !strings.Contains(w, s.Name) {
				stack = code(s.Name+p.run.Apart(s)) + ": "
			}
			b.WriteString("- " + stack + prose(w) + "\n")
		}
	}
	if b.Len() > 0 {
		p.alert("WARNING", b.String())
	}
}

// kept lists the resources that successful stacks retained in AWS, usually because of a
// DeletionPolicy. They still cost money and are no longer managed.
func (p *page) kept() {
	var rows [][]string
	p.eachPlan(func(s *result.Stack, pl *plan.Plan) {
		for _, c := range pl.Changes {
			if s.Outcome == result.Success && c.Action == plan.Retain {
				rows = append(rows, []string{code(pl.Stack + p.run.Apart(s)), code(c.LogicalID), code(c.Type), code(c.PhysicalID)})
			}
		}
	})
	if len(rows) > 0 {
		p.folded("<b>Retained by DeletionPolicy:</b> "+amount.Of(len(rows), "resource"), len(rows) <= maxExpandedLines, func() {
			p.line(table([]string{"Stack", "Resource", "Type", "Physical ID"}, rows))
		})
	}
}

// unawaited lists the resources that may not be ready yet, with commands to check them.
func (p *page) unawaited() {
	var rows [][]string
	for _, s := range p.run.Stacks {
		for _, u := range s.Unawaited {
			rows = append(rows, []string{code(u.Stack), code(u.LogicalID), code(u.Type), code(u.Command)})
		}
	}
	if len(rows) > 0 {
		p.folded("<b>Not waited for</b>, possibly not ready yet: "+amount.Of(len(rows), "resource"), len(rows) <= maxExpandedLines, func() {
			p.line(table([]string{"Stack", "Resource", "Type", "Status command"}, rows))
		})
	}
}

func outcomeSuffix(s *result.Stack) string {
	if s.NotStarted {
		return " was skipped"
	}
	switch s.Outcome {
	case result.Success, result.NoChange, "":
		return ""
	case result.Failed:
		switch {
		case s.RollbackIncomplete:
			return " failed, and its rollback is incomplete"
		case s.RolledBack:
			return " failed and was rolled back"
		}
		return " failed"
	case result.Cancelled:
		return " was cancelled"
	case result.Locked:
		return " is locked"
	case result.Partial:
		if refused(&result.Run{Stacks: []*result.Stack{s}}) {
			return " was rejected"
		}
		return ": partially completed"
	}
	return " (" + string(s.Outcome) + ")"
}

// sentence capitalizes the first letter of text.
func sentence(text string) string {
	r, n := utf8.DecodeRuneInString(text)
	return string(unicode.ToUpper(r)) + text[n:]
}

// construct renders a construct path without the trailing "/Resource" that the CDK adds for a
// construct's main resource.
func construct(path string) string { return code(strings.TrimSuffix(path, "/Resource")) }

// resource names a resource in a sentence. A deleted resource has no construct path,
// because the state does not store it.
func resource(path, logicalID, resourceType string) string {
	if path == "" {
		return code(logicalID) + " (" + code(resourceType) + ")"
	}
	return construct(path) + " (" + code(logicalID) + ", " + code(resourceType) + ")"
}

// resourceCell names a resource in a table.
func resourceCell(c *plan.Change) string {
	if c.Path == "" {
		return code(c.LogicalID)
	}
	return construct(c.Path) + " (" + code(c.LogicalID) + ")"
}

func physical(id string) string {
	if id == "" {
		return ""
	}
	return ", " + code(id)
}

func label(a plan.Action) string {
	return sentence(cmp.Or(labelsOf[a], "change"))
}

// outputs writes the stack outputs. A short list is expanded if the run made changes.
func (p *page) outputs() {
	if planned(p.run) {
		return
	}
	var rows [][]string
	made := 0
	for _, s := range p.run.Stacks {
		for name, v := range s.Outputs.All() {
			if madeByCDK(name) {
				made++
				continue
			}
			stack := ""
			if len(p.run.Stacks) > 1 {
				stack = code(s.Name + p.run.Apart(s))
			}
			rows = append(rows, []string{stack, code(name), code(shorten(outputValue(v), maxCellLength))})
		}
	}
	if len(rows) == 0 {
		return
	}
	p.folded("Outputs", p.run.Changed() && len(rows) <= maxExpandedLines, func() {
		p.line(table([]string{"Stack", "Output", "Value"}, rows))
		p.madeByCDK(made)
	})
}

// madeByCDK reports whether the CDK generated an output for a cross-stack reference. Such outputs
// are numerous and not written by the user.
func madeByCDK(name string) bool {
	if _, export, ok := strings.Cut(name, ":"); ok {
		name = export
	}
	return strings.HasPrefix(name, "ExportsOutput") || strings.HasPrefix(name, "PublishOutputRef") || strings.HasPrefix(name, "PublishOutputFnGetAtt")
}

func (p *page) madeByCDK(n int) {
	if n > 0 {
		p.line("Not shown: " + amount.Of(n, "output") + " generated by the CDK for cross-stack references.")
	}
}

func outputValue(v any) string {
	text, ok := value.Text(v)
	if !ok {
		text = value.JSON(v)
	}
	return unmark(text)
}
