package report

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/org/cdkd-action/engine/amount"
	"github.com/org/cdkd-action/engine/exposure"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/result"
)

// exposures writes the list of IAM permission and network rule changes.
func (p *page) exposures() {
	var items, public strings.Builder
	n := map[exposure.Kind]int{}
	var plans []*plan.Plan
	for _, s := range p.run.Stacks {
		plans = append(plans, s.Plan)
	}
	for _, s := range p.run.Stacks {
		eachPlan(s.Plan, func(pl *plan.Plan) {
			for _, group := range byPrincipal(readableRules(p.rules[pl], pl, plans...)) {
				items.WriteString("-" + clause("", principal(group[0]), maxCellLength))
				if len(p.run.Stacks) > 1 || pl != s.Plan {
					items.WriteString(" in " + code(pl.Stack+p.run.Apart(s)))
				}
				items.WriteString("\n")
				for _, r := range group {
					n[r.Kind]++
					if r.Broadens() && r.Public() {
						fmt.Fprintf(&public, "- %s allows **public access**: %s\n", resource(r.Change.Path, r.Change.LogicalID, r.Change.Type), code(r.What))
					}
					items.WriteString(ruleItem(r))
				}
			}
		})
	}
	if items.Len() == 0 {
		return
	}
	if public.Len() > 0 {
		p.alert("WARNING", public.String())
	}
	var parts []string
	if k := n[exposure.Permission]; k > 0 {
		parts = append(parts, amount.Of(k, "permission"))
	}
	if k := n[exposure.Network]; k > 0 {
		parts = append(parts, amount.Of(k, "network rule"))
	}
	open := n[exposure.Permission]+n[exposure.Network] <= maxExpandedLines
	p.folded("<b>IAM and network changes:</b> "+strings.Join(parts, " and "), open, func() { p.line(items.String()) })
}

func ruleItem(r exposure.Rule) string {
	verb := effect(r)
	if !r.Added {
		verb = "remove " + verb
	}
	if r.Broadens() && (r.Deny || r.Public()) {
		verb = "**" + verb + "**"
	}
	return "  - " + verb + clause("", r.What, maxValueLength) + clause("on ", r.On, maxCellLength) + clause("if ", r.Conditions, maxValueLength) +
		", defined in " + cmp.Or(construct(r.Change.Path), code(r.Change.LogicalID)) + "\n"
}

// clause returns a space, the label and the text as code, or "" for an empty text.
func clause(label, text string, limit int) string {
	if text = code(shorten(text, limit)); text == "" {
		return ""
	}
	return " " + label + text
}

// rulesOf returns the IAM and network rule changes of each plan. It computes them from run, which
// is unredacted, and keys them by the corresponding plan in shown, the redacted copy.
func rulesOf(run, shown *result.Run) map[*plan.Plan][]exposure.Rule {
	out := map[*plan.Plan][]exposure.Rule{}
	var both func(a, b *plan.Plan)
	both = func(a, b *plan.Plan) {
		if a == nil {
			return
		}
		out[b] = exposure.Of(a)
		for i, child := range a.Children {
			both(child, b.Children[i])
		}
	}
	for i, s := range run.Stacks {
		both(s.Plan, shown.Stacks[i].Plan)
	}
	return out
}
