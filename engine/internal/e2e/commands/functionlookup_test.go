package commands_test

import (
	"fmt"
	"testing"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/internal/sandbox"
)

// GetFunction returns a function's variables, so the role of pull requests lacks it.
func TestPlanFindsATakenFunctionNameWithoutReadingVariables(t *testing.T) {
	t.Parallel()
	function := func(id, name string) string {
		return fmt.Sprintf(`%q: {"Type": "AWS::Lambda::Function", "Properties": {"FunctionName": %q, "Role": {"Fn::GetAtt": ["Role", "Arn"]},
"Runtime": "nodejs22.x", "Handler": "index.h", "Code": {"ZipFile": "0"}}}`, id, name)
	}
	const role = `"Role": {"Type": "AWS::IAM::Role", "Properties": {"AssumeRolePolicyDocument": {"Version": "2012-10-17",
"Statement": [{"Effect": "Allow", "Action": "sts:AssumeRole", "Principal": {"Service": "lambda.amazonaws.com"}}]}}}`
	s := restrictedStack{enginetest.StartStackOn(t, sandbox.Options{Upstream: sandbox.Moto, Strict: true}, "{}")}
	s.Declare(role, function("First", "taken"))
	deployed := s.deploy()
	if sent := enginetest.NamesOf(s.Log(), "ListTags"); len(sent) > 0 {
		t.Errorf("the deploy listed the tags of %v", sent)
	}
	s.wantAllowed(deployed)

	// Another prefix has no state, so the function belongs to no stack.
	config := enginetest.ConfigOn(t, s.Sandbox)
	config.Prefix = "other"
	s.Declare(role, function("First", "taken"), function("Second", "free"))
	run := enginetest.Must(engine.New(config).Diff(t.Context(), engine.DiffOptions{Selection: enginetest.DeployAll(t, s.Dir).Selection}))
	if st := run.Stacks[0]; fmt.Sprint(st.Refusals) != "[Slow.First]" || len(st.Unchecked) > 0 {
		t.Errorf("refused %v, not checked %v; want a refusal of First only", st.Refusals, st.Unchecked)
	}
	if sent := enginetest.NamesOf(s.Log(), "GetFunction"); len(sent) > 0 {
		t.Errorf("the plan read the functions %v", sent)
	}
}
