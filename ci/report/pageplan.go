package report

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/amount"
	"github.com/org/cdkd-action/engine/plan"
)

// listings writes the plans. The routine changes follow all stacks, so that GitHub's size limit cuts
// them before anything else.
func (p *page) listings(o *outline) {
	listings := o.listings()
	for _, l := range listings {
		p.listing(l)
	}
	if o.hidden != "" && planned(p.run) {
		p.line("To see a hidden value, add " + code(o.hidden) + " to `show-values`.")
	}
	var resources, grants page
	changes, principals := 0, 0
	for _, l := range listings {
		for _, r := range l.rows {
			if r.routine() {
				changes += len(r.changes)
				resources.line("**" + labelsOf[r.action] + "** in " + code(l.prefix+p.run.Apart(l.stack)) + " " + code(r.note()))
				resources.line(l.members(r))
			} else {
				changes += len(r.inline)
			}
			for _, one := range r.inline {
				resources.line("Code of " + code(l.name(one.changes[0].LogicalID)) + ":\n\n" + fence("diff", one.diff))
			}
		}
	}
	for _, g := range o.access.groups {
		if g.routine() {
			principals += len(g.principals)
			grants.b.WriteString(g.markdown())
		}
	}
	if principals > 0 {
		p.folded("Routine access of "+amount.Of(principals, "principal")+": the CDK's defaults for functions and security groups", false, func() { p.line(grants.b.String()) })
	}
	if changes > 0 {
		p.folded("Routine changes of "+amount.Of(changes, "resource"), false, func() { p.line(resources.b.String()) })
	}
}

// listing writes a stack's plan: its resources, property changes and outputs.
func (p *page) listing(l listing) {
	headsNested := planned(p.run) && l.plan == l.stack.Plan && slices.ContainsFunc(l.plan.Children, (*plan.Plan).Changed)
	if len(l.rows)+len(l.plan.Outputs) == 0 && !headsNested {
		return // moves have their own table
	}
	show := func() {
		p.rows(l)
		p.properties(l)
		p.outputChanges(l)
	}
	switch {
	case !planned(p.run):
		p.folded("Plan for "+htmlCode(l.plan.Stack+p.run.Apart(l.stack))+": "+cmp.Or(plannedCountsText(listedCounts(l.plan)), "only outputs"), false, show)
		return
	case l.plan == l.stack.Plan:
		p.line("#### " + code(l.plan.Stack) + " in " + code(l.stack.Place()))
		p.deployed(l.stack.Deployments)
	default:
		p.line("#### Nested stack " + code(l.prefix))
	}
	show()
}

// rows writes the table of all resource changes.
func (p *page) rows(l listing) {
	var cells [][]string
	for _, r := range l.rows {
		cells = append(cells, []string{labelsOf[r.action], l.resourceCell(r), l.changeCell(r), typeCell(r)})
	}
	if len(cells) > 0 {
		p.line(table([]string{"", "Resource", "Change", "Type"}, cells))
	}
}

// maxCellColumns is the width of a name that leaves room for the other columns of a comment's table.
const maxCellColumns = 50

// local quotes a name without the stack, which the heading gives. Browsers do not wrap at a slash.
func (l listing) local(name string) string {
	name = strings.TrimPrefix(name, l.prefix+"/")
	if len(name) <= maxCellColumns || !strings.Contains(name, "/") { // a logical ID stays whole, to be copied
		return code(name)
	}
	var lines []string
	for rest := []rune(oneLine(name)); len(rest) > 0; {
		end := lineEnd(rest, maxCellColumns)
		lines, rest = append(lines, code(string(rest[:end]))), rest[end:]
	}
	return strings.Join(lines, "<br>")
}

func (l listing) resourceCell(r row) string {
	c := r.changes[0]
	switch name := l.name(c.LogicalID); {
	case len(r.changes) > maxNamed:
		return fmt.Sprintf("%s and %d more", l.local(name), len(r.changes)-1)
	case len(r.changes) > 1:
		return style{quote: l.local}.each(l.names(r.changes))
	case c.Gone() && name != c.LogicalID:
		return l.local(name) + " (" + code(c.LogicalID) + ")"
	default:
		return l.local(name)
	}
}

