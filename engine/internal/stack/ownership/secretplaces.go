package ownership

import (
	"context"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/internal/model/staterow"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/cfn/catalog"
)

// tracksBySecret reports whether the place s, whose content is found, holds one of the stack's resources whose
// state entry names that place by a secret. The secret may have changed since, so a match of its present value
// is not enough: the physical ID or the content must agree too.
func (p slotCheck) tracksBySecret(ctx context.Context, s slot, found *value.Object) bool {
	driver := p.Cloud.Router().Driver(s.typ)
	isSecret := func(row *state.Resource) func(string) bool {
		return func(name string) bool { return staterow.HasSecret(row.Sent().Value(name)) }
	}
	for id, row := range p.Stack.Inventory.Rows() {
		if row.ResourceType != s.typ || !slices.ContainsFunc(s.key.Keys(), isSecret(row)) {
			continue
		}
		sent := p.resolveStored(ctx, row.Sent())
		if !s.heldBy(staterow.New(s.typ, "", s.inPlaceOfSecrets(sent))) {
			continue
		}
		hosts := s.hostsInID(row)
		if p.planning || slices.Contains(hosts, s.host) {
			return true
		}
		hasMovedFrom := func(host string) bool {
			if slices.Contains(sent.List(s.hostProperty), any(host)) {
				return false
			}
			former := staterow.New(s.typ, host, value.NewObject(s.hostProperty, []any{host}))
			former.ProvisionedBy = state.BySDK
			content, err := p.Cloud.Read(ctx, id, former)
			return err == nil && sameContent(driver, sent, content)
		}
		if sameContent(driver, sent, found) && !slices.ContainsFunc(hosts, hasMovedFrom) {
			return true
		}
	}
	return false
}

// resolveStored resolves the dynamic references in stored properties, if it can. A plan reads no secrets.
func (p slotCheck) resolveStored(ctx context.Context, stored *value.Object) *value.Object {
	if p.planning {
		return stored
	}
	resolved, err := p.Cloud.Resolve(ctx, stored)
	if err != nil {
		return stored
	}
	return resolved.Clear.(*value.Object)
}

// inPlaceOfSecrets returns a copy of properties that names the place s wherever it has a secret for it.
func (s slot) inPlaceOfSecrets(properties *value.Object) *value.Object {
	properties = properties.Clone()
	for name, v := range s.key.All() {
		if staterow.HasSecret(properties.Value(name)) {
			properties.Set(name, v)
		}
	}
	return properties
}

// hostsInID returns the hosts that a physical ID names: all topics of a policy, or its first queue.
func (s slot) hostsInID(row *state.Resource) []string {
	if s.key.List(s.hostProperty) == nil || !slices.Equal(catalog.Of(s.typ).Slot.ID, []string{s.hostProperty}) {
		return nil
	}
	return strings.Split(row.PhysicalID, ",")
}
