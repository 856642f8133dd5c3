package commands_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/analysis/permission"
)

func TestGeneratedPoliciesAllowTheResponseKeyOnlyWhereItIsNeeded(t *testing.T) {
	f := startFetching(t, storing("Other", `"1"`))
	s := restrictedStack(f)
	wantKey := func(want bool, purposes ...permission.Purpose) {
		t.Helper()
		for _, purpose := range purposes {
			text := ""
			for _, document := range printedPolicy(s.Stack, purpose).Documents {
				text += value.JSON(document)
			}
			if strings.Contains(text, responseKey) != want {
				t.Errorf("the %s policy names the key: %t, want %t", purpose, !want, want)
			}
		}
	}
	wantKey(false, permission.Deploy, permission.Destroy, permission.Import, permission.Export)

	s.Declare(fetching("Fetch", 1), handled("Reader", `"Given": `+getSecret))
	wantKey(true, permission.Deploy, permission.Destroy, permission.Import, permission.Export)
	s.wantAllowed(s.deploy())
	f.wantNotStored(firstSecret)
	wantKey(false, permission.Plan, permission.Drift)

	s.Declare(fetching("Fetch", 1), storing("Later", getSecret))
	planned := enginetest.Must(s.engine(permission.Plan).Diff(t.Context(), engine.DiffOptions{Selection: f.selection()}))
	if planned.Outcome.ExitCode() != 0 || strings.Contains(fmt.Sprint(s.Denials()), responseKey) {
		t.Errorf("the plan ended with %s and the denials %q; want it to need no key", planned.Outcome, s.Denials())
	}
	s.ClearLog()
	s.wantAllowed(s.destroy())
}

func TestPolicyOfAStackThatImportsAnEncryptedResponseAllowsTheKey(t *testing.T) {
	f := startFetching(t)
	source := fetching("Fetch", 1)
	enginetest.WriteApp(t, f.Dir, map[string]string{"Source": source})
	enginetest.WantOutcomes(t, f.Sandbox, enginetest.DeployAll(t, f.Dir), result.Success)
	ciphertext := enginetest.RecordOf(t, f.Sandbox, "cdkd/Source/us-east-1/").Row("Fetch").Attributes.String("Client.ClientSecret")
	enginetest.WriteApp(t, f.Dir, map[string]string{"Source": source + `}, "Outputs": {"Out": {"Export": {"Name": "secret"}, "Value": ` + getSecret + `}`})
	enginetest.Must(f.Process().Engine.Deploy(t.Context(), enginetest.DeployAll(t, f.Dir)))
	f.keepEncrypted(firstSecret, ciphertext)

	enginetest.WriteApp(t, f.Dir, map[string]string{"Slow": storing("Reader", `{"Fn::ImportValue": "secret"}`)})
	restore := f.failKeyReads(403, "AccessDenied")
	f.wantMention(f.deploy(result.Failed).Message, responseKey)
	restore()
	s := restrictedStack(f)
	s.wantAllowed(s.deploy())
	f.wantValue("Reader", firstSecret)
	s.wantAllowed(s.destroy())
}

func TestDeployPolicyOfAStackThatImportsPlainTextLacksTheKey(t *testing.T) {
	f := startFetching(t)
	enginetest.WriteApp(t, f.Dir, map[string]string{"Source": fetching("Fetch", 1) + `}, "Outputs": {"Out": {"Export": {"Name": "plain"}, "Value": "text"}`})
	enginetest.WantOutcomes(t, f.Sandbox, enginetest.DeployAll(t, f.Dir), result.Success)
	enginetest.WriteApp(t, f.Dir, map[string]string{"Slow": storing("Reader", `{"Fn::ImportValue": "plain"}`)})
	for _, document := range printedPolicy(f.Stack, permission.Deploy).Documents {
		if text := value.JSON(document); strings.Contains(text, responseKey) {
			t.Errorf("the policy names the key: %s", text)
		}
	}
}
