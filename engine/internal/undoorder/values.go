package undoorder

import (
	"maps"
	"slices"

	"github.com/org/cdkd-action/engine/internal/restype"
	"github.com/org/cdkd-action/engine/provider"
	"github.com/org/cdkd-action/engine/state"
)

// RestoresTasks reports whether the step can give an ECS service other tasks.
func (s *Step) RestoresTasks() bool {
	return s.Op.ResourceType == restype.ECSService && mayRestoreCode(s.Op)
}

// RestoresValue reports whether the step changes the value of a parameter or secret, which an ECS task reads only
// when it starts.
func (s *Step) RestoresValue() bool {
	if !slices.Contains(valueTypes(restype.ECSService), s.Op.ResourceType) || !inPlace(s.Op) {
		return false
	}
	return provider.Compare(s.Op.Previous.Properties, s.Op.Properties).Changed("Value", "SecretString", "GenerateSecretString")
}

// ReadBy returns the sorted keys of the values that a service's tasks read. rows are the state entries
// of the service's stack. The values may belong to other stacks.
func ReadBy(service string, rows, values map[string]*state.Resource) (keys []string) {
	const foreign = "/" // no logical ID starts with it
	rows = maps.Clone(rows)
	for key, row := range values {
		rows[foreign+key] = row
	}
	s := newStack(Segment{}, nil, rows)
	read := s.valuesReadBy(s.resources[service])
	for _, key := range slices.Sorted(maps.Keys(values)) {
		if slices.Contains(read, s.resources[foreign+key]) {
			keys = append(keys, key)
		}
	}
	return keys
}

// valueTypes returns the types that hold a value which the code of a resource of type typ needs in order
// to start.
func valueTypes(typ string) []string {
	if typ == restype.ECSService {
		return []string{restype.SSMParameter, restype.Secret}
	}
	return []string{restype.SSMParameter}
}

// valuesReadBy returns the parameters and secrets that r's restored code or its roles' policies name.
func (s *stack) valuesReadBy(r *resource) (values []*resource) {
	types := valueTypes(r.typ)
	for _, part := range s.withParts(r) {
		for _, role := range rolesIn(part.restored) {
			values = append(values, s.namedBy(part, types...)...)
			for _, policy := range s.policies[role] {
				values = append(values, s.namedBy(policy, types...)...)
			}
		}
	}
	return values
}
