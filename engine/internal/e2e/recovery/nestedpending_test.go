package recovery_test

import (
	"strings"
	"testing"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/sandbox"
)

// After a kill, the nested stack has a pending operation but its parent has none. The next deploy
// must resume that operation, even though the parent's template is unchanged.
func TestNestedStackResumesAfterAKill(t *testing.T) {
	t.Parallel()
	s := enginetest.StartStack(t, `{"Resources": {"Inner": {"Type": "AWS::CloudFormation::Stack", "Metadata": {"aws:asset:path": "inner.template.json"},
		"Properties": {"TemplateURL": "https://example.com/inner.json"}}}}`)
	const one = `"Name": {"Type": "AWS::SSM::Parameter", "Properties": {"Type": "String", "Value": "one"}}`
	s.Write("inner.template.json", `{"Resources": {`+one+`}}`)
	s.Want(s.Process().Deploy(), result.Success)
	s.Write("inner.template.json", strings.Replace(enginetest.Only("Table"), `"Resources":{`, `"Resources":{`+one+`,`, 1))
	s.Want(s.CancelAfter("DescribeTable"), result.Cancelled)
	const inner = "cdkd/Slow~Inner/us-east-1/"
	if s.Object(inner+"pending.json") == "" {
		t.Fatal("the nested stack has no pending operations")
	}
	s.DeleteObjects("pending.json")
	s.Finish()
	st := s.Process().Deploy()
	if st.Outcome != result.Success && st.Outcome != result.NoChange {
		t.Errorf("got %s %s; want success or no change\n%s", st.Outcome, st.Message, s.Output.String())
	}
	if body := s.Object(inner + "pending.json"); body != "" {
		t.Errorf("still pending:\n%s\n%s", body, s.Output.String())
	}
	s.WantOnce("CreateTable")
	s.Want(s.Process().Deploy(), result.NoChange)
}

// The diff shows the nested stack's pending work, although the app matches state.
func TestDiffShowsPendingUpdateOfNestedStackAfterKill(t *testing.T) {
	t.Parallel()
	s := enginetest.StartStack(t, `{"Resources": {`+strings.Replace(enginetest.ChildStack, `, "Parameters": {"It": {"Ref": "It"}}`, "", 1)+`}}`)
	app := func(v string) {
		s.Write("child.json", `{"Resources": {"Name": {"Type": "AWS::SSM::Parameter", "Properties": {"Type": "String", "Value": "`+v+`"}}}}`)
	}
	app("one")
	s.Want(s.Process().Deploy(), result.Success)
	app("two")
	s.ClearLog()
	s.AddFault(sandbox.Fault{Action: "PutParameter", Count: 1, After: true, Hold: true})
	s.Want(s.CancelAfter("PutParameter"), result.Cancelled)
	s.DeleteObjects("pending.json")
	app("one")
	if run := enginetest.Must(s.Process().Engine.Diff(t.Context(), engine.DiffOptions{Selection: enginetest.DeployAll(t, s.Dir).Selection})); !run.Stacks[0].Changed {
		t.Errorf("want a change in the diff\n%s", &s.Output)
	}
}

// Importing a resource makes the stack its owner, but the next deploy must still wait until the
// resource is ready.
func TestDeployStillWaitsForResourceImportedBeforeItWasReady(t *testing.T) {
	t.Parallel()
	s := enginetest.StartStackOn(t, enginetest.WithMoto, "{}")
	s.Declare(`"It": {"Type": "AWS::RDS::DBInstance", "Properties": {"Engine": "postgres", "DBInstanceClass": "db.t3.micro", "AllocatedStorage": "20",
		"MasterUsername": "u", "MasterUserPassword": "longpassword"}}`)
	s.AddFault(sandbox.Fault{Action: "DescribeDBInstances", Replace: [2]string{">available<", ">creating<"}})
	s.Want(s.CancelAfter("CreateDBInstance", "DescribeDBInstances"), result.Cancelled)
	s.RemoveFault("")
	enginetest.Must(s.Process().Engine.Import(t.Context(), engine.ImportOptions{Selection: engine.Selection{Assembly: s.Dir}, Force: true, Resources: map[string]string{"It": *s.IDOf("It")}}))
	s.Want(s.Process().Deploy(), result.Success)
	s.Want(s.Process().Deploy(), result.NoChange)
}
