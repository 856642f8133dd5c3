package drifts

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/drift"
	"github.com/org/cdkd-action/engine/exposure"
	"github.com/org/cdkd-action/engine/internal/catalog"
	"github.com/org/cdkd-action/engine/internal/run"
	"github.com/org/cdkd-action/engine/loss"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/engine/value"
)

// A resolution is the part of one resource's drift that is accepted or reverted.
type resolution struct {
	*inspection
	result   *result.DriftedResource
	selected []drift.Difference
	left     string // why the other differences stay; "" if there are none
}

// settle records that the selected differences are resolved.
func (r resolution) settle() {
	r.result.Settled, r.result.Partly, r.result.Left = r.left == "", r.left != "", r.left
}

func (r resolution) properties() []string {
	return drift.Comparison{Differences: r.selected}.Properties()
}

// resolvable returns the drift that can be accepted or reverted, whichever was requested. It sets
// Left for the rest, and the risks of a revert.
func (c *comparison) resolvable() (all []resolution) {
	for i := range c.result.Resources {
		r := &c.result.Resources[i]
		if r.Drift == result.DriftDeleted {
			r.Left = "the resource was deleted: remove it from state, and the next deploy recreates it"
		}
		if r.Drift != result.DriftFound {
			continue
		}
		res := c.resolution(r)
		refusal := revertRefusal(res)
		if c.options.Mode == result.DriftAccept {
			refusal = acceptRefusal(res)
		}
		switch {
		case res.selected == nil:
			r.Left = res.left
		case refusal != "":
			r.Left = refusal
		default:
			r.Left, all = res.left, append(all, res)
			if c.options.Mode == result.DriftRevert {
				r.Risks = c.risks(res)
			}
		}
	}
	return all
}

// resolution selects the differences of a resource that the options allow to resolve.
func (c *comparison) resolution(r *result.DriftedResource) resolution {
	res := resolution{result: r, inspection: c.inspected[r.LogicalID]}
	var reasons []string
	paths := map[string][]string{}
	for _, d := range res.Differences {
		reason := ""
		switch {
		case res.unverified(d):
			reason = res.doubt()
		case c.options.Mode == result.DriftAccept:
		case c.options.DeclaredOnly && res.needsPlainRevert(d):
			reason = "not declared, and declared-only is set"
		case c.options.Resources == nil && res.protects(d):
			reason = "not declared, and a revert could lose data or a protection; name the resource to revert it"
		}
		if reason == "" {
			res.selected = append(res.selected, d)
		} else {
			reasons, paths[reason] = run.AppendUnique(reasons, reason), append(paths[reason], d.Path.String())
		}
	}
	for i, reason := range reasons {
		reasons[i] = strings.Join(paths[reason], ", ") + ": " + reason
	}
	res.left = strings.Join(reasons, "; ")
	return res
}

// needsPlainRevert reports whether declared-only leaves a difference.
func (i *inspection) needsPlainRevert(d drift.Difference) bool {
	return d.Undeclared && !catalog.Restorable(i.check.Row.ResourceType, d.Path.Property())
}

var (
	backupTag   = regexp.MustCompile(`(?i)backup|snapshot`)
	deleteGuard = regexp.MustCompile(`(?i)(delete|deletion|termination)_?protect|DisableApiTermination`)
	switchedOff = regexp.MustCompile(`(?i)^(\{"\w+":)?(null|false|\[\]|\{\}|"(|false|disabled|inactive|none)")\}?$`)
)

// protects reports whether a difference is an undeclared value whose revert would lose data, backups
// or versions, or remove deletion protection, encryption or a permissions boundary.
func (i *inspection) protects(d drift.Difference) bool {
	property := d.Path.Property()
	switchedOn := func(d drift.Difference) bool { return d.Hidden || !switchedOff.MatchString(value.JSON(d.Actual)) }
	switch concern := catalog.ConcernOf(property); {
	case !d.Undeclared:
		return false
	case concern == catalog.Boundary, concern == catalog.Backup, deleteGuard.MatchString(d.Path.Dotted()):
		return switchedOn(d)
	// Encryption settings exclude each other, so restoring one can remove another.
	case concern == catalog.Encryption:
		return slices.ContainsFunc(i.Differences, func(other drift.Difference) bool {
			return other.Undeclared && catalog.ConcernOf(other.Path.Property()) == concern && switchedOn(other)
		})
	case strings.HasSuffix(property, "Tags"): // backup plans select resources by tag
		keys := []any{d.Path.Dotted()}
		if len(d.Path) == 1 {
			keys = append(keys, d.Actual)
		}
		return switchedOn(d) && backupTag.MatchString(value.JSON(keys))
	}
	undeclared := func(other drift.Difference) bool { return other.Undeclared && other.Path.Property() == property }
	return loss.Of(i.plan("", undeclared)) != nil
}

// plan describes the revert of some differences as an update.
func (i *inspection) plan(logicalID string, selected func(drift.Difference) bool) *plan.Plan {
	from, to := i.check.Revert(selected)
	change := &plan.Change{LogicalID: logicalID, Type: i.check.Row.ResourceType, Action: plan.Update, Desired: to}
	reverted := slices.DeleteFunc(slices.Clone(i.Differences), func(d drift.Difference) bool { return !selected(d) })
	for _, name := range (drift.Comparison{Differences: reverted}).Properties() {
		p := plan.PropertyChange{Path: name, Old: from.Value(name), HasOld: from.Has(name), New: to.Value(name), HasNew: to.Has(name)}
		if name == catalog.Of(change.Type).Expiry && to.Object(name).Value("Enabled") == false {
			p.New, p.HasNew = nil, false
		}
		change.Properties = append(change.Properties, p)
	}
	return &plan.Plan{Changes: []*plan.Change{change}}
}

// risks returns what a plan would warn of for a revert: losses, and changes of access.
func (c *comparison) risks(r resolution) (all []string) {
	p := r.plan(r.result.LogicalID, among(r.selected))
	for _, l := range loss.Of(p) {
		all = append(all, l.Why)
	}
	for _, d := range r.selected {
		if all == nil && r.protects(d) {
			all = append(all, d.Path.String()+" may protect its data or limit its permissions")
		}
	}
	if slices.ContainsFunc(r.selected, func(d drift.Difference) bool { return d.Hidden }) {
		return all // the rules could show a secret
	}
	for _, rule := range exposure.Of(p) {
		effect := "no longer allows"
		switch {
		case rule.Added && rule.Deny:
			continue
		case rule.Added:
			effect = "allows"
		case rule.Deny:
			effect = "no longer denies"
		}
		text := fmt.Sprintf("%s %s for %s", effect, rule.What, rule.Who)
		if rule.On != "" {
			text += " on " + rule.On
		}
		all = append(all, c.env.Mask(text))
	}
	return all
}
