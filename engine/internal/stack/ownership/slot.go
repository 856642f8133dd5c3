package ownership

import (
	"cmp"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/internal/model/staterow"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/analysis/refmatch"
	"github.com/org/cdkd-action/internal/cfn/catalog"
	"github.com/org/cdkd-action/internal/provider"
)

// A slot is a place in AWS that holds only one resource, so that a create overwrites any resource
// already there. Examples are a bucket's policy, and a role's inline policy with a given name.
type slot struct {
	typ string
	// host names the resource that the slot is on, such as the bucket of a bucket policy, and
	// hostProperty is the property that holds that name. Both are "" for an account-level resource.
	hostProperty, host string
	// key holds the properties that identify the place. A list of targets, such as a policy's
	// Roles, is reduced to the one in host.
	key *value.Object
	// occupant is the physical ID of the resource that is already in the slot. It identifies the
	// slot for types whose create returns an identical existing resource ([catalog.Identical]).
	// key then only serves to recognize a host's inline entry.
	occupant string
}

// slotsOf returns the places that a resource with these properties overwrites, such as one inline
// policy on each of its roles. Places identified by an unresolved or secret value are omitted.
func slotsOf(driver *provider.Driver, properties *value.Object) (slots []slot) {
	res, key := driver.Resource(), &value.Object{}
	facts := catalog.Of(res.Type).Slot
	for _, name := range slices.Concat(facts.ID, facts.Subject) {
		if v, ok := properties.Get(name); ok {
			key.Set(name, v)
		} else if slices.Contains(facts.ID, name) {
			// The template declares no name, so one will be generated. Nobody else's resource can
			// have a generated name, so there is nothing to overwrite.
			return nil
		}
	}
	if len(res.PutOn) == 0 {
		slots = []slot{{typ: res.Type, key: key}}
	}
	for _, property := range res.PutOn {
		if host := properties.String(property); host != "" {
			slots = append(slots, slot{typ: res.Type, hostProperty: property, host: host, key: key})
		}
		for _, v := range properties.List(property) {
			if host, ok := v.(string); ok {
				s := slot{typ: res.Type, hostProperty: property, host: host, key: key.Clone()}
				s.key.Set(property, []any{host})
				slots = append(slots, s)
			}
		}
	}
	return slices.DeleteFunc(slots, func(s slot) bool { return plan.Unresolved(s.key) || staterow.HasSecret(s.key) })
}

// id returns the physical ID with which to read the resource that occupies this place.
func (s slot) id() string {
	var parts []string
	for _, name := range catalog.Of(s.typ).Slot.ID {
		text, _ := value.Text(s.key.Value(name))
		if name == s.hostProperty {
			text = s.host
		}
		parts = append(parts, text)
	}
	return cmp.Or(s.occupant, strings.Join(parts, "|"))
}

// isNamed reports whether the place has a name of its own, as an inline policy does.
func (s slot) isNamed() bool {
	return slices.ContainsFunc(catalog.Of(s.typ).Slot.ID, func(name string) bool { return name != s.hostProperty && strings.HasSuffix(name, "Name") })
}

func (s slot) String() string {
	switch id := s.id(); {
	case id == "" && s.host != "":
		return "on " + s.host
	case id == "":
		return "for this metric"
	case s.host == "":
		return "named " + id
	case id == s.host:
		return "on " + s.host
	case s.occupant != "":
		return "with ID " + id
	default:
		return strings.TrimSuffix(strings.TrimPrefix(id, s.host+"|"), "|"+s.host) + " on " + s.host
	}
}

// heldBy reports whether the state entry row, which may be nil, manages the resource in this place.
// row can be that resource itself, or can declare it inline, as a role does in its Policies list.
func (s slot) heldBy(row *state.Resource) bool {
	if row == nil {
		return false
	}
	for _, form := range catalog.InlineForms() {
		if form.Type == s.typ && form.Host == row.ResourceType && form.HostProperty == s.hostProperty && refmatch.IsNameOf(s.host, row) {
			return slices.ContainsFunc(row.Sent().List(form.List), func(v any) bool {
				entry, _ := v.(*value.Object)
				return staterow.SameIdentity(s.typ, s.key, entry, form.Key)
			})
		}
	}
	if row.ResourceType != s.typ || (s.occupant != "" && row.PhysicalID != s.occupant) {
		return false
	}
	// Equal physical IDs are enough. Comparing properties would miss a generated name, which is not
	// among the properties.
	if row.PhysicalID == s.id() && s.key.List(s.hostProperty) == nil {
		return true
	}
	for name, v := range s.key.All() {
		listed := name == s.hostProperty && slices.Contains(row.Sent().List(name), any(s.host))
		if !listed && !catalog.SameValue(s.typ, name, v, row.Sent().Value(name)) {
			return false
		}
	}
	return true
}

func (s slot) heldIn(record *state.Record) bool {
	return record != nil && slices.ContainsFunc(record.LogicalIDs(), func(id string) bool { return s.heldBy(record.Row(id)) })
}
