package state

import (
	"context"
	"slices"

	"github.com/org/cdkd-action/engine/value"
)

// What was imported is not what a failed deploy made, even where it has the same id. The
// journal says so, and no rollback touches it.

const importedMember = "importedResources"

// MarkImported notes rows of a record in the journal's segments that name them. The lock is held.
func (k *Stack) MarkImported(ctx context.Context, r *Record, logicalIDs []string) error {
	j, err := k.ReadJournal(ctx)
	if j == nil {
		return err
	}
	for _, g := range j.Segments {
		for _, op := range slices.Concat(g.Operations, g.Failed) {
			if row := r.Row(op.LogicalID); slices.Contains(logicalIDs, op.LogicalID) && !g.Imported(op.LogicalID) {
				g.read.Set(importedMember, append(g.read.List(importedMember),
					value.NewObject("logicalId", op.LogicalID, "physicalId", row.PhysicalID, "resourceType", row.ResourceType)))
			}
		}
	}
	return k.WriteJournal(ctx, j)
}

// Imported tells whether a resource was imported since the segment's run.
func (g *Segment) Imported(logicalID string) bool {
	return slices.ContainsFunc(g.read.List(importedMember), func(v any) bool {
		o, _ := v.(*value.Object)
		return o.String("logicalId") == logicalID
	})
}

// SpareImported takes the operations on those out of the segment, and returns them.
func (g *Segment) SpareImported() (spared []*Operation) {
	spare := func(op *Operation) bool {
		if g.Imported(op.LogicalID) {
			spared = append(spared, op)
		}
		return g.Imported(op.LogicalID)
	}
	g.Operations, g.Failed = slices.DeleteFunc(g.Operations, spare), slices.DeleteFunc(g.Failed, spare)
	return spared
}
