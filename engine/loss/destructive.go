package loss

import (
	"slices"

	"github.com/org/cdkd-action/engine/plan"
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
)

// Destructive returns the destructive changes of a plan, without those of its nested stacks. Each
// change maps to the reasons why it is destructive. The list is nil if the action itself, such as a
// delete, is the reason.
func Destructive(p *plan.Plan, rule Rule) map[*plan.Change][]string {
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
			if why := reasons(c); why != nil {
				all[c] = why
			} else if regeneratesSecret(c) {
				all[c] = []string{"a new random value overwrites the secret's current value"}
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

// regeneratesSecret reports whether an update edits how a secret's value is generated. It is not among
// the losses of [Of], which plan comments of earlier releases must match.
func regeneratesSecret(c *plan.Change) bool {
	return c.Type == "AWS::SecretsManager::Secret" && slices.ContainsFunc(c.Properties, func(p plan.PropertyChange) bool {
		edited := p.HasNew && !p.NoEcho && !p.Carried
		return p.Path == "GenerateSecretString" && edited
	})
}
