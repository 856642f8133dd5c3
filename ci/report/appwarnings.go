package report

import (
	"fmt"
	"strings"

	"github.com/org/cdkd-action/engine/amount"
)

// appWarnings writes the CDK app's annotations and policy warnings. It shows only the first few,
// because hundreds of warnings could leave no room for the plan in a pull request comment.
func (p *page) appWarnings(all []string) {
	if len(all) == 0 {
		return
	}
	p.folded("<b>"+amount.Of(len(all), "warning")+" from the app</b>", false, func() {
		var b strings.Builder
		for _, w := range all[:min(len(all), maxExpandedLines)] {
			b.WriteString("- " + prose(shorten(w, 400)) + "\n")
		}
		if len(all) > maxExpandedLines {
			fmt.Fprintf(&b, "- %d more are in the log\n", len(all)-maxExpandedLines)
		}
		p.line(b.String())
	})
}
