package provider

import (
	"cmp"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"sync"

	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/cfn/catalog"
)

// A Binding maps CloudFormation properties onto the input of one SDK call.
//
// Fields are matched by name at every depth, ignoring case and punctuation. Values are converted to
// the SDK's types: strings to numbers and booleans, objects to JSON strings, tags to the call's tag
// format, and lists to {Quantity, Items}. Options describe the exceptions. A property that matches
// no field is left to other bindings; Coverage reports, before any call, the properties that no
// binding matches.
//
//	var createQueue = provider.Bind[sqs.CreateQueueInput](
//		provider.Bag("Attributes", "DelaySeconds", "RedrivePolicy"))
type Binding[In any] struct {
	// This field is not embedded, because the compiler would then generate each method of mapping
	// for every input type.
	mapping mapping
}

// An Input is a Binding of any input type.
type Input interface{ untyped() *mapping }

func (b *Binding[In]) untyped() *mapping { return &b.mapping }

// mapping is the part of a binding that does not depend on the input's type.
type mapping struct {
	typ    reflect.Type
	rename Rename
	skip   map[string]bool
	only   map[string]bool
	bags   map[string]bagEntry // keyed by property name; see Bag
	custom map[string]converter
	asJSON map[string]bool
	clear  map[string]resetValue
	id     []string
	token  []string
	done   map[string]bool // properties that a Finish option handles
	finish []finisher

	textBytes bool

	sparse   bool
	required []string
	together [][]string

	// fields caches the field indexes of each struct type by normalized name. It maps a
	// reflect.Type to a map[string][]int.
	fields sync.Map
}

// A finisher holds the callback that was passed to [Finish], and the type of SDK input that the
// callback expects.
type finisher struct {
	typ reflect.Type
	set func(r *Request, in any) error
}

type bagEntry struct{ member, key string }

// A converter converts a property value to the value of an SDK field.
type converter func(v any) (reflect.Value, error)

// An Option describes a difference between the properties and the SDK input.
type Option interface{ apply(*mapping) }

type optionFunc func(*mapping)

func (f optionFunc) apply(m *mapping) { f(m) }

// Options combines several options into one, so that inputs can share them.
func Options(opts ...Option) Option {
	return optionFunc(func(m *mapping) {
		for _, o := range opts {
			o.apply(m)
		}
	})
}

// Rename maps a property, or a dotted property path, to the name of its SDK field. The name is
// relative to the struct that receives the property's siblings: "A.B" selects a field of a nested
// struct, and "." flattens an object into that struct. Paths omit list indexes.
//
//	provider.Rename{"BucketName": "Bucket", "SSESpecification.SSEEnabled": "Enabled"}
type Rename map[string]string

func (r Rename) apply(m *mapping) {
	for from, to := range r {
		m.rename[from] = to
	}
}

// Clear maps a path to the value to send when the property is removed from the template. Use it for
// update calls that leave omitted fields unchanged.
type Clear map[string]any

func (c Clear) apply(m *mapping) {
	for path, v := range c {
		m.clear[path] = func(*value.Object) any { return value.Clone(v) }
	}
}

// Defaults is like [Clear], with the default values of a type's rows in package catalog.
func Defaults(rows catalog.Removals) Option {
	return optionFunc(func(m *mapping) {
		for path, row := range rows {
			m.clear[path] = func(properties *value.Object) any { return row.Given(properties).Default.Value() }
		}
	})
}

// A resetValue returns a new copy of the value that undoes a removed property, or nil if there is none.
type resetValue func(properties *value.Object) any

// Skip ignores the given paths even if the input has matching fields.
func Skip(paths ...string) Option {
	return optionFunc(func(m *mapping) {
		for _, p := range paths {
			m.skip[p] = true
		}
	})
}

// Only restricts the binding to these top-level properties.
func Only(properties ...string) Option {
	return optionFunc(func(m *mapping) {
		if m.only == nil {
			m.only = map[string]bool{}
		}
		for _, p := range properties {
			m.only[p] = true
		}
	})
}

// Bag stores properties as entries of a map[string]string field, encoding objects and lists as
// JSON. "Property=Key" stores a property under a different key.
func Bag(member string, properties ...string) Option {
	return optionFunc(func(m *mapping) {
		for _, p := range properties {
			name, key, ok := strings.Cut(p, "=")
			if !ok {
				key = name
			}
			m.bags[name] = bagEntry{member, key}
		}
	})
}

// JSON encodes the values at the given paths as JSON strings. An object bound to a string field is
// encoded even without this option.
func JSON(paths ...string) Option {
	return optionFunc(func(m *mapping) {
		for _, p := range paths {
			m.asJSON[p] = true
		}
	})
}

// ID sets the given input fields to the physical ID.
func ID(members ...string) Option {
	return optionFunc(func(m *mapping) { m.id = append(m.id, members...) })
}

// Token sets the given input fields to the request's client token.
func Token(members ...string) Option {
	return optionFunc(func(m *mapping) { m.token = append(m.token, members...) })
}

// Custom converts the value at a path with a function, as unions, documents and byte slices
// require. The field is matched by name as usual, and must have type T or *T.
func Custom[T any](path string, make func(v any) (T, error)) Option {
	return optionFunc(func(m *mapping) {
		m.custom[path] = func(v any) (reflect.Value, error) {
			t, err := make(v)
			return reflect.ValueOf(&t).Elem(), err
		}
	})
}

