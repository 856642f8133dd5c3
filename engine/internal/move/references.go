package move

import (
	"slices"

	"github.com/org/cdkd-action/engine/plan"
)

// copyReferences gives a stack's references to other stacks to the stack that receives all its
// resources, and returns the sources. A renamed stack is never deployed again, so it would
// otherwise remain a consumer. State does not say which resource has which reference.
func (e *Edit) copyReferences(moves []plan.Move) (emptied []string) {
	counts := map[[2]string]int{}
	for _, m := range moves {
		if e.After.row(m.From) == nil {
			continue
		}
		stacks, from, to := [2]string{m.From.Stack, m.To.Stack}, e.After[m.From.Stack], e.After[m.To.Stack]
		if counts[stacks]++; counts[stacks] < len(from.Resources) || len(from.Imports)+len(from.OutputReads) == 0 {
			continue
		}
		own := func(stack, region string) bool { return stack == m.To.TopStack() && region == e.region }
		for _, i := range from.Imports {
			if !own(i.SourceStack, i.SourceRegion) && !slices.Contains(to.Imports, i) {
				to.Imports = append(to.Imports, i)
			}
		}
		for _, r := range from.OutputReads {
			if (r.SourceAccount != "" || !own(r.SourceStack, r.SourceRegion)) && !slices.Contains(to.OutputReads, r) {
				to.OutputReads = append(to.OutputReads, r)
			}
		}
		e.dirty[m.To.Stack], emptied = true, append(emptied, m.From.Stack)
	}
	return emptied
}
