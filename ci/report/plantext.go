package report

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/amount"
)

// PlanText renders a plan for the log, its nested stacks after it. It starts
// with an empty line when there are changes, and ends with a line break.
func (opt TextOptions) PlanText(p *plan.Plan) string {
	if !p.Changed() {
		return noChangesText(p.Stack)
	}
	run := &result.Run{Command: "diff", Stacks: []*result.Stack{{Name: p.Stack, Region: p.Region, Plan: p}}}
	if opt.Rollback {
		run.Command, run.DryRun = "rollback", true
	}
	t := opt.layout(run)
	t.plans()
	if len(t.access.gainers(gainsPublic, gainsReads))+len(t.access.described) > 0 {
		t.paragraph(t.access.text())
	}
	return t.b.String()
}

func noChangesText(stack string) string {
	return "✓ No changes detected for stack " + oneLine(stack) + "\n"
}

// idleText describes an empty plan. That of a destroy proves nothing about AWS, because the state may be lost.
func (t *layout) idleText(stack string) string {
	if t.run.Command == "destroy" {
		return "Stack " + oneLine(stack) + " has no resources in state, so a destroy deletes nothing\n"
	}
	return noChangesText(stack)
}

// plans writes the changes of each stack. On a terminal, only the verdict names the stacks without changes.
func (t *layout) plans() {
	idle := ""
	for _, s := range t.run.Stacks {
		// A comparison of templates also finds changes outside the plan, such as a removed stack.
		if s.Plan != nil && !s.Plan.Changed() && !onlyResumes(s) && !t.Terminal && !(s.Plan.FromTemplates && s.Changed) {
			idle += t.idleText(s.Plan.Stack + t.run.Apart(s))
		}
	}
	var stacks []string
	generated := 0
	for _, l := range t.listings {
		generated += l.generated
		if onlyTotals := l.generated > 0 && !t.Terminal; onlyTotals || len(l.rows)+len(l.moves()) > 0 {
			stacks = append(stacks, t.listing(l))
		}
	}
	if generated > 0 && t.Terminal {
		stacks = append(stacks, "Not shown: "+generatedOutputs(generated)+"\n")
	}
	t.paragraph(idle + strings.Join(stacks, "\n"))
}

func (t *layout) listing(l *listing) string {
	var b strings.Builder
	switch {
	case len(l.stages) > 1:
		b.WriteString(t.fill("", "  ", "Stack "+oneLine(path.Base(l.stack.DisplayName))+" in "+t.series(l.stages)+":"))
	case l.plan == l.stack.Plan:
		b.WriteString("Stack " + oneLine(l.plan.Stack+t.run.Apart(l.stack)) + ":\n")
	default:
		b.WriteString("Nested stack: " + oneLine(l.plan.Stack) + ":\n")
	}
	rows, outputs := l.rows, []detail(nil)
	for len(rows) > 0 && rows[len(rows)-1].action == changesOutput {
		rows = rows[:len(rows)-1]
	}
	for _, r := range l.rows[len(rows):] {
		if in := r.members[0].in; t.Terminal && in.plan != in.stack.Plan {
			outputs = append(outputs, detail{path: oneLine(path.Dir(r.members[0].name)), marks: " nested stack"})
		}
		outputs = append(outputs, r.textDetails()...)
	}
	if t.Terminal {
		t.terminalRows(&b, l, rows)
	} else {
		t.pipeRows(&b, l, rows)
	}
	if outputs != nil {
		b.WriteString("  Outputs:\n" + t.detailLines(detailIndent, outputs))
	}
	if !t.Terminal {
		b.WriteString(totals(l))
	}
	return b.String()
}

const detailIndent = "      "

// pipeRows writes a line for each changed resource. Scripts rely on how these lines begin.
func (t *layout) pipeRows(b *strings.Builder, l *listing, rows []*row) {
	for _, m := range l.plan.Moves {
		fmt.Fprintf(b, "  [>] %s -> %s (%s)\n", oneLine(m.From.String()), oneLine(m.To.String()), oneLine(m.Type))
	}
	merged := t.mergedIn(l.scope)
	for _, r := range rows {
		for _, m := range r.members {
			c := m.Change
			if previous := l.revisions[c]; previous != nil && previous != c {
				fmt.Fprintf(b, "  %s %s (%s)%s  previous revision\n", sign(previous.Action), oneLine(previous.LogicalID), oneLine(c.Type), annotation(previous))
			}
			more := constructOf(c)
			if c.Action == plan.Replace || c.Action == plan.MayReplace {
				more = labelsOf[c.Action] + " " + more
			}
			if r.action == newRevision {
				more += " (new revision)"
			}
			if merged[c.LogicalID] {
				more += " (already merged)"
			}
			line := fmt.Sprintf("  %s %s (%s)%s  %s", sign(c.Action), oneLine(c.LogicalID), oneLine(c.Type), r.annotation, oneLine(more))
			b.WriteString(strings.TrimRight(line, " ") + "\n")
		}
		details := t.detailLines(detailIndent, r.textDetails())
		if len(r.members) > 1 && details != "" {
			each := fmt.Sprintf("%sall %d above:", detailIndent, len(r.members))
			if len(r.members) == 2 {
				each = detailIndent + "both:"
			}
			if joined := each + " " + strings.TrimSpace(details); !strings.Contains(joined, "\n") && columns(joined) <= t.Width {
				details = joined + "\n"
			} else {
				details = each + "\n" + details
			}
		}
		b.WriteString(details)
	}
}

