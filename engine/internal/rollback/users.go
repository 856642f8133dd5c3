package rollback

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/internal/refmatch"
	"github.com/org/cdkd-action/engine/internal/restype"
	"github.com/org/cdkd-action/engine/internal/run"
	"github.com/org/cdkd-action/engine/internal/staterow"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/stackname"
)

// If a resource is not rolled back, the new resources that it uses are kept too, such as a
// function's role or a custom resource's handler. CloudFormation does not clean up after such a
// rollback either. If a later rollback may succeed, the kept resources stay in the journal. If not,
// they stay only in state, for the next deploy to handle.

var errNeeded = errors.New("it is kept")

// A user is a resource that is not rolled back, and so may still use resources that the deploy
// created.
type user struct {
	logicalID    string
	permanent    bool // no later rollback would restore it
	failedUpdate bool // it may have the properties of an update that failed
	untried      bool // the rollback has not tried to revert that update
	// properties is searched for references to resources that the deploy created. It is nil if
	// dependencies already lists all of them.
	properties   *value.Object
	dependencies []string // logical IDs in the stack being rolled back
	stack        string   // for an orphan, the stack in which its dependencies are
}

func (u user) needsRevertFailed() bool { return u.failedUpdate && !u.permanent }

func (u user) isOrphan() bool { return u.stack != "" }

// addOrphan records a created resource that the orphan option keeps, so that the resources it uses
// are kept too, in the top-level stack and all nested stacks. Custom resources are ignored, because
// their handlers will not be invoked again. So is a resource that the orphan is only named after, as a
// log group is after its function.
func (s *Stack) addOrphan(logicalID string, row *state.Resource, record *state.Record) {
	if restype.IsCustom(row.ResourceType) {
		return
	}
	orphan := user{logicalID: logicalID, permanent: true, stack: s.stack.Target.Name, properties: row.Properties.Clone()}
	name := plan.PhysicalName(orphan.stack, logicalID, row.ResourceType, row.Properties).Property
	orphan.properties.Delete(name)
	inName := func(identifier string) bool {
		return identifier != "" && strings.Contains(row.Properties.String(name), identifier)
	}
	orphan.dependencies = slices.DeleteFunc(slices.Clone(row.Dependencies), func(id string) bool {
		return record.Row(id) != nil && slices.ContainsFunc(refmatch.OwnIdentifiers(record.Row(id)), inName)
	})
	s.family.orphans = append(s.family.orphans, orphan)
}

// keepDependencies keeps the rollback from deleting the dependencies of a replacement resource that
// must itself stay. A replacement must stay if a resource that can never be rolled back uses it.
func (g *goal) keepDependencies(op *state.Operation, replacement *state.Resource) {
	if isSkip(g.stillNeeded(op.LogicalID)) {
		g.progress.keepResourcesUsedBy(op, true, replacement.Dependencies...)
	}
}

// users returns the resources that are not rolled back in this stack and its parents, and those
// that the orphan option keeps at any level of nesting.
func (g *goal) users() (users []user) {
	for at, child := g, ""; at != nil; at, child = at.parent, at.stack.Target.ParentLogicalID {
		// planned is empty in the rollback command, which has no template.
		planned := at.prover.Desired().Dependencies
		for _, u := range at.progress.copyUnrecordedUsers() {
			u.dependencies = slices.Concat(u.dependencies, planned[u.logicalID])
			if at != g {
				u.dependencies = nil
			}
			users = append(users, u)
		}
		stuck := at.progress.stuckIDs()
		for i, id := range slices.Concat(stuck, at.progress.permanentIDs()) {
			row := at.inv.Row(id)
			if row == nil {
				continue
			}
			u := user{logicalID: id, permanent: i >= len(stuck)}
			if dependencies := slices.Concat(row.Dependencies, planned[id]); at == g {
				u.dependencies = dependencies
			} else if slices.Contains(dependencies, child) {
				// This resource of a parent stack depends on the nested stack and was not rolled
				// back. Keep only the nested stack's resources that this resource's properties
				// name. The rest are rolled back, because a later rollback of this resource may
				// need them restored first.
				u.properties = row.Properties
			}
			users = append(users, u)
		}
	}
	for _, orphan := range g.owner.family.orphans {
		if orphan.stack != g.stack.Target.Name {
			orphan.dependencies = nil
		}
		users = append(users, orphan)
	}
	return users
}

