// Package stackdiff compares two revisions of one stack's templates, including its nested stacks.
//
// It evaluates what is known: pseudo parameters, mappings, conditions, and the parameters whose
// values it is given. Those values decide what changes, but the plan holds only expressions, so that
// no report prints them. An unknown value counts as unchanged unless one of its inputs changes, and a
// change that depends on one is only possible.
//
// The package does no I/O.
package stackdiff

import (
	"cmp"
	"slices"

	"github.com/org/cdkd-action/engine/assembly"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/cfn/template"
)

// An Update is a change of a stack's templates.
type Update struct {
	Stack, Region, Account string
	// Known has the values of the pseudo parameters. An empty field is unknown.
	Known template.Environment
	// Base is nil for a new stack, and Head for a removed one.
	Base, Head *assembly.Nested
	Parameters Parameters
	Rules      plan.Rules
	Moves      []Move // of the whole app
	// RenamedExports has the new names of the exports that the base templates import.
	RenamedExports map[string]string
	// RenamedStacks has the new names of the stacks whose outputs they read.
	RenamedStacks map[string]string
	// SameValues maps the reads that return one unchanged value to one of them, which stands for all in comparisons.
	SameValues map[Read]Read
	// Outdated reports whether the deploy changes a value that is read from another stack. It may be nil.
	Outdated func(Read) bool
}

// Parameters says what is known about a stack's parameters.
type Parameters struct {
	// Scenarios has the known values. The first scenario is the expected one. A second one has the
	// values if changed defaults are applied.
	Scenarios []Values
	Changed   []string // the parameters whose unknown values may change
	Replaced  []string // those of Changed that change only because the resource that they identify is replaced
	Hidden    []string // the parameters that are given NoEcho values
	// Defaults has the defaults of the new parameters that are not passed. The plan treats their values as unknown.
	Defaults map[string]string
}

// sides returns the values of each scenario before and after the deploy.
func (p Parameters) sides() (before, after []map[string]string) {
	for _, values := range p.Scenarios {
		before, after = append(before, values.Base), append(after, values.Head)
	}
	return before, after
}

// Values are the known values of parameters before and after a deploy.
type Values struct{ Base, Head map[string]string }

// A Comparison is the result of comparing one stack or nested stack.
type Comparison struct {
	Plan *plan.Plan

	update     Update
	base, head *side
	conditions map[scenarioCondition]bool // caches conditionChanged
	steady     bool                       // equal expressions have equal values
	edits      map[string][]edit          // the changed properties, by logical ID
	children   map[string]*Comparison     // by logical ID
	secrets    []string
}

// Compare plans an update.
func Compare(u Update) (*Comparison, error) {
	empty := &assembly.Nested{Template: &template.Template{}}
	u.Base, u.Head = cmp.Or(u.Base, empty), cmp.Or(u.Head, empty)
	if u.Parameters.Scenarios == nil {
		u.Parameters.Scenarios = []Values{{}}
	}
	u.expandLoops()
	u.Base = alignNames(u.Stack, u.Base, u.Head, u.Moves)
	c := &Comparison{update: u, conditions: map[scenarioCondition]bool{}, edits: map[string][]edit{}, children: map[string]*Comparison{}}
	if err := c.bind(); err != nil {
		return nil, err
	}
	in := c.input()
	// Changes flow into nested stacks through parameters and back through outputs. They only
	// accumulate, so this ends.
	for again := true; again; {
		var err error
		c.describeNested(&in)
		if c.Plan, err = plan.Compute(in); err != nil {
			return nil, err
		}
		if again, err = c.compareChildren(); err != nil {
			return nil, err
		}
	}
	c.Plan.FromTemplates, c.Plan.Account, c.Plan.Outputs = true, u.Account, c.outputChanges()
	for _, change := range c.Plan.Changes {
		c.complete(change)
		if child := c.children[change.LogicalID]; child != nil {
			c.addChild(change, child)
		}
	}
	for _, change := range c.Plan.Changes {
		c.notePassed(change)
	}
	return c, nil
}

