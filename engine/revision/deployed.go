package revision

import (
	"cmp"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/assembly"
	"github.com/org/cdkd-action/engine/partition"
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
// plan has the possible effects of changed parameters, mappings and conditions, also across nested
// stacks. It lists the resources of a removed nested stack.
func CompareDeployed(u Update) (*plan.Plan, error) {
	c, err := compareDeployed(u)
	if err != nil {
		return nil, err
	}
	return c.plan, nil
}

// A comparison plans the update of one stack or nested stack.
type comparison struct {
	Update
	inputs
	plan     *plan.Plan
	children map[string]*comparison // by logical ID
}

func compareDeployed(u Update) (*comparison, error) {
	empty := &assembly.Nested{Template: &template.Template{}}
	u.Base, u.Head = cmp.Or(u.Base, empty), cmp.Or(u.Head, empty)
	c := &comparison{Update: u, children: map[string]*comparison{}, inputs: inputs{
		base: u.Base.Template, head: u.Head.Template, parameters: u.Parameters, conditions: map[string]bool{},
		pseudo: map[string]string{
			"AWS::AccountId": u.Account, "AWS::Region": u.Region, "AWS::Partition": partition.Of(u.Region), "AWS::URLSuffix": partition.URLSuffix(u.Region),
		},
	}}
	// Changes flow into nested stacks through parameters and back through outputs. They only
	// accumulate, so this ends.
	for again := true; again; {
		err := c.compute()
		if err != nil {
			return nil, err
		}
		if again, err = c.compareChildren(); err != nil {
			return nil, err
		}
	}
	c.plan.FromTemplates, c.plan.AgainstCloudFormation, c.plan.Account = true, true, u.Account
	c.plan.Outputs = outputs(c.base, c.head)
	for _, change := range c.plan.Changes {
		c.complete(change)
		if child := c.children[change.LogicalID]; child != nil {
			c.plan.AddChild(change.LogicalID, child.plan)
		}
	}
	return c, nil
}

// compute plans the stack's own resources.
func (c *comparison) compute() (err error) {
	current, wanted := record(c.Stack, c.Region, c.base), desired(c.head)
	for _, row := range current.Resources {
		row.Properties, _ = c.simplify(c.base, row.Properties).(*value.Object)
	}
	for i := range wanted {
		want := &wanted[i]
		written := want.Properties
		want.Properties, _ = c.simplify(c.head, written).(*value.Object)
		if c.Head.Nested[want.LogicalID] != nil {
			c.describeNested(want)
		}
		row := current.Row(want.LogicalID)
		if row == nil {
			continue
		}
		for _, name := range slices.Concat(row.Properties.Keys(), want.Properties.Keys()) {
			old, causes := c.mark(row.Properties.Value(name))
			if sameText(old, want.Properties.Value(name)) || slices.Contains(want.Uncertain, name) {
				continue
			}
			// CloudFormation also acts on differences that mean nothing to the service, such as an
			// added default. Compute lists an uncertain property even then.
			want.Uncertain = append(want.Uncertain, name)
			if causes != nil {
				row.Properties.Set(name, old)
			}
			if onlyInputs := value.Equal(c.base.Resource(want.LogicalID).Properties.Value(name), written.Value(name)); onlyInputs {
				want.Unresolved = append(want.Unresolved, name)
			}
		}
	}
	c.plan, err = plan.Compute(plan.Input{Stack: c.Stack, Region: c.Region, Current: current, Desired: wanted})
	return err
}

// complete removes what compute added only for the comparison, and adds the differences that state
// has no place for.
func (c *comparison) complete(change *plan.Change) {
	change.Route = plan.Route{} // none of our providers applies the change
	old, new := c.base.Resource(change.LogicalID), c.head.Resource(change.LogicalID)
	if new == nil {
		change.Path = old.Metadata.String("aws:cdk:path")
	}
	if old == nil || new == nil || change.Retyped != "" {
		return
	}
	for i := range change.Properties {
		p := &change.Properties[i]
		p.Old = c.simplify(c.base, old.Properties.Value(p.Path))
		p.Uncertain, p.Unresolved = false, plan.Unresolved(p.New)
		_, causes := c.mark(p.Old)
		p.Inputs = strings.Join(causes, ", ")
	}
	change.Attributes = nil
	if old.Condition != new.Condition || c.conditionChanged(new.Condition) {
		change.Attributes = append(change.Attributes, plan.AttributeChange{Name: plan.ConditionAttribute, Old: old.Condition, New: new.Condition})
	}
	was, is := c.base.Body.Object("Resources").Object(old.LogicalID), c.head.Body.Object("Resources").Object(new.LogicalID)
	for _, name := range []string{"DeletionPolicy", "UpdateReplacePolicy", "CreationPolicy", "UpdatePolicy"} {
		if !sameText(was.Value(name), is.Value(name)) {
			change.Attributes = append(change.Attributes, plan.AttributeChange{Name: name, Old: readable(was.Value(name)), New: readable(is.Value(name))})
		}
	}
	if change.Action == plan.NoChange && change.Attributes != nil {
		change.Action = plan.Update
	}
}

func readable(v any) string {
	if v == nil {
		return ""
	}
	return plan.Readable(v)
}

// compareChildren plans the nested stacks whose changed parameters differ from the last call, and
// reports whether there were any.
func (c *comparison) compareChildren() (planned bool, err error) {
	for _, change := range c.plan.Changes {
		id := change.LogicalID
		u := Update{Stack: stackname.Child(c.Stack, id), Region: c.Region, Account: c.Account, Base: c.Base.Nested[id], Head: c.Head.Nested[id]}
		switch {
		case u.Base == nil && u.Head == nil, change.Action == plan.Retain:
			continue
		case u.Base == nil && c.staysExcluded(id):
			continue
		case u.Base != nil && u.Head != nil:
			u.Parameters = c.changedParameters(id)
		}
		if last := c.children[id]; last != nil && len(last.Parameters) >= len(u.Parameters) {
			continue
		}
		if c.children[id], err = compareDeployed(u); err != nil {
			return false, err
		}
		planned = true
	}
	return planned, nil
}

// staysExcluded reports whether a nested stack that is not deployed keeps the condition that excluded it.
func (c *comparison) staysExcluded(id string) bool {
	old, condition := c.base.Resource(id), c.head.Resource(id).Condition
	return old != nil && condition != "" && old.Condition == condition && !c.conditionChanged(condition)
}

// changedParameters returns the parameters of a nested stack whose values may change.
func (c *comparison) changedParameters(id string) (names []string) {
	passed := func(parent *assembly.Nested, name string) any {
		if v, ok := parent.Template.Resource(id).Properties.Object("Parameters").Get(name); ok {
			return v
		}
		return parent.Nested[id].Template.Body.Object("Parameters").Object(name).Value("Default")
	}
	for _, p := range c.Head.Nested[id].Template.Parameters {
		if c.mayChange(passed(c.Base, p.Name), passed(c.Head, p.Name)) {
			names = append(names, p.Name)
		}
	}
	return names
}

// mayChange reports whether the deploy may change the value of an expression.
func (c *comparison) mayChange(old, new any) bool {
	references := c.head.References(&template.Resource{Properties: value.NewObject("Value", new)})
	return c.differ(old, new) || slices.ContainsFunc(references, func(r template.Reference) bool { return c.plan.Change(r.LogicalID).Moves(r.Attribute) })
}

// describeNested adds what is known so far about a nested stack to its resource in the parent.
func (c *comparison) describeNested(want *plan.Resource) {
	child, head := c.children[want.LogicalID], c.Head.Nested[want.LogicalID]
	for _, o := range head.Template.Outputs {
		if child == nil || !child.mayChange(child.base.Body.Object("Outputs").Object(o.Name).Value("Value"), o.Value) {
			want.Steady = append(want.Steady, "Outputs."+o.Name)
		}
	}
	want.ChildChanged = child != nil && child.plan.Changed()
	if hasNoEcho(head) || hasNoEcho(c.Base.Nested[want.LogicalID]) {
		want.Secret = []string{"Parameters"}
	}
}

func hasNoEcho(n *assembly.Nested) bool {
	if n == nil {
		return false
	}
	for _, child := range n.Nested {
		if hasNoEcho(child) {
			return true
		}
	}
	return slices.ContainsFunc(n.Template.Parameters, func(p *template.Parameter) bool { return p.NoEcho })
}
