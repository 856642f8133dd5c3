package planner

import (
	"fmt"

	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/template"
)

// A condition can read a value that an earlier stack of the run has yet to write. A dry run then
// neither creates nor deletes the condition's resources. The deploy plans the stack again once the
// value is known, and checks consent and approval on that plan.

func undecidedAsDeployed(record *state.Record) template.Option {
	if record == nil {
		return template.Undecided(template.Deployed{})
	}
	return template.Undecided(template.Deployed{Resources: record.LogicalIDs(), Outputs: record.Outputs.Keys()})
}

func (p *Plan) noteUndecided() {
	for _, r := range p.Scope.Undecided() {
		effect := "is created if the condition is true"
		if p.compared.Row(r.LogicalID) != nil {
			effect = "is removed if the condition is false"
		}
		p.Plan.Undecided = append(p.Plan.Undecided, r.LogicalID)
		p.warnings = append(p.warnings, fmt.Sprintf("%s (%s) is undecided: its condition %s is unknown until earlier stacks are deployed. It %s; the deploy checks consent and approval then",
			r.LogicalID, r.Type, r.Condition, effect))
	}
}
