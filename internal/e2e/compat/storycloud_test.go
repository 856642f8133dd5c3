package compat

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/org/cdkd-action/internal/sandbox"
)

// refusedParameter names a parameter that AWS never creates.
const refusedParameter = "refused"

// A storyCloud is the account of one story. It adds slow rollouts to the sandbox, and notes each write.
//
// A rollout never moves at its first poll. It moves at a later one, which the program sends seconds
// afterwards, and only when no other request has been served for a while. Every write that does not
// wait for the rollout therefore comes before its result, also on a busy machine.
type storyCloud struct {
	*sandbox.Sandbox
	t   *testing.T
	url string

	mu           sync.Mutex
	ecs          storyECS
	distribution storyDistribution
	refusals     []*storyRefusal
	current      *storyCommand
	open         int       // the number of requests that are being served, apart from held ones
	lastAnswer   time.Time // of such a request
}

// A storyCommand is what the account has seen of the running command.
type storyCommand struct {
	instant  bool // rollouts end at once
	cancelAt string
	cancel   func()
	results  []string            // of the rollouts
	writes   map[string][]string // when each was sent
}

// A storyRefusal makes AWS refuse a write for good, once it has accepted it a number of times.
type storyRefusal struct {
	write, code string
	accepted    int
	slow        bool // the refusal comes after the program's other work
}

// A storyDistribution is the rollout of a story's only CloudFront distribution.
type storyDistribution struct{ inProgress, polled, stuck bool }

func newStoryCloud(t *testing.T) *storyCloud {
	box, err := sandbox.StartFor(t, sandbox.Options{})
	check(t, err)
	t.Cleanup(func() { box.Close() })
	box.S3.AddBucket(bucket, region, "")
	box.Handle("lookup", func(ctx context.Context, event map[string]any) (any, error) {
		return nil, sandbox.Respond(ctx, event, map[string]any{"Data": map[string]string{"Arn": outsideCertificate}})
	})
	c := &storyCloud{Sandbox: box, t: t, refusals: []*storyRefusal{{write: "PutParameter:" + refusedParameter, code: "ValidationException"}}}
	c.ecs = storyECS{account: c, services: map[string]*ecsService{}}
	server := httptest.NewServer(http.HandlerFunc(c.serve))
	t.Cleanup(server.Close)
	c.url = server.URL
	return c
}

func (c *storyCloud) refuse(r storyRefusal) { c.refusals = append(c.refusals, &r) }

// run runs a command, lets the rollouts that it left behind finish, and returns the facts about its requests.
func (c *storyCloud) run(cmd *exec.Cmd, cancelAt string, draining <-chan struct{}, instant bool) map[string]string {
	exited := make(chan struct{})
	seen := &storyCommand{instant: instant, cancelAt: cancelAt, writes: map[string][]string{}}
	seen.cancel = sync.OnceFunc(func() {
		cmd.Process.Signal(os.Interrupt) // fails only if the command has exited
		select {
		case <-draining:
		case <-exited:
		}
	})
	c.mu.Lock()
	c.current = seen
	err := cmd.Start()
	c.mu.Unlock()
	check(c.t, err)
	cmd.Wait() // the caller reads the exit code
	close(exited)

	c.mu.Lock()
	defer c.mu.Unlock()
	facts := c.ecs.finishCommand()
	c.distribution.inProgress = c.distribution.inProgress && c.distribution.stuck
	if len(seen.results) > 0 {
		facts["rollouts"] = strings.Join(seen.results, ",")
		for write, times := range seen.writes {
			facts[write] = strings.Join(slices.Compact(times), ",")
		}
	}
	return facts
}

func (c *storyCloud) serve(w http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(r.Body)
	if err != nil {
		return // the client has disconnected
	}
	r.Body = io.NopCloser(bytes.NewReader(body))
	call := sandbox.Identify(r, body)

	c.mu.Lock()
	defer c.mu.Unlock()
	if write := c.writeName(call, body); write != "" {
		if code := c.admit(write); code != "" {
			sandbox.Reject(w, r, body, code, "The request was refused.")
			c.lastAnswer = time.Now()
			return
		}
	}
	switch {
	case call.Service == "ecs":
		if call.Action == "DescribeServices" && c.ecs.poll(body) {
			c.awaitQuiet(time.Second)
			c.noteResult(c.ecs.advance())
		}
		c.ecs.serve(w, r, call.Action, body)
	case call.Action == "GetDistribution":
		c.pollDistribution(w, r)
	default:
		c.forward(w, r)
		if call.Action == "UpdateDistribution" {
			c.distribution.inProgress, c.distribution.polled = true, false
		}
	}
}

