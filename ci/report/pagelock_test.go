package report

import (
	"strings"
	"testing"

	"github.com/org/cdkd-action/engine/result"
)

func TestLockKeepsAMessageThatSaysMore(t *testing.T) {
	run := lockedRun()
	run.Stacks[0].Lock.Owner = "runner1"
	run.Stacks[0].Message = "the lock is held by runner1; it has expired, but the bucket keeps no versions"
	got := Markdown(run)
	wantParts(t, got, "the bucket keeps no versions", "2026-11-29 12:00:00 UTC", "/actions/runs/123")
	if n := strings.Count(got, "runner1"); n != 1 {
		t.Errorf("the holder is named %d times:\n%s", n, got)
	}
}

func TestLockOfANestedStackIsNamed(t *testing.T) {
	run := lockedRun()
	run.ManualWorkflowURL = "https://github.com/acme/shop/actions/workflows/cdkd-manual.yml"
	run.Stacks[0].Lock.Stack, run.Stacks[0].Lock.CoversMessage = "Shop~Jobs", true
	wantParts(t, Markdown(run), "The lock of `Shop~Jobs` is held by", "stack `Shop~Jobs`")
}

// The workflow's form has no region, so it would remove both locks.
func TestManualWorkflowIsNotOfferedForAStackInSeveralRegions(t *testing.T) {
	run := lockedRun()
	run.ManualWorkflowURL = "https://github.com/acme/shop/actions/workflows/cdkd-manual.yml"
	run.Add(&result.Stack{Name: "Shop", Region: "us-east-1", Outcome: result.NoChange})
	if got := Markdown(run); strings.Contains(got, "manual workflow") {
		t.Errorf("got:\n%s", got)
	}
}

func TestOnlyTheCommandsOfALocksRemedyAreFolded(t *testing.T) {
	run := lockedRun()
	run.Stacks[0].Remedy = "if the run has stopped, unlock:\n  cdkd-action force-unlock Shop\nor\n  cdkd force-unlock Shop\nthen deploy again"
	wantParts(t, Markdown(run), "has stopped, unlock.\n\n<details>", "cdkd force-unlock Shop\n```\n\n</details>\n\nthen deploy again\n")
}
