package drifts

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/drift"
	"github.com/org/cdkd-action/engine/internal/model/restype"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/analysis/exposure"
	"github.com/org/cdkd-action/internal/analysis/loss"
	"github.com/org/cdkd-action/internal/cfn/catalog"
)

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
	return loss.For(i.plan("", undeclared), loss.Skip) != nil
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

// risks returns what a revert can cost: data, capacity, availability and access. together has all that
// the same command reverts.
func (c *comparison) risks(r resolution, together []resolution) (all []string) {
	p := r.plan(r.result.LogicalID, among(r.selected))
	all = r.dataRisks(p)
	for _, d := range r.selected {
		all = run.AppendUnique(all, r.disruptions(c.redacted(d, r.host.row))...)
	}
	uploadsCode := r.host.row.ProvisionedBy == state.ByCloudControl || slices.Contains(r.properties(), "Architectures") || slices.Contains(r.properties(), "Runtime")
	if uploadsCode && slices.Contains(r.audit.Properties(), "Code") {
		all = append(all, "the update can upload the app's code again, over the changed code")
	}
	var access []string
	if !slices.ContainsFunc(r.selected, func(d drift.Difference) bool { return d.Hidden }) { // the rules could show a secret
		access = c.accessChanges(p)
	}
	for _, name := range r.properties() {
		concern := catalog.ConcernOf(name)
		if controls := concern == catalog.Access || concern == catalog.Exposure; controls && access == nil {
			all = append(all, "changing "+name+" can remove access that is in use")
		}
	}
	return slices.Concat(all, access, stageRisks(r, together))
}

// dataRisks returns the losses of a revert. It also names the first value that is protected for another
// reason than one of those losses. Each property is named once.
func (r resolution) dataRisks(p *plan.Plan) (all []string) {
	found, skipped := loss.For(p, loss.Drift), loss.For(p, loss.Skip)
	protected := slices.IndexFunc(r.selected, func(d drift.Difference) bool {
		explains := func(f loss.Finding) bool { return f.Property == "" || f.Property == d.Path.Property() }
		return r.protects(d) && !slices.ContainsFunc(skipped, explains)
	})
	if protected >= 0 {
		path := r.selected[protected].Path
		found = slices.DeleteFunc(found, func(f loss.Finding) bool { return f.Property == path.Property() })
		all = append(all, path.String()+" may protect its data or limit its permissions")
	}
	for _, f := range found {
		all = append(all, f.Why)
	}
	return all
}

// disruptions describes how the revert of a difference affects a running app.
func (i *inspection) disruptions(d drift.Difference) (all []string) {
	path := d.Path.Dotted()
	switch catalog.ImpactOf(path) {
	case catalog.Hardware:
		all = append(all, "changing "+path+" can restart the resource immediately")
	case catalog.Traffic:
		if d.Actual != nil || d.Hidden {
			all = append(all, "changing "+d.Path.Property()+" can redirect or drop traffic")
		}
	case catalog.Release:
		all = append(all, "changing "+path+" replaces the running release")
	default:
		all = lostCapacity(d.Path, d.Actual, revertedValue(d))
	}
	if catalog.EnablesKey(i.host.row.ResourceType, path, text(d.Expected)) {
		all = append(all, "enables the key again, so anyone who has it regains access")
	}
	for _, fact := range catalog.OwnersOf(i.host.row.ResourceType) {
		if fact.Rule == catalog.Raises { // a revert keeps the raised value
			continue
		}
		if fact.SharesList() || fact.Rule == catalog.Scales || fact.Type == restype.BucketNotifications || !overlap(path, fact.Path) {
			continue
		}
		for _, o := range i.host.owners(fact, nil) {
			if fact.Rule != catalog.Sets || ownValues(o.row, fact.From...) != nil {
				all = append(all, d.Path.Property()+" returns to the value that this stack last deployed, without later changes by "+o.name)
			}
		}
	}
	return all
}

// lostCapacity describes the capacities that fall when the value at a path changes.
func lostCapacity(at drift.Path, from, to any) (all []string) {
	if members, ok := from.(*value.Object); ok && to == nil {
		for name, v := range members.All() {
			all = append(all, lostCapacity(append(slices.Clone(at), name), v, nil)...)
		}
	}
	// Reserved concurrency is also an upper limit, which is how a function is stopped in an incident.
	if at.Dotted() == "ReservedConcurrentExecutions" && from != nil && to == nil {
		return []string{fmt.Sprintf("changes %s from %s to none, so the function has neither that limit nor that reserve", at, text(from))}
	}
	if catalog.IsOptionalLimit(at.Dotted()) && from != nil && to == nil {
		return []string{fmt.Sprintf("removes the limit of %s that %s sets, so the load can rise", text(from), at)}
	}
	n := numbers([]any{from, cmp.Or(text(to), "0")})
	if catalog.ImpactOf(at.Dotted()) == catalog.Capacity && len(n) == 2 && n[1] < n[0] {
		all = append(all, fmt.Sprintf("lowers %s from %s to %s", at, text(from), cmp.Or(text(to), "its default")))
	}
	return all
}

func (c *comparison) accessChanges(p *plan.Plan) (all []string) {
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
		text := effect + " " + rule.What
		if rule.Who != "" {
			text += " for " + rule.Who
		}
		if rule.On != "" {
			text += " on " + rule.On
		}
		// All other references are resolved in state. What still looks like one is a policy variable.
		text = strings.ReplaceAll(text, "${"+rule.Change.LogicalID+"}", "this resource")
		all = append(all, c.env.Mask(text))
	}
	return all
}
