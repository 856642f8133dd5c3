package main

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/org/cdkd-action/internal/sandbox"
	"github.com/org/cdkd-action/internal/testutil/githubtest"
)

// A pullRequest is an app that is deployed as the preview of pull request 1.
type pullRequest interface {
	source
	// pushes returns the number of commits that followed the first one.
	pushes() int
	// supply prepares the account for the first deploy.
	supply(context.Context, *sandbox.Sandbox) error
}

// previewInputs holds, for each command, the Action inputs that
// examples/workflows/pull-request-environments.yml sets, other than the role and
// [previewStackConcurrency].
var previewInputs = map[string][]string{
	"deploy": {
		"INPUT_EXCLUSIVELY=true", "INPUT_ALLOWED-STACKS=Preview-1-*", "INPUT_FORCE-STATEFUL-RECREATION=true",
		"INPUT_SKIP-FINAL-SNAPSHOT=true", "INPUT_EXPORTS-IN-USE=warn", "INPUT_LOCK-WAIT=30m", "INPUT_IMAGE-CACHE=true",
		"INPUT_APP=cdk.out", "INPUT_ENVIRONMENT=preview-1", "INPUT_ENVIRONMENT-URL=*.Url",
	},
	"sweep": {
		"INPUT_APP=", "INPUT_STACKS=Preview-{pr}-*", "INPUT_PR-NUMBER=1", "INPUT_REMOVE-PROTECTION=true",
		"INPUT_SKIP-FINAL-SNAPSHOT=true", "INPUT_YES=true", "INPUT_ENVIRONMENT=preview-{pr}",
	},
}

const previewStackConcurrency = 20

func commitOf(pushes int) string { return fmt.Sprintf("%040d", pushes+1) }

// A hub serves GitHub's API and OIDC tokens with a latency, and logs the requests.
type hub struct {
	api     *githubtest.Server
	front   *httptest.Server
	latency atomic.Int64 // a time.Duration

	mu  sync.Mutex
	log []sandbox.Request
}

func startHub(latency time.Duration) *hub {
	h := &hub{api: githubtest.New()}
	h.latency.Store(int64(latency))
	h.api.Token("ghs_measure", githubtest.Actions, true)
	api, _ := url.Parse(h.api.URL)
	mux := http.NewServeMux()
	mux.Handle("/", httputil.NewSingleHostReverseProxy(&url.URL{Scheme: api.Scheme, Host: api.Host}))
	mux.HandleFunc("/token", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, `{"value": "header.claims.signature"}`) })
	h.front = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		start := time.Now()
		// The server closes the body when the response starts, while the proxy may still read it.
		body, _ := io.ReadAll(r.Body)
		r.Body = io.NopCloser(bytes.NewReader(body))
		time.Sleep(time.Duration(h.latency.Load()))
		h.mu.Lock()
		h.log = append(h.log, sandbox.Request{Service: "github", Action: r.Method, Resource: r.URL.Path, Start: start, End: time.Now()})
		h.mu.Unlock()
		mux.ServeHTTP(w, r)
	}))
	return h
}

func (h *hub) close() {
	h.front.Close()
	h.api.Close()
}

// env returns the variables that make a step call the hub.
func (h *hub) env() []string {
	return []string{"GITHUB_API_URL=" + h.front.URL + "/api/v3", "GITHUB_GRAPHQL_URL=" + h.front.URL + "/api/graphql", "INPUT_GITHUB-TOKEN=ghs_measure"}
}

// mergeLog moves the requests that the hub has received into a log of AWS requests.
func (h *hub) mergeLog(log []sandbox.Request) []sandbox.Request {
	h.mu.Lock()
	defer h.mu.Unlock()
	log, h.log = append(log, h.log...), nil
	slices.SortStableFunc(log, func(a, b sandbox.Request) int { return a.Start.Compare(b.Start) })
	for i := range log {
		log[i].ID = i
	}
	return log
}

// previewJob pushes the pull request's commit, or closes it for a sweep. It returns env as the
// preview workflow's job has it, without AWS credentials. The event is written to dir.
func (h *hub) previewJob(env []string, p pullRequest, command, dir string) ([]string, error) {
	const repository = "acme/wide"
	head, parent := commitOf(p.pushes()), ""
	if p.pushes() > 0 {
		parent = commitOf(p.pushes() - 1)
	}
	h.api.Push("feature", head, parent)
	h.api.Open(repository, 1, head)
	if command == "sweep" {
		h.api.Pull(repository, 1, "closed")
	}
	env = slices.DeleteFunc(env, func(v string) bool {
		name, _, _ := strings.Cut(v, "=")
		return name == "AWS_ACCESS_KEY_ID" || name == "AWS_SECRET_ACCESS_KEY" || name == "AWS_SESSION_TOKEN"
	})
	path := filepath.Join(dir, "event.json")
	event := fmt.Appendf(nil, `{"number": 1, "pull_request": {"number": 1, "head": {"sha": %q, "repo": {"full_name": %q}}, "base": {"repo": {"full_name": %[2]q}}}}`, head, repository)
	return slices.Concat(env, previewInputs[command], h.env(), []string{
		"GITHUB_EVENT_NAME=pull_request", "GITHUB_EVENT_PATH=" + path, "GITHUB_REF=refs/pull/1/merge", "GITHUB_SHA=" + head,
		"ACTIONS_ID_TOKEN_REQUEST_URL=" + h.front.URL + "/token", "ACTIONS_ID_TOKEN_REQUEST_TOKEN=request-token",
		"INPUT_ROLE-ARN=arn:aws:iam::123456789012:role/preview",
	}), os.WriteFile(path, event, 0o600)
}
