package settle

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/internal/model/restype"
	"github.com/org/cdkd-action/engine/internal/model/staterow"
	"github.com/org/cdkd-action/engine/internal/operation/step"
	"github.com/org/cdkd-action/engine/internal/stack/inventory"
	"github.com/org/cdkd-action/engine/internal/stack/ownership"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/engine/state"
)

// SetAsideForRollback handles a deploy's creates whose results are not in state, if the rollback
// may change the resource under the same logical ID. It moves each create to a separate key in the
// create-token ledger. If the entry stayed under the logical ID, the resource that the rollback
// restores would be mistaken for the result of that create.
func (u *Unconfirmed) SetAsideForRollback(ctx context.Context, journal *state.Journal) error {
	if ledgerKnownEmpty(u.stack.Presence()) {
		return nil
	}
	var keys []string
	pending := u.stack.Pending.UnansweredCreates()
	for key, entry := range u.stack.Ledger.Open(ctx) {
		if !pending[key] && !entry.Undo && displacedByRollback(journal, key, entry) {
			keys = append(keys, key)
		}
	}
	if keys == nil {
		return nil
	}
	return u.stack.Ledger.SetAside(ctx, keys...)
}

func displacedByRollback(journal *state.Journal, key string, entry state.Entry) bool {
	for _, segment := range journal.Segments {
		for _, op := range segment.Operations {
			// Rolling back a create removes the create-token ledger entry under its logical ID. If
			// that entry is for a later create, it must be moved to another key first, or it would
			// be lost.
			if op.LogicalID == key && (op.ChangeType != state.OpCreate || entry.Replaces(op.PhysicalID) || entry.FirstSentAt > segment.Timestamp) {
				return true
			}
		}
	}
	return false
}

// ReportUnjournaled tells the user about resources that a killed deploy created but did not add to
// the rollback journal. journaled is the timestamp of the journal's last run. A rollback does not
// delete these resources, because the killed deploy may have updated other resources to use them
// without leaving a record.
func (u *Unconfirmed) ReportUnjournaled(ctx context.Context, journaled int64) {
	if ledgerKnownEmpty(u.stack.Presence()) || u.stack.StopCause() != nil {
		return
	}
	const remedy = "deploy the intended version of the app: resources in it are recovered, and the rest are deleted"
	report := func(logicalID string, row *state.Resource) {
		u.stack.Report.Unaddressed(logicalID, row.ResourceType, row.PhysicalID, "not rolled back: it was created by a run that left no rollback journal", remedy)
	}
	ledger, record := u.stack.Ledger, u.stack.AsRead()
	entries, pending := ledger.Open(ctx), u.stack.Pending.UnansweredCreates()
	for _, id := range record.LogicalIDs() {
		entry, _ := ledger.Sent(ctx, id)
		if _, unconfirmed := entries[id]; !unconfirmed && !entry.Undo && entry.FirstSentAt > journaled && u.stack.Inventory.Row(id).Is(record.Row(id)) {
			report(id, record.Row(id))
		}
	}
	var unknown []string
	for _, key := range run.SortedKeys(entries) {
		if current, _ := ledger.Sent(ctx, key); pending[key] || current.Token != entries[key].Token {
			continue
		}
		switch v, _ := u.find(ctx, key, entries[key]); {
		case v.Status == ownership.Ours && !u.stack.Inventory.AccountsFor(v.Row):
			report(state.Subject(key), v.Row)
		case v.Status == ownership.Unknown:
			unknown = run.AppendUnique(unknown, state.Subject(key))
		}
	}
	if unknown != nil {
		u.stack.Report.Warn("an earlier run may have created resources that are not in the rollback journal and cannot be found without the app (%s): %s",
			strings.Join(unknown, ", "), remedy)
	}
}

// CreatedBy returns, by logical ID, the state entries of the resources that the operations created
// and that a rollback will delete.
func (u *Unconfirmed) CreatedBy(completed []*state.Operation) map[string]*state.Resource {
	rows := map[string]*state.Resource{}
	deletes := func(in inventory.Instance) bool { return step.Decide(u.stack, in, inventory.OnRollback).Deletes() }
	for _, op := range completed {
		// A custom resource's update also creates a resource if its handler returns a new ID.
		replaced := staterow.Replaced(op) || (restype.IsCustom(op.ResourceType) && op.Previous != nil && op.Previous.PhysicalID != op.PhysicalID)
		row := u.stack.Inventory.Row(op.LogicalID)
		if row == nil || row.PhysicalID != op.PhysicalID {
			continue
		}
		undoesCreate := op.ChangeType == state.OpCreate && deletes(inventory.CurrentOf(op.LogicalID, row))
		if undoesCreate || (replaced && deletes(inventory.DeposeUndone(op.LogicalID, row))) {
			rows[op.LogicalID] = row
		}
	}
	return rows
}

// Inside finds resources that were created but never saved to state, and that are directly or
// indirectly inside one of the containers, such as a subnet in a VPC. They block the container's
// deletion. Each returned state entry lists the resources that contain it as dependencies.
func (u *Unconfirmed) Inside(ctx context.Context, containers map[string]*state.Resource) map[string]*state.Resource {
	found, _ := u.inside(ctx, u.stack.Ledger.Unconfirmed(ctx), containers)
	return found
}

