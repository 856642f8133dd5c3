// Package fieldcopy tests functions that copy one options struct into another. A field that such a
// function forgets still compiles.
package fieldcopy

import (
	"iter"
	"reflect"
	"slices"
	"testing"
)

// Check fails the test if a field that From and To share by name does not arrive in the result of
// convert, or if one of the fields in except does.
func Check[From, To any](t *testing.T, convert func(From) To, except ...string) {
	t.Helper()
	var lost []string
	for from := range EachSet[From]() {
		for _, name := range Differing(from, convert(from)) {
			isSet := !reflect.ValueOf(from).FieldByName(name).IsZero()
			if isSet && !slices.Contains(lost, name) {
				lost = append(lost, name)
			}
		}
	}
	if !slices.Equal(lost, except) {
		t.Errorf("these fields of %s do not arrive in %s: %q; want %q", reflect.TypeFor[From](), reflect.TypeFor[To](), lost, except)
	}
}

// EachSet yields one value of a struct type for each exported field, in which only that field is set.
func EachSet[T any]() iter.Seq[T] {
	return func(yield func(T) bool) {
		for _, field := range reflect.VisibleFields(reflect.TypeFor[T]()) {
			if !field.IsExported() || field.Anonymous {
				continue
			}
			var v T
			fill(reflect.ValueOf(&v).Elem().FieldByIndex(field.Index))
			if !yield(v) {
				return
			}
		}
	}
}

// Differing returns the names of the exported fields that two structs share and that have different values.
func Differing[A, B any](a A, b B) (names []string) {
	for _, field := range reflect.VisibleFields(reflect.TypeFor[A]()) {
		x, y := reflect.ValueOf(a).FieldByIndex(field.Index), reflect.ValueOf(b).FieldByName(field.Name)
		shared := field.IsExported() && !field.Anonymous && y.IsValid()
		if shared && !equal(x, y) {
			names = append(names, field.Name)
		}
	}
	return names
}

func equal(x, y reflect.Value) bool {
	if x.Kind() == reflect.Func {
		return y.Kind() == reflect.Func && x.IsNil() == y.IsNil()
	}
	return reflect.DeepEqual(x.Interface(), y.Interface())
}

// fill gives v a value other than its zero value. The functions in a struct stay nil, so that it can be compared.
func fill(v reflect.Value) {
	switch v.Kind() {
	case reflect.Bool:
		v.SetBool(true)
	case reflect.String:
		v.SetString("set")
	case reflect.Int, reflect.Int64:
		v.SetInt(7)
	case reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 1, 1))
	case reflect.Map:
		v.Set(reflect.MakeMap(v.Type()))
	case reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
	case reflect.Func:
		v.Set(reflect.MakeFunc(v.Type(), nil))
	case reflect.Struct:
		for field, member := range v.Fields() {
			if field.IsExported() && member.Kind() != reflect.Func {
				fill(member)
			}
		}
	}
}
