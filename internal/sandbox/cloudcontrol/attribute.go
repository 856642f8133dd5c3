package cloudcontrol

import (
	"crypto/rand"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/org/cdkd-action/internal/cfn/schema"
)

// fill adds to model the values that AWS generates on create: the read-only attributes, and any
// missing part of the primary identifier, such as a name.
func (s *Server) fill(region string, t *schema.Type, model map[string]any) {
	m := attributeGenerator{s: s, region: region, t: t, unique: random(17)}
	if t.Name == "AWS::SecretsManager::SecretTargetAttachment" { // an attachment's ID is its secret's ARN
		model["Id"] = model["SecretId"]
	}
	// Recorded AWS responses show that an IoT policy's ID is its name, and that ScalableDimension
	// is the middle part of ScalingTargetId.
	if name, ok := model["PolicyName"]; ok && t.Name == "AWS::IoT::Policy" {
		model["Id"] = name
	}
	if target, _ := model["ScalingTargetId"].(string); strings.Count(target, "|") == 2 {
		model["ScalableDimension"] = strings.Split(target, "|")[1]
	}
	if t.Name == "AWS::SageMaker::Endpoint" && model["EndpointName"] == nil { // the handler names it
		m.set(model, "EndpointName")
	}
	// If the resource has a name, use it in the generated ARNs, URLs and host names.
	if name, ok := nameOf(t, model); ok {
		m.unique = name
	}
	for _, path := range t.PrimaryIdentifier {
		if !contains(model, strings.Split(path, "/")) && !slices.Contains(t.Required, path) {
			m.set(model, path)
		}
	}
	if id, err := identifier(t, model); err == nil && !strings.Contains(id, ":") {
		m.unique = id[strings.LastIndexByte(id, '|')+1:]
	}
	for _, path := range t.ReadOnly {
		if !contains(model, strings.Split(path, "/")) {
			m.set(model, path)
		}
	}
}

// nameOf returns the resource's name from its model.
func nameOf(t *schema.Type, model map[string]any) (string, bool) {
	kind := t.Name[strings.LastIndexByte(t.Name, ':')+1:]
	for _, property := range []string{kind + "Name", "Name"} {
		if name, ok := model[property].(string); ok {
			return name, true
		}
	}
	return "", false
}

// An attributeGenerator invents plausible attribute values, such as ARNs and URLs, for one resource.
type attributeGenerator struct {
	s      *Server
	region string
	t      *schema.Type
	unique string
}

// set generates a value at a path, creating parent objects as needed. It skips paths through a list
// or another non-object value.
func (m attributeGenerator) set(model map[string]any, path string) {
	parts := strings.Split(path, "/")
	if slices.Contains(parts, "*") {
		return
	}
	properties, p := m.t.Properties, (*schema.Property)(nil)
	for i, part := range parts {
		if p = properties[part]; p == nil {
			p = &schema.Property{Type: "string"}
		}
		if i == len(parts)-1 {
			model[part] = m.value(part, p)
			return
		}
		inner, ok := model[part].(map[string]any)
		if !ok {
			if model[part] != nil {
				return
			}
			inner = map[string]any{}
			model[part] = inner
		}
		model, properties = inner, p.Properties
	}
}

func (m attributeGenerator) value(name string, p *schema.Property) any {
	switch p.Type {
	case "integer", "number":
		return 1
	case "boolean":
		return false
	case "array":
		return []any{}
	case "object":
		out := map[string]any{}
		for inner, q := range p.Properties {
			if q.Type == "string" {
				out[inner] = m.text(inner)
			}
		}
		return out
	}
	return m.text(name)
}

func (m attributeGenerator) text(name string) string {
	// Split a type name such as AWS::SQS::Queue into "sqs" and "queue".
	service, kind := "aws", "resource"
	if parts := strings.Split(m.t.Name, "::"); len(parts) == 3 {
		service, kind = strings.ToLower(parts[1]), strings.ToLower(parts[2])
	}
	has := func(suffixes ...string) bool {
		return slices.ContainsFunc(suffixes, func(suffix string) bool { return strings.HasSuffix(name, suffix) })
	}
	switch {
	case has("Arn", "ARN") && service == "cloudfront": // CloudFront ARNs have no region
		return fmt.Sprintf("arn:aws:cloudfront::%s:%s/%s", m.s.account, kind, m.unique)
	case has("Arn", "ARN"):
		return fmt.Sprintf("arn:aws:%s:%s:%s:%s/%s", service, m.region, m.s.account, kind, m.unique)
	case has("Url", "URL", "Uri", "URI"):
		return fmt.Sprintf("https://%s.%s.%s.amazonaws.com/%s", m.unique, service, m.region, kind)
	case has("Endpoint", "Address", "DomainName", "DNSName", "DnsName", "Domain"):
		return fmt.Sprintf("%s.%s.%s.amazonaws.com", m.unique, service, m.region)
	case has("AccountId", "OwnerId", "AwsAccountId"):
		return m.s.account
	case has("Region"):
		return m.region
	case has("Time", "Date", "At", "Timestamp"):
		return m.s.now().UTC().Format(time.RFC3339)
	case has("Status", "State"):
		return "ACTIVE"
	case has("Port"):
		return "443"
	case has("Version"):
		return "1"
	case has("Id", "ID"):
		return kind[:min(len(kind), 4)] + "-" + random(17)
	}
	return kind + "-" + random(12)
}

// identifier joins the parts of a model's primary identifier.
func identifier(t *schema.Type, model map[string]any) (string, error) {
	if len(t.PrimaryIdentifier) == 0 {
		return "", fmt.Errorf("#: %s has no primary identifier", t.Name)
	}
	var parts []string
	for _, path := range t.PrimaryIdentifier {
		var value any = model
		for part := range strings.SplitSeq(path, "/") {
			inner, _ := value.(map[string]any)
			value = inner[part]
		}
		if value == nil {
			return "", fmt.Errorf("#: required key [%s] not found", path)
		}
		parts = append(parts, fmt.Sprint(value))
	}
	return strings.Join(parts, "|"), nil
}

func random(digits int) string {
	raw := make([]byte, (digits+1)/2)
	rand.Read(raw)
	return hex.EncodeToString(raw)[:digits]
}