// forward passes a request to the sandbox. It releases the lock meanwhile.
func (c *storyCloud) forward(w http.ResponseWriter, r *http.Request) {
	c.open++
	c.mu.Unlock()
	defer func() {
		c.mu.Lock()
		c.open--
		c.lastAnswer = time.Now()
	}()
	c.ServeHTTP(w, r)
}

// awaitQuiet returns once no request has been served for a period. It releases the lock meanwhile.
func (c *storyCloud) awaitQuiet(period time.Duration) {
	for c.open > 0 || time.Since(c.lastAnswer) < period {
		c.mu.Unlock()
		<-time.After(period / 10)
		c.mu.Lock()
	}
}

// admit notes a write, and returns the error code with which AWS refuses it, if any.
func (c *storyCloud) admit(write string) (code string) {
	seen, when := c.current, "before"
	if len(seen.results) > 0 {
		when = fmt.Sprint("after-", len(seen.results))
	}
	seen.writes[write], c.lastAnswer = append(seen.writes[write], when), time.Now()
	c.ecs.delayRetries()
	if write == seen.cancelAt {
		seen.cancel()
	}
	for _, refusal := range c.refusals {
		if refusal.write != write {
			continue
		}
		if refusal.accepted > 0 {
			refusal.accepted--
			continue
		}
		if refusal.slow {
			refusal.slow = false // a repeat is refused at once
			c.awaitQuiet(4 * time.Second)
		}
		return refusal.code
	}
	return ""
}

func (c *storyCloud) noteResult(result string) {
	if result == "" {
		return
	}
	c.current.results = append(c.current.results, result)
	if c.current.cancelAt != "" && strings.Contains(result, tasksFailing) {
		c.current.cancel()
	}
}

var distributionStatus = regexp.MustCompile(`<Status>\w+</Status>`)

func (c *storyCloud) pollDistribution(w http.ResponseWriter, r *http.Request) {
	d := &c.distribution
	if d.inProgress && d.polled && !d.stuck {
		c.awaitQuiet(time.Second)
		d.inProgress = false
		c.noteResult("distribution:deployed")
	}
	d.polled = true
	status := "<Status>Deployed</Status>"
	if d.inProgress {
		status = "<Status>InProgress</Status>"
	}
	answer := httptest.NewRecorder()
	c.ServeHTTP(answer, r)
	maps.Copy(w.Header(), answer.Header())
	w.Header().Del("Content-Length")
	w.WriteHeader(answer.Code)
	w.Write(distributionStatus.ReplaceAll(answer.Body.Bytes(), []byte(status)))
}

var (
	storyWrite   = regexp.MustCompile(`^(Create|Update|Delete|Put|Set|Add|Remove|Register|Deregister|Subscribe|Unsubscribe)`)
	storyName    = regexp.MustCompile(`\w*$`)
	secretSuffix = regexp.MustCompile(`-\w{6}$`)
)

// writeName returns ACTION:RESOURCE, without any generated ID. It returns "" for a read, and for the
// state bucket.
func (c *storyCloud) writeName(call sandbox.Request, body []byte) string {
	if call.Service == "s3" || !storyWrite.MatchString(call.Action) {
		return ""
	}
	resource := call.Resource
	switch call.Service {
	case "cloudfront":
		resource = "site"
	case "ecs":
		resource = c.ecs.subject(body)
	case "secretsmanager":
		resource = secretSuffix.ReplaceAllString(resource, "")
	case "iam":
		form, _ := url.ParseQuery(string(body)) // the SDK sends a valid form
		if policy := form.Get("PolicyName"); policy != "" {
			resource = policy
		}
	}
	return call.Action + ":" + storyName.FindString(resource)
}

func (c *storyCloud) decode(body []byte, into any) {
	if err := json.Unmarshal(body, into); err != nil {
		c.t.Errorf("%s: %v", body, err)
	}
}
