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

// exposures writes the table of IAM permission and network rule changes.
func (p *page) exposures() {
	var rows [][]string
	var public strings.Builder
	n := map[exposure.Kind]int{}
	var plans []*plan.Plan
	for _, s := range p.run.Stacks {
		plans = append(plans, s.Plan)
	}
	for _, s := range p.run.Stacks {
		eachPlan(s.Plan, func(pl *plan.Plan) {
			for _, r := range readableRules(p.rules[pl], pl, plans...) {
				n[r.Kind]++
				stack := ""
				if len(p.run.Stacks) > 1 || pl != s.Plan {
					stack = code(pl.Stack + p.run.Apart(s))
				}
				if r.Broadens() && r.Public() {
					fmt.Fprintf(&public, "- %s allows **public access**: %s\n", resource(r.Change.Path, r.Change.LogicalID, r.Change.Type), code(r.What))
				}
				rows = append(rows, []string{effect(r), cell(r.Who), code(shorten(r.What, maxValueLength)), cell(r.On), code(shorten(r.Conditions, maxValueLength)), cmp.Or(construct(r.Change.Path), code(r.Change.LogicalID)), stack})
			}
		})
	}
	if len(rows) == 0 {
		return
	}
	if public.Len() > 0 {
		p.alert("WARNING", public.String())
	}
	show := func() {
		// The "Defined in" column is on the right, because long construct paths do not wrap and
		// would push the columns after them out of view.
		p.line(table([]string{"", "Principal", "Action", "Resource", "Condition", "Defined in", "Stack"}, rows))
	}
	var parts []string
	if k := n[exposure.Permission]; k > 0 {
		parts = append(parts, amount.Of(k, "permission"))
	}
	if k := n[exposure.Network]; k > 0 {
		parts = append(parts, amount.Of(k, "network rule"))
	}
	p.folded("<b>IAM and network changes:</b> "+strings.Join(parts, " and "), len(rows) <= maxExpandedLines, show)
}

func cell(text string) string { return code(shorten(text, maxCellLength)) }

func effect(r exposure.Rule) string {
	what := "allow"
	if r.Deny {
		what = "deny"
	}
	switch {
	case !r.Added && r.Deny:
		return "**remove deny**"
	case !r.Added:
		return "remove allow"
	case r.Public():
		return "**" + what + "**"
	}
	return what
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
