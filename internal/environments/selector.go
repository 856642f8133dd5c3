package environments

import (
	"maps"
	"slices"
	"strings"
)

// A Selector lists the context keys and the variables by which an app tells its environments apart.
// Other variables are ordinary settings, which a shell may have for any reason.
type Selector struct{ Context, Variables []string }

// SelectorOf returns the settings that have an environment's name as their value. If there are none, it
// returns the context keys that differ between the environments, or else the variables that do.
func SelectorOf(all []Environment) Selector {
	context := func(e Environment) map[string]string { return e.Context }
	variables := func(e Environment) map[string]string { return e.Variables }
	named := Selector{keysWithName(all, context), keysWithName(all, variables)}
	if named.Context != nil || named.Variables != nil {
		return named
	}
	if keys := differingKeys(all, context); keys != nil {
		return Selector{Context: keys}
	}
	return Selector{Variables: differingKeys(all, variables)}
}

func keysWithName(all []Environment, settings func(Environment) map[string]string) []string {
	return keysWhere(all, settings, func(e Environment, key string) bool { return strings.EqualFold(settings(e)[key], e.Name) })
}

func differingKeys(all []Environment, settings func(Environment) map[string]string) []string {
	return keysWhere(all, settings, func(e Environment, key string) bool {
		own := settings(e)[key]
		differs := slices.ContainsFunc(all, func(other Environment) bool { return settings(other)[key] != own })
		return differs && !reference.MatchString(own)
	})
}

func keysWhere(all []Environment, settings func(Environment) map[string]string, match func(e Environment, key string) bool) (keys []string) {
	for _, e := range all {
		for _, key := range slices.Sorted(maps.Keys(settings(e))) {
			if match(e, key) && !slices.Contains(keys, key) {
				keys = append(keys, key)
			}
		}
	}
	return keys
}

// Given is what a command was run with.
type Given struct {
	Context map[string]string
	Getenv  func(string) string
}

// IsSet reports whether a command was given any of the selector's settings.
func (s Selector) IsSet(given Given) bool {
	hasKey := func(key string) bool { _, ok := given.Context[key]; return ok }
	return slices.ContainsFunc(s.Context, hasKey) || slices.ContainsFunc(s.Variables, func(name string) bool { return given.Getenv(name) != "" })
}

// Contradiction describes a given setting that rules out an environment, or returns "". It omits the
// value, which may be a secret.
func (s Selector) Contradiction(e Environment, given Given) string {
	read := func(value string) string {
		if variable, ok := Reference(value); ok {
			return given.Getenv(variable)
		}
		return value
	}
	for _, key := range slices.Sorted(maps.Keys(given.Context)) {
		own, declared := e.Context[key]
		matters := declared || slices.Contains(s.Context, key)
		if matters && read(own) != given.Context[key] {
			return "the context value " + key
		}
	}
	for _, name := range s.Variables {
		if set := given.Getenv(name); set != "" && set != read(e.Variables[name]) {
			return "the variable " + name
		}
	}
	return ""
}
