package revision

import (
	"regexp"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/template"
	"github.com/org/cdkd-action/engine/value"
)

// inputs finds the expressions whose values may change although their text does not, because they
// read a changed parameter, mapping or condition.
type inputs struct {
	base, head *template.Template
	pseudo     map[string]string // the pseudo parameters whose values are known
	parameters []string          // the parameters whose values may change
	conditions map[string]bool   // caches conditionChanged
}

// rewrite copies v, and replaces each object that has one member with the result of edit. It visits
// the innermost objects first.
func rewrite(v any, edit func(call *value.Object, name string, arg any) any) any {
	switch v := v.(type) {
	case []any:
		out := make([]any, len(v))
		for i, element := range v {
			out[i] = rewrite(element, edit)
		}
		return out
	case *value.Object:
		out := value.NewObject()
		for name, member := range v.All() {
			out.Set(name, rewrite(member, edit))
		}
		if name, arg, ok := out.Sole(); ok {
			return edit(out, name, arg)
		}
		return out
	}
	return v
}

var subVariable = regexp.MustCompile(`\$\{([^!}][^}]*)\}`)

// simplify fills in the parts of an expression of t that are certain: pseudo parameters, mapping
// entries with known keys, and text that is built only from those.
func (in *inputs) simplify(t *template.Template, v any) any {
	return rewrite(v, func(call *value.Object, name string, arg any) any {
		text, _ := arg.(string)
		switch name {
		case "Ref":
			if known, ok := in.pseudo[text]; ok {
				return known
			}
		case "Fn::GetAtt":
			if id, attribute, ok := strings.Cut(text, "."); ok {
				return value.NewObject(name, []any{id, attribute})
			}
		case "Fn::FindInMap":
			if entry := t.Mappings.Object(argument(arg, 0)).Object(argument(arg, 1)).Value(argument(arg, 2)); entry != nil {
				return entry
			}
		case "Fn::Join":
			if joined, ok := plan.Joined(call, plan.Readable); ok && !plan.Unresolved(arg) {
				return joined
			}
		case "Fn::Sub":
			for parameter, known := range in.pseudo {
				text = strings.ReplaceAll(text, "${"+parameter+"}", known)
			}
			if text != "" && !strings.Contains(text, "${") {
				return text
			}
		}
		return call
	})
}

// argument returns a function's argument at index i, or "" if it is not a literal.
func argument(arg any, i int) string {
	list, isList := arg.([]any)
	if !isList {
		list = []any{arg}
	}
	if i >= len(list) {
		return ""
	}
	text, _ := value.Text(list[i])
	return text
}

// mark alters each call in v that reads a changed input, so that it no longer equals the same call
// in the other template. It also returns those inputs, such as "parameter Stage".
func (in *inputs) mark(v any) (marked any, causes []string) {
	marked = rewrite(v, func(call *value.Object, name string, arg any) any {
		read := in.readBy(name, argument(arg, 0))
		if read == nil {
			return call
		}
		causes = append(causes, read...)
		return value.NewObject("Fn::Outdated", call)
	})
	slices.Sort(causes)
	return marked, slices.Compact(causes)
}

// readBy returns the changed inputs that a function with the given first argument reads directly.
func (in *inputs) readBy(function, first string) (causes []string) {
	switch function {
	case "Ref":
		if slices.Contains(in.parameters, first) {
			return []string{"parameter " + first}
		}
	case "Fn::Sub":
		for _, m := range subVariable.FindAllStringSubmatch(first, -1) {
			causes = append(causes, in.readBy("Ref", strings.TrimSpace(m[1]))...)
		}
	case "Fn::If", "Condition":
		if in.conditionChanged(first) {
			return []string{"condition " + first}
		}
	case "Fn::FindInMap":
		mayBeRead := func(name string) bool { return first == "" || name == first }
		for _, name := range differing(in.base.Mappings, in.head.Mappings, mayBeRead) {
			causes = append(causes, "mapping "+name)
		}
	}
	return causes
}

// differ reports whether an expression of the base template and one of the head template may have
// different values. It ignores changes to the resources that they refer to.
func (in *inputs) differ(old, new any) bool {
	old, _ = in.mark(in.simplify(in.base, old))
	return !sameText(old, in.simplify(in.head, new))
}

// sameText compares as CloudFormation does, which converts numbers and booleans to strings.
func sameText(a, b any) bool {
	return value.Equal(a, b) || value.Equal(value.Stringify(a), value.Stringify(b))
}

func (in *inputs) conditionChanged(name string) bool {
	changed, known := in.conditions[name]
	if !known {
		in.conditions[name] = false // ends a cycle
		changed = in.differ(in.base.Conditions.Value(name), in.head.Conditions.Value(name))
		in.conditions[name] = changed
	}
	return changed
}