// terminalRows writes the action and construct path of each row, in columns.
func (t *layout) terminalRows(b *strings.Builder, l *listing, rows []*row) {
	width := len("update")
	for _, r := range rows {
		width = max(width, len(labelsOf[r.action]))
	}
	for _, m := range l.moves() {
		from, to := l.move(m)
		b.WriteString(t.terminalRow(width, "move", oneLine(from)+" → "+oneLine(to)+shortType(m.Type), nil))
	}
	for _, r := range rows {
		text := t.each(r.names()) + shortType(r.members[0].Type)
		if len(r.members) > 1 {
			text = amount.Of(len(r.members), "resource") + ": " + t.each(r.names())
		}
		b.WriteString(t.terminalRow(width, labelsOf[r.action], text+r.annotation, r.textDetails()))
	}
}

// terminalRow returns a row with its details. width is that of the column of actions.
func (t *layout) terminalRow(width int, action, text string, details []detail) string {
	return t.fill(fmt.Sprintf("  %-*s  ", width, action), rowIndent(width), text) + t.detailLines(rowIndent(width)+"  ", details)
}

func rowIndent(width int) string { return strings.Repeat(" ", width+4) }

func shortType(typ string) string { return " (" + oneLine(strings.TrimPrefix(typ, "AWS::")) + ")" }

// textDetails returns the details of a row, with its note.
func (r *row) textDetails() []detail {
	if r.note == "" {
		return r.details
	}
	return append(slices.Clip(r.details), detail{edits: []edit{{lines: []string{"# " + oneLine(r.note)}}}})
}

// detailLines writes details like a diff, with one line for what fits on one.
func (t *layout) detailLines(indent string, details []detail) string {
	var b strings.Builder
	fits := func(text string) bool { return len(indent)+columns(text) <= t.Width }
	for _, d := range details {
		var all []string
		d.marks = d.effects()
		for _, e := range d.edits {
			if text, ok := e.arrow(); ok && fits(text+d.marks) {
				all = append(all, text)
			} else {
				all = append(all, strings.Split(strings.TrimSuffix(diffLines(e), "\n"), "\n")...)
			}
		}
		switch {
		case d.marks == "":
		case len(d.edits) == 1 && len(all) <= 2 && fits(all[len(all)-1]+d.marks):
			all[len(all)-1] += d.marks
		default:
			b.WriteString(t.fill(indent, indent+"  ", d.path+":"+d.marks))
		}
		for _, line := range all {
			b.WriteString(indent + line + "\n")
		}
	}
	return b.String()
}

// totals returns a plan's lines of totals. Scripts rely on how they begin, and on replacements
// counting as updates.
func totals(l *listing) string {
	p := l.plan
	n := p.Counts()
	text := fmt.Sprintf("%d to create, %d to update, %d to delete", n[plan.Create], n[plan.Update]+n[plan.Replace]+n[plan.MayReplace], n[plan.Delete])
	if n[plan.Retain] > 0 {
		text += fmt.Sprintf(", %d to keep in AWS", n[plan.Retain])
	}
	if len(p.Moves) > 0 {
		text += fmt.Sprintf(", %d to move", len(p.Moves))
	}
	var replacements []string
	if n[plan.Replace] > 0 {
		replacements = append(replacements, amount.Of(n[plan.Replace], "replacement"))
	}
	if n[plan.MayReplace] > 0 {
		replacements = append(replacements, amount.Of(n[plan.MayReplace], "possible replacement"))
	}
	if replacements != nil {
		text += " (updates include " + strings.Join(replacements, " and ") + ")"
	}
	if len(p.Outputs) > 0 {
		o := p.OutputCounts()
		text += fmt.Sprintf("\n%d output(s) to add, %d to change, %d to remove", o[plan.Create], o[plan.Update], o[plan.Delete])
	}
	if l.generated > 0 {
		text += " (not shown: " + generatedEntries(p) + " generated by the CDK)"
	}
	return text + "\n"
}

// generatedEntries counts what the CDK generated as the totals do: an export apart from its output.
func generatedEntries(p *plan.Plan) string {
	outputs, exports := 0, 0
	for _, o := range p.Outputs {
		switch {
		case !madeByCDK(o.Name):
		case o.Export:
			exports++
		default:
			outputs++
		}
	}
	switch {
	case exports == 0:
		return amount.Of(outputs, "output")
	case outputs == 0:
		return amount.Of(exports, "export")
	}
	return amount.Of(outputs, "output") + " and " + amount.Of(exports, "export")
}
