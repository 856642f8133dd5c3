package stackdiff

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/cfn/catalog"
	"github.com/org/cdkd-action/internal/cfn/template"
)

// An edit is one changed property, with its difference in each scenario that has one.
type edit struct {
	name        string
	differences []*difference
}

// setProperties gives row and want the values from which package plan derives the right action.
func (c *Comparison) setProperties(old, new *resource, row *state.Resource, want *plan.Resource) {
	if c.steady && value.Equal(old.Properties, new.Properties) {
		row.Properties = want.Properties
		return
	}
	var edits []edit
	for i := range c.base.scenarios {
		was, is := c.base.scenarios[i].properties(old), c.head.scenarios[i].properties(new)
		for _, name := range memberNames(was, is) {
			d := c.compareIn(i, was.Value(name), is.Value(name))
			if d == nil {
				continue
			}
			if at := slices.IndexFunc(edits, func(e edit) bool { return e.name == name }); at >= 0 {
				edits[at].differences = append(edits[at].differences, d)
			} else {
				edits = append(edits, edit{name, []*difference{d}})
			}
		}
	}
	row.Properties = want.Properties
	if edits == nil {
		return
	}
	c.edits[new.LogicalID] = edits
	row.Properties, want.Properties = shallowCopy(new.shown), shallowCopy(new.shown)
	for _, e := range edits {
		d := e.differences[0]
		was, is, uncertain := c.settle(d.old, d.new)
		set(row.Properties, e.name, was)
		set(want.Properties, e.name, is)
		// CloudFormation also acts on differences that mean nothing to the service, such as an added
		// default. Package plan lists an uncertain property even then.
		want.Uncertain = append(want.Uncertain, e.name)
		if uncertain || d.possible {
			want.Unresolved = append(want.Unresolved, e.name)
		}
	}
}

func set(o *value.Object, name string, v any) {
	if v == nil {
		o.Delete(name)
	} else {
		o.Set(name, v)
	}
}

// settle replaces function calls with text wherever the two values are certainly equal or certainly
// differ, because package plan calls every replacement by a function's result only possible.
// uncertain reports whether any other part is left.
func (c *Comparison) settle(old, new any) (was, is any, uncertain bool) {
	oldList, wasList := old.([]any)
	newList, isList := new.([]any)
	isPlain := func(v any) bool { return object(v) != nil && !plan.Intrinsic(v) }
	switch {
	case sameText(old, new):
	case isPlain(old) && isPlain(new):
		a, b := value.NewObject(), value.NewObject()
		for _, name := range memberNames(object(old), object(new)) {
			was, is, open := c.settle(object(old).Value(name), object(new).Value(name))
			set(a, name, was)
			set(b, name, is)
			uncertain = uncertain || open
		}
		return a, b, uncertain
	case wasList && isList && slices.ContainsFunc(slices.Concat(oldList, newList), mayBeAbsent):
		return old, new, true
	case wasList && isList && len(oldList) == len(newList):
		a, b := make([]any, len(oldList)), make([]any, len(newList))
		for i := range oldList {
			var open bool
			a[i], b[i], open = c.settle(oldList[i], newList[i])
			uncertain = uncertain || open
		}
		return a, b, uncertain
	case (plan.Intrinsic(old) || plan.Intrinsic(new)) && !c.certainlyDiffer(old, new):
		return old, new, true
	}
	return asText(old), asText(new), false
}

func asText(v any) any {
	var visit func(any) (any, bool)
	visit = func(v any) (any, bool) {
		if plan.Intrinsic(v) {
			return "${" + value.JSON(v) + "}", true
		}
		return mapMembers(v, visit)
	}
	v, _ = visit(v)
	return v
}

func mayBeAbsent(v any) bool {
	return plan.Intrinsic(v) && (object(v).Has("Fn::If") || object(v).Has(outdated))
}

// certainlyDiffer reports whether two unequal expressions have different values, whatever their unknown
// parts are.
func (c *Comparison) certainlyDiffer(old, new any) bool {
	if old == nil || new == nil {
		return !mayBeAbsent(old) && !mayBeAbsent(new)
	}
	if was, is := identified(c.base, old), identified(c.head, new); was != nil && is != nil {
		return was.LogicalID != is.LogicalID && hasOwnIdentity(is)
	}
	was, is := unknownParts(old), unknownParts(new)
	return was != nil && sameText(was, is)
}

