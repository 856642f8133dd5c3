// Package attribute computes Ref and Fn::GetAtt values from a resource's state, without calling
// AWS.
//
// Attributes stored by the provider take precedence. Others are derived from the physical ID only
// where AWS documents the format. For anything else, the caller must read the resource.
package attribute

import (
	"cmp"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/cfn/catalog"
	"github.com/org/cdkd-action/internal/cfn/schema"
)

// A Row holds one resource's state entry, together with the account and region of its stack.
type Row struct {
	Type, PhysicalID       string
	Properties, Attributes *value.Object
	AccountID, Region      string
}

// Get returns the value of Fn::GetAtt. ok is false if it must be read from AWS.
func (r Row) Get(name string) (v any, ok bool) {
	if r.Type == "AWS::EC2::VPC" && name == "Ipv6CidrBlocks" {
		// IPv6 blocks are associated after the VPC is created, so the stored list may be out of
		// date.
		return nil, false
	}
	if v, ok := r.recorded(name); ok {
		return v, true
	}
	if text, ok := r.derive(name); ok {
		return text, true
	}
	return nil, false
}

// Secret reports whether an attribute's value is a secret. Such attributes are read when needed and
// never stored.
func Secret(typ, name string) bool {
	return slices.Contains(catalog.Of(typ).SecretAttributes, name)
}

// recorded looks up a stored attribute by its full name, then as a dotted path into nested objects.
func (r Row) recorded(name string) (any, bool) {
	v, ok := r.Attributes.Get(name)
	if !ok {
		o := r.Attributes
		parts := strings.Split(name, ".")
		for _, part := range parts[:len(parts)-1] {
			o = o.Object(part)
		}
		v, ok = o.Get(parts[len(parts)-1])
	}
	if !ok || v == nil || placeholderARN(v) {
		return nil, false
	}
	if text, isText := v.(string); isText && r.Type == "AWS::Route53::HostedZone" && name == "NameServers" {
		var list []any
		for server := range strings.SplitSeq(text, ",") {
			list = append(list, strings.TrimSpace(server))
		}
		return list, true
	}
	return v, true
}

// placeholderARN reports whether v is an ARN with * as its region or account, which some state
// files store for an unknown ARN.
func placeholderARN(v any) bool {
	text, _ := v.(string)
	parts := strings.SplitN(text, ":", 6)
	return len(parts) == 6 && parts[0] == "arn" && (parts[3] == "*" || parts[4] == "*")
}

// These names are reserved among the attributes stored in state. They are used for a resource that
// is deployed by wrapping it in a CloudFormation stack of its own, for example because Cloud
// Control does not support its type.
const (
	// OwnStack holds the name and unique ID of the CloudFormation stack, as they appear in its ARN.
	OwnStack = "cdkd-action:stack"
	// ChangedRef holds the value of Ref if an update made it differ from the physical ID.
	ChangedRef = "cdkd-action:ref"
)

// Ref returns the value of the Ref intrinsic for the resource. If that value is an attribute that
// state lacks (see [Row.RefNeeds]), it returns the physical ID.
func (r Row) Ref() string {
	ref, _ := r.ref()
	return ref
}

// RefNeeds returns the name of the attribute that holds the value of Ref, if state lacks that
// attribute. Otherwise it returns "".
func (r Row) RefNeeds() string {
	_, missing := r.ref()
	return missing
}

