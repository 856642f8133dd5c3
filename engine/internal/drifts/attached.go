package drifts

import (
	"context"
	"slices"

	"github.com/org/cdkd-action/engine/drift"
	"github.com/org/cdkd-action/engine/internal/cloud"
	"github.com/org/cdkd-action/engine/internal/staterow"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
)

// Reading an IAM role, user or group also returns the policies and groups that other resources have
// attached to it, such as an AWS::IAM::ManagedPolicy that lists the role. The functions in this
// file remove those attachments, so that they are not reported as drift.

// attachable are the properties of an IAM role, user or group that other resources add to.
var attachable = []string{"ManagedPolicyArns", "Groups"}

// WithoutAttached removes the policies and groups that other resources attach to an IAM principal,
// unless they are in its drift baseline. found holds the principal's properties in AWS and is not
// modified, row is its state entry, and rows are the state entries to search for attachments.
func WithoutAttached(rows map[string]*state.Resource, row *state.Resource, found *value.Object) *value.Object {
	if !slices.ContainsFunc(attachable, found.Has) {
		return found
	}
	out := found.Clone()
	for _, other := range rows {
		property, attached := staterow.AttachedToPrincipal(other, row)
		if read := out.List(property); len(read) > 0 && !slices.Contains(drift.Baseline(row).List(property), any(attached)) {
			out.Set(property, slices.DeleteFunc(slices.Clone(read), func(v any) bool { return v == attached }))
		}
	}
	return out
}

// WithoutAttachedByAny returns found, an IAM principal's properties in AWS, without the managed
// policies and groups that resources in any of the stacks attach to it. See [WithoutAttached].
func WithoutAttachedByAny(stacks []state.Surveyed, row *state.Resource, found *value.Object) *value.Object {
	for _, s := range stacks {
		if s.Record != nil {
			found = WithoutAttached(s.Record.Resources, row, found)
		}
	}
	return found
}

// AgainstTemplate compares found, a resource's properties in AWS, with the declared properties in
// row, its state entry, ignoring the drift baseline. rows are all state entries of its stack.
func AgainstTemplate(rows map[string]*state.Resource, row *state.Resource, found *value.Object) drift.Comparison {
	declared := staterow.New(row.ResourceType, row.PhysicalID, row.Properties)
	return drift.Compare(declared, WithoutAttached(rows, declared, found))
}

// readOwn reads a resource from AWS. For an IAM principal, it omits the policies and groups that
// other resources attach to it. It looks for those resources in the principal's own stack first,
// and reads the state of all stacks and regions only if the attachments still differ from the drift
// baseline.
func readOwn(ctx context.Context, client *cloud.Client, logicalID string, row *state.Resource) (*value.Object, error) {
	found, err := client.Read(ctx, logicalID, row)
	if err != nil {
		return nil, err
	}
	found = WithoutAttached(client.Stack().Inventory.Rows(), row, found)
	if !slices.ContainsFunc(attachable, func(name string) bool {
		return len(found.List(name)) > 0 && !value.Equal(found.Value(name), drift.Baseline(row).Value(name))
	}) {
		return found, nil
	}
	all, err := client.AllRecords(ctx)
	return WithoutAttachedByAny(all, row, found), err
}
