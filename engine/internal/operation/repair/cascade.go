package repair

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/internal/model/restype"
	"github.com/org/cdkd-action/engine/internal/stack/inventory"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/provider"
	"github.com/org/cdkd-action/internal/stackname"
)

// AWS deletes some resources along with their parent, such as a function's aliases or a database's
// tables. There is no complete list of such types, so before a deleted resource is created again,
// its dependents are read. A missing dependent is treated like a resource that was deleted before
// its replacement: this run, the next run or a rollback creates it again.

// MayCascade reports whether AWS may delete row's resource along with a dependency of type typ, so
// that it must be read after that delete.
func (r *Repairer) MayCascade(row *state.Resource, typ string) bool {
	switch {
	case restype.IsCustom(row.ResourceType), row.ResourceType == stackname.NestedType, row.ProvisionedBy == state.ByCloudFormation:
		return false
	case row.Off != nil: // state marks the resource as detached, so it will be reattached
		return false
	case restype.Service(row.ResourceType) != restype.Service(typ):
		return restype.AttachesAcrossServices(row.ResourceType)
	}
	if driver := r.router.Driver(row.ResourceType); driver == nil || driver.Resource().Read != nil || row.ProvisionedBy == state.ByCloudControl {
		return true
	}
	// The SDK provider has no Read, so the resource would be read through Cloud Control, which did
	// not create it. A "not found" from that read alone is too unreliable to justify a new create,
	// so also require an immutable property that is named after the deleted type, such as
	// FunctionName for a function.
	return slices.ContainsFunc(restype.FixedProperties(r.router, row.ResourceType, row.Properties).Keys(), func(property string) bool {
		return strings.Contains(property, restype.Noun(typ))
	})
}

// Cascaded reads a resource to find out whether AWS deleted it along with the resource deletedID.
// It returns an error only if the run is cancelled; other read failures are reported to the user.
func (r *Repairer) Cascaded(ctx context.Context, logicalID string, row *state.Resource, deletedID string) (bool, error) {
	_, err := r.cloud.Read(ctx, logicalID, row)
	switch {
	case errors.Is(err, provider.ErrNotFound):
		return true, nil
	case err == nil, run.Cancelled(err):
		return false, err
	}
	reportUnread(r.report, logicalID, row, deletedID, err)
	return false, nil
}

func reportUnread(report *run.Reporter, logicalID string, row *state.Resource, deletedID string, err error) {
	report.Unaddressed(logicalID, row.ResourceType, row.PhysicalID,
		fmt.Sprintf("could not determine whether deleting %s also removed it: %v", deletedID, err),
		"check whether the resource exists; if not, deploy with recreate: "+logicalID)
}

// Cascade removes from state the dependents that AWS deleted along with a resource, and waits for
// the save. It skips dependents that the new template no longer orders after the resource, because
// they may be deploying concurrently.
func (r *Repairer) Cascade(ctx context.Context, logicalID, typ string) error {
	ctx, cancel := r.stack.Run.Env.Config.Window.Interruptible(ctx)
	defer cancel()
	ids, deleted := []string{logicalID}, map[string]*state.Resource{logicalID: {ResourceType: typ}}
	read := map[string]bool{}
	for i := 0; i < len(ids); i++ {
		for _, id := range dependents(r.stack.AsRead(), ids[i]) {
			row, c := r.inventory.Row(id), r.planned(id)
			if read[id] || row == nil || c == nil {
				continue
			}
			mayBeDeploying := !c.Gone() && !r.prover.Desired().Waits.Reaches(id, logicalID)
			if mayBeDeploying || !r.MayCascade(row, deleted[ids[i]].ResourceType) {
				continue
			}
			read[id] = true
			if gone, err := r.Cascaded(ctx, id, row, logicalID); err != nil {
				return err
			} else if gone {
				ids, deleted[id] = append(ids, id), row
			}
		}
	}
	r.recordRemoved(ids[1:], deleted, RemovedBy+logicalID)
	return nil
}

// recordRemoved removes resources that AWS has deleted from state, and waits for the save. rows has their
// entries from before they were read, because a concurrent step may have removed them since.
func (r *Repairer) recordRemoved(logicalIDs []string, rows map[string]*state.Resource, reason string) {
	for _, id := range logicalIDs {
		r.report.Observe(notice(id, rows[id], reason))
		r.executor.RecordDetached(rows[id])
		r.inventory.Apply(
			inventory.DeletedFirst{LogicalID: id, Type: r.planned(id).Type, Row: rows[id]},
			inventory.Finished{LogicalID: id, ChangeType: state.OpCreate},
			inventory.Finished{LogicalID: id, ChangeType: state.OpUpdate},
			inventory.Finished{LogicalID: id, ChangeType: state.OpDelete},
		)
	}
	r.stack.Vacate(logicalIDs...)
}

func dependents(record *state.Record, logicalID string) []string {
	return slices.DeleteFunc(record.LogicalIDs(), func(id string) bool { return !slices.Contains(record.Row(id).Dependencies, logicalID) })
}

// AtRisk returns the unchanged resources that AWS may delete along with a dependency that is
// recreated. The deploy must check them, because the plan shows no change for a resource that
// refers to its dependency by a fixed name.
func (r *Repairer) AtRisk() map[string]bool {
	desired, atRisk := r.prover.Desired(), map[string]bool{}
	for _, c := range desired.Plan.Changes {
		mayBeDeleted := c.Action == plan.Create || // it may be missing because an earlier run deleted it
			(c.Action != plan.NoChange && r.stack.Target.MayDeleteFirst(r.router, c)) ||
			r.inventory.Stabilizing(c.LogicalID) != nil // it is recreated if it has since failed to stabilize
		if !mayBeDeleted || c.Gone() || len(dependents(r.stack.AsRead(), c.LogicalID)) == 0 {
			continue
		}
		for _, other := range desired.Plan.Changes {
			if other.Action == plan.NoChange && desired.Waits.Reaches(other.LogicalID, c.LogicalID) {
				atRisk[other.LogicalID] = true
			}
		}
	}
	return atRisk
}

// DependsOnDeleted reports whether a resource depends, directly or not, on one that this run has
// deleted in order to create it again.
func (r *Repairer) DependsOnDeleted(logicalID string) bool {
	return slices.ContainsFunc(r.inventory.DeletedFirstIDs(), func(id string) bool { return r.prover.Desired().Waits.Reaches(logicalID, id) })
}
