package planner

import (
	"context"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/amount"
	"github.com/org/cdkd-action/engine/internal/restype"
	"github.com/org/cdkd-action/engine/internal/run"
	"github.com/org/cdkd-action/engine/internal/stacktags"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/provider"
	"github.com/org/cdkd-action/engine/remote"
	"github.com/org/cdkd-action/engine/schema"
	"github.com/org/cdkd-action/engine/template"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/advice"
)

// stackTags returns the stack-level tags to add to the stack's resources. A nested stack takes them
// from the Tags property of its resource in the parent, which includes the parent's tags. Tags that
// contain a secret are not passed on to it.
func (p *Plan) stackTags(ctx context.Context) map[string]string {
	switch {
	case !p.target.Features.ApplyTags:
		return nil
	case p.parent == nil:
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

// withTags adds tags to every taggable resource.
func withTags(router *provider.Router, tags map[string]string) template.Option {
	return template.Amend(func(name string, properties *value.Object) *value.Object {
		if len(tags) == 0 || restype.IsCustom(name) {
			return properties
		}
		if typ, ok := tagSchema(name, router.Schema); ok {
			return stacktags.Add(typ, properties, tags)
		}
		return properties
	})
}

// tagSchema returns the schema that says how to tag a type. It extends lookup to the types of
// nested stacks that CloudFormation deploys, because such a stack passes its tags on to its
// resources.
func tagSchema(typ string, lookup func(string) (*schema.Type, bool)) (*schema.Type, bool) {
	if typ == remote.Application {
		return &schema.Type{TagProperty: "Tags", Properties: map[string]*schema.Property{"Tags": {Type: "object"}}}, true
	}
	return lookup(remote.DeclaredType(typ))
}

// cdkHelper matches the logical IDs of the CDK's own helper resources, which Tags.of
// does not reach.
var cdkHelper = regexp.MustCompile(`CustomResourceProvider(Role|Handler)[0-9A-F]{8}$`)

// missingTags warns of resources, including those of nested stacks, that lack stack
// tags which CloudFormation would add.
func missingTags(p *Plan) (warnings []string) {
	missing := map[string]bool{}
	resources := untaggedResources(p, run.SortedKeys(p.target.Tags), "", missing)
	if len(resources) == 0 {
		return nil
	}
	const limit = 3
	if n := len(resources); n > limit {
		resources = append(resources[:limit-1], fmt.Sprintf("%d more", n-limit+1))
	}
	if n := len(resources); n > 1 {
		resources = append(resources[:n-2], resources[n-2]+" and "+resources[n-1])
	}
	compat := "set " + advice.CDKDefaults + ", or "
	if p.target.Features.ApplyTags {
		compat = ""
	}
	n := len(missing)
	return []string{fmt.Sprintf("stack %s %s %s not applied to %s; %sadd %s with Tags.of(stack).add()",
		amount.Form(n, "tag", "tags"), strings.Join(run.SortedKeys(missing), ", "), amount.Form(n, "is", "are"),
		strings.Join(resources, ", "), compat, amount.Form(n, "it", "them"))}
}

// untaggedResources returns the resources that lack one of keys, and adds those keys to missing.
func untaggedResources(p *Plan, keys []string, path string, missing map[string]bool) (resources []string) {
	for _, r := range p.input.Desired {
		typ, known := tagSchema(r.Type, schema.Lookup)
		if !known || typ.TagProperty == "" {
			continue
		}
		tags, complete := tagKeys(r.Properties.Value(typ.TagProperty))
		if !complete || cdkHelper.MatchString(r.LogicalID) {
			continue
		}
		// The resources in a nested stack should also have that stack's own tags.
		if r.Type == restype.NestedStack {
			if i := slices.IndexFunc(p.nested, func(n *Plan) bool { return n.target.ParentLogicalID == r.LogicalID }); i >= 0 {
				resources = append(resources, untaggedResources(p.nested[i], slices.Concat(keys, tags), path+r.LogicalID+"/", missing)...)
			}
			continue
		}
		absent := slices.DeleteFunc(slices.Clone(keys), func(key string) bool { return slices.Contains(tags, key) })
		for _, key := range absent {
			missing[key] = true
		}
		if len(absent) > 0 {
			resources = append(resources, path+r.LogicalID)
		}
	}
	return resources
}

// tagKeys returns the keys of tags, and whether all of them are resolved.
func tagKeys(tags any) (keys []string, complete bool) {
	all := provider.TagMap(tags)
	list, isList := tags.([]any)
	return run.SortedKeys(all), !plan.Intrinsic(tags) && (!isList || len(all) == len(list))
}

// WithStackTags returns an option that makes [Bind] add stack tags to resources, as a plan does.
func WithStackTags(router *provider.Router, tags map[string]string) template.Option {
	return withTags(router, tags)
}
