package github

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/google/go-github/v60/github"

	"github.com/org/cdkd-action/ci/report"
	"github.com/org/cdkd-action/internal/routine"
)

// Limit is the default time limit for an operation, such as updating a comment.
const Limit = 30 * time.Second

// writePropagationDelay is how long another job's write may take to become visible.
const writePropagationDelay = time.Second

// Options configures the client, and how comments are identified and posted.
type Options struct {
	Client ClientOptions
	// App and Key distinguish several comments on one pull request.
	App, Key string
	// PullRequest, if not 0, is the number of the pull request to use instead of the one that
	// triggered the workflow.
	PullRequest int
	// Commit is the commit that was checked out for PullRequest. Default: its head.
	Commit string
	// Account is that of the job's credentials, or "". It tells apart jobs with the same inputs, if the report
	// names no stack.
	Account string
	// Repost hides the previous run's comment and posts a new one at the end of the conversation.
	Repost bool
	// OnlyChanges skips posting if the report has no changes and there is no earlier comment to
	// update.
	OnlyChanges bool
	// Rest is a sentence that tells readers where to find the rest of a truncated issue.
	Rest string
	// Limit is the time limit for the operation. Default: [TimeLimit] when posting a comment, and
	// [Limit] for other operations.
	Limit time.Duration
	// Settling overrides how long a job waits for a write to become visible before it reads again.
	Settling time.Duration
}

// Comment posts own, this job's report, on the run's pull request, and returns the comment's URL. A
// long report is split over several comments. It returns "" if there is no pull request or nothing to
// post. It sets own.Head and own.Run from the environment.
func Comment(ctx context.Context, getenv func(string) string, opt Options, own report.Section) (string, error) {
	pr, ok, err := SelectPullRequest(getenv, opt.PullRequest)
	if err != nil || !ok {
		return "", err
	}
	ctx, cancel := context.WithTimeout(ctx, cmp.Or(opt.Limit, TimeLimit(own)))
	defer cancel()
	c, err := newClient(getenv, opt.Client)
	if err != nil {
		return "", fmt.Errorf("comment on the pull request: %w", err)
	}
	if pr, err = c.withHead(ctx, pr, opt); err != nil {
		return "", err
	}
	own.Head, own.Run = pr.Head, runAttempt(getenv)
	comment, err := c.postWithRetry(ctx, pr, opt, own)
	if err != nil {
		return "", fmt.Errorf("comment on pull request %s: %w", pr, asDenied(err, pr))
	}
	return comment.GetHTMLURL(), nil
}

func runAttempt(getenv func(string) string) string {
	return getenv("GITHUB_RUN_ID") + "." + getenv("GITHUB_RUN_ATTEMPT")
}

const markerPrefix = "<!-- cdkd-action "

// marker returns the HTML comment that starts each of our pull request comments and identifies it.
// app and key are hashed, so that a "-->" in them cannot end the HTML comment.
func marker(app, key string) string {
	sum := sha256.Sum256([]byte(app + "\x00" + key))
	return markerPrefix + hex.EncodeToString(sum[:12]) + " -->"
}

// pause waits for about d, and reports whether enough time remains before ctx's deadline to
// continue.
func pause(ctx context.Context, d time.Duration) bool {
	d += rand.N(d/2 + 1) // jitter keeps jobs from colliding again
	if deadline, ok := ctx.Deadline(); ok && time.Until(deadline) < 2*d {
		return false
	}
	return routine.Sleep(ctx, d) == nil
}

// find returns this tool's comments on the pull request whose first line is one of the markers,
// oldest first.
func (c *client) find(ctx context.Context, pr PullRequest, markers ...string) ([]*github.IssueComment, error) {
	return c.findFunc(ctx, pr, func(first string) bool { return slices.Contains(markers, first) })
}

func (c *client) findFunc(ctx context.Context, pr PullRequest, wanted func(firstLine string) bool) ([]*github.IssueComment, error) {
	opt := &github.IssueListCommentsOptions{ListOptions: github.ListOptions{PerPage: 100}}
	var candidates []*github.IssueComment
	for {
		next := 0
		page, err := withRetry(ctx, true, func() ([]*github.IssueComment, error) {
			page, resp, err := c.rest.Issues.ListComments(ctx, pr.Owner, pr.Repo, pr.Number, opt)
			if err == nil {
				next = resp.NextPage
			}
			return page, err
		})
		if err != nil {
			return nil, err
		}
		for _, comment := range page {
			if first, _, _ := strings.Cut(comment.GetBody(), "\n"); wanted(strings.TrimSpace(first)) {
				candidates = append(candidates, comment)
			}
		}
		if next == 0 {
			break
		}
		opt.Page = next
	}
	if len(candidates) == 0 {
		return nil, nil
	}
	self := c.self(ctx)
	return slices.DeleteFunc(candidates, func(comment *github.IssueComment) bool { return !isOwnAuthor(self, comment.GetUser()) }), nil
}

func (c *client) create(ctx context.Context, pr PullRequest, text string) (*github.IssueComment, error) {
	return withRetry(ctx, false, func() (*github.IssueComment, error) {
		created, _, err := c.rest.Issues.CreateComment(ctx, pr.Owner, pr.Repo, pr.Number, &github.IssueComment{Body: &text})
		return created, err
	})
}

func (c *client) edit(ctx context.Context, pr PullRequest, id int64, text string) (*github.IssueComment, error) {
	return withRetry(ctx, true, func() (*github.IssueComment, error) {
		edited, _, err := c.rest.Issues.EditComment(ctx, pr.Owner, pr.Repo, id, &github.IssueComment{Body: &text})
		return edited, err
	})
}

// remove deletes a duplicate comment. A failure is harmless.
func (c *client) remove(ctx context.Context, pr PullRequest, id int64) {
	_, _ = withRetry(ctx, true, func() (any, error) {
		_, err := c.rest.Issues.DeleteComment(ctx, pr.Owner, pr.Repo, id)
		return nil, err
	})
}

// isOwnAuthor reports whether our token could have written a comment by author. self is the token's
// user, or "" for a GitHub App's token, in which case any bot matches.
//
// The marker on a comment's first line is not proof enough. Any user can copy it into their own
// comment, and could then edit the report that we write there.
func isOwnAuthor(self string, author *github.User) bool {
	if self != "" {
		return author.GetLogin() == self
	}
	return author.GetType() == "Bot"
}
