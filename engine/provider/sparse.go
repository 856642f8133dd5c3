package provider

import (
	"slices"

	"github.com/org/cdkd-action/engine/value"
)

// Sparse makes a binding send only the changed properties and those listed in required, so that an
// update does not overwrite manual changes to other properties. Use it for API calls that leave an
// omitted field unchanged.
func Sparse(required ...string) Option {
	return optionFunc(func(m *mapping) { m.sparse, m.required = true, required })
}

// Together makes a [Sparse] binding send all of the properties if one of them changes.
func Together(properties ...string) Option {
	return optionFunc(func(m *mapping) { m.together = append(m.together, properties) })
}

// toSend returns the properties that the binding sends for a request.
func (m *mapping) toSend(r *Request) *value.Object {
	all := m.cleared(r)
	if !m.sparse {
		return all
	}
	diff := Compare(r.Previous, r.Properties)
	needed := slices.Concat(diff.changed, m.required)
	for _, group := range m.together {
		if diff.Changed(group...) {
			needed = append(needed, group...)
		}
	}
	sent := value.NewObject()
	for name, v := range all.All() {
		if slices.Contains(needed, name) {
			sent.Set(name, v)
		}
	}
	return sent
}
