package repair

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/internal/model/restype"
	"github.com/org/cdkd-action/engine/internal/model/staterow"
	"github.com/org/cdkd-action/engine/internal/operation/step"
	"github.com/org/cdkd-action/engine/internal/stack/checkpoint"
	"github.com/org/cdkd-action/engine/internal/stack/inventory"
	"github.com/org/cdkd-action/engine/internal/stack/ownership"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/analysis/refmatch"
	"github.com/org/cdkd-action/internal/stackname"
)

// A family is a top-level stack and its nested stacks. One stack may attach a resource, such as a
// policy, to a resource of another stack (the host), such as a role. Deleting the role removes the
// policy, but the policy's stack is not locked at that time, so its state cannot record the loss.
//
// Instead, a mark of the form "TYPE NAME" that identifies the host is saved before the delete. It
// goes in the top-level stack's state, in the Off field of a nested stack's entry. The attachments
// are restored once all creates and updates are finished or rolled back.

// An attachmentTarget pairs an attachment, such as a policy, with a target that may have been
// deleted by another stack under the same top-level stack. mark identifies the target as "TYPE
// NAME".
type attachmentTarget struct{ stack, logicalID, mark string }

func markedHost(mark string) *state.Resource {
	typ, name, _ := strings.Cut(mark, " ")
	return staterow.New(typ, name, nil)
}

func inFamily(stack *checkpoint.Stack, name string) bool {
	return stackname.Within(name, stack.Top().Target.Name)
}

func familyMarks(p *ownership.Prover) (marks []string) {
	rows := p.NestedRows()
	for _, id := range run.SortedKeys(rows) {
		marks = run.AppendUnique(marks, rows[id].Off...)
	}
	return marks
}

// editMarks returns a transition that edits the list of possibly deleted attachment targets ("TYPE
// NAME") in a nested stack's state entry.
func editMarks(logicalID string, added, dropped []string) inventory.Transition {
	return inventory.Amended{LogicalID: logicalID, Edit: func(row *state.Resource) {
		marks := slices.DeleteFunc(slices.Concat(row.Off, added), func(mark string) bool { return slices.Contains(dropped, mark) })
		row.Off = run.AppendUnique(nil, marks...)
	}}
}

// FamilyDamaged reports whether a delete in the top-level stack or a nested stack may have removed
// resources that another of those stacks had attached.
func (r *Repairer) FamilyDamaged() bool { return familyMarks(r.prover) != nil }

// marksOn returns the resources that row is attached to and that may have been deleted, such as a
// policy's roles. Each is in the form "TYPE NAME", as markFamily recorded it. row may be nil.
func (r *Repairer) marksOn(row *state.Resource) []string {
	if row == nil || restype.OwnerProperties(r.router, row.ResourceType) == nil {
		return nil
	}
	return slices.DeleteFunc(familyMarks(r.prover), func(mark string) bool { return !staterow.IsAttached(r.router, row, markedHost(mark)) })
}

// markFamily records in the top-level stack's state that host, such as a role, is about to be
// deleted, if another stack under the same top-level stack has attached resources to it. Call done
// after the delete; it removes the record again if the delete detached nothing.
func (r *Repairer) markFamily(ctx context.Context, host *state.Resource) (done func(detached bool), err error) {
	top, own, rows := r.stack.Top(), r.stack.Target.Name, r.prover.NestedRows()
	// A destroy (Emptying) need not record the delete, because it leaves no resources to reattach.
	if len(rows) == 0 || !r.prover.CanHost(host) || top.Inventory.Emptying() || top.Succeeded() || !top.State.IsOpen() {
		return func(bool) {}, nil
	}
	relatives, err := r.prover.Family(ctx)
	if err != nil {
		return nil, err
	}
	var atRisk []attachmentTarget
	// added holds the new "TYPE NAME" marks, keyed by the logical ID of the nested stack whose
	// state entry stores them.
	added := map[string][]string{}
	for _, relative := range relatives {
		nested := relative.Name
		if relative.Path == nil {
			nested = own
		}
		carrier := stackname.Top(stackname.Relative(nested, top.Target.Name))
		if relative.Name == own || rows[carrier] == nil {
			continue
		}
		for id, row := range relative.Record.Resources {
			for _, name := range staterow.OwnerNames(r.router, row, host) {
				mark := host.ResourceType + " " + name
				atRisk = append(atRisk, attachmentTarget{relative.Name, id, mark})
				if !slices.Contains(rows[carrier].Off, mark) {
					added[carrier] = run.AppendUnique(added[carrier], mark)
				}
			}
		}
	}
	done = func(detached bool) {
		if detached {
			for _, l := range atRisk {
				r.reattached.Delete(l)
			}
			return
		}
		for carrier, marks := range added {
			top.Commit(editMarks(carrier, nil, marks))
		}
	}
	if len(added) == 0 {
		return done, nil
	}
	for carrier, marks := range added {
		top.Commit(editMarks(carrier, marks, nil))
	}
	if err := top.State.FlushContext(ctx); err != nil {
		done(false)
		return nil, fmt.Errorf("not deleted: could not save the list of its attached resources: %w", err)
	}
	return done, nil
}

