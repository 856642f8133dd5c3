package plan

import "slices"

// A Renewal says why a capture, such as a REST API's deployment or a Lambda version, is replaced although
// its own properties do not require it. It is empty for any other change.
type Renewal struct {
	// Values lists the captured values that the plan changes.
	Values []CapturedValue
	// Overdue is true if an earlier run changed a captured value, and ended before it replaced the capture.
	Overdue bool
}

// A CapturedValue is a changing value in a property that a capture covers.
type CapturedValue struct {
	LogicalID, Property string
	// Source is the reference through which the value follows another change. It is zero if there is none,
	// as for the value of a parameter.
	Source Reference
	// Unknown is true if the value may turn out to be unchanged.
	Unknown bool
}

// Action returns Replace, MayReplace, or NoChange if there is no reason for a renewal.
func (r Renewal) Action() Action {
	switch {
	case r.Overdue, slices.ContainsFunc(r.Values, func(v CapturedValue) bool { return !v.Unknown }):
		return Replace
	case len(r.Values) > 0:
		return MayReplace
	}
	return NoChange
}

// Planned reports whether there is a reason for a renewal.
func (r Renewal) Planned() bool { return r.Action() != NoChange }
