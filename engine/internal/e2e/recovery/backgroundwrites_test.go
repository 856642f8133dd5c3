package recovery_test

import (
	"context"
	"net/http"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/sandbox"
	"github.com/org/cdkd-action/signals"
)

// In a versioned bucket, a deploy deletes the versions of lock.json that earlier runs left, but not
// its own. If it lacks the permission, it does not warn, because the warning would appear on every
// deploy.
func TestDeployPurgesOldLockVersions(t *testing.T) {
	t.Parallel()
	e, cloud := enginetest.NewEngine(t)
	_, err := s3.NewFromConfig(cloud.Config(), func(o *s3.Options) { o.UsePathStyle = true }).PutBucketVersioning(t.Context(), &s3.PutBucketVersioningInput{
		Bucket: aws.String(enginetest.Bucket), VersioningConfiguration: &types.VersioningConfiguration{Status: types.BucketVersioningStatusEnabled},
	})
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	deploy := func(name string) []string {
		t.Helper()
		enginetest.WriteApp(t, dir, map[string]string{"Shop": strings.Replace(enginetest.Topic, "one", name, 1)})
		run, err := e.Deploy(t.Context(), enginetest.DeployAll(t, dir))
		if err != nil || run.Outcome == result.Failed {
			t.Fatalf("got %v %+v; want no failure", err, run.Stacks)
		}
		return run.Stacks[0].Warnings
	}
	deploy("one")
	deploy("one")
	deploy("two")
	if left := cloud.S3.Versions(enginetest.Bucket, enginetest.ShopKey+"lock.json"); len(left) != 2 { // this run's lock and its delete marker
		t.Errorf("%d lock versions remain, want 2", len(left))
	}
	if kept := cloud.S3.Versions(enginetest.Bucket, enginetest.ShopKey+"state.json"); len(kept) < 2 {
		t.Errorf("%d state versions remain, want all", len(kept))
	}
	cloud.AddFault(sandbox.Fault{Service: "s3", Action: "ListObjectVersions", Status: 403, Code: "AccessDenied"})
	if warnings := deploy("three"); warnings != nil {
		t.Errorf("warned of %q; want no warnings", warnings)
	}
}

// A writeOrderClient is an HTTP client that forces an order on two requests that the test has
// blocked. Once state has been saved, it unblocks the request that configures the new bucket. Once
// the create-token ledger is empty, it unblocks the final state save.
type writeOrderClient struct{ cloud *sandbox.Sandbox }

func (p writeOrderClient) Do(r *http.Request) (*http.Response, error) {
	answer, err := http.DefaultClient.Do(r)
	if err != nil || r.Method != http.MethodPut {
		return answer, err
	}
	if strings.HasSuffix(r.URL.Path, "/state.json") {
		p.cloud.Release("settings")
	}
	if o, _ := p.cloud.S3.Object(enginetest.Bucket, ledgerKey); strings.Contains(string(o.Body), `"sent": {}`) {
		p.cloud.Release("last save")
	}
	return answer, nil
}

func TestIdempotencyTokenCleanupOverlapsTheFinalStateSave(t *testing.T) {
	t.Parallel()
	cloud, err := enginetest.StartSandbox(t, sandbox.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer cloud.Close()
	cloud.S3.AddBucket(enginetest.Bucket, "us-east-1", "")
	cloud.AddFault(sandbox.Fault{ID: "settings", Service: "s3", Action: "PutBucketVersioning", Hold: true, Optional: true})
	cloud.AddFault(sandbox.Fault{ID: "last save", Service: "s3", Action: "PutObject", Mentions: "the last word", Hold: true, Optional: true})
	window := signals.Open(signals.Options{Signals: make(chan os.Signal)})
	defer window.Close()
	config := cloud.Config()
	config.HTTPClient = writeOrderClient{cloud}
	e := engine.New(engine.Config{AWS: config, Bucket: state.Wanted{Environment: enginetest.Bucket}, Prefix: state.DefaultPrefix, Owner: "me", Window: window})
	dir := t.TempDir()
	enginetest.WriteApp(t, dir, map[string]string{"Shop": `"Made": {"Type": "AWS::S3::Bucket", "Properties": {"VersioningConfiguration": {"Status": "Enabled"}}}}, "Outputs": {"Last": {"Value": "the last word"}`})
	run, err := e.Deploy(t.Context(), enginetest.DeployAll(t, dir))
	if err != nil || run.Outcome != result.Success || run.Stacks[0].Warnings != nil {
		t.Fatalf("got %v %+v; want success without warnings", err, run.Stacks[0])
	}
	writes := 0
	for _, r := range cloud.Log() {
		if r.Action == "PutObject" && strings.HasSuffix(r.Resource, ledgerKey) {
			writes++
		}
	}
	// The create-token ledger is written before the create, again once the state file exists, and
	// finally to remove the create's entry.
	if writes > 3 {
		t.Errorf("the ledger was written %d times; want at most 3", writes)
	}
}

func TestSavingExportsDoesNotWaitForIdempotencyTokenCleanup(t *testing.T) {
	t.Parallel()
	_, cloud := enginetest.NewEngine(t)
	opt := enginetest.DeployAll(t, t.TempDir())
	enginetest.WriteApp(t, opt.Assembly, map[string]string{"Shop": `"T": {"Type": "AWS::SNS::Topic"}}, "Outputs": {"O": {"Value": "1", "Export": {"Name": "o"}}`})
	held := cloud.AddFault(sandbox.Fault{Action: "PutObject", Mentions: `"sent": {}`, Hold: true})
	done := make(chan *result.Stack, 1)
	go func() {
		done <- enginetest.DeployOne(t, engine.New(enginetest.ConfigOn(t, cloud)), opt.Assembly, "Shop")
	}()
	// Stop waiting before the blocked write of the create-token ledger can time out.
	ctx, cancel := context.WithTimeout(t.Context(), 8*time.Second)
	defer cancel()
	if _, err := cloud.Await(ctx, 2, func(r sandbox.Request) bool {
		return r.Fault == held || r.Action == "PutObject" && strings.HasSuffix(r.Resource, "/exports.json")
	}); err != nil {
		t.Error(err)
	}
	cloud.RemoveFault(held)
	if st := <-done; st.Outcome != result.Success {
		t.Errorf("got %+v; want success", st)
	}
}
