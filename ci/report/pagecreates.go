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
	var p page
	for _, in := range scopesOf(run) {
		var blocks []string
		revisions := revisionsOf(in.plan)
		for _, c := range in.plan.Changes {
			if c.Action != plan.Create || revisions[c] != nil {
				continue
			}
			var b strings.Builder
			for _, d := range (view{show: run.ShowValues}).declared(c) {
				b.WriteString(shorten(strings.TrimSuffix(diffText(in.named(d)), "\n"), maxValueLength) + "\n")
			}
			if b.Len() > 0 {
				blocks = append(blocks, in.resource(c)+"\n\n"+fence("diff", b.String()))
			} else if c.Path != "" {
				blocks = append(blocks, in.resource(c)+" has no properties.\n")
			}
		}
		if len(blocks) > 0 {
			p.folded("Properties of "+amount.Of(len(blocks), "new resource")+" in "+htmlCode(in.plan.Stack+run.Apart(in.stack)), false, func() {
				p.line(strings.Join(blocks, "\n"))
			})
		}
	}
	if p.b.Len() == 0 {
		return ""
	}
	return "\n#### New resources\n\n" + p.b.String()
}
