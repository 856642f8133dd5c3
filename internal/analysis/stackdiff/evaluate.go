package stackdiff

import (
	"context"
	"regexp"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/cfn/template"
)

// An evaluator fills in the known parts of expressions. Package template evaluates each function whose
// arguments are known.
type evaluator struct {
	scope          *template.Scope // has the pseudo parameters and mappings
	parameters     map[string]any
	renamedExports map[string]string
	renamedStacks  map[string]string
	// respell, if set, returns the call that stands for a read from another stack, or nil to keep it.
	respell func(function string, arg any) any
	// condition returns true, false, or what is left of the condition's expression. "" is true.
	condition func(name string) any
}

func newEvaluator(t *template.Template, scope *template.Scope, values map[string]string) *evaluator {
	e := &evaluator{scope: scope, parameters: map[string]any{}}
	for _, p := range t.Parameters {
		if text, known := values[p.Name]; known {
			e.parameters[p.Name] = parameterValue(p, text)
		}
	}
	decided := map[string]any{"": true}
	e.condition = func(name string) any {
		if _, ok := decided[name]; !ok {
			decided[name] = nil // ends a cycle
			decided[name] = e.logic(t.Conditions.Value(name))
		}
		return decided[name]
	}
	return e
}

func parameterValue(p *template.Parameter, text string) any {
	if p.Type != "CommaDelimitedList" && !strings.HasPrefix(p.Type, "List<") {
		return text
	}
	var list []any
	for element := range strings.SplitSeq(text, ",") {
		list = append(list, strings.TrimSpace(element))
	}
	return list
}

// logic evaluates a condition's expression. One known operand can decide Fn::And and Fn::Or.
func (e *evaluator) logic(v any) any {
	name, arg, _ := object(v).Sole()
	operands, _ := arg.([]any)
	switch name {
	case "Condition":
		return e.condition(argument(arg, 0))
	case "Fn::And", "Fn::Or", "Fn::Not":
		var open []any
		for _, operand := range operands {
			switch result := e.logic(operand); {
			case result != true && result != false:
				open = append(open, result)
			case name == "Fn::Not":
				return result == false
			case result == (name == "Fn::Or"):
				return result
			}
		}
		if open == nil {
			return name == "Fn::And"
		}
		return value.NewObject(name, open)
	}
	return e.fold(v)
}

// fold returns v with its known parts evaluated. The result shares the unchanged parts with v.
func (e *evaluator) fold(v any) any {
	folded, _ := e.visit(v)
	return folded
}

func (e *evaluator) visit(v any) (folded any, changed bool) {
	if !plan.Intrinsic(v) {
		return mapMembers(v, e.visit)
	}
	name, arg, _ := object(v).Sole()
	switch name {
	case "Ref":
		if known, ok := e.ref(argument(arg, 0)); ok {
			return known, true
		}
		return v, false
	case "Fn::GetAtt":
		if text, ok := arg.(string); ok {
			id, attribute, _ := strings.Cut(text, ".")
			return value.NewObject(name, []any{id, attribute}), true
		}
	case "Fn::If":
		return e.choose(v, arg), true
	}
	if arg, changed = e.visit(arg); changed {
		v = value.NewObject(name, arg)
	}
	if e.respell != nil {
		if same := e.respell(name, arg); same != nil {
			return same, true
		}
	}
	switch name {
	case "Fn::Join":
		if joined, ok := join(arg); ok {
			return joined, true
		}
	case "Fn::ImportValue":
		if renamed, ok := e.renamedExports[argument(arg, 0)]; ok {
			return value.NewObject(name, renamed), true
		}
		return v, changed
	case "Fn::GetStackOutput":
		if renamed, ok := e.renamedStacks[object(arg).String("StackName")]; ok {
			args := object(arg).Clone()
			args.Set("StackName", renamed)
			return value.NewObject(name, args), true
		}
		return v, changed
	case "Fn::Sub":
		return e.sub(v, arg), true
	case "Fn::Select", "Fn::Split", "Fn::FindInMap", "Fn::Cidr", "Fn::Equals", "Fn::Length", "Fn::ToJsonString":
	default:
		return v, changed // Fn::Base64 too, because reviewers need its text
	}
	if !plan.Unresolved(arg) {
		if result, err := e.scope.Resolve(context.Background(), v); err == nil {
			return result, true
		}
	}
	return v, changed
}

func (e *evaluator) ref(name string) (v any, known bool) {
	if !strings.HasPrefix(name, "AWS::") || name == "AWS::NoValue" || name == "AWS::NotificationARNs" {
		v, known = e.parameters[name]
		return v, known
	}
	v, err := e.scope.Resolve(context.Background(), value.NewObject("Ref", name))
	return v, err == nil
}

func (e *evaluator) choose(call, arg any) any {
	list, _ := arg.([]any)
	if len(list) != 3 {
		return call
	}
	switch e.condition(argument(arg, 0)) {
	case true:
		return e.fold(list[1])
	case false:
		return e.fold(list[2])
	}
	return value.NewObject("Fn::If", []any{list[0], e.fold(list[1]), e.fold(list[2])})
}

