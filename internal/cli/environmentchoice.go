package cli

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"github.com/org/cdkd-action/ci"
	"github.com/org/cdkd-action/ci/github"
	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/assembly"
	"github.com/org/cdkd-action/internal/environments"
	"github.com/org/cdkd-action/internal/selection"
	"github.com/org/cdkd-action/internal/userfile"
)

// This file reads the environments of an app, among which package selection chooses.

// chooseEnvironments completes s.stacks, before the app runs and before any request.
func (s *step) chooseEnvironments() (err error) {
	getenv := s.surface.Getenv
	project := selection.Project{
		HasAssembly: s.givenAssembly() != "", RegionIsCopy: copiesRegion(getenv, s.in.StackRegion), Getenv: getenv,
		InWorkflow: s.surface.InStep(), Dispatched: getenv("GITHUB_EVENT_NAME") == "workflow_dispatch",
	}
	isPreview := project.HasAssembly && assembly.IsPreview(s.givenAssembly()) && !s.runs(ci.StateList)
	if s.in.Targets != nil || (s.stacks.UsesEnvironments() && !isPreview) {
		project.File, project.Invalid = readEnvironments(s.path(environments.File))
	}
	if s.stacks.UsesEnvironments() && !isPreview && project.Invalid == nil {
		project.Declared, project.Invalid = s.declaredEnvironments(withOwnSyntheses(project.File))
	}
	if s.in.Targets != nil && s.in.OnlyNewChanges {
		project.DefaultBranch = github.NewHistory(getenv, github.Options{}).DefaultBranch()
	}
	s.stacks, err = selection.Choose(s.in, project)
	if s.stacks.DefaultRegion != "" {
		s.project.Region = ""
	}
	if s.in.Targets != nil && project.Invalid == nil { // a job with a target has the run's own file
		return err
	}
	return selection.AtEarlierCommit(s.in, err)
}

// copiesRegion reports whether a run of the generated manual workflow passes its STACK_REGION, because the form
// has no region. That value is from the day of init, and the file may have another since.
func copiesRegion(getenv func(string) string, region string) bool {
	isManual := getenv("GITHUB_EVENT_NAME") == "workflow_dispatch" && strings.HasPrefix(getenv("GITHUB_WORKFLOW"), "CDK manual")
	if !isManual || region == "" || region != getenv("STACK_REGION") {
		return false
	}
	var event struct{ Inputs struct{ Region string } }
	body, err := os.ReadFile(getenv("GITHUB_EVENT_PATH"))
	return err == nil && json.Unmarshal(body, &event) == nil && event.Inputs.Region == ""
}

// readEnvironments returns the environments in a file, or nil if there is no file.
func readEnvironments(file string) ([]environments.Environment, error) {
	body, err := os.ReadFile(file)
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR) {
		return nil, nil
	}
	var all []environments.Environment
	if err == nil {
		all, err = environments.Parse(body)
	}
	if err != nil {
		return nil, &engine.InputError{What: fmt.Sprintf("read %s: %v", file, err), Next: userfile.Remedy(err, "correct the file")}
	}
	return all, nil
}

// withOwnSyntheses returns the entries of a file, unless they only name parts of one synthesis.
func withOwnSyntheses(file []environments.Environment) []environments.Environment {
	if environments.AreParts(file) {
		return nil
	}
	return file
}

// declaredEnvironments returns the environments of the app, which an existing assembly overrides.
func (s *step) declaredEnvironments(inFile []environments.Environment) ([]environments.Environment, error) {
	dir := s.givenAssembly()
	if dir == "" || s.runs(ci.StateList) {
		return inFile, nil
	}
	switch synthesized, unreadable := assembly.EnvironmentsIn(dir); {
	case synthesized != nil && s.stacks.Source == ci.FromApp && s.in.EarlierCommit != "":
		return selection.Synthesized(synthesized, inFile), s.stacks.CheckSynthesized(synthesized)
	case synthesized != nil:
		return selection.Synthesized(synthesized, inFile), nil
	case s.stacks.Source == ci.FromState && !s.stacks.HasPaths():
		return inFile, nil
	case unreadable != nil, s.stacks.Describes: // the command reports the former
		return nil, nil
	}
	return nil, checkOrdinaryAssembly(dir, inFile != nil)
}

// checkOrdinaryAssembly rejects one synthesis of an app that declares environments. It does not record
// which environment it is for, and its stacks would go to the account and region of the shell.
func checkOrdinaryAssembly(dir string, hasFile bool) error {
	parent := filepath.Join(dir, "..")
	beside, invalid := readEnvironments(filepath.Join(parent, environments.File))
	around, _ := assembly.EnvironmentsIn(parent) // an ordinary directory has no manifest
	isFolder := slices.ContainsFunc(around, func(e assembly.Environment) bool { return sameFile(e.Dir, dir) })
	next := "leave out app, so that the command runs the app for its environment; or use the assembly of the synth action, or of this program's synth command"
	switch {
	case isFolder:
		next = "set app to " + parent + ", and select stacks with their environment's prefix"
	case hasFile:
	case invalid != nil || withOwnSyntheses(beside) != nil:
		next = "set working-directory to " + parent + ", and " + next
	default:
		return nil
	}
	return selection.Errorf(next, "%s does not say which environment in %s it was synthesized for", dir, environments.File)
}
