package engine

import (
	"context"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/drift"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
)

// Policies and groups that another resource gives to a role, a user or a group show in
// what is read of that, and are not its drift.

// withoutAttached leaves out what resources of the stack give to a principal.
func (d *deployment) withoutAttached(row *state.Resource, found *value.Object) *value.Object {
	d.world.mu.Lock()
	defer d.world.mu.Unlock()
	return withoutGiven(d.world.record, row, found)
}

// readOwn is readNow without what any stack gives to a principal, in whatever region.
func (d *deployment) readOwn(ctx context.Context, logicalID string, row *state.Resource) (*value.Object, error) {
	found, err := d.readNow(ctx, logicalID, row)
	if err != nil {
		return nil, err
	}
	found = d.withoutAttached(row, found)
	if !slices.ContainsFunc([]string{"ManagedPolicyArns", "Groups"}, func(name string) bool {
		return len(found.List(name)) > 0 && !value.Equal(found.Value(name), drift.Baseline(row).Value(name))
	}) {
		return found, nil
	}
	all, err := d.recordedElsewhere(ctx)
	return withoutGivenByAny(all, row, found), err
}

func withoutGivenByAny(all []state.Surveyed, row *state.Resource, found *value.Object) *value.Object {
	for _, s := range all {
		if s.Record != nil {
			found = withoutGiven(s.Record, row, found)
		}
	}
	return found
}

// withoutGiven leaves out what the rows of a record give to a principal, unless its
// baseline has that.
func withoutGiven(by *state.Record, row *state.Resource, found *value.Object) *value.Object {
	if !found.Has("ManagedPolicyArns") && !found.Has("Groups") {
		return found
	}
	out, principals := found.Clone(), strings.TrimPrefix(row.ResourceType, "AWS::IAM::")+"s"
	drop := func(property string, given any) {
		if read := out.List(property); len(read) > 0 && !slices.Contains(drift.Baseline(row).List(property), given) {
			out.Set(property, slices.DeleteFunc(slices.Clone(read), func(v any) bool { return v == given }))
		}
	}
	for _, other := range by.Resources {
		switch {
		case !slices.Contains(other.Properties.List(principals), any(row.PhysicalID)):
		case other.ResourceType == "AWS::IAM::ManagedPolicy":
			drop("ManagedPolicyArns", other.PhysicalID)
		case other.ResourceType == "AWS::IAM::UserToGroupAddition":
			drop("Groups", other.Properties.String("GroupName"))
		}
	}
	return out
}
