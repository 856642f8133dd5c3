package report

import (
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/exposure"
	"github.com/org/cdkd-action/engine/plan"
)

// exposureText lists the IAM and network rule changes in a plan and its nested plans. It returns ""
// if there are none.
func exposureText(p *plan.Plan) string {
	var b strings.Builder
	eachPlan(p, func(pl *plan.Plan) {
		for _, group := range byPrincipal(readableRules(exposure.Of(pl), pl, p)) {
			heading := principal(group[0])
			if pl != p {
				heading += " in " + pl.Stack
			}
			b.WriteString(hanging("  ", heading))
			for _, r := range group {
				sign := "[-] "
				if r.Added {
					sign = "[+] "
				}
				b.WriteString(hanging("    "+sign+effect(r)+" ", r.What))
				b.WriteString(hanging("        on ", r.On))
				b.WriteString(hanging("        if ", r.Conditions))
				b.WriteString(hanging("        defined in ", r.Change.LogicalID))
			}
		}
	})
	if b.Len() == 0 {
		return ""
	}
	return "\nIAM and network changes:\n" + b.String()
}

// hanging wraps text to 80 columns, to the right of its label. It returns "" for an empty text.
func hanging(label, text string) string {
	var b strings.Builder
	width := 80 - len(label)
	for rest := []rune(oneLine(text)); len(rest) > 0; label = strings.Repeat(" ", len(label)) {
		end := lineEnd(rest, width)
		b.WriteString(label + strings.TrimSpace(string(rest[:end])) + "\n")
		rest = rest[end:]
	}
	return b.String()
}

// lineEnd returns where to break text: between words if possible, or else between the parts of an ARN.
func lineEnd(text []rune, width int) int {
	if len(text) <= width {
		return len(text)
	}
	for _, separators := range []string{" ", "/:"} {
		for i, r := range slices.Backward(text[:width]) {
			if i > 0 && strings.ContainsRune(separators, r) {
				return i + 1
			}
		}
	}
	return width
}
