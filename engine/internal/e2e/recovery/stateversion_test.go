package recovery_test

import (
	"strings"
	"testing"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/sandbox"
)

func TestStateKeepsOldSchemaVersionUntilANoEchoValueRequiresAnUpgrade(t *testing.T) {
	t.Parallel()
	s := enginetest.StartStackOn(t, sandbox.Options{}, `{"Parameters": {"Secret": {"Type": "String", "NoEcho": true, "Default": "hidden-value"}},
		"Resources": {"P": {"Type": "AWS::SSM::Parameter", "Properties": {"Type": "String", "Value": "one"}}},
		"Outputs": {"Name": {"Value": {"Ref": "P"}, "Export": {"Name": "name"}}}}`)
	older := enginetest.ConfigOn(t, s.Sandbox)
	older.SchemaVersion = 8
	s.Want(enginetest.Must(engine.New(older).Deploy(t.Context(), enginetest.DeployAll(t, s.Dir))).Stacks[0], result.Success)
	deploy := func(outcome result.Outcome, version, warnings int) {
		t.Helper()
		st := s.Process().Deploy()
		s.Want(st, outcome)
		if got := s.SavedState().Version; got != version || strings.Count(strings.Join(st.Warnings, "\n"), "schema version 8 to 11") != warnings {
			t.Errorf("got schema version %d and warnings %q, want version %d and %d upgrade warnings", got, st.Warnings, version, warnings)
		}
	}
	before := s.Object(enginetest.SlowKey + "state.json")
	if deploy(result.NoChange, 8, 0); s.Object(enginetest.SlowKey+"state.json") != before {
		t.Error("a deploy without changes rewrote the state")
	}

	s.Write("inner.json", `{"Resources": {"Topic": {"Type": "AWS::SNS::Topic"}}}`)
	s.Edit(`"P": {`, `"Inner": {"Type": "AWS::CloudFormation::Stack", "Metadata": {"aws:asset:path": "inner.json"}, "Properties": {"TemplateURL": "https://example.com/inner.json"}}, "P": {`)
	deploy(result.Success, 8, 0)
	if nested := s.Object("cdkd/Slow~Inner/us-east-1/state.json"); !strings.Contains(nested, `"version": 8`) {
		t.Errorf("the new nested stack has another version: %s", nested)
	}

	s.Edit(`"one"`, `{"Ref": "Secret"}`)
	deploy(result.Success, 11, 1)
}
