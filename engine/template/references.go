package template

import (
	"context"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/value"
)

// A Reference is one place where a resource names another.
type Reference struct {
	LogicalID string // of the resource that is named
	Property  string // top-level property that names it; "" outside the properties
	Attribute string // of Fn::GetAtt; "" when it is Ref, or not written out
	GetAtt    bool
	DependsOn bool // named in DependsOn, not by value
}

// References lists where r names other resources of the template: by value in
// its properties and in its creation and update policies, then in DependsOn.
// Both branches of an Fn::If count. Names of parameters are left out.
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

// References lists what a resource refers to among Resources.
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

// Reads lists what a value of the template reads of Resources. A branch that is not taken
// does not count.
func (s *Scope) Reads(v any) (all []Reference) {
	names(v, nil, func(name string) (yes, no bool) {
		c, decided := s.conditions[name]
		open := !decided || c.err != nil
		return open || c.value, open || !c.value
	}, func(n name) {
		if s.resources[n.id] != nil {
			all = append(all, Reference{LogicalID: n.id, Attribute: n.attribute, GetAtt: n.byGetAtt})
		}
	})
	return all
}

// Parameters names the parameters that a value of the template hangs on: those
// that it refers to, and those by which the conditions were decided that it asks.
// A branch that is not taken does not count.
func (s *Scope) Parameters(v any) []string {
	d := &dependence{s: s, asked: map[string]bool{}}
	d.value(v)
	return d.parameters
}

// Inputs are what a value hangs on in the template, by the path to each: parameters as they
// may be stored, the conditions asked, the mappings if it reads any, and what other stacks give it.
func (s *Scope) Inputs(ctx context.Context, v any) map[string]any {
	d := &dependence{s: s, asked: map[string]bool{}}
	d.value(v)
	e, all := &evaluation{context: ctx, s: s, preview: true}, map[string]any{}
	for _, name := range d.parameters {
		if given, err := e.value(value.NewObject("Ref", name), nil); err == nil {
			all["Parameters."+name] = resolve(given).Stored
		}
	}
	for name := range d.asked {
		all["Conditions."+name] = s.conditions[name].value
	}
	if s.t.Mappings.Len() > 0 && strings.Contains(value.JSON(v), `"Fn::FindInMap"`) {
		all["Mappings."] = s.t.Mappings
	}
	e.imported(v, all)
	return all
}

// imported notes the values of other stacks that v reads, as far as they can be told.
func (e *evaluation) imported(v any, all map[string]any) {
	if name, _, _ := function(v); name == "Fn::If" {
		v = e.decided(v)
	}
	switch v := v.(type) {
	case []any:
		for _, member := range v {
			e.imported(member, all)
		}
	case *value.Object:
		if name, _, _ := function(v); name == "Fn::ImportValue" || name == "Fn::GetStackOutput" {
			if given, err := e.value(v, nil); err == nil {
				all[value.JSON(v)] = resolve(given).Stored
			}
		}
		for _, member := range v.All() {
			e.imported(member, all)
		}
	}
}

// Decided is v as it is written, but with the branch that is taken for each Fn::If, and
// without the members that are AWS::NoValue: it has the shape of its value. Other functions stay whole.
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

// ConditionParameters names the parameters by which a condition was decided.
func (s *Scope) ConditionParameters(name string) []string {
	d := &dependence{s: s, asked: map[string]bool{}}
	d.condition(name)
	return d.parameters
}

type dependence struct {
	s          *Scope
	asked      map[string]bool // conditions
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
	if d.asked[name] {
		return
	}
	d.asked[name] = true
	written := d.s.t.Conditions.Value(name)
	d.value(written)
	d.named(written)
}

// named follows the names of other conditions in a condition.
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
