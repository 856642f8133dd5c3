package report

import (
	"cmp"
	"slices"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/org/cdkd-action/engine/amount"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/result"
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
	o := outlineOf(run, markdownStyle)
	p := &page{run: o.run}
	p.line("### " + o.headline)
	if fromTemplates(run) {
		p.alert("IMPORTANT", onlyTemplates)
	}
	p.verdict(o)
	p.refusals(o)
	p.problems(o)
	renames := renameAdviceMarkdown(run)
	if len(o.refusals) > 0 { // the advice is their remedy
		p.block(renames)
		renames = ""
	}
	p.see(pagesOf(run))
	p.risks(o)
	p.destructive(o)
	p.block(renames)
	p.block(o.access.markdown())
	p.warnings(o)
	if !planned(run) {
		p.kept(o)
		p.unawaited(o)
	}
	p.appWarnings(run.AppWarnings)
	p.moves(o)
	p.listings(o)
	p.outputs()
	return p.b.String()
}

// A page is Markdown under construction: blocks with a blank line between.
type page struct {
	run *result.Run
	b   strings.Builder
}

// block writes Markdown that may be empty.
func (p *page) block(markdown string) {
	if markdown != "" {
		p.line(markdown)
	}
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

// verdict writes the notes and figures below the headline.
func (p *page) verdict(o *outline) {
	p.block(strings.Join(o.notes, " "))
	figures := o.figures
	finished := !planned(p.run) && p.run.Outcome != result.NoChange
	if d := p.run.Duration.Round(100 * time.Millisecond); d > 0 && finished {
		figures = append(slices.Clip(figures), "took "+d.String())
	}
	if len(figures) > 0 {
		p.line(sentence(strings.Join(figures, " · ")))
	}
}

// kept lists the resources that successful stacks retained in AWS, usually because of a
// DeletionPolicy. They still cost money and are no longer managed.
func (p *page) kept(o *outline) {
	var rows [][]string
	for _, in := range o.scopes {
		for _, c := range in.plan.Changes {
			if in.stack.Outcome == result.Success && c.Action == plan.Retain {
				rows = append(rows, []string{code(in.plan.Stack + p.run.Apart(in.stack)), code(in.name(c.LogicalID)), code(c.Type), code(c.PhysicalID)})
			}
		}
	}
	if len(rows) > 0 {
		p.folded("<b>Retained by DeletionPolicy:</b> "+amount.Of(len(rows), "resource"), len(rows) <= maxExpandedLines, func() {
			p.line(table([]string{"Stack", "Resource", "Type", "Physical ID"}, rows))
		})
	}
}

// unawaited lists the resources that may not be ready yet, with commands to check them.
func (p *page) unawaited(o *outline) {
	var rows [][]string
	for _, s := range p.run.Stacks {
		for _, u := range s.Unawaited {
			rows = append(rows, []string{code(u.Stack), code(o.scopeOf(s).nameBelow(u.LogicalID)), code(u.Type), code(u.Command)})
		}
	}
	if len(rows) > 0 {
		p.folded("<b>Not waited for</b>, possibly not ready yet: "+amount.Of(len(rows), "resource"), len(rows) <= maxExpandedLines, func() {
			p.line(table([]string{"Stack", "Resource", "Type", "Status command"}, rows))
		})
	}
}

// sentence capitalizes the first letter of text.
func sentence(text string) string {
	r, n := utf8.DecodeRuneInString(text)
	return string(unicode.ToUpper(r)) + text[n:]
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

func (p *page) madeByCDK(n int) {
	if n > 0 {
		p.line("Not shown: " + generatedOutputs(n) + ".")
	}
}
