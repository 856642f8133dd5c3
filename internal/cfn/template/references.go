package template

import (
	"context"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/value"
)

// A Reference is one reference from a resource to another.
type Reference struct {
	LogicalID string // the referenced resource
	Property  string // the top-level property that holds the reference; "" outside the properties
	Attribute string // the Fn::GetAtt attribute; "" for Ref or a computed attribute
	GetAtt    bool
	DependsOn bool // the reference comes from DependsOn, not from an intrinsic function
}

// References lists r's references to other resources: those in its properties and its creation and
// update policies, then DependsOn. It includes both branches of an Fn::If, and excludes parameters.
func (t *Template) References(r *Resource) []Reference {
	var all []Reference
	seen := map[Reference]bool{}
	add := func(ref Reference) {
		if t.resources[ref.LogicalID] != nil && t.resources[ref.LogicalID].Type != MetadataType && !seen[ref] {
			seen[ref] = true
			all = append(all, ref)
		}
	}
	in := func(property string, v any) {
		names(v, nil, bothBranches, func(n name) {
			if !strings.HasPrefix(n.id, "AWS::") {
				add(Reference{LogicalID: n.id, Property: property, Attribute: n.attribute, GetAtt: n.byGetAtt})
			}
		})
	}
	if fn, _, ok := function(r.properties()); ok {
		in(fn, r.Properties)
	} else {
		for property, v := range r.Properties.All() {
			in(property, v)
		}
	}
	in("", r.CreationPolicy)
	in("", r.UpdatePolicy)
	for _, id := range r.DependsOn {
		add(Reference{LogicalID: id, DependsOn: true})
	}
	return all
}

// References lists a resource's references to resources that are not excluded by a condition.
func (s *Scope) References(logicalID string) []Reference {
	r := s.resources[logicalID]
	if r == nil {
		return nil
	}
	var all []Reference
	for _, ref := range s.t.References(r) {
		if s.resources[ref.LogicalID] != nil {
			all = append(all, ref)
		}
	}
	return all
}

// Reads lists the resource references in a template value, ignoring the Fn::If branches that do not
// apply.
func (s *Scope) Reads(v any) (all []Reference) {
	names(v, nil, s.branchesThatApply, func(n name) {
		if s.resources[n.id] != nil {
			all = append(all, Reference{LogicalID: n.id, Attribute: n.attribute, GetAtt: n.byGetAtt})
		}
	})
	return all
}

func (s *Scope) branchesThatApply(condition string) (yes, no bool) {
	c, decided := s.conditions[condition]
	open := !decided || c.err != nil
	return open || c.value, open || !c.value
}

// Parameters returns the parameters that a template value depends on, directly or through
// conditions. It ignores the Fn::If branches that do not apply.
func (s *Scope) Parameters(v any) []string {
	d := &dependence{s: s, visited: map[string]bool{}}
	d.value(v)
	return d.parameters
}

// Inputs returns the values that the template expression v depends on: parameters, conditions,
// values from other stacks and, if v uses Fn::FindInMap, all mappings. Each key identifies a
// source, such as Parameters.Stage. Secrets appear as dynamic references or masks.
func (s *Scope) Inputs(ctx context.Context, v any) map[string]any {
	d := &dependence{s: s, visited: map[string]bool{}}
	d.value(v)
	e, all := &evaluation{context: ctx, s: s, preview: true}, map[string]any{}
	for _, name := range d.parameters {
		if given, err := e.value(value.NewObject("Ref", name), nil); err == nil {
			all["Parameters."+name] = resolve(given).Stored
		}
	}
	for name := range d.visited {
		all["Conditions."+name] = s.conditions[name].value
	}
	if s.t.Mappings.Len() > 0 && strings.Contains(value.JSON(v), `"Fn::FindInMap"`) {
		all["Mappings."] = s.t.Mappings
	}
	e.stackReferences(v, true, func(call *value.Object) {
		if given, err := e.value(call, nil); err == nil {
			all[value.JSON(call)] = resolve(given).Stored
		}
	})
	return all
}

