package github

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/google/go-github/v60/github"

	"github.com/org/cdkd-action/ci/report"
)

// ReplaceResults replaces the results that jobs posted on the pull request with own, this job's
// report. It overwrites each per-job result comment that has a stack in common with own, regardless
// of its App and Key. Plans are left unchanged. Each comment still belongs to the job that posted
// it, whose next run edits it again.
//
// It returns the URL of one overwritten comment, or "" if there was none.
func ReplaceResults(ctx context.Context, getenv func(string) string, opt Options, own report.Section) (url string, err error) {
	pr, ok, err := SelectPullRequest(getenv, opt.PullRequest)
	if err != nil || !ok {
		return "", err
	}
	ctx, cancel := context.WithTimeout(ctx, cmp.Or(opt.Limit, TimeLimit(own)))
	defer cancel()
	own.Run = runAttempt(getenv)
	c, err := newClient(getenv, opt.Client)
	if err == nil {
		url, err = c.replaceResults(ctx, pr, own)
	}
	if err != nil {
		return "", fmt.Errorf("update the comments on pull request %s: %w", pr, asDenied(err, pr))
	}
	return url, nil
}

func (c *client) replaceResults(ctx context.Context, pr PullRequest, own report.Section) (url string, err error) {
	comments, err := c.findFunc(ctx, pr, func(first string) bool { return strings.HasPrefix(first, markerPrefix) })
	if err != nil {
		return "", err
	}
	byMarker := map[string][]*github.IssueComment{}
	for _, comment := range comments {
		mark, _, _ := strings.Cut(comment.GetBody(), "\n")
		byMarker[mark] = append(byMarker[mark], comment)
	}
	covered := func(t report.Target) bool { return slices.Contains(own.Targets, t) }
	for mark, comments := range byMarker {
		postings := thread{jobs: byJob(comments)}.postings()
		for _, p := range postings {
			if p.Planned || !slices.ContainsFunc(p.Targets, covered) {
				continue
			}
			next := own
			next.Leg, next.Name, next.Targets, next.Head = p.Leg, p.Name, p.Targets, p.Head
			written, err := c.writeParts(ctx, pr, mark+"\n", next, p.comments)
			if err != nil {
				return "", err
			}
			url = written[0].GetHTMLURL()
			for _, other := range postings {
				// Also hide the comment from an earlier run of the same job that failed before it
				// reached any stack.
				if len(other.Targets) == 0 && next.Supersedes(other.Section) {
					c.hide(ctx, other.comments[0])
				}
			}
		}
	}
	return url, nil
}