func (r Row) ref() (ref, missing string) {
	id := r.PhysicalID
	if r.Attributes.Has(OwnStack) {
		return cmp.Or(r.Attributes.String(ChangedRef), id), ""
	}
	switch catalog.Of(r.Type).Ref {
	case catalog.LastPart:
		return id[strings.LastIndexByte(id, '|')+1:], ""
	case catalog.FirstPart:
		first, _, _ := strings.Cut(id, "|")
		return first, ""
	}
	if name := catalog.Of(r.Type).RefAttribute; name != "" {
		return r.firstRecorded(id, name)
	}
	switch r.Type {
	case "AWS::Events::Rule":
		if _, rule, ok := strings.Cut(id, ":rule/"); ok && isARN(id) {
			return strings.ReplaceAll(rule, "/", "|"), ""
		}
	case "AWS::CloudTrail::Trail":
		if _, trail, ok := strings.Cut(id, ":trail/"); ok && isARN(id) {
			return trail, ""
		}
	case "AWS::Route53::RecordSet":
		if parts := strings.Split(id, "|"); len(parts) == 3 {
			return strings.TrimSuffix(parts[1], "."), ""
		}
	case "AWS::EC2::SecurityGroup":
		if !r.Properties.Has("VpcId") {
			return r.firstRecorded(id, "GroupName")
		}
	case "AWS::EC2::VPCGatewayAttachment":
		// For the physical ID igw-1|vpc-1, Ref returns IGW|vpc-1.
		if gateway, vpc, ok := strings.Cut(id, "|"); ok {
			kind, _, _ := strings.Cut(gateway, "-")
			return strings.ToUpper(kind) + "|" + vpc, ""
		}
	case "AWS::EC2::TransitGatewayRouteTablePropagation":
		if table, attachment, ok := strings.Cut(id, "|"); ok {
			return attachment + "_" + table, ""
		}
	case "AWS::WAFv2::WebACL":
		// arn:aws:wafv2:eu-west-1:123456789012:regional/webacl/name/id
		if parts := strings.Split(id, "/"); len(parts) == 4 && isARN(id) && parts[1] == "webacl" {
			scope := "REGIONAL"
			if strings.HasSuffix(parts[0], ":global") {
				scope = "CLOUDFRONT"
			}
			return parts[2] + "|" + parts[3] + "|" + scope, ""
		}
	default:
		return r.refBySchema()
	}
	return id, ""
}

// RefSource returns the name of the property or attribute whose value Ref returns, such as
// GroupName for a security group without a VpcId. That value must be kept in state. RefSource
// returns "" if the value of Ref is part of the resource's identifier.
func RefSource(typ string, properties *value.Object) string {
	if typ == "AWS::EC2::SecurityGroup" && !properties.Has("VpcId") {
		return "GroupName"
	}
	if t, ok := schema.Lookup(typ); ok && len(t.RefIdentifier) == 1 && !slices.Contains(t.PrimaryIdentifier, t.RefIdentifier[0]) {
		return t.RefIdentifier[0]
	}
	return ""
}

// refBySchema returns the value of Ref as the type's schema defines it: the physical ID, one part
// of a composite physical ID, or another property. If that property's value is unknown, ref is the
// physical ID and missing is the property's name.
func (r Row) refBySchema() (ref, missing string) {
	t, ok := schema.Lookup(r.Type)
	if !ok || len(t.RefIdentifier) != 1 || slices.Equal(t.RefIdentifier, t.PrimaryIdentifier) {
		return r.PhysicalID, ""
	}
	parts := strings.Split(r.PhysicalID, "|")
	i := slices.Index(t.PrimaryIdentifier, t.RefIdentifier[0])
	if i >= 0 && len(parts) == len(t.PrimaryIdentifier) {
		return parts[i], ""
	}
	ref, missing = r.firstRecorded(r.PhysicalID, t.RefIdentifier[0])
	if derived, _ := r.derive(t.RefIdentifier[0]); missing != "" && derived != "" {
		return derived, ""
	}
	return ref, missing
}

func (r Row) firstRecorded(otherwise, name string) (text, missing string) {
	for _, from := range []*value.Object{r.Attributes, r.Properties} {
		if text := from.String(name); text != "" && !placeholderARN(text) {
			return text, ""
		}
	}
	return otherwise, name
}

func isARN(id string) bool { return strings.HasPrefix(id, "arn:") }
