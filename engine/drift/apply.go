package drift

import (
	"slices"

	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
)

// Apply accepts or reverts drift by copying values between two sets of properties. It returns a
// copy of the first set in which each path that differs in c has its value from the second set.
// Lists are replaced whole. takes, if set, selects the paths to change.
func Apply(to, from *value.Object, c Comparison, takes func(Path) bool) *value.Object {
	out := to.Clone()
	if out == nil {
		out = &value.Object{}
	}
	for _, d := range c.Differences {
		if takes == nil || takes(d.Path) {
			apply(out, from, d.Path)
		}
	}
	return out
}

func apply(to, from *value.Object, path Path) {
	name, _ := path[0].(string)
	v, there := from.Get(name)
	if len(path) > 1 {
		inner, ok1 := to.Value(name).(*value.Object)
		source, ok2 := v.(*value.Object)
		if ok1 && ok2 {
			apply(inner, source, path[1:])
			return
		}
	}
	if there {
		to.Set(name, value.Clone(v))
	} else {
		to.Delete(name)
	}
}

// Accepted returns a resource's declared properties, except that the listed properties take their
// values from the drift baseline where it differs, as it can after drift was accepted. An update
// sends each property whole, so sending only the declared value would undo the accepted drift.
func Accepted(row *state.Resource, properties []string) *value.Object {
	baseline := Baseline(row)
	c := Compare(&state.Resource{ResourceType: row.ResourceType, Properties: row.Properties}, baseline)
	return Apply(row.Properties, baseline, c, func(at Path) bool { return slices.Contains(properties, at.Property()) })
}

// Revert returns the old and new properties for an update that reverts drift. Both start from the
// declared properties. At each drifted path, from has the value that was read from AWS, and to has
// the declared value or, if the template declares none, the baseline's value. Unlike [Check.Revert],
// it does not preserve the other live values.
func Revert(declared, baseline, read *value.Object, c Comparison) (from, to *value.Object) {
	return Apply(declared, read, c, nil), Apply(declared, baseline, c, func(at Path) bool { return !Declares(declared, at) })
}

// Declares reports whether properties determines the value at path. Lists and scalars are declared
// as a whole, so any path that leads into one counts as declared.
func Declares(properties *value.Object, path Path) bool {
	name, _ := path[0].(string)
	v, there := properties.Get(name)
	if !there || len(path) == 1 {
		return there
	}
	if inner, ok := v.(*value.Object); ok {
		return Declares(inner, path[1:])
	}
	return true
}
