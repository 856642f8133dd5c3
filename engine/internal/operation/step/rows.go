package step

import (
	"cmp"
	"slices"
	"time"

	"github.com/org/cdkd-action/engine/internal/model/restype"
	"github.com/org/cdkd-action/engine/internal/model/staterow"
	"github.com/org/cdkd-action/engine/internal/stack/inventory"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/secret"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/cfn/template"
	"github.com/org/cdkd-action/internal/provider"
)

// IncompleteRow returns the state entry of a resource that exists but whose create has not
// finished.
func (x *Executor) IncompleteRow(d Definition, created provider.Created) *state.Resource {
	row := &state.Resource{PhysicalID: created.PhysicalID, OwnerTag: created.OwnerTag}
	d.applyTo(row)
	row.Attributes = x.cloud.RedactAttributes(row, created.Attributes)
	x.MarkIncomplete(row)
	staterow.MaskAttributes(row, created.NoEcho)
	return row
}

// MarkIncomplete reduces a state entry to its immutable properties. If the create never finishes,
// the next deploy finds the others missing and applies them.
func (x *Executor) MarkIncomplete(row *state.Resource) {
	all := row.Properties
	row.Properties = restype.FixedProperties(x.router, row.ResourceType, all)
	if !tracksItself(row.ResourceType) && all.Len() > row.Properties.Len() {
		row.Begun = all
	}
	row.Unready = restype.Stabilizes(x.router, row.ResourceType, row.ProvisionedBy)
}

// finalRow returns the state entry after a create, or after an update of previous. If the entry
// masks secrets, their values are kept in memory for the resources that refer to them in this run.
func (x *Executor) finalRow(d Definition, previous *state.Resource, created provider.Created) *state.Resource {
	id := d.Change.LogicalID
	row := &state.Resource{OwnerTag: created.OwnerTag}
	if previous != nil {
		row = previous.Next()
	}
	d.applyTo(row)
	row.PhysicalID, row.Sources = created.PhysicalID, d.Resolved.Sources
	masked := d.Resolved.Masked
	if created.Effective != nil {
		row.Properties, masked = x.cloud.RedactLive(created.Effective, row.Properties)
	}
	for _, path := range masked {
		row.NoEchoLeaves = append(row.NoEchoLeaves, RecordedPath(path))
	}
	row.Unsearched = x.stack.Target.Parent != nil && staterow.HasSecret(row.Properties)
	attributes := x.cloud.RedactAttributes(row, withReferences(created.Attributes, d.Resolved))
	row.Attributes = x.maskEchoes(row, attributes, d.Resolved)
	keepStoredWords(row, previous)
	row.Tentative = staterow.IsTentative(row, previous)
	staterow.MaskAttributes(row, created.NoEcho)

	x.mu.Lock()
	outputs, dependencies := x.secretOutputs[id], x.dependencies[id]
	x.mu.Unlock()
	row.Dependencies = run.AppendUnique(slices.Clone(row.Dependencies), dependencies...)
	if len(row.NoEchoLeaves)+len(row.NoEchoAttributes) > 0 {
		plaintext := staterow.New(row.ResourceType, row.PhysicalID, cmp.Or(created.Effective, d.plaintext()))
		plaintext.Attributes = created.Attributes.Clone()
		for name, v := range outputs.All() {
			plaintext.Attributes.Set(name, v)
		}
		x.inventory.Apply(inventory.Revealed{LogicalID: id, Row: plaintext})
	}
	return row
}

// restoredAttributes returns the attributes to store after req has sent the properties of row again.
func (x *Executor) restoredAttributes(row *state.Resource, req *provider.Request, attributes *value.Object) *value.Object {
	sent := template.Resolved{Clear: req.Properties, Stored: row.Properties}
	return x.cloud.RedactAttributes(row, withReferences(attributes, sent))
}

// SetSecretOutputs supplies the plaintext of a nested stack's masked outputs to the step that is
// deploying that nested stack. The values are never saved.
func (x *Executor) SetSecretOutputs(logicalID string, attributes *value.Object) {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.secretOutputs[logicalID] = attributes
}

// KeepDependencies keeps a nested stack's former dependencies in the state entry that its running
// step will write. Resources that await deletion in the nested stack may still use those
// dependencies.
func (x *Executor) KeepDependencies(logicalID string, dependencies []string) {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.dependencies[logicalID] = dependencies
}

// RecordedPath converts the property path of a secret to the form that state stores, in which list
// indexes are JSON numbers.
func RecordedPath(path secret.Path) []any {
	out := make([]any, len(path))
	for i, element := range path {
		if n, ok := element.(int); ok {
			element = value.Int(n)
		}
		out[i] = element
	}
	return out
}

// maskEchoes masks attributes that repeat a NoEcho value sent to the same resource, however short
// the value is. Short values are not masked in other resources, where a match is probably a
// coincidence.
func (x *Executor) maskEchoes(row *state.Resource, attributes *value.Object, resolved template.Resolved) *value.Object {
	sent := secret.NewSet(nil)
	for _, path := range resolved.Masked {
		if text, ok := staterow.At(resolved.Clear, path).(string); ok {
			sent.Add(text, secret.Masked)
		}
	}
	return x.cloud.RedactAttributesWith(sent, row, attributes)
}

// MarkDetached returns the transitions that mark everything attached to host, such as a role's
// policies, as detached from it. Package repair reattaches marked resources.
func (x *Executor) MarkDetached(host *state.Resource) (marks []inventory.Transition) {
	if !x.prover.CanHost(host) {
		return nil
	}
	for id, row := range x.inventory.All() {
		if staterow.IsAttached(x.router, row, host) {
			marks = append(marks, inventory.Amended{LogicalID: id, Edit: func(row *state.Resource) {
				row.Off = run.AppendUnique(slices.Clone(row.Off), staterow.OwnerNames(x.router, row, host)...)
			}})
		}
	}
	return marks
}

// RecordDetached records in state that everything attached to a deleted resource, such as a role's
// policies, is now detached.
func (x *Executor) RecordDetached(host *state.Resource) {
	if marks := x.MarkDetached(host); marks != nil {
		x.stack.Commit(marks...)
	}
}

// MarkDeleteFailed returns the state changes that record that a resource's delete was sent but did
// not succeed. lastSeen is when the resource was last known to belong to the stack.
func (x *Executor) MarkDeleteFailed(logicalID string, row *state.Resource, lastSeen time.Time, hadEffect bool) (marks []inventory.Transition) {
	if !x.inventory.Row(logicalID).Is(row) || tracksItself(row.ResourceType) {
		return nil
	}
	stripped := hadEffect && staterow.DetachedOnDelete(x.router, row) != nil
	if stripped && row.ResourceType != restype.LambdaFunction { // a function loses only its network
		marks = x.MarkDetached(row)
	}
	return append(marks, inventory.Amended{LogicalID: logicalID, Edit: func(row *state.Resource) {
		row.DeleteSent, row.Stripped = lastSeen.UnixMilli(), row.Stripped || stripped
	}})
}
