package step

import (
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/cfn/template"
	"github.com/org/cdkd-action/internal/provider"
)

// A Definition is a resource as the template declares it, with its values resolved.
type Definition struct {
	Change       *plan.Change
	Resolved     template.Resolved
	Decision     provider.Decision
	Dependencies []string
	Existing     *state.Existing        // the existing resource that the change adopts or overwrites, or nil
	Foreign      *provider.ForeignError // an existing resource that the create must not adopt, or nil
	Preexisting  bool                   // see [state.Resource.Preexisting]

	DeletionPolicy, UpdateReplacePolicy string
}

// Define returns the [Definition] of the resource that c changes, from its resolved properties and
// the stack's plan.
func (x *Executor) Define(c *plan.Change, resolved template.Resolved) Definition {
	desired := x.prover.Desired()
	d := Definition{Change: c, Resolved: resolved, Decision: desired.Decisions[c.LogicalID], Dependencies: desired.Dependencies[c.LogicalID]}
	d.DeletionPolicy, d.UpdateReplacePolicy = desired.Policies(c.LogicalID)
	return d
}

// ProvisionedBy returns the kind of provider that provisions the resource, such as state.BySDK.
func (d Definition) ProvisionedBy() string { return d.Decision.Route.ProvisionedBy }

func (d Definition) stored() *value.Object    { return d.Resolved.Stored.(*value.Object) }
func (d Definition) plaintext() *value.Object { return d.Resolved.Clear.(*value.Object) }

func (d Definition) journalEntry(changeType, physicalID string, previous *state.Resource) *state.Operation {
	return &state.Operation{
		LogicalID: d.Change.LogicalID, ResourceType: d.Change.Type, ChangeType: changeType, PhysicalID: physicalID,
		Previous: previous, Properties: d.stored(), ProvisionedBy: d.ProvisionedBy(), Existing: d.Existing,
	}
}

func (d Definition) pendingEntry(changeType string, previous *state.Resource) state.OpenOperation {
	return state.OpenOperation{
		ChangeType: changeType, Previous: previous, Properties: d.stored(), ProvisionedBy: d.ProvisionedBy(),
		Dependencies: d.Dependencies, DeletionPolicy: d.DeletionPolicy, UpdateReplacePolicy: d.UpdateReplacePolicy,
	}
}

func (d Definition) applyTo(row *state.Resource) {
	row.ResourceType, row.Properties, row.Dependencies = d.Change.Type, d.stored(), d.Dependencies
	row.ProvisionedBy, row.DeletionPolicy, row.UpdateReplacePolicy = d.ProvisionedBy(), d.DeletionPolicy, d.UpdateReplacePolicy
	row.Preexisting = row.Preexisting || d.Preexisting
}
