package report

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/exposure"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/result"
)

// nameOf names a resource by its construct path, or else its location. Without a logical ID, it names the stack.
func nameOf(stack, logicalID, path string) string {
	return cmp.Or(ConstructName(path), strings.TrimSuffix(stack+"."+logicalID, "."))
}

// BroadeningChanges names the resources whose changes broaden permissions or network access, or may do so.
func BroadeningChanges(run *result.Run) (lines []string) {
	for _, s := range run.Stacks {
		eachPlan(s.Plan, func(p *plan.Plan) {
			rules := slices.Concat(exposure.Of(p), exposure.Of(&plan.Plan{Account: p.Account, Changes: p.Possible}))
			for _, c := range slices.Concat(p.Changes, p.Possible) {
				if c.Untold || slices.ContainsFunc(rules, func(r exposure.Rule) bool { return r.Change == c && r.Broadens() }) {
					lines = append(lines, oneLine(fmt.Sprintf("%s (%s)", nameOf(p.Stack, c.LogicalID, c.Path), c.Type)))
				}
			}
		})
	}
	return lines
}

// LikelyFailures describes each finding under "Likely to fail" in one line.
func LikelyFailures(run *result.Run) (lines []string) {
	for _, s := range run.Stacks {
		for _, r := range s.Risks {
			if r.Kind == result.LikelyToFail {
				lines = append(lines, oneLine(fmt.Sprintf("%s (%s)", nameOf(r.Stack, r.LogicalID, r.Path), r.Message)))
			}
		}
	}
	return lines
}
