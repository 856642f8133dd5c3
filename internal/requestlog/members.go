package requestlog

import (
	"maps"
	"reflect"
	"slices"
	"strings"
)

// members returns the sorted, dotted paths of the members that an SDK input sets. List indexes and
// map keys are left out, unless they are the names of attributes or properties.
func members(input any) []string {
	paths := map[string]bool{}
	addMembers(paths, "", reflect.ValueOf(input))
	for member, names := range properties(input) {
		for _, name := range names {
			delete(paths, member)
			paths[member+"."+name] = true
		}
	}
	return slices.Sorted(maps.Keys(paths))
}

// addMembers adds the paths below v, and reports whether there are any.
func addMembers(paths map[string]bool, prefix string, v reflect.Value) (found bool) {
	switch v.Kind() {
	case reflect.Pointer, reflect.Interface:
		return addMembers(paths, prefix, v.Elem())
	case reflect.Slice, reflect.Map:
		if v.Type().Elem().Kind() == reflect.Uint8 {
			return false
		}
		for _, element := range v.Seq2() {
			found = addMembers(paths, prefix, element) || found
		}
	case reflect.Struct:
		if !strings.HasPrefix(v.Type().PkgPath(), "github.com/aws/aws-sdk-go-v2/service/") {
			return false // a time or a stream
		}
		for i := range v.NumField() {
			if field := v.Type().Field(i); field.IsExported() && !v.Field(i).IsZero() {
				found = true
				if !addMembers(paths, prefix+field.Name+".", v.Field(i)) {
					paths[prefix+field.Name] = true
				}
			}
		}
	}
	return found
}
