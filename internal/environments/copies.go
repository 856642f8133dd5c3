package environments

import (
	"maps"
	"slices"
	"strings"
)

// One environment can have several copies of a stack, if its app reads their names or regions from variables. The
// methods in this file need an unresolved environment, and all variables of the job or shell.

// IsOtherCopy reports whether a stack may be the environment's under another value of a variable, as Api-ci is if
// the app now has Api-alice. app has the names of the environment's stacks.
func (e Environment) IsOtherCopy(stack string, app []string, variables map[string]string) bool {
	for variable, value := range variables {
		isDeclared := slices.Contains(e.settings(), "${"+variable+"}") && letters(value) != ""
		replaces := func(name string) bool {
			before, after, found := strings.Cut(letters(name), letters(value))
			// Any other variable may have the value by chance, so the rest of the names must agree.
			agrees := before+after != "" && strings.HasPrefix(letters(stack), before) && strings.HasSuffix(letters(stack), after)
			return found && (isDeclared || agrees)
		}
		mayName := isDeclared || (len(letters(value)) > 1 && !e.fixes(value))
		if mayName && !strings.Contains(words(stack), words(value)) && slices.ContainsFunc(app, replaces) {
			return true
		}
	}
	return false
}

// MayVaryRegion reports whether a stack's region may be this run's choice, so that other runs still deploy the stack
// elsewhere. configured is the run's default region.
func (e Environment) MayVaryRegion(region, configured string, variables map[string]string) bool {
	if _, isVariable := Reference(e.Region); isVariable {
		return true
	}
	isDefault := e.Region == "" && region == configured
	isGiven := isDefault || slices.Contains(slices.Collect(maps.Values(variables)), region)
	return isGiven && !e.fixes(region)
}

// fixes reports whether a value is the same in every run for the environment.
func (e Environment) fixes(value string) bool {
	return slices.ContainsFunc(e.settings(), func(setting string) bool { return letters(setting) == letters(value) })
}

func (e Environment) settings() []string {
	return slices.Concat([]string{e.Name, e.Account, e.Region}, slices.Collect(maps.Values(e.Context)), slices.Collect(maps.Values(e.Variables)))
}

// letters returns "janedoe" for jane.doe or JaneDoe.
func letters(name string) string { return strings.ReplaceAll(words(name), " ", "") }
