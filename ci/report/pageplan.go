package report

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/amount"
	"github.com/org/cdkd-action/engine/plan"
)

// listing writes a stack's plan: its resources, property changes and outputs.
func (p *page) listing(o *outline, l listing) {
	if len(l.rows)+len(l.plan.Outputs) == 0 {
		return // only moves, which have their own table
	}
	show := func() {
		p.rows(o, l)
		p.properties(l)
		p.outputChanges(l)
	}
	switch {
	case !planned(p.run):
		p.folded("Plan for "+htmlCode(l.plan.Stack+p.run.Apart(l.stack))+": "+cmp.Or(plannedCountsText(l.plan.Counts()), "only outputs"), false, show)
		return
	case l.plan == l.stack.Plan:
		p.line("#### " + code(l.plan.Stack) + " in " + code(l.stack.Place()))
		p.deployed(l.stack.Deployments)
		p.chain(l.scope)
	default:
		p.line("#### Nested stack " + code(l.plan.Stack))
	}
	show()
}

// rows writes the table of all resource changes, collapsed if it is long.
func (p *page) rows(o *outline, l listing) {
	var cells [][]string
	resources := 0
	for _, r := range l.rows {
		resources += len(r.changes)
		cells = append(cells, []string{labelsOf[r.action], resourceCell(o, l, r), typeCell(r), changeCell(o, r)})
	}
	show := func() { p.line(table([]string{"", "Resource", "Type", "Change"}, cells)) }
	switch {
	case len(cells) > maxExpandedLines && planned(p.run):
		p.folded(amount.Of(resources, "resource")+": "+plannedCountsText(l.plan.Counts()), false, show)
	case len(cells) > 0:
		show()
	}
}

func resourceCell(o *outline, l listing, r row) string {
	switch c := r.changes[0]; {
	case len(r.changes) > maxNamed:
		return fmt.Sprintf("%s and %d more, named under Property changes", code(l.name(c.LogicalID)), len(r.changes)-1)
	case c.Gone() && l.name(c.LogicalID) != c.LogicalID:
		return code(l.name(c.LogicalID)) + " (" + code(c.LogicalID) + ")"
	}
	return o.each(l.names(r))
}

func typeCell(r row) string {
	types := map[string]bool{}
	for _, c := range r.changes {
		types[c.Type] = true
	}
	if len(types) > 1 {
		return amount.Of(len(types), "type")
	}
	return code(r.changes[0].Type)
}

// changeCell names the properties that change, or the change that causes them to.
func changeCell(o *outline, r row) string {
	var properties []string
	for _, d := range r.details {
		properties = append(properties, d.path)
	}
	text := o.each(properties)
	if causes := r.causes(); causes != nil {
		text = "follows " + o.each(causes)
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

// properties writes the property diffs, expanded if they are short.
func (p *page) properties(l listing) {
	rows := slices.DeleteFunc(slices.Clone(l.rows), func(r row) bool { return r.diff == "" })
	if len(rows) == 0 {
		return
	}
	lines, hasValues := 0, false
	for _, r := range rows {
		lines += strings.Count(r.diff, "\n")
		hasValues = hasValues || r.hasValues()
	}
	p.folded("Property changes", planned(p.run) && hasValues && lines <= 2*maxExpandedLines, func() {
		for _, r := range rows {
			p.rowDiff(l, r)
		}
	})
}

func (r row) hasValues() bool {
	return slices.ContainsFunc(r.details, func(d detail) bool { return d.edits != nil })
}

// rowDiff names each resource of a row, and writes their differences.
func (p *page) rowDiff(l listing, r row) {
	members := make([]string, len(r.changes))
	for i, c := range r.changes {
		members[i] = l.resource(c)
	}
	var notes []string
	if !r.hasValues() {
		for _, d := range r.details {
			notes = append(notes, d.path+":"+d.marks)
		}
	}
	note := strings.Join(notes, "; ")
	if len(members) == 1 {
		p.line("**" + labelsOf[r.action] + "** " + members[0] + " " + code(note))
	} else {
		summary := fmt.Sprintf("<b>%s</b> %s and %d more", labelsOf[r.action], htmlCode(l.name(r.changes[0].LogicalID)), len(members)-1)
		if note != "" {
			summary += " " + htmlCode(note)
		}
		p.folded(summary, false, func() { p.line("- " + strings.Join(members, "\n- ")) })
	}
	if note == "" {
		p.line(fence("diff", r.diff))
	}
}

func (p *page) outputChanges(l listing) {
	show := func() { p.line(fence("diff", diffText(l.outputs...))) }
	if n := len(l.outputs); n > maxExpandedLines {
		p.folded("<b>Outputs:</b> "+amount.Of(n, "change"), false, show)
	} else if n > 0 {
		p.line("**Outputs**")
		show()
	}
	p.madeByCDK(l.generated)
}
