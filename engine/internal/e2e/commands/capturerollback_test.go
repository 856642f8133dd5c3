package commands_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/sandbox"
)

func TestCaptureOfAStateMachineIsCompleteAfterARollback(t *testing.T) {
	t.Parallel()
	s := enginetest.StartStackOn(t, enginetest.WithMoto, "{}")
	s.AddFault(sandbox.Fault{Service: "ssm", Mentions: "BOOM", Code: "ValidationException"})
	revisions := 0
	s.Intercept = func(r *http.Request) *http.Response { // every update gets a new revision ID, which moto omits
		if !strings.HasSuffix(r.Header.Get("X-Amz-Target"), ".UpdateStateMachine") {
			return nil
		}
		enginetest.Must(http.DefaultClient.Do(r)).Body.Close()
		revisions++
		w := httptest.NewRecorder()
		fmt.Fprintf(w, `{"updateDate": 1, "revisionId": "7c1f3e0a-5b2d-4c6e-9a8b-%012d"}`, revisions)
		return w.Result()
	}
	deploy := func(state, more string, want result.Outcome) *result.Stack {
		t.Helper()
		s.Declare(declareAWS("Machine", "StepFunctions::StateMachine", fmt.Sprintf(`"RoleArn": "arn:aws:iam::123456789012:role/r",
			"Definition": {"StartAt": %[1]q, "States": {%[1]q: {"Type": "Succeed"}}}`, state)),
			declareAWS("Version", "StepFunctions::StateMachineVersion", `"StateMachineArn": {"Ref": "Machine"},
				"StateMachineRevisionId": {"Fn::GetAtt": ["Machine", "StateMachineRevisionId"]}`)+more)
		st := s.Process().DeployWith(engine.DeployOptions{})
		s.Want(st, want)
		return st
	}
	deploy("First", "", result.Success)
	deploy("Second", "", result.Success)
	version := *s.IDOf("Version")
	st := deploy("Third", enginetest.FailingResource("Version"), result.Failed)
	if !st.RolledBack || len(st.Unaddressed) > 0 || *s.IDOf("Version") != version {
		t.Errorf("got %v; want a complete rollback to the same version\n%s", st.Unaddressed, &s.Output)
	}
}

func TestRollbackOfARenewalNeedsTheOldCapture(t *testing.T) {
	t.Parallel()
	const slowDelete = `"Topic": {"Type": "AWS::SNS::Topic"}`
	api := apiWithMethod("", hostURL)
	for name, app := range map[string]string{
		"a stage": api + "," + stagedDeployment(hashedCapture, ""),
		"a deployment that names its stage": api + "," +
			strings.Replace(apiDeployment(hashedCapture, ""), `"Properties": {`, `"Properties": {"StageName": "prod", `, 1),
	} {
		t.Run(name+", after the cleanup deleted it", func(t *testing.T) {
			a := newCaptureApp(t)
			a.declare(app, slowDelete)
			a.deploy(result.Success)
			a.setHost("new")
			a.declare(app)
			a.ClearLog()
			held := a.AddFault(sandbox.Fault{Action: "DeleteTopic", Hold: true, Drop: true, Optional: true})
			process := a.ProcessWithoutDeadline()
			a.OnEvent = func(ev engine.Event) {
				if ev.Kind == engine.ResourceSucceeded && ev.LogicalID == hashedCapture && a.CountRequests("DeleteDeployment") > 0 {
					process.Interrupt()
				}
			}
			a.Want(process.DeployWith(a.options), result.Cancelled)
			a.OnEvent = nil
			a.RemoveFault(held)

			st := a.Rollback()
			if !strings.Contains(fmt.Sprint(st.Unaddressed), "the new release stays") || a.CountRequests("CreateDeployment") != 1 {
				t.Errorf("got %s, %v; want a refusal\n%s", st.Outcome, st.Unaddressed, &a.Output)
			}
			a.Want(a.Process().DeployWith(a.options), result.Success)
			a.setHost("old")
			a.deploy(result.Success)
			a.wantServed("old.example.com")
		})
		t.Run(name+", before the cleanup", func(t *testing.T) {
			a := newCaptureApp(t)
			a.declare(app)
			a.deploy(result.Success)
			a.setHost("new")
			last := hashedCapture
			if name == "a stage" {
				last = "Stage"
			}
			a.declare(app, failingAfter(last))
			a.options.NoRollback = true
			a.deploy(result.Failed)
			a.wantServed("new.example.com")
			a.Want(a.Rollback(), result.Success)
			a.wantServed("old.example.com")
		})
	}
}
