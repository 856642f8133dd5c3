package unit

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/aws/smithy-go"
	"github.com/google/go-cmp/cmp"

	"github.com/org/cdkd-action/engine/internal/command/deploy"
	"github.com/org/cdkd-action/engine/internal/model/move"
	"github.com/org/cdkd-action/engine/internal/operation/step"
	"github.com/org/cdkd-action/engine/internal/planning/planner"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/provider"
)

func TestDeploymentHistoryStoresStableErrorNames(t *testing.T) {
	top, _ := newReporters()
	cause := errors.New("cause")
	for want, err := range map[string]error{
		"*engine.TimeoutError":          &run.TimeoutError{},
		"*engine.ResourcesError":        &run.ResourcesError{First: cause},
		"*engine.NestedError":           &run.NestedError{Err: run.ErrNoEcho},
		"*engine.DeletionError":         &planner.DeletionError{},
		"*engine.ProtectedError":        &deploy.ProtectedError{},
		"*engine.GoneError":             &step.GoneError{},
		"*engine.Error":                 &move.Error{},
		"*provider.SettleError":         &provider.SettleError{},
		"*engine.keptError":             &run.RemedyError{Err: cause},
		"*engine.skip":                  run.ErrNoEcho,
		"*errors.errorString":           run.ErrNotPlanned,
		"*fmt.wrapError":                fmt.Errorf("undo: %w", run.ErrNoEcho),
		"*state.HeldError":              &state.HeldError{},
		"context.deadlineExceededError": context.DeadlineExceeded,
		"AccessDenied":                  &run.NestedError{Err: &smithy.GenericAPIError{Code: "AccessDenied"}},
	} {
		if got := top.HistoryError(err).Name; got != want {
			t.Errorf("%T is stored as %s, want %s", err, got, want)
		}
	}
}

// newReporters returns a top-level stack's reporter, and a constructor for nested ones in the same run.
func newReporters() (top *run.Reporter, childOf func(parent *run.Reporter, logicalID string) *run.Reporter) {
	r := run.New(run.NewEnv(run.Config{}, run.Catalog{}), nil, "id", run.Options{})
	return run.NewReporter(r, run.StackName{Name: "App"}, nil), func(parent *run.Reporter, logicalID string) *run.Reporter {
		return run.NewReporter(r, run.StackName{Name: parent.ResultSoFar().Name + "~" + logicalID, LogicalID: logicalID}, parent)
	}
}

func countCreate(c *result.Counts) { c.Created++ }

func TestNestedStackResultIsMergedIntoParentOnce(t *testing.T) {
	top, childOf := newReporters()
	child := childOf(top, "Db")
	child.Done("Table", countCreate)
	child.Took(run.Event{LogicalID: "Table"}, time.Time{}, nil)
	child.Warn("before")
	top.Merge(child)
	top.Merge(child)
	child.Detach()
	child.Warn("after")

	want := result.Stack{
		Name: "App", Counts: result.Counts{Created: 1},
		Timeline: []result.Span{{LogicalID: "Db/Table"}}, Warnings: []string{"before", "after"},
		WarningOrigins: []result.WarningOrigin{{Stack: "App~Db", Text: "before"}, {Stack: "App~Db", Text: "after"}},
	}
	if diff := cmp.Diff(want, top.ResultSoFar()); diff != "" {
		t.Errorf("(-want +got)\n%s", diff)
	}
}

func TestRollingBackANestedStackKeepsChangeCountsOfItsSiblings(t *testing.T) {
	top, childOf := newReporters()
	child, sibling := childOf(top, "Db"), childOf(top, "Db2")
	top.Done("Db", countCreate)
	for _, r := range []*run.Reporter{child, childOf(child, "Inner"), sibling} {
		r.Done("Table", countCreate)
	}
	if got := top.Discount("Db", true); got != 3 || !sibling.Counted("Table") {
		t.Errorf("discounted %d, sibling still counted: %t; want 3, true", got, sibling.Counted("Table"))
	}
}

// A resource that both the rollback and the destroy skip is listed once. A resource that is skipped
// and later deleted is not listed.
func TestResultListsEachUndeletedResourceOnce(t *testing.T) {
	top, childOf := newReporters()
	rollback, destroy := childOf(top, "Db"), childOf(top, "Db")
	for _, id := range []string{"Deleted", "Repeated", "Remaining"} {
		rollback.Skipped(id, "", "id", "rollback", "")
	}
	top.Merge(rollback)
	destroy.DeletedByRollback("Deleted", "id")
	destroy.Skipped("Repeated", "", "id", "destroy", "")
	top.Retract(destroy, false)
	top.Merge(destroy)

	want := result.Stack{Name: "App", Counts: result.Counts{Skipped: 2}, Unaddressed: []result.Unaddressed{
		{Stack: "App~Db", LogicalID: "Remaining", PhysicalID: "id", Reason: "rollback"},
		{Stack: "App~Db", LogicalID: "Repeated", PhysicalID: "id", Reason: "destroy"},
	}}
	if diff := cmp.Diff(want, top.ResultSoFar()); diff != "" {
		t.Errorf("(-want +got)\n%s", diff)
	}
}

func TestSecretThatLooksLikeAdviceStaysMasked(t *testing.T) {
	for _, script := range []string{"aws ssm put-parameter --value hunter2", "cdkd-action deploy; hunter2"} {
		var texts []string
		env := run.NewEnv(run.Config{
			AppFlags: [][2]string{{"--profile", "dev"}},
			Observe:  func(ev run.Event) { texts = append(texts, ev.Text) },
		}, run.Catalog{})
		env.Config.Secrets.AddNoEcho(script)
		env.Observe(run.Event{Region: "eu-west-1", Text: "rejected: " + script})
		if len(texts) != 1 || texts[0] != "rejected: ***" {
			t.Errorf("got %q", texts)
		}
	}
}
