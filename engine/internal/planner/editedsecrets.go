package planner

import (
	"fmt"

	"github.com/org/cdkd-action/engine/internal/secretedit"
	"github.com/org/cdkd-action/engine/plan"
)

// warnOfOverwrittenSecrets warns a deploy of the secrets whose values it overwrites. The report of a dry
// run already lists them as destructive changes.
func (p *Plan) warnOfOverwrittenSecrets(dryRun bool) {
	if dryRun {
		return
	}
	for _, c := range p.Plan.Changes {
		updates := c.Action == plan.Update || c.Action == plan.MayReplace
		if text := secretedit.Describe(c); text != "" && updates && c.Refused == "" {
			p.warnings = append(p.warnings, fmt.Sprintf("%s.%s (%s): %s. If that value was set outside the app, restore it from the version labeled AWSPREVIOUS before the secret changes again",
				p.target.Name, c.LogicalID, c.Type, text))
		}
	}
}
