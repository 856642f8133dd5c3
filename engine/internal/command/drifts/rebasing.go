package drifts

import (
	"cmp"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/drift"
	"github.com/org/cdkd-action/engine/internal/model/staterow"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/cfn/catalog"
	"github.com/org/cdkd-action/internal/cfn/schema"
)

// A rebasing corrects a baseline that was read right after a deploy. A property that it removes is
// compared with the template from then on.
type rebasing struct {
	rows          map[string]*state.Resource
	previous, row *state.Resource
	baseline      *value.Object
	mismatches    drift.Comparison // between the template and the read
}

// afterCreate removes the switches that a later call of the create had not visibly set yet.
func (r rebasing) afterCreate() {
	for _, d := range r.mismatches.Differences {
		if _, isSwitch := d.Actual.(bool); isSwitch {
			r.baseline.Delete(d.Path.Property())
		}
	}
	r.keepEnabled()
}

// keepEnabled corrects a resource that is enabled by default, and reads as disabled until it is ready.
func (r rebasing) keepEnabled() {
	const name = "Enabled"
	if catalog.Of(r.row.ResourceType).Removals[name].Default == "true" && r.baseline.Has(name) && !r.row.Properties.Has(name) {
		r.baseline.Set(name, true)
	}
}

// afterUpdate returns the undeclared properties whose changes become part of the baseline.
func (r rebasing) afterUpdate(actual *value.Object) (adopted []string) {
	previous := r.previous
	check := checkInStack(r.rows, previous, actual)
	since := check.Compare()
	changed, mismatched := since.Properties(), r.mismatches.Properties()
	if previous.Observed.Value("Enabled") == true {
		r.keepEnabled()
		changed = slices.DeleteFunc(changed, func(name string) bool { return name == "Enabled" && r.baseline.Value(name) == true })
	}
	for _, name := range staterow.Merge(previous.Properties, r.row.Properties).Keys() {
		if r.sent(name) {
			r.afterSending(name, slices.Contains(changed, name), r.baseline.Has(name) && foundEqual(since, name))
		}
	}
	for _, e := range since.Excused {
		if name := e.Path.Property(); e.Kind == drift.Owned && r.row.Properties.Has(name) && !r.sent(name) && previous.Observed.Has(name) {
			staterow.SetOrDelete(r.baseline, name, check.Accept(everything).Value(name))
		}
	}
	for _, name := range changed {
		declared, explicit := r.row.Properties.Has(name), r.explicitOnly(name)
		switch {
		case r.sent(name):
		case declared && r.baseline.Has(name) && !slices.Contains(mismatched, name) && !explicit:
		case !declared && !explicit:
			adopted = append(adopted, name)
		default:
			staterow.SetOrDelete(r.baseline, name, previous.Observed.Value(name))
		}
	}
	if previous.Observed == nil && !baselinePostponed(previous) {
		r.distrustAccess()
	}
	return adopted
}

// sent reports whether the deploy changed a property.
func (r rebasing) sent(name string) bool {
	return !value.Equal(r.previous.Properties.Value(name), r.row.Properties.Value(name))
}

// afterSending keeps the baseline from contradicting a property that the deploy changed. visible is
// set if the read differs from the previous baseline, and unchanged if it has the same value.
func (r rebasing) afterSending(name string, visible, unchanged bool) {
	typ, was := r.row.ResourceType, r.previous.Properties.Value(name)
	_, shared := catalog.SharedList(typ, name)
	// An update sends only the changed elements of these, so the others can still be drifted.
	byElement := name == "Tags" || (shared && catalog.ConcernOf(name).Grants())
	if !r.row.Properties.Has(name) {
		removal := catalog.Of(typ).Removals.For(name)
		hasOldValue := plan.Equal(nil, was, r.baseline.Value(name)) || (unchanged && r.awaitsRemoval(name, was, removal))
		stale := r.row.ProvisionedBy == state.BySDK && hasOldValue && removal.InDeploy(was) == removal
		_, isScalar := value.Text(was)
		switch {
		case stale && removal.Effect == catalog.Reset && removal.Default != "":
			r.baseline.Set(name, removal.Default.Value())
		case stale && removal.Effect == catalog.Clear && !isScalar, byElement:
			r.baseline.Delete(name)
		}
		return
	}
	contradicted := slices.ContainsFunc(r.mismatches.Differences, func(d drift.Difference) bool {
		_, lacksElements := d.Expected.([]any)
		// AWS never returns some members, so one that is absent is no evidence.
		return d.Path.Property() == name && (byElement || lacksElements || d.Actual != nil)
	})
	// A comparison with the template takes a member that was removed for one of AWS's additions.
	hasRemovedMember := unchanged && catalog.Vanishes(typ, name) && !hasDeclared(typ, name, was, r.row.Properties)
	if (!contradicted && !hasRemovedMember) || keepsAcceptedIndexes(r.previous, r.row, name) {
		return
	}
	// A new value that differs from the template may only be AWS's spelling of it, unless AWS has
	// returned this property as declared before.
	verbatim := was != nil && r.previous.Observed != nil && !slices.Contains(AgainstTemplate(r.rows, r.previous, r.previous.Observed).Properties(), name)
	if byElement || !visible || verbatim {
		r.baseline.Delete(name)
	}
}

