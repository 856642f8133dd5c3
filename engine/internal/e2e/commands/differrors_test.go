package commands_test

import (
	"strings"
	"testing"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/internal/sandbox"
)

func TestDiffFailsOnlyOnTemplateErrorsThatEveryDeployWouldHit(t *testing.T) {
	t.Parallel()
	s := enginetest.StartStackOn(t, sandbox.Options{}, "")
	for name, tt := range map[string]struct{ value, fails string }{
		"a resource whose condition is false":  {`{"Ref": "Optional"}`, "Optional"},
		"a missing mapping key":                {`{"Fn::FindInMap": ["Sizes", {"Ref": "Env"}, "size"]}`, "dev"},
		"a branch that is not taken":           {`{"Fn::If": ["Prod", {"Ref": "Optional"}, "x"]}`, ""},
		"an export that may be deployed first": {`{"Fn::ImportValue": "later"}`, ""},
		"a NoEcho parameter that may be given": {`{"Fn::Select": [1, {"Fn::Split": [":", {"Ref": "Login"}]}]}`, ""},
	} {
		s.Write("Slow.template.json", `{"Parameters": {"Env": {"Type": "String", "Default": "dev"}, "Login": {"Type": "String", "NoEcho": true, "Default": ""}},
			"Conditions": {"Prod": {"Fn::Equals": [{"Ref": "Env"}, "prod"]}}, "Mappings": {"Sizes": {"prod": {"size": "large"}}},
			"Resources": {"Optional": {"Type": "AWS::SNS::Topic", "Condition": "Prod"}, "Topic": {"Type": "AWS::SNS::Topic", "Properties": {"DisplayName": `+tt.value+`}}}}`)
		st := enginetest.Must(s.Process().Engine.Diff(t.Context(), engine.DiffOptions{Selection: enginetest.DeployAll(t, s.Dir).Selection})).Stacks[0]
		if failed := st.Outcome.ExitCode() != 0; failed != (tt.fails != "") || !strings.Contains(st.Message, tt.fails) {
			t.Errorf("%s: %s: %s; want failure %q", name, st.Outcome, st.Message, tt.fails)
		}
	}
}
