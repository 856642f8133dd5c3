package selection

import (
	"cmp"
	"slices"
	"strings"

	"github.com/org/cdkd-action/ci"
	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/assembly"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/environments"
	"github.com/org/cdkd-action/internal/stackname"
)

// This file has the rules for environments that are parts of one synthesis. Their patterns may have exclusions,
// and their stacks may depend on each other's, so only the app says which stacks a job has.

// TargetsParts reports whether the target input names parts of one synthesis.
func (s Selection) TargetsParts() bool { return s.Targets != nil && s.Parts != nil }

// NeedsApp reports whether a command on the app must call [Selection.InParts] and [Selection.Narrow].
func (s Selection) NeedsApp() bool {
	return s.TargetsParts() || (s.Parts != nil && slices.Contains([]ci.Name{ci.Deploy, ci.Diff}, s.Command))
}

// InParts divides the app among the parts. It fails if two select the same stack, or if a target selects none.
func (s Selection) InParts(app *assembly.Assembly) (_ Selection, err error) {
	s.app, s.partByStack, s.Deployed = app, map[*assembly.Stack]string{}, nil
	for _, stack := range app.Stacks {
		parts := s.partsOf(stack.DisplayName)
		if len(parts) > 1 {
			return s, Errorf(`correct their "stacks"; a pattern that starts with ! leaves stacks out`,
				"the environments %s and %s in %s both select the stack %s", parts[0], parts[1], environments.File, stack.DisplayName)
		}
		s.partByStack[stack] = cmp.Or(parts...)
	}
	var jobs [][]string
	for _, name := range s.Targets {
		own := s.stacksOf(name)
		if own == nil {
			return s, Errorf(`correct its "stacks", which match construct paths such as Prod/Api`, "the environment %s in %s selects no stack of the app", name, environments.File)
		}
		if s.AllowedInApp, err = s.withDependencies(own); err != nil {
			return s, err
		}
		planned, err := s.withDependencies(own, s.plannedBefore(name)...)
		if err != nil {
			return s, err
		}
		jobs, s.Deployed = append(jobs, displayNames(planned)), append(s.Deployed, displayNames(s.AllowedInApp))
	}
	if !s.Whole {
		return s, s.checkPaths()
	}
	s.Jobs = s.withExclusions(jobs)
	return s, nil
}

// checkPaths refuses a path or pattern of a stack outside the target, or of a construct in one. The engine would
// first wait for that stack's lock.
func (s Selection) checkPaths() error {
	if s.Targets == nil || s.Source != ci.FromApp {
		return nil
	}
	for _, entry := range s.Entries {
		contains := func(stack *assembly.Stack) bool { return strings.HasPrefix(entry+"/", stack.DisplayName+"/") }
		if slices.ContainsFunc(s.app.Stacks, contains) && !slices.ContainsFunc(s.AllowedInApp, contains) {
			return Errorf("select that stack's environment", "%s is not in the environment %s", entry, s.Targets[0])
		}
	}
	// The command reports entries that select nothing, as the paths of constructs do.
	matched, _ := s.app.Select(assembly.Selection{Patterns: s.Entries, Exclusively: true})
	for _, stack := range matched {
		if len(s.Entries) > 0 && !slices.Contains(s.AllowedInApp, stack) {
			return Errorf("select that stack's environment, or narrow the pattern", "%s is not in the environment %s", stack.DisplayName, s.Targets[0])
		}
	}
	return nil
}

// Narrow returns the stacks of the targets that a selection means, without the dependencies that belong to other
// environments. It refuses a deploy of an environment that this job may not release.
func (s Selection) Narrow(sel assembly.Selection) (_ assembly.Selection, err error) {
	if !s.selectsInApp() {
		return sel, nil
	}
	if s.Targets == nil {
		return sel, s.checkTriggers(sel)
	}
	var stacks []*assembly.Stack
	if s.Whole {
		for _, name := range s.Targets {
			stacks = append(stacks, s.stacksOf(name)...)
		}
	} else {
		stacks, err = s.app.Select(assembly.Selection{Patterns: sel.Patterns, Exclusively: true})
	}
	if err == nil && !sel.Exclusively {
		stacks, err = s.withDependencies(stacks, s.plannedBefore(s.Targets[0])...)
	}
	return assembly.Selection{Patterns: displayNames(stacks), Exclusively: true}, err
}

// checkTriggers applies the member "deploy" to a job without a target.
func (s Selection) checkTriggers(sel assembly.Selection) error {
	stacks, _ := s.app.Select(sel) // the command reports the error
	for _, stack := range stacks {
		part, _ := environments.Find(s.Parts, s.partByStack[stack])
		if err := s.checkTrigger(part); err != nil {
			return err
		}
	}
	return nil
}

