package planner

import (
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/cfn/schema"
	"github.com/org/cdkd-action/internal/provider"
)

// route chooses the provider of each resource, and fails if one has none. It removes
// the properties that will not be sent, so that they are not compared either.
func (pl *Planner) route(p *Plan, resources []plan.Resource) error {
	wants := make([]provider.Want, len(resources))
	for i, r := range resources {
		wants[i] = pl.want(&r, r.Properties, p.compared.Row(r.LogicalID))
		wants[i].LogicalID = r.LogicalID
	}
	decisions, err := pl.cloud.Router().Preflight(wants)
	if err != nil {
		return err
	}
	p.Decisions = map[string]provider.Decision{}
	for i, decision := range decisions {
		r := &resources[i]
		p.Decisions[r.LogicalID] = decision
		p.warnings = append(p.warnings, decision.Warnings...)
		p.notices = append(p.notices, decision.Notices...)
		if len(decision.Dropped) > 0 {
			r.Properties = provider.Without(r.Properties, decision.Dropped)
			if r.Written != nil {
				r.Written = provider.Without(r.Written, decision.Dropped)
			}
		}
	}
	p.AwaitRolePolicies()
	return nil
}

// Schema returns a type's schema, including what the run has read from the registry.
func (p *Plan) Schema(typ string) (*schema.Type, bool) { return p.cloud.Router().Schema(typ) }

func (pl *Planner) routeChange(r *plan.Resource, properties *value.Object, row *state.Resource) (plan.Route, error) {
	decision, err := pl.cloud.Router().Route(pl.want(r, properties, row))
	return decision.Route, err
}

func (pl *Planner) want(r *plan.Resource, properties *value.Object, row *state.Resource) provider.Want {
	w := provider.Want{Type: r.Type, Properties: properties, Layer: pl.stack.Target.RecreationLayer(r.LogicalID)}
	w.ViaCloudControl = pl.stack.Target.ViaCloudControl(pl.stack.Run.Options.Router, r.LogicalID, r.Type)
	if row != nil && row.ResourceType == r.Type {
		w.Row = row
	}
	return w
}

// routeReplacements records Cloud Control as the provider of a replacement whose type has no SDK
// provider in this program. The old state entry may say "sdk" because the cdkd CLI, which has such
// a provider, wrote it. The new resource and its physical ID come from Cloud Control.
func (pl *Planner) routeReplacements(p *Plan) {
	for _, c := range p.Plan.Changes {
		d := p.Decisions[c.LogicalID]
		if mayReplace(c) && !d.Direct && d.Route.ProvisionedBy == state.BySDK && pl.cloud.Router().Driver(c.Type) == nil {
			d.Route.ProvisionedBy = state.ByCloudControl
			p.Decisions[c.LogicalID] = d
		}
	}
}
