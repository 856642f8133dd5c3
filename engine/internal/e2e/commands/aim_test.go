package commands_test

import (
	"strings"
	"testing"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/state"
)

func TestAimCompletesCommandsInSentences(t *testing.T) {
	t.Parallel()
	e := engine.New(engine.Config{Prefix: state.DefaultPrefix, Bucket: state.Wanted{Input: "b"}, AppFlags: [][2]string{{"--profile", "p"}}})
	// A + stands for the flags of a cdkd-action command, and a ^ for those of the AWS CLI.
	for _, text := range []string{
		"to undo it, run cdkd-action rollback Shop+; then wait",
		"see the events (cdkd-action events 'Prod/My shop'+).",
		"first cdkd-action state orphan Shop --resource B+, then cdkd-action deploy Shop+.",
		"cdkd-action rollback Shop+, then deploy",
		"run `cd app && cdkd-action deploy Shop+`",
		"run `cdkd-action rollback Shop+` or cdkd force-unlock Shop+",
		"run:\n  cdkd-action rollback Shop+ && cdkd-action events Shop+",
		"cdkd-action import Shop --resource A=a,b+",
		"restore it: aws kms cancel-key-deletion --key-id k^; then deploy",
		"cdkd-action cannot do that",
	} {
		want := strings.NewReplacer("+", " --profile p --state-bucket b", "^", " --profile p").Replace(text)
		got := e.Aim(strings.NewReplacer("+", "", "^", "").Replace(text))
		if got != want || e.Aim(got) != want {
			t.Errorf("got  %s\nwant %s", got, want)
		}
	}
}
