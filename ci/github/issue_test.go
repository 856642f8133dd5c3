package github

import (
	"errors"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/org/cdkd-action/ci/report"
	"github.com/org/cdkd-action/internal/testutil/githubtest"
)

func (l *fixture) issue(t *testing.T, token string, issues ...Issue) ([]string, error) {
	t.Helper()
	return Issues(t.Context(), l.getenv, Options{Client: ClientOptions{Token: token}, Rest: "See the summary.", Settling: time.Millisecond}, issues)
}

// issues lists the repository's issues: number, author, state, title and the body after the hidden lines.
func (l *fixture) issues() (out []string) {
	for _, i := range l.Issues(repo) {
		state := "open"
		if i.Closed {
			state = "closed " + i.Reason
		}
		body := issueHead.ReplaceAllString(i.Body, "")
		out = append(out, fmt.Sprintf("%d %s %s: %s: %s", i.Number, i.User.Login, state, i.Title, body))
	}
	return out
}

// Each subject has one issue, which is opened, updated and closed.
func TestDriftIssueIsOpenedUpdatedAndClosed(t *testing.T) {
	for _, version := range githubtest.Versions {
		t.Run(version, func(t *testing.T) {
			l := newVersionFixture(t, version)
			drifted := Issue{Subject: "drift\x00Shop", Title: "Drift: Shop", Body: "one"}
			urls, err := l.issue(t, "ghs_write", drifted, Issue{Subject: "drift\x00Clean", Title: "Drift: Clean", Body: "clean", Over: true})
			if err != nil || len(urls) != 1 || !strings.HasSuffix(urls[0], "/acme/shop/issues/100") {
				t.Fatalf("opened %v, %v; want issue 100", urls, err)
			}
			before := len(l.Requests())
			if _, err := l.issue(t, "ghs_write", drifted); err != nil {
				t.Fatal(err)
			}
			for _, r := range l.Requests()[before:] {
				if !strings.HasPrefix(r, "GET ") {
					t.Errorf("an unchanged issue caused a write: %s", r)
				}
			}
			drifted.Body = "two"
			if _, err := l.issue(t, "ghs_write", drifted); err != nil {
				t.Fatal(err)
			}
			if diff := cmp.Diff([]string{"100 github-actions[bot] open: Drift: Shop: two"}, l.issues()); diff != "" {
				t.Errorf("(-want +got)\n%s", diff)
			}
			drifted.Over, drifted.Body = true, "As recorded again."
			if urls, err = l.issue(t, "ghs_write", drifted); err != nil || len(urls) > 0 {
				t.Fatalf("closed %v, %v; want no open issues", urls, err)
			}
			if diff := cmp.Diff([]string{"100 github-actions[bot] closed completed: Drift: Shop: two"}, l.issues()); diff != "" {
				t.Errorf("(-want +got)\n%s", diff)
			}
			if c := l.Comments(repo, 100); len(c) != 1 || c[0].Body != "As recorded again." {
				t.Errorf("want one closing comment, got %v", c)
			}
			drifted.Over, drifted.Body = false, "again"
			if _, err := l.issue(t, "ghs_write", drifted); err != nil {
				t.Fatal(err)
			}
			if all := l.issues(); len(all) != 2 || all[1] != "101 github-actions[bot] open: Drift: Shop: again" {
				t.Errorf("want a new issue after new drift, got %v", all)
			}
		})
	}
}

// The Action's own issue is found even if it is not on the first page of results, and even if
// users' issues and pull requests copy the marker text that identifies it.
func TestOnlyIssuesCreatedByTheActionAreUpdated(t *testing.T) {
	l := newFixture(t)
	i := Issue{Subject: "drift\x00Shop", Title: "Drift: Shop", Body: "new"}
	text := issueMarker(i.Subject) + "\nold"
	l.AddIssue(repo, githubtest.Issue{Title: "copied", Body: text, User: mallory})
	l.AddIssue(repo, githubtest.Issue{Title: "a pull request", Body: text, User: githubtest.Actions, PullRequest: true})
	l.AddIssue(repo, githubtest.Issue{Title: "quoted", Body: "> " + text, User: githubtest.Actions})
	for range 230 {
		l.AddIssue(repo, githubtest.Issue{Title: "other", Body: "other", User: octocat})
	}
	ours := l.AddIssue(repo, githubtest.Issue{Title: "Drift: Shop", Body: text, User: githubtest.Actions})
	if _, err := l.issue(t, "ghs_write", i); err != nil {
		t.Fatal(err)
	}
	for _, found := range l.Issues(repo) {
		if changed := strings.HasSuffix(found.Body, "new"); changed != (found.Number == ours) {
			t.Errorf("issue %d (%s): %s; want only our issue changed", found.Number, found.Title, found.Body)
		}
	}
	if n := len(l.Issues(repo)); n != 234 {
		t.Errorf("got %d issues; want 234", n)
	}
}

// If two jobs open an issue at the same time, the older one remains.
func TestOnlyTheOlderIssueStaysOpenIfTwoJobsOpenOneConcurrently(t *testing.T) {
	l := newFixture(t)
	i := Issue{Subject: "drift\x00Shop", Title: "Drift: Shop", Body: "mine"}
	l.Next(func(w http.ResponseWriter, r *http.Request) bool { return false }) // do not intercept the request that lists issues
	l.Next(func(w http.ResponseWriter, r *http.Request) bool {                 // another job's create arrives first
		l.AddIssue(repo, githubtest.Issue{Title: "Drift: Shop", Body: issueMarker(i.Subject) + "\ntheirs", User: githubtest.Actions})
		return false
	})
	if _, err := l.issue(t, "ghs_write", i); err != nil {
		t.Fatal(err)
	}
	want := []string{"100 github-actions[bot] open: Drift: Shop: mine", "101 github-actions[bot] closed not_planned: Drift: Shop: mine"}
	if diff := cmp.Diff(want, l.issues()); diff != "" {
		t.Errorf("(-want +got)\n%s", diff)
	}
}

