package rollback

import (
	"slices"

	"github.com/org/cdkd-action/engine/internal/model/restype"
	"github.com/org/cdkd-action/engine/internal/model/staterow"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/analysis/refmatch"
	"github.com/org/cdkd-action/internal/graph"
)

// dropOrigins records the origins that distributions stop using in the rollback. It includes the
// reverts of an earlier rollback, which may not have reached every edge location yet.
func (g *goal) dropOrigins() {
	if !g.stack.Run.WaitsForRollouts() {
		return
	}
	for _, op := range slices.Concat(g.operations, g.failedUpdates) {
		if op.ChangeType == state.OpUpdate && op.Previous != nil && !g.scope.excludes(op.LogicalID) {
			g.stack.Run.OriginSwitches.Record(op.LogicalID, op.Previous, op.Properties, op.Previous.Properties)
		}
	}
}

// mayStillServe reports whether a replacement may be in use until all updates are undone, although
// the resources that depend on it are restored.
func (g *goal) mayStillServe(replacement *state.Resource) bool {
	isOrigin := func(row *state.Resource) bool { return row != nil && g.stack.Run.OriginSwitches.From(row) != nil }
	if g.rolloutFailed.Load() || replacement.ResourceType == restype.LambdaPermission || isOrigin(replacement) {
		return true
	}
	partOfOrigin := slices.ContainsFunc(g.inv.WithDependencies(replacement.Dependencies), func(id string) bool { return isOrigin(g.inv.Row(id)) })
	return partOfOrigin || slices.ContainsFunc(g.failedUpdates, func(op *state.Operation) bool {
		return restype.IsCustom(op.ResourceType) && refmatch.Mentions(op.Properties, replacement) // it is reverted last
	})
}

// findAttachments returns the resources to which the run attached its replacements, as a subscription is
// attached to a topic.
func (g *goal) findAttachments() graph.Edges {
	attached := graph.Edges{}
	for _, op := range g.operations {
		if row := g.inv.Row(op.LogicalID); row != nil && staterow.Replaced(op) {
			attached[op.LogicalID] = g.inv.PlacesOf(g.router, op.LogicalID, row.Dependencies)
		}
	}
	return attached
}
