// Package plantree walks a plan and the plans of its nested stacks.
package plantree

import (
	"iter"

	"github.com/org/cdkd-action/engine/plan"
)

// All yields each plan, followed by its nested plans at any depth. It skips a nil plan.
func All(plans ...*plan.Plan) iter.Seq[*plan.Plan] {
	return func(yield func(*plan.Plan) bool) { walk(plans, yield) }
}

func walk(plans []*plan.Plan, yield func(*plan.Plan) bool) bool {
	for _, p := range plans {
		if p != nil && (!yield(p) || !walk(p.Children, yield)) {
			return false
		}
	}
	return true
}
