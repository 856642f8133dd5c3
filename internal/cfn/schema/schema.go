// Package schema provides the CloudFormation resource schemas: each type's properties, identifiers
// and replacement rules.
//
// The schemas are embedded, compressed per service and decoded on first use, so they need no
// DescribeType permission. See NOTICE for their source.
//
// They are a snapshot, so newer properties and types are missing. A failed lookup means unknown,
// not invalid.
package schema

import (
	"slices"
	"strings"
	"time"
)

// A Type is the part of a resource schema that the engine uses. A path consists of property names
// joined by "/", such as "Code/S3Bucket", with "*" for the elements of a list.
//
// Types are shared by everything in the process and must not be changed.
type Type struct {
	Name string

	Properties map[string]*Property // the top-level properties by name, including read-only ones
	Required   []string
	// Recent lists the top-level properties that AWS added recently; see [Property.Recent].
	Recent []string
	// Added lists the paths that earlier releases of the embedded schemas lacked.
	Added []string

	PrimaryIdentifier     []string // the identifier's properties, in the order of a composite ID
	RefIdentifier         []string // the properties that Ref returns; usually PrimaryIdentifier
	CreateOnly            []string
	ConditionalCreateOnly []string // properties whose change may replace the resource
	ReadOnly              []string // properties that AWS sets
	WriteOnly             []string // properties that cannot be read back
	SentOnChange          []string // the write-only properties that a patch omits while they are unchanged
	Attributes            []string // the sorted names that Fn::GetAtt accepts, such as Endpoint.Port
	TagProperty           string   // "" when the type takes no tags

	// Transforms are the schema's propertyTransform by path: JSONata expressions for
	// the value that AWS stores in place of the declared one.
	Transforms map[string]string

	// Timeout is the longest explicit timeoutInMinutes of the create, update and delete handlers, or 0.
	Timeout time.Duration

	// DeleteFirst is true for a type whose replacement cannot exist beside the
	// old resource.
	DeleteFirst bool
	// Provisionable is false for types that Cloud Control is known not to support, and for a few
	// that the engine deliberately never sends to it.
	Provisionable bool
}

// A Property describes the type and structure of one value. Properties can be recursive, so
// traverse one only alongside an actual value, which limits the depth.
type Property struct {
	Type       string               // string, integer, number, boolean, array or object; "" if several are allowed
	Properties map[string]*Property // the members, for an object with fixed keys
	Items      *Property            // the elements, for an array
	Values     *Property            // the values, for an object with arbitrary keys
	Unordered  bool                 // an array whose order means nothing
	JSON       bool                 // an object that may be given as its JSON text
	// Recent lists the members that AWS added after the main schema snapshot was taken, and that
	// come from a newer, supplementary source. The SDK providers were not written to handle them.
	Recent []string
}

// Lookup returns a type by its full name. It is cheap after the first type of
// a service, and may be called concurrently.
func Lookup(typeName string) (*Type, bool) { return embedded().lookup(typeName) }

// Names returns all type names, sorted. It decompresses the whole archive, which is too slow for a
// deploy; use it in tests and documentation.
func Names() []string { return embedded().names() }

// A Replacement says whether changing a property replaces its resource.
type Replacement int

// The effects of changing a property, from least to most disruptive.
const (
	InPlace Replacement = iota // the schema does not mark the property as create-only
	// MayReplace means that the property is conditionally create-only: AWS decides during the
	// update whether the change needs a replacement.
	MayReplace
	ReplaceBelow // replaces the resource only if a create-only member of the property changes
	Replaces
)

// Replaces returns the effect of changing a top-level property. For ReplaceBelow, CreateOnlyBelow
// returns the paths.
func (t *Type) Replaces(property string) Replacement {
	verdict := InPlace
	for _, p := range t.CreateOnly {
		switch top, _, nested := strings.Cut(p, "/"); {
		case top != property:
		case !nested:
			return Replaces
		default:
			verdict = ReplaceBelow
		}
	}
	if verdict == InPlace {
		for _, p := range t.ConditionalCreateOnly {
			if top, _, _ := strings.Cut(p, "/"); top == property {
				return MayReplace
			}
		}
	}
	return verdict
}

// CreateOnlyBelow returns the create-only paths inside a top-level property, relative to that
// property.
func (t *Type) CreateOnlyBelow(property string) []string { return below(t.CreateOnly, property) }

// ConditionalBelow is like CreateOnlyBelow, but returns the conditionally create-only paths. The
// path "" stands for the property itself.
func (t *Type) ConditionalBelow(property string) []string {
	list := below(t.ConditionalCreateOnly, property)
	for _, p := range t.ConditionalCreateOnly {
		if p == property {
			list = append(list, "")
		}
	}
	return list
}

func below(paths []string, property string) []string {
	var list []string
	for _, p := range paths {
		if rest, ok := strings.CutPrefix(p, property+"/"); ok {
			list = append(list, rest)
		}
	}
	return list
}

// Settable reports whether a template can set a top-level property: the type has it, and AWS does
// not set it itself.
func (t *Type) Settable(property string) bool {
	if t.Properties[property] == nil {
		return false
	}
	for _, p := range t.ReadOnly {
		if p == property {
			return false
		}
	}
	return true
}

// Resent reports whether a path is write-only, and must be in every patch.
func (t *Type) Resent(path string) bool {
	return slices.Contains(t.WriteOnly, path) && !slices.Contains(t.SentOnChange, path)
}

// At returns the shape at a path, nil when the type has none there. "*" steps
// into the elements of a list or map.
func (t *Type) At(path string) *Property {
	p := &Property{Properties: t.Properties}
	for _, name := range strings.Split(path, "/") {
		if p = p.Member(name); p == nil {
			return nil
		}
	}
	return p
}

// Member returns the shape of the named member of an object or map. The name "*" selects the
// elements of a list or map. Member returns nil if the shape is unknown or p is nil.
func (p *Property) Member(name string) *Property {
	switch {
	case p == nil:
		return nil
	case p.Properties[name] != nil:
		return p.Properties[name]
	case name == "*" && p.Items != nil:
		return p.Items
	}
	return p.Values
}
