package staterow

import "github.com/org/cdkd-action/engine/state"

// IsFresh reports whether a completed operation produced a resource that did not exist before.
func IsFresh(op *state.Operation) bool {
	// A handler's new ID may name something that has long existed, such as a bucket with objects.
	replaced := Replaced(op) && !ReturnedNewID(op)
	return (op.ChangeType == state.OpCreate || replaced) && Existing(op) == nil
}
