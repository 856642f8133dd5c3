package appdiff

import (
	"cmp"
	"os"
	"path/filepath"
	"strings"

	"github.com/org/cdkd-action/engine/result"
)

// GitHub synthesizes the base branch with the pull request's workflow. If the pull request edits a setting
// there, both assemblies have the result, and it looks as if it were merged.

// workflowFile is where the synth action puts a hash of its workflow, as the synthesized commit has it.
const workflowFile = "cdkd-action-workflow.txt"

const (
	editsWorkflow     = "this pull request changes the workflow that synthesizes both branches"
	workflowRelocates = "the edited workflow may have changed that stack's name, account or region"
)

// A workflowChange says what a pull request does to the workflow that synthesizes the app.
type workflowChange int

const (
	sameWorkflow  workflowChange = iota
	addedWorkflow                // or renamed
	editedWorkflow
)

func workflowHash(dir string) string {
	text, _ := os.ReadFile(filepath.Join(dir, workflowFile)) // other assemblies lack the file
	return strings.TrimSpace(string(text))
}

func compareWorkflows(headDir, baseDir string) workflowChange {
	switch head, base := workflowHash(headDir), workflowHash(baseDir); {
	case head == base:
		return sameWorkflow
	case head == "", base == "":
		return addedWorkflow
	}
	return editedWorkflow
}

// noteUnknownOrigin makes a run inconclusive if a stack that both assemblies have starts with empty data
// stores. doubt says why it may be deployed elsewhere.
func noteUnknownOrigin(res *result.Run, s *result.Stack, doubt string) {
	if s.Plan != nil && len(s.Plan.EmptyStores) > 0 {
		res.Inconclusive = cmp.Or(res.Inconclusive, "the data stores of "+s.DisplayName+" start empty, and "+doubt)
	}
}
