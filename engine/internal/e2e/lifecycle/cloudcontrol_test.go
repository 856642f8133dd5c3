package lifecycle_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/sandbox/cloudcontrol"
)

func TestPropertyThatCannotBeRemovedIsReportedByEveryDeploy(t *testing.T) {
	const group = `"R": {"Type": "AWS::Athena::WorkGroup", "Properties": {"Name": "w"%s}}`
	s := startDeployed(t, fmt.Sprintf(group, `, "RecursiveDeleteOption": true`))
	s.Declare(fmt.Sprintf(group, ""))
	for range 2 {
		if st := deployEdited(s, result.Partial); !strings.Contains(st.Unaddressed[0].Remedy, "declare the intended value") {
			t.Errorf("got %+v; want advice to declare the intended value", st.Unaddressed)
		}
		s.WantSettled()
	}
	s.Declare(fmt.Sprintf(group, `, "RecursiveDeleteOption": false`))
	deployEdited(s, result.Success)
	wantRequests(s, "UpdateResource", 1)
}

func TestReplacementIsRefusedIfNewResourceWouldHaveTheSameIdentifier(t *testing.T) {
	s := startDeployed(t, `"R": {"Type": "AWS::Pipes::Pipe", "Properties": {"Name": "p", "RoleArn": "r", "Source": "first", "Target": "t"}}`)
	s.Edit("first", "second")
	wantAdvice(t, deployEdited(s, result.Failed), "same Name.*change the declared Name; or set replace")
	wantRequests(s, "CreateResource", 1)
	deployEdited(s, result.Success, func(o *engine.DeployOptions) { o.DeleteFirst = true })
	s.Edit("second", "third")
	s.Edit(`"p"`, `"q"`)
	deployEdited(s, result.Success)
}

// The pipe's Name is the same Ref in both templates. It resolves to a new value because the work
// group is renamed, so the new pipe does not collide with the old pipe.
func TestReplacementSucceedsWhenNameChangesThroughARef(t *testing.T) {
	s := startDeployed(t, `"G": {"Type": "AWS::Athena::WorkGroup", "Properties": {"Name": "first"}}`,
		`"R": {"Type": "AWS::Pipes::Pipe", "Properties": {"Name": {"Ref": "G"}, "RoleArn": "r", "Source": "old", "Target": "t"}}`)
	s.Edit("first", "second")
	s.Edit(`"old"`, `"new"`)
	deployEdited(s, result.Success)
}

// AWS rejects both an update and the attempt to restore the old value. The error suggests `state
// orphan --pending`, which unblocks the next deploy.
func TestErrorExplainsHowToAbandonAStuckUpdate(t *testing.T) {
	s := startDeployed(t, `"R": {"Type": "AWS::RAM::ResourceShare", "Properties": {"Name": "s", "Principals": ["first"]}}`)
	s.CloudControl.Fail(cloudcontrol.Failure{Operation: "UPDATE", Code: "InvalidRequest", Message: "refused", Times: 99})
	s.Edit("first", "second")
	deployEdited(s, result.Failed)
	s.Edit("second", "first")
	id := wantAdvice(t, deployEdited(s, result.Failed), `restores Principals .* state orphan Slow --pending (\w+)`)
	if _, err := s.Process().Engine.StateOrphan(t.Context(), engine.OrphanOptions{Stacks: []string{"Slow"}, Pending: []string{id}}); err != nil {
		t.Fatal(err)
	}
	deployEdited(s, result.NoChange)
}
