package planner

import (
	"cmp"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/dynamicref"
	"github.com/org/cdkd-action/internal/graph"
)

// An externalCause is a property that can replace its resource without any change to the app, because
// it takes its value from an SSM parameter, such as the latest AMI ID.
type externalCause struct {
	property  plan.PropertyChange
	parameter string
}

// externalCauseOf returns the first such property of a replacement, or nil.
func (p *Plan) externalCauseOf(c *plan.Change) *externalCause {
	for _, property := range c.Properties {
		name := p.ssmParameterIn(p.Scope.Resource(c.LogicalID).Properties.Value(property.Path))
		if name == "" || !property.Replaces || !property.HasOld || property.Secret {
			continue
		}
		return &externalCause{property, name}
	}
	return nil
}

// ssmParameterIn returns the name of an SSM parameter whose latest value an expression reads, or "".
func (p *Plan) ssmParameterIn(expression any) string {
	for _, r := range dynamicref.Find(value.JSON(expression)) {
		if r.Service == dynamicref.SSM && r.Literal() && len(r.Selectors) == 0 {
			return r.Name
		}
	}
	mentioned := graph.Mentioned(expression)
	for _, parameter := range p.target.Template.Parameters {
		hidden := parameter.NoEcho || slices.Contains(p.target.Hidden, parameter.Name)
		if !hidden && strings.HasPrefix(parameter.Type, "AWS::SSM::Parameter::Value<") && slices.Contains(mentioned, parameter.Name) {
			name, _ := value.Text(parameter.Default)
			return cmp.Or(p.target.Parameters[parameter.Name], name)
		}
	}
	return ""
}
