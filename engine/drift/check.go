package drift

import (
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/cfn/catalog"
	"github.com/org/cdkd-action/internal/cfn/schema"
)

// A Check holds what is needed to compare a resource, and to accept or revert its drift.
type Check struct {
	Row      *state.Resource
	Live     *value.Object // the properties read from AWS
	Complete bool          // see [CompareModel]
	Ignore   []Pattern
	// Owner, if set, names the resource or service that explains a difference, or returns "". It is
	// asked about each added or missing list element separately. entry is the live list element that
	// contains the difference, or nil.
	Owner func(d Difference, entry *value.Object) string
	// Limit, if set, returns a difference's [Difference.Limit], or nil. entry is as for Owner.
	Limit func(d Difference, entry *value.Object) any
	// CanonicalUsers maps the IDs of CloudFront origin access identities to their S3 canonical user IDs.
	CanonicalUsers map[string]string
}

func (k Check) excuses() bool { return k.Owner != nil || k.Ignore != nil }

// Compare compares the baseline with the live properties.
func (k Check) Compare() Comparison {
	c := k.comparer()
	c.resource()
	return c.Comparison
}

// Accept returns the baseline after the selected drift is accepted: the live properties, with the
// baseline's value wherever a difference is owned, ignored or not selected.
func (k Check) Accept(selected func(Difference) bool) *value.Object {
	c := k.comparer()
	c.undo = func(d Difference, kind ExcuseKind) bool { return kind != "" || !selected(d) }
	return c.resource()
}

// Revert returns the properties for an update that reverts the selected drift and preserves every
// other live value. to is complete, and has the template's secret references and write-only values.
// from has the live values of the properties that change; the others are the same as in to.
func (k Check) Revert(selected func(Difference) bool) (from, to *value.Object) {
	c := k.comparer()
	c.undo = func(d Difference, kind ExcuseKind) bool { return kind == "" && selected(d) }
	c.toLimit = true
	reverted := c.resource()
	live := k.unchanged()

	// Comparing the result with the template finds the members that AWS does not return.
	declared := Check{Row: &state.Resource{ResourceType: k.Row.ResourceType, Properties: k.Row.Properties}, Live: reverted, Complete: k.Complete}.comparer()
	declared.undo, declared.request = never, &request{}
	changing := slices.DeleteFunc(slices.Clone(c.Differences), func(d Difference) bool { return !selected(d) })
	for _, d := range changing {
		declared.request.reverted = append(declared.request.reverted, d.Path.Dotted()+".")
	}
	sent := declared.resource()

	from, to = &value.Object{}, &value.Object{}
	for name, v := range k.Row.Properties.All() {
		to.Set(name, v)
	}
	// Some APIs need unchanged properties too, so those that differ and stay get their live values.
	for _, name := range c.Properties() {
		set(to, name, sent.Value(name))
	}
	for _, e := range c.Excused {
		set(to, e.Path.Property(), sent.Value(e.Path.Property()))
	}
	for _, name := range (Comparison{Differences: changing}).Properties() {
		set(from, name, withoutOmitted(live.Value(name), to.Value(name)))
	}
	return from, to
}

func never(Difference, ExcuseKind) bool { return false }

// unchanged returns the live properties without AWS's own tags.
func (k Check) unchanged() *value.Object {
	c := k.comparer()
	c.undo = never
	return c.resource()
}

// A request holds the dotted paths that a revert changes, each with a final dot.
type request struct{ reverted []string }

// omits reports whether a request leaves out an undeclared member of a declared structure. AWS
// returns members that it does not accept. replaced is set if a declared member is absent.
func (r *request) omits(c *comparer, at place, v any, replaced bool) bool {
	if c.restated(at) {
		return !replaced
	}
	if slices.Contains(c.typ.ReadOnly, at.schema) {
		return true
	}
	changes := slices.ContainsFunc(r.reverted, func(path string) bool { return strings.HasPrefix(path, at.path.Dotted()+".") })
	return !changes && isBlank(v) && c.unset(at, v)
}

// isBlank reports whether v is an empty string, or a list or object that sets nothing.
func isBlank(v any) bool { return v == "" || (!scalars([]any{v}) && meansUnset(v)) }

// withoutOmitted removes from a live value the blank members that a request omits, so that the update
// does not take them for removed settings.
func withoutOmitted(live, sent any) any {
	members, ok1 := live.(*value.Object)
	kept, ok2 := sent.(*value.Object)
	if !ok1 || !ok2 {
		return live
	}
	out := &value.Object{}
	for name, v := range members.All() {
		if kept.Has(name) || !isBlank(v) {
			out.Set(name, withoutOmitted(v, kept.Value(name)))
		}
	}
	return out
}

func (k Check) comparer() *comparer {
	typ, known := schema.Lookup(k.Row.ResourceType)
	if !known {
		typ = &schema.Type{}
	}
	c := &comparer{
		typ: typ, observed: k.Row.Observed != nil, complete: k.Complete && known, ignoredPaths: map[string]bool{},
		declared: k.Row.Properties, dnsNames: catalog.Of(k.Row.ResourceType).DNSNames, check: k, canonicalUsers: k.CanonicalUsers,
	}
	for _, p := range slices.Concat(typ.ReadOnly, typ.WriteOnly) {
		c.ignoredPaths[p] = true
	}
	return c
}

// resource compares all properties.
func (c *comparer) resource() *value.Object {
	row, live := c.check.Row, c.check.Live
	shape := &schema.Property{Properties: c.typ.Properties, Recent: c.typ.Recent}
	if !c.observed {
		return c.object(shape, place{}, row.Properties, live).(*value.Object)
	}
	baseline, unsettled := &value.Object{}, c.unsettled()
	for name, v := range row.Observed.All() {
		if !slices.Contains(unsettled, name) {
			baseline.Set(name, v)
		}
	}
	out := c.object(shape, place{}, baseline, live).(*value.Object)
	c.observed = false
	for name, v := range row.Properties.All() {
		switch at := (place{}).member(name); {
		case baseline.Has(name), c.ignoredPaths[name]:
		case slices.Contains(unsettled, name) && live.Value(name) == nil:
			set(out, name, c.oneSided(shape.Member(name), at, v, nil))
		// A property is left out of the saved baseline if the secrets in it could not be located
		// for redaction. Report it as not comparable.
		case containsSecret(v) && !slices.Contains(unsettled, name):
			c.gap(at, Secret)
		case live.Value(name) != nil && !c.transformed(at, row.Properties, live.Value(name)):
			set(out, name, c.value(shape.Member(name), at, v, live.Value(name)))
		}
	}
	return out
}
