package commands_test

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/sandbox"
)

const responsesFolder = "custom-resource-responses/"

// failDeletes fails the deletes of responses. action is DeleteObject, or DeleteObjects for their versions.
func (s fetchingStack) failDeletes(action string, status int, code string) (restore func()) {
	id := s.AddFault(sandbox.Fault{Action: action, Mentions: responsesFolder, Status: status, Code: code})
	return func() { s.RemoveFault(id) }
}

func (s fetchingStack) duringFailedDeletes(run func()) {
	defer s.failDeletes("DeleteObject", 400, "InvalidRequest")()
	run()
}

func (s fetchingStack) declareNested(resources ...string) {
	s.Write("inner.json", `{"Resources": {`+strings.Join(resources, ",")+`}}`)
	s.Declare(enginetest.NestedStack("Inner", "inner.json"))
}

func (s fetchingStack) pendingFiles() (keys []string) {
	for _, o := range s.S3.Objects(enginetest.Bucket) {
		if strings.HasSuffix(o.Key, "/pending.json") {
			keys = append(keys, o.Key)
		}
	}
	return keys
}

func (s fetchingStack) wantNothingLeft() {
	s.T.Helper()
	s.wantNotStored("fetched-secret-")
	if keys := s.pendingFiles(); keys != nil {
		s.T.Errorf("%s remains: %s\n%s", keys[0], s.Object(keys[0]), s.Output.String())
	}
}

func TestLaterRunDeletesASecretResponseThatARunCouldNot(t *testing.T) {
	fetch := fetching("Fetch", 1)
	deploy := func(want result.Outcome) func(fetchingStack) { return func(s fetchingStack) { s.deploy(want) } }
	destroy := func(s fetchingStack) { s.Want(s.Process().Destroy(), result.Success) }
	orphan := func(s fetchingStack) {
		enginetest.Must(s.Process().Engine.StateOrphan(s.T.Context(), engine.OrphanOptions{Stacks: []string{"Slow"}}))
	}
	leftByDeploy := func(s fetchingStack) { s.duringFailedDeletes(func() { s.deploy(result.Success) }) }
	for name, c := range map[string]struct{ leave, later func(fetchingStack) }{
		"deploy, then deploy":       {leftByDeploy, deploy(result.NoChange)},
		"deploy, then destroy":      {leftByDeploy, destroy},
		"deploy, then state orphan": {leftByDeploy, orphan},
		"two deploys, then deploy": {func(s fetchingStack) {
			leftByDeploy(s)
			s.Declare(fetching("Fetch", 2))
			leftByDeploy(s)
		}, deploy(result.NoChange)},
		"only the version remains": {func(s fetchingStack) {
			defer s.failDeletes("DeleteObjects", 400, "InvalidRequest")()
			s.deploy(result.Success)
		}, deploy(result.NoChange)},
		"failed deploy, then rollback": {func(s fetchingStack) {
			s.Declare(enginetest.ThenQueue(fetch)...)
			s.duringFailedDeletes(s.FailDeploy)
		}, func(s fetchingStack) { s.Want(s.Rollback(), result.Success) }},
		"rollback of a first deploy, then destroy": {func(s fetchingStack) {
			s.Declare(enginetest.ThenQueue(fetch)...)
			s.duringFailedDeletes(s.FailAndRollBack)
		}, destroy},
		"rollback to a response without a secret, then deploy": {func(s fetchingStack) {
			s.Declare(handled("Fetch"))
			s.deploy(result.Success)
			s.Declare(enginetest.ThenQueue(fetch)...)
			s.duringFailedDeletes(s.FailAndRollBack)
			s.Declare(handled("Fetch"))
		}, deploy(result.NoChange)},
		"destroy, then destroy": {func(s fetchingStack) {
			s.deploy(result.Success)
			s.duringFailedDeletes(func() { destroy(s) })
			enginetest.Must(s.Process().Engine.StateList(s.T.Context()))
			s.wantMention(s.Output.String(), "delete it: `cdkd-action state destroy Slow --stack-region us-east-1`")
		}, destroy},
		"pending create, then state orphan": {func(s fetchingStack) {
			defer s.failKeyReads(400, "InvalidRequest")()
			s.deploy(result.Failed)
		}, orphan},
		"nested stack, then deploy": {func(s fetchingStack) {
			s.declareNested(fetch)
			leftByDeploy(s)
		}, deploy(result.NoChange)},
		"removed nested stack, then deploy": {func(s fetchingStack) {
			s.declareNested(fetch)
			s.deploy(result.Success)
			s.Declare(storing("Other", `"1"`))
			leftByDeploy(s)
		}, deploy(result.NoChange)},
		"destroyed nested stack, then destroy": {func(s fetchingStack) {
			s.declareNested(fetch)
			s.deploy(result.Success)
			s.duringFailedDeletes(func() { destroy(s) })
		}, destroy},
		"collected by a later run, then deploy": {func(s fetchingStack) {
			revive := s.killAfterEvent(1)
			s.Process().Deploy()
			revive()
			s.duringFailedDeletes(func() { s.Process().Deploy() })
		}, deploy(result.NoChange)},
	} {
		t.Run(name, func(t *testing.T) {
			s := startFetching(t, fetch)
			c.leave(s)
			c.later(s)
			s.wantNothingLeft()
		})
	}
}

// killAfterEvent kills a run at its nth write after the handler's next event.
func (s fetchingStack) killAfterEvent(nth int) (revive func() (reached bool)) {
	earlier := len(s.Events)
	return s.KillAt(nth, false, func(r *http.Request) bool { return len(s.Events) > earlier && r.Method != http.MethodGet })
}