// A family is a snapshot of the state of a top-level stack and all its nested stacks.
type family struct {
	stacks  []ownership.Relative
	pending []string // the stacks with pending operations
}

func readFamily(ctx context.Context, p *ownership.Prover) (f family, err error) {
	if f.stacks, err = p.Family(ctx); err == nil {
		f.pending, err = p.Stack.Top().Objects.OpenBelow(ctx)
	}
	return f, err
}

// host returns the state entry and the stack of the resource that mark ("TYPE NAME") identifies, or
// nil. owned is false if the resource with that name may now belong to someone else.
func (f family) host(mark string) (row *state.Resource, stack string, owned bool) {
	marked := markedHost(mark)
	for _, s := range f.stacks {
		for id, row := range s.Record.Resources {
			switch {
			case row.ResourceType != marked.ResourceType || !refmatch.IsNameOf(marked.PhysicalID, row):
			case s.Live == nil:
				// This run has not processed the resource's stack. If that stack has pending
				// operations, it is uncertain whether it still owns the resource.
				return row, s.Name, !slices.Contains(f.pending, s.Name)
			default:
				return row, s.Name, s.Live.Stack.Inventory.Disputed(id, row) == nil
			}
		}
	}
	return nil, "", false
}

// lostFamilyHosts returns the names of the resources that row is attached to, such as a policy's
// roles, that were deleted or may now belong to someone else. It considers only the resources that
// markFamily recorded before a delete.
func (r *Repairer) lostFamilyHosts(ctx context.Context, row *state.Resource) (names []string, err error) {
	marks := r.marksOn(row)
	if len(marks) == 0 {
		return nil, nil
	}
	f, err := readFamily(ctx, r.prover)
	for _, mark := range marks {
		if _, _, owned := f.host(mark); !owned {
			names = append(names, markedHost(mark).PhysicalID)
		}
	}
	return names, err
}

// hostsToReattach returns the resources in other stacks to which an attachment still has to be
// reattached, keyed by "TYPE NAME".
func (r *Repairer) hostsToReattach(f family, stack, logicalID string, row *state.Resource) map[string]*state.Resource {
	hosts := map[string]*state.Resource{}
	for _, mark := range r.marksOn(row) {
		// Do not reattach to a resource, such as a role, whose unfinished delete may have removed
		// its attachments (Stripped). Either it is still being deleted, or its own stack has
		// already reported that restoring them failed.
		if host, in, owned := f.host(mark); owned && in != stack && !host.Stripped && !r.reattached.Has(attachmentTarget{stack, logicalID, mark}) {
			hosts[mark] = host
		}
	}
	return hosts
}

func (r *Repairer) attachToFamily(ctx context.Context, f family, logicalID string) error {
	hosts := r.hostsToReattach(f, r.stack.Target.Name, logicalID, r.inventory.Row(logicalID))
	for _, mark := range run.SortedKeys(hosts) {
		if err := r.attach(ctx, logicalID, r.inventory.Row(logicalID), hosts[mark], RemovedBy+markedHost(mark).PhysicalID); err != nil {
			return err
		}
		r.reattached.Add(attachmentTarget{r.stack.Target.Name, logicalID, mark})
	}
	return nil
}

// ReattachEarly restores an attachment that a delete in another stack removed, just before the
// attachment's own change is applied, because a missing resource cannot be updated or used. Errors
// are ignored, because that change may fix their cause. [Repairer.RepairFamily] tries again later
// and reports them.
func (r *Repairer) ReattachEarly(ctx context.Context, logicalID string) {
	if len(r.marksOn(r.inventory.Row(logicalID))) == 0 {
		return
	}
	if f, err := readFamily(ctx, r.prover); err == nil {
		_ = r.attachToFamily(ctx, f, logicalID)
	}
}

