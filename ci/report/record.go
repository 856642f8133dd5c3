package report

import (
	"slices"

	"github.com/org/cdkd-action/engine/value"
)

// valueMembers lists the members of a stored resource that hold property or attribute values.
var valueMembers = []string{"properties", "attributes", "observedProperties"}

// Record redacts an object from the state bucket for logging, by the same rules as reports. This is
// needed because state stores values as they appear in the template, even if they look sensitive.
func Record(v any) any { return record("", v) }

func record(resourceType string, v any) any {
	switch v := v.(type) {
	case *value.Object:
		if v == nil {
			return v
		}
		if t := v.String("resourceType"); t != "" {
			resourceType = t
		}
		out := value.NewObject()
		for name, member := range v.All() {
			bag, isBag := member.(*value.Object)
			if !isBag || (!slices.Contains(valueMembers, name) && name != "outputs") {
				out.Set(name, record(resourceType, member))
				continue
			}
			shown := value.NewObject()
			for property, m := range bag.All() {
				shown.Set(property, plainMarks((&redactor{}).property(resourceType, property, m, false)))
			}
			out.Set(name, shown)
		}
		return out
	case []any:
		out := make([]any, len(v))
		for i, member := range v {
			out[i] = record(resourceType, member)
		}
		return out
	case string:
		return Discreet(v)
	}
	return v
}

// plainMarks replaces the [redactor]'s internal placeholders throughout v with text such as
// "(hidden)".
func plainMarks(v any) any {
	switch v := v.(type) {
	case *value.Object:
		out := value.NewObject()
		for name, member := range v.All() {
			out.Set(unmark(name), plainMarks(member))
		}
		return out
	case []any:
		out := make([]any, len(v))
		for i, member := range v {
			out[i] = plainMarks(member)
		}
		return out
	case string:
		return unmark(v)
	}
	return v
}
