package settle

import (
	"context"
	"fmt"
	"slices"

	"github.com/org/cdkd-action/engine/internal/model/restype"
	"github.com/org/cdkd-action/engine/internal/stack/inventory"
	"github.com/org/cdkd-action/engine/internal/stack/ownership"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/state"
)

// RecoverForDeploy finds the resources that killed runs created and that this deploy does not want.
// It adds those proven to be the stack's to state, so that the cleanup phase deletes them like any
// resource removed from the template, and returns their keys. deposed lists the replaced resources
// that the same cleanup deletes. An error means that the run was stopped.
func (u *Unconfirmed) RecoverForDeploy(ctx context.Context, deposed []inventory.Instance) (recovered []string, stopped error) {
	policy := recoveryPolicy{
		toDelete: u.prover.RowsToDelete,
		deposed:  deposed,
		reclaim: func(key string, entry state.Entry) bool {
			return u.repairer.ReclaimSlot(ctx, key, entry, u.prover.RowsToDelete())
		},
		unknown: func(c unknownCreate) { u.stack.Report.Warn("%s: %s", c.problem, c.remedy) },
	}
	if awaited := u.recoverAll(ctx, u.Keys(), policy); awaited != nil {
		stopped = u.stack.StopCause()
	}
	return u.stack.Inventory.Recovered(), stopped
}

// RecoverForDestroy finds the resources that killed runs created and adds them to state, so that
// the destroy deletes them. The create-token ledger is deleted with the stack, so no later run can
// look again. RecoverForDestroy therefore waits for resources that may still appear, and reports an
// unknown outcome as a problem that keeps the state from being deleted.
func (u *Unconfirmed) RecoverForDestroy(ctx context.Context) (recovered []string, stopped error) {
	ledger, report := u.stack.Ledger, u.stack.Report
	if !ledger.Tracking() {
		return nil, nil
	}
	if err := ledger.Err(ctx); err != nil {
		report.Unaddressed("", "", "", "could not check for untracked resources from earlier runs: "+err.Error(), run.Remedy(err))
	}
	policy := recoveryPolicy{
		toDelete: u.prover.RowsToDestroy,
		reclaim:  func(string, state.Entry) bool { return false },
		unknown: func(c unknownCreate) {
			switch {
			// Report nothing here, because the create is also listed among the stack's pending
			// operations, which are reported separately.
			case u.stack.Pending.UnansweredCreates()[c.key]:
			case restype.IsPart(c.entry.Type()):
				u.prover.NoteAbandoned(ctx, c.key, c.entry, c.verdict, c.err)
				report.Warn("%s: an existing one may be someone else's, so delete it manually only if nobody else needs it", c.problem)
			default:
				report.Unaddressed(c.key, c.entry.Type(), "", c.problem, c.remedy)
			}
		},
	}
	awaited := u.recoverAll(ctx, u.Keys(), policy)
	if awaited != nil && u.stack.StopCause() == nil && u.prover.Finder.AwaitVisible(ctx, awaited...) == nil {
		awaited = u.recoverAll(ctx, awaited, policy)
		if u.stack.StopCause() == nil {
			awaited = nil
		}
	}
	for _, key := range awaited {
		report.Unaddressed(key, ledger.Tracked()[key].Type(), "", "an earlier run started creating it, and it may still appear", "rerun the command")
	}
	if awaited != nil {
		stopped = u.stack.StopCause()
	}
	return u.stack.Inventory.Recovered(), stopped
}

// A recoveryPolicy holds the differences between a deploy and a destroy in handling resources that
// a killed run may have created.
type recoveryPolicy struct {
	// toDelete returns the state entries of the resources that this run deletes, including those that
	// have just been found.
	toDelete func() map[string]*state.Resource
	// deposed lists the replaced resources that this run deletes.
	deposed []inventory.Instance

	// reclaim handles a create that may have overwritten a resource which the stack keeps, such as
	// a bucket policy. It restores that resource, and returns false if the stack has no such
	// resource.
	reclaim func(key string, entry state.Entry) bool
	// unknown tells the user about a create whose outcome cannot be determined.
	unknown func(unknownCreate)
}

// An unknownCreate is an entry of the create-token ledger whose outcome cannot be determined.
type unknownCreate struct {
	key   string
	entry state.Entry

	verdict ownership.Verdict
	err     error // of the search

	problem, remedy string
}

// recoverAll searches for the resources of the given create-token ledger entries and adds the
// stack's own to state. It returns the keys whose resources were not found but may still appear.
func (u *Unconfirmed) recoverAll(ctx context.Context, keys []string, policy recoveryPolicy) (awaited []string) {
	entries := u.stack.Ledger.Tracked()
	// Handle parent resources first, because a child's ownership may depend on its parent being in
	// state.
	for _, parts := range []bool{false, true} {
		for _, key := range keys {
			entry := entries[key]
			if isPart := restype.IsPart(entry.Type()) || entry.Parent != ""; isPart == parts && u.recoverOne(ctx, key, entry, policy) {
				awaited = append(awaited, key)
			}
		}
	}
	u.saveRecovered(ctx, policy.deposed)
	return awaited
}

