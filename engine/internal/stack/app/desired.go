package app

import (
	"slices"

	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/cfn/template"
	"github.com/org/cdkd-action/internal/graph"
	"github.com/org/cdkd-action/internal/provider"
)

// Desired is the outcome of planning one stack: the changes and what is needed to
// apply them.
type Desired struct {
	Plan         *plan.Plan
	Scope        *template.Scope              // nil for commands without a template
	Decisions    map[string]provider.Decision // the provider of each resource, by logical ID
	Waits        graph.Edges                  // the order of creates and updates
	Dependencies graph.Edges                  // the dependencies to store in state
	// Uncertain lists, by logical ID, the properties whose value in AWS is unknown, for example
	// after an interrupted update.
	Uncertain map[string][]string
	// DeleteFirst has the logical IDs of the replacements that delete the old resource before they
	// create the new one.
	DeleteFirst map[string]bool
	// Revisit lists nested stacks that the deploy must enter although they are unchanged, because
	// an earlier run sent a create in them and never saved the result, or drift still reports a
	// resource that has left them.
	Revisit []string
}

// Removal returns a [Desired] whose plan deletes or retains every resource in record.
func Removal(t *Target, record *state.Record) *Desired {
	p := &plan.Plan{Stack: t.Name, Region: t.Region}
	for _, id := range record.LogicalIDs() {
		row := record.Row(id)
		policy := plan.DeletionPolicy(row.ResourceType, row.Properties, row.DeletionPolicy)
		c := &plan.Change{LogicalID: id, Type: row.ResourceType, Action: plan.Delete, PhysicalID: row.PhysicalID, DeletionPolicy: policy}
		if plan.Keeps(policy) {
			c.Action = plan.Retain
		}
		t.NameChange(c, row)
		p.Changes = append(p.Changes, c)
	}
	return &Desired{Plan: p}
}

// Resource returns the template's declaration of a resource, or nil. d may be nil.
func (d *Desired) Resource(logicalID string) *template.Resource {
	if d == nil || d.Scope == nil {
		return nil
	}
	return d.Scope.Resource(logicalID)
}

// Policies returns the policies that the template declares for a resource.
func (d *Desired) Policies(logicalID string) (deletion, updateReplace string) {
	if r := d.Resource(logicalID); r != nil {
		return r.DeletionPolicy, r.UpdateReplacePolicy
	}
	return "", ""
}

// ChangesResources reports whether the plan changes anything besides outputs.
func (d *Desired) ChangesResources() bool {
	return slices.ContainsFunc(d.Plan.Changes, func(c *plan.Change) bool { return c.Action != plan.NoChange })
}

// Order computes the Waits and Dependencies fields of a [Desired] from a template. Waits normally
// omits a DependsOn on a VPC route if the resource, such as an IAM role, can be created without the
// route. Set declared to keep every DependsOn.
func Order(s *template.Scope, declared bool) (waits, dependencies graph.Edges, err error) {
	return graph.Creation(orderedResources(s), declared)
}

// AwaitRolePolicies adds to Waits, so that each resource that Cloud Control provisions follows the policies of
// the roles that it names. A handler may accept a create and fail it minutes later for a missing permission,
// and the CDK often omits that dependency. State does not record these waits.
func (d *Desired) AwaitRolePolicies() {
	d.Waits.AddRolePolicies(orderedResources(d.Scope), func(logicalID string) bool {
		return d.Decisions[logicalID].Route.ProvisionedBy == state.ByCloudControl
	})
}

func orderedResources(s *template.Scope) (resources []graph.Resource) {
	for _, r := range s.Resources() {
		g := graph.Resource{LogicalID: r.LogicalID, Type: r.Type, Properties: r.Properties}
		for _, ref := range s.References(r.LogicalID) {
			if ref.DependsOn {
				g.DependsOn = run.AppendUnique(g.DependsOn, ref.LogicalID)
			} else {
				g.References = run.AppendUnique(g.References, ref.LogicalID)
			}
		}
		resources = append(resources, g)
	}
	return resources
}
