package lifecycle_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/ssm"

	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/sandbox"
)

func TestParameterThatCloudFormationWouldTrimIsKeptWithAWarning(t *testing.T) {
	t.Parallel()
	const (
		ref  = `{"Ref": "Padded"}`
		word = "quince" // part of every value
	)
	using := func(declaration, v string) string {
		return `{"Parameters": {"Padded": ` + declaration + `}, "Resources": {` + enginetest.UserOf(v) + `}}`
	}
	parent := `{"Resources": {"Inner": {"Type": "AWS::CloudFormation::Stack", "Metadata": {"aws:asset:path": "inner.json"},
		"Properties": {"TemplateURL": "https://example.com/1", "Parameters": {"Padded": "quince\t"}}}}}`
	for name, tt := range map[string]struct {
		template string
		warnings int
		sent     string // "" if it is not checked
	}{
		"a default":                  {using(`{"Type": "String", "Default": " quince"}`, ref), 1, " quince"},
		"from Parameter Store":       {using(`{"Type": "AWS::SSM::Parameter::Value<String>", "Default": "/stored"}`, ref), 1, "quince\n"},
		"NoEcho":                     {using(`{"Type": "String", "NoEcho": true, "Default": "quince\r\n"}`, ref), 1, "quince\r\n"},
		"passed to a nested stack":   {parent, 1, ""},
		"not used":                   {using(`{"Type": "String", "Default": " quince"}`, `" literal "`), 0, " literal "},
		"an inner space":             {using(`{"Type": "String", "Default": "quince jam"}`, ref), 0, "quince jam"},
		"a list, which both do trim": {using(`{"Type": "CommaDelimitedList", "Default": " quince, jam "}`, `{"Fn::Join": ["+", `+ref+`]}`), 0, "quince+jam"},
	} {
		t.Run(name, func(t *testing.T) {
			s := enginetest.StartStackOn(t, sandbox.Options{}, tt.template)
			s.Write("inner.json", using(`{"Type": "String"}`, ref))
			enginetest.Must(ssm.NewFromConfig(s.Config()).PutParameter(t.Context(), &ssm.PutParameterInput{Name: new("/stored"), Type: "String", Value: new(word + "\n")}))
			planned := enginetest.Must(planOfSlow(s)).Stacks[0]
			deployed := s.Process().Deploy()
			s.Want(deployed, result.Success)
			for command, st := range map[string]*result.Stack{"diff": planned, "deploy": deployed} {
				warnings := fmt.Sprint(st.Warnings)
				if strings.Count(warnings, "parameter Padded") != tt.warnings || strings.Contains(warnings, word) {
					t.Errorf("%s: got the warnings %s; want %d, without the value", command, warnings, tt.warnings)
				}
			}
			if tt.sent != "" && s.Parameter("User") != tt.sent {
				t.Errorf("got the value %q, want %q", s.Parameter("User"), tt.sent)
			}
		})
	}
}
