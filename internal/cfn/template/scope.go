package template

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/org/cdkd-action/engine/secret"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/cfn/catalog"
)

// A Scope is a template bound to an environment, with its parameters, conditions and loops
// resolved. It is safe for concurrent use.
type Scope struct {
	t       *Template // the template, with its Fn::ForEach loops expanded
	env     Environment
	world   World
	secrets *secret.Set
	warn    func(error) // set by Tolerant; if not nil, evaluation errors become warnings
	offline bool        // validation without AWS, in which conditions may remain unevaluated

	deployed *Deployed // set by Undecided; may be nil

	amend func(r *Resource, properties *value.Object) *value.Object // set by Amend; may be nil

	parameters map[string]*parameter
	conditions map[string]decision
	resources  map[string]*Resource // resources whose conditions are true
	kept       []*Resource
	outputs    []*Output

	*caches // shared with the results of Scope.Using
}

// caches holds what a Scope learns while it evaluates.
type caches struct {
	plaintextReads struct {
		sync.Once
		all []PlaintextRead
	}

	tokens sync.Map // caches resolved dynamic references, by region and text
	// received records the dynamic references that resources got from stacks in other regions. It
	// maps each logical ID and reference to the region that the reference came from.
	received sync.Map
}

// An Option changes how a template is bound.
type Option func(*binding)

type binding struct {
	secrets  *secret.Set
	warn     func(error)
	unknown  []string
	noEcho   []string
	offline  bool
	deployed *Deployed
	amend    func(r *Resource, properties *value.Object) *value.Object
	has      func(resourceType, attribute string) bool
}

// Secrets adds every secret that evaluation encounters to set.
func Secrets(set *secret.Set) Option { return func(b *binding) { b.secrets = set } }

// Tolerant makes a scope evaluate as much of an invalid template as possible, for a diff. An
// invalid condition counts as false, and [Scope.Preview] leaves an invalid intrinsic unevaluated.
// warn receives the errors, possibly concurrently.
//
// Never use it for a deploy, which would delete the resources whose condition is invalid.
func Tolerant(warn func(error)) Option { return func(b *binding) { b.warn = warn } }

// Unknown marks parameters whose values are not known until the deploy. Evaluating a reference to
// one gives [ErrUnknown].
func Unknown(parameters ...string) Option {
	return func(b *binding) { b.unknown = append(b.unknown, parameters...) }
}

// Hidden treats the given parameters as NoEcho regardless of their declaration. Use it when their
// values come from a NoEcho parameter.
func Hidden(parameters ...string) Option {
	return func(b *binding) { b.noEcho = append(b.noEcho, parameters...) }
}

// Attributes makes Bind reject a resource that refers to a nonexistent attribute. has reports
// whether a resource type has an attribute.
func Attributes(has func(resourceType, attribute string) bool) Option {
	return func(b *binding) { b.has = has }
}

// A MacroError means that only CloudFormation can expand the template.
type MacroError struct {
	Template string
	Macros   []string
}

func (e *MacroError) Error() string {
	return fmt.Sprintf("template %s uses %s, which only CloudFormation can expand", e.Template, strings.Join(e.Macros, ", "))
}

// Remedy returns advice for the user.
func (e *MacroError) Remedy() string {
	return "set expand-macros (not supported for nested stacks), or declare the resources without a macro"
}

// Bind resolves the template's parameters, loops and conditions for an environment. params holds
// the supplied parameter values. All errors are reported together.
func (t *Template) Bind(ctx context.Context, env Environment, params map[string]string, w World, options ...Option) (*Scope, error) {
	b := binding{secrets: &secret.Set{}}
	for _, option := range options {
		option(&b)
	}
	if macros := t.Macros(); len(macros) > 0 {
		return nil, &MacroError{Template: t.Name, Macros: macros}
	}
	s := &Scope{t: t, env: env, world: w, secrets: b.secrets, warn: b.warn, offline: b.offline, deployed: b.deployed, amend: b.amend, caches: &caches{}}
	faults := &Faults{Template: t.Name}
	s.bind(ctx, params, b, faults)
	if len(faults.List) > 0 {
		return nil, faults
	}
	if t.needsExpansion {
		body, err := s.unroll(ctx)
		if err != nil {
			faults.addError("", err)
			return nil, faults
		}
		s.t = build(t.Name, body, faults)
		if len(faults.List) > 0 {
			return nil, faults
		}
	}
	s.conditions = map[string]decision{}
	e := &evaluation{context: ctx, s: s, early: true}
	s.decide(e, faults)
	if len(faults.List) > 0 {
		return nil, faults
	}
	s.filterByCondition(e, faults)
	if wrong := s.checkNames(b.has); s.warn != nil {
		for _, fault := range wrong {
			s.warn(errors.New(fault.String()))
		}
	} else {
		faults.List = append(faults.List, wrong...)
	}
	if err := faults.err(); err != nil {
		return nil, err
	}
	return s, nil
}

// Using returns a scope that asks w for values. It shares the parameters, conditions and resolved
// dynamic references of s.
func (s *Scope) Using(w World) *Scope {
	other := *s
	other.world = w
	return &other
}

// Template returns the template with its loops unrolled.
func (s *Scope) Template() *Template { return s.t }

// Resources returns the resources whose conditions are true, in template order, excluding
// AWS::CDK::Metadata.
func (s *Scope) Resources() []*Resource { return slices.Clone(s.kept) }

// Resource returns the resource with the logical ID, or nil if [Scope.Resources] does not include
// it.
func (s *Scope) Resource(logicalID string) *Resource { return s.resources[logicalID] }

// Outputs returns the outputs whose conditions are true, in template order.
func (s *Scope) Outputs() []*Output { return slices.Clone(s.outputs) }

