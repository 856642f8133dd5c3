package engine_test

import (
	"fmt"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/iam"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/engine/routine"
	"github.com/org/cdkd-action/internal/sandbox"
)

// asking has a deploy's handler give some answers. With cancel, the run is cancelled at the request after those.
func (s *slow) asking(opt engine.DeployOptions, cancel bool, answers ...string) *result.Stack {
	s.t.Helper()
	s.ClearLog()
	r, done := s.run(), make(chan *result.Stack, 1)
	go func() { done <- r.deployWith(opt) }()
	for i, answer := range answers {
		s.awaitAll(i+1, "Invoke")
		s.answer(answer)
	}
	if cancel {
		s.awaitAll(len(answers)+1, "Invoke")
		r.signals <- syscall.SIGINT
	}
	return <-done
}

// The answer to an update is taken although the record cannot tell it from what was before (P-18, P-35).
func TestAnswerToAnUpdateThatLooksLikeNone(t *testing.T) {
	t.Parallel()
	failed := strings.Replace(succeeded, "SUCCESS", "FAILED", 1)
	for name, tt := range map[string]struct {
		size   string
		cancel func(*slow)
	}{
		"of a NoEcho value": {`{"Ref": "Hidden"}`, func(s *slow) {
			s.asking(engine.DeployOptions{Parameters: map[string]string{"Hidden": "opensesame2"}}, true)
		}},
		"of a rollback": {"3", func(s *slow) {
			s.edit(`"Size": 3`, `"Size": 4`)
			s.asking(engine.DeployOptions{}, true, failed)
		}},
		"of the old app": {"3", func(s *slow) {
			s.edit(`"Size": 3`, `"Size": 4`)
			s.asking(engine.DeployOptions{NoRollback: true}, false, failed)
			s.edit(`"Size": 4`, `"Size": 3`)
			s.asking(engine.DeployOptions{}, true)
		}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := startSlow(t, "{}")
			makeFunction(t, s.Sandbox, "handler")
			app := strings.Replace(thing, `"ServiceToken"`, `"Size": `+tt.size+`, "ServiceToken"`, 1)
			s.declareHidden(app)
			s.want(s.asking(engine.DeployOptions{}, false, succeeded), result.Success)
			tt.cancel(s)
			s.answer(strings.Replace(succeeded, "thing-1", "thing-2", 1))
			s.declareHidden(app)
			s.want(s.asking(engine.DeployOptions{}, false, succeeded), result.Success) // to the delete of the first
			if s.wantSettled(); *s.idOf("X") != "thing-2" {
				t.Error(&s.log)
			}
		})
	}
}

// An update that is killed while an earlier one is open is written down with that (P-21).
func TestUpdateOnTopOfAnOpenOne(t *testing.T) {
	t.Parallel()
	s := startSlowOn(t, withMoto, "{}")
	with := func(name string) string {
		return fmt.Sprintf(aRole, `"Policies": [{`+strings.Replace(namedPolicy, `"p"`, name, 1)+`}], `)
	}
	s.declare(fmt.Sprintf(aRole, ""))
	s.want(s.run().deploy(), result.Success)
	s.declare(with(`"first"`))
	s.cancelledAt("PutRolePolicy", (*slowRun).deploy)

	s.declare(with(`"second"`))
	held := s.AddFault(sandbox.Fault{Action: "PutRolePolicy", Count: 1, After: true, Hold: true, Drop: true})
	var killed routine.Group
	killed.Go(func() { s.run().deploy() })
	for end := time.Now().Add(20 * time.Second); !strings.Contains(s.object(slowPending), "second") && time.Now().Before(end); {
		time.Sleep(20 * time.Millisecond)
	}
	s.awaitAll(2, "PutRolePolicy")
	dead := s.AddFault(sandbox.Fault{Status: 400, Code: "Gone"})
	s.Release(held)
	killed.Wait()
	s.RemoveFault(dead)
	s.forget("lock.json")

	s.declare(fmt.Sprintf(aRole, ""))
	refused := s.AddFault(sandbox.Fault{Action: "DeleteRolePolicy", Delay: 3 * time.Second, Code: "ValidationError"})
	s.want(s.run().deploy(), result.Failed) // which leaves both in doubt
	s.RemoveFault(refused)
	s.want(s.run().deploy(), result.Success)
	if names := answered(iam.NewFromConfig(s.Config()).ListRolePolicies(t.Context(), &iam.ListRolePoliciesInput{RoleName: s.idOf("Role")})).PolicyNames; len(names) > 0 {
		t.Errorf("it has %q\n%s", names, &s.log)
	}
}

// What somebody makes in the place of a resource that was left settling is left alone (P-35).
func TestSuccessorOfWhatWasSettling(t *testing.T) {
	t.Parallel()
	table := succeeding["table"]
	for _, lost := range [][]string{nil, {"pending.json"}} {
		s := startSlowOn(t, withMoto, `{"Resources": {"R": {"Type": `+strings.Replace(table.declared, "TAGS", "[]", 1)+`}}}`)
		s.cancelledWaiting("")
		s.forget(lost...)
		table.plant(s)
		s.finish()
		s.ClearLog()
		if lost == nil {
			s.want(s.run().deploy(), result.Failed)
		}
		if s.run().destroy(); s.count("DeleteTable") > 0 || s.object(slowKey+"state.json") != "" {
			t.Error(&s.log)
		}
	}
}

// A destroy that may not ask what became of a create removes the rest (P-17).
func TestDestroyThatMayNotFollowACreate(t *testing.T) {
	t.Parallel()
	s := startSlow(t, "{}")
	s.declare(oldTopic, `"Group": {"Type": "AWS::Athena::WorkGroup", "DependsOn": "It", "Properties": {"Name": "group"}}`)
	s.cancelled("GetResourceRequestStatus")
	denied := s.AddFault(sandbox.Fault{Action: "GetResourceRequestStatus", Code: "AccessDeniedException"})
	s.finish()
	s.want(s.run().destroy(), result.Partial)
	s.wantOnce("DeleteTopic")
	s.RemoveFault(denied)
	if s.want(s.run().destroy(), result.Success); len(s.groups()) > 0 {
		t.Error(&s.log)
	}
}
