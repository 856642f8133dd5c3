package github

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"sync/atomic"

	"github.com/google/go-github/v60/github"
)

// ClientOptions configures the GitHub API client.
type ClientOptions struct {
	Token string
	// Transport is the HTTP transport. Default: http.DefaultTransport.
	Transport http.RoundTripper
}

type client struct {
	rest    *github.Client
	graphql string // the URL of the GraphQL API
	// installation is set for a GitHub App's token, which has no user.
	installation bool
	login        atomic.Pointer[string] // cached login of the token's user
	// posting is full while a report is written. GitHub asks clients not to send writes concurrently.
	posting chan struct{}
}

// ErrNoToken means that no GitHub token is configured.
var ErrNoToken = errors.New("the input github-token is empty and GITHUB_TOKEN is not set")

func newClient(getenv func(string) string, opt ClientOptions) (*client, error) {
	if opt.Token == "" {
		return nil, ErrNoToken
	}
	api := cmp.Or(getenv("GITHUB_API_URL"), "https://api.github.com")
	base, err := url.Parse(strings.TrimSuffix(api, "/") + "/")
	if err != nil || base.Host == "" {
		return nil, fmt.Errorf("GITHUB_API_URL %q is not a valid URL", api)
	}
	// The client adds the token to every request, including redirected ones. Follow redirects only
	// within the API's host, so that the token cannot leak.
	rest := github.NewClient(&http.Client{
		Transport: opt.Transport,
		CheckRedirect: func(req *http.Request, via []*http.Request) error {
			if req.URL.Host != base.Host || req.URL.Scheme != base.Scheme || len(via) > 3 {
				return http.ErrUseLastResponse
			}
			return nil
		},
	}).WithAuthToken(opt.Token)
	rest.BaseURL = base
	c := &client{rest: rest, installation: strings.HasPrefix(opt.Token, "ghs_"), posting: make(chan struct{}, 1)}
	if g, err := url.Parse(getenv("GITHUB_GRAPHQL_URL")); err == nil && g.Host == base.Host && g.Scheme == base.Scheme {
		c.graphql = g.String()
	}
	return c, nil
}

// self returns the login of the token's user, or "" for an app's token.
func (c *client) self(ctx context.Context) string {
	if c.installation {
		return ""
	}
	if c.login.Load() == nil {
		me, _, err := c.rest.Users.Get(ctx, "")
		if err != nil {
			return ""
		}
		c.login.Store(new(me.GetLogin()))
	}
	return *c.login.Load()
}

const minimize = `mutation($id:ID!){minimizeComment(input:{subjectId:$id,classifier:OUTDATED}){minimizedComment{isMinimized}}}`

const unminimize = `mutation($id:ID!){unminimizeComment(input:{subjectId:$id}){unminimizedComment{isMinimized}}}`

// hide minimizes an outdated comment. A failure is harmless, because the new comment supersedes it.
func (c *client) hide(ctx context.Context, comment *github.IssueComment) {
	c.mutate(ctx, minimize, comment)
}

func (c *client) mutate(ctx context.Context, mutation string, comment *github.IssueComment) {
	if comment.GetNodeID() == "" || c.graphql == "" {
		return
	}
	_, _ = withRetry(ctx, true, func() (any, error) {
		body, err := json.Marshal(map[string]any{"query": mutation, "variables": map[string]string{"id": comment.GetNodeID()}})
		if err != nil {
			return nil, err
		}
		req, err := http.NewRequestWithContext(ctx, http.MethodPost, c.graphql, bytes.NewReader(body))
		if err != nil {
			return nil, err
		}
		req.Header.Set("Content-Type", "application/json")
		_, err = c.rest.Do(ctx, req, nil)
		return nil, err
	})
}