// Resolve evaluates a template expression completely, with secrets in plaintext. If any part is not
// known yet, the error wraps [ErrUnknown].
func (s *Scope) Resolve(ctx context.Context, v any) (any, error) {
	r, err := s.ResolveBoth(ctx, v)
	return r.Clear, err
}

// ResolveBoth is like [Scope.Resolve], but also returns the form to save in state, which has no
// plaintext secrets.
func (s *Scope) ResolveBoth(ctx context.Context, v any) (Resolved, error) {
	return s.evaluate(ctx, v, nil)
}

// ResolveRecorded resolves only the dynamic references in a value from state. Objects that look
// like intrinsics are treated as data.
func (s *Scope) ResolveRecorded(ctx context.Context, v any) (Resolved, error) {
	e := &evaluation{context: ctx, s: s}
	v, err := e.resolveDynamic(v, "recorded value")
	if err != nil {
		return Resolved{}, err
	}
	return resolve(v), nil
}

func (s *Scope) evaluate(ctx context.Context, v any, at *place) (Resolved, error) {
	e := &evaluation{context: ctx, s: s}
	v, err := e.value(v, at)
	if err != nil {
		return Resolved{}, err
	}
	return resolve(v), nil
}

// Properties evaluates a resource's properties completely, with secrets in plaintext, for sending
// to AWS.
func (s *Scope) Properties(ctx context.Context, logicalID string) (*value.Object, error) {
	r, err := s.ResolvedProperties(ctx, logicalID)
	if err != nil {
		return nil, err
	}
	return r.Clear.(*value.Object), nil
}

// ResolvedProperties is like [Scope.Properties], but also returns the form to save in state. Both
// forms are of type *value.Object.
func (s *Scope) ResolvedProperties(ctx context.Context, logicalID string) (Resolved, error) {
	r, err := s.declared(logicalID)
	if err != nil {
		return Resolved{}, err
	}
	e := &evaluation{context: ctx, s: s}
	v, err := e.value(r.properties(), resourcePlace(logicalID).at("Properties"))
	if err != nil {
		return Resolved{}, err
	}
	if v, err = asProperties(v, logicalID); err != nil {
		return Resolved{}, err
	}
	resolved := resolve(s.amended(r, v.(*value.Object)))
	if entry := catalog.Of(r.Type); resolved.Masked != nil || slices.ContainsFunc(entry.ValueProperties, entry.IsCredential) {
		resolved.Sources = s.Sources(ctx, logicalID, resolved.Stored.(*value.Object))
	}
	return resolved, nil
}

// Property evaluates one property of a resource before a deploy. Like [Scope.Preview] it fetches no
// secrets, but it returns NoEcho values in plaintext. ok is false if the value is not known yet.
func (s *Scope) Property(ctx context.Context, logicalID, name string) (v any, ok bool) {
	r, err := s.declared(logicalID)
	if err != nil {
		return nil, false
	}
	e := &evaluation{context: ctx, s: s, preview: true}
	v, complete, err := e.known(r.properties().Value(name), resourcePlace(logicalID).at("Properties").at(name))
	if err != nil || !complete {
		return nil, false
	}
	return resolve(v).Clear, true
}

// Preview evaluates a resource's properties as far as possible before a deploy. As in state,
// secrets appear as dynamic references or masks. Intrinsics with unknown inputs remain unevaluated,
// and unresolved lists the properties that contain them.
func (s *Scope) Preview(ctx context.Context, logicalID string) (props *value.Object, unresolved []string, err error) {
	r, err := s.declared(logicalID)
	if err != nil {
		return nil, nil, err
	}
	e := &evaluation{context: ctx, s: s, preview: true}
	at := resourcePlace(logicalID).at("Properties")
	properties := r.properties()
	// Properties as a whole can be one intrinsic function, such as an Fn::If.
	if _, _, ok := function(properties); ok {
		v, complete, err := e.known(properties, at)
		if err != nil {
			return nil, nil, err
		}
		if v, err = asProperties(v, logicalID); err != nil {
			return nil, nil, err
		}
		props = s.amended(r, resolve(v).Stored.(*value.Object))
		if !complete {
			unresolved = props.Keys()
		}
		return props, unresolved, nil
	}
	props = &value.Object{}
	for name, v := range properties.All() {
		v, complete, err := e.known(v, at.at(name))
		if err != nil {
			return nil, nil, err
		}
		if v == (noValue{}) {
			continue
		}
		props.Set(name, resolve(v).Stored)
		if !complete {
			unresolved = append(unresolved, name)
		}
	}
	return s.amended(r, props), unresolved, nil
}

// Amend returns an option that replaces every resource's evaluated properties with the result of
// amend, which must not modify its arguments.
func Amend(amend func(r *Resource, properties *value.Object) *value.Object) Option {
	return func(b *binding) { b.amend = amend }
}

func (s *Scope) amended(r *Resource, properties *value.Object) *value.Object {
	if s.amend == nil {
		return properties
	}
	return s.amend(r, properties)
}

func (s *Scope) declared(logicalID string) (*Resource, error) {
	r := s.resources[logicalID]
	if r == nil {
		return nil, fmt.Errorf("template %s has no resource %s here", s.t.Name, logicalID)
	}
	return r, nil
}

func (r *Resource) properties() *value.Object {
	if r.Properties == nil {
		return &value.Object{}
	}
	return r.Properties
}

func asProperties(v any, logicalID string) (any, error) {
	switch v.(type) {
	case *value.Object:
		return v, nil
	case noValue:
		return &value.Object{}, nil
	}
	return nil, resourcePlace(logicalID).at("Properties").wrap(errors.New("expected an object, got " + kind(v)))
}
