// Package value represents JSON with exact numbers and ordered object members.
//
// A value is one of
//
//	nil, bool, string, json.Number, []any, *Object
//
// Parse produces only these types, and the other functions expect only these. Values are shared
// freely, so Clone one before modifying it.
//
// encoding/json alone is not enough. A map loses member order, which diffs show and
// Fn::ToJsonString must preserve, and float64 rounds the numbers in state written by other tools.
package value

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"iter"
	"slices"
	"strconv"
)

// MaxDepth is the deepest nesting that Parse accepts. It keeps hostile input from exhausting the
// call stack, and is far above CloudFormation's own limits.
const MaxDepth = 500

// Object is a JSON object that remembers the order of its members. The zero
// value is an empty object. A nil *Object reads as empty.
type Object struct {
	keys    []string
	members map[string]any
}

// NewObject returns an object with the members given as alternating names and
// values.
func NewObject(pairs ...any) *Object {
	o := &Object{}
	for i := 0; i+1 < len(pairs); i += 2 {
		o.Set(pairs[i].(string), pairs[i+1])
	}
	return o
}

// Len returns the number of members.
func (o *Object) Len() int {
	if o == nil {
		return 0
	}
	return len(o.keys)
}

// Keys returns a copy of the member names, in order.
func (o *Object) Keys() []string {
	if o == nil {
		return nil
	}
	return slices.Clone(o.keys)
}

// Get returns the member's value and whether it is there.
func (o *Object) Get(name string) (any, bool) {
	if o == nil {
		return nil, false
	}
	v, ok := o.members[name]
	return v, ok
}

// Has reports whether the object has the member.
func (o *Object) Has(name string) bool {
	_, ok := o.Get(name)
	return ok
}

// Value returns the member's value, nil when it is absent.
func (o *Object) Value(name string) any {
	v, _ := o.Get(name)
	return v
}

// String returns the member when it is a string, else "".
func (o *Object) String(name string) string {
	s, _ := o.Value(name).(string)
	return s
}

// Object returns the member when it is an object, else nil.
func (o *Object) Object(name string) *Object {
	m, _ := o.Value(name).(*Object)
	return m
}

// List returns the member when it is a list, else nil.
func (o *Object) List(name string) []any {
	l, _ := o.Value(name).([]any)
	return l
}

// Set appends a new member, or updates an existing one in place.
func (o *Object) Set(name string, v any) {
	if o.members == nil {
		o.members = map[string]any{}
	}
	if _, ok := o.members[name]; !ok {
		o.keys = append(o.keys, name)
	}
	o.members[name] = v
}

// Delete removes the member if it is there.
func (o *Object) Delete(name string) {
	if !o.Has(name) {
		return
	}
	delete(o.members, name)
	o.keys = slices.DeleteFunc(o.keys, func(k string) bool { return k == name })
}

// All yields the members in order.
func (o *Object) All() iter.Seq2[string, any] {
	return func(yield func(string, any) bool) {
		if o == nil {
			return
		}
		for _, k := range o.keys {
			if !yield(k, o.members[k]) {
				return
			}
		}
	}
}

// Sole returns the name and value of an object that has exactly one member.
func (o *Object) Sole() (name string, v any, ok bool) {
	if o.Len() != 1 {
		return "", nil, false
	}
	return o.keys[0], o.members[o.keys[0]], true
}

// MarshalJSON writes the members in order, without HTML escapes.
func (o *Object) MarshalJSON() ([]byte, error) { return Marshal(o) }

// UnmarshalJSON reads an object; anything else is an error.
func (o *Object) UnmarshalJSON(b []byte) error {
	v, err := Parse(b)
	if err != nil {
		return err
	}
	m, ok := v.(*Object)
	if !ok {
		return fmt.Errorf("expected a JSON object, got %s", Kind(v))
	}
	*o = *m
	return nil
}

// A SyntaxError gives the position of invalid JSON.
type SyntaxError struct {
	Offset int64 // bytes read when the error was detected
	Line   int   // from 1
	Err    error
}

func (e *SyntaxError) Error() string {
	return fmt.Sprintf("line %d: %v", e.Line, e.Err)
}

func (e *SyntaxError) Unwrap() error { return e.Err }

