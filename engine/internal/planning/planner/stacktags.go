package planner

import (
	"context"
	"maps"

	"github.com/org/cdkd-action/engine/internal/model/restype"
	"github.com/org/cdkd-action/engine/internal/model/stacktags"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/cfn/template"
	"github.com/org/cdkd-action/internal/provider"
)

// stackTags returns the stack-level tags to add to the stack's resources. A nested stack takes them
// from the Tags property of its resource in the parent, which includes the parent's tags. Tags that
// contain a secret are not passed on to it.
func (p *Plan) stackTags(ctx context.Context) map[string]string {
	if p.parent == nil {
		return p.target.Tags
	}
	// The error is ignored, because the parent's plan reports it.
	properties, _, _ := p.parent.Scope.Preview(ctx, p.target.ParentLogicalID)
	if plan.Intrinsic(properties.Value("Tags")) {
		return p.parent.stackTags(ctx)
	}
	tags := provider.TagMap(properties.Value("Tags"))
	maps.DeleteFunc(tags, func(key, text string) bool { return p.stack.Run.Env.PublicName(key+text) == "" })
	return tags
}

// withTags adds the stack's tags to the resources of a plan.
func (pl *Planner) withTags(ctx context.Context, p *Plan) template.Option {
	tags := p.stackTags(ctx)
	return template.Amend(func(r *template.Resource, properties *value.Object) *value.Object {
		if len(tags) == 0 || pl.wouldResendReplicas(r, properties, p.compared.Row(r.LogicalID)) {
			return properties
		}
		return tagged(pl.cloud.Router(), r.Type, properties, tags)
	})
}

// wouldResendReplicas reports whether a deployed table would get its first stack tags through Cloud Control.
// That update replaces the list of replicas, and so undoes manual changes to them that no plan shows.
func (pl *Planner) wouldResendReplicas(r *template.Resource, properties *value.Object, row *state.Resource) bool {
	if row == nil || row.ResourceType != r.Type || !stacktags.OnlyOwnTags(r.Type, row.Properties, properties) {
		return false
	}
	route, err := pl.routeChange(&plan.Resource{LogicalID: r.LogicalID, Type: r.Type}, row.Properties, row)
	return err != nil || route.ProvisionedBy != state.BySDK
}

// tagged returns a resource's properties with tags, if its type takes them.
func tagged(router *provider.Router, name string, properties *value.Object, tags map[string]string) *value.Object {
	if len(tags) == 0 || restype.IsCustom(name) {
		return properties
	}
	if typ, ok := stacktags.Schema(name, router.Schema); ok {
		return stacktags.Add(typ, properties, tags)
	}
	return properties
}

// WithStackTags returns an option that makes [Bind] add stack tags to resources, as CloudFormation does.
func WithStackTags(router *provider.Router, tags map[string]string) template.Option {
	return template.Amend(func(r *template.Resource, properties *value.Object) *value.Object {
		return tagged(router, r.Type, properties, tags)
	})
}
