package restype

import (
	"strings"

	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/cfn/catalog"
)

// A subnet has one route table association at a time, so creating a new association replaces the
// previous one.
const (
	RouteTableAssociation = "AWS::EC2::SubnetRouteTableAssociation"
	Subnet                = "AWS::EC2::Subnet"
)

// WebACLAssociation is a type whose create takes the place of any other association with the same ResourceArn.
// The displaced one can still be read. Deleting the new one leaves no web ACL (cdkd issue 8076).
const WebACLAssociation = "AWS::WAFv2::WebACLAssociation"

// An update of a GraphQL schema deletes the resolver of each field that it removes, and no later update restores
// that resolver (cdkd issue 9068). Both types name their API in the property ApiId.
const (
	GraphQLSchema   = "AWS::AppSync::GraphQLSchema"
	GraphQLResolver = "AWS::AppSync::Resolver"
)

// ServesStage reports whether a type can define a stage of a REST API.
func ServesStage(typ string) bool { return catalog.Of(typ).ServesStage }

// AttachesAcrossServices reports whether a type attaches to resources of other services.
func AttachesAcrossServices(typ string) bool {
	service := Service(typ)
	return service == "AWS::ApplicationAutoScaling" || service == "AWS::WAFv2"
}

// OccupiesSlot reports whether creating a resource of this type overwrites any other with the same
// identifying properties, as a new bucket policy overwrites the bucket's old one. Other types, such
// as filters, allow several similar resources on one target.
func OccupiesSlot(typ string) bool {
	return strings.HasSuffix(typ, "Policy") || typ == "AWS::Lambda::EventInvokeConfig"
}

// IsClusterMember reports whether a resource's data belongs to a cluster, so that
// deleting it takes no snapshot.
func IsClusterMember(typ string, properties *value.Object) bool {
	return catalog.Of(typ).InCluster(properties)
}

// BucketNotifications is the CDK's custom resource for a bucket's notification configuration.
const BucketNotifications = "Custom::S3BucketNotifications"

// ClearedBy describes the CDK's custom resources whose Delete clears another resource, for example
// by emptying a bucket. It returns the type of that resource and the property that names it. Both
// are "" for other types.
func ClearedBy(typ string) (target, property string) {
	clears := catalog.Of(typ).Clears
	return clears.Type, clears.Property
}

// An InlineForm is a way to declare a resource as an entry in a list property of another, such as a
// policy in a role's Policies.
type InlineForm = catalog.InlineForm

// InlineForms lists the resource types that can also be declared inside another resource.
var InlineForms = catalog.InlineForms()
