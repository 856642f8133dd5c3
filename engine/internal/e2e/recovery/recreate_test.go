package recovery_test

import (
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/sandbox"
	"github.com/org/cdkd-action/internal/sandbox/cloudcontrol"
	"github.com/org/cdkd-action/internal/testutil/tier"
)

func isCreateResource(r *http.Request) bool {
	return strings.HasSuffix(r.Header.Get("X-Amz-Target"), ".CreateResource")
}

// gateways returns the IP addresses of the existing gateways.
func gateways(s *enginetest.Stack) (all []string) {
	for _, r := range s.CloudControl.Resources() {
		all = append(all, r.Model["IpAddress"].(string))
	}
	slices.Sort(all)
	return all
}

// A replacement that deletes the old resource first must record its create before sending it, like
// any other create. After a kill, the next deploy then finds the new resource instead of creating
// another.
func TestKillDuringDeleteFirstReplacementLeadsToNoDuplicate(t *testing.T) {
	t.Parallel()
	s := enginetest.StartStack(t, "{"+`"Resources": {`+strings.ReplaceAll(enginetest.Gateway, "STACK", "Slow")+"}}")
	s.CloudControl.SetDelay(0)
	s.Want(s.Process().Deploy(), result.Success)
	s.Edit("192.0.2.1", "192.0.2.2")
	s.CloudControl.Fail(cloudcontrol.Failure{Operation: "CREATE", Code: "AlreadyExists"})
	revive := s.KillAt(2, true, isCreateResource)
	s.Process().DeployWith(engine.DeployOptions{Replacements: engine.Replacements{DeleteFirst: true}, NoRollback: true})
	if !revive() {
		t.Fatalf("the run was not killed, because it sent no second CreateResource request\n%s", s.Output.String())
	}
	s.Want(s.Process().DeployWith(engine.DeployOptions{Replacements: engine.Replacements{DeleteFirst: true}}), result.Success)
	if got := gateways(s); !slices.Equal(got, []string{"192.0.2.2"}) {
		t.Errorf("got %q; want only 192.0.2.2\n%s", got, s.Output.String())
	}
	s.WantSettled()
}

// A rollback that has to recreate deleted resources is killed at one request after another. Each
// time, a second rollback and a deploy of the old app must finish the work without creating
// duplicates.
func TestRollbackKilledWhileRecreatingResourcesLeadsToNoDuplicates(t *testing.T) {
	tier.Require(t, tier.Full)
	t.Parallel()
	first, step := enginetest.RequestsToKill()
	kills := 0
	for _, after := range []bool{false, true} {
		for n := first; ; n += step {
			s := enginetest.StartStack(t, `{"Resources": {`+strings.ReplaceAll(enginetest.Gateway, "STACK", "Slow")+`,
				"Table": {"Type": "AWS::DynamoDB::Table", "Properties": {"BillingMode": "PAY_PER_REQUEST",
					"AttributeDefinitions": [{"AttributeName": "id", "AttributeType": "S"}], "KeySchema": [{"AttributeName": "id", "KeyType": "HASH"}]}},
				"Never": {"Type": "AWS::SSM::Parameter", "DependsOn": ["X", "Table"], "Properties": {"Type": "String", "Value": "one"}}}}`)
			s.TableReady.Store(true)
			s.CloudControl.SetDelay(0)
			s.Want(s.Process().Deploy(), result.Success)
			s.Edit("192.0.2.1", "192.0.2.2")
			s.Edit(`"one"`, `"two"`)
			fault := s.AddFault(sandbox.Fault{Action: "PutParameter", Status: 400, Code: "ValidationException"})
			s.Want(s.Process().DeployWith(engine.DeployOptions{NoRollback: true, Replacements: engine.Replacements{Recreate: []string{"X", "Table"}, LoseData: []string{"true"}}}), result.Failed)
			s.RemoveFault(fault)
			revive := s.KillAt(n, after, enginetest.AnyRequest)
			s.Process().TryRollback()
			if !revive() {
				break
			}
			kills++
			s.Process().TryRollback()
			s.Edit("192.0.2.2", "192.0.2.1")
			s.Edit(`"two"`, `"one"`)
			if st := s.Process().Deploy(); st.Outcome != result.NoChange && st.Outcome != result.Success {
				t.Fatalf("killed at request %d (took effect: %t): %+v; want no change or success\n%s", n, after, st, s.Output.String())
			}
			tables, err := dynamodb.NewFromConfig(s.Config()).ListTables(t.Context(), &dynamodb.ListTablesInput{})
			if err != nil {
				t.Fatal(err)
			}
			if got := gateways(s); !slices.Equal(got, []string{"192.0.2.1"}) || len(tables.TableNames) != 1 {
				t.Errorf("killed at request %d (took effect: %t): AWS has %q and %q; want the original gateway and one table\n%s", n, after, got, tables.TableNames, s.Output.String())
			}
			s.WantSettled()
		}
	}
	t.Logf("killed %d times", kills)
}
