package app

import (
	"slices"

	"github.com/org/cdkd-action/internal/provider"
)

// AdvisedSelection returns the arguments that select a top-level stack in an advised command. That
// command repeats the run's flags, and rejects a flag about a stack that it does not select. If the run
// has such a flag, the command therefore keeps the run's selection. So it does if the stack's name is ambiguous.
func (t *Target) AdvisedSelection(router provider.RouterOptions) []string {
	alone := &Stacks{targets: []*Target{t}}
	runsAlone := !t.otherParameters && alone.checkEntries(t.Replacements) == nil && alone.CheckViaCloudControl(router.ViaCloudControl) == nil
	namesakes := slices.DeleteFunc(slices.Clone(t.AppStacks), func(name string) bool { return name != t.Name })
	if runsAlone && t.Environment != "" {
		return []string{t.DisplayName}
	}
	if runsAlone && len(namesakes) < 2 {
		return []string{t.Name}
	}
	return t.RunSelection()
}

// RunSelection returns the arguments with which the run selected the top-level stack t and its other stacks.
func (t *Target) RunSelection() []string {
	switch {
	case t.selection.All && t.Environment != "":
		return []string{t.Environment + "/**"}
	case t.selection.All:
		return []string{"--all"}
	case len(t.selection.Patterns) > 0:
		return slices.Clone(t.selection.Patterns)
	}
	return []string{t.Name}
}

// Named returns the selected stacks, of any account and region, that have a name. An entry such as
// Stack:LogicalID applies to all of them.
func (a *AccountStacks) Named(name string) []*Target {
	if a == nil {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(a.all.targets), func(t *Target) bool { return t.Name != name })
}
