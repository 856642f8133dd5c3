package lint

import (
	"fmt"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/internal/model/stacktags"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/internal/amount"
	"github.com/org/cdkd-action/internal/cfn/schema"
	"github.com/org/cdkd-action/internal/provider"
	"github.com/org/cdkd-action/internal/stackname"
)

// missingTags warns of resources, including those of nested stacks, that lack stack
// tags which CloudFormation would add.
func (s Stack) missingTags() (warnings []string) {
	missing := map[string]bool{}
	resources := s.untaggedResources(run.SortedKeys(s.Target.Tags), "", missing)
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
	n := len(missing)
	return []string{fmt.Sprintf("stack %s %s %s not applied to %s; add %s with Tags.of(stack).add()",
		amount.Form(n, "tag", "tags"), strings.Join(run.SortedKeys(missing), ", "), amount.Form(n, "is", "are"),
		strings.Join(resources, ", "), amount.Form(n, "it", "them"))}
}

// untaggedResources returns the resources that lack one of keys, and adds those keys to missing.
func (s Stack) untaggedResources(keys []string, path string, missing map[string]bool) (resources []string) {
	for _, r := range s.Resources {
		typ, known := stacktags.Schema(r.Type, schema.Lookup)
		if !known {
			continue
		}
		tags, complete := commonTagKeys(stacktags.Of(typ, r.Properties))
		if !complete {
			continue
		}
		// The resources in a nested stack should also have that stack's own tags.
		if r.Type == stackname.NestedType {
			if i := slices.IndexFunc(s.Nested, func(n Stack) bool { return n.Target.ParentLogicalID == r.LogicalID }); i >= 0 {
				resources = append(resources, s.Nested[i].untaggedResources(slices.Concat(keys, tags), path+r.LogicalID+"/", missing)...)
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

// commonTagKeys returns the keys that each of the sets of tags has, and whether there are sets and all are resolved.
func commonTagKeys(sets []any) (common []string, complete bool) {
	for i, tags := range sets {
		keys, resolved := tagKeys(tags)
		if !resolved {
			return nil, false
		}
		if i == 0 {
			common = keys
		}
		common = slices.DeleteFunc(common, func(key string) bool { return !slices.Contains(keys, key) })
	}
	return common, len(sets) > 0
}

// tagKeys returns the keys of tags, and whether all of them are resolved.
func tagKeys(tags any) (keys []string, complete bool) {
	all := provider.TagMap(tags)
	list, isList := tags.([]any)
	return run.SortedKeys(all), !plan.Intrinsic(tags) && (!isList || len(all) == len(list))
}
