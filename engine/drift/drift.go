// Package drift compares a resource's stored state with its current properties in AWS.
//
// The expected properties are called the baseline. An observed baseline was read from AWS earlier,
// usually after a deploy, so any difference from it is drift. Without one, the properties declared
// in the template are the baseline, and the comparison is lenient: additional values count as
// defaults, and AWS may have normalized the declared values. A declared property that an observed
// baseline lacks is also compared leniently.
//
// To avoid false alarms, the comparison ignores differences that mean nothing to AWS: the order of
// unordered lists, numbers as strings, equivalent policy documents, tags added by AWS, and values
// that mean "not set". A value that cannot be compared, such as a secret or a property that AWS
// does not return, is reported as such and never assumed equal.
//
// The package makes no API calls and never exposes a secret's value.
package drift

import (
	"slices"
	"strconv"
	"strings"

	"github.com/org/cdkd-action/engine/internal/catalog"
	"github.com/org/cdkd-action/engine/schema"
	"github.com/org/cdkd-action/engine/secret"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
)

// A Path locates a value by member names (strings) and list indexes (ints). Its first element is
// the property name.
type Path []any

// Property is the top-level property that the path is in.
func (p Path) Property() string {
	name, _ := p[0].(string)
	return name
}

// String formats the path, as in Rules[0].Status.
func (p Path) String() string {
	var b strings.Builder
	for i, step := range p {
		switch step := step.(type) {
		case int:
			b.WriteString("[" + strconv.Itoa(step) + "]")
		case string:
			if i > 0 {
				b.WriteByte('.')
			}
			b.WriteString(step)
		}
	}
	return b.String()
}

func (p Path) to(step any) Path { return append(p[:len(p):len(p)], step) }

// A Difference is a value that differs from the baseline. For a list it holds only the differing
// elements, unless order matters.
type Difference struct {
	Path             Path
	Expected, Actual any  // nil if absent
	Hidden           bool // the value is a secret; Expected and Actual are nil
}

// A Gap is a path that could not be compared.
type Gap struct {
	Path Path
	Why  Why
}

// Why is the reason for a Gap.
type Why string

// The reasons why a path could not be compared.
const (
	Secret Why = "its value is a secret"
	Untold Why = "AWS does not tell it"
)

// A Comparison is the result of comparing one resource.
type Comparison struct {
	Differences []Difference
	Gaps        []Gap
}

// Properties are the top-level properties that differ, in order.
func (c Comparison) Properties() []string {
	var names []string
	seen := map[string]bool{}
	for _, d := range c.Differences {
		if name := d.Path.Property(); !seen[name] {
			seen[name] = true
			names = append(names, name)
		}
	}
	return names
}

// Baseline returns the properties that a resource is expected to have: those that were read from
// AWS and saved in state (row.Observed), plus any of the template's properties that are not among
// them.
func Baseline(row *state.Resource) *value.Object {
	if row.Observed == nil {
		return row.Properties
	}
	baseline := row.Observed.Clone()
	for name, v := range row.Properties.All() {
		if !baseline.Has(name) {
			baseline.Set(name, v)
		}
	}
	return baseline
}

// Compare compares a resource's baseline with the properties read from AWS.
func Compare(row *state.Resource, read *value.Object) Comparison {
	return compare(row, read, row.ProvisionedBy == state.ByCloudControl)
}

// CompareModel is like [Compare], but assumes that model has every property that is set and not
// write-only, as a Cloud Control read does. A declared property that is missing from model
// therefore counts as removed, not as unreadable.
func CompareModel(row *state.Resource, model *value.Object) Comparison {
	return compare(row, model, true)
}

