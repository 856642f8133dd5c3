package github

import (
	"context"
	"fmt"
	"testing"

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
