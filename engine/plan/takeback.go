package plan

import (
	"cmp"
)

// TakeBack turns a create into update, the change to an existing resource that the stack takes
// instead of creating one.
func (c *Change) TakeBack(update *Change) {
	c.InsteadOf = new(*c)
	c.Action, c.PhysicalID, c.Route = update.Action, update.PhysicalID, update.Route
	c.Properties, c.Attributes, c.ValueIntact = update.Properties, update.Attributes, update.ValueIntact
}

// TakesBack reports whether the change applies to an existing resource that is not in state under
// this logical ID.
func (c *Change) TakesBack() bool { return c.InsteadOf != nil }

// FromState returns the change that follows from the template and state alone, which is a create if
// the stack takes the resource back.
func (c *Change) FromState() *Change { return cmp.Or(c.InsteadOf, c) }

// FromState returns a copy of the plan with [Change.FromState] applied to all changes. Approvals
// cover this form, because the values read from AWS depend on the role and the time of the read.
func (p *Plan) FromState() *Plan {
	stable := *p
	stable.Changes, stable.Children = nil, nil
	for _, c := range p.Changes {
		stable.Changes = append(stable.Changes, c.FromState())
	}
	for _, child := range p.Children {
		stable.Children = append(stable.Children, child.FromState())
	}
	return &stable
}