// join concatenates the adjacent literals of an Fn::Join without a separator.
func join(arg any) (joined any, changed bool) {
	list, _ := arg.([]any)
	if len(list) != 2 || list[0] != "" {
		return nil, false
	}
	parts, _ := list[1].([]any)
	var merged []any
	afterText := false
	for _, part := range parts {
		text, isText := value.Text(part)
		switch {
		case isText && afterText:
			merged[len(merged)-1] = merged[len(merged)-1].(string) + text
		case isText:
			merged = append(merged, text)
		default:
			merged = append(merged, part)
		}
		afterText = isText
	}
	if len(merged) == 1 && afterText {
		return merged[0], true
	}
	if len(merged) == len(parts) {
		return nil, false
	}
	return value.NewObject("Fn::Join", []any{"", merged}), true
}

var subVariable = regexp.MustCompile(`\$\{([^!}][^}]*)\}`)

func variableName(placeholder string) string {
	return strings.TrimSpace(placeholder[2 : len(placeholder)-1])
}

// sub fills in the known variables of an Fn::Sub.
func (e *evaluator) sub(call, arg any) any {
	written, locals := argument(arg, 0), subLocals(arg)
	if written == "" {
		return call
	}
	text := subVariable.ReplaceAllStringFunc(written, func(placeholder string) string {
		v, isLocal := locals.Get(variableName(placeholder))
		if !isLocal {
			v, _ = e.ref(variableName(placeholder))
		}
		if text, known := value.Text(v); known {
			return strings.ReplaceAll(text, "${", "${!")
		}
		return placeholder
	})
	switch {
	case !subVariable.MatchString(text):
		return strings.ReplaceAll(text, "${!", "${")
	case locals != nil:
		return value.NewObject("Fn::Sub", []any{text, locals})
	}
	return value.NewObject("Fn::Sub", text)
}

func subLocals(arg any) *value.Object {
	if list, _ := arg.([]any); len(list) == 2 {
		return object(list[1])
	}
	return nil
}

// mapMembers applies edit to the members of a list or object, and drops those that are AWS::NoValue.
// It copies v only if a member changes.
func mapMembers(v any, edit func(any) (any, bool)) (_ any, changed bool) {
	switch v := v.(type) {
	case []any:
		var out []any
		for i, element := range v {
			element, edited := edit(element)
			absent := isNoValue(element)
			if !changed && (edited || absent) {
				out, changed = append(make([]any, 0, len(v)), v[:i]...), true
			}
			if changed && !absent {
				out = append(out, element)
			}
		}
		if changed {
			return out, true
		}
	case *value.Object:
		out := v
		for name, member := range v.All() {
			member, edited := edit(member)
			absent := isNoValue(member)
			if !changed && (edited || absent) {
				out, changed = shallowCopy(v), true
			}
			if absent {
				out.Delete(name)
			} else if edited {
				out.Set(name, member)
			}
		}
		return out, changed
	}
	return v, false
}

// rewrite replaces the function calls in v, innermost first. edit returns nil to keep a call.
func rewrite(v any, edit func(call *value.Object, name string, arg any) any) any {
	var visit func(any) (any, bool)
	visit = func(v any) (any, bool) {
		if !plan.Intrinsic(v) {
			return mapMembers(v, visit)
		}
		name, arg, _ := object(v).Sole()
		changed := false
		if branches, ok := arg.([]any); ok && name == "Fn::If" { // a branch may be AWS::NoValue
			branches = slices.Clone(branches)
			for i := range branches {
				var edited bool
				branches[i], edited = visit(branches[i])
				changed = changed || edited
			}
			arg = branches
		} else {
			arg, changed = visit(arg)
		}
		if changed {
			v = value.NewObject(name, arg)
		}
		if edited := edit(object(v), name, arg); edited != nil {
			return edited, true
		}
		return v, changed
	}
	v, _ = visit(v)
	return v
}

// eachCall visits the function calls in v.
func eachCall(v any, visit func(name string, arg any)) {
	rewrite(v, func(_ *value.Object, name string, arg any) any {
		visit(name, arg)
		return nil
	})
}

// referenced returns the names that a Ref or Fn::Sub refers to directly.
func referenced(function string, arg any) (names []string) {
	switch function {
	case "Ref":
		return []string{argument(arg, 0)}
	case "Fn::Sub":
		for _, placeholder := range subVariable.FindAllString(argument(arg, 0), -1) {
			if name := variableName(placeholder); !subLocals(arg).Has(name) {
				names = append(names, name)
			}
		}
	}
	return names
}

// argument returns a function's argument at index i, or "" if it is not a literal.
func argument(arg any, i int) string {
	if list, isList := arg.([]any); isList && i < len(list) {
		arg = list[i]
	} else if i > 0 {
		return ""
	}
	text, _ := value.Text(arg)
	return text
}

func object(v any) *value.Object {
	o, _ := v.(*value.Object)
	return o
}

func shallowCopy(o *value.Object) *value.Object {
	out := value.NewObject()
	for name, member := range o.All() {
		out.Set(name, member)
	}
	return out
}

func isNoValue(v any) bool {
	name, arg, _ := object(v).Sole()
	return name == "Ref" && arg == "AWS::NoValue"
}

// memberNames returns the names of the members that either object has.
func memberNames(a, b *value.Object) []string {
	return append(slices.Clone(a.Keys()), slices.DeleteFunc(slices.Clone(b.Keys()), a.Has)...)
}
