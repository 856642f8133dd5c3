package staterow

import (
	"errors"
	"slices"

	"github.com/org/cdkd-action/engine/internal/model/restype"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/cfn/schema"
	"github.com/org/cdkd-action/internal/provider/cloudcontrol"
	"github.com/org/cdkd-action/internal/provider/customresource"
	"github.com/org/cdkd-action/internal/stackname"
)

// FailedCreateID returns the physical ID with which to delete the resource left by a failed create,
// or "" if none was left. As in CloudFormation, the logical ID is used for a custom resource whose
// handler did not respond.
func FailedCreateID(logicalID string, err error) string {
	failed, answered := errors.AsType[*customresource.FailedError](err)
	switch {
	case answered:
		return failed.PhysicalID
	case errors.As(err, new(*customresource.TimeoutError)), errors.As(err, new(*customresource.FunctionError)):
		return logicalID
	}
	return cloudcontrol.RemnantOf(err)
}

// IsPartialCreate reports whether a failed operation is a create that left a resource to delete.
func IsPartialCreate(op *state.Operation) bool {
	return op.ChangeType == state.OpCreate && op.PhysicalID != "" &&
		(restype.IsCustom(op.ResourceType) || (op.IDFromError && op.ProvisionedBy == state.ByCloudControl))
}

// Undoable returns the completed operations of the given runs, and their failed creates that left a
// resource behind. A rollback considers these even without the revert-failed option.
func Undoable(segments []*state.Segment) (ops []*state.Operation) {
	for _, segment := range segments {
		ops = append(ops, segment.Operations...)
		ops = append(ops, slices.DeleteFunc(slices.Clone(segment.Failed), func(op *state.Operation) bool { return !IsPartialCreate(op) })...)
	}
	return ops
}

// Replaced reports whether the operation replaced the physical resource. As in CloudFormation, a handler's new ID
// counts until the old ID has had its Delete (cdkd issue 9713).
func Replaced(op *state.Operation) bool {
	if ReturnedNewID(op) {
		return op.OldRetained && namesSecondObject(op)
	}
	if op.Previous == nil || isMarkedInPlace(op) {
		return false
	}
	if op.Previous.PhysicalID != op.PhysicalID {
		return true
	}
	property := state.Apart(op.ResourceType, op.Previous.Properties, op.Properties)
	typ, known := schema.Lookup(op.ResourceType)
	return property != "" && known && typ.Replaces(property) == schema.Replaces
}

// AlreadyUndone reports whether an earlier rollback has reverted an update or replacement.
func AlreadyUndone(op *state.Operation, row *state.Resource) bool {
	return row != nil && op.Previous != nil && op.ResourceType != stackname.NestedType &&
		value.Equal(row.Properties, op.Previous.Properties) && !value.Equal(row.Properties, op.Properties)
}

// AwaitsUndo reports whether a rollback has yet to undo a completed operation. row is the resource's
// current state entry, or nil.
func AwaitsUndo(op *state.Operation, row *state.Resource) bool {
	return row != nil && op.ChangeType != state.OpDelete && !AlreadyUndone(op, row)
}

// Previous returns the state entry from before an operation, with the resource's current id and
// ownership tag.
func Previous(op *state.Operation, physicalID, ownerTag string) *state.Resource {
	row := op.Previous.Clone()
	if row.PhysicalID != physicalID {
		// Drop the drift baseline, because it contains the generated names of the old physical
		// resource.
		row.Observed = nil
	}
	row.PhysicalID, row.OwnerTag, row.Overwritten = physicalID, ownerTag, nil
	return row
}

// ActionOf returns the plan action of a pending operation.
func ActionOf(op state.OpenOperation) plan.Action {
	switch op.ChangeType {
	case state.OpCreate:
		return plan.Create
	case state.OpDelete:
		return plan.Delete
	}
	return plan.Update
}

// SubjectOf returns a state entry that identifies the resource of a pending operation.
func SubjectOf(op state.OpenOperation) *state.Resource {
	row := New(op.ResourceType, op.PhysicalID, nil)
	switch {
	case op.ChangeType == state.OpDelete:
		row.Properties = PreviousProperties(&op)
	case op.Replacing:
		row.Properties = op.Properties
	}
	return row
}

// PreviousProperties returns the properties from before a pending operation, or nil.
func PreviousProperties(op *state.OpenOperation) *value.Object {
	if op.Previous == nil {
		return nil
	}
	return op.Previous.Properties
}

// InDoubt returns the properties whose values in AWS are unknown after an unfinished update: those
// that the update changed and that still have their old value in state. A masked property that can
// be updated in place always counts as changed, because its values cannot be compared.
func InDoubt(op *state.OpenOperation, row *state.Resource) (names []string) {
	for name := range Merge(op.Properties, PreviousProperties(op)).All() {
		sent, hasSent := op.Properties.Get(name)
		before, had := PreviousProperties(op).Get(name)
		recorded, has := row.Properties.Get(name)
		changed := hasSent != had || !value.Equal(sent, before) || (MaskedLeaves(sent, nil) != nil && !restype.MayReplace(op.ResourceType, name))
		if changed && has == had && value.Equal(recorded, before) {
			names = append(names, name)
		}
	}
	return names
}

// CertainReplacement reports whether a change replaces its resource no matter how the values that
// are unknown at planning time turn out.
func CertainReplacement(c *plan.Change) bool {
	return c.Action == plan.Replace && (c.Recreate != "" ||
		slices.ContainsFunc(c.Properties, func(p plan.PropertyChange) bool { return p.Replaces && !p.Propagated }))
}
