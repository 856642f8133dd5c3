// Package resourcepath tells reports the construct path by which to name a planned change.
//
// [plan.Change.Path] comes from the template that was planned, and code may select or match by it. A
// change without one, such as a deletion, may still have a path from state. That path can be outdated,
// so it is only for display, and only this package returns it.
package resourcepath

import (
	"cmp"
	"strings"

	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/internal/planfact"
	"github.com/org/cdkd-action/internal/stackname"
)

// Of returns the construct path of a change's resource, or "". c may be nil.
func Of(c *plan.Change) string {
	if c == nil {
		return ""
	}
	return cmp.Or(c.Path, planfact.Of(c).DisplayPath)
}

// In returns the construct path of a resource of p, given as Resource or Nested/Resource, or "". p may be nil.
func In(p *plan.Plan, id string) string {
	if p == nil {
		return ""
	}
	for _, child := range p.Children {
		if below, ok := strings.CutPrefix(id, stackname.LogicalID(child.Stack)+"/"); ok {
			return In(child, below)
		}
	}
	for _, c := range p.AllChanges() {
		if c.LogicalID == id && Of(c) != "" {
			return Of(c)
		}
	}
	return ""
}
