package enginetest

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/lambda"
	lambdatypes "github.com/aws/aws-sdk-go-v2/service/lambda/types"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/sandbox"
	"github.com/org/cdkd-action/internal/testutil/tier"
)

// SlowKey is the key prefix of a Stack.
const SlowKey = "cdkd/Slow/us-east-1/"

// SlowPending is the key of a Stack's pending operations.
const SlowPending = SlowKey + "pending.json"

// A Stack is a stack named Slow in its own sandbox. Its Cloud Control resources, custom
// resources and tables do not become ready until the test allows it.
type Stack struct {
	*sandbox.Sandbox
	T   *testing.T
	Dir string

	TableReady atomic.Bool
	// Intercept, if set, sees every request first. If it returns a response, the sandbox is not
	// called.
	Intercept func(*http.Request) *http.Response
	Mu        sync.Mutex
	Events    []map[string]any // custom resource requests that await a response
	Things    map[string]bool  // existing custom resources, keyed by "stack physicalID"
	Output    bytes.Buffer
	OnEvent   func(engine.Event) // if set, receives the engine's events
}

// StartStack returns an undeployed Stack with the template.
func StartStack(t *testing.T, template string) *Stack {
	t.Helper()
	return StartStackOn(t, sandbox.Options{ProgressDelay: 10 * time.Minute}, template)
}

// StartStackOn is StartStack with sandbox options.
func StartStackOn(t *testing.T, options sandbox.Options, template string) *Stack {
	t.Helper()
	if options.Upstream == sandbox.Moto {
		tier.Require(t, tier.Integration)
	}
	box, err := StartSandbox(t, options)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { box.Close() })
	box.S3.AddBucket(Bucket, "us-east-1", "")
	s := &Stack{Sandbox: box, T: t, Dir: t.TempDir(), Things: map[string]bool{}}
	box.Handle("handler", func(_ context.Context, event map[string]any) (any, error) {
		s.Mu.Lock()
		defer s.Mu.Unlock()
		s.Events = append(s.Events, event)
		return nil, nil // the test responds later, with [Stack.Respond]
	})
	s.Write("manifest.json", `{"version": "48.0.0", "artifacts": {"Slow": {"type": "aws:cloudformation:stack",
		"environment": "aws://unknown-account/unknown-region", "properties": {"templateFile": "Slow.template.json"}}}}`)
	s.Write("Slow.template.json", template)
	return s
}

// Do forwards a request to the sandbox. It reports DynamoDB tables as CREATING until TableReady is
// set.
func (s *Stack) Do(r *http.Request) (*http.Response, error) {
	if s.Intercept != nil {
		if out := s.Intercept(r); out != nil {
			return out, nil
		}
	}
	out, err := http.DefaultClient.Do(r)
	if err != nil || s.TableReady.Load() || !strings.HasSuffix(r.Header.Get("X-Amz-Target"), ".DescribeTable") {
		return out, err
	}
	body, err := io.ReadAll(out.Body)
	out.Body.Close()
	body = bytes.ReplaceAll(body, []byte(`"ACTIVE"`), []byte(`"CREATING"`))
	out.Body, out.ContentLength = io.NopCloser(bytes.NewReader(body)), int64(len(body))
	out.Header.Del("X-Amz-Crc32")
	return out, err
}

// Write writes a file of the assembly.
func (s *Stack) Write(name, text string) {
	s.T.Helper()
	if err := os.WriteFile(filepath.Join(s.Dir, name), []byte(text), 0o600); err != nil {
		s.T.Fatal(err)
	}
}

// Declare writes a new template that has the given resources.
func (s *Stack) Declare(resources ...string) {
	s.Write("Slow.template.json", `{"Resources": {`+strings.Join(resources, ",")+`}}`)
}

// DeclareNoEcho is Declare with the NoEcho parameter Hidden.
func (s *Stack) DeclareNoEcho(resources ...string) {
	s.Write("Slow.template.json", `{`+NoEchoParameter+`, "Resources": {`+strings.Join(resources, ",")+`}}`)
}