// stillNeeded returns why the rollback must not delete a resource that the deploy created, or nil.
// The error is a run.SkipError if no later rollback could restore any of the resources that use it.
func (g *goal) stillNeeded(logicalID string) (why error) {
	for _, u := range g.users() {
		if !g.inv.Serves(g.router, logicalID, u.properties, u.dependencies...) &&
			!slices.ContainsFunc(g.inv.PlacesOf(g.router, logicalID, u.dependencies), g.wasCreated) {
			continue
		}
		err := fmt.Errorf("%w until %s, which depends on it, is rolled back", errNeeded, u.logicalID)
		switch {
		case u.isOrphan() && g.wasCreated(logicalID):
			why = cmp.Or(why, error(&run.SkipError{
				Reason: fmt.Sprintf("%v, because the orphan %s uses it", errNeeded, u.logicalID),
				Next:   "keep it in the app for as long as you need the orphan, because a deploy that does not declare it removes it",
			}))
		case u.permanent:
			why = cmp.Or(why, skip("%v", err))
		case u.untried:
			return err
		default:
			return &run.RemedyError{Next: "resolve the failure of " + u.logicalID, Err: err}
		}
	}
	return why
}

// laterUser returns the logical ID of a resource that refers to a replacement but is not in the
// rollback journal, or "". A later run may have created or updated that resource and been killed
// before it wrote the journal.
func (g *goal) laterUser(logicalID string, replacement *state.Resource) string {
	if g.sameRun() {
		return ""
	}
	for id, row := range g.inv.All() {
		if !slices.Contains(row.Dependencies, logicalID) {
			continue
		}
		concerns := func(op *state.Operation) bool { return op.LogicalID == id }
		unsaved := row.ResourceType == stackname.NestedType && row.Properties.Len() == 0
		uses := unsaved || refmatch.Mentions(row.Properties, replacement)
		if uses && !slices.ContainsFunc(g.operations, concerns) && !slices.ContainsFunc(g.older, concerns) {
			return id
		}
	}
	return ""
}

// warnOfMismatches warns of resources that were not rolled back but depend on resources whose
// updates were. Those updates are reverted anyway, so that a permission granted by the failed
// deploy does not remain in effect.
func (g *goal) warnOfMismatches() {
	reliesOn := map[string][]string{}
	for _, u := range g.users() {
		for _, op := range g.reverted {
			id := op.LogicalID
			if !staterow.AlreadyUndone(op, g.inv.Row(id)) || staterow.Replaced(op) {
				continue
			}
			if g.inv.Serves(g.router, id, u.properties, u.dependencies...) || len(g.inv.PlacesOf(g.router, id, u.dependencies)) > 0 {
				reliesOn[u.logicalID] = run.AppendUnique(reliesOn[u.logicalID], id)
			}
		}
	}
	for _, id := range run.SortedKeys(reliesOn) {
		slices.Sort(reliesOn[id])
		g.report.Warn("%s was not rolled back and may not work with the restored resources: %s", id, strings.Join(reliesOn[id], ", "))
	}
}

