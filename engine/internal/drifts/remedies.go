package drifts

import (
	"fmt"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/internal/catalog"
	"github.com/org/cdkd-action/engine/internal/run"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/advice"
	"github.com/org/cdkd-action/internal/stackname"
)

// remedies returns the commands that resolve the drift that the stack still has. Each changes only
// that stack, and has this run's ignore patterns. Restoring comes first, because it has a deadline.
func (c *comparison) remedies() (all []result.DriftRemedy) {
	var changed []*result.DriftedResource
	var deleted, restorable []string
	for i := range c.result.Resources {
		r := &c.result.Resources[i]
		switch {
		case !r.Drifted(), r.Settled && !c.options.DryRun:
		case r.Drift == result.DriftFound:
			changed = append(changed, r)
		case catalog.Of(r.Type).Restore == nil:
			deleted = append(deleted, r.LogicalID)
		default:
			all, restorable = append(all, c.restore(r)...), append(restorable, r.LogicalID)
		}
	}
	all = append(all, c.revertOrAccept(changed)...)
	if deleted != nil {
		all = append(all, c.recreate("Recreate the deleted resources, without their data", deleted))
	}
	for _, id := range restorable {
		all = append(all, c.recreate("Only if AWS can no longer restore "+id+", recreate it, without its data", []string{id}))
	}
	return all
}

// restore returns the steps that recover a resource. AWS reports one that is scheduled for deletion
// as missing, so they are advised for every deleted resource of its type.
func (c *comparison) restore(r *result.DriftedResource) (all []result.DriftRemedy) {
	for _, step := range catalog.Of(r.Type).Restore {
		if holds(step.If, c.recorded.Stack.Inventory.Row(r.LogicalID)) {
			all = append(all, result.DriftRemedy{Purpose: fmt.Sprintf(step.Purpose, r.LogicalID), Command: step.Command + advice.Words(r.PhysicalID, "--region", c.result.Region)})
		}
	}
	return all
}

// recreate's deploy asks for approval, because the reader's app may differ from the deployed one.
func (c *comparison) recreate(purpose string, ids []string) result.DriftRemedy {
	s := c.result
	orphan := advice.Command("state orphan", slices.Concat([]string{s.Name, "--stack-region", s.Region}, repeated("--resource", ids), []string{"--yes"})...)
	return result.DriftRemedy{
		Purpose: purpose + ", from a checkout of the deployed commit",
		Command: orphan + " && " + advice.Command("deploy", stackname.Top(s.Name), "--exclusively", "--require-approval", "any-change"),
		Effect:  &result.DriftEffect{Action: result.RecreateDeleted, Resources: ids},
	}
}

func (c *comparison) revertOrAccept(changed []*result.DriftedResource) []result.DriftRemedy {
	declared, accepted := &result.DriftEffect{Action: result.RevertDeclared}, &result.DriftEffect{Action: result.AcceptDrift}
	undeclared, protective := &result.DriftEffect{Action: result.RevertUndeclared}, &result.DriftEffect{Action: result.RevertUndeclared}
	var protections []string
	for _, r := range changed {
		named := DriftOptions{Mode: result.DriftRevert, Resources: []string{r.LogicalID}}
		whole := c.resolution(r, named)
		named.DeclaredOnly = true
		cautious, before := c.resolution(r, named), len(protections)
		if r.Partly && !c.options.DryRun {
			done := among(c.resolution(r, c.options).selected)
			whole.selected, cautious.selected = slices.DeleteFunc(whole.selected, done), slices.DeleteFunc(cautious.selected, done)
		}
		for _, d := range whole.selected {
			if whole.protects(d) {
				protections = append(protections, r.LogicalID+"."+d.Path.String())
			}
		}
		if len(cautious.selected) > 0 {
			c.addRevert(declared, cautious)
		}
		switch {
		case len(protections) > before:
			c.addRevert(protective, whole)
		case len(whole.selected) > len(cautious.selected):
			c.addRevert(undeclared, whole)
		}
		if !c.resolution(r, DriftOptions{Mode: result.DriftAccept}).empty() {
			accepted.Resources = append(accepted.Resources, r.LogicalID)
		}
	}
	all := []result.DriftRemedy{
		c.remedy("Revert declared values and restorable settings", declared, "--revert", "--declared-only"),
		c.remedy("Revert undeclared values, unless another tool manages them", undeclared, "--revert"),
		c.remedy("Revert "+strings.Join(protections, ", ")+" too, which can lose data or a protection", protective, "--revert"),
		c.remedy("Keep the changes, and then update the app to match", accepted, "--accept"),
	}
	return slices.DeleteFunc(all, func(r result.DriftRemedy) bool { return r.Effect.Resources == nil })
}

func (c *comparison) addRevert(effect *result.DriftEffect, r resolution) {
	effect.Resources = append(effect.Resources, r.result.LogicalID)
	for _, risk := range c.risks(r) {
		effect.Risks = run.AppendUnique(effect.Risks, result.DriftRisk{LogicalID: r.result.LogicalID, Message: risk})
	}
}

// remedy names the resources wherever the command would otherwise change more than its effect says.
func (c *comparison) remedy(purpose string, effect *result.DriftEffect, flags ...string) result.DriftRemedy {
	s := c.result
	args := slices.Concat([]string{s.Name, "--stack-region", s.Region, "--exclusively"}, flags)
	for _, id := range effect.Resources {
		switch {
		case c.hasNested: // a nested stack could have the same logical ID
			args = append(args, "--resource", s.Name+":"+id)
		case c.only != nil, effect.Action == result.RevertUndeclared:
			args = append(args, "--resource", id)
		}
	}
	if effect.Action == result.AcceptDrift && len(c.options.Checks) > 0 { // a revert never acts on them
		args = append(args, "--drift-checks", strings.Join(c.options.Checks, ","))
	}
	args = append(args, repeated("--drift-ignore", c.options.Ignore)...)
	return result.DriftRemedy{Purpose: purpose, Command: advice.Command("drift", args...), Effect: effect}
}

func repeated(flag string, values []string) (args []string) {
	for _, v := range values {
		args = append(args, flag, v)
	}
	return args
}
