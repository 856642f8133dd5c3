package github

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/google/go-github/v60/github"
)

// Commit returns the commit that the run deploys.
func (h *History) Commit() string { return h.origin.Commit }

// CheckMerged returns nil if the commit that the run deploys was once the head of the run's branch. Otherwise the
// error says why not, or why that is unknown. Being an ancestor is not enough, because nobody may have reviewed
// the commits inside a pull request.
func (h *History) CheckMerged(ctx context.Context) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	branch, isBranch := strings.CutPrefix(h.getenv("GITHUB_REF"), "refs/heads/")
	if !isBranch {
		return errors.New("this run is not of a branch")
	}
	switch found, err := h.isOnFirstParentLine(ctx, h.origin.Commit, h.getenv("GITHUB_SHA")); {
	case err != nil:
		return fmt.Errorf("this run could not %w: %w", ErrNotCompared, err)
	case !found:
		return fmt.Errorf("it is not a merged commit of %s", branch)
	}
	pulls, err := h.introducers(ctx, h.origin.Commit, branch)
	if err != nil {
		return fmt.Errorf("this run could not find its pull request, which needs pull-requests: read: %w", err)
	}
	// A rebase puts every commit of a pull request on the first-parent line.
	isLast := slices.ContainsFunc(pulls, func(p *github.PullRequest) bool { return p.GetMergeCommitSHA() == h.origin.Commit })
	if len(pulls) > 0 && !isLast {
		return fmt.Errorf("it is in the middle of pull request %d, which was merged as %s", pulls[0].GetNumber(), pulls[0].GetMergeCommitSHA())
	}
	return nil
}

// isOnFirstParentLine follows first parents from head. A comparison lists only its latest commits, so a long
// line takes several.
func (h *History) isOnFirstParentLine(ctx context.Context, commit, head string) (bool, error) {
	for at := head; at != commit; {
		comparison, err := h.compare(ctx, commit, at)
		if err != nil || comparison.GetStatus() != "ahead" {
			return false, err
		}
		parents := firstParents(comparison)
		if parents[at] == "" {
			return false, nil
		}
		for parents[at] != "" {
			at = parents[at]
		}
	}
	return true, nil
}

// firstParents maps each commit of a comparison to its first parent.
func firstParents(comparison *github.CommitsComparison) map[string]string {
	parents := map[string]string{}
	for _, c := range comparison.Commits {
		if len(c.Parents) > 0 {
			parents[c.GetSHA()] = c.Parents[0].GetSHA()
		}
	}
	return parents
}

// introducers returns the merged pull requests that may have brought a commit to a branch.
// https://docs.github.com/en/rest/commits/commits#list-pull-requests-associated-with-a-commit
func (h *History) introducers(ctx context.Context, commit, branch string) ([]*github.PullRequest, error) {
	if h.clientErr != nil {
		return nil, h.clientErr
	}
	ctx, cancel := context.WithTimeout(ctx, Limit)
	defer cancel()
	pulls, err := withRetry(ctx, true, func() ([]*github.PullRequest, error) {
		pulls, _, err := h.client.rest.PullRequests.ListPullRequestsWithCommit(ctx, h.repo.Owner, h.repo.Repo, commit, &github.ListOptions{PerPage: 100})
		return pulls, err
	})
	var into, others []*github.PullRequest
	for _, p := range pulls {
		switch {
		case p.MergedAt == nil:
		case p.GetBase().GetRef() == branch:
			into = append(into, p)
		case p.GetHead().GetRef() != branch: // a pull request from the branch only passes the commit on
			others = append(others, p)
		}
	}
	if into != nil {
		return into, err
	}
	return others, err
}
