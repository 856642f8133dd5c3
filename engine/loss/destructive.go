package loss

import (
	"slices"

	"github.com/org/cdkd-action/engine/internal/catalog"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/value"
)

// A Rule selects the changes that count as destructive.
type Rule int

// The definitions of a destructive change.
const (
	// ForAlert selects the changes that can lose data or interrupt service. Reports show an alert
	// for these changes, and the fail-on input can fail the run on them. Replacing an immutable
	// revision, such as a Lambda version, does not count. Nor does retaining a resource, unless an
	// empty data store takes its place.
	ForAlert Rule = iota
	// ForApproval selects the changes that the cdk CLI considers destructive: all that may replace,
	// delete or retain a resource. It omits updates. It also omits [plan.Plan.Cleanup], which
	// finishes the work of earlier runs and is not subject to approval.
	ForApproval
	// ForDataLoss selects the part of ForAlert that can lose stored data. Resources whose content
	// comes from the template, such as SSM parameters, do not count.
	ForDataLoss
)

// Destructive returns the destructive changes of a plan, without those of its nested stacks. Each
// change maps to the reasons why it is destructive. The list is nil if the action itself, such as a
// delete, is the reason.
func Destructive(p *plan.Plan, rule Rule) map[*plan.Change][]string {
	if rule == ForDataLoss {
		return storedData(p, Destructive(p, ForAlert))
	}
	growth := map[string]int{}
	for _, c := range p.Changes {
		switch c.Action {
		case plan.Create:
			growth[c.Type]++
		case plan.Delete:
			growth[c.Type]--
		}
	}
	all := map[*plan.Change][]string{}
	for _, c := range p.Changes {
		replaced := c.Action == plan.Replace || c.Action == plan.MayReplace
		routine := plan.IsRevision(c.Type) && c.Retyped == "" && c.Recreate == "" && (replaced || growth[c.Type] >= 0)
		switch {
		case replaced, c.Action == plan.Delete:
			if rule == ForApproval || !routine {
				all[c] = nil
			}
		case c.Exchange == plan.Exchanged:
			all[c] = []string{"the app switches to an empty data store"}
		case rule == ForApproval:
			if c.Action == plan.Retain || c.Untold {
				all[c] = nil
			}
		case c.Action == plan.Update:
			if why := updateReasons(c); why != nil {
				all[c] = why
			}
		}
	}
	for _, c := range p.Cleanup {
		if rule == ForAlert && c.Action == plan.Delete && !plan.IsRevision(c.Type) {
			all[c] = nil
		}
	}
	return all
}

// updateReasons adds an overwritten secret to the reasons of [Of]. It is not among those, because it
// needs no approval, and plan comments of earlier releases must match them.
func updateReasons(c *plan.Change) []string {
	why := reasons(c)
	if reason := overwriteReason(c); reason != "" && !slices.Contains(why, overwrittenInTakeBack) {
		why = append(why, reason)
	}
	return why
}

// overwriteReason says how an edit of the template overwrites the value of a secret, or returns "".
func overwriteReason(c *plan.Change) string {
	entry := catalog.Of(c.Type)
	for _, p := range c.Properties {
		if entry.WritesValue(p.Path) && entry.IsCredential(p.Path) && edited(p) {
			return "the changed " + p.Path + " overwrites the secret's current value"
		}
	}
	return ""
}

// edited reports whether the template gives a property another value. A value that is only sent again,
// or that follows a reference, is not edited.
func edited(p plan.PropertyChange) bool {
	if !p.HasNew || p.NoEcho || p.Carried || p.Propagated {
		return false
	}
	// An expression that stays the same can still select another literal, as a changed mapping does.
	isLiteral := func(b plan.PropertyChange) bool { return b.HasNew && !b.Unresolved }
	return !value.Equal(p.Old, p.New) || p.Branches != nil && slices.ContainsFunc(*p.Branches, isLiteral)
}
