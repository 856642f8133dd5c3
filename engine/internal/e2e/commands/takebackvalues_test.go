package commands_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/secretsmanager"

	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/analysis/loss"
)

func TestTakingBackAnUnchangedSecretOrParameterKeepsItsValue(t *testing.T) {
	t.Parallel()
	account := newSharedAccount(t)
	const secret, parameter, byHand = "SecretsManager::Secret", "SSM::Parameter", `{"user": "by hand"}`
	const generator = `"GenerateSecretString": {"GenerateStringKey": "password", "SecretStringTemplate": {"Fn::Sub": "{\"user\": \"${%s}\"}"}}`
	for name, c := range map[string]struct {
		typ, value string
		atRisk     bool // the plan cannot tell whether the value is unchanged
	}{
		"Literal":         {secret, `"SecretString": "REPLACE_ME"`, false},
		"Reference":       {secret, `"SecretString": {"Fn::Sub": "REPLACE_ME ${G}"}`, true},
		"Generated":       {secret, fmt.Sprintf(generator, "G"), true},
		"NoEcho":          {secret, `"SecretString": {"Ref": "Word"}`, true},
		"GeneratedNoEcho": {secret, fmt.Sprintf(generator, "Word"), true},
		"Parameter":       {parameter, `"Type": "String", "Value": {"Ref": "G"}`, true},
		"Described":       {parameter, `"Type": "String", "Value": "REPLACE_ME", "Description": {"Ref": "G"}`, false},
	} {
		for _, route := range []string{"Destroy", "Rollback"} {
			t.Run(name+route, func(t *testing.T) {
				s := account.stack(t, name+route)
				s.options.Parameters = map[string]string{"Word": "first-word"}
				app := func(more string) string {
					return `"G": {"Type": "AWS::Logs::LogGroup"}, ` + retainedP(c.typ, fmt.Sprintf(`"Name": %q, %s`, s.name, c.value)) + more +
						`}, "Parameters": {"Word": {"Type": "String", "NoEcho": true}`
				}
				if route == "Rollback" {
					s.want(s.deploy(app(failsAfterP)), result.Failed)
				} else {
					s.leave(app(""))
				}
				read := s.secretValue
				if c.typ == parameter {
					read = s.parameter
					s.setParameter(s.name, byHand)
				} else {
					enginetest.Must(secretsmanager.NewFromConfig(s.Config()).PutSecretValue(t.Context(), &secretsmanager.PutSecretValueInput{SecretId: &s.name, SecretString: new(byHand)}))
				}

				st := s.plan(app("")).Stacks[0]
				_, atRisk := loss.Destructive(st.Plan, loss.Alert)[st.Plan.Change("P")]
				if atRisk != c.atRisk || strings.Contains(fmt.Sprint(st.Warnings), "may be overwritten") != c.atRisk {
					t.Errorf("at risk: %t; warnings: %v", atRisk, st.Warnings)
				}
				for i, more := range []string{failsAfterP, "", ""} {
					run := s.deploy(app(more))
					if failed := run.Outcome.ExitCode() != 0; failed != (more != "") || read(s.name) != byHand {
						t.Fatalf("deploy %d: %s %s; the value is %s", i, run.Outcome, enginetest.Failures(run), read(s.name))
					}
				}
			})
		}
	}
}
