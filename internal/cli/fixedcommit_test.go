package cli

import (
	"regexp"
	"testing"
)

func TestTheAdviceForAnUndoThatDeletesATableWorks(t *testing.T) {
	inBothKindsOfApp(t, "", func(w *behindWorld) {
		undo := "deploy --commit " + w.head
		for _, command := range []string{"deploy", "state orphan"} {
			w.mergeResources(salesTable("id", ""))
			w.wantPassed(w.send("prod", "deploy --yes"))
			w.declareResources("") // as the workflow synthesizes the earlier commit
			log := w.failedLog(w.send("prod", undo))
			for _, report := range []string{log, w.summary()} {
				w.wantIn(report, "merge a revert", "!mapping file", "!cdkd-moves.json", "!restore it")
			}
			request := w.advised("prod", regexp.MustCompile(`gh workflow run [^']*'`+command+` [^']*'`).FindString(w.summary()))
			if command == "deploy" {
				w.wantIn(request, "--force-stateful-recreation ", "Api:Sales", "--commit")
				w.wantIn(w.approve("prod", request), "1 deleted")
				continue
			}
			w.wantPassed(w.send("prod", request))
			w.wantPassed(w.send("prod", undo))
		}
	})
}

func TestCheckNamesAWorkflowThatAnUpdateLeftBesideAnEditedOne(t *testing.T) {
	inBothKindsOfApp(t, "", func(w *behindWorld) {
		w.declareResources(topics(1))
		w.want(true, "!does not run")
		w.write(".github/workflows/cdkd-deploy.yml.new", "")
		w.want(true, "GitHub does not run .*cdkd-deploy.yml.new")
	})
}
