package appdiff

import (
	"context"
	"slices"

	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/analysis/constraint"
	"github.com/org/cdkd-action/internal/analysis/stackdiff"
	"github.com/org/cdkd-action/internal/cfn/template"
)

// An export is an export name that a stack has after the deploy.
type export struct {
	stackdiff.Export
	owner *stack
}

func (e export) key() exportKey { return exportKey{e.owner.environment(), e.Name} }

// checkDuplicateExports reports the new exports whose names are taken in their account and region.
func (c *comparison) checkDuplicateExports(ctx context.Context) {
	added, kept := divideExports(compared(c.stacks))
	holders := map[exportKey][]export{}
	for _, e := range slices.Concat(kept, c.otherExports(ctx, added)) {
		holders[e.key()] = append(holders[e.key()], e)
	}
	for _, e := range added {
		others := holders[e.key()]
		if i := slices.IndexFunc(others, e.collides); i >= 0 {
			c.addRisk(e.owner, result.Risk{Stack: e.Stack}, constraint.Violation{
				Message: "the export name " + e.Shown + " is also used by " + others[i].owner.DisplayName + " in the same account and region",
				Remedy:  "give the output " + e.Output + " another export name",
				Cause:   constraint.Cause{Rule: "duplicate-export", Subject: e.Name},
			})
		}
		holders[e.key()] = append(others, e)
	}
}

// divideExports returns the exports that the deploy adds to the stacks, and the rest of their exports.
func divideExports(stacks []*stack) (added, kept []export) {
	for _, s := range stacks {
		base, head := s.diff.Exports()
		for _, e := range head {
			existed := slices.ContainsFunc(base, func(old stackdiff.Export) bool { return old.Name == e.Name })
			if !existed && s.result.Changed {
				added = append(added, export{e, s})
			} else {
				kept = append(kept, export{e, s})
			}
		}
	}
	return added, kept
}

// otherExports returns the exports of the stacks that the deploy leaves as they are: the removed stacks,
// and the unselected ones that may hold the name of an added export. It has to compare the latter first.
func (c *comparison) otherExports(ctx context.Context, added []export) (all []export) {
	rivals := c.exportRivals(added)
	c.compareAll(ctx, rivals, func(s *stack, err error) { c.noteUnread(ctx, added[0].owner, s, "the exports of "+s.Name, err) })
	for _, s := range compared(slices.Concat(rivals, c.removed)) {
		base, _ := s.diff.Exports()
		for _, e := range base {
			all = append(all, export{e, s})
		}
	}
	return all
}

// exportRivals returns the unselected stacks that declare the name of an added export, in an account
// and region that gains one.
func (c *comparison) exportRivals(added []export) (rivals []*stack) {
	names, environments := map[string]bool{}, map[environment]bool{}
	for _, e := range added {
		names[e.Name], environments[e.owner.environment()] = true, true
	}
	declaresAdded := func(o *template.Output) bool {
		name, _ := o.ExportName.(string)
		return names[name]
	}
	for _, s := range c.unselected {
		if slices.ContainsFunc(s.Template.Outputs, declaresAdded) && environments[c.environmentOf(s)] {
			rivals = append(rivals, s)
		}
	}
	return rivals
}

func (e export) collides(other export) bool {
	if e.owner.Name == other.owner.Name { // two stacks of one name are alternatives
		return e.owner == other.owner
	}
	return e.owner.placeIsKnown() && other.owner.placeIsKnown()
}

// placeIsKnown is false for a stack that may be meant for another account or region.
func (s *stack) placeIsKnown() bool {
	return s.base.deployed != nil || (s.Account != "" && s.update.Known.Region != "")
}
