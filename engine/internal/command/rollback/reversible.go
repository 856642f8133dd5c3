package rollback

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"

	"github.com/org/cdkd-action/engine/internal/model/restype"
	"github.com/org/cdkd-action/engine/internal/model/staterow"
	"github.com/org/cdkd-action/engine/internal/operation/step"
	"github.com/org/cdkd-action/engine/internal/stack/cloud"
	"github.com/org/cdkd-action/engine/internal/stack/inventory"
	"github.com/org/cdkd-action/engine/internal/stack/ownership"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/analysis/refmatch"
	"github.com/org/cdkd-action/internal/cfn/catalog"
	"github.com/org/cdkd-action/internal/graph"
	"github.com/org/cdkd-action/internal/guide"
	"github.com/org/cdkd-action/internal/provider"
	"github.com/org/cdkd-action/internal/stackname"
)

// The journal says whether a replaced resource still existed when its deploy ended, but a later
// deploy may have deleted it. The rollback command therefore looks up the replaced resources before
// it undoes anything. It fails if one can be neither restored nor safely recreated, because the
// replacement would have to stay while its dependencies and dependents were rolled back.

// checkReversible returns an error if the planned rollback would lose data or delete a resource
// that is still in use. usersOf returns the resources that may use a logical ID because of an
// unfinished update that no journal lists. They may be in the top-level stack or any nested stack.
func (s *Stack) checkReversible(ctx context.Context, p *plan.Plan, record *state.Record, journal *state.Journal, in scope, usersOf func(string) []user) error {
	var errs []error
	refuse := func(op *state.Operation, format string, args ...any) {
		errs = append(errs, &run.InputError{
			What: fmt.Sprintf("stack %s: %s (%s) cannot be restored: %s; nothing was rolled back", s.stack.Target.Name, op.LogicalID, op.ResourceType, fmt.Sprintf(format, args...)),
			Next: "deploy again to finish the deployment and delete replaced resources, then deploy the intended version; " +
				"or roll back with --orphan for this resource and its dependencies",
			Page: guide.RollbackIncomplete,
		})
	}
	var replacements, toRestore, gone []*state.Operation
	for _, segment := range journal.Segments {
		for _, op := range segment.Operations {
			row := record.Row(op.LogicalID)
			if row == nil || segment.Imported(op.LogicalID) || in.excludes(op.LogicalID) {
				continue
			}
			createdFirst := staterow.Replaced(op) && !op.OldDeletedFirst
			if c := p.Change(op.LogicalID); c != nil && row.PhysicalID == op.PhysicalID && (createdFirst || (op.ChangeType == state.OpCreate && c.Action == plan.Delete)) {
				if user := s.unjournaledUser(op, record, journal, p, in, usersOf(op.LogicalID)); user != "" {
					refuse(op, "%s would still use it, because that change is not in the rollback journal (the run may have been killed)", user)
				}
			}
			if !createdFirst {
				continue
			}
			replacement := rowAfter(op)
			reused := !restype.IsCustom(op.ResourceType) && slices.ContainsFunc(replacements, func(older *state.Operation) bool {
				return older.OldRetained && older.Previous.Is(replacement)
			})
			if reused && p.Change(op.LogicalID) != nil {
				refuse(op, "its replacement %s is a resource that an earlier run replaced", op.PhysicalID)
			}
			replacements = append(replacements, op)
			// An Update undoes a custom resource's change of ID if its original is gone.
			if reused || row.Is(op.Previous) || staterow.AlreadyUndone(op, row) || staterow.ReturnedNewID(op) {
				continue
			}
			toRestore = append(toRestore, op)
		}
	}
	for i, original := range s.findOriginals(ctx, toRestore, record) {
		op := toRestore[i]
		switch row := record.Row(op.LogicalID); {
		case isSkip(original.err):
			refuse(op, "%v", original.err)
		case original.err != nil:
			return original.err
		case original.exists:
		case plan.HoldsData(row.ResourceType) && !step.Decide(s.stack, inventory.CurrentOf(op.LogicalID, row), inventory.OnUnplanned).Deletes():
			refuse(op, "the replaced resource %s was deleted, and only the replacement has data", op.Previous.PhysicalID)
		default:
			gone = append(gone, op)
			if wouldCaptureRelease(op, journal) {
				s.family.outlook.captures = append(s.family.outlook.captures, located{s, op.LogicalID, op.Previous})
			}
		}
	}
	for _, op := range gone {
		i := slices.IndexFunc(gone, func(other *state.Operation) bool { return slices.Contains(op.Previous.Dependencies, other.LogicalID) })
		if i >= 0 {
			refuse(op, "the replaced resource was deleted, as was that of its dependency %s", gone[i].LogicalID)
		}
	}
	return run.Join(errs)
}

