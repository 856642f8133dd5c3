package lifecycle_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/sandbox/cloudcontrol"
)

// A failed Cloud Control create can leave a resource behind. It is reported until a rollback,
// deploy or destroy manages to delete it.
func TestResourceLeftByFailedCreateIsTrackedUntilDeleted(t *testing.T) {
	t.Parallel()
	const name, nameless = `{"Resources": {"R": {"Type": "AWS::Athena::WorkGroup", "Properties": {"Name": "group", "Description": "one"}}}}`,
		`{"Resources": {"R": {"Type": "AWS::CodeArtifact::PackageGroup", "Properties": {"DomainName": "d", "Pattern": "/npm/*"}}}}`
	deploy := func(s *enginetest.Stack) *result.Stack { return s.Process().DeployWith(engine.DeployOptions{}) }
	destroy := func(s *enginetest.Stack) *result.Stack { return s.Process().Destroy() }
	for rule, tt := range map[string]struct {
		template   string
		refused    int // how many deletes fail
		noRollback bool
		then       func(*enginetest.Stack) *result.Stack
		left       int // the number of resources left at the end
	}{
		"the rollback deletes it":                    {name, 1, false, deploy, 1},
		"the next deploy deletes it before creating": {name, 2, false, deploy, 1},
		"the next deploy deletes one without a name": {nameless, 2, false, deploy, 1},
		"the rollback command retries":               {name, 2, false, (*enginetest.Stack).Rollback, 0},
		"the rollback command after no-rollback":     {name, 1, true, (*enginetest.Stack).Rollback, 0},
		"destroy deletes it":                         {name, 2, false, destroy, 0},
		"destroy after no-rollback":                  {name, 1, true, destroy, 0},
	} {
		t.Run(rule, func(t *testing.T) {
			s := enginetest.StartStack(t, tt.template)
			s.Finish()
			s.CloudControl.Fail(cloudcontrol.Failure{Operation: "CREATE", Code: "NotStabilized", Message: "no capacity", Remnant: true})
			s.CloudControl.Fail(cloudcontrol.Failure{Operation: "DELETE", Code: "AccessDenied", Times: tt.refused})
			st := s.Process().DeployWith(engine.DeployOptions{NoRollback: tt.noRollback})
			s.Want(st, result.Failed)
			left := tt.refused > 1 || tt.noRollback
			if n := s.CountRequests("CreateResource"); n != 1 || len(s.WorkGroups()) > 1 || (len(s.WorkGroups()) == 1) != left {
				t.Fatalf("%d creates, resources %v; want one create, and a leftover resource unless rolled back\n%s", n, s.WorkGroups(), s.Output.String())
			}
			f := st.Failures[0]
			if f.PhysicalID == "" || !strings.Contains(f.Message, "it left "+f.PhysicalID+" behind") {
				t.Errorf("got %+v; want a failure that names the leftover resource", f)
			}
			named := slices.ContainsFunc(st.Unaddressed, func(u result.Unaddressed) bool {
				return u.PhysicalID == f.PhysicalID && strings.Contains(u.Remedy, "rollback")
			})
			if want := left && !tt.noRollback; named != want || st.RollbackIncomplete != want || st.RolledBack != !left {
				t.Errorf("named: %t, incomplete: %t, rolled back: %t; want the leftover resource named exactly when the rollback is incomplete\n%+v", named, st.RollbackIncomplete, st.RolledBack, st.Unaddressed)
			}
			end := tt.then(s)
			if end.Outcome != result.Success || len(s.WorkGroups()) != tt.left {
				t.Errorf("next command: %s, resources %v; want success and no leftover resource\n%+v\n%s", end.Outcome, s.WorkGroups(), end, s.Output.String())
			}
			if tt.left == 1 {
				s.Want(deploy(s), result.NoChange)
			}
			if body := s.Object(enginetest.SlowKey + "rollback-journal.json"); body != "" {
				t.Errorf("the journal is left:\n%s", body)
			}
		})
	}
}

// A failed replacement leaves a partly created resource next to the old resource. Later commands
// have the outcome Partial until they manage to delete it.
func TestResourceLeftByFailedReplacementIsReportedUntilDeleted(t *testing.T) {
	t.Parallel()
	for rule, tt := range map[string]struct {
		then    func(*enginetest.Stack) *result.Stack
		refused int // how many deletes fail
		outcome result.Outcome
		want    []string
	}{
		"the command rollback deletes it": {(*enginetest.Stack).Rollback, 2, result.Success, []string{"group"}},
		"it cannot be deleted yet":        {(*enginetest.Stack).Rollback, 3, result.Partial, []string{"group", "other"}},
		"destroy deletes both":            {func(s *enginetest.Stack) *result.Stack { return s.Process().Destroy() }, 2, result.Success, nil},
		"destroy cannot delete it yet":    {func(s *enginetest.Stack) *result.Stack { return s.Process().Destroy() }, 3, result.Partial, []string{"other"}},
		"the next deploy deletes it":      {func(s *enginetest.Stack) *result.Stack { return s.Process().DeployWith(engine.DeployOptions{}) }, 2, result.Success, []string{"other"}},
	} {
		t.Run(rule, func(t *testing.T) {
			s := enginetest.StartStack(t, enginetest.Only("Group"))
			s.Finish()
			s.Want(s.Process().DeployWith(engine.DeployOptions{}), result.Success)
			s.Edit(`"group"`, `"other"`)
			s.CloudControl.Fail(cloudcontrol.Failure{Operation: "CREATE", Code: "NotStabilized", Remnant: true})
			s.CloudControl.Fail(cloudcontrol.Failure{Operation: "DELETE", Code: "AccessDenied", Times: tt.refused})
			st := s.Process().DeployWith(engine.DeployOptions{})
			if st.Outcome != result.Failed || !st.RollbackIncomplete {
				t.Fatalf("got %+v; want a failure with an incomplete rollback", st)
			}
			end := tt.then(s)
			got := s.WorkGroups()
			slices.Sort(got)
			if end.Outcome != tt.outcome || !slices.Equal(got, tt.want) {
				t.Errorf("next command: outcome %s, resources %v, want %s and %v\n%+v\n%s", end.Outcome, got, tt.outcome, tt.want, end, s.Output.String())
			}
		})
	}
}
