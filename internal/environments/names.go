package environments

import (
	"slices"

	"github.com/org/cdkd-action/engine/assembly"
)

// Names returns the names of environments, in their order.
func Names(all []Environment) (names []string) {
	for _, e := range all {
		names = append(names, e.Name)
	}
	return names
}

// Find returns the environment with a name.
func Find(all []Environment, name string) (_ Environment, found bool) {
	i := slices.IndexFunc(all, func(e Environment) bool { return e.Name == name })
	if i < 0 {
		return Environment{}, false
	}
	return all[i], true
}

// InWorkflows returns the environments that workflows do not skip.
func InWorkflows(all []Environment) []Environment {
	return slices.DeleteFunc(slices.Clone(all), func(e Environment) bool { return e.Deploy == Never })
}

// AreParts reports whether the entries of a file name parts of one synthesis, instead of having their own.
func AreParts(all []Environment) bool { return len(all) > 0 && all[0].Stacks != nil }

// Patterns returns the patterns that select the environment's stacks.
func (e Environment) Patterns() []string {
	if e.Stacks != nil {
		return e.Stacks
	}
	return []string{assembly.Prefix(e.Name) + "**"}
}
