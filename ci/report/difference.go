package report

import (
	"fmt"
	"strings"

	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/schema"
)

// propertyEdits returns the differences in a property, and the notes to print after its name, such
// as " [requires replacement]".
func propertyEdits(c *plan.Change, p plan.PropertyChange) (edits []edit, marks string) {
	marks = propertyMarks(p)
	if p.NoEcho {
		return nil, marks + " (NoEcho, cannot be compared)"
	}
	var shape *schema.Property
	if t, ok := schema.Lookup(c.Type); ok {
		shape = t.Properties[p.Path]
	}
	if edits = compare(shape, p); edits == nil && marks == "" {
		marks = " " + noVisibleDifference
	}
	return edits, marks
}

func outputEdits(o plan.OutputChange) []edit {
	edits := compare(nil, plan.PropertyChange{Path: o.Name, Old: o.Old, New: o.New, HasOld: o.HasOld && !o.OldRedacted, HasNew: o.HasNew && !o.Unresolved})
	if o.OldRedacted {
		edits = append([]edit{{path: oneLine(o.Name), old: legacyPlaintext}}, edits...)
	}
	if o.Unresolved {
		edits = append(edits, edit{path: oneLine(o.Name), new: knownAfterDeploy})
	}
	return edits
}

// diffLines renders edits as the lines of a diff.
func diffLines(edits ...edit) string {
	var t lines
	for _, e := range edits {
		for _, line := range e.lines {
			t.add("%s", line)
		}
		if e.old != "" {
			t.add("- %s: %s", printable(e.path), strings.ReplaceAll(e.old, "\n", "\n- "))
		}
		if e.new != "" {
			t.add("+ %s: %s", printable(e.path), strings.ReplaceAll(e.new, "\n", "\n+ "))
		}
	}
	return string(t)
}

// diffOf renders the edits of a changed value, or a note if none of the differences is visible.
func diffOf(path string, edits []edit) string {
	if edits == nil {
		return "# " + oneLine(path) + ": " + noVisibleDifference + "\n"
	}
	return diffLines(edits...)
}

// difference renders the property changes of a resource as the lines of a diff. A heading line
// states the effect of a property's change, and starts with "!" if it may replace the resource.
func difference(c *plan.Change) string {
	var b strings.Builder
	for _, p := range c.Properties {
		edits, marks := propertyEdits(c, p)
		if p.Replaces || p.MayReplace {
			fmt.Fprintf(&b, "! %s:%s\n", oneLine(p.Path), marks)
		} else if marks != "" {
			fmt.Fprintf(&b, "# %s:%s\n", oneLine(p.Path), marks)
		}
		b.WriteString(diffLines(edits...))
		for _, r := range c.Removals(p) {
			if r.Kept {
				fmt.Fprintf(&b, "# %s: %s\n", oneLine(r.Path), removalOutcome(r))
			} else if r.Value != nil {
				fmt.Fprintf(&b, "+ %s: %s\n", oneLine(r.Path), removalOutcome(r))
			}
		}
	}
	for _, a := range c.Attributes {
		name := oneLine(a.Name)
		fmt.Fprintf(&b, "# %s:%s\n- %s: %s\n+ %s: %s\n", name, metadataOnly, name, orUnset(a.Old), name, orUnset(a.New))
	}
	return b.String()
}

// outputDifference renders the change of a stack output as the lines of a diff.
func outputDifference(o plan.OutputChange) string {
	text := diffOf(o.Name, outputEdits(o))
	if o.Export {
		return "# " + oneLine(o.Name) + ": [export]\n" + text
	}
	return text
}
