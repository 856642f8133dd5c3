package planner

import (
	"fmt"
	"slices"

	"github.com/org/cdkd-action/engine/internal/staterow"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/value"
)

// staleVersions warns of functions whose environment changes without a new version. The CDK
// derives a version's logical ID from the function's expressions, not from their values.
func (p *Plan) staleVersions() (warnings []string) {
	kept, published := map[string]string{}, map[string]bool{} // by function
	for _, c := range p.Plan.Changes {
		if c.Type != "AWS::Lambda::Version" || c.Gone() {
			continue
		}
		for _, function := range p.References(p.Scope.Resource(c.LogicalID).Properties.Value("FunctionName")) {
			if c.Action == plan.Create || mayReplace(c) {
				published[function.LogicalID] = true
			} else {
				kept[function.LogicalID] = c.LogicalID
			}
		}
	}
	for _, c := range p.Plan.Changes {
		if version := kept[c.LogicalID]; version != "" && !published[c.LogicalID] && c.Action == plan.Update && p.changesEnvironment(c) {
			warnings = append(warnings, fmt.Sprintf("%s (%s): new Environment values do not reach version %s or its aliases, which keep the values "+
				"they were published with, even those of deleted resources. Change the function's description, so that the CDK publishes a new version", c.LogicalID, c.Type, version))
		}
	}
	return warnings
}

// changesEnvironment reports whether a variable of a function gets another value, or follows a
// replaced resource or a changing output of another stack. Secrets cannot be compared.
func (p *Plan) changesEnvironment(c *plan.Change) bool {
	i := slices.IndexFunc(c.Properties, func(property plan.PropertyChange) bool { return property.Path == "Environment" })
	if i < 0 {
		return false
	}
	for _, ref := range p.References(p.Scope.Resource(c.LogicalID).Properties.Value("Environment")) {
		if source := p.Plan.Change(ref.LogicalID); source != nil && staterow.CertainReplacement(source) && !source.DeletesFirst {
			return true
		}
	}
	before, after := variablesOf(c.Properties[i].Old), variablesOf(c.Properties[i].New)
	for name, v := range after.All() {
		switch old := before.Value(name); {
		case staterow.HasSecret(old) || staterow.HasSecret(v):
		case plan.Unresolved(v):
			if p.evaluator.upstream.mayAffect(v) {
				return true
			}
		case !value.Equal(value.Stringify(old), value.Stringify(v)):
			return true
		}
	}
	return !c.Properties[i].Unresolved && after.Len() < before.Len()
}

func variablesOf(environment any) *value.Object {
	o, _ := environment.(*value.Object)
	variables, _ := o.Value("Variables").(*value.Object)
	return variables
}
