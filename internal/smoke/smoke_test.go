package main

import (
	"os"
	"strings"
	"testing"

	"github.com/org/cdkd-action/internal/sandbox"
	"github.com/org/cdkd-action/internal/tier"
	"github.com/org/cdkd-action/internal/timescale"
)

const account = "123456789012"

func TestMain(m *testing.M) {
	if os.Getenv(childVariable) != "" {
		main()
	}
	os.Exit(m.Run())
}

func start(t *testing.T, upstream sandbox.Upstream) (smokeTest, *sandbox.Sandbox) {
	t.Parallel()
	cloud, err := sandbox.Start(t.Context(), sandbox.Options{Region: "eu-west-1", Upstream: upstream, Strict: true})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { cloud.Close() })
	return smokeTest{aws: cloud.Config(), env: append(cloud.Env(), "HOME="+t.TempDir()), out: t.Output(), name: "smokeabcd2345"}, cloud
}

func TestSmokeTestCreatesNothingIfCredentialsAreForAnotherAccount(t *testing.T) {
	s, cloud := start(t, sandbox.None)
	if err := s.run(t.Context(), "111111111111"); err == nil || !strings.Contains(err.Error(), "are for account "+account) {
		t.Errorf("got %v, want an account mismatch", err)
	}
	if log := cloud.Log(); len(log) != 1 || log[0].Action != "GetCallerIdentity" {
		t.Errorf("got requests %+v, want only GetCallerIdentity", log)
	}
}

func TestSuccessfulSmokeTestLeavesNoResourcesBehind(t *testing.T) {
	tier.Require(t, tier.Full)
	s, cloud := start(t, sandbox.Moto)
	if err := s.run(timescale.Faster(t.Context(), 1000), account); err != nil {
		t.Fatal(err)
	}
	if buckets := cloud.S3.Buckets(); len(buckets) > 0 {
		t.Errorf("buckets remain: %v", buckets)
	}
}

func TestSmokeTestListsRemainingResourcesIfItsDestroyFails(t *testing.T) {
	tier.Require(t, tier.Full)
	s, cloud := start(t, sandbox.Moto)
	// Make destroy fail by denying the write of its lock file.
	cloud.AddFault(sandbox.Fault{Action: "PutObject", Mentions: `"destroy"`, Status: 403, Code: "AccessDenied"})
	err := s.run(timescale.Faster(t.Context(), 1000), account)
	if err == nil {
		t.Fatal("the smoke test passed although its destroy was denied")
	}
	// Expect 28 leftovers: the example app's 23 resources minus 4 policies that listResources does
	// not list, plus 3 in the migration stack and 6 in the questions stack.
	_, listed, _ := strings.Cut(err.Error(), "left over:\n")
	listed, advice, _ := strings.Cut(listed, "Bucket "+s.bucket()+" was kept")
	if strings.Count(listed, "\n") != 28 || !strings.Contains(advice, s.cleanupCommand()) {
		t.Errorf("want 28 resources and the cleanup command, got: %v", err)
	}
}
