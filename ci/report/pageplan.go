package report

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/amount"
	"github.com/org/cdkd-action/engine/loss"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/result"
)

// destructive writes an alert that lists the changes that can lose data or interrupt service. If
// there are too many, the rest appear only in each stack's table of changes.
func (p *page) destructive() {
	byAction := map[plan.Action][]*plan.Change{}
	lines := map[*plan.Change]string{}
	p.eachPlan(func(s *result.Stack, pl *plan.Plan) {
		in := ""
		if len(p.run.Stacks) > 1 || pl != s.Plan {
			in = " in " + code(pl.Stack+p.run.Apart(s))
		}
		destructive := loss.Destructive(pl, loss.ForAlert)
		for _, c := range pl.AllChanges() {
			if losses, ok := destructive[c]; ok {
				byAction[c.Action] = append(byAction[c.Action], c)
				lines[c] = fmt.Sprintf("- **%s** %s%s%s%s\n", labelsOf[c.Action], resource(c.Path, c.LogicalID, c.Type), in, note(c), why(p.run, pl, c, losses))
			}
		}
	})
	var b strings.Builder
	for _, action := range actions {
		for _, c := range byAction[action] {
			if len(p.listed) < 2*maxExpandedLines {
				p.listed[c] = true
				b.WriteString(lines[c])
			}
		}
	}
	if more := len(lines) - len(p.listed); more > 0 {
		fmt.Fprintf(&b, "- and %d more, in the lists below\n", more)
	}
	if b.Len() > 0 {
		p.alert("CAUTION", b.String())
	}
}

func why(run *result.Run, pl *plan.Plan, c *plan.Change, losses []string) string {
	if len(losses) > 0 {
		return ": " + prose(strings.Join(losses, "; "))
	}
	if reasons := reasons(run, pl, c, code); len(reasons) > 0 {
		return ": " + strings.Join(reasons, "; ")
	}
	return ""
}

// note returns a change's annotation as a code span with a leading space.
func note(c *plan.Change) string {
	if a := annotation(c); a != "" {
		return " " + code(a)
	}
	return ""
}

// stack writes a stack's plan: its resources, property changes and outputs.
func (p *page) stack(s *result.Stack) {
	eachPlan(s.Plan, func(pl *plan.Plan) {
		changes := destructiveFirst(pl)
		nothingMore := func(c *plan.Change) bool { return p.listed[c] && len(c.Properties)+len(c.Attributes) == 0 }
		if len(pl.Outputs) == 0 && !slices.ContainsFunc(changes, func(c *plan.Change) bool { return !nothingMore(c) }) {
			return
		}
		show := func() {
			p.rows(changes)
			p.properties(changes)
			p.outputChanges(pl)
		}
		if !planned(p.run) {
			p.folded("Plan for "+htmlCode(pl.Stack+p.run.Apart(s))+": "+cmp.Or(plannedCountsText(pl.Counts()), "only outputs"), false, show)
			return
		}
		heading := "#### " + code(pl.Stack) + " in " + code(s.Place())
		if pl != s.Plan {
			heading = "#### Nested stack " + code(pl.Stack)
		}
		p.line(heading)
		if pl == s.Plan {
			p.deployed(s.Deployments)
			p.chain(s)
		}
		show()
	})
}

// rows writes the table of resource changes, collapsed if it is long.
func (p *page) rows(changes []*plan.Change) {
	var rows [][]string
	n := plan.Counts{}
	for _, c := range changes {
		if !p.listed[c] {
			n[c.Action]++
			note := annotation(c)
			if onlyPropagated(c) {
				note += " " + strings.Join(names(c), ", ") + ":" + replacementPropagated
			}
			rows = append(rows, []string{labelsOf[c.Action], resourceCell(c), code(c.Type), code(note)})
		}
	}
	show := func() { p.line(table([]string{"", "Resource", "Type", "Note"}, rows)) }
	switch {
	case len(rows) > maxExpandedLines && planned(p.run):
		p.folded(amount.Of(len(rows), "resource")+": "+plannedCountsText(n), false, show)
	case len(rows) > 0:
		show()
	}
}

// onlyPropagated reports whether a resource changes only because one that it references is
// replaced. Its table row then explains the change.
func onlyPropagated(c *plan.Change) bool {
	return c.Action == plan.Update && len(c.Properties) > 0 && len(c.Attributes) == 0 &&
		!slices.ContainsFunc(c.Properties, func(p plan.PropertyChange) bool { return propertyMarks(p) != replacementPropagated })
}

func names(c *plan.Change) []string {
	var names []string
	for _, p := range c.Properties {
		names = append(names, p.Path)
	}
	return names
}

// properties writes the property diffs, expanded if they are short.
func (p *page) properties(changes []*plan.Change) {
	var blocks []string
	lines := 0
	for _, c := range changes {
		if len(c.Properties)+len(c.Attributes) == 0 || onlyPropagated(c) {
			continue
		}
		text := difference(c)
		lines += strings.Count(text, "\n")
		blocks = append(blocks,
			"**"+labelsOf[c.Action]+"** "+resource(c.Path, c.LogicalID, c.Type)+note(c), fence("diff", text))
	}
	if len(blocks) == 0 {
		return
	}
	p.folded("Property changes", planned(p.run) && lines <= 2*maxExpandedLines, func() {
		for _, b := range blocks {
			p.line(b)
		}
	})
}

func (p *page) outputChanges(pl *plan.Plan) {
	var b strings.Builder
	n, made := 0, 0
	for _, o := range pl.Outputs {
		if madeByCDK(o.Name) {
			// An exported output has a second entry for its export, which is not counted.
			if !o.Export {
				made++
			}
			continue
		}
		n++
		b.WriteString(outputDifference(o))
	}
	if n > 0 {
		p.line("**Outputs**")
	}
	show := func() { p.line(fence("diff", b.String())) }
	switch {
	case n > maxExpandedLines:
		p.folded(amount.Of(n, "output"), false, show)
	case n > 0:
		show()
	}
	p.madeByCDK(made)
}

// changing returns a plan's changes without the NoChange entries.
func changing(p *plan.Plan) []*plan.Change {
	return slices.DeleteFunc(p.AllChanges(), func(c *plan.Change) bool { return c.Action == plan.NoChange })
}

// destructiveFirst is like changing, with destructive changes first.
func destructiveFirst(p *plan.Plan) []*plan.Change {
	return slices.SortedStableFunc(slices.Values(changing(p)), func(a, b *plan.Change) int {
		return cmp.Compare(slices.Index(actions, a.Action), slices.Index(actions, b.Action))
	})
}

func (p *page) eachPlan(do func(*result.Stack, *plan.Plan)) {
	for _, s := range p.run.Stacks {
		eachPlan(s.Plan, func(pl *plan.Plan) { do(s, pl) })
	}
}

func eachPlan(p *plan.Plan, do func(*plan.Plan)) {
	if p == nil {
		return
	}
	do(p)
	for _, child := range p.Children {
		eachPlan(child, do)
	}
}
