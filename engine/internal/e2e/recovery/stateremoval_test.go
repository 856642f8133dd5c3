package recovery_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/sandbox"
)

func TestRerunDeletesStateFilesThatDestroyOrRollbackFailedToDelete(t *testing.T) {
	t.Parallel()
	const (
		template = `"Q": {"Type": "AWS::SQS::Queue", "Properties": {"QueueName": "q"}}, "Fails": {"Type": "AWS::SSM::Parameter", "DependsOn": "Q", "Properties": {"Type": "String", "Name": "/fails", "Value": "x"}}`
		pending  = `{"pendingVersion": 1, "stackName": "Shop", "region": "us-east-1", "runId": "r", "owner": "o", "writtenAt": 1, "ledgerNonce": "gone", "recordLastModified": 5, "leftovers": [],
			"operations": [{"logicalId": "C", "resourceType": "Custom::C", "changeType": "DELETE", "provisionedBy": "sdk", "stage": "sent", "startedAt": 1, "physicalId": "c"}]}`
		ledger = `{"ledgerVersion": 1, "nonce": "n", "sent": {}}`
	)
	for command, commands := range map[string]func(*engine.Engine, string) (*result.Run, error){
		"rollback": func(e *engine.Engine, _ string) (*result.Run, error) {
			return e.Rollback(t.Context(), engine.RollbackOptions{Stack: "Shop", ResourceTimeout: time.Minute})
		},
		"destroy": func(e *engine.Engine, dir string) (*result.Run, error) {
			return e.Destroy(t.Context(), engine.DestroyOptions{Selection: engine.Selection{Assembly: dir, Selection: enginetest.DeployAll(t, dir).Selection.Selection}, ResourceTimeout: time.Minute})
		},
		"state destroy": func(e *engine.Engine, _ string) (*result.Run, error) {
			return e.StateDestroy(t.Context(), engine.RecordSelection{Stacks: []string{"Shop"}}, engine.DestroyOptions{ResourceTimeout: time.Minute})
		},
	} {
		for _, kept := range []string{"create-tokens.json", "state.json", "rollback-journal.json"} {
			t.Run(command+" that could not remove "+kept, func(t *testing.T) {
				e, cloud := enginetest.NewEngine(t)
				dir := t.TempDir()
				enginetest.WriteApp(t, dir, map[string]string{"Shop": template})
				cloud.AddFault(sandbox.Fault{Service: "ssm", Action: "PutParameter", Status: 400, Code: "ValidationException"})
				opt := enginetest.DeployAll(t, dir)
				opt.NoRollback = true
				if run, err := e.Deploy(t.Context(), opt); err != nil || run.Outcome != result.Failed {
					t.Fatalf("got %v %+v; want a failure", err, run)
				}
				cloud.AddFault(sandbox.Fault{ID: "no", Service: "s3", Action: "DeleteObject", Mentions: kept, Status: 403, Code: "AccessDenied"})
				commands(e, dir)
				if !slices.ContainsFunc(enginetest.RemainingObjects(cloud), func(key string) bool { return strings.HasSuffix(key, kept) }) {
					t.Fatalf("%s was removed despite the fault", kept)
				}
				cloud.RemoveFault("no")
				if run, err := commands(e, dir); err != nil || run.Outcome.ExitCode() != 0 {
					t.Errorf("run again: %v %+v; want exit code 0", err, run)
				}
				if diff := cmp.Diff([]string(nil), enginetest.RemainingObjects(cloud)); diff != "" {
					t.Errorf("(-want +left):\n%s", diff)
				}
			})
		}
		if command == "rollback" {
			// Skip the next case, because its stack has no rollback journal and so cannot be rolled
			// back.
			continue
		}
		t.Run(command+" of a stack that has other objects but no state file", func(t *testing.T) {
			e, cloud := enginetest.NewEngine(t)
			dir := t.TempDir()
			enginetest.WriteApp(t, dir, map[string]string{"Shop": template})
			cloud.S3.PutObject(enginetest.Bucket, enginetest.ShopKey+"pending.json", []byte(pending))
			cloud.S3.PutObject(enginetest.Bucket, enginetest.ShopKey+"create-tokens.json", []byte(ledger))
			if run, err := commands(e, dir); err != nil || run.Outcome != result.Success {
				t.Errorf("got %v %+v; want success", err, run)
			}
			if diff := cmp.Diff([]string(nil), enginetest.RemainingObjects(cloud)); diff != "" {
				t.Errorf("(-want +left):\n%s", diff)
			}
		})
	}
}

// Empty state is removed if it comes from a failed first deploy, and kept if a deploy succeeded.
func TestRollbackRemovesEmptyStateOfFirstDeploy(t *testing.T) {
	t.Parallel()
	for name, first := range map[string]bool{"a first deploy failed": true, "one without resources succeeded": false} {
		t.Run(name, func(t *testing.T) {
			e, cloud := enginetest.NewEngine(t)
			dir := t.TempDir()
			cloud.S3.PutObject(enginetest.Bucket, enginetest.ShopKey+"state.json", enginetest.ShopRecord())
			cloud.S3.PutObject(enginetest.Bucket, "_cdkd-registry/us-east-1/Shop.json", []byte(`{"prefix": "cdkd"}`))
			if first {
				cloud.S3.PutObject(enginetest.Bucket, journalKey, []byte(`{"journalVersion": 1, "stackName": "Shop", "region": "us-east-1", "segments": [
					{"runId": "20260101T000000000Z-00000000", "timestamp": 1, "reason": "auto-rollback-clean", "initialDeploy": true, "operations": [],
					"failedOperations": [{"logicalId": "Fails", "resourceType": "AWS::SSM::Parameter", "changeType": "CREATE"}]}]}`))
			}
			enginetest.WriteApp(t, dir, map[string]string{"Shop": enginetest.Topic + "," + enginetest.LaterQueue + "," + enginetest.FailingParameter})
			cloud.AddFault(sandbox.Fault{Service: "ssm", Action: "PutParameter", Status: 400, Code: "ValidationException"})
			if run, err := e.Deploy(t.Context(), enginetest.DeployAll(t, dir)); err != nil || run.Outcome != result.Failed || !run.Stacks[0].RolledBack {
				t.Fatalf("got %v %+v; want a failure that is rolled back", err, run)
			}
			if keys := enginetest.RemainingObjects(cloud); (len(keys) == 0) != first {
				t.Errorf("left: %q; want objects only if a deploy had succeeded", keys)
			}
		})
	}
}
