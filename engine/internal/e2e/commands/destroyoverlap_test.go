package commands_test

import (
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/sandbox"
)

// An overlapClient is an HTTP client that checks that two destroys overlap. The sandbox blocks the
// request that removes the stack "Used" from the stack registry, and this client unblocks it once
// the stack "Made" is locked.
type overlapClient struct{ cloud *sandbox.Sandbox }

func (m overlapClient) Do(r *http.Request) (*http.Response, error) {
	answer, err := http.DefaultClient.Do(r)
	if r.Method == http.MethodPut && strings.HasSuffix(r.URL.Path, "/Made/us-east-1/lock.json") {
		m.cloud.Release("name")
	}
	return answer, err
}

// After deleting a stack's resources, a destroy still updates the stack registry and
// the export index. The next stack's destroy starts without waiting for those writes. Each stack
// finishes them under its own lock, and the stacks do so in order.
func TestDestroyStartsNextStackBeforePreviousStackFinishesStateCleanup(t *testing.T) {
	t.Parallel()
	cloud, err := enginetest.StartSandbox(t, sandbox.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer cloud.Close()
	cloud.S3.AddBucket(enginetest.Bucket, "us-east-1", "")
	config := enginetest.ConfigOn(t, cloud)
	config.AWS.HTTPClient = overlapClient{cloud}
	e := engine.New(config)
	dir := t.TempDir()
	enginetest.WriteApp(t, dir, map[string]string{
		"Made": `"T": {"Type": "AWS::SNS::Topic"}}, "Outputs": {"Name": {"Value": {"Ref": "T"}, "Export": {"Name": "made"}}`,
		"Used": `"P": {"Type": "AWS::SSM::Parameter", "Properties": {"Type": "String", "Value": {"Fn::ImportValue": "made"}}}`,
	})
	manifest := `{"version": "48.0.0", "artifacts": {
		"Made": {"type": "aws:cloudformation:stack", "environment": "aws://unknown-account/unknown-region", "properties": {"templateFile": "Made.json"}},
		"Used": {"type": "aws:cloudformation:stack", "environment": "aws://unknown-account/unknown-region", "properties": {"templateFile": "Used.json"}, "dependencies": ["Made"]}}}`
	if err := os.WriteFile(filepath.Join(dir, "manifest.json"), []byte(manifest), 0o600); err != nil {
		t.Fatal(err)
	}
	opt := enginetest.DeployAll(t, dir)
	if run, err := e.Deploy(t.Context(), opt); err != nil || run.Outcome != result.Success {
		t.Fatalf("got %v %+v; want success", err, run.Stacks)
	}
	cloud.ClearLog()
	cloud.AddFault(sandbox.Fault{ID: "name", Service: "s3", Action: "DeleteObject", Mentions: "_cdkd-registry/us-east-1/Used", Hold: true, Optional: true})
	run, err := e.Destroy(t.Context(), engine.DestroyOptions{Selection: opt.Selection, ResourceTimeout: time.Minute, StackConcurrency: 1})
	if err != nil || run.Outcome != result.Success {
		t.Fatalf("got %v %+v; want success", err, run.Stacks)
	}
	tr := enginetest.Trace{T: t, Requests: cloud.Log()}
	used, made := func(name string) string { return "/Used/us-east-1/" + name }, func(name string) string { return "/Made/us-east-1/" + name }
	tr.InOrder(tr.First("PutObject", used("retained.json")), tr.First("DeleteObject", used("state.json")), tr.First("DeleteObject", "_cdkd-registry/us-east-1/Used.json"),
		tr.First("DeleteObject", used("lock.json")), tr.First("DeleteObject", "_cdkd-registry/us-east-1/Made.json"), tr.First("DeleteObject", made("lock.json")))
	tr.InOrder(tr.First("DeleteObject", used("state.json")), tr.First("PutObject", made("lock.json")))
}