// wouldCaptureRelease reports whether op replaced a capture that cannot be recreated with its old content, because
// its API or function is reverted only afterwards. One that was replaced too is restored first.
func wouldCaptureRelease(op *state.Operation, journal *state.Journal) bool {
	host := catalog.Of(op.ResourceType).Captures.Host
	if host == "" || !value.Equal(op.Properties.Value(host), op.Previous.Properties.Value(host)) {
		return false
	}
	return !slices.ContainsFunc(staterow.Undoable(journal.Segments), func(other *state.Operation) bool {
		return other.OldDeletedFirst && other.PhysicalID == op.Properties.String(host)
	})
}

// A lookup is the result of originalExists.
type lookup struct {
	exists bool
	err    error
}

// findOriginals looks up the resources that the operations replaced, concurrently.
func (s *Stack) findOriginals(ctx context.Context, replacements []*state.Operation, record *state.Record) []lookup {
	found, tasks := make([]lookup, len(replacements)), make([]graph.Task, len(replacements))
	for i, op := range replacements {
		tasks[i] = s.task(strconv.Itoa(i), op, func(ctx context.Context) (err error) {
			found[i].exists, err = s.originalExists(ctx, op, record.Row(op.LogicalID))
			return err
		})
	}
	outcomes := graph.Run(ctx, tasks, nil, graph.Options{Share: s.stack.Run.Pace(nil).Share, KeepGoing: true})
	for i, task := range tasks {
		found[i].err = outcomes[task.ID].Err
	}
	return found
}

// mayUseUnjournaled reports whether the resource logicalID is missing from the rollback journal and
// may refer to the resource that op created. For example, a run may have pointed logicalID at the
// new resource and been killed before it saved that update in state.
func (s *Stack) mayUseUnjournaled(logicalID string, op *state.Operation, record *state.Record, journal *state.Journal) bool {
	row := s.inv.WithPendingUses(logicalID, record.Row(logicalID))
	if !slices.Contains(row.Dependencies, op.LogicalID) || journalLists(journal, logicalID) {
		return false
	}
	// A nested stack's dependencies are saved before its deploy, but its parameters only
	// afterwards, so the saved parameters may not yet refer to the resource that op created.
	if row.ResourceType == stackname.NestedType {
		return op.Previous == nil || !row.Properties.Has("TemplateURL")
	}
	return refersToResult(row.Begun, op, record.Row(op.LogicalID))
}

func journalLists(journal *state.Journal, logicalID string) bool {
	concerns := func(op *state.Operation) bool { return op.LogicalID == logicalID }
	return slices.ContainsFunc(journal.Segments, func(segment *state.Segment) bool {
		return slices.ContainsFunc(segment.Operations, concerns) || slices.ContainsFunc(segment.Failed, concerns)
	})
}

// unjournaledUpdates returns the unfinished updates that the rollback will not revert because no
// journal lists them. It searches the stack and the nested stacks that descend selects. An update
// inside a nested stack is returned with the dependencies of the nested stack itself.
func (s *Stack) unjournaledUpdates(ctx context.Context, record *state.Record, journal *state.Journal, in scope, descend func(logicalID string) bool) (users []user, _ error) {
	for _, id := range record.LogicalIDs() {
		row := s.inv.WithPendingUses(id, record.Row(id))
		if in.excludes(id) {
			continue
		}
		if op := s.inv.InDoubt(id); op != nil && !journalLists(journal, id) {
			users = append(users, user{logicalID: id, properties: op.Properties, dependencies: row.Dependencies})
		}
		if row.ResourceType != stackname.NestedType || !descend(id) {
			continue
		}
		below, err := s.nested(id).readUnjournaledUpdates(ctx, journal, in.within(id))
		if err != nil {
			return nil, err
		}
		for _, u := range below {
			users = append(users, user{logicalID: id + "/" + u.logicalID, properties: u.properties, dependencies: row.Dependencies})
		}
	}
	return users, nil
}

// readUnjournaledUpdates reads a nested stack without locking it, and returns the result of
// unjournaledUpdates for it and all the stacks nested in it.
func (s *Stack) readUnjournaledUpdates(ctx context.Context, parent *state.Journal, in scope) ([]user, error) {
	record, err := s.loadUnlocked(ctx)
	if record == nil || err != nil {
		return nil, err
	}
	var runIDs []string
	for _, segment := range slices.Backward(parent.Segments) {
		runIDs = append(runIDs, segment.RunID)
	}
	journal, err := s.readSegments(ctx, runIDs)
	if err != nil {
		return nil, err
	}
	return s.unjournaledUpdates(ctx, record, journal, in, func(string) bool { return true })
}

