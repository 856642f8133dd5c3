package commands_test

import (
	"context"
	"errors"
	"net/http"
	"strings"
	"sync"
	"testing"

	smithyhttp "github.com/aws/smithy-go/transport/http"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/sandbox"

	"github.com/org/cdkd-action/engine/internal/enginetest"
)

// deployAfterConcurrentRun starts a deploy with opt and pauses it just before it acquires its first
// lock. It then calls other, lets the deploy continue, and returns the deploy's result.
func (r *refactoring) deployAfterConcurrentRun(opt engine.DeployOptions, other func()) *result.Run {
	// Pause in the client. A request held by the sandbox would time out if other is slow, and then
	// both its retry and the original would write the lock.
	paused, resume := make(chan struct{}), make(chan struct{})
	pause := sync.OnceFunc(func() { close(paused); <-resume })
	config := enginetest.ConfigOn(r.T, r.AWS)
	config.AWS.HTTPClient = smithyhttp.ClientDoFunc(func(req *http.Request) (*http.Response, error) {
		if req.Method == http.MethodPut && strings.HasSuffix(req.URL.Path, "/lock.json") {
			pause()
		}
		return http.DefaultClient.Do(req)
	})
	done := make(chan *result.Run, 1)
	go func() {
		run, _ := engine.New(config).Deploy(r.T.Context(), opt)
		done <- run
	}()
	select {
	case <-paused:
	case run := <-done:
		r.T.Fatalf("the deploy ended with %v; want it to request a lock", messagesOf(run))
	}
	other()
	close(resume)
	return <-done
}

func TestSourceAndDestinationStacksOfAResourceMoveCanDeployConcurrently(t *testing.T) {
	for name, c := range map[string]struct {
		approve       bool
		first, second string
		exitCode      int
	}{
		"without approval":           {false, "B", "A", 0},
		"approved source":            {true, "B", "A", 0},
		"approved destination":       {true, "A", "B", 0},
		"approved stack was changed": {true, "B", "B", 1},
	} {
		t.Run(name, func(t *testing.T) {
			r := newRefactoring(t, revision{"A": declare("Q"), "B": declare("S")})
			job := func(stack string) engine.DeployOptions {
				opt := r.options(revision{"A": declare("S2"), "B": declare("Q", "S", "S2")}, mapping{"A.Q": "B.Q"})
				opt.All, opt.Patterns = false, []string{stack}
				if c.approve {
					opt.Approve = func(*result.Run) error { return nil }
				}
				return opt
			}
			run := r.deployAfterConcurrentRun(job(c.second), func() {
				if run, _ := r.Engine().Deploy(t.Context(), job(c.first)); run.Outcome != result.Success {
					t.Errorf("got %v; want success", messagesOf(run))
				}
			})
			if run.Outcome.ExitCode() != c.exitCode || r.sent("CreateQueue", "DeleteQueue") != 1 {
				t.Errorf("the second job ended with %s: %s", run.Outcome, messagesOf(run))
			}
		})
	}
}

func TestRejectedDeployOfAnOlderCommitMovesNoResources(t *testing.T) {
	enginetest.ConsentToDataLoss(t)
	original := revision{"A": declare("T")}
	r := newRefactoring(t, original)
	older, newer := r.options(revision{"A": declare("T2")}, mapping{"A.T": "A.T2"}), r.options(original, nil)
	older.Revision.Commit, newer.Revision.Commit = strings.Repeat("2", 40), strings.Repeat("3", 40)
	older.Revision.MayFollow = func(context.Context, string, state.Deployment) error { return errors.New("the commit is older") }
	r.wantMessage(r.deployAfterConcurrentRun(older, func() { r.Engine().Deploy(t.Context(), newer) }), "the commit is older")
	r.deploy(original, nil, 0)
}

func TestResourceCanMoveAfterAWSRejectedItsUpdate(t *testing.T) {
	r := newRefactoring(t, revision{"A": declare("Q")})
	defer r.forbidCreatesAndDeletes()()
	r.AWS.AddFault(sandbox.Fault{Action: "SetQueueAttributes", Mentions: "4321", Code: "InvalidAttributeValue"})
	r.deploy(revision{"A": `"Q": {"Type": "AWS::SQS::Queue", "Properties": {"VisibilityTimeout": 4321}}`}, nil, 1)
	r.deploy(revision{"A": declare("Q2")}, mapping{"A.Q": "A.Q2"}, 0)
}
