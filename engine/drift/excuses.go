package drift

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/cfn/catalog"
	"github.com/org/cdkd-action/internal/cfn/schema"
)

// A Pattern selects properties by resource type and path.
type Pattern struct {
	typ, path          *regexp.Regexp
	typeName, property string // as written
}

var (
	patternForm = regexp.MustCompile(`^(\*|[\w*]+(?:::[\w*@-]+)+):([^:\s].*)$`)
	listIndex   = regexp.MustCompile(`\[(\d+|\*)?\]`)
)

// ParsePattern parses Type:Path. The path covers everything below it, its list indexes are ignored,
// and * matches any text.
func ParsePattern(text string) (Pattern, error) {
	m := patternForm.FindStringSubmatch(strings.ToValidUTF8(text, ""))
	if m == nil {
		return Pattern{}, fmt.Errorf("expected Type:Path, such as AWS::SSM::Parameter:Value, got %q", text)
	}
	typ, path := m[1], listIndex.ReplaceAllString(m[2], "")
	property, _, _ := strings.Cut(path, ".")
	if lacksProperty(typ, property) {
		return Pattern{}, fmt.Errorf("%s has no property %q", typ, property)
	}
	glob := func(text, end string) *regexp.Regexp {
		return regexp.MustCompile("^" + strings.ReplaceAll(regexp.QuoteMeta(text), `\*`, ".*") + end)
	}
	return Pattern{glob(typ, "$"), glob(path, `($|\.)`), typ, property}, nil
}

func lacksProperty(typ, property string) bool {
	t, known := schema.Lookup(typ)
	audited := property != "" && property == catalog.AuditOf(typ).Property
	return known && t.Properties[property] == nil && !audited && !strings.Contains(property, "*")
}

// Type returns the pattern's type, which may contain wildcards.
func (p Pattern) Type() string { return p.typeName }

// AppliesTo reports whether the pattern can match a property of a resource type.
func (p Pattern) AppliesTo(typ string) bool {
	return p.typ != nil && p.typ.MatchString(typ) && !lacksProperty(typ, p.property)
}

// Matches reports whether the pattern covers a path of a resource type.
func (p Pattern) Matches(typ string, at Path) bool {
	return p.typ != nil && p.typ.MatchString(typ) && p.path.MatchString(at.Dotted())
}

// differ reports a difference, and returns the value to keep.
func (c *comparer) differ(at place, want, is any) any {
	d := c.difference(at, want, is)
	if c.check.Limit != nil {
		d.Limit = c.check.Limit(d, at.entry)
	}
	switch {
	case !c.report(at, d):
		return is
	case c.toLimit && d.Limit != nil:
		return d.Limit
	}
	return want
}

func (c *comparer) difference(at place, want, is any) Difference {
	return Difference{Path: at.path, Expected: want, Actual: is, Undeclared: !c.declares(at), Security: catalog.ConcernOf(at.path.Property()).Security()}
}

// report records a difference as drift or as excused, and says whether to undo it.
func (c *comparer) report(at place, d Difference) (undone bool) {
	if c.asDeclared(at, d) {
		return false
	}
	if excused, undone := c.excuse(at, d); excused {
		return undone
	}
	c.Differences = append(c.Differences, c.withoutSecret(at, d))
	return c.undo != nil && c.undo(d, "")
}

// asDeclared reports whether a live scalar, or a value that the baseline lacks, is the declared one.
// The baseline was then read before the deploy's change had propagated.
func (c *comparer) asDeclared(at place, d Difference) bool {
	inList := slices.ContainsFunc(at.path, func(step any) bool { _, ok := step.(int); return ok })
	if !c.observed || inList || d.Actual == nil || d.Undeclared {
		return false
	}
	if d.Expected != nil && !scalars([]any{d.Actual}) {
		return false
	}
	strict := c.try()
	strict.declared = nil
	return slices.ContainsFunc(c.declaredAt(at.path), func(v any) bool {
		return !containsSecret(v) && strict.equal(c.typ.At(at.schema), at, v, d.Actual)
	})
}

