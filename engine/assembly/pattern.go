package assembly

import (
	"fmt"
	"slices"
	"strings"

	"github.com/bmatcuk/doublestar/v4"
)

// matchAll returns the stacks that match any of the patterns and none of the exclusions. Unlike in
// the cdk CLI, a pattern that matches no stack is an error. If a misspelled exclusion were ignored,
// the command would run on the stacks that the user meant to exclude.
func (a *Assembly) matchAll(patterns []string) ([]*Stack, error) {
	var included, excluded []*Stack
	var unmatched []string
	for _, pattern := range patterns {
		glob, negated := strings.CutPrefix(pattern, "!")
		switch found := a.match(glob); {
		case len(found) == 0 && strings.Contains(glob, " "):
			unmatched = append(unmatched, fmt.Sprintf("%q (separate names with commas or newlines)", glob))
		case len(found) == 0 && negated && slices.ContainsFunc(a.Stacks, func(s *Stack) bool { return a.matchedStage(glob, s) != "" }):
			unmatched = append(unmatched, fmt.Sprintf("%s (to exclude the Stage, use '!%[1]s/**')", glob))
		case len(found) == 0 && slices.ContainsFunc(a.Stacks, func(s *Stack) bool { return matchGlob(glob, Prefix(s.Environment)+s.Name) }):
			unmatched = append(unmatched, glob+" (patterns match construct paths such as Stage/**, not stack names)")
		case len(found) == 0:
			unmatched = append(unmatched, glob)
		case negated:
			excluded = append(excluded, found...)
		default:
			included = append(included, found...)
		}
	}
	if unmatched != nil {
		return nil, a.selectionError("no stack matches " + strings.Join(unmatched, ", "))
	}
	stacks := a.where(func(s *Stack) bool {
		return (included == nil || slices.Contains(included, s)) && !slices.Contains(excluded, s)
	})
	if len(stacks) == 0 {
		return nil, a.selectionError("the patterns exclude every stack")
	}
	if err := a.checkExclusions(patterns, stacks); err != nil {
		return nil, err
	}
	return stacks, nil
}

func (a *Assembly) match(pattern string) []*Stack {
	if found := a.where(func(s *Stack) bool { return matchGlob(pattern, s.DisplayName) }); len(found) > 0 {
		return found
	}
	// An exact stack ID is accepted, because workflows pass the IDs that `list` prints to the jobs of
	// a GitHub Actions matrix.
	return a.where(func(s *Stack) bool { return s.ID == pattern })
}

// Matches reports whether a pattern without a leading "!" matches the stack's display name or is its ID.
func (s *Stack) Matches(pattern string) bool {
	return matchGlob(pattern, s.DisplayName) || pattern == s.ID
}

// matchGlob reports whether name matches the glob pattern or equals it, since a name may itself
// contain glob characters.
func matchGlob(pattern, name string) bool {
	ok, err := doublestar.Match(pattern, name)
	return pattern == name || (ok && err == nil)
}

func (a *Assembly) where(keep func(*Stack) bool) []*Stack {
	return slices.DeleteFunc(slices.Clone(a.Stacks), func(s *Stack) bool { return !keep(s) })
}
