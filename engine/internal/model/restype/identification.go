package restype

import "github.com/org/cdkd-action/internal/cfn/catalog"

// RestMethod is a method of a REST API.
const RestMethod = "AWS::ApiGateway::Method"

// RestDeployment is a capture of a REST API's definition.
const RestDeployment = "AWS::ApiGateway::Deployment"

// SearchProperties returns the properties needed to find a resource, in addition to
// its name or ownership tag.
func SearchProperties(typ string) []string { return catalog.Of(typ).SearchProperties }

// HasAmbiguousKey reports whether resources of a type are looked up by a key that does not show who
// created them, such as a listener's port.
func HasAmbiguousKey(typ string) bool { return catalog.Of(typ).AmbiguousKey }

// HasUncheckedUniqueName reports whether a type's names are unique, but are not treated as physical
// IDs and are not looked up before a create. A Secrets Manager secret is an example.
func HasUncheckedUniqueName(typ string) bool { return catalog.Of(typ).UncheckedUniqueName }

// NameAttribute returns the attribute that holds a resource's name, for a type whose physical ID
// does not contain the name. It returns "" if there is none.
func NameAttribute(typ string) string { return catalog.Of(typ).NameAttribute }

// LookupDenialHint returns a reason, other than missing permissions, why AWS may deny a lookup by
// name, or "". For example, S3 denies access if another account owns the bucket name.
func LookupDenialHint(typ string) string { return catalog.Of(typ).LookupDenialHint }

// HasOpaqueContent reports whether a type holds code or an API definition that cannot
// be compared with the app's.
func HasOpaqueContent(typ string) bool { return catalog.Of(typ).OpaqueContent }

// IsExclusiveAttachment reports whether a type attaches a resource that can be attached in only one
// place, as an internet gateway can be attached to only one VPC.
func IsExclusiveAttachment(typ string) bool { return catalog.Of(typ).ExclusiveAttachment }

// DisplacesDefaultRule reports whether a create can remove a security group's default rule.
func DisplacesDefaultRule(typ string) bool { return catalog.Of(typ).DisplacesDefaultRule }
