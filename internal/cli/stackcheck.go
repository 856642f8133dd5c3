package cli

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/org/cdkd-action/ci"
	"github.com/org/cdkd-action/ci/report"
	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/advice"
	"github.com/org/cdkd-action/internal/guide"
)

// caller describes the command and who ran it, for the history that the events command shows.
func (s *step) caller() engine.Caller {
	env, command := s.surface.Getenv, string(s.in.Command)
	switch {
	case s.in.Accept:
		command += " --accept"
	case s.in.Revert:
		command += " --revert"
	case s.in.Pending != nil:
		command += " --pending"
	case s.in.DropFailed != nil:
		command += " --drop-failed"
	}
	return engine.Caller{
		Command: command, Actor: cmp.Or(env("GITHUB_TRIGGERING_ACTOR"), env("GITHUB_ACTOR")),
		Origin: state.Origin{Repository: env("GITHUB_REPOSITORY"), RepositoryID: env("GITHUB_REPOSITORY_ID"), RunURL: s.runURL()},
	}
}

func (s *step) runs(commands ...ci.Name) bool { return slices.Contains(commands, s.in.Command) }

// checkStack decides whether the run may use a stack, for every command. It checks allowed-stacks,
// then the stack's record of past deploys: for example, whether another repository deployed the
// stack, or its state file has gone missing.
func (s *step) checkStack(status engine.StackStatus) (warnings []error, refusal error) {
	s.surface.ShowStackNames(status.Stack) // before the log or a prompt names the stack
	checkAllowed := s.checkAllowed
	if status.Successor.Name != "" {
		checkAllowed = s.checkRenamed
	}
	if err := checkAllowed(status); err != nil {
		return nil, err
	}
	for _, check := range []func(engine.StackStatus) (refuse bool, problem error){s.checkOwner, s.checkMissing} {
		if refuse, problem := check(status); refuse {
			return warnings, problem
		} else if problem != nil {
			warnings = append(warnings, problem)
		}
	}
	return warnings, s.checkEarlierCommit(status)
}

// foreign reports whether the stack was deployed from another repository, and the take-over-from
// input does not name that repository.
func (s *step) foreign(status engine.StackStatus) bool {
	return status.Owner.OtherRepository(s.caller().Origin) && !strings.EqualFold(s.in.TakeOverFrom, status.Owner.Repository)
}

// certainlyForeign is like foreign, but requires both repository IDs, because different names alone
// could be due to a rename.
func (s *step) certainlyForeign(status engine.StackStatus) bool {
	return s.foreign(status) && status.Owner.RepositoryID != "" && s.caller().Origin.RepositoryID != ""
}

// checkOwner returns an error if the stack was deployed from another repository. The run is refused
// only if the repository IDs prove this. The gc command and drift detection only warn.
func (s *step) checkOwner(status engine.StackStatus) (refuse bool, _ error) {
	// Warn that the stack's owner is unknown because its record of past deploys is unreadable. The
	// deploy command is excluded because it reports that error itself.
	if status.Unread != nil && s.hasCommit() && !s.runs(ci.Deploy) {
		return false, &engine.InputError{What: fmt.Sprintf("the owner of stack %s was not checked: %v", status.Stack, status.Unread), Next: engine.Remedy(status.Unread)}
	}
	if !s.foreign(status) {
		return false, nil
	}
	owner := report.Line(status.Owner.Repository)
	err := &engine.InputError{
		What: fmt.Sprintf("stack %s in %s belongs to repository %s", status.Stack, status.Region, owner), Page: guide.OtherRepository,
		Next: "give your stack another name; only if the app has moved to this repository, deploy with take-over-from: " + owner + advice.RenameStackEffect,
	}
	switch {
	case !s.certainlyForeign(status):
		err.Next = "unless that is an earlier name of this repository, give your stack another name" + advice.RenameStackEffect
		return false, err
	case status.Missing != nil:
		err.What += ", and its state file is missing"
	}
	if s.runs(ci.GC) || (s.runs(ci.Drift) && !s.in.Accept && !s.in.Revert) {
		err.Next = "make changes to it from that repository"
		return false, err
	}
	return true, err
}

func (s *step) checkMissing(status engine.StackStatus) (refuse bool, _ error) {
	// Allow state orphan, because users run it to resolve a missing state file. Allow force-unlock
	// too, because they may need it first.
	if status.Missing == nil || s.certainlyForeign(status) || s.runs(ci.StateOrphan, ci.ForceUnlock) {
		return false, nil
	}
	// If no deployed commit is recorded, a lost state file cannot be told apart from an interrupted
	// destroy. Only warn, so that the destroy can finish.
	if status.Owner.Commit == "" && s.runs(ci.Destroy, ci.StateDestroy, ci.Sweep) {
		return false, status.Missing
	}
	return true, status.Missing
}
