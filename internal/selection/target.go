package selection

import (
	"cmp"
	"slices"

	"github.com/org/cdkd-action/ci"
	"github.com/org/cdkd-action/engine/assembly"
	"github.com/org/cdkd-action/internal/advice"
	"github.com/org/cdkd-action/internal/environments"
)

// This file resolves the target input into entries and allowed stacks, and applies the member "deploy".

var updateCommand = advice.Code(advice.Command(string(ci.Init), "--update"))

// withTargets returns what the target input selects among the entries of the file.
func (s Selection) withTargets(p Project) (Selection, error) {
	if s.Targets == nil {
		return s, nil
	}
	targets, err := findTargets(s.Targets, p.File)
	if err != nil {
		return s, err
	}
	s.Targets = environments.Names(targets)
	// Allowed would also refuse a stack that has left the app, from which a deploy may move resources.
	s.Whole = len(s.Entries) == 0 && s.selectsInApp()
	if !s.Whole {
		s.Allowed = targets[0].Patterns()
		return s, nil
	}
	s.Entries, s.Jobs = nil, nil
	for _, e := range targets {
		s.Entries, s.Jobs = append(s.Entries, e.Patterns()...), append(s.Jobs, e.Patterns())
	}
	s.leftOut = leftOut(p, targets)
	s.Jobs = s.withExclusions(s.Jobs)
	return s, nil
}

// CheckSynthesized fails if an assembly lacks a target, as that of an earlier commit may.
func (s Selection) CheckSynthesized(inAssembly []assembly.Environment) error {
	for _, name := range s.Targets {
		if !slices.ContainsFunc(inAssembly, func(e assembly.Environment) bool { return e.Name == name }) {
			return Errorf("synthesize every environment", "the assembly lacks the environment %q", name)
		}
	}
	return nil
}

// selectsInApp reports whether the command plans or compares any number of the app's stacks.
func (s Selection) selectsInApp() bool {
	return slices.Contains([]ci.Name{ci.Deploy, ci.Diff, ci.Check, ci.Drift}, s.Command)
}

func findTargets(names []string, file []environments.Environment) (targets []environments.Environment, _ error) {
	for i, name := range names {
		switch e, declared := environments.Find(file, name); {
		case file == nil:
			return nil, Errorf("check out the repository, and set working-directory to the app's directory; if the file was deleted, restore it or run "+updateCommand,
				"target is %q, but the app has no %s", name, environments.File)
		case !declared:
			return nil, Errorf("run "+updateCommand+", and commit the workflows; if the environment was renamed, copy its required reviewers, which do not carry over to the new GitHub environment",
				"target is %q, which %s does not declare", name, environments.File)
		case e.Deploy == environments.Never:
			return nil, neverError(e)
		case !slices.Contains(names[:i], name):
			targets = append(targets, e)
		}
	}
	return targets, nil
}

// leftOut returns the environments whose stacks a check of the targets does not answer for: those that workflows
// skip, and those of other branches.
func leftOut(p Project, targets []environments.Environment) []environments.Environment {
	return slices.DeleteFunc(slices.Clone(p.File), func(e environments.Environment) bool {
		onSameBranch := func(target environments.Environment) bool {
			return cmp.Or(target.Branch, p.DefaultBranch) == cmp.Or(e.Branch, p.DefaultBranch)
		}
		return e.Deploy != environments.Never && slices.ContainsFunc(targets, onSameBranch)
	})
}

// withExclusions adds the line that tells a check which stacks need none of its jobs.
func (s Selection) withExclusions(jobs [][]string) [][]string {
	var line []string
	for _, e := range s.leftOut {
		patterns := e.Patterns() // they also match the stacks that only the base branch has
		if slices.ContainsFunc(patterns, isExclusion) {
			patterns = displayNames(s.stacksOf(e.Name))
		}
		for _, pattern := range patterns {
			line = append(line, "!"+pattern)
		}
	}
	if line == nil {
		return jobs
	}
	return append(jobs, line)
}

// checkTrigger refuses a workflow's deploy of an environment that is not deployed in that way.
func (s Selection) checkTrigger(e environments.Environment) error {
	switch {
	case s.trigger == "":
	case e.Deploy == environments.Never:
		return neverError(e)
	case e.Deploy == environments.Manual && s.trigger != environments.Manual:
		return Errorf("release it with the manual workflow, and run "+updateCommand+" to update this job",
			`the environment %s has "deploy": "manual" in %s, so this job may not deploy its stacks`, e.Name, environments.File)
	}
	return nil
}

// triggerOf returns the way in which a workflow deploys, or "" for any other run.
func triggerOf(in *ci.Inputs, p Project) environments.Trigger {
	// The manual workflows that have no target run a plain deploy, for which a person must approve each change.
	approvedByHand := in.Targets == nil && p.Dispatched && in.RequireApproval == ci.ApprovalAnyChange
	switch {
	case !p.InWorkflow || in.Command != ci.Deploy || in.DryRun:
		return ""
	case in.Manual.Step != "" || approvedByHand:
		return environments.Manual
	}
	return environments.OnPush
}

func neverError(e environments.Environment) error {
	return Errorf("run "+updateCommand+", and commit the workflows", `the environment %s has "deploy": "never" in %s, so workflows skip it`, e.Name, environments.File)
}

// limitingInput names the input from which Allowed comes.
func (s Selection) limitingInput() string {
	if s.Targets != nil {
		return "target"
	}
	return "allowed-stacks"
}
