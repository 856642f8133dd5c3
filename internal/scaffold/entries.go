package scaffold

import (
	"fmt"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/assembly"
	"github.com/org/cdkd-action/internal/environments"
)

// This file chooses the entries of a new file of environments.

// preproduction lists the names of the environments that deploy on each push, unless the owner says otherwise.
var preproduction = []string{"dev", "development", "test", "stage", "staging", "beta"}

func isSkipped(e environments.Environment) bool { return e.Deploy == environments.Never }

// deployOf chooses when an entry deploys. It keeps any deploy that the repository already has from init.
func (p project) deployOf(e environments.Environment, among []environments.Environment) environments.Trigger {
	isSoleOnMerge := len(among) == 1 && !p.avoidsMerges()
	isHarmless := isSoleOnMerge || slices.Contains(preproduction, strings.ToLower(e.Name))
	if isHarmless || p.deploysOnPush(e) {
		return environments.OnPush
	}
	return environments.Manual
}

// withDeploy fills in when the entries of a new file deploy.
func (p project) withDeploy(all []environments.Environment) []environments.Environment {
	for i, e := range all {
		if !isSkipped(e) {
			all[i].Deploy = p.deployOf(e, all)
		}
	}
	return all
}

// checkFlowIsChosen rejects an existing file that says nothing about when to deploy, if the default would
// begin to deploy production on each push. A file for plan comments may be like that, and so may one
// with an environment that the workflows of an earlier release leave out.
func (p project) checkFlowIsChosen(all []environments.Environment) error {
	choosesFlow := func(e environments.Environment) bool { return e.Deploy != "" || e.Branch != "" }
	if slices.ContainsFunc(all, choosesFlow) && p.unstampedDeploy() == "" {
		return nil
	}
	for _, e := range all {
		if !choosesFlow(e) && p.deployOf(e, all) == environments.Manual {
			return fmt.Errorf(`%s does not say when %s deploys; add "deploy": "manual" to its entry to release it by hand, "push" to deploy each merge, or "never" to leave it out`,
				p.environmentsFile(), e.Name)
		}
	}
	return nil
}

// entriesOfStages returns an entry for each job of an app with one synthesis. Each other top-level Stage gets
// an entry that workflows skip, or the check would fail whenever it gains a stack.
func (p project) entriesOfStages(app *assembly.Assembly) (all []environments.Environment, err error) {
	jobs, err := p.findJobPatterns(app)
	if err != nil {
		return nil, err
	}
	all, err = p.nameJobs(separate(app, jobs))
	if err != nil {
		return nil, err
	}
	for _, name := range leftOutStages(app, all) {
		isTaken := slices.ContainsFunc(all, func(e environments.Environment) bool { return e.Name == slug(name) })
		if !isTaken && !p.mayDeployStage(name) {
			all = append(all, environments.Environment{Name: slug(name), Stacks: []string{name + "/**"}, Deploy: environments.Never})
		}
	}
	return p.withDeploy(all), nil
}

// separate narrows a pattern for the contents of a stack, if another job selects that stack itself.
func separate(app *assembly.Assembly, jobs [][]string) [][]string {
	if app == nil {
		return jobs
	}
	for i, patterns := range jobs {
		others := slices.Concat(slices.Concat(jobs[:i]...), slices.Concat(jobs[i+1:]...))
		for j, pattern := range patterns {
			isOthersScope := func(s *assembly.Stack) bool {
				return s.DisplayName+"/**" == pattern && slices.ContainsFunc(others, s.Matches)
			}
			if slices.ContainsFunc(app.Stacks, isOthersScope) {
				patterns[j] = strings.TrimSuffix(pattern, "**") + "*/**"
			}
		}
	}
	return jobs
}

// leftOutStages names the top-level Stages of which the entries select nothing, not even as a dependency.
func leftOutStages(app *assembly.Assembly, entries []environments.Environment) (names []string) {
	if app == nil {
		return nil
	}
	var deployed []*assembly.Stack
	for _, e := range entries {
		stacks, _ := app.Select(assembly.Selection{Patterns: e.Stacks}) // the entry's job reports an error
		deployed = append(deployed, stacks...)
	}
	for _, pattern := range allStages(app) {
		name, isStage := strings.CutSuffix(pattern, "/**")
		isUsed := slices.ContainsFunc(app.Stacks, func(s *assembly.Stack) bool {
			mayDeploy := s.Dir == app.Dir || slices.Contains(deployed, s)
			return s.Matches(pattern) && mayDeploy
		})
		if isStage && !isUsed && stageName.MatchString(name) {
			names = append(names, name)
		}
	}
	return names
}

// unselectedStacks names the stacks that no entry selects, except those of CDK Pipelines and of the Stages in leftOut.
func unselectedStacks(app *assembly.Assembly, entries []environments.Environment, leftOut []string) (names []string) {
	if app == nil {
		return nil
	}
	pipelines := pipelineStacks(app)
	for _, s := range app.Stacks {
		isSelected := slices.ContainsFunc(entries, func(e environments.Environment) bool { return environments.Job{Patterns: e.Stacks}.Selects(s) })
		scope, _, _ := strings.Cut(s.DisplayName, "/")
		if !isSelected && !slices.Contains(pipelines, s) && !slices.Contains(leftOut, scope) {
			names = append(names, s.DisplayName)
		}
	}
	return names
}
