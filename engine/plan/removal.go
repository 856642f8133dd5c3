package plan

import (
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/cfn/catalog"
)

// A Removal describes what happens in AWS when a property, or a member of one, is removed from the
// template.
type Removal struct {
	Path  string // member names joined by dots
	Kept  bool   // true if AWS keeps the old value, false if the property is reset
	Value any    // the value in AWS after the update; nil if the property is cleared
}

// Removals returns what happens in AWS, where that is known, to each part of property p that the
// update removes from the template.
func (c *Change) Removals(p PropertyChange) (removals []Removal) {
	if (c.Action != Update && c.Action != MayReplace) || c.Route.ProvisionedBy != state.BySDK || !p.HasOld || Intrinsic(p.New) {
		return nil
	}
	entry := catalog.Of(c.Type)
	if p.Path == entry.AttributeList.Property {
		return c.attributeRemovals(entry.AttributeList, p)
	}
	old, new := value.NewObject(p.Path, p.Old), value.NewObject()
	for name, v := range c.Desired.All() { // a row can depend on another property
		new.Set(name, v)
	}
	new.Set(p.Path, p.New)
	for path, row := range entry.Removals.Between(old, new) {
		if !slices.ContainsFunc(removals, func(outer Removal) bool { return strings.HasPrefix(path, outer.Path+".") }) {
			was := catalog.At(old, path)
			removals = appendOutcome(removals, path, row.InDeploy(was), was)
		}
	}
	return removals
}

// attributeRemovals implements [Change.Removals] for a property that is a list of Key and Value
// pairs. It describes each key that was removed from the list.
func (c *Change) attributeRemovals(list catalog.AttributeList, p PropertyChange) (removals []Removal) {
	old, _ := byKey(p.Old)
	new, known := byKey(p.New)
	if !known {
		return nil
	}
	for key, v := range old.All() {
		if !new.Has(key) {
			removals = appendOutcome(removals, p.Path+"."+key, list.Removal(key, c.Desired), v)
		}
	}
	return removals
}

// byKey converts a list of Key and Value pairs to an object. known is false if the list or one of
// its keys is unresolved.
func byKey(v any) (values *value.Object, known bool) {
	list, known := v.([]any)
	values = value.NewObject()
	for _, element := range list {
		attribute, _ := element.(*value.Object)
		if key := attribute.String("Key"); key != "" {
			values.Set(key, attribute.Value("Value"))
		} else {
			known = false
		}
	}
	return values, known || v == nil
}

func appendOutcome(removals []Removal, path string, row catalog.Removal, old any) []Removal {
	switch {
	case row.Stays():
		return append(removals, Removal{Path: path, Kept: true, Value: old})
	case row.Effect == catalog.Reset:
		return append(removals, Removal{Path: path, Value: row.Default.Value()})
	case row.Effect == catalog.Clear, row.Effect == catalog.Preset:
		return append(removals, Removal{Path: path})
	}
	return removals
}

// KeepsValue reports whether a property was removed from the template but keeps its value in AWS.
func (c *Change) KeepsValue(p PropertyChange) bool {
	return c.Action == Update && slices.ContainsFunc(c.Removals(p), func(r Removal) bool { return r.Kept && r.Path == p.Path })
}