func refersToResult(properties *value.Object, op *state.Operation, result *state.Resource) bool {
	return properties != nil && refmatch.Mentions(properties, result) && (op.Previous == nil || !refmatch.Mentions(properties, op.Previous))
}

// unjournaledUser returns the logical ID of a resource that refers to the resource which op
// created, and that the rollback will not change. It returns "" if there is none.
func (s *Stack) unjournaledUser(op *state.Operation, record *state.Record, journal *state.Journal, p *plan.Plan, in scope, updates []user) string {
	for _, u := range updates {
		if refersToResult(u.properties, op, record.Row(op.LogicalID)) {
			return u.logicalID
		}
	}
	for _, id := range record.LogicalIDs() {
		row := record.Row(id)
		uses := slices.Contains(row.Dependencies, op.LogicalID) && refersToResult(row.Properties, op, record.Row(op.LogicalID))
		if (uses || s.mayUseUnjournaled(id, op, record, journal)) && p.Change(id) == nil && !in.excludes(id) {
			return id
		}
	}
	return ""
}

// originalExists reports whether a replaced resource still exists and can be put back in state,
// instead of being recreated. It returns a run.SkipError if neither is safe. row is the
// replacement, or nil.
func (s *Stack) originalExists(ctx context.Context, op *state.Operation, row *state.Resource) (exists bool, err error) {
	if !op.OldRetained {
		return false, nil
	}
	old := op.Previous
	if driver := s.cloud.Router().Driver(old.ResourceType); driver.Adopts() {
		// Try a lookup by name first. Unlike a full read, it needs only the permissions that a
		// deploy has.
		exists, err = s.prover.Exists(ctx, op.LogicalID, old)
	}
	if !exists && err == nil {
		_, err = s.cloud.Read(ctx, op.LogicalID, old)
	}
	switch neverDeleted := s.neverDeleted(op, cmp.Or(row, old)); {
	case run.Is[*cloud.NotReadableError](err):
		return neverDeleted, nil
	case errors.Is(err, provider.ErrNotFound):
		return neverDeleted && s.settler.Repairer().RecreatesLast(old), nil
	case err != nil:
		return false, fmt.Errorf("check whether the replaced resource of %s still exists: %w", op.LogicalID, err)
	case staterow.SameInstance(row, old):
		return true, nil
	case !neverDeleted:
		return false, skip("a run may have started deleting the replaced resource %s, so it may be about to disappear or have another owner", old.PhysicalID)
	}
	inherited := s.inv.Inherited()
	i := slices.IndexFunc(inherited, func(in inventory.Instance) bool { return in.Row.Is(old) })
	if i < 0 {
		// The replaced resource does not await deletion, so its UpdateReplacePolicy must have
		// retained it.
		return true, nil
	}
	switch _, sameness, err := s.prover.Successor(ctx, s.cloud.Request(op.LogicalID, old.ResourceType), old, inherited[i].Since); {
	case err != nil:
		return false, err
	case sameness == provider.Another:
		return false, skip("replaced resource %s: %s", old.PhysicalID, ownership.RecreatedElsewhere)
	case sameness == provider.Unsure:
		return false, skip("replaced resource %s: %s", old.PhysicalID, ownership.TagMissing)
	}
	return true, nil
}

// neverDeleted reports whether it is certain that no run has started to delete the resource that op
// replaced. That is so if the UpdateReplacePolicy in row retains it, or if it awaits deletion and
// no delete has been sent.
func (s *Stack) neverDeleted(op *state.Operation, row *state.Resource) bool {
	return row.UpdateReplacePolicy == "Retain" || slices.ContainsFunc(s.inv.Inherited(), func(in inventory.Instance) bool {
		return in.LogicalID == op.LogicalID && in.Row.Is(op.Previous) && in.Status != inventory.DeleteUnknown
	})
}

// restorableWithoutRow reports whether a replacement can be undone although the new resource is not
// in state, for example because it later failed and was deleted.
func (s *Stack) restorableWithoutRow(op *state.Operation) bool {
	if op.OldDeletedFirst {
		return op.Previous != nil && op.ResourceType != stackname.NestedType
	}
	return staterow.Replaced(op) && op.OldRetained && s.neverDeleted(op, op.Previous)
}
