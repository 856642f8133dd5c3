package cli

import (
	"cmp"
	"slices"

	"github.com/org/cdkd-action/ci"
	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/selection"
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

// checkStack decides whether the run may use a stack, for every command.
func (s *step) checkStack(status engine.StackStatus) (warnings []error, refusal error) {
	s.surface.ShowStackNames(status.Stack) // before the log or a prompt names the stack
	guard := s.guard()
	if guard.NewJobWarning(status) != nil {
		s.changesJob.Store(true)
	}
	warnings, refusal = guard.Check(status)
	if refusal == nil && s.chosen != nil {
		refusal = s.chosen.admit(status)
	}
	return warnings, refusal
}

func (s *step) guard() selection.Guard {
	return selection.Guard{
		Selection: s.stacks, Place: placeOf(s.engine), Caller: s.caller().Origin, InWorkflow: s.hasCommit(), Directory: s.appDirectory(),
		TakeOverFrom: s.in.TakeOverFrom,
	}
}
