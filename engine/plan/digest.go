package plan

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"hash"
	"maps"
	"slices"

	"github.com/org/cdkd-action/engine/value"
)

// Digest returns the hexadecimal SHA-256 hash of the plan. It covers the stack, region and account;
// each change's physical ID, properties, policies and provider; the outputs; and nested plans.
//
// Reviewers approve the digest. An approved deploy plans again under the lock and continues only if
// the digest matches. The digest therefore includes everything that can affect a resource, and
// excludes ordering, time and unchanged resources. Values are hashed individually and cannot be
// recovered, but salt the digest before publishing it if they could be guessed.
func (p *Plan) Digest() string {
	d := digest{sha256.New()}
	d.plan(p.FromState())
	return hex.EncodeToString(d.Sum(nil))
}

// Note adds a value to [Change.Behind], so that [Plan.Digest] changes when the value does. Use it
// for a value that affects the change but is not displayed, such as a parameter inside an
// unevaluated function.
func (c *Change) Note(name string, v any) {
	if c.Behind == nil {
		c.Behind = map[string]any{}
	}
	c.Behind[name] = v
}

type digest struct{ hash.Hash }

// text writes fields with length prefixes, so that the encoding is unambiguous.
func (d digest) text(fields ...string) {
	for _, f := range fields {
		fmt.Fprintf(d, "%d:%s", len(f), f)
	}
	fmt.Fprint(d, "\n")
}

func (d digest) plan(p *Plan) {
	d.text("plan", "1", p.Stack, p.Region+p.Account)
	for _, c := range sortedBy(p.Changes, func(c *Change) string { return c.LogicalID }) {
		if c.Action != NoChange {
			d.change(c)
		}
	}
	for _, m := range sortedBy(p.Moves, func(m Move) string { return m.From.String() }) {
		d.text("move", m.From.String(), m.To.String(), m.Type, m.PhysicalID)
	}
	outputs := sortedBy(p.Outputs, func(o OutputChange) string { return o.Name })
	for _, o := range outputs {
		d.text("output", o.Name, string(o.Action), fmt.Sprint(o.Export, o.Unresolved, o.OldRedacted),
			sum(o.Old, o.HasOld), sum(o.New, o.HasNew && !o.Unresolved))
	}
	d.behind(p.Behind)
	for _, child := range sortedBy(p.Children, func(p *Plan) string { return p.Stack }) {
		if child.Changed() {
			d.plan(child)
		}
	}
	d.text("end")
}

func (d digest) change(c *Change) {
	d.text("change", c.LogicalID, c.Type, string(c.Action), c.PhysicalID, c.DeletionPolicy, c.UpdateReplacePolicy,
		c.Route.ProvisionedBy, fmt.Sprint(c.Route.Returning, c.ChildChanged))
	if c.Untold {
		d.text("untold")
	}
	if c.Recreate != "" {
		d.text("recreate", string(c.Recreate))
	}
	d.behind(c.Behind)
	// Hash all properties of a new resource. The second condition matches a change of resource
	// type, which also creates a resource.
	if c.Action == Create || (len(c.Properties) == 1 && c.Properties[0].New == c.Type) {
		d.text("create", sum(c.Desired, true))
	}
	for _, p := range sortedBy(c.Properties, func(p PropertyChange) string { return p.Path }) {
		d.text("property", p.Path, fmt.Sprint(p.Replaces, p.MayReplace, p.Propagated, p.Carried, p.Unresolved, p.NoEcho, p.Uncertain),
			sum(p.Old, p.HasOld), sum(p.New, p.HasNew))
	}
	for _, a := range sortedBy(c.Attributes, func(a AttributeChange) string { return a.Name }) {
		d.text("attribute", a.Name, a.Old, a.New)
	}
}

func (d digest) behind(all map[string]any) {
	for _, name := range slices.Sorted(maps.Keys(all)) {
		d.text("behind", name, sum(all[name], true))
	}
}

func sortedBy[E any](list []E, key func(E) string) []E {
	return slices.SortedStableFunc(slices.Values(list), func(a, b E) int { return cmp.Compare(key(a), key(b)) })
}

// HashValue hashes a value, regardless of the order of its members.
func HashValue(v any) string { return sum(v, true) }

// sum hashes a value. It returns "" for an absent one.
func sum(v any, has bool) string {
	if !has {
		return ""
	}
	h := sha256.Sum256(canonical(nil, v))
	return hex.EncodeToString(h[:])
}

// canonical writes a value with members sorted by name.
func canonical(b []byte, v any) []byte {
	switch v := v.(type) {
	case *value.Object:
		members := maps.Collect(v.All())
		b = append(b, '{')
		for _, k := range slices.Sorted(maps.Keys(members)) {
			b = canonical(append(canonical(b, k), ':'), members[k])
			b = append(b, ',')
		}
		return append(b, '}')
	case []any:
		b = append(b, '[')
		for _, m := range v {
			b = append(canonical(b, m), ',')
		}
		return append(b, ']')
	case json.Number:
		return append(b, v...)
	}
	return append(b, value.JSON(v)...)
}
