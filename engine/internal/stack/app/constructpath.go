package app

import (
	"cmp"

	"github.com/org/cdkd-action/engine/assembly"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/cfn/template"
)

// PathOf returns the construct path of a template's resource, or "". r may be nil.
func PathOf(r *template.Resource) string {
	if r == nil {
		return ""
	}
	return r.Metadata.String("aws:cdk:path")
}

// ConstructPath returns the construct path that the app gives a resource of the stack, or "".
func (t *Target) ConstructPath(logicalID string) string {
	declared := t.declaration().Template
	if declared == nil {
		return ""
	}
	return PathOf(declared.Resource(logicalID))
}

// declaration returns the stack's templates. A destroy or rollback gives a nested stack none of its own, so
// they are looked up in its parent.
func (t *Target) declaration() *assembly.Nested {
	if t.Template != nil || t.Parent == nil {
		return &assembly.Nested{Template: t.Template, Nested: t.Nested}
	}
	return cmp.Or(t.Parent.declaration().Nested[t.ParentLogicalID], &assembly.Nested{})
}

// NameChange gives a change without a Path the construct path by which reports name it: the app's, or else
// that of row, its state entry. row may be nil.
func (t *Target) NameChange(c *plan.Change, row *state.Resource) {
	if c.Path != "" || row == nil {
		return
	}
	c.Facts.DisplayPath = cmp.Or(t.ConstructPath(c.LogicalID), t.storedPath(row))
}

// storedPath returns the path in a state entry, unless the app has since given the stack another path.
func (t *Target) storedPath(row *state.Resource) string {
	switch {
	case t.Parent != nil:
		return t.Parent.storedPath(row)
	case t.Template == nil: // there is no app
		return row.ConstructPath
	}
	return plan.PathBelow(t.Path(), row.ConstructPath)
}
