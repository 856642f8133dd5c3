package github

import (
	"fmt"
	"strings"
	"testing"

	"github.com/org/cdkd-action/engine/state"
)

func TestCommitOlderThanTheDeployedOneIsDetected(t *testing.T) {
	l := newFixture(t)
	l.Push("main", "c1", "")
	l.Push("main", "c2", "c1")
	l.Push("main", "c3", "c2")
	l.Push("other", "amended", "c1")
	l.Push("main", "c2", "c1") // main, feature and the pull request are all force-pushed to c2
	l.Push("feature", "c2", "c1")
	l.Open(repo, 7, "c2")
	const main, feature, pull = "refs/heads/main", "refs/heads/feature", "refs/pull/7/head"
	for _, tt := range []struct{ name, ref, commit, deployedRef, deployed, want string }{
		{"newer, such as a revert", main, "c2", main, "c1", "false <nil>"},
		{"rerun of the same commit", main, "c1", main, "c1", "false <nil>"},
		{"rerun of an ancestor", main, "c1", main, "c2", "true <nil>"},
		{"default branch reset", main, "c2", main, "c3", "true <nil>"},
		{"stale branch", feature, "c2", main, "c3", "true <nil>"},
		{"preview branch reset", feature, "c2", feature, "c3", "false <nil>"},
		{"preview branch rerun", feature, "c1", feature, "c2", "true <nil>"},
		{"pull request reset", pull, "c2", pull, "c3", "false <nil>"},
		{"pull request amended", pull, "c2", pull, "amended", "false <nil>"},
		{"pull request rerun", pull, "c1", pull, "c2", "true <nil>"},
		{"diverged", main, "c2", feature, "amended", "false the commits have diverged"},
		{"unknown commit", main, "c2", main, "gone", "false compare the commits"},
	} {
		l.env["GITHUB_EVENT_NAME"], l.env["GITHUB_REF"], l.env["GITHUB_SHA"] = "push", tt.ref, tt.commit
		l.env["GITHUB_EVENT_PATH"] = event(t, `{"repository": {"default_branch": "main"}}`)
		if tt.ref == pull {
			l.env["GITHUB_EVENT_NAME"] = "pull_request"
			l.runFor(t, tt.commit)
		}
		if got := fmt.Sprint(l.history().Older(t.Context(), state.Origin{Ref: tt.deployedRef, Commit: tt.deployed})); !strings.HasPrefix(got, tt.want) {
			t.Errorf("%s: got %s, want %s", tt.name, got, tt.want)
		}
	}
}
