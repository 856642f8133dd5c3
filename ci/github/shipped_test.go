package github

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/org/cdkd-action/ci/report"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/engine/state"
)

func TestAReleaseShipsThePullRequestsSinceItsLastSuccess(t *testing.T) {
	l := newFixture(t)
	l.Push("main", "c1", "")
	l.Push("other", "amended", "c1")
	for i := 2; i <= 6; i++ {
		l.Push("main", fmt.Sprint("c", i), fmt.Sprint("c", i-1))
	}
	for commit, number := range map[string]int{"c1": 11, "c2": 12, "c3": 13, "c4": 13, "c6": 16} { // 13 was rebased, and c5 was pushed
		l.Merge(repo, commit, number)
	}
	deployed := func(commit string, outcome state.DeploymentOutcome) state.Deployment {
		return state.Deployment{Origin: state.Origin{Commit: commit}, Outcome: outcome}
	}
	at := func(commit string) []state.Deployment {
		return []state.Deployment{deployed(commit, state.DeploymentSucceeded)}
	}
	type stacks = [][]state.Deployment
	for _, tt := range []struct {
		name, commit string
		stacks       stacks
		want         string
	}{
		{"the latest commit", "c6", stacks{at("c1")}, "[16 13 12]"},
		{"a tagged commit", "c4", stacks{at("c1")}, "[13 12]"},
		{"stacks at different commits, and a new one", "c6", stacks{at("c5"), at("c2"), nil}, "[16 13]"},
		{"after a failed release", "c6", stacks{{deployed("c4", state.DeploymentRolledBack), at("c2")[0]}}, "[16 13]"},
		{"a repeat", "c6", stacks{at("c6")}, "[]"},
		{"a first release", "c6", stacks{nil}, "none"},
		{"an undo", "c2", stacks{at("c6")}, "none"},
		{"a rewritten history", "c6", stacks{at("amended"), at("c5")}, "[16] or more"},
		{"a commit that GitHub lacks", "c6", stacks{at("gone")}, "[] or more"},
	} {
		l.env["GITHUB_EVENT_NAME"], l.env["GITHUB_REF"], l.env["GITHUB_SHA"] = "workflow_dispatch", "refs/heads/main", tt.commit
		l.env["GITHUB_EVENT_PATH"] = event(t, `{}`)
		run := &result.Run{}
		for _, entries := range tt.stacks {
			run.Add(&result.Stack{Deployments: state.Deployments{Entries: entries}})
		}
		if got := shippedText(l.history().Shipped(t.Context(), run)); got != tt.want {
			t.Errorf("%s: got %s, want %s", tt.name, got, tt.want)
		}
	}
}

func shippedText(release *result.Release) string {
	if release == nil {
		return "none"
	}
	var numbers []int
	for _, pull := range release.PullRequests {
		numbers = append(numbers, pull.Number)
	}
	if release.Incomplete {
		return fmt.Sprint(numbers, " or more")
	}
	return fmt.Sprint(numbers)
}

func TestAListThatIsCutShortFailsNoLaterRequest(t *testing.T) {
	l := newFixture(t)
	l.Push("main", "c1", "")
	l.Push("main", "c2", "c1")
	l.Merge(repo, "c2", 12)
	l.env["GITHUB_EVENT_NAME"], l.env["GITHUB_REF"], l.env["GITHUB_SHA"] = "workflow_dispatch", "refs/heads/main", "c2"
	l.env["GITHUB_EVENT_PATH"] = event(t, `{}`)
	deployed := state.Deployment{Origin: state.Origin{Commit: "c1"}, Outcome: state.DeploymentSucceeded}
	run := &result.Run{Stacks: []*result.Stack{{Deployments: state.Deployments{Entries: []state.Deployment{deployed}}}}}
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	h := l.history()
	if first, second := shippedText(h.Shipped(ended, run)), shippedText(h.Shipped(t.Context(), run)); first != "[] or more" || second != "[12]" {
		t.Errorf("got %s and then %s, want an incomplete list and then [12]", first, second)
	}
}

const roundTrip = 100 * time.Millisecond

// A countingNetwork takes one round trip of a virtual clock for each request.
type countingNetwork struct {
	refusedPath      string
	requests, writes atomic.Int32 // writes counts those on their way
	writesOverlapped atomic.Bool
}