// Edit replaces text in the template.
func (s *Stack) Edit(old, new string) {
	s.T.Helper()
	path := filepath.Join(s.Dir, "Slow.template.json")
	b, err := os.ReadFile(path)
	if err != nil || !bytes.Contains(b, []byte(old)) {
		s.T.Fatalf("%v: no %s", err, old)
	}
	s.Write("Slow.template.json", strings.ReplaceAll(string(b), old, new))
}

// CreateHandler creates the function of the custom resource handler.
func (s *Stack) CreateHandler() {
	s.T.Helper()
	_, err := lambda.NewFromConfig(s.Config()).CreateFunction(s.T.Context(), &lambda.CreateFunctionInput{
		FunctionName: aws.String("handler"), Role: aws.String("arn:aws:iam::123456789012:role/handler"), Runtime: "nodejs22.x",
		Handler: aws.String("index.handler"), Code: &lambdatypes.FunctionCode{ZipFile: []byte("zip")},
	})
	if err != nil {
		s.T.Fatal(err)
	}
}

// Succeeded is the format of a handler's success response.
const Succeeded = `{"Status": "SUCCESS", "RequestId": %q, "LogicalResourceId": %q, "StackId": %q, "PhysicalResourceId": "thing-1", "Data": {"Size": "three"}}`

// Respond responds once to each request that the handler has received.
func (s *Stack) Respond(body string) {
	s.T.Helper()
	s.Mu.Lock()
	defer s.Mu.Unlock()
	for _, e := range s.Events {
		text := fmt.Sprintf(body, e["RequestId"], e["LogicalResourceId"], e["StackId"])
		if body == Succeeded {
			s.Things[StackOf(e)+" thing-1"] = true
		}
		req, err := http.NewRequest(http.MethodPut, e["ResponseURL"].(string), strings.NewReader(text))
		if err != nil {
			s.T.Fatal(err)
		}
		resp, err := http.DefaultClient.Do(req)
		if err != nil {
			s.T.Fatal(err)
		}
		resp.Body.Close()
	}
	s.Events = nil
}

// StackOf returns the stack name in a handler's event.
func StackOf(event map[string]any) string { return strings.Split(fmt.Sprint(event["StackId"]), "/")[1] }

// Finish lets all slow operations succeed.
func (s *Stack) Finish() {
	s.CloudControl.Finish()
	s.CloudControl.SetDelay(0)
	s.TableReady.Store(true)
}

// FinishWhenListed calls run, and keeps Cloud Control's operations in progress until run has called
// ListResourceRequests.
func (s *Stack) FinishWhenListed(run func() *result.Stack) *result.Stack {
	s.T.Helper()
	s.ClearLog()
	done := make(chan *result.Stack, 1)
	go func() { done <- run() }()
	s.AwaitRequest("ListResourceRequests")
	s.Finish()
	return <-done
}

// AwaitRequest waits for a request with the action.
func (s *Stack) AwaitRequest(action string) {
	s.T.Helper()
	s.AwaitRequests(1, action)
}

// AwaitRequests waits for n requests with the action.
func (s *Stack) AwaitRequests(n int, action string) {
	s.T.Helper()
	s.awaitRequestsSince(time.Time{}, n, action)
}

// awaitRequestsSince is like AwaitRequests, but ignores requests that arrived before the given
// time, such as those of an earlier run.
func (s *Stack) awaitRequestsSince(since time.Time, n int, action string) {
	s.T.Helper()
	ctx, cancel := context.WithTimeout(s.T.Context(), time.Minute)
	defer cancel()
	served := func(r sandbox.Request) bool { return r.Action == action && r.State != sandbox.Open }
	if _, err := s.Await(ctx, n, func(r sandbox.Request) bool { return served(r) && !r.Start.Before(since) }); err != nil {
		s.T.Fatalf("%s: %v\n%s", action, err, s.Output.String())
	}
}
