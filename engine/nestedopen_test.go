package engine_test

import (
	"strings"
	"testing"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/sandbox"
)

// What a nested stack let go is gone on with although the one above it was killed
// before it wrote down that something is open, and nothing else changes (P-23).
func TestNestedStackAfterAKill(t *testing.T) {
	t.Parallel()
	s := startSlow(t, `{"Resources": {"Inner": {"Type": "AWS::CloudFormation::Stack", "Metadata": {"aws:asset:path": "inner.template.json"},
		"Properties": {"TemplateURL": "https://example.com/inner.json"}}}}`)
	const one = `"Name": {"Type": "AWS::SSM::Parameter", "Properties": {"Type": "String", "Value": "one"}}`
	s.write("inner.template.json", `{"Resources": {`+one+`}}`)
	s.want(s.run().deploy(), result.Success)
	s.write("inner.template.json", strings.Replace(only("Table"), `"Resources":{`, `"Resources":{`+one+`,`, 1))
	s.want(s.cancelled("DescribeTable"), result.Cancelled)
	const inner = "cdkd/Slow~Inner/us-east-1/"
	if s.object(inner+"pending.json") == "" {
		t.Fatal("nothing is written down of the nested stack")
	}
	s.forget("pending.json")
	s.finish()
	st := s.run().deploy()
	if st.Outcome != result.Success && st.Outcome != result.NoChange {
		t.Errorf("%s %s\n%s", st.Outcome, st.Message, s.log.String())
	}
	if body := s.object(inner + "pending.json"); body != "" {
		t.Errorf("still open:\n%s\n%s", body, s.log.String())
	}
	s.wantOnce("CreateTable")
	s.want(s.run().deploy(), result.NoChange)
}

// A diff shows that the deploy goes on there, although the app is what the records say.
func TestDiffOfANestedStackAfterAKill(t *testing.T) {
	t.Parallel()
	s := startSlow(t, `{"Resources": {`+strings.Replace(tableBelow, `, "Parameters": {"It": {"Ref": "It"}}`, "", 1)+`}}`)
	app := func(v string) {
		s.write("child.json", `{"Resources": {"Name": {"Type": "AWS::SSM::Parameter", "Properties": {"Type": "String", "Value": "`+v+`"}}}}`)
	}
	app("one")
	s.want(s.run().deploy(), result.Success)
	app("two")
	s.ClearLog()
	s.AddFault(sandbox.Fault{Action: "PutParameter", Count: 1, After: true, Hold: true})
	s.want(s.cancelled("PutParameter"), result.Cancelled)
	s.forget("pending.json")
	app("one")
	if run := answered(s.run().e.Diff(t.Context(), engine.DiffOptions{Selection: deployAll(s.dir).Selection})); !run.Stacks[0].Changed {
		t.Error(&s.log)
	}
}

// An import says whose a resource is, not that it is ready.
func TestImportOfWhatIsSettling(t *testing.T) {
	t.Parallel()
	s := startSlowOn(t, withMoto, "{}")
	s.declare(`"It": {"Type": "AWS::RDS::DBInstance", "Properties": {"Engine": "postgres", "DBInstanceClass": "db.t3.micro", "AllocatedStorage": "20",
		"MasterUsername": "u", "MasterUserPassword": "longpassword"}}`)
	s.AddFault(sandbox.Fault{Action: "DescribeDBInstances", Replace: [2]string{">available<", ">creating<"}})
	s.want(s.cancelled("CreateDBInstance", "DescribeDBInstances"), result.Cancelled)
	s.RemoveFault("")
	answered(s.run().e.Import(t.Context(), engine.ImportOptions{Selection: engine.Selection{Assembly: s.dir}, Force: true, Resources: map[string]string{"It": *s.idOf("It")}}))
	s.want(s.run().deploy(), result.Success)
	s.want(s.run().deploy(), result.NoChange)
}
