// Package githubtest is a fake GitHub API server for tests.
//
// It validates every request and response against GitHub's OpenAPI document, and collects
// violations in [Server.Faults]. It also implements rules that the document omits: pages of 30, or
// up to 100, with Link headers; 422 for an oversized body; 403 for a missing permission; 404 for a
// missing object; and rate limits on demand.
package githubtest

import (
	"bytes"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"time"
)

// A Server is one fake GitHub instance.
type Server struct {
	// URL and GraphQL are the values for GITHUB_API_URL and GITHUB_GRAPHQL_URL.
	URL, GraphQL string

	contract *contract

	mu       sync.Mutex
	faults   []string
	pulls    map[string][]int   // pull requests by commit
	states   map[pullKey]string // "open" or "closed" for each pull request
	history  history
	files    []string
	runs     []Run
	deploys  []*Deployment
	http     *httptest.Server
	tokens   map[string]token
	comments []*Comment
	issues   []*Issue
	lastID   int64
	answers  []func(http.ResponseWriter, *http.Request) bool
	requests []string
	outage   int    // the status of every answer, or 0
	mentions string // limits the outage to requests with this text in their body

	timelines map[pullKey]*timeline
	elapsed   time.Duration // see [Server.tick]
}

type token struct {
	user    User
	granted Permissions
}

// Permissions maps each scope that a workflow grants its token to "read" or "write". The repository
// is private, so an absent scope denies reads too.
type Permissions map[string]string

// everything grants level on all scopes that the server uses.
func everything(level string) Permissions {
	return Permissions{"contents": level, "issues": level, "pull-requests": level, "deployments": level}
}

// allow reports whether one of the scopes is granted, at the level that the method needs.
func (p Permissions) allow(method string, scopes []string) bool {
	return len(scopes) == 0 || slices.ContainsFunc(scopes, func(scope string) bool {
		return p[scope] == "write" || (p[scope] == "read" && method == http.MethodGet)
	})
}

// New starts a local server that emulates github.com. Stop it with Close.
func New() *Server { return NewVersion(Versions[0]) }

// NewVersion starts a server that emulates one of [Versions].
func NewVersion(version string) *Server {
	c, err := newContract(version)
	if err != nil {
		panic(err) // the test setup is broken
	}
	s := &Server{tokens: map[string]token{}, pulls: map[string][]int{}, states: map[pullKey]string{}, history: newHistory(), contract: c}
	s.timelines = map[pullKey]*timeline{}
	mux := http.NewServeMux()
	const repo = "/api/v3/repos/{owner}/{repo}"
	mux.HandleFunc("GET /api/v3/user", s.authorized(s.user))
	mux.HandleFunc("GET "+repo+"/issues/{number}/comments", s.authorized(s.list, "issues", "pull-requests"))
	mux.HandleFunc("POST "+repo+"/issues/{number}/comments", s.authorized(s.create, "issues", "pull-requests"))
	mux.HandleFunc("PATCH "+repo+"/issues/comments/{id}", s.authorized(s.edit, "issues", "pull-requests"))
	mux.HandleFunc("DELETE "+repo+"/issues/comments/{id}", s.authorized(s.remove, "issues", "pull-requests"))
	mux.HandleFunc("GET "+repo+"/issues", s.authorized(s.listIssues, "issues"))
	mux.HandleFunc("POST "+repo+"/issues", s.authorized(s.createIssue, "issues"))
	mux.HandleFunc("PATCH "+repo+"/issues/{number}", s.authorized(s.editIssue, "issues"))
	mux.HandleFunc("GET "+repo+"/commits/{sha}/pulls", s.authorized(s.pullsOf, "pull-requests"))
	mux.HandleFunc("GET "+repo+"/git/matching-refs/{ref...}", s.authorized(s.matchingRefs, "contents"))
	mux.HandleFunc("GET "+repo+"/contents/{path...}", s.authorized(s.contents, "contents"))
	mux.HandleFunc("GET "+repo+"/compare/{basehead}", s.authorized(s.compare, "contents"))
	mux.HandleFunc("GET "+repo+"/pulls/{number}", s.authorized(s.pull, "pull-requests"))
	mux.HandleFunc("GET "+repo+"/deployments", s.authorized(s.listDeployments, "deployments"))
	mux.HandleFunc("POST "+repo+"/deployments", s.authorized(s.deploy, "deployments"))
	mux.HandleFunc("POST "+repo+"/deployments/{id}/statuses", s.authorized(s.deployStatus, "deployments"))
	mux.HandleFunc("GET "+repo+"/deployments/{id}/statuses", s.authorized(s.deployStatuses, "deployments"))
	mux.HandleFunc("GET "+repo+"/actions/artifacts", s.authorized(s.artifacts, "actions"))
	mux.HandleFunc("GET "+repo+"/issues/{number}/events", s.authorized(s.issueEvents, "issues", "pull-requests"))
	mux.HandleFunc("GET "+repo+"/actions/runs", s.authorized(s.listRuns, "actions"))
	mux.HandleFunc("GET "+repo+"/actions/runs/{id}", s.authorized(s.run, "actions"))
	mux.HandleFunc("/", func(w http.ResponseWriter, _ *http.Request) { refuse(w, http.StatusNotFound, "Not Found") })
	minimize := s.authorized(s.minimize, "issues", "pull-requests")
	s.http = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/api/graphql" {
			minimize(w, r)
			return
		}
		faults := s.contract.check(w, r, "/api/v3", mux)
		s.mu.Lock()
		defer s.mu.Unlock()
		s.faults = append(s.faults, faults...)
	}))
	s.URL, s.GraphQL = s.http.URL+"/api/v3", s.http.URL+"/api/graphql"
	return s
}