func TestKilledRunLeavesNoSecretResponseForGood(t *testing.T) {
	deploy := func(s fetchingStack) *result.Stack { return s.Process().DeployWith(engine.DeployOptions{}) }
	destroy := func(s fetchingStack) *result.Stack { return s.Process().Destroy() }
	for name, c := range map[string]struct {
		nested, deployed bool
		run              func(fetchingStack) *result.Stack
	}{
		"deploy":         {false, false, deploy},
		"nested deploy":  {true, false, deploy},
		"destroy":        {false, true, destroy},
		"nested destroy": {true, true, destroy},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			// Each run is killed one write later, from the time that the handler has responded.
			for nth, reached := 1, true; reached; nth++ {
				reached = false
				t.Run(fmt.Sprint(nth), func(t *testing.T) {
					s := newFetchingStack(t, sandbox.Options{}, fetching("Fetch", 1))
					if c.nested {
						s.declareNested(fetching("Fetch", 1))
					}
					if c.deployed {
						s.deploy(result.Success)
					}
					earlier := len(s.Events)
					revive := s.killAfterEvent(nth)
					c.run(s)
					reached = revive()
					if c.nested {
						enginetest.Must(s.Process().Engine.ForceUnlock(t.Context(), []string{"Slow~Inner"}, "us-east-1"))
					}
					if !c.deployed || len(s.pendingFiles()) > 0 {
						c.run(s)
					}
					s.wantNothingLeft()
					if got := len(s.Events) - earlier; got != 1 && !c.deployed {
						t.Errorf("the handler got %d events, want 1", got)
					}
				})
			}
		})
	}
}

func TestCancelledRunDeletesASecretResponseThatItHasSaved(t *testing.T) {
	s := startFetching(t, enginetest.ThenQueue(fetching("Fetch", 1), storing("Reader", getSecret))...)
	p := s.ProcessWithoutDeadline()
	s.Intercept = func(r *http.Request) *http.Response {
		if strings.HasSuffix(r.Header.Get("X-Amz-Target"), ".PutParameter") {
			p.Interrupt()
		}
		return nil
	}
	// The cancelled run writes pending.json before its save has finished.
	s.AddFault(sandbox.Fault{Action: "PutObject", Mentions: "state.json", Delay: 300 * time.Millisecond})
	s.Want(p.Deploy(), result.Cancelled)
	s.wantNotStored(firstSecret)
}

func TestResponseThatArrivesDuringACancelStaysForTheNextRun(t *testing.T) {
	s := startFetching(t, fetching("Fetch", 1), storing("Reader", getSecret))
	p := s.ProcessWithoutDeadline()
	s.Handle("handler", func(ctx context.Context, event map[string]any) (any, error) {
		defer p.Interrupt()
		return respondWithSecret(ctx, event)
	})
	s.Want(p.Deploy(), result.Cancelled)
	s.deploy(result.Success)
	s.wantNoRequest("Invoke")
	s.wantValue("Reader", firstSecret)
	s.wantNothingLeft()
}

func TestDeniedDeleteOfAResponseIsReportedAndNotRepeated(t *testing.T) {
	s := startFetching(t, fetching("Fetch", 1))
	restore := s.failDeletes("DeleteObject", 403, "AccessDenied")
	warnings := fmt.Sprint(s.deploy(result.Success).Warnings)
	restore()
	s.wantMention(warnings, responsesFolder, "delete all versions")
	if keys := s.pendingFiles(); keys != nil {
		t.Errorf("%s remains", keys)
	}

	client := s3.NewFromConfig(s.Config())
	left := enginetest.Must(client.ListObjectVersions(t.Context(), &s3.ListObjectVersionsInput{Bucket: new(enginetest.Bucket), Prefix: new(responsesFolder)}))
	for _, v := range left.Versions {
		s.wantMention(warnings, *v.Key)
		enginetest.Must(client.DeleteObject(t.Context(), &s3.DeleteObjectInput{Bucket: new(enginetest.Bucket), Key: v.Key, VersionId: v.VersionId}))
	}
	s.wantNothingLeft()
}

func TestOnlyASecretResponseCostsAWrite(t *testing.T) {
	for name, c := range map[string]struct {
		resource string
		busy     bool
		want     int // writes of pending.json for each event
	}{
		"no secret":                     {handled("Fetch", `"Revision": "1"`), false, 1},
		"no secret, and a busy handler": {handled("Fetch", `"Revision": "1"`), true, 2},
		"a secret":                      {fetching("Fetch", 1, `"Revision": "1"`), false, 2},
	} {
		t.Run(name, func(t *testing.T) {
			s := startFetching(t, c.resource)
			count := func(event string, most int, run func() *result.Stack) {
				s.ClearLog()
				if c.busy {
					s.AddFault(sandbox.Fault{Action: "Invoke", Count: 1, Status: 409, Code: "ResourceConflictException"})
				}
				s.Want(run(), result.Success)
				writes := 0
				for _, r := range s.Log() {
					if r.Action == "PutObject" && strings.HasSuffix(r.Resource, "/pending.json") {
						writes++
					}
				}
				if writes > most {
					t.Errorf("%s: got %d writes of pending.json, want at most %d", event, writes, most)
				}
				s.WantSettled()
			}
			count("Create", c.want, s.Process().Deploy)
			s.Edit(`"Revision": "1"`, `"Revision": "2"`)
			count("Update", c.want, s.Process().Deploy)
			count("Delete", c.want+1, s.Process().Destroy) // a destroy does not save its last delete
		})
	}
}