// Tree returns c and the comparisons of its nested stacks.
func (c *Comparison) Tree() []*Comparison {
	all := []*Comparison{c}
	for _, change := range c.Plan.Changes {
		if child := c.children[change.LogicalID]; child != nil {
			all = append(all, child.Tree()...)
		}
	}
	return all
}

// input presents the base template as state, so that package plan can compare the two.
func (c *Comparison) input() plan.Input {
	u := c.update
	in := plan.Input{Stack: u.Stack, Region: u.Region, Rules: u.Rules, Current: state.NewRecord(u.Stack, u.Region)}
	for _, r := range c.base.resources {
		in.Current.Set(r.LogicalID, &state.Resource{
			ResourceType: r.Type, Properties: r.shown,
			DeletionPolicy: c.base.policy(r, "DeletionPolicy"), UpdateReplacePolicy: c.base.policy(r, "UpdateReplacePolicy"),
		})
	}
	for _, r := range c.head.resources {
		want := plan.Resource{
			LogicalID: r.LogicalID, Type: r.Type, Path: r.path(), Properties: r.shown, Written: r.shown,
			DeletionPolicy: c.head.policy(r, "DeletionPolicy"), UpdateReplacePolicy: c.head.policy(r, "UpdateReplacePolicy"),
			UpdatePolicy: object(c.head.expected().fold(r.UpdatePolicy)),
		}
		if old := c.base.byID[r.LogicalID]; old != nil && old.Type == r.Type {
			c.setProperties(old, r, in.Current.Row(r.LogicalID), &want)
		}
		in.Desired = append(in.Desired, want)
	}
	retyped := func(r *resource) bool {
		return c.base.byID[r.LogicalID] != nil && c.base.byID[r.LogicalID].Type != r.Type
	}
	if len(c.edits) > 0 || len(u.Head.Nested) > 0 || slices.ContainsFunc(c.head.resources, retyped) { // otherwise no change follows a reference
		for i := range in.Desired {
			in.Desired[i].References = c.head.references(in.Desired[i].Written)
		}
	}
	return in
}

// complete replaces the values that were compared with those that reports show, and adds the
// differences that state has no place for.
func (c *Comparison) complete(change *plan.Change) {
	change.Route = plan.Route{} // none of our providers applies the change
	old, new := c.base.byID[change.LogicalID], c.head.byID[change.LogicalID]
	if new == nil {
		change.Path = old.path()
		return
	}
	change.Desired, change.Behind = new.shown, nil
	if change.Action != plan.NoChange || new.Condition != "" {
		change.Facts.Evaluated = c.head.evaluated(new)
	}
	if old == nil || change.Retyped != "" {
		return
	}
	if defaults := c.newDefaults(change, new); defaults != nil {
		change.Facts.NewDefaults, change.Facts.Defaulted = defaults, c.defaulted(old, new)
	}
	for i := range change.Properties {
		c.completeProperty(change, &change.Properties[i], old, new)
	}
	change.Attributes = c.attributeChanges(old, new)
	if len(change.Properties) == 0 && !change.ChildChanged {
		change.Action = plan.NoChange
		if change.Attributes != nil {
			change.Action = plan.Update
		}
	}
}

func (c *Comparison) attributeChanges(old, new *resource) (all []plan.AttributeChange) {
	if a, changed := c.conditionChange(old.Condition, new.Condition); changed {
		all = append(all, a)
	}
	for _, name := range []string{"DeletionPolicy", "UpdateReplacePolicy", "CreationPolicy", "UpdatePolicy"} {
		was, is := old.declaration.Value(name), new.declaration.Value(name)
		if d := c.compare(was, is); d != nil {
			all = append(all, attributeChange(name, c.base.shown.fold(was), c.head.shown.fold(is), d))
		}
	}
	return all
}

func attributeChange(name string, old, new any, d *difference) plan.AttributeChange {
	_, wasText := d.old.(string)
	_, isText := d.new.(string)
	// A policy such as Retain reveals nothing about a parameter, and the checks for loss need it.
	if wasText {
		old = d.old
	}
	if isText {
		new = d.new
	}
	readable := func(v any) string {
		if v == nil || isNoValue(v) {
			return ""
		}
		return plan.Readable(v)
	}
	return plan.AttributeChange{Name: name, Old: readable(old), New: readable(new)}
}
