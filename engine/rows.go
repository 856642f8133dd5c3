package engine

import (
	"slices"

	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/provider"
	"github.com/org/cdkd-action/engine/schema"
	"github.com/org/cdkd-action/engine/secret"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/template"
	"github.com/org/cdkd-action/engine/value"
)

// made records a resource the moment that it exists, with those of its
// properties that cannot change. Should nothing more be learned of it, the
// next deploy finds the others missing, and puts them.
func (d *deployment) made(c *plan.Change, resolved template.Resolved, made provider.Created) {
	d.change(func(r *state.Record) { r.Set(c.LogicalID, d.madeRow(c, resolved, made)) })
}

func (d *deployment) madeRow(c *plan.Change, resolved template.Resolved, made provider.Created) *state.Resource {
	row := d.row(c, nil, made.PhysicalID, resolved.Stored.(*value.Object), nil, d.redact(made.Attributes))
	d.unfinish(row)
	row.OwnerTag = made.OwnerTag
	hide(row, made.NoEcho)
	return row
}

// unfinish makes a row that of a create which has not come to its end.
func (d *deployment) unfinish(row *state.Resource) {
	all := row.Properties
	row.Properties = fixedProperties(d.router, row.ResourceType, all)
	if !isCustom(row.ResourceType) && row.ResourceType != nestedType && all.Len() > row.Properties.Len() {
		row.Begun = all
	}
	row.Unready = d.settles(row.ResourceType, row.ProvisionedBy)
}

// begun is what the create of a row was sent with, if it has not come to its end; else nil.
func (d *deployment) begun(row *state.Resource) *value.Object {
	if row.Begun == nil || !value.Equal(row.Properties, fixedProperties(d.router, row.ResourceType, row.Begun)) { // another engine went on
		return nil
	}
	return row.Begun
}

// fixedProperties are those that a create settles for good.
func fixedProperties(router *provider.Router, typeName string, properties *value.Object) *value.Object {
	fixed := &value.Object{}
	if typ, ok := router.Schema(typeName); ok {
		unchangeable := unchangeable(router, typeName, properties)
		for name, v := range properties.All() {
			if typ.Replaces(name) != schema.InPlace || slices.Contains(unchangeable, name) {
				fixed.Set(name, v)
			}
		}
	}
	return fixed
}

// unchangeable are those of which no direct call makes an update.
func unchangeable(router *provider.Router, typeName string, properties *value.Object) []string {
	if driver := router.Driver(typeName); driver != nil {
		return driver.Fixed(properties)
	}
	return nil
}

// row is what to record of a resource. old is the row of a resource that was
// updated in place, nil for one that was made.
func (d *deployment) row(c *plan.Change, old *state.Resource, physicalID string, properties *value.Object, masked []secret.Path, attributes *value.Object) *state.Resource {
	row := &state.Resource{}
	if old != nil {
		row = old.Next()
	}
	row.PhysicalID, row.ResourceType, row.Properties, row.Attributes = physicalID, c.Type, properties, attributes
	row.Dependencies, row.ProvisionedBy = d.recorded[c.LogicalID], d.decisions[c.LogicalID].Route.ProvisionedBy
	row.DeletionPolicy, row.UpdateReplacePolicy = d.policies(c.LogicalID)
	for _, path := range masked {
		row.NoEchoLeaves = append(row.NoEchoLeaves, recordedPath(path))
	}
	return row
}

func recordedPath(path secret.Path) []any {
	out := make([]any, len(path))
	for i, step := range path {
		if n, ok := step.(int); ok {
			out[i] = value.Int(n)
		} else {
			out[i] = step
		}
	}
	return out
}

// record writes the row of a resource that was made or changed.
func (d *deployment) record(c *plan.Change, resolved template.Resolved, old *state.Resource, made provider.Created) {
	row := d.finishedRow(c, resolved, old, made)
	d.change(func(r *state.Record) { keepingMarks(r, c.LogicalID, row) })
}

// recordSettling writes that of one whose wait was let go. It lacks what can only be put later, so that
// the next deploy finds that missing; what no update can put comes with the wait.
func (d *deployment) recordSettling(c *plan.Change, resolved template.Resolved, made provider.Created, later []string) {
	later = slices.DeleteFunc(later, fixedProperties(d.router, c.Type, c.Desired).Has)
	row := d.finishedRow(c, sent(resolved, provider.Decision{Dropped: later}), nil, made)
	row.Unready = true
	d.change(func(r *state.Record) { r.Set(c.LogicalID, row) })
}

func (d *deployment) finishedRow(c *plan.Change, resolved template.Resolved, old *state.Resource, made provider.Created) *state.Resource {
	properties, leaves := resolved.Stored.(*value.Object), resolved.Masked
	if made.Effective != nil {
		if v, paths := d.e.config.Secrets.Redact(made.Effective, properties); paths == nil || d.place.MayMask(c.LogicalID) == nil {
			properties, leaves = v.(*value.Object), paths
		}
	}
	attributes := withoutEchoes(d.redact(made.Attributes), resolved)
	row := d.row(c, old, made.PhysicalID, properties, leaves, attributes)
	row.Sources, row.Dependencies = resolved.Sources, d.dependencies(c.LogicalID)
	if old == nil {
		row.OwnerTag = made.OwnerTag
	}
	hide(row, made.NoEcho)
	if len(row.NoEchoLeaves)+len(row.NoEchoAttributes) > 0 {
		// What reads them in this run gets them as they are.
		clear := &state.Resource{PhysicalID: made.PhysicalID, ResourceType: c.Type, Attributes: d.unmasked(c.LogicalID, made.Attributes), Properties: made.Effective}
		if clear.Properties == nil {
			clear.Properties = resolved.Clear.(*value.Object)
		}
		d.world.mu.Lock()
		d.world.clear[c.LogicalID] = clear
		d.world.mu.Unlock()
	}
	return row
}

// withinPin fails a resource that has answered with a secret, if the version in which
// the record is written has no masks. It is recorded without it, so that it can be undone.
func (d *deployment) withinPin(c *plan.Change) error {
	row := d.world.row(c.LogicalID)
	if err := d.place.MayMask(c.LogicalID); err != nil && row != nil && len(row.NoEchoAttributes) > 0 {
		return d.fail(c, row.PhysicalID, err)
	}
	return nil
}

// withoutEchoes masks the attributes that are a NoEcho value which the resource
// was sent, however short. Elsewhere a short text is likely another.
func withoutEchoes(attributes *value.Object, resolved template.Resolved) *value.Object {
	if attributes == nil {
		return nil
	}
	sent := secret.NewSet(nil)
	for _, path := range resolved.Masked {
		if text, ok := at(resolved.Clear, path).(string); ok {
			sent.Add(text, secret.Masked)
		}
	}
	v, _ := sent.Redact(attributes, nil)
	return v.(*value.Object)
}

func (d *deployment) redact(o *value.Object) *value.Object {
	if o == nil {
		return nil
	}
	v, _ := d.e.config.Secrets.Redact(o, nil)
	return v.(*value.Object)
}
