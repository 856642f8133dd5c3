package stackdiff

import (
	"cmp"
	"context"
	"slices"

	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/cfn/template"
)

// A side is one of the two templates, with what is known about its inputs.
type side struct {
	template  *template.Template
	scenarios []*evaluator // one for each of [Parameters.Scenarios]
	shown     *evaluator   // leaves the parameters unevaluated

	resources []*resource // without those that a condition certainly excludes
	byID      map[string]*resource
	outputs   []*template.Output // likewise
}

// A resource is one declaration of a side.
type resource struct {
	*template.Resource
	declaration *value.Object
	shown       *value.Object // the properties that reports show
}

func (r *resource) path() string { return r.Metadata.String("aws:cdk:path") }

func (c *Comparison) bind() (err error) {
	u := c.update
	before, after := u.Parameters.sides()
	if c.base, err = newSide(u.Base.Template, u.Known, before); err != nil {
		return err
	}
	if c.head, err = newSide(u.Head.Template, u.Known, after); err != nil {
		return err
	}
	for _, e := range slices.Concat(c.base.scenarios, []*evaluator{c.base.shown}) {
		e.renamedExports, e.renamedStacks = u.RenamedExports, u.RenamedStacks
	}
	if len(u.SameValues) > 0 {
		for _, e := range slices.Concat(c.base.scenarios, c.head.scenarios) { // reports and [Comparison.Reads] keep the spelling
			e.respell = c.respell
		}
	}
	c.base.add(moved(u.Stack, u.Base.Template, u.Moves))
	c.head.add(declared(u.Head.Template))
	c.steady = c.inputsAreSteady()
	c.secrets = c.noEchoDefaults()
	return nil
}

func newSide(t *template.Template, known template.Environment, scenarios []map[string]string) (*side, error) {
	// A template without resources binds even if t has macros or errors.
	functions := &template.Template{Name: t.Name, Mappings: t.Mappings, Transform: []string{template.LanguageExtensions}}
	scope, err := functions.Offline(context.Background(), known.StackName, known.Region, known.AccountID)
	if err != nil {
		return nil, err
	}
	s := &side{template: t, byID: map[string]*resource{}}
	for _, values := range scenarios {
		s.scenarios = append(s.scenarios, newEvaluator(t, scope, values))
	}
	s.shown = &evaluator{scope: scope, condition: s.condition}
	return s, nil
}

func declared(t *template.Template) (resources []*resource, outputs []*template.Output) {
	declarations := t.Body.Object("Resources")
	for _, r := range t.Resources {
		if r.Type != template.MetadataType {
			resources = append(resources, &resource{Resource: r, declaration: declarations.Object(r.LogicalID)})
		}
	}
	return resources, t.Outputs
}

func (s *side) add(resources []*resource, outputs []*template.Output) {
	for _, r := range resources {
		if s.condition(r.Condition) != false {
			r.shown = s.shown.properties(r)
			s.resources, s.byID[r.LogicalID] = append(s.resources, r), r
		}
	}
	s.outputs = slices.DeleteFunc(slices.Clone(outputs), func(o *template.Output) bool { return s.condition(o.Condition) == false })
}

func (s *side) expected() *evaluator { return s.scenarios[0] }

// condition returns true or false if the condition has that value in every scenario, and otherwise nil.
func (s *side) condition(name string) any {
	first, decided := s.expected().condition(name).(bool)
	if !decided || slices.ContainsFunc(s.scenarios, func(e *evaluator) bool { return e.condition(name) != first }) {
		return nil
	}
	return first
}

// evaluated returns the properties that reports show as expressions, although they have the same known
// value in every scenario.
func (s *side) evaluated(r *resource) (known *value.Object) {
	for name, shown := range r.shown.All() {
		if len(s.expected().parameters) == 0 || !plan.Unresolved(shown) {
			continue
		}
		v := s.expected().fold(shown)
		if !plan.Unresolved(v) && !slices.ContainsFunc(s.scenarios[1:], func(e *evaluator) bool { return !sameText(e.fold(shown), v) }) {
			known = cmp.Or(known, value.NewObject())
			known.Set(name, v)
		}
	}
	return known
}

// policy returns a resource's DeletionPolicy or UpdateReplacePolicy. An unknown one counts as Delete.
func (s *side) policy(r *resource, name string) string {
	policy := s.expected().fold(r.declaration.Value(name))
	if plan.Unresolved(policy) && !isNoValue(policy) {
		return "Delete"
	}
	text, _ := policy.(string)
	return text
}

// references lists the references to resources in each property.
func (s *side) references(properties *value.Object) map[string][]plan.Reference {
	var all map[string][]plan.Reference
	for _, ref := range s.template.References(&template.Resource{Properties: properties}) {
		if all == nil {
			all = map[string][]plan.Reference{}
		}
		all[ref.Property] = append(all[ref.Property], plan.Reference{LogicalID: ref.LogicalID, Attribute: ref.Attribute})
	}
	return all
}

func (s *side) output(name string) *template.Output {
	if i := slices.IndexFunc(s.outputs, func(o *template.Output) bool { return o.Name == name }); i >= 0 {
		return s.outputs[i]
	}
	return nil
}

func (e *evaluator) properties(r *resource) *value.Object {
	folded := e.fold(cmp.Or(r.Properties, value.NewObject()))
	if isNoValue(folded) {
		return value.NewObject()
	}
	return cmp.Or(object(folded), r.Properties)
}
