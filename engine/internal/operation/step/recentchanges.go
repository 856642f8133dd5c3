package step

import (
	"slices"
	"strings"
	"time"

	"github.com/org/cdkd-action/engine/internal/stack/ownership"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/internal/cfn/catalog"
)

// This file tells the retry policy about the run's changes that AWS may not have noticed yet.

// noteChange records the time of an operation that succeeded. Call it before state has the result.
func (x *Executor) noteChange(ev operationEvent) {
	if ev.Action != plan.Delete && isIAM(ev.Type) {
		x.stack.IAMWritten.Note(ev.LogicalID)
	}
	if ev.Action == plan.Update {
		x.stack.Released.Note(dependenciesOf(x.prover, ev.LogicalID)...)
	}
}

func isIAM(typ string) bool { return strings.HasPrefix(typ, "AWS::IAM::") }

// dependenciesOf returns the direct dependencies that a resource has in state or in the template.
func dependenciesOf(p *ownership.Prover, logicalID string) (ids []string) {
	if desired := p.Desired(); desired != nil {
		ids = desired.Dependencies[logicalID]
	}
	if row := p.Stack.Inventory.Row(logicalID); row != nil {
		ids = slices.Concat(ids, row.Dependencies)
	}
	return ids
}

// roleWritten returns when this run last wrote an IAM resource on which a resource depends, or a policy that
// is attached to one. The dependencies of the enclosing nested stacks count too, and with indirect so do those
// of the direct dependencies. hasRole reports whether the resource depends on any IAM resource.
func roleWritten(p *ownership.Prover, logicalID string, indirect bool) (last time.Time, hasRole bool) {
	if p.Parent != nil {
		last, hasRole = roleWritten(p.Parent, p.Stack.Target.ParentLogicalID, indirect)
	}
	direct := dependenciesOf(p, logicalID)
	used := slices.Clone(direct)
	if indirect {
		for _, id := range direct {
			used = append(used, dependenciesOf(p, id)...)
		}
	}
	used = slices.DeleteFunc(used, func(id string) bool {
		row := p.Stack.Inventory.Row(id)
		return row == nil || !isIAM(row.ResourceType)
	})
	uses := func(id string) bool { return slices.Contains(used, id) }
	for id, at := range p.Stack.IAMWritten.All() {
		matters := uses(id) || slices.ContainsFunc(dependenciesOf(p, id), uses)
		if matters && at.After(last) {
			last = at
		}
	}
	return last, hasRole || len(used) > 0
}

// released returns when this run last updated or deleted a user of the resource, or the zero time. It ignores
// the users of a type that AWS holds for hours.
func (s Delete) released(x *Executor) time.Time {
	if catalog.Of(s.Row.ResourceType).LingersWith != "" {
		return time.Time{}
	}
	return x.stack.Released.All()[s.LogicalID]
}
