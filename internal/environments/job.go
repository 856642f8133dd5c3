package environments

import (
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/assembly"
)

// A Job is the part of an app that one deploy job owns: an environment, a Stage, or other stacks.
type Job struct {
	Patterns []string
	// App has the stacks of all jobs. Their accounts and regions are "" if unknown.
	App []*assembly.Stack
	// Declared lists the app's environments, with resolved accounts and regions, or "" if unknown.
	Declared []Environment
}

// Selects reports whether the job's patterns match a stack, which need not be in the app.
func (j Job) Selects(s *assembly.Stack) bool {
	included, restricted := false, false
	for _, pattern := range j.Patterns {
		glob, negated := strings.CutPrefix(pattern, "!")
		if negated && s.Matches(glob) {
			return false
		}
		if !negated {
			included, restricted = included || s.Matches(glob), true
		}
	}
	return included || !restricted
}

// Claims reports whether a stack whose deploys recorded no path can only be the job's. That is so if its
// name has the prefix of the job's Stage or environment, or if no other job deploys where it is.
func (j Job) Claims(stack Stored) bool {
	var own, others []*assembly.Stack
	for _, s := range slices.Concat(j.App, j.defaults()) {
		if j.Selects(s) {
			own = append(own, s)
		} else {
			others = append(others, s)
		}
	}
	var otherPaths []string
	for _, s := range others {
		otherPaths = append(otherPaths, s.DisplayName)
	}
	// Prod-Eu-Api has the prefix of Prod too, but belongs to Prod-Eu.
	if longestPrefix(j.Patterns, stack.Name) > longestPrefix(otherPaths, stack.Name) {
		return true
	}
	inAccount := func(s *assembly.Stack) bool { return mayEqual(s.AccountID, stack.Account) }
	inRegion := func(s *assembly.Stack) bool { return inAccount(s) && mayEqual(s.Region, stack.Region) }
	switch {
	case others == nil:
		return true
	case slices.ContainsFunc(own, inRegion):
		return !slices.ContainsFunc(others, inRegion)
	}
	// Any job of the account may have had its only stack in that region.
	return slices.ContainsFunc(own, inAccount) && !slices.ContainsFunc(others, inAccount)
}

// defaults returns a nameless stack for each environment, in its default account and region.
func (j Job) defaults() (stacks []*assembly.Stack) {
	for _, e := range j.Declared {
		stacks = append(stacks, &assembly.Stack{DisplayName: assembly.Prefix(e.Name) + "*", AccountID: e.Account, Region: e.Region})
	}
	return stacks
}

// longestPrefix returns the length of the longest Stage or environment in paths with which a name starts, or 0.
func longestPrefix(paths []string, name string) (longest int) {
	for _, path := range paths {
		first, _, nested := strings.Cut(path, "/")
		if nested && strings.HasPrefix(strings.ToLower(name), strings.ToLower(first)+"-") {
			longest = max(longest, len(first))
		}
	}
	return longest
}

// PartNamed returns the entry with "stacks" that selects the path for which a name is the default, or "". It is a
// guess, for a stack without a record.
func PartNamed(parts []Environment, name string) (part string) {
	stack, longest := &assembly.Stack{DisplayName: name}, 0
	asName := strings.NewReplacer("/", "-", "**", "*")
	for _, e := range parts {
		var job Job
		for _, pattern := range e.Stacks {
			job.Patterns = append(job.Patterns, asName.Replace(pattern))
		}
		// Prod-Eu-Api matches Prod-* too, but belongs to Prod-Eu.
		for _, pattern := range job.Patterns {
			if len(pattern) > longest && stack.Matches(pattern) && job.Selects(stack) {
				part, longest = e.Name, len(pattern)
			}
		}
	}
	return part
}