func compare(row *state.Resource, read *value.Object, complete bool) Comparison {
	typ, known := schema.Lookup(row.ResourceType)
	if !known {
		typ = &schema.Type{}
	}
	c := comparer{typ: typ, observed: row.Observed != nil, complete: complete && known, ignoredPaths: map[string]bool{}, declared: row.Properties, dnsNames: catalog.Of(row.ResourceType).DNSNames}
	shape := &schema.Property{Properties: typ.Properties}
	for _, p := range slices.Concat(typ.ReadOnly, typ.WriteOnly) {
		c.ignoredPaths[p] = true
	}
	if !c.observed {
		c.object(shape, place{}, row.Properties, read)
		return c.Comparison
	}
	c.object(shape, place{}, row.Observed, read)
	c.observed = false
	for name, v := range row.Properties.All() {
		switch at := (place{}).member(name); {
		case row.Observed.Has(name), c.ignoredPaths[name]:
		// A property is left out of the saved baseline if the secrets in it could not be located
		// for redaction. Report it as not comparable.
		case containsSecret(v):
			c.gap(at, Secret)
		case read.Value(name) != nil && !c.transformed(at, row.Properties, read.Value(name)):
			c.value(shape.Member(name), at, v, read.Value(name))
		}
	}
	return c.Comparison
}

// A place is the current position in a comparison, as both a display path and a schema path.
type place struct {
	path   Path
	schema string
	// userKey is set if the last path element is a map key that the user chose, such as the name of
	// an environment variable. Rules that depend on a property's name do not apply to it.
	userKey bool
	// defaulted is set inside a JSON document to which AWS adds default values.
	defaulted bool
}

// name is the name of the innermost property.
func (p place) name() string {
	for _, step := range slices.Backward(p.path) {
		if name, ok := step.(string); ok {
			return name
		}
	}
	return ""
}

func (p place) member(name string) place { return p.step(name, name) }

func (p place) element(i int) place { return p.step(i, "*") }

func (p place) step(step any, inSchema string) place {
	if p.schema != "" {
		inSchema = p.schema + "/" + inSchema
	}
	return place{path: p.path.to(step), schema: inSchema, defaulted: p.defaulted}
}

type comparer struct {
	Comparison
	typ      *schema.Type
	observed bool
	complete bool // the read returns every property that is set; see CompareModel
	// declared holds the template's properties. Their dynamic references and masks show which paths
	// hold secrets.
	declared     *value.Object
	ignoredPaths map[string]bool // read-only and write-only schema paths
	dnsNames     []string
}

// readOrWriteOnly reports whether a property is read-only or write-only, and therefore not
// compared. Some schemas write a path through a list as A/B instead of A/*/B, so both forms are
// tried.
func (c *comparer) readOrWriteOnly(at place) bool {
	return c.ignoredPaths[at.schema] || c.ignoredPaths[strings.ReplaceAll(at.schema, "/*/", "/")]
}

func (c *comparer) differ(at place, expected, actual any) {
	d := Difference{Path: at.path, Expected: expected, Actual: actual}
	if containsSecret(expected) || containsSecret(valueAt(c.declared, at.path)) {
		d.Expected, d.Actual, d.Hidden = nil, nil, true
	}
	c.Differences = append(c.Differences, d)
}

// valueAt returns the value at path in v, or nil if an object lacks a member on the path. If the
// path cannot be followed into a list or a scalar, it returns that list or scalar.
func valueAt(v any, path Path) any {
	for _, step := range path {
		switch in := v.(type) {
		case *value.Object:
			name, _ := step.(string)
			v = in.Value(name)
		case []any:
			i, ok := step.(int)
			if !ok || i >= len(in) {
				return v
			}
			v = in[i]
		default:
			return v
		}
	}
	return v
}

func (c *comparer) gap(at place, why Why) { c.Gaps = append(c.Gaps, Gap{at.path, why}) }

// value compares two values that are both present.
func (c *comparer) value(shape *schema.Property, at place, want, is any) {
	if standsForSecret(want) {
		c.gap(at, Secret)
		return
	}
	if shape == nil || shape.JSON || freeForm(shape) {
		want, is = document(want), document(is)
	}
	switch w := want.(type) {
	case *value.Object:
		if o, ok := is.(*value.Object); ok {
			before := c.Comparison
			c.object(shape, at, w, o)
			if _, inList := at.path[len(at.path)-1].(int); inList && w.Has("Value") && len(c.Differences) > len(before.Differences) {
				c.Comparison = before
				// For a list element such as {Name, Value}, report the whole element. The name
				// tells the user which value changed, and determines whether the value is hidden as
				// a secret.
				c.differ(at, w, o)
			}
			return
		}
	case []any:
		if l, ok := is.([]any); ok {
			c.list(shape, at, w, l)
			return
		}
	}
	switch {
	case equalScalars(want, is), c.unset(at, want) && c.unset(at, is), c.sameDNSName(at, want, is):
	case c.normalized(shape, at, want, is):
	default:
		c.differ(at, want, is)
	}
}

