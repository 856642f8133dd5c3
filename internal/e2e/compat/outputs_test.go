package compat

import (
	"encoding/json"
	"os"
	"path/filepath"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/secretsmanager"
	"github.com/google/go-cmp/cmp"
)

func (a *account) createDatabaseSecret() {
	_, err := secretsmanager.NewFromConfig(a.Config()).CreateSecret(a.t.Context(), &secretsmanager.CreateSecretInput{
		Name: new("database"), SecretString: new(`{"username": "admin", "password": "correct-horse-battery"}`),
	})
	check(a.t, err)
}

// The release treated the user name "admin" as a secret, and replaced it in both outputs. Another
// stack imports one of them.
func TestOutputsThatAnEarlierReleaseMaskedRecoverWithoutAChange(t *testing.T) {
	const arn = "arn:aws:sqs:us-east-1:123456789012:admin-jobs"
	scenario{name: "masked-output", since: sixthRelease, marker: `::}}-jobs"`, write: func(a *account) {
		a.createDatabaseSecret()
		a.wantExit(0, "deploy --all --app username")
	}}.forEachCorrectedBucket(t, func(a *account) {
		a.consent = false
		a.createDatabaseSecret()
		a.wantExit(0, "diff --all --app username --fail")
		a.wantExit(0, "deploy --all --app username --outputs-file outputs.json")
		a.wantExit(0, "diff --all --app username --fail")
		a.wantResources("Web-Pointer="+arn, "admin-jobs", "login")

		text, err := os.ReadFile(filepath.Join(a.dir, "outputs.json"))
		check(a.t, err)
		var outputs map[string]map[string]string
		check(a.t, json.Unmarshal(text, &outputs))
		if diff := cmp.Diff(map[string]string{"Console": "https://admin.example.com", "QueueArn": arn}, outputs["App"]); diff != "" {
			a.t.Errorf("outputs (-want +got):\n%s", diff)
		}
	})
}