// TextBytes copies strings unchanged into []byte fields. By default that is an error, because a
// string could be either base64 or literal content.
func TextBytes() Option { return optionFunc(func(m *mapping) { m.textBytes = true }) }

// Finish calls set on the input after all other options, and marks the named properties as handled.
func Finish[In any](set func(r *Request, in *In) error, properties ...string) Option {
	return finisher{reflect.TypeFor[In](), func(r *Request, in any) error { return set(r, in.(*In)) }}.asOption(properties)
}

func (f finisher) asOption(properties []string) Option {
	return optionFunc(func(m *mapping) {
		m.finish = append(m.finish, f)
		for _, p := range properties {
			m.done[p] = true
		}
	})
}

// Bind returns the binding for an SDK input, such as sqs.CreateQueueInput. It panics when an option
// names a field that the input lacks. That is a programming error, and shows at startup, when
// bindings are created.
func Bind[In any](opts ...Option) *Binding[In] {
	b := new(Binding[In])
	b.mapping.configure(reflect.TypeFor[In](), opts)
	b.mapping.mustFit()
	return b
}

func (m *mapping) configure(typ reflect.Type, opts []Option) {
	*m = mapping{
		typ:    typ,
		rename: Rename{}, clear: map[string]resetValue{},
		skip: map[string]bool{}, bags: map[string]bagEntry{}, custom: map[string]converter{},
		asJSON: map[string]bool{}, done: map[string]bool{},
	}
	for _, o := range opts {
		o.apply(m)
	}
}

// mustFit panics if an option does not fit the input's type.
func (m *mapping) mustFit() {
	typ := m.typ
	for _, f := range m.finish {
		if f.typ != typ {
			panic(fmt.Sprintf("bind %s: Finish takes another input: %s", typ, f.typ))
		}
	}
	for _, member := range slices.Concat(m.id, m.token) {
		// Try the exact name first. m.field indexes the whole struct, and doing that for every
		// binding slows startup.
		if _, exact := typ.FieldByName(member); !exact && m.field(typ, member) == nil {
			panic(fmt.Sprintf("bind %s: it has no member %s", typ, member))
		}
	}
	for p, e := range m.bags {
		if f := m.field(typ, e.member); f == nil || typ.FieldByIndex(f).Type != reflect.TypeFor[map[string]string]() {
			panic(fmt.Sprintf("bind %s: member %s for property %s is not a map of strings", typ, e.member, p))
		}
	}
}

// Input returns the SDK input for a request.
func (b *Binding[In]) Input(r *Request) (*In, error) {
	built, err := b.mapping.input(r)
	in, _ := built.(*In)
	return in, err
}

// input builds the SDK input for a request and returns a pointer to it.
func (m *mapping) input(r *Request) (any, error) {
	in := reflect.New(m.typ)
	d := decoder{mapping: m, request: r}
	d.members(in.Elem(), "", m.toSend(r))
	d.text(in.Elem(), m.id, r.PhysicalID)
	d.text(in.Elem(), m.token, r.Token)
	if d.err != nil {
		return nil, d.err
	}
	for _, f := range m.finish {
		if err := f.set(r, in.Interface()); err != nil {
			return nil, err
		}
	}
	return in.Interface(), nil
}

// Changed reports whether an update changes a property that the binding sends.
func (b *Binding[In]) Changed(d Diff) bool { return b.mapping.takesAny(d.changed...) }

// Takes reports whether the binding sends a top-level property.
func (b *Binding[In]) Takes(property string) bool { return b.mapping.takesAny(property) }

func (m *mapping) takesAny(properties ...string) bool {
	for _, p := range properties {
		if takes, _ := m.covers(p, nil); takes {
			return true
		}
	}
	return false
}

// cleared returns the request's properties. Where the update removes a property that the [Clear]
// option lists, the result has the value that resets it.
func (m *mapping) cleared(r *Request) *value.Object {
	props := r.Properties
	// Sort the paths, so that an object is reset before its own fields are.
	for _, path := range slices.Sorted(maps.Keys(m.clear)) {
		old, new := catalog.At(r.Previous, path), catalog.At(props, path)
		if old == nil {
			continue
		}
		reset := m.clear[path](r.Properties)
		if reset == nil {
			continue
		}
		_, isObject := reset.(*value.Object)
		if new == nil || (isObject && emptied(old, new)) {
			props = cmp.Or(props.Clone(), value.NewObject())
			catalog.SetAt(props, path, reset)
		}
	}
	return props
}

// emptied reports whether an object lost all its members.
func emptied(old, new any) bool {
	before, _ := old.(*value.Object)
	after, isObject := new.(*value.Object)
	return before.Len() > 0 && isObject && after.Len() == 0
}

// with returns a copy of o with the path set to v. Only the objects along the path are copied.
func with(o *value.Object, steps []string, v any) *value.Object {
	c := value.NewObject()
	for k, m := range o.All() {
		c.Set(k, m)
	}
	if len(steps) > 1 {
		v = with(o.Object(steps[0]), steps[1:], v)
	}
	c.Set(steps[0], v)
	return c
}

// SendsToken reports whether the type's create call sends an idempotency token through the [Token]
// option.
func (d *Driver) SendsToken() bool {
	return slices.ContainsFunc(d.res.Inputs, func(in Input) bool { return len(in.untyped().token) > 0 })
}
