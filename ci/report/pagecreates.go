package report

import (
	"strings"

	"github.com/org/cdkd-action/engine/amount"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/result"
)

// newResources renders the properties of the resources that a plan creates, in collapsed sections.
// They come last in a report, so that they are the first to be truncated.
func newResources(run *result.Run) string {
	if !planned(run) {
		return ""
	}
	p := &page{run: run}
	p.eachPlan(func(s *result.Stack, pl *plan.Plan) {
		var blocks []string
		for _, c := range pl.Changes {
			if c.Action != plan.Create || c.Desired.Len() == 0 {
				continue
			}
			var b strings.Builder
			r := view{show: run.ShowValues}.redactor(c.LogicalID, c.Type)
			for name, v := range c.Desired.All() {
				edits := compare(nil, plan.PropertyChange{Path: name, New: r.property(c.Type, name, v, false), HasNew: true})
				b.WriteString(shorten(strings.TrimSuffix(diffLines(edits...), "\n"), maxValueLength) + "\n")
			}
			blocks = append(blocks, resource(c.Path, c.LogicalID, c.Type)+"\n\n"+fence("diff", b.String()))
		}
		if len(blocks) > 0 {
			p.folded("Properties of "+amount.Of(len(blocks), "new resource")+" in "+htmlCode(pl.Stack+run.Apart(s)), false, func() {
				p.line(strings.Join(blocks, "\n"))
			})
		}
	})
	if p.b.Len() == 0 {
		return ""
	}
	return "\n#### New resources\n\n" + p.b.String()
}
