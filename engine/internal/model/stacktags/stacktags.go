// Package stacktags adds the tags of a stack to the properties of its resources,
// so that they are planned, saved and rolled back like any other property.
package stacktags

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/cfn/remote"
	"github.com/org/cdkd-action/internal/cfn/schema"
	"github.com/org/cdkd-action/internal/provider"
)

// Validate rejects tags that cannot be applied.
func Validate(tags map[string]string) error {
	if len(tags) > 50 {
		return fmt.Errorf("%d tags exceed the limit of 50", len(tags))
	}
	for _, key := range slices.Sorted(maps.Keys(tags)) {
		switch {
		case key == "" || utf8.RuneCountInString(key) > 128 || utf8.RuneCountInString(tags[key]) > 256:
			return fmt.Errorf("tag %q needs a key of 1 to 128 characters and a value of at most 256", key)
		case strings.HasPrefix(strings.ToLower(key), "aws:"), strings.HasPrefix(key, "cdkd-action:"):
			return fmt.Errorf("tag %q has a reserved prefix", key)
		case strings.Contains(key+tags[key], "{{resolve:"):
			return fmt.Errorf("tag %q contains a dynamic reference", key)
		}
	}
	return nil
}

// Add returns a resource's properties with the stack's tags added. A tag that the resource declares
// itself takes precedence. Add skips types for which changing the tags would replace the resource.
func Add(typ *schema.Type, properties *value.Object, tags map[string]string) *value.Object {
	if replicas := taggedReplicas(typ); replicas != "" {
		return addToReplicas(typ, replicas, properties, tags)
	}
	property := typ.TagProperty
	if property == "" && slices.Contains(typ.Recent, "Tags") { // the type became taggable after its schema was embedded
		property = "Tags"
	}
	if !typ.Settable(property) || typ.Replaces(property) != schema.InPlace {
		return properties
	}
	return addTo(properties, property, typ.Properties[property], tags)
}

// addTo returns properties with the missing tags added to its member property, which has the given shape.
func addTo(properties *value.Object, property string, shape *schema.Property, tags map[string]string) *value.Object {
	own := properties.Value(property)
	if shape == nil || plan.Intrinsic(own) || plan.Intrinsic(properties) {
		return properties
	}
	declared := provider.TagMap(own)
	missing := slices.DeleteFunc(slices.Sorted(maps.Keys(tags)), func(key string) bool { _, ok := declared[key]; return ok })
	if len(missing) == 0 {
		return properties
	}
	tagged := properties.Clone()
	list, isList := own.([]any)
	object, isObject := own.(*value.Object)
	switch {
	case shape.Items != nil && (isList || own == nil):
		list = slices.Clone(list)
		for _, key := range missing {
			tag := listItem(shape.Items, key, tags[key])
			if tag == nil {
				return properties
			}
			list = append(list, tag)
		}
		tagged.Set(property, list)
	case shape.Type != "array" && shape.Type != "string" && len(shape.Properties) == 0 && (isObject || own == nil):
		merged := &value.Object{}
		for key, v := range object.All() {
			merged.Set(key, v)
		}
		for _, key := range missing {
			merged.Set(key, tags[key])
		}
		tagged.Set(property, merged)
	}
	return tagged
}

// listItem returns a tag in the form that a tag list's element schema requires, such as Key and
// Value or TagKey and TagValue. It returns nil if the form is not recognized.
func listItem(shape *schema.Property, key, text string) *value.Object {
	for _, names := range [][2]string{{"Key", "Value"}, {"TagKey", "TagValue"}, {"key", "value"}} {
		if shape.Properties[names[0]] != nil && shape.Properties[names[1]] != nil {
			tag := value.NewObject(names[0], key, names[1], text)
			if shape.Properties["PropagateAtLaunch"] != nil {
				tag.Set("PropagateAtLaunch", true)
			}
			return tag
		}
	}
	return nil
}

// Schema returns the schema that says how to tag a type. It extends lookup to the types of
// nested stacks that CloudFormation deploys, because such a stack passes its tags on to its
// resources.
func Schema(typ string, lookup func(string) (*schema.Type, bool)) (*schema.Type, bool) {
	if typ == remote.Application {
		return &schema.Type{TagProperty: "Tags", Properties: map[string]*schema.Property{"Tags": {Type: "object"}}}, true
	}
	return lookup(remote.DeclaredType(typ))
}