// Parse parses exactly one JSON value. For duplicate member names the last wins, as in common JSON
// parsers.
func Parse(b []byte) (any, error) {
	d := json.NewDecoder(bytes.NewReader(b))
	d.UseNumber()
	v, err := read(d, 0)
	if err == nil {
		if _, tail := d.Token(); tail != io.EOF {
			err = errors.New("text after the end of the JSON value")
		}
	}
	if err != nil {
		if err == io.EOF || errors.Is(err, io.ErrUnexpectedEOF) {
			err = errors.New("unexpected end of JSON input")
		}
		off := min(d.InputOffset(), int64(len(b)))
		return nil, &SyntaxError{Offset: off, Line: 1 + bytes.Count(b[:off], []byte{'\n'}), Err: err}
	}
	return v, nil
}

// ParseObject is Parse for text that must be an object.
func ParseObject(b []byte) (*Object, error) {
	o := &Object{}
	if err := o.UnmarshalJSON(b); err != nil {
		return nil, err
	}
	return o, nil
}

func read(d *json.Decoder, depth int) (any, error) {
	if depth > MaxDepth {
		return nil, fmt.Errorf("nested more than %d levels deep", MaxDepth)
	}
	t, err := d.Token()
	if err != nil {
		return nil, err
	}
	switch t {
	case json.Delim('{'):
		o := &Object{}
		for d.More() {
			name, err := d.Token()
			if err != nil {
				return nil, err
			}
			v, err := read(d, depth+1)
			if err != nil {
				return nil, err
			}
			o.Set(name.(string), v)
		}
		_, err := d.Token()
		return o, err
	case json.Delim('['):
		l := []any{}
		for d.More() {
			v, err := read(d, depth+1)
			if err != nil {
				return nil, err
			}
			l = append(l, v)
		}
		_, err := d.Token()
		return l, err
	}
	return t, nil
}

// Clone returns a deep copy.
func Clone(v any) any {
	switch v := v.(type) {
	case *Object:
		return v.Clone()
	case []any:
		l := make([]any, len(v))
		for i, m := range v {
			l[i] = Clone(m)
		}
		return l
	}
	return v
}

// Clone returns a deep copy; nil stays nil.
func (o *Object) Clone() *Object {
	if o == nil {
		return nil
	}
	c := &Object{keys: slices.Clone(o.keys), members: make(map[string]any, len(o.keys))}
	for k, m := range o.members {
		c.members[k] = Clone(m)
	}
	return c
}

// Equal compares objects regardless of member order, lists by position, and numbers by value (1.0
// equals 1). Values of different kinds are never equal.
func Equal(a, b any) bool {
	switch a := a.(type) {
	case *Object:
		b, ok := b.(*Object)
		if !ok || a.Len() != b.Len() {
			return false
		}
		for k, m := range a.All() {
			n, ok := b.Get(k)
			if !ok || !Equal(m, n) {
				return false
			}
		}
		return true
	case []any:
		b, ok := b.([]any)
		return ok && slices.EqualFunc(a, b, Equal)
	case json.Number:
		b, ok := b.(json.Number)
		return ok && equalNumbers(a, b)
	}
	switch b.(type) {
	case *Object, []any, json.Number:
		return false
	}
	return a == b
}

// Text gives a scalar as CloudFormation writes it into a string; ok is false
// for nil, lists and objects.
func Text(v any) (text string, ok bool) {
	switch v := v.(type) {
	case string:
		return v, true
	case bool:
		return strconv.FormatBool(v), true
	case json.Number:
		return v.String(), true
	}
	return "", false
}

// Kind names the kind of v for messages: "an object", "a string", ….
func Kind(v any) string {
	switch v.(type) {
	case nil:
		return "null"
	case bool:
		return "a boolean"
	case string:
		return "a string"
	case json.Number:
		return "a number"
	case []any:
		return "a list"
	case *Object:
		return "an object"
	}
	return fmt.Sprintf("a %T", v)
}

// Int returns n as a JSON number.
func Int[N ~int | ~int32 | ~int64](n N) json.Number {
	return json.Number(strconv.FormatInt(int64(n), 10))
}

// From converts any Go value to this package's types by way of encoding/json. Map keys are sorted.
func From(v any) (any, error) {
	b, err := json.Marshal(v)
	if err != nil {
		return nil, err
	}
	return Parse(b)
}
