package settle

import (
	"cmp"
	"time"

	"github.com/org/cdkd-action/engine/internal/stack/checkpoint"
	"github.com/org/cdkd-action/engine/internal/stack/inventory"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/provider"
	"github.com/org/cdkd-action/internal/provider/customresource"
)

// An outcome describes how a pending operation ended, and what must be saved as a result.
type outcome struct {
	op       state.OpenOperation
	text     string // for the log
	warn     bool   // log text as a warning
	failed   bool   // the deployment history lists the operation as failed
	noEffect bool
	// mayRemain is set if a delete's resource may exist, although only the ledger leads to it.
	mayRemain bool

	stage      string               // if set, the operation stays pending at this stage
	unresolved *run.UnresolvedError // set if the outcome cannot be determined

	// edit returns the changes to state. It is a function so that it can run after the outcomes of
	// the preceding operations are applied. Those outcomes may add an attachment, such as a policy,
	// that this edit must mark as detached.
	edit      func() []inventory.Transition
	completed *state.Operation    // the entry to add to the rollback journal
	deposed   *inventory.Instance // a resource that now awaits deletion
	deleted   *inventory.Instance // a resource that awaited deletion and is now gone

	response  *customresource.Sent // a custom resource request whose response can be deleted
	plaintext *provider.Created    // the unmasked result, if state masks its attributes
}

// Log messages for pending operations that need no further work.
const (
	alreadyRecorded = "already in state"
	notInState      = "state no longer refers to it"
	nothingCreated  = "no resource was created"
)

// obsolete is the outcome of an operation that changes nothing in state.
func obsolete(op state.OpenOperation, text string) outcome {
	return outcome{text: text, response: handlerRequest(op)}
}

// transitions wraps a fixed list of state changes as a function for outcome.edit.
func transitions(all ...inventory.Transition) func() []inventory.Transition {
	return func() []inventory.Transition { return all }
}

// closed reports whether the operation is no longer pending.
func (o outcome) closed() bool { return o.unresolved == nil && o.stage == "" }

// physicalID returns the ID that the resource has after the operation.
func (o outcome) physicalID() string {
	if o.completed != nil {
		return o.completed.PhysicalID
	}
	return o.op.PhysicalID
}

// inventoryChanges returns the in-memory inventory changes that tell the rest of the run about the
// outcome, such as that a resource is still stabilizing.
func (o outcome) inventoryChanges() (facts []inventory.Transition) {
	op := o.op
	op.PhysicalID = o.physicalID()
	if o.completed != nil {
		facts = append(facts, inventory.Concluded{LogicalID: op.LogicalID, ChangeType: o.completed.ChangeType})
	}
	if o.plaintext != nil {
		facts = append(facts, inventory.Revealed{LogicalID: op.LogicalID, Row: &state.Resource{
			PhysicalID: o.plaintext.PhysicalID, ResourceType: op.ResourceType,
			Properties: cmp.Or(op.Sent, op.Properties), Attributes: o.plaintext.Attributes,
		}})
	}
	switch {
	case o.unresolved != nil:
		facts = append(facts, inventory.Unresolved{Err: o.unresolved})
	case o.stage == state.StageSettling:
		facts = append(facts, inventory.Stabilizing{Op: op})
	case o.stage != "":
		facts = append(facts, inventory.InDoubt{Op: op})
	}
	return facts
}

// resolution returns the change that the outcome makes to the list of pending operations in the
// state bucket.
func (o outcome) resolution() checkpoint.Resolution {
	return checkpoint.Resolution{
		Op: o.op, Unresolved: o.unresolved != nil, Stage: o.stage, Answered: o.text != "",
		PhysicalID: o.physicalID(), Deposed: o.deposed, Deleted: o.deleted,
	}
}

// handlerRequest returns an operation's request to a custom resource handler, or nil.
func handlerRequest(op state.OpenOperation) *customresource.Sent {
	if op.ResponseKey == "" {
		return nil
	}
	return &customresource.Sent{RequestID: op.RequestID, ResponseKey: op.ResponseKey, AnswerBy: time.UnixMilli(op.AnswerBy)}
}

// resultToDelete describes a resource that a pending operation produced, but that must be deleted
// instead of added to state.
func resultToDelete(op state.OpenOperation, physicalID, reason string) *inventory.Instance {
	row := &state.Resource{PhysicalID: physicalID, ResourceType: op.ResourceType, ProvisionedBy: op.ProvisionedBy, Properties: cmp.Or(op.Properties, &value.Object{})}
	in := inventory.Depose(op.LogicalID, row, "")
	in.Reason = reason
	return &in
}

// replacedBy describes the resource old, which op replaced, as awaiting deletion. It returns nil if
// the UpdateReplacePolicy retains the resource.
func replacedBy(op state.OpenOperation, old *state.Resource) *inventory.Instance {
	if op.UpdateReplacePolicy == "Retain" {
		return nil
	}
	return new(inventory.Depose(op.LogicalID, old, op.UpdateReplacePolicy))
}
