package stackdiff

import (
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/template"
	"github.com/org/cdkd-action/engine/value"
)

// A Move gives a resource of the base templates another location before they are compared.
type Move struct {
	From, To plan.Location
	Source   *template.Template // declares the resource at From
}

// moved returns the declarations of a stack's base template as they are after the moves.
func moved(stack string, t *template.Template, moves []Move) ([]*resource, []*template.Output) {
	resources, outputs := declared(t)
	if !slices.ContainsFunc(moves, func(m Move) bool { return m.From.Stack == stack || m.To.Stack == stack }) {
		return resources, outputs
	}
	// newIDs maps the logical IDs of a stack's resources that end up in this one.
	newIDs := func(source string) map[string]string {
		ids := map[string]string{}
		for _, m := range moves {
			if m.From.Stack == source && m.To.Stack == stack {
				ids[m.From.LogicalID] = m.To.LogicalID
			}
		}
		return ids
	}
	own := newIDs(stack)
	var all []*resource
	for _, r := range resources {
		leaves := func(m Move) bool {
			return m.From == plan.Location{Stack: stack, LogicalID: r.LogicalID} && m.To.Stack != stack
		}
		if !slices.ContainsFunc(moves, leaves) {
			all = append(all, r.renamed(own))
		}
	}
	for _, m := range moves {
		if m.To.Stack == stack && m.From.Stack != stack {
			id := m.From.LogicalID
			arrival := (&resource{Resource: m.Source.Resource(id), declaration: m.Source.Body.Object("Resources").Object(id)}).renamed(newIDs(m.From.Stack))
			arrival.Condition = "" // it belongs to the other template
			all = append(all, arrival)
		}
	}
	outputs = slices.Clone(outputs)
	for i, o := range outputs {
		renamed := *o
		renamed.Value, outputs[i] = renameReferences(o.Value, own), &renamed
	}
	return all, outputs
}

func (r *resource) renamed(ids map[string]string) *resource {
	declared := *r.Resource
	declared.Properties = object(renameReferences(r.Properties, ids))
	if id, ok := ids[r.LogicalID]; ok {
		declared.LogicalID = id
	}
	return &resource{Resource: &declared, declaration: r.declaration}
}

func renameReferences(v any, ids map[string]string) any {
	rename := func(reference string) string {
		old, _, _ := strings.Cut(reference, ".")
		if id, ok := ids[old]; ok {
			return id + reference[len(old):]
		}
		return reference
	}
	return rewrite(v, func(_ *value.Object, name string, arg any) any {
		first := argument(arg, 0)
		switch {
		case first == "":
			return nil
		case name == "Ref", name == "Fn::GetAtt":
			first = rename(first)
		case name == "Fn::Sub":
			first = subVariable.ReplaceAllStringFunc(first, func(placeholder string) string { return "${" + rename(variableName(placeholder)) + "}" })
		default:
			return nil
		}
		if list, ok := arg.([]any); ok {
			return value.NewObject(name, append([]any{first}, list[1:]...))
		}
		return value.NewObject(name, first)
	})
}
