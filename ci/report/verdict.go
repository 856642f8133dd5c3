package report

import (
	"fmt"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/amount"
)

// findHeadline sets the headline. That of a plan counts the changes of Stages that share them all once.
func (o *outline) findHeadline() {
	run := o.run
	counts, subject := headlineCounts(run), changedStacksText(run, subjectOf(run, o.quote), o.quote)
	if n := len(o.common); n > 0 {
		for action := range counts {
			counts[action] /= n
		}
		subject = amount.Form(n-1, "both ", "each of ") + o.series(o.common)
		if n > maxNamed {
			subject = fmt.Sprintf("each of %d Stages", n)
		}
	}
	text := o.planCounts(run, counts)
	if !onlyPlan(run) || text == "" {
		o.headline, o.common = o.title(run), nil
		return
	}
	o.access.implied = o.common
	if o.markdown { // the footer has the baseline
		o.headline = text + " in " + subject + o.concerns()
	} else {
		o.headline = text + " in " + subject + comparedWithBaseline(run)
	}
}

// concerns returns the end of a headline, with the access that a reviewer must decide on.
func (o *outline) concerns() string {
	var all []string
	routes := 0
	for _, g := range o.access.groups {
		for _, line := range g.lines {
			routes += line.routes
			if line.route == "" {
				all = append(all, concernOf[line.weight])
			}
		}
	}
	all = distinct(all)
	if routes > 0 {
		all = append(all, amount.Form(routes, "a new public route", fmt.Sprint(routes, " new public routes")))
	}
	if all == nil {
		return ""
	}
	return ", with " + plainStyle.series(all)
}

var concernOf = map[weight]string{gainsPublic: "public access", gainsOutside: "access from outside the account", gainsAdmin: "administrative access"}

// sumUp sets the figures and notes that complete the headline.
func (o *outline) sumUp() {
	if planned(o.run) {
		o.sumUpPlan()
	} else if o.run.Outcome != result.NoChange {
		o.sumUpResult()
	}
	if undoesNothing(o.run) {
		o.notes = append(o.notes, "The failed deploy left no reversible change. A rollback does not undo a successful deploy: to return to an earlier release, deploy its commit.")
	}
	o.noteSkipped()
	if n := o.warningCount(); n > 0 {
		o.figures = append(o.figures, amount.Of(n, "warning"))
	}
	idle := o.stacks(func(s *result.Stack) bool {
		undecided := s.Plan != nil && s.Plan.Undecided != nil
		certain := !undecided && !s.Incomplete
		return s.Outcome == result.NoChange && !s.Changed && s.Undone == 0 && certain
	})
	if len(idle) > 0 && len(idle) < len(o.run.Stacks) {
		// Naming them tells readers that these stacks were checked, and not left out of the run.
		lead := o.no("changes in ")
		if o.run.Command == "destroy" && !planned(o.run) { // the user may have declined
			lead = "nothing destroyed in "
		}
		o.figures = append(o.figures, lead+o.stackNames(idle))
	}
}

// no denies something, apart from what is already merged.
func (o *outline) no(what string) string {
	if o.run.Pending != nil {
		return "no new " + what
	}
	return "no " + what
}

func (o *outline) sumUpPlan() {
	run, counts := o.run, headlineCounts(o.run)
	if text := o.planCounts(run, counts); text != "" && !onlyPlan(run) {
		o.notes = append(o.notes, text+".")
	}
	if run.NoneDeployed {
		o.notes = append(o.notes, o.strong(noneDeployed(run))+", so every resource is shown as new.")
	}
	if run.Inconclusive != "" {
		o.notes = append(o.notes, sentence(o.prose(run.Inconclusive))+".")
	}
	if note := o.incompleteNote(); note != "" {
		o.notes = append(o.notes, note)
	}
	if run.Unseparated != "" {
		o.notes = append(o.notes, "Changes that are already merged count too, because "+o.prose(run.Unseparated)+".")
	}
	if n := len(o.omitted); n > 0 {
		o.notes = append(o.notes, "A deploy needs the NoEcho "+amount.Form(n, "parameter ", "parameters ")+o.each(o.omitted)+".")
	}
	overdue, _ := dividePending(run.Pending)
	if overdue != nil {
		o.notes = append(o.notes, o.pendingNote(overdue))
	} else if slices.ContainsFunc(o.listings, (*listing).hasInherited) {
		o.notes = append(o.notes, "The base branch also has the changes marked \""+inheritedLabel+"\". "+workflowMayLack)
	}
	o.noteOutsiders()
	o.noteGainers(o.access.gainers(gainsAdmin, gainsAdmin), maxExpandedLines, o.strong("administrative access"))
	if !o.markdown { // a comment has the access changes directly below
		o.noteGainers(o.access.gainers(gainsUnplaced, gainsUnplaced), maxExpandedLines, "access")
		o.noteGainers(o.access.gainers(gainsControl, gainsReads), maxNamed, "access")
	}
	if len(o.common) > maxNamed { // the headline only counts them
		o.figures = append(o.figures, "Stages: "+o.each(o.common))
	}
	if run.Changed() {
		switch n := len(o.dangers); {
		case n > 1 && o.markdown && o.run.CheckFailed: // the line stands between their alerts
			o.figures = append(o.figures, amount.Of(n, "destructive change")+" in total")
		case n > 0:
			o.figures = append(o.figures, amount.Of(n, "destructive change"))
		case slices.ContainsFunc(run.Stacks, func(s *result.Stack) bool { return s.MayReplaceData }):
			o.figures = append(o.figures, "an unread SSM parameter may replace a data store")
		case !run.NoneDeployed && run.Inconclusive == "" && !slices.ContainsFunc(run.Stacks, incomplete):
			o.figures = append(o.figures, o.no("destructive changes"))
		}
		o.figures = append(o.figures, outputsToDo(run)...)
		if n := counts[plan.NoChange]; n > 0 && run.Pending == nil {
			o.figures = append(o.figures, fmt.Sprintf("%d unchanged", n))
		}
	}
	if run.DryRun {
		o.figures = append(o.figures, "dry run: nothing was written")
	}
}

