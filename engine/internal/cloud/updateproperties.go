package cloud

import (
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/internal/catalog"
	"github.com/org/cdkd-action/engine/internal/restype"
	"github.com/org/cdkd-action/engine/internal/staterow"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/provider"
	"github.com/org/cdkd-action/engine/schema"
	"github.com/org/cdkd-action/engine/secret"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/template"
	"github.com/org/cdkd-action/engine/value"
)

// PreviousProperties returns the properties that an update is compared with.
//
// State holds a secret's reference, which differs from its value. With MinimalUpdates, an
// unchanged reference is no change. Without, that holds only for credentials and for
// properties that could replace the resource; the others are sent again.
// planned holds the plan's changes, which masks could otherwise hide.
func (c *Client) PreviousProperties(row *state.Resource, wanted template.Resolved, planned []plan.PropertyChange) *value.Object {
	typ, known := c.router.Schema(row.ResourceType)
	if !known || restype.IsCustom(row.ResourceType) {
		return row.Properties
	}
	previous, plain := row.Properties.Clone(), wanted.Clear.(*value.Object)
	for name, stored := range wanted.Stored.(*value.Object).All() {
		changes := slices.ContainsFunc(planned, func(p plan.PropertyChange) bool { return p.Path == name })
		switch fixed := typ.Replaces(name); {
		case !previous.Has(name) || !plain.Has(name):
		case catalog.Of(row.ResourceType).IsCredential(name):
			previous.Set(name, withUnchangedSecrets(previous.Value(name), stored, plain.Value(name), changes))
		case changes || !value.Equal(stored, previous.Value(name)):
		case fixed == schema.Replaces, fixed == schema.MayReplace, c.stack.Target.Features.MinimalUpdates && staterow.MaskedLeaves(stored, nil) == nil:
			previous.Set(name, plain.Value(name))
		}
	}
	return previous
}

// NoticeResent names the properties that an update sends only because they refer to secrets.
func NoticeResent(req *provider.Request, planned []plan.PropertyChange) {
	names := slices.DeleteFunc(provider.Compare(req.Previous, req.Properties).Properties(), func(name string) bool {
		return !strings.Contains(value.JSON(req.Previous.Value(name)), "{{resolve:") ||
			slices.ContainsFunc(planned, func(p plan.PropertyChange) bool { return p.Path == name })
	})
	if len(names) > 0 && !req.Unsure && !restype.IsCustom(req.Type) {
		req.Notice("resending " + strings.Join(names, ", ") + " with current secret values, which overwrites manual changes; behavior version 3 does not")
	}
}

// withUnchangedSecrets substitutes the plaintext wherever recorded equals stored.
// In a property that changes, two masks do not count as equal.
func withUnchangedSecrets(recorded, stored, plain any, changes bool) any {
	if value.Equal(recorded, stored) && !(changes && staterow.Masked(stored)) {
		return plain
	}
	members, _ := recorded.(*value.Object)
	wanted, _ := stored.(*value.Object)
	for name, v := range wanted.All() {
		if members.Has(name) {
			members.Set(name, withUnchangedSecrets(members.Value(name), v, plain.(*value.Object).Value(name), changes))
		}
	}
	return recorded
}

// OmittedCredentials names the properties that are stored but withheld from the request.
func OmittedCredentials(resolved template.Resolved) []string {
	return slices.DeleteFunc(slices.Clone(resolved.Stored.(*value.Object).Keys()), resolved.Clear.(*value.Object).Has)
}

// WithoutDropped removes the unsupported properties that the user allowed to be omitted.
func WithoutDropped(resolved template.Resolved, decision provider.Decision) template.Resolved {
	if len(decision.Dropped) == 0 {
		return resolved
	}
	stored := provider.Without(resolved.Stored.(*value.Object), decision.Dropped)
	resolved.Clear, resolved.Stored = provider.Without(resolved.Clear.(*value.Object), decision.Dropped), stored
	resolved.Masked = slices.DeleteFunc(slices.Clone(resolved.Masked), func(path secret.Path) bool {
		return !staterow.Masked(staterow.At(stored, path))
	})
	return resolved
}
