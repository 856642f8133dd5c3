package cloud

import (
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/internal/model/restype"
	"github.com/org/cdkd-action/engine/internal/model/staterow"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/secret"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/cfn/catalog"
	"github.com/org/cdkd-action/internal/cfn/schema"
	"github.com/org/cdkd-action/internal/cfn/template"
	"github.com/org/cdkd-action/internal/provider"
)

// PreviousProperties returns the old properties that a provider compares an update with.
//
// State holds a secret's dynamic reference and the update holds its plaintext, so an unchanged
// secret would look changed and be sent again. To prevent that, the result has the plaintext too.
// A masked value is replaced only in credentials and in properties whose change could replace the
// resource.
//
// planned lists the properties that the plan changes, because two masks look equal even if their
// values differ.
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
		case changes || !SameButForEncryption(c.env.Config.Secrets, stored, previous.Value(name)):
		case fixed == schema.Replaces, fixed == schema.MayReplace, staterow.MaskedLeaves(stored, nil) == nil:
			previous.Set(name, plain.Value(name))
		}
	}
	return previous
}

// NoticeResent logs the properties that an update sends only because they refer to secrets.
func NoticeResent(req *provider.Request, planned []plan.PropertyChange) {
	names := slices.DeleteFunc(provider.Compare(req.Previous, req.Properties).Properties(), func(name string) bool {
		return !strings.Contains(value.JSON(req.Previous.Value(name)), "{{resolve:") ||
			slices.ContainsFunc(planned, func(p plan.PropertyChange) bool { return p.Path == name })
	})
	if len(names) > 0 && !req.Unsure && !restype.IsCustom(req.Type) {
		req.Notice("resending " + strings.Join(names, ", ") + " with current secret values, which overwrites manual changes")
	}
}

// withUnchangedSecrets returns recorded, the old value in state, with its unchanged parts replaced
// by their plaintext. stored is the new value in the form that state uses, and plain is its
// plaintext. If changes is set, the plan changes this property, so a masked part never counts as
// unchanged.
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

// OmittedCredentials returns the names of the credential properties that are saved in state but
// left out of the request to AWS.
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
