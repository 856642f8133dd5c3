package planner

import (
	"regexp"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/internal/model/staterow"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/cfn/catalog"
)

// The CDK gives a capture, such as a Lambda version, a new logical ID when the template's text changes. It
// cannot do so when only the value of an expression changes, so the plan renews the capture: it replaces it
// under the same logical ID. Stages and aliases follow by reference, before the cleanup deletes anything.

var endsInHash = regexp.MustCompile(`[0-9a-f]{32}$`)

// planRenewals notes in p.input the captures that the plan outdates, so that the recomputed plan also
// updates their dependents. It reports whether it changed p.input.
func (p *Plan) planRenewals() (changed bool) {
	for i, r := range p.input.Desired {
		if catalog.Of(r.Type).Captures.Host == "" || r.Renewal.Planned() {
			continue
		}
		action := p.Plan.Change(r.LogicalID).Action
		if action == plan.Create || action == plan.Replace || !p.followsContent(r) {
			continue
		}
		renewal := plan.Renewal{Values: p.changingValues(r), Overdue: p.isOutdated(r)}
		p.input.Desired[i].Renewal, changed = renewal, changed || renewal.Planned()
	}
	return changed
}

// followsContent reports whether the app means a capture to have the latest content. It does not if the CDK
// did not hash its logical ID, or if another capture may be the latest. An exported one cannot follow,
// because an export that is in use must not change.
func (p *Plan) followsContent(capture plan.Resource) bool {
	mayBeLatest := func(other plan.Resource) bool {
		isSibling := other.Type == capture.Type && other.LogicalID != capture.LogicalID && sameHost(capture, other)
		return isSibling && (endsInHash.MatchString(other.LogicalID) || p.compared.Row(other.LogicalID) == nil)
	}
	exported := p.exports(func(ref plan.Reference) bool { return ref.LogicalID == capture.LogicalID })
	return endsInHash.MatchString(capture.LogicalID) && !exported && !slices.ContainsFunc(p.input.Desired, mayBeLatest)
}

// exports reports whether a matching reference is exported: by the stack, through its parents, or to another region.
func (p *Plan) exports(matches func(plan.Reference) bool) bool {
	for _, r := range p.input.Desired {
		if r.Type == catalog.CrossRegionWriter && slices.ContainsFunc(p.References(r.Written), matches) {
			return true
		}
	}
	return slices.ContainsFunc(p.input.Outputs, func(o plan.Output) bool {
		if !slices.ContainsFunc(o.References, matches) {
			return false
		}
		if o.Exported || p.parent == nil {
			return o.Exported
		}
		output := plan.Reference{LogicalID: p.target.ParentLogicalID, Attribute: "Outputs." + o.Name}
		return p.parent.exports(func(ref plan.Reference) bool { return ref == output })
	})
}

// sameHost reports whether other is the API or function of a capture, or belongs to it too.
func sameHost(capture, other plan.Resource) bool {
	host := catalog.Of(capture.Type).Captures.Host
	return value.Equal(capture.Written.Value(host), other.Written.Value(host)) ||
		slices.ContainsFunc(capture.References[host], func(ref plan.Reference) bool { return ref.LogicalID == other.LogicalID })
}

// capturedBy returns the resources that a capture covers, and that a deploy changes before it.
func (p *Plan) capturedBy(capture plan.Resource) (parts []plan.Resource) {
	for _, r := range p.input.Desired {
		_, listed := catalog.Of(capture.Type).Captures.Properties[r.Type]
		if listed && sameHost(capture, r) && p.Waits.Reaches(capture.LogicalID, r.LogicalID) {
			parts = append(parts, r)
		}
	}
	return parts
}

// ChangesCaptured reports whether a resource is a capture of values that the plan may change. A capture
// that an earlier run took then lacks those values.
func (p *Plan) ChangesCaptured(logicalID string) bool {
	return len(p.changingValues(p.desired(logicalID))) > 0
}

// desired returns a resource of the template, or the zero value.
func (p *Plan) desired(logicalID string) plan.Resource {
	for _, r := range p.input.Desired {
		if r.LogicalID == logicalID {
			return r
		}
	}
	return plan.Resource{}
}

// changingValues returns the values of expressions that a capture covers and that the plan may change.
func (p *Plan) changingValues(capture plan.Resource) (all []plan.CapturedValue) {
	for _, part := range p.capturedBy(capture) {
		c, written := p.Plan.Change(part.LogicalID), p.Scope.Resource(part.LogicalID).Properties
		for _, property := range c.Properties {
			if !catalog.Of(capture.Type).Captures.Has(part.Type, property.Path) {
				continue
			}
			eachExpression(written.Value(property.Path), property.Old, c.Desired.Value(property.Path), func(expression, before, after any) {
				v, changes := p.compareExpression(expression, before, after)
				v.LogicalID, v.Property = part.LogicalID, property.Path
				if changes && !slices.Contains(all, v) {
					all = append(all, v)
				}
			})
		}
	}
	return all
}

// compareExpression reports whether the value of an expression may change. A secret cannot be compared, so it
// does not count.
func (p *Plan) compareExpression(expression, before, after any) (v plan.CapturedValue, changes bool) {
	if staterow.HasSecret(before) || staterow.HasSecret(after) {
		return v, false
	}
	for _, ref := range p.References(expression) {
		if source := p.Plan.Change(ref.LogicalID); source != nil && source.Moves(ref.Attribute) {
			return plan.CapturedValue{Source: ref, Unknown: true}, true
		}
	}
	v.Unknown = plan.Unresolved(after)
	return v, !plan.Equal(nil, value.Stringify(before), value.Stringify(after))
}

// eachExpression visits the smallest parts of a property's old and new value that come from an expression in
// written. Literal edits do not count, because the CDK has already decided whether they need a new capture.
func eachExpression(written, before, after any, visit func(expression, before, after any)) {
	if !plan.Unresolved(written) && !value.Contains(written, isDynamicReference) {
		return
	}
	oldMembers, wasObject := before.(*value.Object)
	newMembers, isObject := after.(*value.Object)
	if wasObject && isObject && !plan.Intrinsic(after) {
		for _, name := range staterow.Merge(oldMembers, newMembers).Keys() {
			eachExpression(writtenMember(written, name), oldMembers.Value(name), newMembers.Value(name), visit)
		}
		return
	}
	oldItems, _ := before.([]any)
	newItems, _ := after.([]any)
	if len(newItems) == 0 || len(newItems) != len(oldItems) {
		visit(written, before, after)
		return
	}
	for i := range newItems {
		eachExpression(writtenItem(written, i, len(newItems)), oldItems[i], newItems[i], visit)
	}
}

// writtenItem returns the template's text for item i of a list of n, or the whole text if it has no such list.
func writtenItem(written any, i, n int) any {
	if items, _ := written.([]any); len(items) == n {
		return items[i]
	}
	return written
}

// writtenMember returns the template's text for a member of an object, which a function may produce as a whole.
func writtenMember(written any, name string) any {
	if o, ok := written.(*value.Object); ok && !plan.Intrinsic(o) {
		return o.Value(name)
	}
	return written
}

func isDynamicReference(text string) bool { return strings.Contains(text, "{{resolve:") }
