// Package basebranch tells reports what the base branch does to a resource that a pull request changes too.
// No digest depends on it.
package basebranch

import "github.com/org/cdkd-action/engine/plan"

// A Property is the base branch's pending change of a property that the pull request's plan also changes.
type Property struct {
	New      any  // not redacted; nil if the base branch removes the property
	SameEdit bool // both branches make exactly the same change, also where they use expressions
}

// Properties holds pending changes by the name of their property.
type Properties map[string]Property

// A Holder is a value of [plan.Change.Internal] that knows the base branch's changes.
type Holder interface{ BaseProperties() Properties }

// Of returns the pending changes of c's resource, or nil.
func Of(c *plan.Change) Properties {
	holder, ok := c.Internal.(Holder)
	if !ok {
		return nil
	}
	return holder.BaseProperties()
}
