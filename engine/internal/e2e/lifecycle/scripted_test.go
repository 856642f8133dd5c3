package lifecycle_test

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/aws/smithy-go/middleware"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/provider"
	"github.com/org/cdkd-action/internal/sandbox"
	"github.com/org/cdkd-action/signals"
)

// A scriptedAccount is a sandbox account in which the test supplies the responses to chosen SDK
// calls. It deploys the stack Shop on a virtual clock, with the default timeouts.
type scriptedAccount struct {
	*sandbox.Sandbox
	t           *testing.T
	dir         string
	options     engine.DeployOptions
	privateLogs bool
	// Each function in answers gets the input of an SDK call, and returns its output, an error or
	// nil. If all of them return nil, the call goes to the sandbox.
	answers []func(input any) any
	// transport takes the calls to the sandbox.
	transport http.RoundTripper

	mu      sync.Mutex // guards events, and the variables that the functions in answers use
	started time.Time  // when the current command started
	events  []engine.Event

	// interrupt sends SIGINT to the latest engine, and waits until it has been received.
	interrupt func()
}

func withScripted(t *testing.T, test func(*scriptedAccount)) {
	withScriptedOn(t, sandbox.Options{Upstream: sandbox.None}, test)
}

func withScriptedOn(t *testing.T, options sandbox.Options, test func(*scriptedAccount)) {
	t.Parallel()
	_, cloud := enginetest.NewEngineOn(t, options)
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		s := &scriptedAccount{Sandbox: cloud, t: t, dir: dir, options: enginetest.DeployAll(t, dir)}
		s.transport = enginetest.DirectTransport{AWS: cloud}
		s.options.ResourceTimeout, s.options.Wait = 30*time.Minute, provider.WaitRollouts
		test(s)
	})
}

func (s *scriptedAccount) engine() *engine.Engine {
	time.Sleep(time.Minute)
	sent := make(chan os.Signal, 1)
	config, window := enginetest.ConfigOn(s.t, s.Sandbox), signals.Open(signals.Options{Signals: sent})
	s.t.Cleanup(window.Close)
	s.started, s.events = time.Now(), nil
	s.interrupt = func() {
		sent <- os.Interrupt
		<-window.Draining()
	}
	config.Window, config.ContainerLogs = window, s.privateLogs
	config.AWS.HTTPClient = &http.Client{Transport: s.transport}
	config.AWS.APIOptions = append(config.AWS.APIOptions, s.intercept)
	config.Observe = func(ev engine.Event) {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.events = append(s.events, ev)
	}
	return engine.New(config)
}

// intercept adds SDK middleware that returns the scripted answers. The engine's own middleware
// still runs for each call.
func (s *scriptedAccount) intercept(stack *middleware.Stack) error {
	var input any
	return errors.Join(
		stack.Initialize.Add(middleware.InitializeMiddlewareFunc("Input",
			func(ctx context.Context, in middleware.InitializeInput, next middleware.InitializeHandler) (middleware.InitializeOutput, middleware.Metadata, error) {
				input = in.Parameters
				return next.HandleInitialize(ctx, in)
			}), middleware.After),
		stack.Deserialize.Add(middleware.DeserializeMiddlewareFunc("Answer",
			func(ctx context.Context, in middleware.DeserializeInput, next middleware.DeserializeHandler) (out middleware.DeserializeOutput, m middleware.Metadata, _ error) {
				for _, answer := range s.answers {
					s.mu.Lock()
					out.Result = answer(input)
					s.mu.Unlock()
					if err, _ := out.Result.(error); out.Result != nil {
						return out, m, err
					}
				}
				return next.HandleDeserialize(ctx, in)
			}), middleware.Before))
}

func (s *scriptedAccount) elapsed() time.Duration { return time.Since(s.started) }

func (s *scriptedAccount) deploy(want result.Outcome, resources ...string) *result.Stack {
	s.t.Helper()
	enginetest.WriteApp(s.t, s.dir, map[string]string{"Shop": strings.Join(resources, ",")})
	run, err := s.engine().Deploy(s.t.Context(), s.options)
	if err != nil || run.Outcome != want {
		s.t.Fatalf("got %s, %v; want %s\n%s", run.Outcome, err, want, s.log(s.elapsed()))
	}
	return run.Stacks[0]
}

// log returns what the last command printed within period of its start.
func (s *scriptedAccount) log(period time.Duration) (text string) {
	for _, ev := range s.events {
		if ev.Kind != engine.ResourceStatus && ev.Kind != engine.Detail && ev.Time.Sub(s.started) <= period {
			text += fmt.Sprintln(ev.Kind, ev.LogicalID, ev.Text+ev.Log)
		}
	}
	return text
}

func (s *scriptedAccount) wantText(text string, parts ...string) {
	s.t.Helper()
	for _, part := range parts {
		if !strings.Contains(text, part) {
			s.t.Errorf("missing %q in:\n%s", part, text)
		}
	}
}
