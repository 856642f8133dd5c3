package assembly

import (
	"slices"
	"strings"

	"github.com/org/cdkd-action/internal/advice"
)

// An ExclusionError reports stacks that stay selected although an exclusion matches their name or
// their Stage. Selecting them could destroy what the user meant to keep, and excluding them could skip
// what the user meant to deploy.
type ExclusionError struct {
	Exclusions []string // the patterns, each with its "!"
	Stacks     []string // the display names of the stacks that stay selected
	Missing    []string // the further patterns that would exclude those stacks
}

func (e *ExclusionError) Error() string {
	return "excluding" + advice.Words(e.Exclusions...) + " leaves " + strings.Join(e.Stacks, ", ") +
		" selected: a pattern must match a stack's whole construct path, not its name or its Stage, and * matches one level"
}

// Remedy suggests how to resolve the error.
func (e *ExclusionError) Remedy() string {
	return "add " + advice.Code(strings.TrimSpace(advice.Words(e.Missing...))) + " to complete the exclusion; otherwise, name the stacks that you want"
}

// checkExclusions returns an [ExclusionError] if one of the patterns seems to exclude a selected stack.
func (a *Assembly) checkExclusions(patterns []string, selected []*Stack) error {
	e := &ExclusionError{}
	for _, pattern := range patterns {
		glob, negated := strings.CutPrefix(pattern, "!")
		if !negated {
			continue
		}
		for _, s := range selected {
			// A lone * matches every name, so it can only mean the stacks outside Stages.
			if glob == Prefix(s.Environment)+"*" {
				continue
			}
			if missing := a.intendedGlob(glob, s); missing != "" {
				e.Exclusions = appendUnique(e.Exclusions, pattern)
				e.Stacks = appendUnique(e.Stacks, s.DisplayName)
				e.Missing = appendUnique(e.Missing, "!"+missing)
			}
		}
	}
	if e.Stacks == nil {
		return nil
	}
	return e
}

// intendedGlob returns a glob that matches the path of s, if glob matches its Stage, its name, or its path
// with a * for several levels. Otherwise, it returns "".
func (a *Assembly) intendedGlob(glob string, s *Stack) string {
	switch stage := a.matchedStage(glob, s); {
	case stage != "" && strings.HasSuffix(glob, "/*"):
		return glob + "*"
	case stage != "":
		return stage + "/**"
	case matchGlob(glob, Prefix(s.Environment)+s.Name) && !a.namesStack(glob), strings.Contains(glob, "/") && matchGlob(oneLevel(glob), oneLevel(s.DisplayName)):
		return s.DisplayName
	}
	return ""
}

// namesStack reports whether glob is the exact path or ID of a stack. Other stacks may have that text as their name.
func (a *Assembly) namesStack(glob string) bool {
	return slices.ContainsFunc(a.Stacks, func(s *Stack) bool { return s.DisplayName == glob || s.ID == glob })
}

// oneLevel replaces the slashes of a path with a character that * matches.
func oneLevel(path string) string { return strings.ReplaceAll(path, "/", "\x00") }

// matchedStage returns the path of the outermost Stage of s that glob matches, or "". A stack that
// encloses s, as a pipeline does its Stages, does not count.
func (a *Assembly) matchedStage(glob string, s *Stack) string {
	parts := strings.Split(s.DisplayName, "/")
	for n := 1; n < len(parts); n++ {
		scope := strings.Join(parts[:n], "/")
		if matchGlob(glob, scope) && !slices.ContainsFunc(a.Stacks, func(other *Stack) bool { return other.DisplayName == scope }) {
			return scope
		}
	}
	return ""
}

func appendUnique(list []string, item string) []string {
	if slices.Contains(list, item) {
		return list
	}
	return append(list, item)
}
