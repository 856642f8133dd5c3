package rollback

import (
	"fmt"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/internal/operation/step"
	"github.com/org/cdkd-action/engine/internal/stack/inventory"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/analysis/refmatch"
	"github.com/org/cdkd-action/internal/stackname"
)

// An outlook holds the consequences of a rollback that its plan does not show, for a stack and its
// nested stacks.
type outlook struct {
	stores        []located // the data stores that the rollback deletes
	deleted       []located // the resources that the deploys deleted
	captures      []located // the renewed captures, such as an API's deployment, whose originals are gone
	partlyApplied []located // the failed updates that need revert-failed
	pending       []located // the operations whose outcome is unknown, in stacks read without a lock
	failedUpdates []string  // the paths of all updates that are known to have failed
	restorations  []restoration
	survivors     []*state.Resource

	stacks []plannedStack // each stack precedes those nested in it
	// kept and deletedIfEmpty are set by [outlook.foreseeHeldStores].
	kept, deletedIfEmpty []located
}

// located is a resource in a stack or one of its nested stacks.
type located struct {
	owner     *Stack
	logicalID string
	row       *state.Resource
}

// A restoration is the return of a resource to the state entry previous.
type restoration struct {
	located
	previous *state.Resource
}

// pathOf returns the name by which the orphan option selects a resource.
func (s *Stack) pathOf(logicalID string) string {
	if s.parent == nil {
		return logicalID
	}
	return s.parent.pathOf(s.stack.Target.ParentLogicalID) + "/" + logicalID
}

func (l located) path() string   { return l.owner.pathOf(l.logicalID) }
func (l located) String() string { return l.path() + " (" + l.row.ResourceType + ")" }

func list(resources []located) string {
	var names []string
	for _, l := range resources {
		names = run.AppendUnique(names, l.String())
	}
	return strings.Join(names, ", ")
}

// add adds the consequences of one stack's plan. Its nested stacks must be added first.
func (o *outlook) add(s *Stack, p *plan.Plan, record *state.Record, journal *state.Journal, in scope) {
	o.stacks = slices.Insert(o.stacks, 0, plannedStack{s, p, record, journal})
	oldest := map[string]*state.Resource{}
	for _, segment := range slices.Backward(journal.Segments) {
		for _, op := range segment.Failed {
			if op.ChangeType == state.OpUpdate && segment.Reason != state.Interrupted {
				o.failedUpdates = append(o.failedUpdates, s.pathOf(op.LogicalID))
			}
			if s.leavesPartlyApplied(in, segment, op) {
				o.partlyApplied = append(o.partlyApplied, located{s, op.LogicalID, rowAfter(op)})
			} else if op.ChangeType == state.OpUpdate {
				oldest[op.LogicalID] = op.Previous
			}
		}
		for _, op := range slices.Backward(segment.Operations) {
			switch {
			case op.Previous == nil, in.excludes(op.LogicalID):
			case op.ChangeType == state.OpUpdate:
				oldest[op.LogicalID] = op.Previous
			case op.ChangeType == state.OpDelete && !plan.Keeps(op.Previous.DeletionPolicy):
				o.deleted = append(o.deleted, located{s, op.LogicalID, op.Previous})
			}
		}
	}
	for _, id := range record.LogicalIDs() {
		c, current := p.Change(id), located{s, id, record.Row(id)}
		if s.deletesStore(c, current.row) {
			o.stores = append(o.stores, current)
		}
		switch {
		case current.row.ResourceType == stackname.NestedType: // its resources are added separately
		case c != nil && c.Action == plan.Delete:
		case c != nil && !c.Gone() && oldest[id] != nil:
			o.restorations, o.survivors = append(o.restorations, restoration{current, oldest[id]}), append(o.survivors, oldest[id])
		default:
			o.survivors = append(o.survivors, current.row)
		}
	}
}

