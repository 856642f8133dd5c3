package compat

import (
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/secretsmanager"
	"github.com/google/go-cmp/cmp"
)

// secrets returns the ARNs of the account's secrets, by name.
func (a *account) secrets() map[string]string {
	out, err := secretsmanager.NewFromConfig(a.Config()).ListSecrets(a.t.Context(), &secretsmanager.ListSecretsInput{})
	check(a.t, err)
	arns := map[string]string{}
	for _, s := range out.SecretList {
		arns[*s.Name] = *s.ARN
	}
	return arns
}

// wantSecrets checks that the secrets in before still exist, and that only those in added are new.
func (a *account) wantSecrets(before map[string]string, added ...string) {
	a.t.Helper()
	got, want := a.secrets(), maps.Clone(before)
	for _, name := range added {
		want[name] = got[name]
	}
	if diff := cmp.Diff(want, got); diff != "" {
		a.t.Errorf("secrets (-want +got):\n%s", diff)
	}
}

// The names that new secrets get in the app "stage". Its parameter "reader" holds the CDK's
// secretName of the secret Signing.
const (
	newKept    = "Prod_App_Kept-3f1c03f8"
	newSigning = "Prod_App_Signing-7fcbdadd"
)

func TestSecretsOfAnEarlierReleaseKeepTheirNames(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		scenario
		added  []string
		reader string
	}{
		{scenario{name: "stage", marker: "secret:Prod-App-Signing-", write: deployStage}, nil, "Prod-App"},
		{scenario{name: "stage-rolled-back", marker: `"orphans"`, write: func(a *account) {
			a.wantExit(1, "deploy --app stage --parameters Value=REJECT")
		}}, []string{newSigning}, newSigning},
		// As in CloudFormation, a secret that a destroy retained is not taken back.
		{scenario{name: "stage-destroyed", marker: "retained.json --", write: func(a *account) {
			deployStage(a)
			a.wantExit(0, "destroy --app stage --yes")
		}}, []string{newKept, newSigning}, newSigning},
		{scenario{name: "stage-cancelled", marker: "pending.json --", write: func(a *account) {
			a.runInterrupted("deploy --app stage", os.Interrupt, "Signing")
		}}, nil, "Prod-App"},
		{scenario{name: "stage-killed", marker: "create-tokens.json --", write: func(a *account) {
			a.runInterrupted("deploy --app stage", os.Kill, "Signing")
		}}, nil, "Prod-App"},
	} {
		c.since = thirteenthRelease
		t.Run(c.name, func(t *testing.T) {
			c.forEachCorrectedBucket(t, func(a *account) {
				a.consent = false
				before := a.secrets()
				a.wantExit(0, "deploy --app stage")
				a.wantExit(0, "diff --app stage --fail")
				a.wantSecrets(before, c.added...)
				a.wantResources("added=added", "reader="+c.reader)
			})
		})
	}
}

func deployStage(a *account) { a.wantExit(0, "deploy --app stage") }

// This is the remedy in docs/plan-rules.md.
func TestDeclaringAndImportingASecretCorrectsItsSecretName(t *testing.T) {
	scenario{name: "stage", since: thirteenthRelease, marker: "secret:Prod-App-Signing-", write: deployStage}.forEachBucket(t, func(a *account) {
		a.consent = false
		before := a.secrets()
		var advised [][]byte
		for _, flags := range []string{"", " --replace"} {
			refusal, code := a.run("deploy --app stage-declared" + flags)
			advised = regexp.MustCompile(`cdkd-action (import .*--force.*)`).FindSubmatch(refusal)
			if code != 1 || advised == nil {
				a.t.Fatalf("exit code %d, want 1 and an import:\n%s", code, refusal)
			}
		}
		a.wantExit(0, string(advised[1])+" --yes")
		a.wantExit(0, "deploy --app stage-declared")
		a.wantSecrets(before)
		a.wantResources("added=added", "reader=Prod-App-Signing")
	})
}

// The parameter "name" holds the nested stack's AWS::StackName.
func TestNestedStackOfAnEarlierReleaseKeepsItsStackName(t *testing.T) {
	t.Parallel()
	const deploy = "deploy --app stack-name"
	for _, c := range []struct {
		scenario
		parameters, want string
	}{
		{scenario{name: "stack-name", marker: `"Value": "App~Inner"`, write: func(a *account) {
			a.wantExit(0, deploy)
		}}, "", "App~Inner"},
		{scenario{name: "stack-name-migrated", marker: `"cloudFormationStackId"`, write: func(a *account) {
			a.S3.AddBucket("templates", region, "")
			a.wantExit(0, deploy)
			// A parameter is read through Cloud Control, whose emulator has its own store.
			for name, text := range map[string]string{"name": "App~Inner", "added": "added"} {
				_, err := a.CloudControl.Put(region, "AWS::SSM::Parameter", map[string]any{"Name": name, "Type": "String", "Value": text})
				check(a.t, err)
			}
			a.wantExit(0, "export App --app stack-name --yes")
			a.wantExit(0, "import App --app stack-name --migrate-from-cloudformation --yes")
			a.stacks = nil // the import deleted them
		}}, "", "App~Inner"},
		{scenario{name: "stack-name-retained", marker: `"orphans"`, write: func(a *account) {
			a.wantExit(1, deploy+" --parameters Retain=true --parameters Value=REJECT")
		}}, " --parameters Retain=true", "App~Inner"},
		// Nothing remains of the nested stack, so it is new.
		{scenario{name: "stack-name-rolled-back", marker: "DeleteParameter", write: func(a *account) {
			a.wantExit(1, deploy+" --parameters Value=REJECT")
		}}, "", "App-Inner"},
		{scenario{name: "stack-name-killed", marker: "create-tokens.json --", write: func(a *account) {
			a.runInterrupted(deploy, os.Kill, "App~Inner")
		}}, "", "App-Inner"},
	} {
		c.since = thirteenthRelease
		t.Run(c.name, func(t *testing.T) {
			c.forEachCorrectedBucket(t, func(a *account) {
				a.consent = false
				// The second deploy reads the state that the first has saved.
				a.wantExit(0, deploy+c.parameters+" --parameters Value=first")
				a.wantExit(0, deploy+c.parameters+" --parameters Value=second")
				got := slices.DeleteFunc(a.resources(), func(r string) bool { return !strings.Contains(r, "=") })
				if diff := cmp.Diff([]string{"added=second", "name=" + c.want}, got); diff != "" {
					a.t.Errorf("parameters (-want +got):\n%s", diff)
				}
			})
		})
	}
}

func TestKilledCreateOfANewSecretIsResumed(t *testing.T) {
	if *record != "" {
		return
	}
	t.Parallel()
	a := newAccount(t, "4")
	a.consent = false
	a.runInterrupted("deploy --app stage", os.Kill, "Signing")
	before := a.secrets()
	a.wantExit(0, "force-unlock Prod-App")
	a.wantExit(0, "deploy --app stage")
	a.wantExit(0, "diff --app stage --fail")
	a.wantSecrets(before)
	a.wantResources("added=added", "reader="+newSigning)
}