// excuse records a difference as excused if it is ignored or has an owner.
func (c *comparer) excuse(at place, d Difference) (excused, undone bool) {
	e := Excused{Difference: d, Kind: Ignored}
	if !slices.ContainsFunc(c.check.Ignore, func(p Pattern) bool { return p.Matches(c.check.Row.ResourceType, d.Path) }) {
		if c.check.Owner == nil {
			return false, false
		}
		e.Kind, e.Owner = Owned, c.check.Owner(d, at.entry)
		if e.Owner == "" {
			return false, false
		}
	}
	c.record(at, e)
	return true, c.undo != nil && c.undo(d, e.Kind)
}

func (c *comparer) record(at place, e Excused) {
	e.Difference = c.withoutSecret(at, e.Difference)
	c.Excused = append(c.Excused, e)
}

func (c *comparer) withoutSecret(at place, d Difference) Difference {
	if at.secret || containsSecret(d.Expected) || containsSecret(valueAt(c.declared, d.Path)) {
		d.Expected, d.Actual, d.Hidden = nil, nil, true
	}
	return d
}

// newMember reports whether AWS added a member of a structure to the model recently, so that a
// baseline may predate it.
func (c *comparer) newMember(parent *schema.Property, at place) bool {
	name := at.name()
	switch {
	case at.userKey, c.declaredAt(at.path) != nil:
		return false
	case parent.Properties[name] == nil, slices.Contains(catalog.Of(c.typ.Name).Introduced, at.schema):
		return true
	// The schema does not say whether AWS returns a member that is not set. If it does not, someone
	// has just set it, which must not go unnoticed for a security setting.
	case catalog.ConcernOf(at.path.Property()).Security():
		return false
	}
	return slices.Contains(parent.Recent, name) || slices.Contains(c.typ.Added, at.schema)
}

// newAttribute reports whether a key that a baseline's attribute list lacks is one that AWS added.
func (c *comparer) newAttribute(list place, key string, v any) bool {
	attributes := catalog.Of(c.typ.Name).AttributeList
	byDefault, known := attributes.Defaults[key]
	return list.schema == attributes.Property && !c.declares(list.member(key)) && (!known || equalScalars(byDefault, v))
}

// withdrawnAttribute reports whether a key that only a baseline's attribute list has is one that AWS
// stopped listing. No call can remove an attribute.
func (c *comparer) withdrawnAttribute(list place, key string) bool {
	return c.observed && list.schema == catalog.Of(c.typ.Name).AttributeList.Property && !c.declares(list.member(key))
}

// restated reports whether AWS may derive the member from another one.
func (c *comparer) restated(at place) bool {
	return slices.Contains(catalog.Of(c.typ.Name).Restated, at.schema)
}

// declares reports whether the template determines the value at a place.
func (c *comparer) declares(at place) bool { return at.determined || c.declaredAt(at.path) != nil }

// declaredAt returns the template's values at a path. AWS can reorder lists, so an index stands for
// every element.
func (c *comparer) declaredAt(path Path) []any {
	found := []any{c.declared}
	for _, step := range path {
		name, isName := step.(string)
		var next []any
		for _, v := range found {
			list, isList := document(v).([]any)
			o, _ := document(v).(*value.Object)
			switch {
			case !isName:
				next = append(next, value.AsList(document(v))...)
			case isList && byKey(list)[name] != nil:
				next = append(next, byKey(list)[name])
			case o.Value(name) != nil:
				next = append(next, o.Value(name))
			}
		}
		found = next
	}
	return found
}

// declaresElement reports whether the template lists an element of the baseline.
func (c *comparer) declaresElement(item *schema.Property, list place, element any) bool {
	lenient, at := c.try(), list.element(0)
	lenient.observed = false
	return slices.ContainsFunc(c.declaredAt(at.path), func(declared any) bool {
		if at.inPolicy {
			declared = withPrincipalOf(c.canonicalStatement(declared), element)
		}
		return lenient.equal(item, at, declared, element)
	})
}
