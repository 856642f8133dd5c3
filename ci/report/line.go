package report

import (
	"github.com/org/cdkd-action/engine/plan"

	"github.com/org/cdkd-action/engine/amount"
)

// Summary says in a few words what a plan would do.
func Summary(p *plan.Plan) string {
	n := countsOf(p)
	unchanged := amount.Of(n[plan.NoChange], "resource") + " unchanged"
	text := plannedCountsText(n)
	switch {
	case text == "" && len(p.Moves) > 0:
		return amount.Of(len(p.Moves), "resource") + " to move"
	case text == "" && len(p.Outputs) == 0:
		return "nothing to do, " + unchanged
	case text == "":
		text = "only outputs change"
	}
	if n[plan.NoChange] > 0 {
		text += " · " + unchanged
	}
	return text
}
