package template

import (
	"strings"

	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/cfn/catalog"
	"github.com/org/cdkd-action/internal/stackname"
)

// A PlaintextRead is a use of an attribute that would not work as well with a secret:
//
//   - An output is public, and so is what the CDK writes for another region. A nested stack may have such a use itself.
//   - A plan cannot apply Fn::Base64 or Fn::Split to a secret, and a rollback could not restore the result.
//   - A dynamic reference cannot have a secret in its name.
type PlaintextRead struct {
	LogicalID string
	Attribute string // "" if its name is computed

	Output    string // the output that reads it, or ""
	Resource  string // otherwise, the resource that does
	Separator string // of the Fn::Split around it, or ""
}

// Covers reports whether r reads an attribute. A read of an object counts for its members, such as
// Endpoint.Address.
func (r PlaintextRead) Covers(logicalID, attribute string) bool {
	isComputed := r.Attribute == ""
	return r.LogicalID == logicalID && (isComputed || strings.HasPrefix(attribute+".", r.Attribute+"."))
}

// PlaintextReads returns the template's uses of attributes that need plain text. It ignores conditions.
func (t *Template) PlaintextReads() []PlaintextRead {
	return plaintextReads(t.Outputs, t.Resources, bothBranches)
}

// PlaintextReads is like [Template.PlaintextReads], but omits what a condition excludes. Do not modify the result.
func (s *Scope) PlaintextReads() []PlaintextRead {
	reads := &s.plaintextReads
	reads.Do(func() { reads.all = plaintextReads(s.outputs, s.kept, s.branchesThatApply) })
	return reads.all
}

func plaintextReads(outputs []*Output, resources []*Resource, taken func(condition string) (yes, no bool)) (all []PlaintextRead) {
	add := func(v any, read PlaintextRead) {
		names(v, nil, taken, func(n name) {
			if n.byGetAtt {
				read.LogicalID, read.Attribute = n.id, n.attribute
				all = append(all, read)
			}
		})
	}
	for _, o := range outputs {
		add([]any{o.Value, o.ExportName}, PlaintextRead{Output: o.Name})
	}
	for _, r := range resources {
		if r.Type == stackname.NestedType || r.Type == catalog.CrossRegionWriter {
			add(r.properties(), PlaintextRead{Resource: r.LogicalID})
			continue
		}
		plaintextArguments(r.properties(), taken, func(v any, separator string) {
			add(v, PlaintextRead{Resource: r.LogicalID, Separator: separator})
		})
	}
	return all
}

// plaintextArguments calls emit for the arguments of Fn::Base64 and Fn::Split in v, and for the parts that
// Fn::Join puts inside a dynamic reference.
func plaintextArguments(v any, taken func(condition string) (yes, no bool), emit func(argument any, separator string)) {
	fn, arg, _ := function(v)
	list, first := value.AsList(arg), ""
	if len(list) > 0 {
		first, _ = list[0].(string)
	}
	switch {
	case fn == "Fn::Base64":
		emit(arg, "")
		return
	case fn == "Fn::Split":
		emit(arg, first)
		return
	case fn == "Fn::Join":
		emit(insideReferences(arg), "")
	case fn == "Fn::If" && len(list) == 3:
		yes, no := taken(first)
		if yes {
			plaintextArguments(list[1], taken, emit)
		}
		if no {
			plaintextArguments(list[2], taken, emit)
		}
		return
	}
	switch v := v.(type) {
	case []any:
		for _, member := range v {
			plaintextArguments(member, taken, emit)
		}
	case *value.Object:
		for _, member := range v.All() {
			plaintextArguments(member, taken, emit)
		}
	}
}

func insideReferences(joinArgument any) (inside []any) {
	list, err := args(joinArgument, 2, 2)
	if err != nil {
		return nil
	}
	parts, _ := list[1].([]any)
	literals := ""
	for _, part := range parts {
		if text, ok := part.(string); ok {
			literals += text
		} else if endsInsideReference(literals) {
			inside = append(inside, part)
		}
	}
	return inside
}
