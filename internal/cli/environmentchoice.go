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
	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/assembly"
	"github.com/org/cdkd-action/internal/environments"
	"github.com/org/cdkd-action/internal/selection"
	"github.com/org/cdkd-action/internal/userfile"
)

// This file reads the environments of an app, among which package selection chooses.

// chooseEnvironments completes s.stacks, before the app runs and before any request.
func (s *step) chooseEnvironments() (err error) {
	project := selection.Project{HasAssembly: s.givenAssembly() != "", RegionIsCopy: copiesRegion(s.surface.Getenv, s.in.StackRegion), Getenv: s.surface.Getenv}
	if s.stacks.UsesEnvironments() {
		project.Declared, project.Invalid = s.declaredEnvironments()
	}
	s.stacks, err = selection.Choose(s.in, project)
	if s.stacks.DefaultRegion != "" {
		s.project.Region = ""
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

// declaredEnvironments returns the environments of the app, which an existing assembly overrides.
func (s *step) declaredEnvironments() ([]environments.Environment, error) {
	dir, file := s.givenAssembly(), s.path(environments.File)
	if dir == "" || s.runs(ci.StateList) {
		return readEnvironments(file)
	}
	if assembly.IsPreview(dir) {
		return nil, nil
	}
	inFile, err := readEnvironments(file)
	if err != nil {
		return nil, err
	}
	switch synthesized, unreadable := assembly.EnvironmentsIn(dir); {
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
	_, missing := os.Stat(filepath.Join(parent, environments.File))
	around, _ := assembly.EnvironmentsIn(parent) // an ordinary directory has no manifest
	isFolder := slices.ContainsFunc(around, func(e assembly.Environment) bool { return sameFile(e.Dir, dir) })
	next := "leave out app, so that the command runs the app for its environment; or use the assembly of the synth action, or of this program's synth command"
	switch {
	case isFolder:
		next = "set app to " + parent + ", and select stacks with their environment's prefix"
	case hasFile:
	case missing == nil:
		next = "set working-directory to " + parent + ", and " + next
	default:
		return nil
	}
	return selection.Errorf(next, "%s does not say which environment in %s it was synthesized for", dir, environments.File)
}
