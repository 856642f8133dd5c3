// Package attribute says what Ref and Fn::GetAtt give for a resource that is
// recorded, as far as that can be told without asking AWS.
//
// What a provider recorded comes first. What was not recorded is put together
// from the physical id only where AWS documents that form, so that it is never
// a guess; anything else is left to who can read the resource.
package attribute

import (
	"cmp"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/internal/catalog"
	"github.com/org/cdkd-action/engine/schema"
	"github.com/org/cdkd-action/engine/value"
)

// A Row is a recorded resource and where it is.
type Row struct {
	Type, PhysicalID       string
	Properties, Attributes *value.Object
	AccountID, Region      string
}

// Get answers Fn::GetAtt. ok is false when only AWS can tell.
func (r Row) Get(name string) (v any, ok bool) {
	if r.Type == "AWS::EC2::VPC" && name == "Ipv6CidrBlocks" {
		return nil, false // blocks are associated after the VPC is made
	}
	if v, ok := r.recorded(name); ok {
		return v, true
	}
	if text, ok := r.made(name); ok {
		return text, true
	}
	return nil, false
}

// Secret tells whether AWS gives out a secret by an attribute, which is read
// whenever it is needed, and never recorded.
func Secret(typ, name string) bool {
	return slices.Contains(catalog.Of(typ).SecretAttributes, name)
}

// recorded looks the name up as it is, then as a path into nested objects.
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

// placeholderARN tells whether v is an ARN with * for the region or the
// account, which some records hold in place of one that was not known.
func placeholderARN(v any) bool {
	text, _ := v.(string)
	parts := strings.SplitN(text, ":", 6)
	return len(parts) == 6 && parts[0] == "arn" && (parts[3] == "*" || parts[4] == "*")
}

// Reserved attributes of a resource that has a CloudFormation stack of its own.
const (
	OwnStack   = "cdkd-action:stack" // the stack's name and unique ID, as in its ARN
	ChangedRef = "cdkd-action:ref"   // the Ref, if an update made it differ from the physical ID
)

// Ref answers Ref. It falls back to the physical ID if [Row.RefNeeds] names an attribute.
func (r Row) Ref() string {
	ref, _ := r.ref()
	return ref
}

// RefNeeds names the attribute that Ref returns if the row lacks it, and is "" otherwise.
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
	case "AWS::S3Tables::Table":
		if strings.Contains(id, "|") {
			return id[strings.LastIndexByte(id, '|')+1:], ""
		}
		return r.firstRecorded(id, "TableName", "Name")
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
		// igw-1|vpc-1 is IGW|vpc-1.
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

// RefSource names the property or attribute that Ref returns when that is no part of the
// resource's identifier, and is "" otherwise. Its value must be kept in state.
func RefSource(typ string, properties *value.Object) string {
	if typ == "AWS::EC2::SecurityGroup" && !properties.Has("VpcId") {
		return "GroupName"
	}
	if t, ok := schema.Lookup(typ); ok && len(t.RefIdentifier) == 1 && !slices.Contains(t.PrimaryIdentifier, t.RefIdentifier[0]) {
		return t.RefIdentifier[0]
	}
	return ""
}

// refBySchema answers Ref for the types whose schema says that it is not the
// identifier: a part of it, or a property beside it.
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
	if derived, _ := r.made(t.RefIdentifier[0]); missing != "" && derived != "" {
		return derived, ""
	}
	return ref, missing
}

func (r Row) firstRecorded(otherwise string, names ...string) (text, missing string) {
	for _, from := range []*value.Object{r.Attributes, r.Properties} {
		for _, name := range names {
			if text := from.String(name); text != "" && !placeholderARN(text) {
				return text, ""
			}
		}
	}
	return otherwise, names[0]
}

func isARN(id string) bool { return strings.HasPrefix(id, "arn:") }