// inside also returns the keys of the links, such as a subnet's association, whose create may never
// have been sent. Someone else may have made those.
func (u *Unconfirmed) inside(ctx context.Context, entries map[string]state.Entry, containers map[string]*state.Resource) (found map[string]*state.Resource, unverified map[string]bool) {
	rows, actual, unverified := map[string]*state.Resource{}, map[string]*state.Resource{}, map[string]bool{}
	for _, key := range run.SortedKeys(entries) {
		if u.stack.StopCause() != nil {
			return nil, nil
		}
		v, err := u.find(ctx, key, entries[key])
		// Only log the error. The create stays in the create-token ledger for a later run.
		if err != nil && v.Candidate == "" {
			u.stack.Report.Observe(run.Event{Kind: run.Detail, LogicalID: key, Type: v.Row.ResourceType, Text: "look up resources from an earlier run: " + err.Error()})
		}
		if v.Row.PhysicalID == "" || u.stack.Inventory.AccountsFor(v.Row) {
			continue
		}
		rows[key], actual[key] = v.Row, v.Row
		unverified[key] = v.Candidate != "" && !v.Exact && restype.IsPart(v.Row.ResourceType)
		// The template may have changed since the create, so read the properties from AWS.
		if !v.Exact {
			if properties, err := u.prover.Cloud.Read(ctx, key, v.Row); err == nil {
				actual[key] = staterow.New(v.Row.ResourceType, v.Row.PhysicalID, properties)
			}
			v.Row.Dependencies = u.declaredDependencies(key)
		}
	}
	all := append(instancesOf(containers), instancesOf(rows)...)
	for key, row := range rows {
		row.Dependencies = run.AppendUnique(inventory.LikelyDependencies(actual[key], all), row.Dependencies...)
	}
	return dependents(rows, containers), unverified
}

// declaredDependencies returns the template's dependencies for a resource that an earlier run
// created but did not save. Only dependencies that the earlier run was also creating count, because
// the resource cannot be inside something that did not exist until this run.
func (u *Unconfirmed) declaredDependencies(key string) []string {
	v := u.stack.Inventory
	if v.Row(key) != nil || !u.stack.Ledger.Tracking() {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(u.prover.Desired().Dependencies[key]), func(id string) bool { return !v.HasEarlierCreate(id) })
}

// dependents returns the entries of rows that depend on an entry of roots, directly or through
// other entries of rows.
func dependents(rows, roots map[string]*state.Resource) map[string]*state.Resource {
	found := map[string]*state.Resource{}
	for before := -1; before < len(found); {
		before = len(found)
		for key, row := range rows {
			if slices.ContainsFunc(row.Dependencies, func(id string) bool { return roots[id] != nil || found[id] != nil }) {
				found[key] = row
			}
		}
	}
	return found
}

// ClaimForRollback prepares the rollback of a deploy that adopted resources created by a killed
// run, such as a VPC. It finds the unsaved resources that the killed run created inside them, such
// as subnets, and records those as this deploy's creates, so that the rollback deletes them too.
func (u *Unconfirmed) ClaimForRollback(ctx context.Context) {
	v := u.stack.Inventory
	containers := u.CreatedBy(v.Completed())
	maps.DeleteFunc(containers, func(id string, _ *state.Resource) bool { return !v.HasEarlierCreate(id) })
	if len(containers) == 0 {
		return
	}
	entries := u.stack.Ledger.Unconfirmed(ctx)
	for _, op := range v.Failed() {
		delete(entries, op.LogicalID)
	}
	found, unverified := u.inside(ctx, entries, containers)
	maps.DeleteFunc(found, func(key string, row *state.Resource) bool {
		return !step.Decide(u.stack, inventory.CurrentOf(key, row), inventory.OnUnplanned).Deletes()
	})
	desired, deleted := u.prover.Desired(), append(instancesOf(containers), instancesOf(found)...)
	logicalIDs := map[string]string{} // the logical ID to use for each create-token ledger key
	for _, key := range run.SortedKeys(found) {
		switch c, row := desired.Plan.Change(key), found[key]; {
		case unverified[key] && inventory.LikelyDependencies(row, deleted) == nil: // all that it joins stays
		case v.Row(key) == nil && c != nil && c.Action == plan.Create:
			logicalIDs[key] = key
			row.DeletionPolicy, row.UpdateReplacePolicy = desired.Policies(key)
		case v.Row(key) == nil && c == nil:
			logicalIDs[key] = key
		// The resource that was found is a replacement, and state still has the old resource under
		// the logical ID. Record the new one under a key derived from that ID.
		case u.stack.Ledger.SetAside(ctx, key) == nil:
			logicalIDs[key] = state.Aside(key, entries[key])
		}
	}
	for _, key := range run.SortedKeys(logicalIDs) {
		row := found[key]
		for _, id := range slices.Clone(row.Dependencies) {
			row.Dependencies = run.AppendUnique(row.Dependencies, cmp.Or(logicalIDs[id], id))
		}
		u.recordAsCreated(logicalIDs[key], row)
	}
}

func (u *Unconfirmed) recordAsCreated(logicalID string, row *state.Resource) {
	u.reportRecovered(logicalID, row)
	u.repairer.Executor().MarkIncomplete(row)
	u.stack.Commit(
		inventory.Created{LogicalID: logicalID, Row: row},
		inventory.Completed{Op: &state.Operation{
			LogicalID: logicalID, ResourceType: row.ResourceType, ChangeType: state.OpCreate,
			PhysicalID: row.PhysicalID, Properties: row.Properties, ProvisionedBy: row.ProvisionedBy,
		}},
	)
	u.stack.Ledger.End(logicalID, row.ResourceType, row.PhysicalID, nil)
	u.stack.Report.Done(logicalID, func(n *result.Counts) { n.Created++ })
}

// ledgerKnownEmpty reports whether the listing of the state bucket shows that the create-token
// ledger has no entries. It returns false if listing was denied, because the ledger must then be
// read to find out.
func ledgerKnownEmpty(p state.Presence) bool { return p.Listed && !p.OpenCreates }
