package report

import (
	"regexp"
	"strings"
	"testing"

	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/result"
)

func TestOnlyTheTotalsOfAPipedPlanHaveTheirForm(t *testing.T) {
	got := Text(diffRunOf(&plan.Change{LogicalID: "Q", Type: "AWS::SQS::Queue", Action: plan.Create}))
	if n := len(regexp.MustCompile(`\d+ to create`).FindAllString(got, -1)); n != 1 {
		t.Errorf("a script finds %d counts of creates, want 1:\n%s", n, got)
	}
}

func TestRollbackIsPlannedInItsOwnWords(t *testing.T) {
	run := accessRun(edited("Fn", "Lambda::Function", `{"Code": {"S3Key": "%s.zip"}}`, assetHash(2), assetHash(1)))
	run.Command, run.DryRun = "rollback", true
	for _, got := range []string{Text(run), terminal.Text(run), Markdown(run)} {
		wantParts(t, got, "A rollback would restore 1 resource in ", "previous code")
	}
	wantParts(t, TextOptions{Rollback: true}.PlanText(run.Stacks[0].Plan), "Code: previous code")
}

func TestCommentOfADestroyListsOnlyUnfinishedStacks(t *testing.T) {
	run := diffRunOf(&plan.Change{LogicalID: "Q", Type: "AWS::SQS::Queue", Action: plan.Delete})
	run.Command = "destroy"
	for outcome, want := range map[result.Outcome]bool{result.Success: false, result.Failed: true} {
		run.Outcome, run.Stacks[0].Outcome = outcome, outcome
		if got := NewSection(run).Body; strings.Contains(got, "| delete |") != want {
			t.Errorf("%s: want a table: %t, got:\n%s", outcome, want, got)
		}
		wantParts(t, StepSummary(run), "| delete |")
	}
}
