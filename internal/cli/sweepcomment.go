package cli

import (
	"context"
	"maps"
	"slices"

	"github.com/org/cdkd-action/ci/github"
	"github.com/org/cdkd-action/ci/report"
	"github.com/org/cdkd-action/engine/result"
)

// commentSweep reports on each pull request how the destroy of its stacks went, by replacing the
// result of their earlier deploy in its comments. A pull request with no deploy result gets a new
// comment only if this run is for that pull request.
func (s *step) commentSweep(run *result.Run) (done bool) {
	current, _, _ := github.SelectPullRequest(s.surface.Getenv, s.in.PRNumber) // an error is reported when the comment is posted
	runs := s.byPullRequest(run)
	done = true
	for _, number := range slices.Sorted(maps.Keys(runs)) {
		opt, own := s.commentOptions(), s.withJobAndTargets(report.NewSection(runs[number]), runs[number])
		opt.PullRequest, opt.Key = number, opt.Key+github.ResultKey
		own.Body = sweptBody(own, runs[number]) + "\nSee " + s.summaryLink() + ".\n"
		done = s.send(own, func(ctx context.Context, own report.Section) (string, error) {
			url, err := github.ReplaceResults(ctx, s.surface.Getenv, opt, own)
			if url == "" && err == nil && number == current.Number {
				return github.Comment(ctx, s.surface.Getenv, opt, own)
			}
			return url, err
		}) && done
	}
	return done
}

// byPullRequest splits a sweep into one run for each pull request.
func (s *step) byPullRequest(run *result.Run) map[int]*result.Run {
	runs := map[int]*result.Run{}
	for _, st := range run.Stacks {
		number := pullNumberOf(s.stacks.Entries, st.Name)
		if runs[number] == nil {
			part := *run
			part.Stacks = nil
			if run.Message == "" {
				part.Outcome, part.Reason = "", ""
			}
			runs[number] = &part
		}
		runs[number].Add(st)
	}
	return runs
}