// Faults returns the contract violations in all requests and responses so far.
func (s *Server) Faults() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.faults)
}

// Close stops the server.
func (s *Server) Close() { s.http.Close() }

// Token makes the server accept a token. Without write it can only read.
func (s *Server) Token(value string, user User, write bool) {
	level := "read"
	if write {
		level = "write"
	}
	s.Grant(value, user, everything(level))
}

// Grant makes the server accept a token with the given permissions.
func (s *Server) Grant(value string, user User, granted Permissions) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.tokens[value] = token{user, granted}
}

// Next intercepts the next request. If answer returns false, the request is handled normally.
func (s *Server) Next(answer func(http.ResponseWriter, *http.Request) bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.answers = append(s.answers, answer)
}

// Fail answers all later requests with an error status. The status 0 ends the outage.
func (s *Server) Fail(status int) { s.FailMentioning(status, "") }

// FailMentioning is like Fail, for the requests whose body contains text.
func (s *Server) FailMentioning(status int, text string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.outage, s.mentions = status, text
}

// Requests returns the requests received, as "METHOD /path", without the API root.
func (s *Server) Requests() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.requests)
}

// authorized wraps a handler to check the token first, as GitHub does. The token needs one of the scopes.
func (s *Server) authorized(handle func(http.ResponseWriter, *http.Request, token), scopes ...string) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body) // the handler rejects a truncated body
		r.Body = io.NopCloser(bytes.NewReader(body))
		s.mu.Lock()
		s.requests = append(s.requests, r.Method+" "+strings.TrimPrefix(r.URL.RequestURI(), "/api/v3"))
		var answer func(http.ResponseWriter, *http.Request) bool
		if len(s.answers) > 0 {
			answer, s.answers = s.answers[0], s.answers[1:]
		}
		t, known := s.tokens[strings.TrimPrefix(r.Header.Get("Authorization"), "Bearer ")]
		outage, affected := s.outage, bytes.Contains(body, []byte(s.mentions))
		s.mu.Unlock()
		w.Header().Set("Content-Type", "application/json; charset=utf-8")
		switch {
		case answer != nil && answer(w, r):
		case outage != 0 && affected:
			refuse(w, outage, http.StatusText(outage))
		case !known:
			refuse(w, http.StatusUnauthorized, "Bad credentials")
		case !t.granted.allow(r.Method, scopes):
			refuse(w, http.StatusForbidden, "Resource not accessible by integration")
		default:
			s.mu.Lock()
			defer s.mu.Unlock()
			handle(w, r, t)
		}
	}
}
