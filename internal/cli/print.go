package cli

import (
	"os"
	"slices"
	"strings"

	"github.com/org/cdkd-action/ci"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/advice"
)

// printRun prints the text report of a run.
func (s *step) printRun(run *result.Run) {
	opt := s.surface.TextOptions()
	if s.onlyPlans() && s.in.Command != ci.Check && !s.surface.InStep() && run.Outcome.ExitCode() == 0 {
		opt.Deploy, opt.SameFlags = s.deployCommand()
	}
	s.printColored(opt.Text(run))
}

// printPlan prints a stack's plan before a question.
func (s *step) printPlan(p *plan.Plan) {
	s.printColored(s.surface.TextOptions().PlanText(p))
}

func (s *step) printColored(text string) {
	if s.hasFlag("no-color") || s.in.Progress == ci.ProgressPlain {
		s.surface.Print(text)
	} else {
		s.surface.PrintColored(text)
	}
}

// deployCommand returns the command that deploys what this run planned. It leaves out the flags
// in same, whose values may be secret.
func (s *step) deployCommand() (command string, same []string) {
	args := slices.Clone(s.in.Stacks)
	if s.in.All || len(args) == 0 && s.in.Command == ci.Diff {
		args = append(args, "--all")
	}
	if s.in.Exclusively {
		args = append(args, "--exclusively")
	}
	if s.hasFlag("profile") {
		args = append(args, "--profile", os.Getenv("AWS_PROFILE"))
	}
	command = s.engine.Aim(advice.Command("deploy", args...))
	onlyReports := []string{"dry-run", "verbose", "show-values", "plan-file", "progress"}
	for _, in := range ci.Table() {
		repeated := slices.Contains(strings.Fields(command), "--"+in.Name)
		if in.Of(ci.Deploy) && s.hasFlag(in.Name) && !repeated && !slices.Contains(onlyReports, in.Name) {
			same = append(same, "--"+in.Name)
		}
	}
	return command, same
}

// hasFlag reports whether the command line sets a flag, in any spelling.
func (s *step) hasFlag(name string) bool {
	return s.flags != nil && (s.flags.Changed(name) || s.flags.Changed("no-"+name))
}