// StackReferences returns the distinct Fn::ImportValue and Fn::GetStackOutput calls in the resource
// properties and outputs that are known to apply.
func (s *Scope) StackReferences(ctx context.Context) (calls []*value.Object) {
	e, seen := &evaluation{context: ctx, s: s, preview: true}, map[string]bool{}
	add := func(call *value.Object) {
		if text := value.JSON(call); !seen[text] {
			seen[text], calls = true, append(calls, call)
		}
	}
	for _, r := range s.kept {
		e.stackReferences(r.properties(), false, add)
	}
	for _, o := range s.outputs {
		e.stackReferences(o.Value, false, add)
	}
	return calls
}

// stackReferences visits each Fn::ImportValue and Fn::GetStackOutput call in v. With undecided, it
// includes both branches of an Fn::If whose condition is unknown.
func (e *evaluation) stackReferences(v any, undecided bool, visit func(call *value.Object)) {
	if name, _, _ := function(v); name == "Fn::If" {
		v = e.decided(v)
	}
	switch v := v.(type) {
	case []any:
		for _, member := range v {
			e.stackReferences(member, undecided, visit)
		}
	case *value.Object:
		switch name, _, _ := function(v); {
		case name == "Fn::If" && !undecided:
			return
		case name == "Fn::ImportValue", name == "Fn::GetStackOutput":
			visit(v)
		}
		for _, member := range v.All() {
			e.stackReferences(member, undecided, visit)
		}
	}
}

// Decided returns v with each Fn::If replaced by its taken branch and AWS::NoValue members removed,
// so that it has the shape of the evaluated value. Other intrinsics remain unevaluated.
func (s *Scope) Decided(ctx context.Context, v any) any {
	return (&evaluation{context: ctx, s: s, preview: true}).decided(v)
}

func (e *evaluation) decided(v any) any {
	absent := func(v any) bool {
		name, arg, _ := function(v)
		return name == "Ref" && arg == "AWS::NoValue"
	}
	switch v := v.(type) {
	case []any:
		out := make([]any, len(v))
		for i, member := range v {
			out[i] = e.decided(member)
		}
		return slices.DeleteFunc(out, absent)
	case *value.Object:
		name, arg, isFunction := function(v)
		if name == "Fn::If" {
			branch, _, err := e.branch(arg, nil)
			if err != nil {
				return v
			}
			return e.decided(branch)
		} else if isFunction {
			return v
		}
		out := &value.Object{}
		for name, member := range v.All() {
			if member = e.decided(member); !absent(member) {
				out.Set(name, member)
			}
		}
		return out
	}
	return v
}

// ConditionParameters returns the parameters that a condition depends on.
func (s *Scope) ConditionParameters(name string) []string {
	d := &dependence{s: s, visited: map[string]bool{}}
	d.condition(name)
	return d.parameters
}

type dependence struct {
	s          *Scope
	visited    map[string]bool // visited conditions
	parameters []string
}

func (d *dependence) value(v any) {
	taken := func(name string) (yes, no bool) {
		d.condition(name)
		met := d.s.conditions[name].value
		return met, !met
	}
	names(v, nil, taken, func(n name) {
		if d.s.parameters[n.id] != nil {
			d.parameters = append(d.parameters, n.id)
		}
	})
}

func (d *dependence) condition(name string) {
	if d.visited[name] {
		return
	}
	d.visited[name] = true
	written := d.s.t.Conditions.Value(name)
	d.value(written)
	d.named(written)
}

// named visits each condition that the expression v refers to with {"Condition": name}.
func (d *dependence) named(v any) {
	switch v := v.(type) {
	case []any:
		for _, member := range v {
			d.named(member)
		}
	case *value.Object:
		for k, member := range v.All() {
			if name, ok := member.(string); ok && k == "Condition" {
				d.condition(name)
			}
			d.named(member)
		}
	}
}
