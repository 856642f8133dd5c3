package planner

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/attribute"
	"github.com/org/cdkd-action/engine/internal/staterow"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/value"
)

// Limitations returns a warning for each resource and output that works only if CloudFormation
// deploys it. Unless all is set, it covers only those that the plan changes.
func (p *Plan) Limitations(all bool) (warnings []string) {
	written := map[string]bool{}
	for _, c := range p.Plan.Changes {
		written[c.LogicalID] = c.Action != plan.NoChange && !c.MetadataOnly()
	}
	readers := findStackReaders(p.target, p.input.Desired)
	for _, r := range p.input.Desired {
		if !all && !written[r.LogicalID] {
			continue
		}
		if text := cmp.Or(stackDependency(p.target.Name, r.Type, r.Written), readers.dependency(r), cleanerDependency(p.target, r)); text != "" {
			warnings = append(warnings, fmt.Sprintf("%s (%s) needs a CloudFormation stack: %s", r.LogicalID, r.Type, text))
		}
	}
	// A nested stack's secret outputs need no warning, because they are still passed to its parent.
	if p.target.Parent != nil {
		return warnings
	}
	for _, o := range p.input.Outputs {
		if (all || p.Plan.Moved(p.Plan.Stack, p.Plan.Region, o.Name) != nil) && p.outputHasSecret(o) {
			warnings = append(warnings, WithheldOutput(o.Name))
		}
	}
	return warnings
}

// WithheldOutput returns the warning for an output that contains a secret.
func WithheldOutput(name string) string {
	return "output " + name + " is withheld from reports, output files and state, because it contains a secret. " +
		"Store the value in Secrets Manager in the deploy that creates it, and output the secret's ARN"
}

// outputHasSecret reports whether an output is known to contain a secret.
func (p *Plan) outputHasSecret(o plan.Output) bool {
	if !o.Unresolved {
		return staterow.HasSecret(o.Value)
	}
	text := value.JSON(o.Value)
	return strings.Contains(text, "{{resolve:secretsmanager:") || suppliedSecrets(p.target, o.Value) != nil || slices.ContainsFunc(o.References, p.isSecret)
}

func (p *Plan) isSecret(ref plan.Reference) bool {
	for _, nested := range p.nested {
		if nested.target.ParentLogicalID == ref.LogicalID {
			return slices.ContainsFunc(nested.input.Outputs, func(o plan.Output) bool { return "Outputs."+o.Name == ref.Attribute && nested.outputHasSecret(o) })
		}
	}
	return attribute.Secret(p.Scope.Resource(ref.LogicalID).Type, ref.Attribute)
}
