package apimodel

import (
	"cmp"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/org/cdkd-action/internal/sandbox/wire"
)

// Validate returns the constraints that a request violates, worded as AWS words
// them. action is ignored for REST services other than S3.
func (m *Models) Validate(signingName, action string, r *http.Request, body *wire.Node) ([]string, error) {
	services, err := m.load(signingName)
	for _, s := range services {
		op, labels := s.route(action, r)
		if op == nil || op.Input.Shape == "" || (s.Metadata.Protocol == "query" && body.Value("Version") != s.Metadata.APIVersion) {
			continue
		}
		v := &validator{service: s, request: r, labels: labels}
		v.structure("", s.Shapes[op.Input.Shape], body)
		return v.violations, nil
	}
	return nil, err
}

// unchecked lists the API model's data types (shapes) that are not validated, by service ID.
var unchecked = map[string][]string{
	// The emulators issue these identifiers in a different format than AWS.
	"AppSync": {"ResourceArn"},
	"Kinesis": {"ConsumerARN"},
	"Lambda":  {"CapacityProviderArn", "CodeSigningConfigArn"},
}

// laterValues lists the enum values that AWS added after the installed models, by service ID and shape.
var laterValues = map[string][]string{
	"Lambda.Runtime": {"nodejs26.x"}, // aws-cdk-lib 2.280.0 uses it for its own handlers
}

type validator struct {
	*service
	request    *http.Request
	labels     url.Values
	violations []string
}

func (v *validator) fail(path, value, constraint string) {
	v.violations = append(v.violations, fmt.Sprintf("%s at '%s' failed to satisfy constraint: Member must %s",
		strings.TrimSpace("Value "+value), strings.TrimPrefix(path, "."), constraint))
}

func (v *validator) structure(path string, s *shape, n *wire.Node) {
	for _, name := range slices.Sorted(maps.Keys(s.Members)) {
		m, path := s.Members[name], path+"."+strings.ToLower(name[:1])+name[1:]
		var sent []*wire.Node
		switch wireName := v.wireName(name, m); {
		case name == s.Payload && len(n.Children) > 0 && v.Shapes[m.Shape].Type == "structure":
			sent = []*wire.Node{n}
		case m.Location == "uri" && v.labels != nil:
			sent = leaves(v.labels[wireName])
		case m.Location == "querystring":
			sent = leaves(v.request.URL.Query()[wireName])
		case name == s.Payload || m.Location != "" || m.XMLAttribute:
			continue // opaque payloads, headers and attributes are not checked
		default:
			sent = n.Named(wireName)
		}
		if len(sent) > 0 {
			v.member(path, m, sent...)
		} else if slices.Contains(s.Required, name) {
			v.fail(path, "null", "not be null")
		}
	}
}

func leaves(texts []string) (nodes []*wire.Node) {
	for _, text := range texts {
		nodes = append(nodes, &wire.Node{Text: text})
	}
	return nodes
}

func (v *validator) wireName(name string, m member) string {
	name = cmp.Or(m.LocationName, name)
	if v.Metadata.Protocol == "ec2" {
		return cmp.Or(m.QueryName, strings.ToUpper(name[:1])+name[1:])
	}
	return name
}

// member validates one field of a request. sent normally has one node. It has several if a list is
// sent by repeating an XML element or a query string parameter.
func (v *validator) member(path string, m member, sent ...*wire.Node) {
	if slices.Contains(unchecked[v.Metadata.ServiceID], m.Shape) {
		return
	}
	s, n := v.Shapes[m.Shape], sent[0]
	quoted := "'" + n.Text + "'"
	if s.Sensitive {
		quoted = ""
	}
	switch s.Type {
	case "structure":
		v.structure(path, s, n)
	case "list":
		items := v.items(m, sent)
		v.bounds(path, "", s, "length", float64(len(items)))
		for i, item := range items {
			v.member(fmt.Sprintf("%s.%d.member", path, i+1), s.Member, item)
		}
	case "map":
		entries := v.items(m, sent)
		v.bounds(path, "", s, "length", float64(len(entries)))
		for _, entry := range entries {
			key, values := entry.Name, []*wire.Node{entry}
			if v.Metadata.Protocol == "query" {
				key, values = entry.Value(v.wireName("key", s.Key)), entry.Named(v.wireName("value", s.Value))
			}
			v.member(path, s.Key, &wire.Node{Text: key})
			for _, value := range values {
				v.member(path+"."+key+".member", s.Value, value)
			}
		}
	case "string":
		v.bounds(path, quoted, s, "length", float64(utf8.RuneCountInString(n.Text)))
		if s.Pattern != "" && !matches(s.Pattern, n.Text) {
			v.fail(path, quoted, "satisfy regular expression pattern: "+s.Pattern)
		}
		later := laterValues[v.Metadata.ServiceID+"."+m.Shape]
		if s.Enum != nil && !slices.Contains(s.Enum, n.Text) && !slices.Contains(later, n.Text) {
			v.fail(path, quoted, "satisfy enum value set: ["+strings.Join(s.Enum, ", ")+"]")
		}
	case "integer", "long", "float", "double":
		if number, err := strconv.ParseFloat(n.Text, 64); err == nil {
			v.bounds(path, quoted, s, "value", number)
		}
	}
}

// items returns the elements of a list or the entries of a map.
func (v *validator) items(m member, sent []*wire.Node) []*wire.Node {
	flattened, children := m.Flattened || v.Shapes[m.Shape].Flattened, sent[0].Children
	switch {
	case m.Location != "", flattened && v.Metadata.Protocol == "rest-xml":
		return sent
	case !flattened && v.Metadata.Protocol == "query" && len(children) > 0:
		// The query protocol nests items under "member" or "entry", as in Tags.member.1.
		return children[0].Children
	}
	return children
}

func (v *validator) bounds(path, value string, s *shape, measure string, got float64) {
	if s.Min != nil && got < *s.Min {
		v.fail(path, value, fmt.Sprintf("have %s greater than or equal to %.15g", measure, *s.Min))
	}
	if s.Max != nil && got > *s.Max {
		v.fail(path, value, fmt.Sprintf("have %s less than or equal to %.15g", measure, *s.Max))
	}
}
