package catalog

import (
	"net/netip"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/value"
)

// A Key is a property whose value only one resource of a type can have at a time, such as a
// listener's port. It is used to predict collisions in a plan, and to explain why a create failed.
type Key struct {
	Property string // the key's dotted path, such as DatabaseInput.Name
	// Scope lists the properties that limit where the value must be unique. For example, a
	// listener's Port is unique only among listeners with the same LoadBalancerArn.
	Scope []string

	IsName bool
	// Dictated is true if the name is that of something outside AWS, so that the user cannot choose another.
	Dictated bool
	// FreedEarly is true if a deploy may delete a removed resource before it creates new ones, so
	// that a new resource can reuse the removed resource's value.
	FreedEarly bool
	// Yields is true if a removed or replaced resource is deleted just before another one needs its value.
	// It suits a type that holds no data and that nothing refers to. FreedEarly must be set too.
	Yields bool
	// Idempotent is true if a create with identical settings returns the existing resource instead
	// of failing.
	Idempotent bool
	// BlocksReplacement is true if a replacement that keeps the same value is refused, unless it
	// deletes the old resource first.
	BlocksReplacement bool

	// Overlaps reports whether two values conflict, as overlapping CIDR blocks do. If it is nil,
	// only equal values conflict.
	Overlaps func(a, b any) bool
	// Excludes, if set, reports whether two resources conflict even though their keys differ, as a
	// CNAME and an A record with the same name do.
	Excludes func(a, b *value.Object) bool
	// Upserts, if set, reports whether CloudFormation may create a resource by overwriting the
	// existing one that it conflicts with.
	Upserts func(created, existing *value.Object) bool
}

// ShareAddresses reports whether two CIDR blocks overlap.
func ShareAddresses(a, b any) bool {
	parse := func(v any) netip.Prefix {
		text, _ := v.(string)
		prefix, _ := netip.ParsePrefix(text) // an invalid CIDR block overlaps nothing
		return prefix
	}
	return parse(a).Overlaps(parse(b))
}

// ShareDomain reports whether two domain names, or lists of them, have one in common.
func ShareDomain(a, b any) bool {
	if list, ok := a.([]any); ok {
		return slices.ContainsFunc(list, func(name any) bool { return ShareDomain(name, b) })
	}
	if _, ok := b.([]any); ok {
		return ShareDomain(b, a)
	}
	x, _ := a.(string)
	y, _ := b.(string)
	return x != "" && strings.EqualFold(strings.TrimSuffix(x, "."), strings.TrimSuffix(y, "."))
}

// IsPathParameter reports whether a part of a REST API's path is a variable, such as {id}.
func IsPathParameter(part any) bool {
	text, _ := part.(string)
	return strings.HasPrefix(text, "{") && !strings.HasPrefix(text, "{{resolve:")
}

// sharePathPart is also true of two variables, because a resource can have only one below it (aws/aws-cdk#25172).
func sharePathPart(a, b any) bool {
	return value.Equal(a, b) || (IsPathParameter(a) && IsPathParameter(b))
}

func sameText(a, b *value.Object, property string) bool {
	return a.String(property) != "" && a.String(property) == b.String(property)
}

// sameKindOfDomain reports whether two domains belong to the same user pool and are both prefix
// domains or both custom domains. A pool can have only one of each.
func sameKindOfDomain(a, b *value.Object) bool {
	return sameText(a, b, "UserPoolId") && a.Has("CustomDomainConfig") == b.Has("CustomDomainConfig")
}

// incompatibleRecords reports whether Route 53 forbids two records from sharing their name. A CNAME
// cannot coexist with a record of another type, and a simple record cannot coexist with a record of
// the same type that has a SetIdentifier.
func incompatibleRecords(a, b *value.Object) bool {
	if (!sameText(a, b, "HostedZoneId") && !sameText(a, b, "HostedZoneName")) || !ShareDomain(a.Value("Name"), b.Value("Name")) {
		return false
	}
	if sameText(a, b, "Type") {
		return a.Has("SetIdentifier") != b.Has("SetIdentifier")
	}
	return a.String("Type") == "CNAME" || b.String("Type") == "CNAME"
}

// upsertsRecord is true except for address records and records that Route 53 cannot exchange.
// CloudFormation fails on an existing address record (aws/aws-cdk#12564), but takes over a CNAME or NS
// record (aws-cloudformation/cloudformation-coverage-roadmap#330 and #364).
func upsertsRecord(created, existing *value.Object) bool {
	return created.String("Type") != "A" && created.String("Type") != "AAAA" && !incompatibleRecords(created, existing)
}
