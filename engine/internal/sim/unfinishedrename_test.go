package sim

import (
	"strings"
	"testing"
)

// playActions plays a history, which must keep the invariants, and returns its last deploy.
func playActions(t *testing.T, text string) (*world, *process) {
	t.Helper()
	h, err := parseHistory(text)
	if err != nil {
		t.Fatal(err)
	}
	w := simulate(t, t.TempDir(), h)
	if w.violation != nil {
		t.Fatal(w.report(h))
	}
	return w, w.processes[len(w.processes)-1]
}

func TestRenameAfterAKilledFirstDeployCreatesNothingTwice(t *testing.T) {
	const killed = "add Stream Data.Stream\ndeploy kill-after:CreateStream:0 post-step\nrename\n"
	_, refused := playActions(t, killed+"deploy")
	if f := refused.failure(); refused.changes > 0 || !strings.Contains(f.Remedy, "before the rename, including stack Data") {
		t.Errorf("sent %d changes, and advised %q", refused.changes, f.Remedy)
	}
	w, _ := playActions(t, killed+"deploy then=keep")
	if w.cloud.find(streamType, "Store-Stream") != nil || w.bucket.get(renamedStackName, stateFile).Resources["Stream"].PhysicalID != "Data-Stream" {
		t.Errorf("want only the stream of the killed deploy:\n%s", strings.Join(w.trace, "\n"))
	}
}

func TestRenameIsIgnoredIfTheOldStackLeftNothing(t *testing.T) {
	for name, before := range map[string]string{"never deployed": "", "rolled back": "deploy broken=Data", "destroyed": "deploy\ndestroy"} {
		_, p := playActions(t, "add Stream Data.Stream\n"+before+"\nrename\ndeploy")
		if p.result.Outcome.ExitCode() != 0 {
			t.Errorf("%s: %s", name, p.printed())
		}
	}
}

func TestRefusedMoveAdvisesARollbackOnlyWithAJournal(t *testing.T) {
	for unfinished, hasJournal := range map[string]bool{"only=Data kill-after:state.json:0 post-step": false, "broken=Data --no-rollback": true} {
		w, p := playActions(t, "add Stream Data.Stream\ndeploy "+unfinished+"\nmove Stream App.Events mapped\ndeploy")
		remedy := p.failure().Remedy
		if strings.Contains(remedy, "roll back stack Data") != hasJournal || !strings.Contains(remedy, "before the move, including stack Data") {
			t.Errorf("after deploy %s, the advice is %q", unfinished, remedy)
		}
		if stored := len(w.bucket.get(otherStackName, journalFile).Segments) > 0; stored != hasJournal {
			t.Errorf("deploy %s left a journal: %t", unfinished, stored)
		}
	}
}