// RepairFamily restores attachments across a top-level stack and its nested stacks, such as a
// policy in one stack whose role was recreated in another, and the resolvers that a schema has deleted.
// It does nothing when called for a nested stack.
func (r *Repairer) RepairFamily(ctx context.Context, onFailure OnFailure) {
	if r.stack.Parent != nil {
		return
	}
	r.restoreResolvers(ctx, onFailure)
	if !r.FamilyDamaged() {
		return
	}
	f, err := readFamily(ctx, r.prover)
	if err != nil {
		for id, row := range r.prover.NestedRows() {
			if row.Off != nil {
				onFailure(id, row, fmt.Errorf("resources attached to %s were not reapplied: %w", strings.Join(row.Off, ", "), err))
			}
		}
		return
	}
	for _, s := range f.stacks {
		ids := slices.DeleteFunc(slices.Clone(s.Record.LogicalIDs()), func(id string) bool {
			return (!r.rollingBack() && s.Removes(id)) || len(r.hostsToReattach(f, s.Name, id, s.Record.Row(id))) == 0
		})
		if len(ids) == 0 {
			continue
		}
		r.report.Edit(markChanged)
		failures := map[string]error{}
		err := r.withLocked(ctx, s, func(locked *Repairer) {
			for _, id := range ids {
				failures[id] = locked.attachToFamily(ctx, f, id)
			}
		})
		if err != nil {
			err = fmt.Errorf("it was removed with its parent resource and may not have been restored: %w", err)
		}
		for _, id := range ids {
			if err := cmp.Or(failures[id], err); err != nil {
				onFailure(strings.Join(append(slices.Clone(s.Path), id), "/"), s.Record.Row(id), err)
			}
		}
	}
}

// withLocked locks a nested stack, calls repair with a Repairer for it, and saves its state. For
// the top-level stack, which is already locked, it only calls repair.
func (r *Repairer) withLocked(ctx context.Context, relative ownership.Relative, repair func(*Repairer)) error {
	if relative.Path == nil {
		repair(r)
		return nil
	}
	// If this run has deployed the nested stack, reuse its state writer. The nested stack's cleanup
	// runs later, and fails if any other writer has changed the state file.
	p := relative.Live
	if p == nil || r.rollingBack() {
		p = r.prover.OpenRelative(relative)
		p.Stack.SetCause(r.stack.Cause())
	}
	stack := p.Stack
	reads, cancel := stack.Run.Env.Config.Window.Interruptible(ctx)
	defer cancel()
	defer r.report.TakeWarnings(stack.Report)
	defer stack.Release()
	if _, err := stack.Acquire(reads, state.LockOptions{Operation: "deploy", Subject: stack.Report.Subject(), FailFast: true}); err != nil {
		return err
	}
	record, etag, err := stack.Objects.Read(reads)
	if err != nil || record == nil {
		return err
	}
	if p == relative.Live {
		err = stack.Objects.Confirm(reads, stack.State.ETag())
	} else {
		err = p.Cloud.UseRecord(reads, record)
	}
	if err != nil {
		return err
	}
	stack.State.Open(ctx, etag, record)
	repair(New(step.New(p, nil), r))
	return stack.State.Flush()
}

// ClearFamilyMarks removes the records that markFamily saved and that are no longer needed. Each
// names a possibly deleted resource, such as a role, to which other stacks had attached resources.
// It runs after all deletes, because the records also stop a delete from detaching anything from a
// resource that may now belong to someone else.
func (r *Repairer) ClearFamilyMarks(ctx context.Context) {
	if r.stack.Parent != nil || !r.FamilyDamaged() {
		return
	}
	f, err := readFamily(ctx, r.prover)
	if err != nil {
		return // the next run tries again
	}
	unrepaired := map[string]bool{}
	for _, s := range f.stacks {
		for id, row := range s.Record.Resources {
			for mark := range r.hostsToReattach(f, s.Name, id, row) {
				unrepaired[mark] = true
			}
		}
	}
	obsolete := slices.DeleteFunc(familyMarks(r.prover), func(mark string) bool {
		host, _, owned := f.host(mark)
		if host == nil {
			// The deleted resource is no longer in any stack's state. Keep the record of its
			// deletion after a rollback or an incomplete deploy, because a later deploy may create
			// the resource again.
			return r.rollingBack() || len(r.report.ResultSoFar().Unaddressed) > 0
		}
		if !owned && r.rollingBack() {
			r.report.Warn("an earlier run may have removed resources that other stacks attached to %s; the next deploy checks and reapplies them", mark)
		}
		// A rollback also keeps the resource marked as possibly deleted if a delete request was
		// sent, because that request may still take effect.
		return !owned || host.Stripped || unrepaired[mark] || (r.rollingBack() && host.DeleteSent != 0)
	})
	for id := range r.prover.NestedRows() {
		r.stack.Commit(editMarks(id, nil, obsolete))
	}
}
