// Package drift compares a resource's stored state with its current properties in AWS.
//
// Programs that deploy CDK apps should start at [github.com/org/cdkd-action/engine].
//
// The expected properties are called the baseline. An observed baseline was read from AWS earlier,
// usually after a deploy, so any difference from it is drift. Without one, the properties declared
// in the template are the baseline, and the comparison is lenient: additional values count as
// defaults, and AWS may have normalized the declared values. A declared property that an observed
// baseline lacks, or in which it names a principal by a unique ID, is also compared leniently.
//
// To avoid false alarms, the comparison ignores differences that mean nothing to AWS: the order of
// unordered lists, numbers as strings, equivalent policy documents, tags added by AWS, and values
// that mean "not set". A value that cannot be compared, such as a secret or a property that AWS
// does not return, is reported as such and never assumed equal.
//
// A difference is excused, and not drift, if AWS added the member or withdrew the attribute after the
// baseline was taken, or if a [Check] ignores it or knows its owner.
//
// The package makes no API calls and never exposes a secret's value.
package drift

import (
	"slices"
	"strconv"
	"strings"

	"github.com/org/cdkd-action/engine/secret"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/cfn/schema"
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

// Dotted formats the path without list indexes, as in Rules.Status.
func (p Path) Dotted() string {
	var names []string
	for _, step := range p {
		if name, ok := step.(string); ok {
			names = append(names, name)
		}
	}
	return strings.Join(names, ".")
}

func (p Path) to(step any) Path { return append(p[:len(p):len(p)], step) }

// A Difference is a value that differs from the baseline. For a list it holds only the differing
// elements, unless order matters.
type Difference struct {
	Path             Path
	Expected, Actual any  // nil if absent
	Hidden           bool // the value is a secret; Expected and Actual are nil
	// Undeclared is set if the template leaves the value open, as for a tag key that it lacks.
	Undeclared bool
	Security   bool // the property is a security setting
	// Limit is set for an autoscaled number beyond its limits. It is the nearest one, which a revert
	// sends in place of Expected.
	Limit any
}

// An Excused is a difference that is not drift.
type Excused struct {
	Difference
	Kind  ExcuseKind
	Owner string // the resource or service that made the change, if Kind is Owned
}

// An ExcuseKind says why a difference is not drift.
type ExcuseKind string

// The kinds of excuse.
const (
	Owned     ExcuseKind = "owned"
	Ignored   ExcuseKind = "ignored"
	New       ExcuseKind = "new-in-aws"
	Withdrawn ExcuseKind = "no-longer-in-aws"
)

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
	Excused     []Excused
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

// Compare compares a resource's baseline with the properties read from AWS.
func Compare(row *state.Resource, read *value.Object) Comparison {
	return Check{Row: row, Live: read, Complete: row.ProvisionedBy == state.ByCloudControl}.Compare()
}

// CompareModel is like [Compare], but assumes that model has every property that is set and not
// write-only, as a Cloud Control read does. A declared property that is missing from model
// therefore counts as removed, not as unreadable.
func CompareModel(row *state.Resource, model *value.Object) Comparison {
	return Check{Row: row, Live: model, Complete: true}.Compare()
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
	// determined is set below a value that the template declares as a whole, such as a policy.
	determined bool
	inPolicy   bool
	secret     bool          // the value must be hidden
	entry      *value.Object // the innermost list element of the live value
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

// pair is the place at which the expected element i is compared with a live element.
func (p place) pair(i int, live any) place {
	p = p.element(i)
	p.entry, _ = live.(*value.Object)
	return p
}

func (p place) step(step any, inSchema string) place {
	if p.schema != "" {
		inSchema = p.schema + "/" + inSchema
	}
	p.path, p.schema, p.userKey = p.path.to(step), inSchema, false
	return p
}

// A comparer walks an expected value and a live one. Its methods return the live value, with the
// differences that undo selects changed back.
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

	canonicalUsers map[string]string // see [Check.CanonicalUsers]

	check Check
	// undo selects differences to change back. kind is "" for drift. It may be nil.
	undo func(d Difference, kind ExcuseKind) bool
	// toLimit changes a difference back only as far as its [Difference.Limit].
	toLimit bool
	// request is set while the result of a revert is put in the template's terms; see [Check.Revert].
	request *request
}

// readOrWriteOnly reports whether a property is read-only or write-only, and therefore not
// compared. Some schemas write a path through a list as A/B instead of A/*/B, so both forms are
// tried.
func (c *comparer) readOrWriteOnly(at place) bool {
	return c.ignoredPaths[at.schema] || c.ignoredPaths[strings.ReplaceAll(at.schema, "/*/", "/")]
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
func containsSecret(v any) bool { return value.Contains(v, standsForSecret) }
