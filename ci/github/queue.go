package github

import (
	"context"
	"path"
	"slices"
	"strconv"

	"github.com/google/go-github/v60/github"
)

// queued returns the run's pull request and those ahead of it in GitHub's merge queue, in queue
// order. It follows the queue's branch names, each of which ends with the commit of the entry
// ahead. If the branches cannot be listed, the entries ahead are left out, and their changes count
// as unreviewed.
func (h *History) queued(ctx context.Context) (numbers []int) {
	for ref := h.origin.Ref; mergeGroup.MatchString(ref); {
		m := mergeGroup.FindStringSubmatch(ref)
		number, _ := strconv.Atoi(m[1])
		if slices.Contains(numbers, number) {
			break
		}
		branches, _ := h.queueBranches(ctx, path.Dir(ref)+"/pr-")
		numbers, ref = slices.Insert(numbers, 0, number), branches[m[2]]
	}
	return numbers
}

// queueBranches returns the Git refs that start with prefix, keyed by the commit that each points
// to. This API is not paginated. https://docs.github.com/en/rest/git/refs#list-matching-references
func (h *History) queueBranches(ctx context.Context, prefix string) (map[string]string, error) {
	if h.clientErr != nil {
		return nil, h.clientErr
	}
	return h.queues.get(ctx, prefix, func(ctx context.Context) (map[string]string, error) {
		return withRetry(ctx, true, func() (map[string]string, error) {
			refs, _, err := h.client.rest.Git.ListMatchingRefs(ctx, h.repo.Owner, h.repo.Repo, &github.ReferenceListOptions{Ref: prefix})
			byCommit := map[string]string{}
			for _, ref := range refs {
				byCommit[ref.GetObject().GetSHA()] = ref.GetRef()
			}
			return byCommit, err
		})
	})
}