// noteOutsiders names the open routes, and those outside the account who gain other access. A comment
// has an alert for public access instead.
func (o *outline) noteOutsiders() {
	var outsiders []string
	for _, g := range o.access.groups {
		outside := false
		for _, line := range g.lines {
			switch {
			case line.weight == gainsOutside:
				outside = true
			case line.weight != gainsPublic || o.markdown:
			case line.route != "":
				o.notes = append(o.notes, o.placed(g.stages, line.openRoutes(o.style)))
			default:
				outside = true
			}
		}
		if outside {
			outsiders = append(outsiders, g.placedPrincipals()...)
		}
	}
	o.noteGainers(outsiders, maxExpandedLines, o.strong("access from outside the account"))
}

func (o *outline) noteGainers(principals []string, limit int, what string) {
	switch n := len(principals); {
	case n > limit:
		o.notes = append(o.notes, fmt.Sprintf("%s and %d more gain %s.", o.phrases(principals[:limit-1]), n-limit+1, what))
	case n > 0:
		o.notes = append(o.notes, o.phrases(principals)+amount.Form(n, " gains ", " gain ")+what+".")
	}
}

// incomplete reports whether a stack may have changes that its plan does not show.
func incomplete(s *result.Stack) bool {
	untold := s.Incomplete
	for p := range plan.All(s.Plan) {
		untold = untold || p.Undecided != nil || slices.ContainsFunc(p.Changes, func(c *plan.Change) bool { return c.Untold })
	}
	failed := s.Message != "" && !predictsRefusal(s)
	return untold || failed || s.Plan == nil
}

// maxNamed is the number of names that fit in a sentence or table cell.
const maxNamed = 3

func (o *outline) sumUpResult() {
	run := o.run
	counts := doneCounts(run, run.Stacks)
	if run.Outcome == result.Success {
		counts = result.Counts{Unchanged: counts.Unchanged} // the headline has the other counts
	}
	undestroyed := func(s *result.Stack) bool { return run.Command == "destroy" && outlivesDestroy(s) }
	finished := func(s *result.Stack) bool { return completed(s.Outcome) && !undestroyed(s) }
	if !completed(run.Outcome) || slices.ContainsFunc(run.Stacks, undestroyed) {
		done, one, many := "deployed", " stays ", " stay "
		switch run.Command {
		case "destroy":
			done, one, many = "destroyed", " was ", " were "
		case "rollback":
			done, one, many = "rolled back", " was ", " were "
		}
		o.noteProgress(one+done, many+done, func(s *result.Stack) bool { return s.Changed && finished(s) })
		unreverted := func(s *result.Stack) bool { return s.RollbackIncomplete && leftResources(s) > 0 }
		o.noteProgress(" is partly "+done, " are partly "+done, func(s *result.Stack) bool {
			c := s.Counts
			return !finished(s) && !s.RolledBack && !unreverted(s) && c.Created+c.Updated+c.Deleted > 0
		})
		// The other counts of such a deploy omit failed updates, and include resources that are retained by design.
		if some := o.stacks(unreverted); len(some) > 0 {
			o.notes = append(o.notes, o.stackNames(some)+amount.Form(len(some), " is", " are")+" partly "+done+": "+notRolledBack(some)+".")
		} else if text := notRolledBack(run.Stacks); run.Command == "rollback" && run.Outcome != result.Cancelled && text != "" {
			// The message of a cancelled rollback already counts its progress.
			o.notes = append(o.notes, text+".")
		}
		o.noteMoves()
		o.noteLocks()
		counts = result.Counts{Failed: counts.Failed} // the skipped resources are listed
		if onlyRefused(run) {
			counts.Failed = 0
		}
	}
	if text := resultCountsText(o.run.Command, counts); text != "" {
		o.figures = append(o.figures, text)
	}
	if n := retained(run); n > 0 && run.Command == "destroy" && run.Outcome != result.Success {
		o.figures = append(o.figures, fmt.Sprintf("%d retained", n))
	}
}

