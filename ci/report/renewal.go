package report

import (
	"fmt"
	"slices"

	"github.com/org/cdkd-action/engine/plan"
)

// renewalNote returns a phrase that explains the renewal of a capture, or "". It names one cause, because
// the rows of the captured resources show them all.
func (in *scope) renewalNote(r plan.Renewal) string {
	if r.Overdue {
		return words("renewed because an earlier run changed what it captured")
	}
	if len(r.Values) == 0 {
		return ""
	}
	v := r.Values[max(0, slices.IndexFunc(r.Values, func(v plan.CapturedValue) bool { return !v.Unknown }))]
	lead := "renewed because"
	if v.Unknown {
		lead = "renewed if"
	}
	if v.Source.LogicalID == "" {
		return words(fmt.Sprintf("%s a value changes in the %s of ", lead, v.Property)) + in.path(v.LogicalID)
	}
	return words(fmt.Sprintf("%s the %s of ", lead, attributeName(v.Source))) + in.path(v.Source.LogicalID) +
		words(fmt.Sprintf(" changes in the %s of ", v.Property)) + in.path(v.LogicalID)
}

func attributeName(ref plan.Reference) string {
	switch ref.Attribute {
	case "":
		return "ID"
	case "Arn":
		return "ARN"
	}
	return ref.Attribute
}
