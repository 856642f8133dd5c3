package awssdk

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	cognito "github.com/aws/aws-sdk-go-v2/service/cognitoidentityprovider"
	"github.com/aws/aws-sdk-go-v2/service/cognitoidentityprovider/types"

	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/provider"
)

// checkPoolSchema rejects an update that modifies an existing attribute in a user pool's Schema.
func checkPoolSchema(d provider.Diff) (warning string, err error) {
	key := provider.Key("Name")
	for _, a := range d.New.List("Schema") {
		if slices.ContainsFunc(d.Old.List("Schema"), func(was any) bool { return key(was) == key(a) && !value.Equal(was, a) }) {
			return "", fmt.Errorf("attribute %s in Schema cannot be changed: revert the change, and add an attribute with another name", key(a))
		}
	}
	return "", nil
}

// addAttributes adds new schema attributes. Cognito cannot change or remove an attribute.
func addAttributes(ctx context.Context, r *provider.Request) error {
	key := provider.Key("Name")
	before := map[string]any{}
	for _, a := range r.Previous.List("Schema") {
		before[key(a)] = a
	}
	var added []any
	for _, a := range r.Properties.List("Schema") {
		_, ok := before[key(a)]
		delete(before, key(a))
		if !ok {
			added = append(added, a)
		}
	}
	// Check the live schema, because an interrupted or rolled-back update may have added attributes
	// that state does not list.
	if r.Unsure || added != nil {
		pool, err := describePool(ctx, r, r.PhysicalID)
		if err != nil {
			return err
		}
		added = slices.DeleteFunc(added, func(a any) bool { return hasAttribute(pool, a) })
		maps.DeleteFunc(before, func(_ string, a any) bool { return !hasAttribute(pool, a) })
	}
	if len(before) > 0 && r.Stays != nil {
		r.Stays("Cognito cannot remove user pool attributes, so these remain: " + strings.Join(slices.Sorted(maps.Keys(before)), ", "))
	} else if len(before) > 0 {
		return &provider.UnsupportedUpdateError{Type: r.Type, LogicalID: r.LogicalID, Properties: []string{"Schema"}}
	}
	if len(added) == 0 {
		return nil
	}
	add := *r
	add.Properties = value.NewObject("Schema", added)
	_, err := provider.Invoke(ctx, &add, cognitoClient, (*cognito.Client).AddCustomAttributes, addAttributesInput)
	return err
}

// hasAttribute reports whether the pool's schema has an attribute that matches the declared one.
func hasAttribute(pool *types.UserPoolType, declared any) bool {
	a, _ := declared.(*value.Object)
	agrees := func(member string, has *bool) bool {
		want, given := value.Text(a.Value(member))
		return !given || (want == "true") == aws.ToBool(has)
	}
	return slices.ContainsFunc(pool.SchemaAttributes, func(has types.SchemaAttributeType) bool {
		name := strings.TrimPrefix(strings.TrimPrefix(aws.ToString(has.Name), "dev:"), "custom:")
		return name == a.String("Name") && agrees("Required", has.Required) && agrees("Mutable", has.Mutable)
	})
}
