package restype

import "github.com/org/cdkd-action/engine/internal/catalog"

// RestMethod is a method of a REST API.
const RestMethod = "AWS::ApiGateway::Method"

// RestDeployment is a snapshot of a REST API's definition.
const RestDeployment = "AWS::ApiGateway::Deployment"

// SearchProperties returns the properties needed to find a resource, in addition to
// its name or ownership tag.
func SearchProperties(typ string) []string { return catalog.Of(typ).SearchProperties }

// HasAmbiguousKey reports whether a type is found by a key that another owner's
// resource can have just as well.
func HasAmbiguousKey(typ string) bool { return catalog.Of(typ).AmbiguousKey }

// HasUncheckedUniqueName reports whether a type's names are unique, but are neither
// its IDs nor looked up before a create.
func HasUncheckedUniqueName(typ string) bool { return catalog.Of(typ).UncheckedUniqueName }

// NameAttribute returns the attribute that holds the name of a type with opaque IDs, or "".
func NameAttribute(typ string) string { return catalog.Of(typ).NameAttribute }

// LookupDenialHint returns a cause of a denied name lookup other than permissions, or "".
func LookupDenialHint(typ string) string { return catalog.Of(typ).LookupDenialHint }

// HasOpaqueContent reports whether a type holds code or an API definition that cannot
// be compared with the app's.
func HasOpaqueContent(typ string) bool { return catalog.Of(typ).OpaqueContent }

// IsExclusiveAttachment reports whether a type attaches a resource that can have only
// one attachment.
func IsExclusiveAttachment(typ string) bool { return catalog.Of(typ).ExclusiveAttachment }

// DisplacesDefaultRule reports whether a create can remove a security group's default rule.
func DisplacesDefaultRule(typ string) bool { return catalog.Of(typ).DisplacesDefaultRule }
