package github

import (
	"context"
	"slices"

	"github.com/org/cdkd-action/engine/result"
)

// maxShippedCommits limits the requests for the pull requests of one release. Each commit takes one.
const maxShippedCommits = 100

// Shipped returns the pull requests that were merged since the last successful deploys of a run's stacks, newest
// first. It returns nil if no stack has such a deploy, as in a first release, or if the run goes back to an earlier commit.
func (h *History) Shipped(ctx context.Context, run *result.Run) *result.Release {
	h.mu.Lock()
	defer h.mu.Unlock()
	var commits []string
	release, isKnown := &result.Release{}, false
	for _, s := range asAnnounced(run).Stacks {
		base := s.Deployments.LatestSuccess()
		if base == nil {
			continue
		}
		isKnown = true
		if base.Commit == h.origin.Commit {
			continue
		}
		comparison, _ := h.compare(ctx, base.Commit, h.origin.Commit) // an error leaves the list incomplete
		if comparison.GetStatus() == "behind" {
			return nil
		}
		if comparison.GetStatus() != "ahead" {
			release.Incomplete = true
			continue
		}
		release.Incomplete = release.Incomplete || comparison.GetTotalCommits() > len(comparison.Commits)
		// All lists end with the run's commit, so the longest contains the others.
		since := h.commitsSince(ctx, s.Deployments)
		if len(since) > len(commits) {
			commits = since
		}
	}
	if !isKnown {
		return nil
	}
	slices.Reverse(commits)
	h.addPullRequests(ctx, release, commits)
	return release
}

// addPullRequests adds the pull requests of commits, which are ordered from the newest.
func (h *History) addPullRequests(ctx context.Context, release *result.Release, commits []string) {
	if len(commits) > maxShippedCommits {
		commits, release.Incomplete = commits[:maxShippedCommits], true
	}
	pulls, err := readEach(ctx, commits, h.mergeOf)
	release.Incomplete = release.Incomplete || err != nil
	for _, pull := range pulls {
		shipped := result.PullRequest{Number: pull.GetNumber(), Title: pull.GetTitle(), URL: pull.GetHTMLURL()}
		if pull != nil && !slices.Contains(release.PullRequests, shipped) {
			release.PullRequests = append(release.PullRequests, shipped)
		}
	}
}
