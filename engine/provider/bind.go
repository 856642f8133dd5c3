package provider

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"sync"

	"github.com/org/cdkd-action/engine/value"
)

// A Binding maps CloudFormation properties onto the input of one SDK call.
//
// Members are matched by name, letter case and punctuation aside, at every
// depth. Text becomes numbers and booleans where the SDK wants them, objects
// become JSON text, tags take whichever of their spellings the call has, and
// a list becomes {Quantity, Items}. Options say what differs. A property that
// matches no member is left to other bindings; whether all are matched by some
// binding is for Coverage to tell, before anything is called.
//
//	var createQueue = provider.Bind[sqs.CreateQueueInput](
//		provider.Bag("Attributes", "DelaySeconds", "RedrivePolicy"))
type Binding[In any] struct {
	// Not embedded: the compiler would generate each of its methods for every input type.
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
	bags   map[string]bagEntry // by property
	custom map[string]converter
	asJSON map[string]bool
	clear  Clear
	id     []string
	token  []string
	done   map[string]bool // properties that a Finish takes
	finish []finisher

	textBytes bool

	sparse   bool
	required []string
	together [][]string

	fields sync.Map // reflect.Type → map[string][]int
}

// A finisher is the function of a Finish option. in points to a value of type typ.
type finisher struct {
	typ reflect.Type
	set func(r *Request, in any) error
}

type bagEntry struct{ member, key string }

// A converter makes the member's value from the property's.
type converter func(v any) (reflect.Value, error)

// An Option is a difference between the properties and the SDK's input.
type Option interface{ apply(*mapping) }

type optionFunc func(*mapping)

func (f optionFunc) apply(m *mapping) { f(m) }

// Options are several as one, for inputs that share them.
func Options(opts ...Option) Option {
	return optionFunc(func(m *mapping) {
		for _, o := range opts {
			o.apply(m)
		}
	})
}

// Rename maps a property, or a dotted path to one, to the member it is called
// in the SDK, relative to the struct that its siblings go to: "A.B" reaches
// into a nested struct, "." spreads an object's members over that struct
// itself. List elements add nothing to a path.
//
//	provider.Rename{"BucketName": "Bucket", "SSESpecification.SSEEnabled": "Enabled"}
type Rename map[string]string

func (r Rename) apply(m *mapping) {
	for from, to := range r {
		m.rename[from] = to
	}
}

// Clear gives, for a path, the value to send when it was recorded and is now
// gone from the template, for updates that read an absent member as "keep".
type Clear map[string]any

func (c Clear) apply(m *mapping) {
	for path, v := range c {
		m.clear[path] = v
	}
}

// Skip leaves paths alone although a member has their name.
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

// Bag makes properties entries of a map of strings, objects and lists as JSON
// text. "Property=Key" gives an entry another key.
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

// JSON makes the values at paths JSON text, whatever they are; objects that go
// to text members become that without being named.
func JSON(paths ...string) Option {
	return optionFunc(func(m *mapping) {
		for _, p := range paths {
			m.asJSON[p] = true
		}
	})
}

// ID sets members of the input to the physical id.
func ID(members ...string) Option {
	return optionFunc(func(m *mapping) { m.id = append(m.id, members...) })
}

// Token sets members of the input to the request's client token.
func Token(members ...string) Option {
	return optionFunc(func(m *mapping) { m.token = append(m.token, members...) })
}

// Custom makes the member at a path by a function: unions, documents, bytes.
// The path's member is found as every other; it must be of type T or a pointer
// to it.
func Custom[T any](path string, make func(v any) (T, error)) Option {
	return optionFunc(func(m *mapping) {
		m.custom[path] = func(v any) (reflect.Value, error) {
			t, err := make(v)
			return reflect.ValueOf(&t).Elem(), err
		}
	})
}

// TextBytes lets text go to members that are bytes, as it is. Without, that is
// refused: it might be base64, or a document's.
func TextBytes() Option { return optionFunc(func(m *mapping) { m.textBytes = true }) }

// Finish has the last word on an input, and takes the properties named.
func Finish[In any](set func(r *Request, in *In) error, properties ...string) Option {
	return finisher{reflect.TypeFor[In](), func(r *Request, in any) error { return set(r, in.(*In)) }}.taking(properties)
}

func (f finisher) taking(properties []string) Option {
	return optionFunc(func(m *mapping) {
		m.finish = append(m.finish, f)
		for _, p := range properties {
			m.done[p] = true
		}
	})
}

// Bind returns the binding for an SDK input, such as sqs.CreateQueueInput. It
// panics when an option names a member that the input does not have: bindings
// are made when the program starts, from text in its source.
func Bind[In any](opts ...Option) *Binding[In] {
	b := new(Binding[In])
	b.mapping.configure(reflect.TypeFor[In](), opts)
	b.mapping.mustFit()
	return b
}

func (m *mapping) configure(typ reflect.Type, opts []Option) {
	*m = mapping{
		typ:    typ,
		rename: Rename{}, clear: Clear{},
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
		if _, exact := typ.FieldByName(member); !exact && m.field(typ, member) == nil { // which is slow for the start of a process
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

// input returns a pointer to a new value of the mapping's type.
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

// Changed tells whether an update changes a property that the binding takes.
func (b *Binding[In]) Changed(d Diff) bool { return b.mapping.takesAny(d.changed...) }

// Takes tells whether the binding sends a top-level property.
func (b *Binding[In]) Takes(property string) bool { return b.mapping.takesAny(property) }

func (m *mapping) takesAny(properties ...string) bool {
	for _, p := range properties {
		if takes, _ := m.covers(p, nil); takes {
			return true
		}
	}
	return false
}

// cleared returns the properties, with the values that reset what was removed.
func (m *mapping) cleared(r *Request) *value.Object {
	props := r.Properties
	for _, path := range slices.Sorted(maps.Keys(m.clear)) { // an object before its members
		steps := strings.Split(path, ".")
		_, isObject := m.clear[path].(*value.Object)
		if has(r.Previous, steps) && !has(props, steps) || isObject && emptied(r.Previous, props, steps) {
			props = with(props, steps, m.clear[path])
		}
	}
	return props
}

// emptied reports whether the object at a path lost all its members.
func emptied(old, new *value.Object, steps []string) bool {
	for _, s := range steps {
		old, new = old.Object(s), new.Object(s)
	}
	return old.Len() > 0 && new != nil && new.Len() == 0
}

func has(o *value.Object, steps []string) bool {
	for i, s := range steps {
		if !o.Has(s) {
			return false
		}
		if i < len(steps)-1 {
			o = o.Object(s)
		}
	}
	return true
}

// with returns a copy of o that has v at the path; the copy is as deep as the
// path.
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

// SendsToken reports whether a binding of the type's create has the [Token] option.
func (d *Driver) SendsToken() bool {
	return slices.ContainsFunc(d.res.Inputs, func(in Input) bool { return len(in.untyped().token) > 0 })
}
