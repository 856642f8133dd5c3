package report

import (
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/value"
)

// removalOutcome describes the value that a property has in AWS after it is removed from the
// template: unchanged, cleared or reset to its default.
func removalOutcome(r plan.Removal) string {
	text := oneLine(shorten(unmark(value.JSON(expand(r.Value))), maxValueLength))
	switch {
	case r.Kept:
		return "stays " + text
	case r.Value == nil:
		return "(cleared)"
	}
	return text + " " + isDefault
}

func removalNode(r plan.Removal) *value.Object {
	o := value.NewObject("path", r.Path, "kept", r.Kept)
	if r.Value != nil {
		o.Set("value", r.Value)
	}
	return o
}
