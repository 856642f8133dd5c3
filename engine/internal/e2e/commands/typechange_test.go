package commands_test

import (
	"testing"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
)

// When a resource changes type, the plan must not resolve references from the old resource.
func TestPlanLeavesReferenceUnresolvedIfItsTargetChangesType(t *testing.T) {
	t.Parallel()
	enginetest.ConsentToDataLoss(t)
	const (
		queue = `"X": {"Type": "AWS::SQS::Queue"}, "D": {"Type": "AWS::SSM::Parameter", "Properties": {"Type": "String", "Name": "/d", "Value": {"Fn::GetAtt": ["X", "Arn"]}}}`
		topic = `"X": {"Type": "AWS::SNS::Topic"}, "D": {"Type": "AWS::SSM::Parameter", "Properties": {"Type": "String", "Name": "/d", "Value": {"Ref": "X"}}}`
	)
	e, _ := enginetest.NewEngine(t)
	dir := t.TempDir()
	enginetest.WriteApp(t, dir, map[string]string{"Shop": queue})
	if run, err := e.Deploy(t.Context(), enginetest.DeployAll(t, dir)); err != nil || run.Outcome != result.Success {
		t.Fatalf("got %v %+v; want success", err, run.Stacks)
	}
	enginetest.WriteApp(t, dir, map[string]string{"Shop": topic})
	run, err := e.Diff(t.Context(), engine.DiffOptions{Selection: enginetest.DeployAll(t, dir).Selection, StackConcurrency: 1})
	if err != nil {
		t.Fatal(err)
	}
	d := run.Stacks[0].Plan.Change("D")
	if len(d.Properties) != 1 || d.Properties[0].Path != "Value" || !d.Properties[0].Unresolved {
		t.Errorf("got %+v; want only an unresolved Value", d.Properties)
	}
	if run, err := e.Deploy(t.Context(), enginetest.DeployAll(t, dir)); err != nil || run.Outcome != result.Success {
		t.Fatalf("got %v %+v; want success", err, run.Stacks)
	}
	if run, err := e.Deploy(t.Context(), enginetest.DeployAll(t, dir)); err != nil || run.Outcome != result.NoChange {
		t.Errorf("the next deploy: %v %+v; want no change", err, run.Stacks)
	}
}