func (n *countingNetwork) RoundTrip(r *http.Request) (*http.Response, error) {
	n.requests.Add(1)
	if r.Method != http.MethodGet {
		if n.writes.Add(1) > 1 {
			n.writesOverlapped.Store(true)
		}
		defer n.writes.Add(-1)
	}
	time.Sleep(roundTrip)
	if r.URL.Path == n.refusedPath {
		return nil, http.ErrServerClosed
	}
	// A goroutine that reads an idle connection would stop the virtual clock.
	return (&http.Transport{DisableKeepAlives: true}).RoundTrip(r)
}

// releaseOf merges the pull requests 1 to n after the last deploy of the run that it returns.
func (l *fixture) releaseOf(t *testing.T, n int) *result.Run {
	l.Push("main", "c0", "")
	for i := 1; i <= n; i++ {
		l.Push("main", fmt.Sprint("c", i), fmt.Sprint("c", i-1))
		l.Merge(repo, fmt.Sprint("c", i), i)
	}
	l.env["GITHUB_EVENT_NAME"], l.env["GITHUB_REF"], l.env["GITHUB_SHA"] = "workflow_dispatch", "refs/heads/main", fmt.Sprint("c", n)
	l.env["GITHUB_EVENT_PATH"] = event(t, `{}`)
	deployed := state.Deployment{Origin: state.Origin{Commit: "c0"}, Outcome: state.DeploymentSucceeded}
	return &result.Run{Stacks: []*result.Stack{{Deployments: state.Deployments{Entries: []state.Deployment{deployed}}}}}
}

func TestReleaseOfManyMergesKeepsItsBudgets(t *testing.T) {
	const merges = 24
	l := newFixture(t)
	run := l.releaseOf(t, merges)
	synctest.Test(t, func(t *testing.T) {
		network := &countingNetwork{}
		h := NewHistory(l.getenv, Options{App: "cdk.out", Client: ClientOptions{Token: "ghs_write", Transport: network}})
		start := time.Now()
		wantCost := func(step string, requests int32, trips time.Duration) {
			if sent, took := network.requests.Swap(0), time.Since(start)/roundTrip; sent > requests || took > trips {
				t.Errorf("%s took %d requests in %d round trips, want at most %d in %d", step, sent, took, requests, trips)
			}
			start = time.Now()
		}
		release := h.Shipped(t.Context(), run)
		wantCost("the list", 1+merges, 4)
		reviews, err := h.Reviews(t.Context(), run, run.Stacks[0])
		wantCost("the reviews", merges, 3)
		if err != nil || len(reviews) != merges || len(release.PullRequests) != merges {
			t.Fatalf("got %s and %d reviews, %v", shippedText(release), len(reviews), err)
		}
		url, err := h.Announce(t.Context(), run, report.Section{Body: "deployed"})
		wantCost("the comments", 2*merges, 1+merges)
		if url == "" || err != nil || network.writesOverlapped.Load() {
			t.Errorf("got %q, %v; writes overlapped: %t", url, err, network.writesOverlapped.Load())
		}
		for i := range merges {
			listed, reviewed, comments := release.PullRequests[merges-1-i].Number, reviews[i].Scope, l.Comments(repo, i+1)
			if listed != i+1 || reviewed != h.numbered(i+1).String() || len(comments) != 1 {
				t.Errorf("pull request %d: listed as %d, reviewed as %s, with %d comments", i+1, listed, reviewed, len(comments))
			}
		}
	})
}

func TestAFailedReadLeavesNoGapInTheList(t *testing.T) {
	l := newFixture(t)
	run := l.releaseOf(t, 12)
	synctest.Test(t, func(t *testing.T) {
		network := &countingNetwork{refusedPath: "/api/v3/repos/" + repo + "/commits/c10/pulls"}
		h := NewHistory(l.getenv, Options{Client: ClientOptions{Token: "ghs_read", Transport: network}})
		if got := shippedText(h.Shipped(t.Context(), run)); got != "[12 11] or more" {
			t.Errorf("got %s, want the pull requests after the commit that failed", got)
		}
		reviews, err := h.Reviews(t.Context(), run, run.Stacks[0])
		if reviews != nil || !strings.Contains(fmt.Sprint(err), "commit c10") {
			t.Errorf("got %d reviews, %v; want the failure of c10", len(reviews), err)
		}
	})
}
