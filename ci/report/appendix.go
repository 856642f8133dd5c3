package report

import (
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/amount"
)

// appendix names each changed resource with its logical ID, which inputs and the mapping file need, and
// optionally lists the properties of new ones. It is folded, and comes last so that it is cut first.
func (o *outline) appendix(withProperties bool) string {
	if !planned(o.run) {
		return ""
	}
	var content page
	summary, generated := "Logical IDs", 0
	types := map[string]string{} // marked up
	for _, l := range o.listings {
		generated += l.generated
		var named, counted strings.Builder
		var stacks []*result.Stack
		for _, r := range l.rows {
			if r.action == changesOutput || (r.action == plan.Create && !withProperties) { // which saves room in a shared comment
				continue
			}
			b := &named
			if len(r.members) > maxNamed { // the table names only the first
				b = &counted
				b.WriteString("\n" + abridgedNames(r.names(), code) + ":\n\n")
			}
			for _, m := range r.members {
				if types[m.Type] == "" {
					types[m.Type] = code(m.Type)
				}
				b.WriteString("- " + code(m.name) + " (" + m.logicalIDs() + ", " + types[m.Type] + ")\n")
				if stacks == nil {
					stacks = m.stacks()
				}
			}
			if withProperties && r.action == plan.Create && r.source.Desired.Len() > 0 {
				b.WriteString("\n" + fence("diff", o.properties(r)) + "\n")
				summary = "Properties of new resources, and logical IDs"
			}
		}
		var places []string
		for _, s := range stacks {
			places = append(places, strings.TrimSuffix(code(s.Name)+" in "+placeMarkdown(s.Region, s.Account), " in "))
		}
		if places != nil {
			content.line(amount.Form(len(places), "Stack ", "Stacks ") + strings.Join(places, ", ") + ":")
			content.block(named.String())
			content.block(strings.TrimPrefix(counted.String(), "\n"))
		}
	}
	listsNothing := content.b.Len() == 0
	content.madeByCDK(generated)
	switch {
	case content.b.Len() == 0:
		return ""
	case listsNothing:
		return "\n" + content.b.String()
	}
	var p page
	p.folded(summary, false, func() { p.line(content.b.String()) })
	return "\n" + p.b.String()
}

func (m member) logicalIDs() string {
	if !slices.ContainsFunc(m.twins, func(twin member) bool { return twin.LogicalID != m.LogicalID }) {
		return code(m.LogicalID)
	}
	ids := []string{m.LogicalID}
	for _, twin := range m.twins {
		ids = append(ids, twin.LogicalID)
	}
	return markdownStyle.each(ids)
}

// stacks returns the top-level stacks that have a change.
func (m member) stacks() (all []*result.Stack) {
	for _, one := range slices.Concat([]member{m}, m.twins) {
		all = append(all, one.in.stack)
	}
	return all
}

// properties renders the properties of a new resource as a diff.
func (o *outline) properties(r *row) string {
	m := r.members[0]
	var b strings.Builder
	for _, d := range viewOf(o.run).declared(r.source) {
		b.WriteString(shorten(strings.TrimSuffix(diffText(m.in.named(d)), "\n"), maxValueLength) + "\n")
	}
	if m.twins != nil {
		return o.stages.shared(m.in, b.String())
	}
	return b.String()
}