// deletesStore reports whether a change, which may be nil, deletes a resource that a deploy would delete
// only with consent.
func (s *Stack) deletesStore(c *plan.Change, row *state.Resource) bool {
	if c == nil {
		return false
	}
	deletes := c.Action == plan.Delete || (c.Action == plan.Replace && !s.retainsReplacement(c.LogicalID, row))
	return deletes && step.Decide(s.stack, inventory.CurrentOf(c.LogicalID, row), inventory.OnLiveRollback).Action() == inventory.Refuse
}

// refuseBrokenReferences reports each resource that the rollback would point at a deleted one, and
// returns whether there is any. The release is complete once its deploy deletes resources.
func (o *outlook) refuseBrokenReferences(report *run.Reporter) (refused bool) {
	const finishFirst = "deploy the same version again to finish the release, then deploy the version that you want"
	if o.captures != nil {
		report.StackSkipped("the new release stays: a rollback would return to the previous "+list(o.captures)+
			", which is already deleted, and a new one would capture the new release", finishFirst)
		return true
	}
	if o.deleted == nil {
		return false
	}
	alive := map[string]bool{}
	for _, row := range o.survivors {
		for _, name := range refmatch.Identifiers(row) {
			alive[name] = true
		}
	}
	for _, r := range o.restorations {
		missing := slices.DeleteFunc(slices.Clone(o.deleted), func(gone located) bool { return !r.needs(gone, alive) })
		if len(missing) > 0 {
			refused = true
			report.StackSkipped(
				"the new release stays: a rollback would point "+r.String()+" at "+list(missing)+", which the deploy has already deleted",
				finishFirst)
		}
	}
	return refused
}

// needs reports whether the restored properties gain a reference to a deleted resource.
func (r restoration) needs(gone located, alive map[string]bool) bool {
	depends := gone.owner == r.owner && slices.Contains(r.previous.Dependencies, gone.logicalID)
	return refmatch.GainsReference(r.row.Properties, r.previous.Properties, gone.row, depends, alive)
}

// warnings returns what a user needs to know before confirming the rollback.
func (o *outlook) warnings(report *run.Reporter) (all []string) {
	add := func(format string, resources []located) {
		if len(resources) > 0 {
			all = append(all, fmt.Sprintf(format, list(resources)))
		}
	}
	deleted, deletedIfEmpty, kept := o.storesByFate()
	if deleted != nil {
		var paths []string
		for _, store := range deleted {
			paths = append(paths, store.path())
		}
		all = append(all, fmt.Sprintf("the rollback deletes these data stores and their data, unless a resource that it leaves unchanged uses them: %s. To keep them, add `--orphan %s`",
			list(deleted), strings.Join(paths, ",")))
	}
	add("the release may have served traffic, so the rollback deletes these new data stores only if they are empty: %s", deletedIfEmpty)
	add("the release may have served traffic, so the rollback keeps these data stores in the stack, with the resources that they use: %s", kept)
	add("the rollback cannot restore these resources, which the deploy deleted: %s", o.deleted)
	add("these resources have pending operations, so their rollback is undecided until it runs: %s", slices.DeleteFunc(slices.Clone(o.pending), func(l located) bool {
		return slices.Contains(o.failedUpdates, l.path())
	}))
	if o.partlyApplied != nil {
		all = append(all, fmt.Sprintf("a failed update may have changed %s. This rollback will be incomplete: it leaves those changes, and keeps any new resources that they use, even if the plan deletes them. "+
			"To revert them too, run `%s --revert-failed` instead", list(o.partlyApplied), report.RollbackCommand()))
	}
	return all
}

// reportDeletedStores names the data stores that the rollback deleted, alone or with their nested stack.
func (s *Stack) reportDeletedStores() {
	deleted := slices.DeleteFunc(s.family.outlook.stores, func(store located) bool { return !s.family.hasRemoved(store.path()) })
	if len(deleted) > 0 {
		s.report.Warn("the rollback deleted these data stores, which the deploy had created: %s", list(deleted))
	}
}
