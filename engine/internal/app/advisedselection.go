package app

import (
	"slices"

	"github.com/org/cdkd-action/engine/provider"
)

// AdvisedSelection returns the arguments that select a top-level stack in an advised command. That
// command repeats the run's flags, and rejects a flag about a stack that it does not select. If the run
// has such a flag, the command therefore keeps the run's selection.
func (t *Target) AdvisedSelection(router provider.RouterOptions) []string {
	alone := &Stacks{targets: []*Target{t}}
	runsAlone := !t.otherParameters && alone.checkEntries(t.Replacements) == nil && alone.CheckViaCloudControl(router.ViaCloudControl) == nil
	switch {
	case runsAlone:
	case t.selection.All:
		return []string{"--all"}
	case len(t.selection.Patterns) > 0:
		return slices.Clone(t.selection.Patterns)
	}
	return []string{t.Name}
}
