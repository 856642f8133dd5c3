package report

import (
	"fmt"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/amount"
)

// This file reports on environments that are released by hand: what awaits a release, and what a release ships.

const releaseTitle = "Awaits release to "

// awaitsRelease reports whether the pending changes of a stack are to be expected.
func awaitsRelease(s *result.Stack) bool { return s.ReleasedTo != "" && !isBehind(s) }

// dividePending returns the pending changes that should have been deployed, and those that await a release.
// A part without stacks is nil.
func dividePending(pending *result.Run) (overdue, awaiting *result.Run) {
	if pending == nil || !slices.ContainsFunc(pending.Stacks, awaitsRelease) {
		return pending, nil
	}
	overdue, awaiting = runOf(), runOf()
	for _, s := range pending.Stacks {
		if awaitsRelease(s) {
			awaiting.Add(s)
		} else {
			overdue.Add(s)
		}
	}
	if overdue.Stacks == nil {
		return nil, pending
	}
	for _, m := range pending.PossibleMoves {
		part := awaiting
		if slices.ContainsFunc(overdue.Stacks, func(s *result.Stack) bool { return s.Name == m.From[0].TopStack() }) {
			part = overdue
		}
		part.PossibleMoves = append(part.PossibleMoves, m)
	}
	return overdue, awaiting
}

// releasedTo names the environments of the changes that await a release.
func releasedTo(awaiting *result.Run, quote func(string) string) string {
	var names []string
	for _, s := range awaiting.Stacks {
		names = append(names, s.ReleasedTo)
	}
	return style{quote: quote}.each(distinct(names))
}

// releaseSentence introduces the changes that await a release.
func (o *outline) releaseSentence() string {
	text := "These come from the base branch, and do not count for this check."
	if would := wouldDo(headlineCounts(o.run), 0, "update"); would != "" {
		text += " The next release would " + would + "."
	}
	if outside := o.stacks(changedOutsideWorkflow); len(outside) > 0 {
		text += " It may undo a deploy of " + o.stackNames(outside) + " from outside a workflow."
	}
	return text
}

// awaitedRelease writes the changes that await a release. Every pull request has them, so only their risks are
// counted outside the fold.
func (p *page) awaitedRelease(own *outline) {
	_, awaiting := dividePending(own.run.Pending)
	if awaiting == nil {
		return
	}
	summary := releaseTitle + releasedTo(awaiting, htmlCode)
	if risks := pendingRisks(awaiting); risks != "" {
		summary += ", with <b>" + risks + "</b>"
	}
	o := mergedOutline(own.source, awaiting)
	part := &page{run: o.run, inFold: true}
	part.line(o.releaseSentence())
	part.mergedRisks(o)
	part.sheets(o, o.sheets(func(*row) bool { return true }))
	p.folded(summary, false, func() { p.line(part.b.String()) })
}

// shipped lists the pull requests of a release, or returns "". It avoids #N; see [pullRequestOf].
func (st style) shipped(release *result.Release) string {
	if release == nil {
		return ""
	}
	var b strings.Builder
	for _, pull := range release.PullRequests {
		name := fmt.Sprint("pull request ", pull.Number)
		if st.markdown && plainURL.MatchString(pull.URL) {
			name = "[" + name + "](" + pull.URL + ")"
		}
		b.WriteString("- " + st.prose(pull.Title) + " (" + name + ")\n")
	}
	count := amount.Of(len(release.PullRequests), "pull request")
	switch {
	case b.Len() > 0 && release.Incomplete:
		return "This release has at least " + count + ". Earlier ones could not be listed.\n" + b.String()
	case b.Len() > 0:
		return "This release has " + count + ":\n" + b.String()
	case release.Incomplete:
		return "The pull requests of this release could not be listed.\n"
	}
	return "This release has no new pull requests.\n"
}
