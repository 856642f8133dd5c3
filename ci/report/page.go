package report

import (
	"cmp"
	"slices"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/amount"
	"github.com/org/cdkd-action/internal/guide"
)

// Markdown renders a run in full.
func Markdown(run *result.Run) string {
	o := outlineOf(ownPart(run), markdownStyle)
	return o.body() + o.appendix(true) + o.footer()
}

// footer says what the plan was compared with, how to see more, and which run it was.
func (o *outline) footer() string {
	run := o.run
	var parts []string
	if againstBaseApp(run) {
		parts = append(parts, "compared with the base branch, because the run has no AWS credentials. Deployed resources may differ, so this does not count as a reviewed plan")
	} else if fromTemplates(run) && run.Changed() { // otherwise the headline says so
		parts = append(parts, "compared with "+baseline(run))
	}
	if planned(run) {
		parts = append(parts, o.deployedCommits()...)
		if o.hidden != "" {
			parts = append(parts, "to see a hidden value, add "+code(o.hidden)+" to `show-values`")
		}
	}
	if run.RunID != "" {
		parts = append(parts, "run "+htmlCode(run.RunID))
	}
	if run.PlanDigest != "" {
		parts = append(parts, "plan "+htmlCode(run.PlanDigest))
	}
	if len(parts) == 0 {
		return ""
	}
	return withFooter("", sentence(strings.Join(parts, " · ")))
}

// withFooter adds a line to the small print that ends a report.
func withFooter(markdown, line string) string {
	const start, end = "\n<sub>", "</sub>\n"
	if before, ok := strings.CutSuffix(markdown, end); ok {
		return before + "<br>" + line + end
	}
	return markdown + start + line + end
}

func (o *outline) body() string {
	run := o.source
	p := &page{run: o.run}
	p.line("### " + o.headline)
	if text := o.behind(); text != "" {
		p.alert("WARNING", text)
	}
	p.stackRenames(run)
	p.check(o)
	renames, pages := renameAdviceMarkdown(run), pagesOf(run)
	if o.renameCausesErrors() {
		p.renames(o, renames)
		links := []string{guide.Renaming.URL(run.Version)}
		if o.onlyRenamesRefused() {
			links, pages = append(links, pages...), nil
		}
		p.see(links)
		renames, p.renameShown = "", true
	}
	p.verdict(o)
	p.refusals(o)
	p.problems(o)
	p.gaps(o)
	if len(o.refusals) > 0 { // the advice is their remedy
		p.renames(o, renames)
		renames = ""
	}
	p.see(pages)
	p.nextSteps(o)
	p.risks(o)
	p.destructive(o)
	p.renames(o, renames)
	p.block(o.access.markdown())
	p.warnings(o)
	p.block(o.shipped(run.Release))
	p.removedStacks(run)
	p.appErrors()
	if !planned(run) {
		p.remainders(o)
	}
	p.moves(o)
	if planned(run) {
		p.changes(o)
		p.pending(o)
		p.routine(o)
		p.awaitedRelease(o)
	} else {
		p.pastPlans(o)
	}
	p.outputs(o)
	p.appWarnings(run.AppWarnings)
	return p.b.String()
}

// A page is Markdown under construction: blocks with a blank line between.
type page struct {
	run *result.Run
	b   strings.Builder

	renameShown    bool // the advice on a likely rename precedes the errors
	omissionsShown bool // they precede that advice
	inFold         bool // GitHub renders no alert there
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
	if !p.inFold {
		b.WriteString("> [!" + kind + "]\n")
	}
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

// remainders lists the resources that were retained in AWS, and those that may not be ready yet.
func (p *page) remainders(o *outline) {
	var retained, unawaited []remainder
	for _, a := range o.aftermaths() {
		retained, unawaited = append(retained, a.retained...), append(unawaited, a.unawaited...)
	}
	p.remainderTable("<b>Retained by DeletionPolicy:</b> ", "Physical ID", retained)
	p.remainderTable("<b>Not waited for</b>, possibly not ready yet: ", "Status command", unawaited)
}

func (p *page) remainderTable(title, detail string, all []remainder) {
	p.uncountedTable(title+amount.Of(len(all), "resource"), detail, all)
}

func (p *page) uncountedTable(title, detail string, all []remainder) {
	var rows [][]string
	for _, r := range all {
		rows = append(rows, []string{code(r.stack), code(r.name), code(r.typ), code(r.detail)})
	}
	if len(rows) > 0 {
		p.folded(title, len(rows) <= maxExpandedLines, func() {
			p.line(table([]string{"Stack", "Resource", "Type", detail}, rows))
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
func (p *page) outputs(o *outline) {
	if planned(p.run) {
		return
	}
	var rows [][]string
	for _, a := range o.aftermaths() {
		for _, output := range a.outputs {
			stack := ""
			if len(p.run.Stacks) > 1 {
				stack = code(a.stack.Name + p.run.Apart(a.stack))
			}
			rows = append(rows, []string{stack, code(output[0]), code(shorten(output[1], maxCellLength))})
		}
	}
	if len(rows) == 0 {
		return
	}
	p.folded("Outputs", completed(p.run.Outcome) && len(rows) <= maxExpandedLines, func() {
		p.line(table([]string{"Stack", "Output", "Value"}, rows))
	})
}

func (p *page) madeByCDK(n int) {
	if n > 0 {
		p.line("Not shown: " + generatedOutputs(n) + ".")
	}
}
