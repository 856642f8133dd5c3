package github

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/testutil/githubtest"
)

func TestLabelCoversOneCommit(t *testing.T) {
	const fork, label = "someone/shop", "accept-data-loss"
	tests := []struct {
		name string
		// Each step is a commit that is pushed, or a word that the switch below knows.
		steps, action string
		want          result.LabelState
	}{
		{"no label", "a wait", "synchronize", result.LabelAbsent},
		{"another label", "a wait other", "labeled", result.LabelAbsent},
		{"a rerun after the label", "a b wait label", "synchronize", result.LabelCurrent},
		{"a later run of the same commit", "a b wait label b", "edited", result.LabelCurrent},
		{"a push after the label", "a wait label b", "synchronize", result.LabelOutdated},
		{"a push directly after opening with the label", "a label b", "synchronize", result.LabelOutdated},
		{"another label after that push", "a wait label b other", "labeled", result.LabelOutdated},
		{"the label is added again", "a wait label b unlabel label", "synchronize", result.LabelCurrent},
		{"the label is added again, on the second page of events", "a label churn b unlabel label", "synchronize", result.LabelCurrent},
		{"the label was removed before a rerun", "a label unlabel", "opened", result.LabelAbsent},
		{"opened with the label", "label a", "opened", result.LabelCurrent},
		{"a later run of the commit that was opened with the label", "label a wait other a", "labeled", result.LabelCurrent},
		{"the first commit with a run is newer than the label", "open wait label a", "synchronize", result.LabelOutdated},
		{"a forced push returns to an earlier commit", "a b wait label a", "synchronize", result.LabelOutdated},
		{"another branch had the commit before the label", "a wait elsewhere label b", "synchronize", result.LabelOutdated},
		{"another fork's branch has the same name", "a b wait label namesake", "synchronize", result.LabelCurrent},
		{"the merge queue", "a b wait label queue", "", result.LabelCurrent},
		{"the merge queue, after a later push", "a wait label b queue", "", result.LabelOutdated},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			l, head := newFixture(t), ""
			l.Grant("ghs_job", githubtest.Actions, githubtest.Permissions{"actions": "read", "pull-requests": "read"})
			for step := range strings.FieldsSeq(tt.steps) {
				switch step {
				case "wait":
					l.Wait(time.Hour)
				case "label":
					l.Label(repo, 7, "Accept-Data-Loss")
				case "unlabel":
					l.Unlabel(repo, 7, "Accept-Data-Loss")
				case "open", "other":
					l.Label(repo, 7, "bug")
				case "churn":
					for range 60 {
						l.Label(repo, 7, "bug")
						l.Unlabel(repo, 7, "bug")
					}
				case "elsewhere":
					l.AddRun(githubtest.Run{ID: 2, Event: "pull_request", From: fork, Branch: "other", Commit: "b"})
				case "namesake":
					l.AddRun(githubtest.Run{ID: 2, Event: "pull_request", From: "other/shop", Branch: githubtest.PullBranch, Commit: "c"})
				case "queue":
					l.env["GITHUB_EVENT_NAME"], l.env["GITHUB_REF"] = "merge_group", "refs/heads/gh-readonly-queue/main/pr-7-"+strings.Repeat("0", 40)
				default:
					head = step
					l.Propose(repo, 7, fork, head)
				}
			}
			l.env["GITHUB_EVENT_PATH"] = event(t, fmt.Sprintf(`{"action": %q, "label": {"name": "bug"}, "pull_request": {"number": 7, "head": {"sha": %q}}}`, tt.action, head))
			got, err := ReadLabel(t.Context(), l.getenv, Options{Client: ClientOptions{Token: "ghs_job"}}, label)
			if got != tt.want || err != nil {
				t.Errorf("after %q: got state %d, error %v; want %d", tt.steps, got, err, tt.want)
			}
		})
	}
}

func TestLabelDoesNotCountIfRunsCannotBeListed(t *testing.T) {
	l := newFixture(t)
	l.Propose(repo, 7, repo, "a")
	l.Label(repo, 7, "accept")
	l.env["GITHUB_EVENT_PATH"] = event(t, `{"action": "synchronize", "pull_request": {"number": 7, "head": {"sha": "a"}}}`)
	got, err := ReadLabel(t.Context(), l.getenv, Options{Client: ClientOptions{Token: "ghs_read"}}, "accept")
	if got == result.LabelCurrent || err == nil {
		t.Errorf("got state %d, error %v; want an error", got, err)
	}
}
