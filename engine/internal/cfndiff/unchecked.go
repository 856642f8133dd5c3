package cfndiff

import (
	"fmt"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/assembly"
	"github.com/org/cdkd-action/engine/cloudformation"
	"github.com/org/cdkd-action/engine/internal/restype"
	"github.com/org/cdkd-action/engine/internal/run"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/engine/template"
	"github.com/org/cdkd-action/engine/value"
)

// noteUnchecked lists what a comparison of templates cannot see in a stack and its nested stacks.
// base is nil for a new stack.
func noteUnchecked(s *result.Stack, name string, base, head *assembly.Nested) {
	note := func(format string, args ...any) {
		s.Unchecked = run.AppendUnique(s.Unchecked, fmt.Sprintf(format, args...))
	}
	t := head.Template
	if transforms := run.AppendUnique(t.Macros(), t.Transform...); len(transforms) > 0 {
		note("the expansion of %s in %s", strings.Join(transforms, ", "), name)
	}
	old := &assembly.Nested{Template: &template.Template{}}
	if base != nil {
		old = base
		for _, p := range t.Parameters {
			if strings.HasPrefix(p.Type, "AWS::SSM::Parameter::Value<") && p.Name != "BootstrapVersion" {
				note("the current value of the SSM parameter behind %s in %s", p.Name, name)
			}
		}
		if text := value.JSON(t.Body.Value("Resources")); cloudformation.Lossy(text) != text {
			note("non-ASCII characters in %s, which CloudFormation returns as question marks", name)
		}
	}
	if changed := changedGenerators(old.Template, t); changed != nil {
		s.Changed, s.Plan.Undecided = true, run.AppendUnique(s.Plan.Undecided, changed...)
		s.Warnings = append(s.Warnings, fmt.Sprintf("the transforms or Fn::ForEach loops of %s change, and this plan omits the resources that they add, change or delete", name))
	}
	for _, r := range t.Resources {
		if child := head.Nested[r.LogicalID]; child != nil {
			noteUnchecked(s, name+"/"+r.LogicalID, old.Nested[r.LogicalID], child)
		} else if r.Type == restype.NestedStack {
			note("the resources of nested stack %s/%s, whose template is not in the assembly", name, r.LogicalID)
		}
	}
}

// changedGenerators names the changed parts of a template from which CloudFormation generates resources.
func changedGenerators(base, head *template.Template) (names []string) {
	if !value.Equal(base.Body.Value("Transform"), head.Body.Value("Transform")) {
		names = append(names, "Transform")
	}
	old, new := base.Body.Object("Resources"), head.Body.Object("Resources")
	for _, name := range slices.Concat(old.Keys(), new.Keys()) {
		if strings.HasPrefix(name, "Fn::") && !value.Equal(old.Value(name), new.Value(name)) {
			names = append(names, name)
		}
	}
	return names
}