// findInUse fills g.inUse with the resources that the deploy created but the rollback must not
// delete, and their dependencies. These include resources that an earlier run's unfinished update
// may refer to, and networks that contain a resource from a create whose result was never saved.
//
// Only networks, such as VPCs, are searched for such contents. Deleting other types either deletes
// their contents too or fails at once.
func (g *goal) findInUse(ctx context.Context) {
	unconfirmed := g.owner.settler.Unconfirmed
	rows := unconfirmed.CreatedBy(g.operations)
	var keep func(ids []string, why *run.SkipError)
	keep = func(ids []string, why *run.SkipError) {
		for _, id := range ids {
			if rows[id] != nil && g.inUse[id] == nil {
				g.inUse[id] = why
				keep(rows[id].Dependencies, why)
			}
		}
	}
	for _, id := range g.keepLiveStores() {
		keep(g.inv.Row(id).Dependencies, &run.SkipError{Reason: "kept because " + id + " depends on it"})
	}
	for _, id := range run.SortedKeys(g.inv.AllInDoubt()) {
		pending := g.inv.InDoubt(id)
		willRevert := g.inv.IsPartlyApplied(id) || slices.ContainsFunc(g.operations, func(op *state.Operation) bool { return op.LogicalID == id })
		if !g.sameRun() || pending.ChangeType != state.OpUpdate || willRevert {
			continue
		}
		used := heldIn(pending.Properties, pending.Dependencies, rows)
		keep(used, &run.SkipError{Reason: "kept because " + id + " may refer to it after an earlier run"})
	}
	// Earlier runs created these resources and this run only found them, so the rollback keeps
	// them.
	confirmed := g.inv.Confirmed()
	for _, id := range run.SortedKeys(confirmed) {
		used := slices.DeleteFunc(slices.Clone(confirmed[id].Dependencies), func(other string) bool {
			return rows[other] == nil || !g.inv.HasEarlierCreate(other)
		})
		keep(used, &run.SkipError{Reason: "kept because " + id + " may refer to it after an earlier run"})
	}
	for _, id := range g.inv.LogicalIDs() {
		keep(g.usedByKeptStore(id), &run.SkipError{Reason: "kept because " + id + " uses it, and may hold data from an earlier run"})
	}
	for _, op := range g.operations {
		keep(g.usedByResumedCreate(op, rows), &run.SkipError{Reason: "kept because " + op.LogicalID + ", which an earlier run created, uses it"})
	}
	network := maps.Clone(rows)
	maps.DeleteFunc(network, func(_ string, row *state.Resource) bool { return !restype.MayBeNetwork(row.ResourceType) })
	if len(network) == 0 {
		return
	}
	found := unconfirmed.Inside(ctx, network)
	for _, id := range run.SortedKeys(found) {
		keep(found[id].Dependencies, &run.SkipError{
			Reason: fmt.Sprintf("kept for %s (%s), which was created by a run that left no rollback journal", state.Subject(id), found[id].PhysicalID),
			Next:   "deploy the intended version of the app or destroy the stack; both find the resources that run created",
		})
	}
}

// usedByResumedCreate handles an update that completed an earlier run's unfinished create. Such an
// update is not reverted, so the function returns the newly created resources that the updated
// resource refers to, which must be kept. It returns nil if the create is being rolled back too.
func (g *goal) usedByResumedCreate(op *state.Operation, created map[string]*state.Resource) []string {
	row := g.inv.Row(op.LogicalID)
	if row == nil || op.ChangeType != state.OpUpdate || op.Previous == nil || staterow.Replaced(op) || staterow.Begun(g.router, op.Previous) == nil {
		return nil
	}
	if slices.ContainsFunc(g.operations, func(other *state.Operation) bool {
		return other.LogicalID == op.LogicalID && (other.ChangeType == state.OpCreate || staterow.Replaced(other))
	}) {
		return nil
	}
	return heldIn(row.Properties, row.Dependencies, created)
}

// heldIn returns the logical IDs among ids whose rows the properties may use.
func heldIn(properties *value.Object, ids []string, rows map[string]*state.Resource) []string {
	holder := refmatch.NewUser(properties)
	return slices.DeleteFunc(slices.Clone(ids), func(id string) bool { return !holder.MayUse(id, rows[id]) })
}

// usedByKeptStore returns the new resources, such as a KMS key or subnet group, that are used by a
// data store which an earlier run created. They must be kept, because the rollback has no operation
// to undo on the data store, and leaves it as it is.
func (g *goal) usedByKeptStore(logicalID string) (used []string) {
	store := g.inv.Row(logicalID)
	if !plan.HoldsData(store.ResourceType) {
		return nil
	}
	properties := staterow.Merge(store.Begun, store.Properties)
	for _, op := range g.operations {
		if op.LogicalID == logicalID {
			return nil
		}
		if slices.Contains(store.Dependencies, op.LogicalID) && g.inv.Row(op.LogicalID) != nil && refersToResult(properties, op, g.inv.Row(op.LogicalID)) {
			used = append(used, op.LogicalID)
		}
	}
	return used
}
