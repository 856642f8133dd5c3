package drifts

import (
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/advice"
	"github.com/org/cdkd-action/internal/stackname"
)

// remedies returns the commands that resolve the drift that the stack still has. Each changes only
// that stack, and has this run's ignore patterns.
func (c *comparison) remedies() (all []result.DriftRemedy) {
	s := c.result
	var deleted, declared, undeclared, protective, changed, protections []string
	for _, r := range s.Resources {
		if !r.Drifted() || r.Settled && !c.options.DryRun {
			continue
		}
		if r.Drift == result.DriftDeleted {
			deleted = append(deleted, "--resource", r.LogicalID)
			continue
		}
		name := []string{"--resource", r.LogicalID}
		if c.hasNested { // a nested stack could have the same logical ID
			name[1] = s.Name + ":" + r.LogicalID
		}
		found, before := c.inspected[r.LogicalID], len(protections)
		differences := slices.DeleteFunc(slices.Clone(found.Differences), found.unverified)
		for _, d := range differences {
			if found.protects(d) {
				protections = append(protections, r.LogicalID+"."+d.Path.String())
			}
		}
		open := len(differences)
		differences = slices.DeleteFunc(differences, found.needsPlainRevert)
		partlyDone := r.Partly && !c.options.DryRun
		if len(differences) > 0 && !partlyDone {
			declared = append(declared, name...)
		}
		switch {
		case len(protections) > before:
			protective = append(protective, name...)
		case len(differences) < open:
			undeclared = append(undeclared, name...)
		}
		if open > 0 {
			changed = append(changed, name...)
		}
	}
	add := func(purpose string, resources []string, flags ...string) {
		if resources == nil {
			return
		}
		args := slices.Concat([]string{s.Name, "--stack-region", s.Region, "--exclusively"}, flags)
		for _, pattern := range c.options.Ignore {
			args = append(args, "--drift-ignore", pattern)
		}
		all = append(all, result.DriftRemedy{Purpose: purpose, Command: advice.Command("drift", args...)})
	}
	// The advice of a run that was limited to some resources stays limited to them.
	limited := func(resources []string, flags ...string) []string {
		if c.only == nil {
			return flags
		}
		return append(flags, resources...)
	}
	add("Revert declared values and restorable settings", declared, limited(declared, "--revert", "--declared-only")...)
	add("Revert undeclared values, unless another tool manages them", undeclared, append([]string{"--revert"}, undeclared...)...)
	add("Revert "+strings.Join(protections, ", ")+" too, which can lose data or a protection", protective, append([]string{"--revert"}, protective...)...)
	add("Keep the changes, and then update the app to match", changed, limited(changed, "--accept")...)
	if deleted != nil {
		top := stackname.Top(s.Name)
		orphan := advice.Command("state orphan", slices.Concat([]string{s.Name, "--stack-region", s.Region}, deleted, []string{"--yes"})...)
		all = append(all, result.DriftRemedy{Purpose: "Recreate the deleted resources, without their data", Command: orphan + " && " + advice.Command("deploy", top, "--exclusively")})
	}
	return all
}
