// Package revision compares two revisions of a stack's templates without state: the app's, and
// either those of another assembly or those that CloudFormation deployed.
//
// The values of parameters are unknown, so the resulting plan describes the change to the templates,
// not to the resources in AWS. It is marked with [plan.Plan.FromTemplates] and cannot be approved.
//
// The package does no I/O.
//
// Programs that deploy CDK apps should start at [github.com/org/cdkd-action/engine].
//
// Deprecated: Use [github.com/org/cdkd-action/engine.Engine.DiffTemplates] or
// [github.com/org/cdkd-action/engine.Engine.DiffCloudFormation].
package revision

import (
	"fmt"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/assembly"
	"github.com/org/cdkd-action/engine/internal/stackdiff"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/template"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/stackname"
)

// An Update is a change of a stack's templates that CloudFormation would apply.
type Update struct {
	Stack, Region, Account string
	// Base is deployed, and Head is the app's. Base is nil for a new stack, and Head for a removed one.
	Base, Head *assembly.Nested
	Parameters []string // the parameters whose values may change
}

// CompareDeployed is like [Compare] for a stack that CloudFormation manages. Instead of notes, the
// plan has the possible effects of changed parameters and conditions, also across nested stacks.
func CompareDeployed(u Update) (*plan.Plan, error) {
	c, err := stackdiff.Compare(stackdiff.Update{
		Stack: u.Stack, Region: u.Region, Account: u.Account, Base: u.Base, Head: u.Head, Rules: plan.CloudFormationRules,
		Known: template.Environment{Region: u.Region, AccountID: u.Account}, Parameters: stackdiff.Parameters{Changed: u.Parameters},
	})
	if err != nil {
		return nil, err
	}
	for _, nested := range c.Tree() {
		nested.Plan.AgainstCloudFormation = true
	}
	return c.Plan, nil
}

// Compare returns the plan from base to head, and notes on the differences that a plan cannot
// express. base is nil for a new stack.
func Compare(stack, region string, base, head *assembly.Nested) (*plan.Plan, []string, error) {
	c, err := stackdiff.Compare(stackdiff.Update{Stack: stack, Region: region, Base: base, Head: head})
	if err != nil {
		return nil, nil, err
	}
	for _, nested := range c.Tree() {
		for _, change := range nested.Plan.Changes {
			omitCondition(change)
		}
	}
	return c.Plan, notes(stack, base, head), nil
}

// omitCondition removes a changed condition from a change, because [Compare] gives a note for it.
func omitCondition(c *plan.Change) {
	onlyAttributes := c.MetadataOnly()
	c.Attributes = slices.DeleteFunc(c.Attributes, func(a plan.AttributeChange) bool { return a.Name == plan.ConditionAttribute })
	if onlyAttributes && len(c.Attributes) == 0 {
		c.Action = plan.NoChange
	}
}

func notes(stack string, base, head *assembly.Nested) []string {
	if base == nil || head == nil {
		return nil
	}
	all := otherDifferences(stack, base.Template, head.Template)
	for _, r := range head.Template.Resources {
		all = append(all, notes(stackname.Child(stack, r.LogicalID), base.Nested[r.LogicalID], head.Nested[r.LogicalID])...)
	}
	return all
}

// otherDifferences returns a note on the template differences that a plan does not show, such as
// changed parameters, conditions and mappings.
func otherDifferences(stack string, base, head *template.Template) []string {
	if len(base.Resources) == 0 {
		return nil // the whole stack is new, so there is nothing to compare
	}
	var differs []string
	for _, section := range []string{"Parameters", "Conditions", "Mappings", "Rules"} {
		if names := differing(base.Body.Object(section), head.Body.Object(section), nil); len(names) > 0 {
			differs = append(differs, section+" ("+strings.Join(names, ", ")+")")
		}
	}
	if !value.Equal(base.Body.Value("Transform"), head.Body.Value("Transform")) {
		differs = append(differs, "Transform")
	}
	loop := func(name string) bool { return strings.HasPrefix(name, "Fn::ForEach") }
	for _, section := range []string{"Resources", "Outputs"} {
		if names := differing(base.Body.Object(section), head.Body.Object(section), loop); len(names) > 0 {
			differs = append(differs, "loops of the "+section+" ("+strings.Join(names, ", ")+")")
		}
	}
	var conditions []string
	for _, r := range head.Resources {
		if old := base.Resource(r.LogicalID); old != nil && old.Condition != r.Condition {
			conditions = append(conditions, r.LogicalID)
		}
	}
	for _, o := range head.Outputs {
		if i := slices.IndexFunc(base.Outputs, func(old *template.Output) bool { return old.Name == o.Name }); i >= 0 && base.Outputs[i].Condition != o.Condition {
			conditions = append(conditions, o.Name)
		}
	}
	if len(conditions) > 0 {
		differs = append(differs, "the Condition of "+strings.Join(conditions, ", "))
	}
	if differs == nil {
		return nil
	}
	return []string{fmt.Sprintf("the template of %s has other changes whose effect on resources was not evaluated: %s", stack, strings.Join(differs, "; "))}
}

// differing returns the names of the members that differ, filtered by wanted if it is set.
func differing(a, b *value.Object, wanted func(name string) bool) []string {
	var names []string
	for _, name := range slices.Concat(a.Keys(), b.Keys()) {
		if (wanted == nil || wanted(name)) && !slices.Contains(names, name) && !value.Equal(a.Value(name), b.Value(name)) {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}