func (c *comparer) object(shape *schema.Property, at place, want, is *value.Object) {
	if was, now := soleEmptyMember(want), soleEmptyMember(is); at.schema != "" && was != "" && now != "" && was != now {
		c.differ(at, want, is)
		return
	}
	whole := hasUserDefinedKeys(shape)
	want = schemaSpelling(shape, want, is)
	if isPolicyDocument(want) || isPolicyDocument(is) {
		want, is = canonical(want), canonical(is)
		shape = &schema.Property{Properties: map[string]*schema.Property{"Statement": {Type: "array", Unordered: true}}}
	}
	for name, w := range want.All() {
		next := at.member(name)
		if shape != nil && shape.Properties[name] == nil && shape.Values != nil {
			next = at.step(name, "*")
			next.userKey = true
		}
		v, there := is.Get(name)
		switch {
		case c.readOrWriteOnly(next), at.tagMap() && isSystemTag(name), c.transformed(next, want, v):
		case there && v != nil:
			c.value(shape.Member(name), next, w, v)
		default:
			c.missing(next, w, !whole && !next.userKey)
		}
	}
	for name, v := range is.All() {
		next := at.member(name)
		if want.Has(name) || c.readOrWriteOnly(next) || c.unset(next, v) || onlySystemTags(next, v) || at.tagMap() && isSystemTag(name) {
			continue
		}
		if c.observed && at.schema == "" && c.declared.Has(name) {
			// The template declares this property, but the drift baseline that was read from AWS
			// lacks it. The compare function checks it against the template afterwards.
			continue
		}
		if c.observed || at.schema != "" && whole && !defaultMember(at, is, name) {
			c.differ(next, nil, v)
		}
	}
}

// missing handles a value that the baseline has but AWS did not return: it reports drift, reports a
// [Gap], or ignores the value. inSchema is false inside maps and JSON documents, from which AWS
// omits no members.
func (c *comparer) missing(at place, want any, inSchema bool) {
	switch {
	case c.unset(at, want) || onlySystemTags(at, want):
	case c.observed:
		c.differ(at, want, nil)
	case standsForSecret(want):
		c.gap(at, Secret)
	case inSchema && !c.zeroIsSet(at) && (meansDisabled(want) || c.unreadable(at, want)):
	case len(at.path) == 1 && !c.complete,
		inSchema && (at.named(credentials...) || slices.Contains(c.typ.CreateOnly, at.schema)):
		c.gap(at, Untold)
	default:
		c.differ(at, want, nil)
	}
}

// hasUserDefinedKeys reports whether an object's schema lists no properties, as for a map or a JSON
// document. The members of such an object are assumed to come from the user, not from AWS defaults.
func hasUserDefinedKeys(shape *schema.Property) bool {
	return shape == nil || len(shape.Properties) == 0
}

// standsForSecret reports whether v is a placeholder for a secret: either [secret.Masked] or a
// string with a {{resolve:...}} dynamic reference.
func standsForSecret(v any) bool {
	text, _ := v.(string)
	return text == secret.Masked || strings.Contains(text, "{{resolve:")
}

// containsSecret reports whether v contains a masked value or a dynamic reference at any depth.
func containsSecret(v any) bool {
	switch v := v.(type) {
	case []any:
		for _, m := range v {
			if containsSecret(m) {
				return true
			}
		}
	case *value.Object:
		for _, m := range v.All() {
			if containsSecret(m) {
				return true
			}
		}
	}
	return standsForSecret(v)
}
