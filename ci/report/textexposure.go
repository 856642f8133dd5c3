package report

import (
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