// awaitsRemoval reports whether a removed property will read differently once its removal is visible. It
// will not if it already has the default, which AWS may return as what it stands for.
func (r rebasing) awaitsRemoval(name string, was any, removal catalog.Removal) bool {
	if removal.Effect == catalog.Reset {
		byDefault := removal.Default.Value()
		return !plan.Equal(nil, was, byDefault) && !hasDeclared(r.row.ResourceType, name, byDefault, r.baseline)
	}
	return catalog.Vanishes(r.row.ResourceType, name)
}

// hasDeclared reports whether properties has all of a declared value, in any spelling and with any additions.
func hasDeclared(typ, name string, declared any, properties *value.Object) bool {
	return drift.CompareModel(staterow.New(typ, "", value.NewObject(name, declared)), properties).Differences == nil
}

// foundEqual reports whether a comparison has no difference, excused or not, and no gap in a property.
func foundEqual(c drift.Comparison, name string) bool {
	return !slices.Contains(c.Properties(), name) &&
		!slices.ContainsFunc(c.Excused, func(e drift.Excused) bool { return e.Path.Property() == name }) &&
		!slices.ContainsFunc(c.Gaps, func(g drift.Gap) bool { return g.Path.Property() == name })
}

// explicitOnly reports whether a change to a property is drift even if it is first seen after an
// update. That holds for all properties after a routine update. After another one it holds for tags,
// for what the update preserved, and for security settings, except where the update set a related one.
func (r rebasing) explicitOnly(name string) bool {
	sent := slices.DeleteFunc(slices.Clone(staterow.Merge(r.previous.Properties, r.row.Properties).Keys()), func(name string) bool { return !r.sent(name) })
	if r.isRoutine(sent) || name == "Tags" || name == catalog.Of(r.row.ResourceType).Preserved {
		return true
	}
	if r.hasServiceLinkedRole(name) {
		return false
	}
	return catalog.ConcernOf(name).Security() && !slices.ContainsFunc(sent, func(other string) bool { return follows(name, other) })
}

// hasServiceLinkedRole reports whether a property names a service-linked role, now or until it was unset.
// A service sets that role when it needs one, as ECS does for a service that gets a load balancer.
func (r rebasing) hasServiceLinkedRole(name string) bool {
	role := cmp.Or(r.baseline.String(name), r.previous.Observed.String(name))
	return slices.Contains(catalog.RoleProperties, name) && strings.Contains(role, "AWSServiceRoleFor")
}

// isRoutine reports whether an update sent only code and tags, which no default depends on.
func (r rebasing) isRoutine(sent []string) bool {
	if cmp.Or(r.previous.ProvisionedBy, state.BySDK) != cmp.Or(r.row.ProvisionedBy, state.BySDK) {
		return false // the other provider reads other properties
	}
	tags := []string{"Tags"}
	if typ, ok := schema.Lookup(r.row.ResourceType); ok {
		tags = append(tags, typ.TagProperty)
	}
	return !slices.ContainsFunc(sent, func(name string) bool {
		return !slices.Contains(tags, name) && catalog.ImpactOf(name) != catalog.Release
	})
}

// follows reports whether AWS changes a security setting along with another property. A KMS key
// turns off a queue's default encryption, and an instance lists its groups by ID and by name.
func follows(setting, other string) bool {
	if catalog.ConcernOf(setting) == catalog.Encryption {
		return catalog.ConcernOf(other) == catalog.Encryption
	}
	return setting == "SecurityGroups" && other == "SecurityGroupIds"
}

// distrustAccess gives undeclared access settings the values of a new resource. Without an earlier
// baseline, nothing shows that other values were intended.
func (r rebasing) distrustAccess() {
	typ := r.row.ResourceType
	for _, name := range slices.Clone(r.baseline.Keys()) {
		if !catalog.ConcernOf(name).Grants() || r.row.Properties.Has(name) {
			continue
		}
		if _, shared := catalog.SharedList(typ, name); shared {
			r.baseline.Delete(name)
		} else if removal := catalog.Of(typ).Removals[name]; removal.Effect == catalog.Reset {
			r.baseline.Set(name, removal.Default.Value())
		}
	}
}