// identified returns the resource whose ID or ARN v is, or nil.
func identified(s *side, v any) *resource {
	name, arg, _ := object(v).Sole()
	if name == "Ref" || (name == "Fn::GetAtt" && argument(arg, 1) == "Arn") {
		return s.byID[argument(arg, 0)]
	}
	return nil
}

// hasOwnIdentity reports whether no other resource can have had r's ID, as one with a declared name can.
func hasOwnIdentity(r *resource) bool {
	rule, _ := plan.NameRuleOf(r.Type)
	return !catalog.IsCustom(r.Type) && !r.shown.Has(rule.Property)
}

// unknownParts lists the function and the unknown parts of text that a Fn::Join or Fn::Sub builds. It
// returns nil for any other value.
func unknownParts(v any) []any {
	name, arg, _ := object(v).Sole()
	parts := []any{name}
	if text, ok := arg.(string); ok && name == "Fn::Sub" {
		return append(parts, strings.Join(subVariable.FindAllString(text, -1), ""))
	}
	if _, ok := plan.Joined(v, func(part any) string {
		parts = append(parts, part)
		return ""
	}); !ok {
		return nil
	}
	return parts
}

// newDefaults returns [plan.Facts.NewDefaults], or nil. A plan may not know the values of those
// parameters, so only their defaults show that equal expressions can differ.
func (c *Comparison) newDefaults(change *plan.Change, r *resource) (byProperty *value.Object) {
	for _, p := range change.Properties {
		defaults := value.NewObject()
		eachCall(r.shown.Value(p.Path), func(function string, arg any) {
			for _, name := range referenced(function, arg) {
				if is := defaultIn(c.head.template, name); !value.Equal(is, defaultIn(c.base.template, name)) {
					defaults.Set(name, is)
				}
			}
		})
		if defaults.Len() > 0 {
			byProperty = cmp.Or(byProperty, value.NewObject())
			byProperty.Set(p.Path, defaults)
		}
	}
	return byProperty
}

// defaulted returns [plan.Facts.Defaulted].
func (c *Comparison) defaulted(old, new *resource) *plan.Defaulted {
	parameters, values := c.update.Parameters, map[string]string{}
	last := len(parameters.Scenarios) - 1 // a changed default counts as applied
	maps.Copy(values, parameters.Defaults)
	maps.Copy(values, parameters.Scenarios[last].Head)
	head := newEvaluator(c.head.template, c.head.shown.scope, values)
	return &plan.Defaulted{Old: c.base.scenarios[last].properties(old), New: head.properties(new)}
}

// defaultIn returns the default of a template's parameter, or nil.
func defaultIn(t *template.Template, name string) any {
	i := slices.IndexFunc(t.Parameters, func(p *template.Parameter) bool { return p.Name == name })
	if i < 0 {
		return nil
	}
	return t.Parameters[i].Default
}

// completeProperty gives a changed property the expressions that reports show.
func (c *Comparison) completeProperty(change *plan.Change, p *plan.PropertyChange, old, new *resource) {
	p.Old, p.HasOld = old.shown.Get(p.Path)
	p.New, p.HasNew = new.shown.Get(p.Path)
	p.Uncertain, p.Stale, p.Unresolved = false, false, plan.Unresolved(p.New)
	p.Inputs = strings.Join(c.causes(p.Old), ", ")
	if i := slices.IndexFunc(c.edits[new.LogicalID], func(e edit) bool { return e.name == p.Path }); i >= 0 && plan.Unresolved([]any{p.Old, p.New}) {
		p.Branches = branches(p.Path, c.edits[new.LogicalID][i].differences)
	}
	changes := func(ref plan.Reference) bool { return c.attributeChange(ref) != Same }
	if p.Branches != nil && slices.ContainsFunc(c.head.references(new.shown)[p.Path], changes) {
		for i := range p.Branches {
			p.Branches[i].Stale = true
		}
	}
	if p.Old, p.New = c.hideDisplaced(p.Old, p.New); p.HasNew && !value.Equal(p.New, new.shown.Value(p.Path)) {
		change.Desired = shallowCopy(change.Desired)
		change.Desired.Set(p.Path, p.New)
	}
}
