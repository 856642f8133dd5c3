package lifecycle_test

import (
	"strings"
	"testing"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/sandbox"
)

// previewRollback returns the logical IDs that a dry run deletes in any stack, and its warnings.
func (s servingStack) previewRollback() (deleted, warnings string) {
	s.T.Helper()
	st := enginetest.Must(s.Process().Engine.Rollback(s.T.Context(), engine.RollbackOptions{Stack: "Slow", DryRun: true})).Stacks[0]
	if st.Outcome.ExitCode() != 0 {
		s.T.Fatalf("the dry run ended with %s\n%s", st.Outcome, &s.Output)
	}
	for _, p := range append([]*plan.Plan{st.Plan}, st.Plan.Children...) {
		for _, c := range p.Changes {
			if c.Action == plan.Delete {
				deleted += c.LogicalID + " "
			}
		}
	}
	return deleted, strings.Join(st.Warnings, "\n")
}

// wantTablePreviewed checks a dry run's verdict on the table Orders against the rollback that follows.
func (s servingStack) wantTablePreviewed(deletes bool, warning string) {
	s.T.Helper()
	deleted, warnings := s.previewRollback()
	if strings.Contains(deleted, "Orders") != deletes || (!deletes && strings.Contains(deleted, "Child")) {
		s.T.Errorf("the dry run deletes %q", deleted)
	}
	if !strings.Contains(warnings, warning) || strings.Count(warnings, "Orders (") != 1 {
		s.T.Errorf("got the warnings %q, want %q", warnings, warning)
	}
	s.Want(s.Rollback(), result.Success)
	if sent := s.CountRequests("DeleteTable") > 0; sent != deletes {
		s.T.Errorf("the rollback deleted the table: %t", sent)
	}
}

func (s servingStack) leaveRelease(resources ...string) {
	s.declareFailing(resources...)
	s.Want(s.Process().Deploy(), result.Failed)
}

func TestDryRunKeepsTheStoresThatTheRollbackKeeps(t *testing.T) {
	const keeps, ifEmpty, deletes = "keeps these data stores", "only if they are empty", "deletes these data stores and their data"
	tests := map[string]func(*testing.T){}
	for name, app := range placements {
		tests[name+", marked"] = func(t *testing.T) {
			s := leaveTable(t, app)
			s.failRelease(s.placeOrder, app(s, true, true)...)
			s.wantTablePreviewed(false, keeps)
		}
		tests[name+", served by the same run"] = func(t *testing.T) {
			s := startServing(t)
			s.deploy(result.Success, append(app(s, false, false), `"Other": {"Type": "AWS::SNS::Topic"}`)...)
			s.leaveRelease(app(s, true, true)...)
			s.placeOrder()
			s.wantTablePreviewed(false, keeps)
		}
	}
	app := placements["one stack"]
	tests["served by a later run"] = func(t *testing.T) {
		s := leaveTable(t, app)
		s.leaveRelease(app(s, true, true)...)
		s.placeOrder()
		s.wantTablePreviewed(false, keeps)
	}
	tests["served, but empty"] = func(t *testing.T) {
		s := startServing(t)
		s.leaveRelease(app(s, true, true)...)
		s.wantTablePreviewed(true, ifEmpty)
	}
	tests["served, and only the dry run cannot count"] = func(t *testing.T) {
		s := startServing(t)
		s.leaveRelease(app(s, true, true)...)
		s.AddFault(sandbox.Fault{Action: "Scan", Count: 1, Status: 400, Code: "AccessDeniedException"})
		s.wantTablePreviewed(true, ifEmpty)
	}
	tests["seeded, but not served"] = func(t *testing.T) {
		s := leaveTable(t, app)
		s.placeOrder()
		s.wantTablePreviewed(true, deletes)
	}
	tests["with a dependency"] = func(t *testing.T) {
		s := startServing(t)
		table := strings.Replace(ordersTable, `"Type"`, `"DependsOn": "Needed", "Type"`, 1)
		s.leaveRelease(table, pointedAt("Orders"), `"Needed": {"Type": "AWS::SNS::Topic"}`, `"Spare": {"Type": "AWS::SNS::Topic"}`)
		s.placeOrder()
		if deleted, _ := s.previewRollback(); deleted != "Spare " {
			t.Errorf("the dry run deletes %q, want only Spare", deleted)
		}
		s.wantTablePreviewed(false, keeps)
		s.WantOnce("DeleteTopic")
	}
	runInParallel(t, tests)
}