func (u *Unconfirmed) recoverOne(ctx context.Context, key string, entry state.Entry, policy recoveryPolicy) (mayAppear bool) {
	v, err := u.find(ctx, key, entry)
	if err != nil && u.stack.StopCause() != nil {
		return true
	}
	if v.Candidate != "" && inventory.LikelyDependencies(v.Row, append(instancesOf(policy.toDelete()), policy.deposed...)) != nil {
		// The resource that was found is not proven to belong to the stack, but deleting it is safe
		// because its parent resource is being deleted anyway.
		v.Status, err = ownership.Ours, nil
	}
	tracked := v.Status == ownership.Ours && u.stack.Inventory.AccountsFor(v.Row)
	mayHaveOverwritten := v.Status == ownership.Unknown || v.Status == ownership.Foreign || (tracked && v.Proof == ownership.ByName)
	switch {
	case err == nil && mayHaveOverwritten && policy.reclaim(key, entry):
	case v.Status == ownership.Unknown && u.parentGone(ctx, entry, nil):
		u.stack.Inventory.Apply(inventory.CreateEnded{LogicalID: key, Fate: state.FateOver})
	// If the resource exists, it is about to be deleted with its parent. Its create-token ledger
	// entry stays in case that delete fails.
	case v.Status == ownership.Unknown && u.parentGone(ctx, entry, append(instancesOf(policy.toDelete()), policy.deposed...)):
	case v.Status == ownership.Unknown:
		problem := fmt.Sprintf("an earlier run started creating %s (%s) but saved no ID; cannot determine whether it exists", state.Subject(key), v.Description)
		if err != nil {
			problem = fmt.Sprintf("%s: %v", problem, err)
		}
		remedy := "delete the resource manually if that run created it, then discard the pending operation: " + run.DiscardCommand(u.stack.Target.Name, key)
		policy.unknown(unknownCreate{key: key, entry: entry, verdict: v, err: err, problem: problem, remedy: remedy})
	case v.Status == ownership.Ours && !tracked && u.prover.Claims.ManagedElsewhere(ctx, key, v.Row): // another stack manages the resource, for example after an import
		u.stack.Inventory.Apply(inventory.CreateEnded{LogicalID: key, Fate: state.FateOver})
	case v.Status == ownership.Ours && !tracked:
		u.reportRecovered(key, v.Row)
		u.stack.Inventory.Apply(inventory.Recovered{LogicalID: key, Row: v.Row})
	case tracked, u.stack.Ledger.UntilVisible(ctx, entry) <= 0:
		u.stack.Inventory.Apply(inventory.CreateEnded{LogicalID: key, Fate: state.FateOver})
	default:
		// If the create is also a pending operation, there is no need to wait for its resource to
		// appear. A pending operation keeps the create-token ledger from being deleted, so a later
		// run can look again.
		return v.Status == ownership.Absent && !restype.IsPart(entry.Type()) && !u.stack.Pending.UnansweredCreates()[key]
	}
	return false
}

// parentGone reports whether the parent of the resource that entry was to create no longer exists
// or is in toDelete, the resources about to be deleted. Anything that the create produced is then
// deleted along with the parent. If the parent's logical ID has several physical resources, as
// during a replacement, all of them must be gone or in toDelete.
func (u *Unconfirmed) parentGone(ctx context.Context, entry state.Entry, toDelete []inventory.Instance, visited ...string) bool {
	// The chain of parents can form a cycle if logical IDs were reused.
	if entry.Parent == "" || slices.Contains(visited, entry.Parent) {
		return false
	}
	v := u.stack.Inventory
	if slices.ContainsFunc(v.Header().Orphans, func(o state.Orphan) bool { return o.LogicalID == entry.Parent }) {
		return false
	}
	for _, in := range append(instancesOf(v.Rows()), v.Deposed()...) {
		if state.Subject(in.LogicalID) == entry.Parent && !slices.ContainsFunc(toDelete, in.Same) {
			return false
		}
	}
	for key, parent := range u.stack.Ledger.Tracked() {
		if fate, _ := v.Fate(key); state.Subject(key) != entry.Parent || fate == state.FateOver {
			continue
		}
		if found, _ := u.find(ctx, key, parent); found.Status != ownership.Absent && !u.parentGone(ctx, parent, toDelete, append(visited, entry.Parent)...) {
			return false
		}
	}
	return true
}
