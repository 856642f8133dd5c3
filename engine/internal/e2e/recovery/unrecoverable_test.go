package recovery_test

import (
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/sandbox"
	"github.com/org/cdkd-action/internal/testutil/tier"
)

// A deploy leaves a removed property unchanged in AWS, and a failed destroy leaves deletion
// protection disabled. Both must be reported.
func TestUserIsToldWhenSettingsDifferFromTheTemplate(t *testing.T) {
	t.Parallel()
	tier.Require(t, tier.Integration)
	_, aws := enginetest.NewEngineOn(t, sandbox.Options{Upstream: sandbox.Moto})
	var mu sync.Mutex
	var output string
	config := enginetest.ConfigOn(t, aws)
	config.Observe = func(ev engine.Event) {
		mu.Lock()
		defer mu.Unlock()
		output += ev.Text + "\n"
	}
	e, dir := engine.New(config), t.TempDir()
	for _, more := range []string{`, "Description": "d", "EndpointConfiguration": {"Types": ["PRIVATE"]}`, ""} {
		enginetest.WriteApp(t, dir, map[string]string{"A": `"Api": {"Type": "AWS::ApiGateway::RestApi", "Properties": {"Name": "a"` + more + `}},
			"Table": {"Type": "AWS::DynamoDB::Table", "Properties": {"DeletionProtectionEnabled": true, "BillingMode": "PAY_PER_REQUEST",
				"AttributeDefinitions": [{"AttributeName": "k", "AttributeType": "S"}], "KeySchema": [{"AttributeName": "k", "KeyType": "HASH"}]}}`})
		if run, err := e.Deploy(t.Context(), enginetest.DeployAll(t, dir)); err != nil || run.Outcome != result.Success {
			t.Fatalf("got %v %+v; want success", err, run.Stacks)
		}
		e.CaptureBaselines(t.Context())
	}
	aws.AddFault(sandbox.Fault{Action: "DeleteTable", Status: 403, Code: "AccessDenied"})
	if _, err := e.Destroy(t.Context(), engine.DestroyOptions{Selection: enginetest.DeployAll(t, dir).Selection, RemoveProtection: true, ResourceTimeout: time.Minute}); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"unchanged in AWS: EndpointConfiguration.Types;", "deletion protection remains disabled"} {
		if !strings.Contains(output, want) {
			t.Errorf("want %q in\n%s", want, output)
		}
	}
}

// CreateKey takes effect but returns HTTP 500, and the first search for the new key is denied.
func TestKMSKeyIsNotCreatedTwiceAfterAServerError(t *testing.T) {
	t.Parallel()
	s := enginetest.StartStack(t, `{"Resources": {"Key": {"Type": "AWS::KMS::Key"}}}`)
	s.AddFault(sandbox.Fault{Action: "CreateKey", After: true, Status: 500, Code: "KMSInternalException", Count: 1})
	s.AddFault(sandbox.Fault{Action: "ListKeys", Status: 403, Code: "AccessDeniedException", Count: 1})
	s.Want(s.Process().Deploy(), result.Success)
	s.WantOnce("CreateKey")
}

func TestOldS3VersionsOfCustomResourceResponsesAreDeleted(t *testing.T) {
	t.Parallel()
	s, _ := enginetest.StartPartialUpdate(t)
	c := s3.NewFromConfig(s.Config())
	enginetest.Must(c.PutBucketVersioning(t.Context(), &s3.PutBucketVersioningInput{Bucket: new(enginetest.Bucket), VersioningConfiguration: &types.VersioningConfiguration{Status: "Enabled"}}))
	s.Edit(`"Setting": "first"`, `"Setting": "second"`)
	s.Want(s.Process().Deploy(), result.Success)
	left := enginetest.Must(c.ListObjectVersions(t.Context(), &s3.ListObjectVersionsInput{Bucket: new(enginetest.Bucket), Prefix: new("custom-resource-responses/")}))
	if len(left.Versions) > 0 || len(left.DeleteMarkers) == 0 {
		t.Errorf("%d versions and %d delete markers, want only markers", len(left.Versions), len(left.DeleteMarkers))
	}
}

func TestStateOrphanFailsIfADeployRunsDuringItsConfirmationPrompt(t *testing.T) {
	t.Parallel()
	s := enginetest.StartReplacement(t)
	_, err := s.Process().Engine.StateOrphan(t.Context(), engine.OrphanOptions{Stacks: []string{"Slow"}, Consent: func([]engine.Orphaned) bool {
		s.Want(s.Process().DeployWith(engine.DeployOptions{NoRollback: true}), result.Failed)
		return true
	}})
	if err == nil || s.Object(enginetest.SlowKey+"create-tokens.json") == "" {
		t.Errorf("got %v, and the ledger is %q; want an error and an intact ledger", err, s.Object(enginetest.SlowKey+"create-tokens.json"))
	}
}
