package state

import (
	"context"
	"slices"

	"github.com/org/cdkd-action/engine/value"
)

// A user may import a resource under a logical ID that a failed deploy had changed. Rolling back
// that deploy must leave the imported resource alone, so the import is noted in the rollback
// journal.

const importedMember = "importedResources"

// MarkImported notes in the rollback journal that the given resources of r were imported, so that
// rolling back an earlier run does not change or delete them. The caller must hold the lock.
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

// Imported reports whether a resource was imported after the run that wrote this part of the
// rollback journal.
func (g *Segment) Imported(logicalID string) bool {
	return slices.ContainsFunc(g.read.List(importedMember), func(v any) bool {
		o, _ := v.(*value.Object)
		return o.String("logicalId") == logicalID
	})
}

// SpareImported removes the operations on imported resources from this part of the rollback
// journal, so that they are not rolled back. It returns the removed operations.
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
