package lifecycle_test

import (
	"fmt"
	"net/http"
	"regexp"
	"strings"
	"testing"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/sandbox"
)

// wantStateMissing checks what a plan reports, and that gc looks at a stack whose state is missing.
func (s *handledStack) wantStateMissing(want bool) {
	s.T.Helper()
	const history = enginetest.SlowKey + "deployments/index.json" // only the CLI's runs count
	s.S3.PutObject(enginetest.Bucket, history, []byte(strings.ReplaceAll(s.Object(history), `"test"`, `"cdkd-action/test"`)))
	ctx, config, got := s.T.Context(), enginetest.ConfigOn(s.T, s.Sandbox), false
	config.CheckStack = func(status engine.StackStatus) ([]error, error) {
		got = status.Missing != nil
		return nil, nil
	}
	enginetest.Must(engine.New(config).Diff(ctx, engine.DiffOptions{Selection: enginetest.DeployAll(s.T, s.Dir).Selection}))
	if got != want {
		s.T.Errorf("the state counts as missing: %t, want %t; the list is %s", got, want, s.Object(retainedList))
	}
	store := enginetest.Must(state.Open(ctx, s.Config(), state.Options{Bucket: enginetest.Bucket, Prefix: state.DefaultPrefix}))
	if stateless := enginetest.Must(store.Stateless(ctx, false)); want && len(stateless) != 1 {
		s.T.Errorf("%d stacks without state, want 1", len(stateless))
	}
}

func (s *handledStack) orphanStack() {
	enginetest.Must(s.Process().Engine.StateOrphan(s.T.Context(), engine.OrphanOptions{Stacks: []string{"Slow"}, Region: "us-east-1"}))
}

// dropMark rewrites the retained list as releases without its mark wrote it.
func (s *handledStack) dropMark() {
	s.S3.PutObject(enginetest.Bucket, retainedList, []byte(regexp.MustCompile(`,\s*"inUse": \w+`).ReplaceAllString(s.Object(retainedList), "")))
}

func TestStateLostBesideARetainedListIsReported(t *testing.T) {
	site := siteAt("Site", "v2")
	cases := map[string]func(*testing.T){}
	for name, before := range map[string]func(*handledStack){
		"with a destination":                    func(s *handledStack) { s.deploy(result.Success, site) },
		"with an earlier release's destination": func(s *handledStack) { s.deploy(result.Success, site); s.dropMark() },
		"with a retained resource": func(s *handledStack) {
			s.deploy(result.Success, siteBucketWith("site", "Retain"))
			s.deploy(result.Success)
		},
		"in the stack's second life": func(s *handledStack) { s.Process().Destroy(); s.deploy(result.Success) },
		"after a failed destroy": func(s *handledStack) {
			s.deploy(result.Success, site)
			s.failOnce("Delete Site", "out of memory")
			s.Want(s.Process().Destroy(), result.Partial)
		},
	} {
		cases[name] = func(t *testing.T) {
			s := startHandled(t)
			before(s)
			s.DeleteObjects("state.json")
			s.wantStateMissing(true)
			s.orphanStack()
			s.wantStateMissing(false)
		}
	}
	runInParallel(t, cases)
}

func TestStateRemovedOnPurposeIsNotReported(t *testing.T) {
	site := siteAt("Site", "v2")
	cases := map[string]func(*testing.T){}
	for name, remove := range map[string]func(*handledStack){
		"a destroy":                    func(s *handledStack) { s.Process().Destroy() },
		"an earlier release's destroy": func(s *handledStack) { s.Process().Destroy(); s.dropMark() },
		"an orphan":                    (*handledStack).orphanStack,
		"a destroy, deploy and orphan": func(s *handledStack) { s.Process().Destroy(); s.deploy(result.Success); s.orphanStack() },
		"an earlier release's destroy that left a destination open": func(s *handledStack) {
			s.deploy(result.Success, siteAt("Site", "v2", keepsAll))
			s.dropMark()
			list := s.Object(retainedList)
			s.Process().Destroy()
			s.S3.PutObject(enginetest.Bucket, retainedList, []byte(list))
		},
		"an orphan and a failed first deploy": func(s *handledStack) {
			s.orphanStack()
			s.rollBack(siteAt("Site", "v3"))
		},
		"an orphan and a first deploy that is killed before it has state": func(s *handledStack) {
			s.orphanStack()
			s.Declare(siteAt("Site", "v3"))
			s.killAtInvocation(1, false)
		},
	} {
		cases["by "+name] = func(t *testing.T) {
			s := startHandled(t, site)
			remove(s)
			if s.Object(enginetest.SlowKey+"state.json") != "" {
				t.Fatal("the stack has state")
			}
			s.wantStateMissing(false)
		}
	}
	runInParallel(t, cases)
}

func TestDestroyKilledAtItsEndKeepsTheRetainedList(t *testing.T) {
	bucket := siteBucketWith("site", "Retain")
	cases := map[string]func(*testing.T){}
	for _, at := range []struct{ method, object string }{{http.MethodDelete, "state.json"}, {http.MethodPut, "retained.json"}} {
		for _, after := range []bool{false, true} {
			cases[fmt.Sprint(at, after)] = func(t *testing.T) {
				s := startHandled(t, bucket)
				revive := s.KillAt(1, after, func(r *http.Request) bool { return r.Method == at.method && strings.HasSuffix(r.URL.Path, at.object) })
				s.Process().Destroy()
				if !revive() {
					t.Fatal("the destroy was not killed")
				}
				s.wantStateMissing(false)
				if s.Object(enginetest.SlowKey+"state.json") != "" {
					s.Want(s.Process().Destroy(), result.Success)
				}
				s.deploy(result.Success, bucket)
				s.WantOnce("CreateBucket")
			}
		}
	}
	cases["and a denied write of the list only warns"] = func(t *testing.T) {
		s := startHandled(t, siteAt("Site", "v2"))
		s.AddFault(sandbox.Fault{Action: "PutObject", Mentions: "retained.json", Status: 403, Code: "AccessDenied"})
		s.Want(s.Process().Destroy(), result.Success)
		s.wantStateMissing(false)
	}
	runInParallel(t, cases)
}