// The error for a read-only token names the missing permission. A long body is truncated.
func TestFailureToOpenAnIssueExplainsTheFix(t *testing.T) {
	l := newFixture(t)
	_, err := l.issue(t, "ghs_read", Issue{Subject: "s", Title: "t", Body: "b"})
	if denied := (*IssuesDeniedError)(nil); !errors.As(err, &denied) || !strings.Contains(err.Error(), "issues: write") {
		t.Errorf("read-only: %v; want an IssuesDeniedError that names the permission", err)
	}
	if _, err := l.issue(t, "", Issue{Subject: "s", Title: "t", Body: "b"}); !errors.Is(err, ErrNoToken) {
		t.Errorf("no token: %v; want ErrNoToken", err)
	}
	l.Next(func(w http.ResponseWriter, r *http.Request) bool { return false }) // do not intercept the request that lists issues
	l.Next(func(w http.ResponseWriter, r *http.Request) bool {
		w.WriteHeader(http.StatusGone)
		fmt.Fprint(w, `{"message": "Issues are disabled for this repo", "documentation_url": "https://docs.github.com/v3/issues/"}`)
		return true
	})
	if _, err := l.issue(t, "ghs_write", Issue{Subject: "s", Title: "t", Body: "b"}); err == nil || !strings.Contains(err.Error(), "enable issues") {
		t.Errorf("issues disabled: %v; want advice to enable issues", err)
	}
	if _, err := l.issue(t, "ghs_write", Issue{Subject: "s", Title: "t", Body: strings.Repeat("a line of text\n", 10_000)}); err != nil {
		t.Fatal(err)
	}
	if body := l.Issues(repo)[0].Body; !strings.Contains(body, "Truncated") || len(body) > 65_000 {
		t.Errorf("got %d bytes; want a truncated body of at most 65000", len(body))
	}
}

func TestNewAlertsGetOneComment(t *testing.T) {
	l := newFixture(t)
	port, queue := report.DriftAlert{Key: "aa", Text: "port"}, report.DriftAlert{Key: "bb", Text: "queue"}
	check := func(comments int, alerts ...report.DriftAlert) error {
		t.Helper()
		_, err := l.issue(t, "ghs_write", Issue{Subject: "Shop", Title: "Drift", Body: "body", Alerts: alerts})
		if got := l.Comments(repo, 100); len(got) != comments {
			t.Fatalf("got the comments %v, want %d", got, comments)
		}
		return err
	}
	// Opening the issue notifies by itself.
	if err := errors.Join(check(0, port), check(1, port, queue), check(1, port, queue), check(1), check(2, port, queue), check(2)); err != nil {
		t.Fatal(err)
	}
	if body := l.Comments(repo, 100)[0].Body; !strings.Contains(body, "- queue") || strings.Contains(body, "port") {
		t.Errorf("want only the new alert in %q", body)
	}

	l.Next(func(http.ResponseWriter, *http.Request) bool { return false }) // lists the issues
	l.Next(func(w http.ResponseWriter, _ *http.Request) bool { w.WriteHeader(http.StatusBadGateway); return true })
	if check(2, port) == nil || check(3, port) != nil {
		t.Error("want a failed comment reported, and posted by the next run")
	}
}

func TestManualWorkflowIsLinkedOnlyIfItExists(t *testing.T) {
	l := newFixture(t)
	l.env["GITHUB_SERVER_URL"] = "https://github.com"
	l.env["GITHUB_BASE_REF"] = "Team/dev"
	l.AddFile(".github/workflows/cdkd-manual.yml")
	l.AddFile(".github/workflows/cdkd-manual-infra.yml")
	l.Grant("ghs_issues", githubtest.Actions, githubtest.Permissions{"issues": "write"})
	const page = "https://github.com/acme/shop/actions/workflows/"
	for _, tt := range []struct{ running, token, want string }{
		{"cdkd-drift.yml", "ghs_read", page + "cdkd-manual.yml"},
		{"nightly.yml", "ghs_read", page + "cdkd-manual.yml"},
		{"cdkd-drift-infra.yml", "ghs_read", page + "cdkd-manual-infra.yml"},
		{"cdkd-drift-web.yml", "ghs_read", ""},
		{"cdkd-diff-team-dev.yml", "ghs_read", page + "cdkd-manual.yml"},
		{"cdkd-diff-team-dev-infra.yml", "ghs_read", page + "cdkd-manual-infra.yml"},
		{"cdkd-diff-team-dev-web.yml", "ghs_read", ""},
		{"cdkd-diff-infra.yml", "ghs_read", page + "cdkd-manual-infra.yml"},
		{"cdkd-drift.yml", "ghs_issues", ""},
	} {
		l.env["GITHUB_WORKFLOW_REF"] = repo + "/.github/workflows/" + tt.running + "@refs/heads/main"
		if got := ManualWorkflowURL(t.Context(), l.getenv, ClientOptions{Token: tt.token}); got != tt.want {
			t.Errorf("%s with %s: got %q, want %q", tt.running, tt.token, got, tt.want)
		}
	}
}
