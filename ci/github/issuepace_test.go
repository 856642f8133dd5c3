package github

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/org/cdkd-action/internal/routine"
	"github.com/org/cdkd-action/internal/testutil/githubtest"
)

// A slowNetwork delays each request in the virtual time of a synctest bubble.
type slowNetwork struct {
	delay    func(*http.Request) time.Duration
	posts    []time.Time // when each new issue or comment was sent
	listings []time.Time
}

func (n *slowNetwork) RoundTrip(r *http.Request) (*http.Response, error) {
	switch r.Method {
	case http.MethodPost:
		n.posts = append(n.posts, time.Now())
	case http.MethodGet:
		n.listings = append(n.listings, time.Now())
	}
	err := routine.Sleep(r.Context(), n.delay(r))
	if err != nil {
		return nil, err
	}
	return (&http.Transport{DisableKeepAlives: true}).RoundTrip(r) // an open connection would stop the clock
}

func (n *slowNetwork) sync(ctx context.Context, l *fixture, issues []Issue) ([]string, error) {
	return Issues(ctx, l.getenv, Options{Client: ClientOptions{Token: "ghs_write", Transport: n}}, issues)
}

func usualDelay(*http.Request) time.Duration { return 300 * time.Millisecond }

func driftedStacks(n int) (issues []Issue) {
	for i := range n {
		name := fmt.Sprint("Stack", i)
		issues = append(issues, Issue{Subject: name, Title: name, Body: "drifted"})
	}
	return issues
}

func (l *fixture) openIssues() int { return strings.Count(strings.Join(l.issues(), "\n"), " open: ") }

// https://docs.github.com/en/rest/using-the-rest-api/best-practices-for-using-the-rest-api#pause-between-mutative-requests
func TestEveryStackOfALargeAppGetsItsIssueWithinTheRateLimit(t *testing.T) {
	l := newFixture(t)
	synctest.Test(t, func(t *testing.T) {
		network, issues := &slowNetwork{delay: usualDelay}, driftedStacks(60)
		urls, err := network.sync(t.Context(), l, issues)
		if err != nil || len(urls) != 60 || l.openIssues() != 60 {
			t.Fatalf("got %d URLs and %d open issues, want 60: %.200v", len(urls), l.openIssues(), err)
		}
		if len(network.listings) != 2 || network.listings[1].Sub(network.posts[59]) < time.Second {
			t.Errorf("listed the issues at %v, want once before and once a second after the last create", network.listings)
		}
		for i := range issues {
			issues[i].Over = true
		}
		network.posts = nil
		_, err = network.sync(t.Context(), l, issues)
		if err != nil || l.openIssues() != 0 {
			t.Fatalf("%d issues stay open: %.200v", l.openIssues(), err)
		}
		wantPauses(t, network.posts)
		network.posts = nil
		_, err = network.sync(t.Context(), l, driftedStacks(3))
		if err != nil {
			t.Fatal(err)
		}
		wantPauses(t, network.posts)
	})
}

func wantPauses(t *testing.T, posts []time.Time) {
	t.Helper()
	for i := 1; i < len(posts); i++ {
		if gap := posts[i].Sub(posts[i-1]); gap < time.Second {
			t.Fatalf("post %d follows the last after %v, want a second", i, gap)
		}
	}
}

func TestDuplicateOfAnyNewIssueIsClosed(t *testing.T) {
	l := newFixture(t)
	synctest.Test(t, func(t *testing.T) {
		network := &slowNetwork{}
		network.delay = func(r *http.Request) time.Duration {
			if len(l.Issues(repo)) == 1 { // another job opens the second stack's issue first
				l.AddIssue(repo, githubtest.Issue{Title: "Stack1", Body: issueMarker("Stack1") + "\ntheirs", User: githubtest.Actions})
			}
			return usualDelay(r)
		}
		urls, err := network.sync(t.Context(), l, driftedStacks(3))
		if err != nil || len(urls) != 3 || l.openIssues() != 3 {
			t.Fatalf("got %v, %v and the issues %q; want three open ones", urls, err, l.issues())
		}
		if !strings.HasSuffix(urls[1], "/101") {
			t.Errorf("got %v, want the other job's issue second", urls)
		}
	})
}

func TestUnansweredRequestsDelayTheIssuesOnlyBriefly(t *testing.T) {
	for name, tt := range map[string]struct{ unanswered, open int }{
		"one does not stop the others": {unanswered: 1, open: 29},
		"an outage ends the attempts":  {unanswered: 30, open: 0},
	} {
		t.Run(name, func(t *testing.T) {
			l := newFixture(t)
			synctest.Test(t, func(t *testing.T) {
				network, start := &slowNetwork{}, time.Now()
				network.delay = func(r *http.Request) time.Duration {
					if r.Method == http.MethodPost && len(network.posts) <= tt.unanswered {
						return time.Hour
					}
					return usualDelay(r)
				}
				_, err := network.sync(t.Context(), l, driftedStacks(30))
				if took := time.Since(start); err == nil || l.openIssues() != tt.open || took > 2*time.Minute {
					t.Errorf("opened %d issues in %v, want %d and an error: %.200v", l.openIssues(), took, tt.open, err)
				}
			})
		})
	}
}

func TestCancelStopsOpeningIssues(t *testing.T) {
	l := newFixture(t)
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
		defer cancel()
		start := time.Now()
		_, err := (&slowNetwork{delay: usualDelay}).sync(ctx, l, driftedStacks(30))
		if took := time.Since(start); err == nil || took > 5*time.Second || strings.Count(err.Error(), "\n") > 1 {
			t.Errorf("ended after %v, want at once and with a short error: %v", took, err)
		}
	})
}
