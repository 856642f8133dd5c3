package environments

import (
	"fmt"
	"maps"
	"slices"
)

// Reference returns the name of the variable that a value reads, if the value is exactly ${NAME}.
func Reference(value string) (variable string, ok bool) {
	match := reference.FindStringSubmatch(value)
	if match == nil {
		return "", false
	}
	return match[1], true
}

// Resolve returns a copy in which each reference is replaced by its variable's value.
func (e Environment) Resolve(getenv func(string) string) (Environment, error) {
	var unset error
	read := func(value string) string {
		variable, ok := Reference(value)
		if !ok {
			return value
		}
		if getenv(variable) == "" && unset == nil {
			unset = fmt.Errorf("the environment %s in %s reads the variable %s, which is unset or empty", e.Name, File, variable)
		}
		return getenv(variable)
	}
	readAll := func(values map[string]string) map[string]string {
		resolved := maps.Clone(values)
		for _, key := range slices.Sorted(maps.Keys(values)) {
			resolved[key] = read(values[key])
		}
		return resolved
	}
	resolved := e
	resolved.Account, resolved.Region = read(e.Account), read(e.Region)
	resolved.Context, resolved.Variables = readAll(e.Context), readAll(e.Variables)
	if unset != nil {
		return Environment{}, unset
	}
	if err := resolved.checkValues(); err != nil {
		return Environment{}, fmt.Errorf("environment %s in %s: %w", e.Name, File, err)
	}
	return resolved, nil
}
