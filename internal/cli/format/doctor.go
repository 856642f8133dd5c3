package format

import (
	"fmt"
	"strings"
	"text/tabwriter"

	"github.com/org/cdkd-action/ci/report"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/engine/value"
)

// FindingsText lists the results of doctor.
func FindingsText(found []result.Finding) string {
	var b strings.Builder
	w := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
	for _, f := range found {
		text := report.Line(f.Text)
		if f.Remedy != "" {
			text += ": " + report.Line(f.Remedy)
		}
		fmt.Fprintf(w, "%s\t%s\t%s\n", f.Verdict, report.Line(f.Subject), text)
	}
	w.Flush() // cannot fail on a strings.Builder
	return b.String()
}

// FindingsJSON is the JSON form of [FindingsText].
func FindingsJSON(found []result.Finding) []any {
	list := []any{}
	for _, f := range found {
		o := value.NewObject("subject", f.Subject, "verdict", string(f.Verdict), "text", report.Clean(f.Text))
		if f.Remedy != "" {
			o.Set("remedy", report.Clean(f.Remedy))
		}
		list = append(list, o)
	}
	return list
}
