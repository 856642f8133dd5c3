package stacktags

import (
	"slices"

	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/cfn/catalog"
	"github.com/org/cdkd-action/internal/cfn/schema"
	"github.com/org/cdkd-action/internal/provider"
)

// replicaTags is the member that holds a replica's tags. A global table has no tags of its own.
const replicaTags = "Tags"

// taggedReplicas returns the property that lists a type's replicas, or "" unless each has its own tags.
// Those of a secret do not.
func taggedReplicas(typ *schema.Type) string {
	property := catalog.Of(typ.Name).Replicas
	if property == "" || typ.At(property+"/*/"+replicaTags) == nil {
		return ""
	}
	return property
}

// addToReplicas adds tags to each element of the list property, as CloudFormation does.
func addToReplicas(typ *schema.Type, property string, properties *value.Object, tags map[string]string) *value.Object {
	replicas := slices.Clone(properties.List(property))
	if replicas == nil {
		return properties
	}
	for i, v := range replicas {
		if replica, ok := v.(*value.Object); ok {
			replicas[i] = addTo(replica, replicaTags, typ.At(property+"/*/"+replicaTags), tags)
		}
	}
	tagged := properties.Clone()
	tagged.Set(property, replicas)
	return tagged
}

// OnlyOwnTags reports whether a type has replicas with tags, and the recorded ones have no keys other than those
// that the template declares for them. Such a resource was deployed or imported without stack tags.
func OnlyOwnTags(typ string, recorded, declared *value.Object) bool {
	if catalog.Of(typ).Replicas == "" {
		return false
	}
	shape, _ := schema.Lookup(typ)
	property := taggedReplicas(shape)
	own := map[string]map[string]string{}
	for _, v := range declared.List(property) {
		replica, _ := v.(*value.Object)
		own[replica.String("Region")] = provider.TagMap(replica.Value(replicaTags))
	}
	for _, v := range recorded.List(property) {
		replica, _ := v.(*value.Object)
		for key := range provider.TagMap(replica.Value(replicaTags)) {
			if _, isOwn := own[replica.String("Region")][key]; !isOwn {
				return false
			}
		}
	}
	return len(recorded.List(property)) > 0
}

// Of returns the values that hold a resource's tags: one for each replica, or that of its tag property.
func Of(typ *schema.Type, properties *value.Object) (all []any) {
	if typ.TagProperty != "" {
		all = append(all, properties.Value(typ.TagProperty))
	}
	for _, v := range properties.List(taggedReplicas(typ)) {
		if replica, _ := v.(*value.Object); replica.Has("Region") { // an undecided Fn::If has none
			all = append(all, replica.Value(replicaTags))
		}
	}
	return all
}