func typeCell(r row) string {
	types := map[string]bool{}
	for _, c := range r.changes {
		types[c.Type] = true
	}
	if len(types) > 1 {
		return amount.Of(len(types), "type")
	}
	return code(strings.TrimPrefix(r.changes[0].Type, "AWS::"))
}

// changeCell names the properties that change, or the change that causes them to.
func (l listing) changeCell(r row) string {
	properties := make([]string, len(r.details))
	for i, d := range r.details {
		properties[i] = cmp.Or(d.routine, code(d.path))
	}
	text := strings.Join(properties, ", ")
	if causes := r.causes(); causes != nil {
		text = "follows " + style{quote: l.local}.each(causes)
	}
	return strings.TrimSpace(text + " " + code(r.annotation))
}

// resource names a resource with its logical ID, which inputs and the mapping file need.
func (in *scope) resource(c *plan.Change) string {
	if name := in.name(c.LogicalID); name != c.LogicalID {
		return code(name) + " (" + code(c.LogicalID) + ", " + code(c.Type) + ")"
	}
	return code(c.LogicalID) + " (" + code(c.Type) + ")"
}

func (l listing) members(r row) string {
	var b strings.Builder
	for _, c := range r.changes {
		b.WriteString("- " + l.resource(c) + "\n")
	}
	return b.String()
}

// properties writes the property diffs that are not routine.
func (p *page) properties(l listing) {
	listed := func(r row) bool { return r.diff != "" && !r.routine() }
	if !slices.ContainsFunc(l.rows, listed) {
		return
	}
	p.folded("Property changes", planned(p.run), func() {
		for _, r := range l.rows {
			if listed(r) {
				p.rowDiff(l, r)
			}
		}
	})
}

// note returns the details of a row on one line, or "" if they have values.
func (r row) note() string {
	var notes []string
	for _, d := range r.details {
		if len(d.edits) > 0 {
			return ""
		}
		notes = append(notes, d.path+":"+d.marks)
	}
	return strings.Join(notes, "; ")
}

// rowDiff names each resource of a row, and writes their differences.
func (p *page) rowDiff(l listing, r row) {
	note := r.note()
	if len(r.changes) == 1 {
		p.line("**" + labelsOf[r.action] + "** " + l.resource(r.changes[0]) + " " + code(note))
	} else {
		summary := fmt.Sprintf("<b>%s</b> %s and %d more", labelsOf[r.action], htmlCode(l.name(r.changes[0].LogicalID)), len(r.changes)-1)
		if note != "" {
			summary += " " + htmlCode(note)
		}
		p.folded(summary, false, func() { p.line(l.members(r)) })
	}
	if note == "" {
		p.diff(r.diff, r.details)
	}
}

// maxValueLines is the number of lines above which a single value is folded.
const maxValueLines = 30

// diff writes details, whose whole text is given. Each long value is folded by itself.
func (p *page) diff(text string, details []detail) {
	var long page
	if strings.Count(text, "\n") > maxValueLines {
		details = slices.Clone(details)
		for i, d := range details {
			details[i].edits = slices.DeleteFunc(slices.Clone(d.edits), func(e edit) bool {
				lines := diffLines(e)
				n := strings.Count(lines, "\n")
				if n > maxValueLines {
					long.folded(htmlCode(printable(e.path))+": "+amount.Of(n, "line"), false, func() { long.line(fence("diff", lines)) })
				}
				return n > maxValueLines
			})
		}
		text = diffText(details...)
	}
	if text != "" {
		p.line(fence("diff", text))
	}
	p.block(long.b.String())
}

func (p *page) outputChanges(l listing) {
	if len(l.outputs) > 0 {
		p.line("**Outputs**")
		p.diff(diffText(l.outputs...), l.outputs)
	}
	p.madeByCDK(l.generated)
}
