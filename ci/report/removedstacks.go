package report

import (
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/amount"
	"github.com/org/cdkd-action/internal/guide"
)

func isRemoved(s *result.Stack) bool { return s.Removed }

// offersToKeep reports whether the report offers an entry that renames a removed stack, or refuses the same
// stack in another region.
func offersToKeep(run *result.Run, removed *result.Stack) bool {
	return slices.ContainsFunc(run.Stacks, func(s *result.Stack) bool {
		isRenamed := s.PossibleRename.From == removed.Name && s.Place() == removed.Place()
		isRelocated := s.Name == removed.Name && s.DisplayName == removed.DisplayName && s.Region != removed.Region
		return isRenamed || (isRelocated && len(s.Refusals) > 0)
	})
}

// onlyRemovesStacks reports whether stacks leave the app, and no other stack changes.
func onlyRemovesStacks(run *result.Run) bool {
	changesOther := slices.ContainsFunc(run.Stacks, func(s *result.Stack) bool { return s.Changed && !s.Removed })
	return !changesOther && slices.ContainsFunc(run.Stacks, isRemoved)
}

func (st style) removedStacksTitle(run *result.Run) string {
	removed := stacksWhere(run, isRemoved)
	return namedStacks(run, removed, st.quote) + amount.Form(len(removed), " leaves the app, but stays deployed", " leave the app, but stay deployed")
}

// removedStacks says how to destroy the stacks that leave the app. It gives no command for a terminal, because
// one with another account's credentials could destroy a stack of the same name that is still in the app.
func (p *page) removedStacks() {
	removed := stacksWhere(p.run, func(s *result.Stack) bool { return s.Removed && !offersToKeep(p.run, s) })
	if len(removed) == 0 {
		return
	}
	how := "[destroy it](" + guide.Destroying.URL(p.run.Version) + ")."
	if at := p.run.ManualWorkflowURL; plainURL.MatchString(at) && !p.run.TakesRequests {
		how = "run the [manual workflow](" + at + ") for its environment, with the command `destroy`. The first run only shows what would be deleted."
	}
	if slices.ContainsFunc(removed, func(s *result.Stack) bool { return s.Request != "" }) {
		how += " The first run only shows what would be deleted."
	}
	var b strings.Builder
	b.WriteString("**To delete a removed stack and its data,** wait until this change is deployed. Then " + how + "\n")
	for _, s := range removed {
		b.WriteString("- " + code(s.DisplayName) + ": stack " + code(s.Name) + " in " + placeMarkdown(s.Region, s.Plan.Account) + "\n")
		if s.Request != "" {
			for line := range strings.Lines(fence("sh", Line(s.Request))) {
				b.WriteString("  " + line)
			}
		}
	}
	p.line(b.String())
}
