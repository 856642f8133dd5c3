package github

import (
	"fmt"
	"slices"
	"testing"

	"github.com/org/cdkd-action/engine/state"
)

func TestMergeGroupIncludesThePullRequestsAhead(t *testing.T) {
	l := newFixture(t)
	sha := func(n int) string { return fmt.Sprintf("%040d", n) }
	branch := func(n int) string { return fmt.Sprintf("gh-readonly-queue/release/1/pr-%d-%s", n, sha(n-1)) }
	l.Push("release/1", sha(0), "")
	for n := 1; n <= 4; n++ {
		l.Push(branch(n), sha(n), sha(n-1))
	}
	l.env["GITHUB_EVENT_NAME"], l.env["GITHUB_REF"], l.env["GITHUB_SHA"] = "merge_group", "refs/heads/"+branch(3), sha(3)
	if got, err := l.history().undeployed(t.Context(), state.Deployments{}); err != nil || !slices.Equal(got, []int{1, 2, 3}) {
		t.Errorf("got %v, %v", got, err)
	}
}
