package planner

import (
	"fmt"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/internal/staterow"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/value"
)

// publishedSettings are the properties of a function that a version fixes and that can refer to
// other resources or parameters.
var publishedSettings = []string{"Code", "DeadLetterConfig", "Environment", "EphemeralStorage", "FileSystemConfigs", "Handler", "ImageConfig",
	"KmsKeyArn", "Layers", "LoggingConfig", "MemorySize", "Role", "Runtime", "Timeout", "VpcConfig"}

// staleVersions warns of functions whose settings change without a new version. The CDK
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
		if kept[c.LogicalID] == "" || published[c.LogicalID] || c.Action != plan.Update {
			continue
		}
		var stale []string
		for _, property := range c.Properties {
			if slices.Contains(publishedSettings, property.Path) && (p.followsReplacement(c, property.Path) || p.differs(property.Old, property.New)) {
				stale = append(stale, property.Path)
			}
		}
		if stale != nil {
			warnings = append(warnings, fmt.Sprintf("%s (%s): new %s values do not reach version %s or its aliases, which keep the values "+
				"they were published with, even those of deleted resources. Change the function's description, so that the CDK publishes a new version",
				c.LogicalID, c.Type, strings.Join(stale, " and "), kept[c.LogicalID]))
		}
	}
	return warnings
}

// followsReplacement reports whether a property refers to a resource that gets another ID.
func (p *Plan) followsReplacement(c *plan.Change, property string) bool {
	for _, ref := range p.References(p.Scope.Resource(c.LogicalID).Properties.Value(property)) {
		if source := p.Plan.Change(ref.LogicalID); source != nil && staterow.CertainReplacement(source) && !source.DeletesFirst {
			return true
		}
	}
	return false
}

// differs reports whether a value changes, or follows a changing output of another stack.
// Secrets cannot be compared.
func (p *Plan) differs(before, after any) bool {
	if o, ok := after.(*value.Object); ok && !plan.Intrinsic(o) {
		old, _ := before.(*value.Object)
		return slices.ContainsFunc(slices.Concat(o.Keys(), old.Keys()), func(name string) bool { return p.differs(old.Value(name), o.Value(name)) })
	}
	switch {
	case staterow.HasSecret(before) || staterow.HasSecret(after):
		return after == nil
	case plan.Unresolved(after):
		return p.evaluator.upstream.mayAffect(after)
	}
	return !value.Equal(value.Stringify(before), value.Stringify(after))
}
