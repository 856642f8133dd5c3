package report

import (
	"strings"
	"testing"

	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/testutil/commenttest"
)

func TestChangesThatAwaitAReleaseAreFolded(t *testing.T) {
	run := dividedRun(edited("Fn", "Lambda::Function", `{"Environment": {"Variables": {"LEVEL": "%s"}}}`, "info", "debug"))
	run.Pending.Stacks[0].ReleasedTo = "prod"
	golden(t, "awaits-release.md", Markdown(run))
	for _, whole := range []string{Markdown(run), NewSection(run).Body} {
		wantParts(t, whole, "may contain data", "s3:PutObject", "the stack is stuck")
		visible := commenttest.Unexpanded(whole)
		wantParts(t, visible, `"debug"`, "Awaits release to", "1 destructive change and 1 likely failure")
		for _, part := range []string{"Orders", "PutObject", "stuck", mergedTitle, "may lack a variable"} {
			if strings.Contains(visible, part) {
				t.Errorf("%q is outside the fold:\n%s", part, visible)
			}
		}
	}
	wantParts(t, terminal.Text(run), "Awaits release to prod:\n", "may contain data")

	// These changes would undo a release, so they do not await one.
	run.Pending.Stacks[0].Lacks = &state.Origin{Commit: "abc"}
	wantParts(t, commenttest.Unexpanded(Markdown(run)), "Not from this pull request", "Orders")
}

func TestAReleaseListsItsPullRequestsAsText(t *testing.T) {
	run := accessRun(created("Queue", "SQS::Queue", `{}`))
	run.Release = &result.Release{PullRequests: []result.PullRequest{
		{Number: 12, Title: "Fix #3 for @octocat\n::error::<b>", URL: "https://github.com/acme/shop/pull/12"}, {Number: 9, Title: "Add a queue"},
	}}
	wantParts(t, StepSummary(run), "This release has 2 pull requests:\n- Fix \\#\u200B3 for \\@\u200Boctocat \\:\\:error\\:\\:&lt;b\\> ([pull request 12](https://github.com/acme/shop/pull/12))\n")
	wantParts(t, Text(run), "\n- Fix #3 for @octocat ::error::<b> (pull request 12)\n- Add a queue (pull request 9)\n")
	if comment := NewSection(run).Body; strings.Contains(comment, "pull/12") {
		t.Errorf("the comment adds a cross-reference to another pull request:\n%s", comment)
	}
	run.Release.Incomplete = true
	wantParts(t, Text(run), "at least 2 pull requests")
	run.Release.PullRequests = nil
	wantParts(t, Text(run), "could not be listed")
}