// leftResources counts the resources of a stack that need attention.
func leftResources(s *result.Stack) int {
	var paths []string
	for _, u := range s.Unaddressed {
		if u.LogicalID != "" {
			paths = append(paths, u.PathIn(s.Name))
		}
	}
	return len(distinct(paths))
}

// notRolledBack says how many resources a rollback has left in some stacks, or returns "".
func notRolledBack(stacks []*result.Stack) string {
	n := 0
	for _, s := range stacks {
		n += leftResources(s)
	}
	if n == 0 {
		return ""
	}
	return amount.Of(n, "resource") + amount.Form(n, " was", " were") + " not rolled back"
}

// completed reports whether a run or stack got to the end of its work.
func completed(outcome result.Outcome) bool {
	return outcome == result.Success || outcome == result.Partial
}

// noteMoves counts the moves of the stacks that did not finish.
func (o *outline) noteMoves() {
	rolledBack := func(s *result.Stack) bool { return s.RolledBack || s.RollbackIncomplete }
	unfinished := o.stacks(func(s *result.Stack) bool { return rolledBack(s) || (s.Moved && !completed(s.Outcome)) })
	n := len(movesOf(&result.Run{Stacks: unfinished}))
	if n == 0 {
		return
	}
	text := amount.Of(n, "resource") + amount.Form(n, " stays", " stay") + " moved in state"
	if slices.ContainsFunc(unfinished, rolledBack) {
		text += ": a rollback does not undo moves"
	}
	o.notes = append(o.notes, text+".")
}

// noteLocks says whether a cancelled run has released its locks.
func (o *outline) noteLocks() {
	held := o.stacks(func(s *result.Stack) bool { return s.LockReleased != nil })
	left := o.stacks(func(s *result.Stack) bool { return s.LockReleased != nil && !*s.LockReleased })
	switch {
	case len(left) > 0:
		o.notes = append(o.notes, o.stackNames(left)+" "+o.strong(stillLocked)+".")
	case len(held) > 0:
		o.notes = append(o.notes, amount.Form(len(held), "The lock was", "The locks were")+" released.")
	}
}

const stillLocked = "may still be locked, for up to 30 minutes"

// noteSkipped names the stacks that were not started, once for each reason.
func (o *outline) noteSkipped() {
	var reasons []string
	for _, s := range o.stacks(onlySkipped) {
		reasons = append(reasons, s.Message)
	}
	for _, reason := range distinct(reasons) {
		skipped := o.stacks(func(s *result.Stack) bool { return onlySkipped(s) && s.Message == reason })
		o.notes = append(o.notes, o.stackNames(skipped)+amount.Form(len(skipped), " was ", " were ")+o.prose(reason)+".")
	}
}

// noteProgress says what a run that did not succeed has changed in some stacks.
func (o *outline) noteProgress(one, many string, match func(*result.Stack) bool) {
	stacks := o.stacks(match)
	if len(stacks) == 0 {
		return
	}
	text := o.stackNames(stacks) + amount.Form(len(stacks), one, many)
	counts := doneCounts(o.run, stacks)
	counts.Unchanged, counts.Failed, counts.Skipped = 0, 0, 0
	if changes := resultCountsText(o.run.Command, counts); changes != "" {
		text += ": " + strings.ReplaceAll(changes, " · ", ", ")
	}
	o.notes = append(o.notes, text+".")
}

func (o *outline) stacks(match func(*result.Stack) bool) []*result.Stack {
	return stacksWhere(o.run, match)
}

func (o *outline) stackNames(stacks []*result.Stack) string {
	var names []string
	for _, s := range stacks {
		names = append(names, o.quote(stackLabel(o.run, s)))
	}
	return abridged(names)
}

// generatedOutputs says that some outputs are only counted.
func generatedOutputs(n int) string {
	return amount.Of(n, "output") + " generated by the CDK for cross-stack references"
}
