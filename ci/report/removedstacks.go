package report

import (
	"cmp"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/plan"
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
		return isRenamed || (relocates(s, removed) && len(s.Refusals) > 0)
	})
}

func relocates(s, removed *result.Stack) bool {
	return s.Name == removed.Name && s.DisplayName == removed.DisplayName && s.Region != removed.Region
}

// earlierCopy returns the deployed stack in another region that takes the place of a removed one, or nil.
func earlierCopy(run *result.Run, removed *result.Stack) *result.Stack {
	exists := func(c *plan.Change) bool { return c.Action != plan.Create }
	for _, s := range run.Stacks {
		if relocates(s, removed) && s.Plan != nil && slices.ContainsFunc(s.Plan.Changes, exists) {
			return s
		}
	}
	return nil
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

// removedStacks says how to destroy the stacks that leave the app. It avoids commands for a terminal, because
// one with another account's credentials could destroy a stack of the same name that is still in the app.
func (p *page) removedStacks(whole *result.Run) {
	var byJob, byHand []*result.Stack
	for _, s := range stacksWhere(p.run, func(s *result.Stack) bool { return s.Removed && !offersToKeep(p.run, s) }) {
		switch earlier := earlierCopy(whole, s); {
		case earlier != nil:
			p.alert("WARNING", code(s.DisplayName)+" returns to its earlier copy in "+code(earlier.Region)+", which lacks the data written in "+code(s.Region)+
				". Copy that data before you merge.")
		case s.DestroyCommand != "":
			byHand = append(byHand, s)
		default:
			byJob = append(byJob, s)
		}
	}
	p.destroyedByJob(byJob)
	if byHand != nil {
		p.line("**To delete the stacks of a removed environment and their data,** wait until this change is merged. " +
			"Then run these commands in a terminal, with credentials for the stack's account.\n" + removedList(byHand))
	}
}

func (p *page) destroyedByJob(removed []*result.Stack) {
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
	p.line("**To delete a removed stack and its data,** wait until this change is deployed. Then " + how + "\n" + removedList(removed))
}

func removedList(removed []*result.Stack) string {
	var b strings.Builder
	for _, s := range removed {
		b.WriteString("- " + code(s.DisplayName) + ": stack " + code(s.Name) + " in " + placeMarkdown(s.Region, s.Plan.Account) + "\n")
		if command := cmp.Or(s.DestroyCommand, s.Request); command != "" {
			for line := range strings.Lines(fence("sh", Line(command))) {
				b.WriteString("  " + line)
			}
		}
	}
	return b.String()
}
