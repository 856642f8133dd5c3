package scaffold

import (
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/assembly"
)

// stacksFlags returns the --stacks flags that separate an app without Stages by the environments in its stacks'
// names, with production last. They leave out a stack whose name suggests none.
func stacksFlags(app *assembly.Assembly) string {
	var order []string
	groups := map[string][]*assembly.Stack{}
	for _, s := range app.Stacks {
		environment := environmentOf(s, app)
		if environment != "" && environment != "prod" && groups[environment] == nil {
			order = append(order, environment)
		}
		groups[environment] = append(groups[environment], s)
	}
	var flags []string
	for _, environment := range append(order, "prod") {
		var wildcards, names []string
		for _, s := range groups[environment] {
			pattern := patternWithin(groups[environment], s, app)
			if !strings.Contains(pattern, "*") {
				names = append(names, pattern)
			} else if !slices.Contains(wildcards, pattern) {
				wildcards = append(wildcards, pattern)
			}
		}
		// The first pattern names the entry.
		if patterns := slices.Concat(wildcards, names); len(patterns) > 0 {
			flags = append(flags, "--stacks '"+strings.Join(patterns, ",")+"'")
		}
	}
	return strings.Join(flags, " ")
}

// environmentOf returns the environment that a stack's name suggests, or "". Api beside Api-dev is production.
func environmentOf(s *assembly.Stack, app *assembly.Assembly) string {
	environment, rest := cutEnvironment(s.DisplayName)
	hasCopy := slices.ContainsFunc(app.Stacks, func(other *assembly.Stack) bool {
		otherEnvironment, otherRest := cutEnvironment(other.DisplayName)
		return otherEnvironment != "" && otherRest == rest
	})
	// The last word of Prod-SmokeTest does not make it a test environment.
	mentionsProduction := slices.ContainsFunc(wordsOf(s.DisplayName), func(word string) bool { return environmentWords[word] == "prod" })
	if mentionsProduction || (environment == "" && hasCopy) {
		return "prod"
	}
	return environment
}

// patternWithin returns a pattern such as *-dev or Dev* that selects s, and nothing outside its group. If there is
// none, it returns the path of s.
func patternWithin(group []*assembly.Stack, s *assembly.Stack, app *assembly.Assembly) string {
	name := unsafeInPattern.ReplaceAllString(s.DisplayName, "?")
	environment := environmentOf(s, app) // the pattern may name the entry, so it must not mention another
	for i := 1; i < len(name); i++ {
		for _, pattern := range []string{"*" + name[i:], name[:len(name)-i] + "*"} {
			selectsOthers := func(other *assembly.Stack) bool { return other.Matches(pattern) && !slices.Contains(group, other) }
			if environmentWords[slug(pattern)] == environment && s.Matches(pattern) && !slices.ContainsFunc(app.Stacks, selectsOthers) {
				return pattern
			}
		}
	}
	return name
}
