package cli

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/org/cdkd-action/ci"
	"github.com/org/cdkd-action/ci/report"
	"github.com/org/cdkd-action/engine/assembly"
	"github.com/org/cdkd-action/engine/synth"
	"github.com/org/cdkd-action/internal/environments"
	"github.com/org/cdkd-action/internal/selection"
)

// checkStacksAreOwn refuses a synthesized environment that has a stack of another one, as it does if the app
// ignores its selector. It runs the app for that other environment only if the two may share an account and
// region, and a stack's name does not tell them apart.
func (s *step) checkStacksAreOwn(ctx context.Context, own environments.Environment, shared synth.Options) error {
	stacks, err := placedStacks(filepath.Join(shared.Output, own.Name), own)
	if err != nil {
		return nil // the command reports it
	}
	var rivals []string
	for _, stack := range stacks {
		rivals = append(rivals, environments.Rivals(s.stacks.Placed, own, environments.Stored{Name: stack.Name, Account: stack.AccountID, Region: stack.Region, FromPath: true})...)
	}
	others := s.stacks.Declared
	if s.surface.InStep() {
		others = environments.InWorkflows(others)
	}
	for _, e := range others {
		// An environment without a region is in that of the shell, which own's region has replaced.
		if !slices.Contains(rivals, e.Name) || (e.Region == "" && own.Region != "") {
			continue
		}
		theirs, err := s.draftStacks(ctx, e, shared)
		switch {
		case err != nil && (s.runs(ci.Destroy) || ctx.Err() != nil):
			return fmt.Errorf("check that the stacks do not belong to the environment %s: %w", e.Name, err)
		case err != nil:
			s.log.Info().Msg(report.Line("could not compare the stack names with those of the environment " + e.Name + ": " + s.firstLine(err)))
		}
		for _, stack := range stacks {
			if i := slices.IndexFunc(theirs, stack.MayBeSame); i >= 0 {
				return selection.Errorf("correct the app or "+environments.File, "%v", &assembly.SameNameError{Stacks: [2]*assembly.Stack{stack, theirs[i]}})
			}
		}
	}
	return nil
}

// draftStacks returns the stacks of an environment that was not chosen, and leaves no trace in the project.
func (s *step) draftStacks(ctx context.Context, e environments.Environment, shared synth.Options) ([]*assembly.Stack, error) {
	e, err := s.resolveEnvironment(e)
	if err != nil {
		return nil, err
	}
	opt, err := optionsFor(e, shared)
	if err != nil {
		return nil, err
	}
	if opt.Output, err = os.MkdirTemp("", "cdkd-list-"); err != nil {
		return nil, err
	}
	defer os.RemoveAll(opt.Output)
	opt.Draft, opt.Stdout, opt.Stderr = true, nil, nil
	opt.Overrides.Set("aws:cdk:bundling-stacks", []any{})
	opt.Environment.Remove = slices.Concat(opt.Environment.Remove, environments.SelectorOf(s.stacks.Declared).Variables)
	made, err := synth.SynthesizeInto(ctx, opt, e.Name)
	if err != nil {
		return nil, err
	}
	return placedStacks(made.Dir, e)
}

// placedStacks reads the stacks of one environment's assembly, with its account and region as their defaults.
func placedStacks(dir string, e environments.Environment) ([]*assembly.Stack, error) {
	app, err := assembly.ReadAsWritten(dir)
	if err != nil {
		return nil, err
	}
	for _, stack := range app.Stacks {
		stack.Environment, stack.AccountID, stack.Region = e.Name, cmp.Or(stack.AccountID, e.Account), cmp.Or(stack.Region, e.Region)
	}
	return app.Stacks, nil
}
