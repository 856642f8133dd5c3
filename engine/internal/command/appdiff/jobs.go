package appdiff

import (
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/assembly"
)

// jobs says which deploy job has which stacks of an app.
type jobs struct {
	app      *assembly.Assembly
	all      []job
	excluded []string // the patterns that follow a "!" in any job
}

// A job is what one deploy job selects.
type job struct {
	selection assembly.Selection
	stacks    []*assembly.Stack // with their dependencies
}

func isExclusion(pattern string) bool { return strings.HasPrefix(pattern, "!") }

// jobsOf resolves [CheckOptions.Jobs]. An entry with only exclusions applies to every job. It may match
// nothing, because an app can define a Stage only on some machines.
func jobsOf(app *assembly.Assembly, opt CheckOptions) (*jobs, error) {
	j := &jobs{app: app}
	var lines [][]string
	var shared []string
	for _, patterns := range opt.Jobs {
		isJob := slices.ContainsFunc(patterns, func(pattern string) bool { return !isExclusion(pattern) })
		if isJob {
			lines = append(lines, patterns)
		}
		for _, pattern := range patterns {
			glob, excludes := strings.CutPrefix(pattern, "!")
			if excludes {
				j.excluded = append(j.excluded, glob)
			}
			if !isJob && slices.ContainsFunc(app.Stacks, func(s *assembly.Stack) bool { return s.Matches(glob) }) {
				shared = append(shared, pattern)
			}
		}
	}
	if opt.Jobs == nil {
		lines = [][]string{opt.Patterns}
	} else if lines == nil {
		lines = [][]string{{"**"}}
	}
	for _, patterns := range lines {
		selection := opt.Selection.Selection
		selection.Patterns = slices.Concat(patterns, shared)
		stacks, err := app.Select(selection)
		if err != nil {
			return nil, err
		}
		j.all = append(j.all, job{selection, stacks})
	}
	return j, nil
}

func (j *jobs) deploys(s *assembly.Stack) bool {
	return slices.ContainsFunc(j.all, func(one job) bool { return slices.Contains(one.stacks, s) })
}

// stacks returns the stacks that some job deploys.
func (j *jobs) stacks() []*assembly.Stack {
	return slices.DeleteFunc(slices.Clone(j.app.Stacks), func(s *assembly.Stack) bool { return !j.deploys(s) })
}

// leavesOut reports whether an exclusion matches a stack of either assembly.
func (j *jobs) leavesOut(s *assembly.Stack) bool { return slices.ContainsFunc(j.excluded, s.Matches) }

// unassigned names the stacks that base lacks, and that are neither deployed nor left out.
func (j *jobs) unassigned(base *assembly.Assembly) (names []string) {
	for _, s := range j.app.Stacks {
		merged := slices.ContainsFunc(base.Stacks, func(b *assembly.Stack) bool { return b.DisplayName == s.DisplayName })
		if !merged && !j.deploys(s) && !j.leavesOut(s) {
			names = append(names, s.DisplayName)
		}
	}
	return names
}

// exactly selects some stacks, without their dependencies.
func exactly(stacks []*assembly.Stack) assembly.Selection {
	return assembly.Selection{Patterns: displayNames(stacks), Exclusively: true}
}

func displayNames(stacks []*assembly.Stack) (names []string) {
	for _, s := range stacks {
		names = append(names, s.DisplayName)
	}
	return names
}
