package report

import (
	"strings"
	"testing"

	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/advice"
)

func TestResultCommentHasTheEntryThatItsRemedyRefersTo(t *testing.T) {
	run := &result.Run{Command: "deploy"}
	run.Add(&result.Stack{
		Name: "Store", Region: "us-east-1", Outcome: result.Failed, Message: "refused", Remedy: "start empty" + advice.OrMapResources,
		PossibleRename: result.PossibleRename{From: "Api", Guess: true},
	})
	before, _, refers := strings.Cut(NewResultSection(run, "").Body, "as shown above")
	if !refers || !strings.Contains(before, `{"stacks": {"Api": "Store"}}`) {
		t.Errorf("the comment lacks the entry, or the remedy:\n%s", before)
	}
}