// plannedBefore returns the other parts whose deploys of a merge come before a part's. A check plans the part with
// its dependencies among them, or it would miss what their new outputs change.
func (s Selection) plannedBefore(name string) (names []string) {
	if !s.beforeMerge {
		return nil
	}
	own := slices.Index(environments.Names(s.Parts), name)
	for i, e := range s.Parts {
		_, isLeftOut := environments.Find(s.leftOut, e.Name)
		pushesFirst := i < own && e.Deploy != environments.Manual
		if !isLeftOut && (pushesFirst || s.Parts[own].Deploy == environments.Manual) {
			names = append(names, e.Name)
		}
	}
	return names
}

// withDependencies adds what stacks depend on, unless a part selects it that is neither theirs nor one of others.
func (s Selection) withDependencies(stacks []*assembly.Stack, others ...string) ([]*assembly.Stack, error) {
	reachable := map[string]bool{"": true}
	for _, name := range others {
		reachable[name] = true
	}
	for _, stack := range stacks {
		reachable[s.partByStack[stack]] = true
	}
	within := *s.app
	within.Stacks = slices.DeleteFunc(slices.Clone(s.app.Stacks), func(stack *assembly.Stack) bool { return !reachable[s.partByStack[stack]] })
	return within.Select(assembly.Selection{Patterns: displayNames(stacks)})
}

// SharedDependencies returns the stacks that the target depends on, and that no part selects.
func (s Selection) SharedDependencies() []*assembly.Stack {
	if !s.TargetsParts() {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(s.AllowedInApp), func(stack *assembly.Stack) bool { return s.partByStack[stack] != "" })
}

// stacksOf returns the stacks of the app that a part selects. It returns nil before the app is read.
func (s Selection) stacksOf(part string) (stacks []*assembly.Stack) {
	if s.app == nil {
		return nil
	}
	for _, stack := range s.app.Stacks {
		if s.partByStack[stack] == part {
			stacks = append(stacks, stack)
		}
	}
	return stacks
}

func displayNames(stacks []*assembly.Stack) (names []string) {
	for _, stack := range stacks {
		names = append(names, stack.DisplayName)
	}
	return names
}

func (s Selection) partsOf(path string) (names []string) {
	for _, e := range s.Parts {
		if path != "" && (environments.Job{Patterns: e.Stacks}).Selects(&assembly.Stack{DisplayName: path}) {
			names = append(names, e.Name)
		}
	}
	return names
}

// PartOf returns the part that selects a construct path, or "". A repair does not read the app, so it may meet
// a path that several select. That path is then not the target's.
func (s Selection) PartOf(path string) string {
	names := s.partsOf(path)
	if len(names) == 0 {
		return ""
	}
	i := slices.IndexFunc(names, func(name string) bool { return !slices.Contains(s.Targets, name) })
	return names[max(i, 0)]
}

// partFor returns the part for which the run uses a stack, or "".
func (g Guard) partFor(status engine.StackStatus) string {
	switch {
	case len(g.Targets) == 1 && !g.beforeMerge:
		return g.Targets[0]
	case status.Declared.DisplayName != "":
		return g.PartOf(status.Declared.DisplayName)
	case g.app == nil:
		return ""
	}
	name := stackname.Top(status.Stack)
	if status.Successor.Name != "" {
		name = status.Successor.Name
	}
	return g.partHolding(status.Account, name, status.Region)
}

// partHolding returns the part that has a stack in the app, or "".
func (g Guard) partHolding(account, name, region string) string {
	i := slices.IndexFunc(g.app.Stacks, func(a *assembly.Stack) bool { return g.Place.Holds(a, account, name, region) })
	if i < 0 {
		return ""
	}
	return g.partByStack[g.app.Stacks[i]]
}

// AmongStored refuses a name that only other parts have in state. If they have it too, it selects the region of
// the target's stack. stored has the status of each stack with one of the names.
func (g Guard) AmongStored(stored []engine.StackStatus) (_ Selection, err error) {
	var own []state.Ref
	refusals := map[string]error{}
	for _, status := range stored {
		if err := cmp.Or(g.CheckOwner(status), g.CheckAllowed(status)); err != nil {
			refusals[status.Stack] = err
		} else {
			own = append(own, status.Ref)
		}
	}
	for _, name := range g.Entries {
		isOwn := slices.ContainsFunc(own, func(ref state.Ref) bool { return ref.Stack == name })
		if !isOwn && refusals[name] != nil {
			return g.Selection, refusals[name]
		}
	}
	if len(refusals) > 0 {
		g.Region, err = StoredRegion(own, g.Entries)
	}
	return g.Selection, err
}

// checkNamedInPart decides whether a stack is the target's, for the repairs that must work without the app.
func (g Guard) checkNamedInPart(status engine.StackStatus) error {
	if g.Owner(status) != "" {
		return g.CheckOwner(status)
	}
	rival := environments.PartNamed(g.Parts, stackname.Top(status.Stack))
	if rival == "" || rival == g.Targets[0] {
		return nil
	}
	return Errorf("select that environment; or, if you are sure of the stack, run the command in a terminal",
		"stack %s in %s may belong to the environment %s instead of %s", status.Stack, status.Region, rival, g.Targets[0])
}
