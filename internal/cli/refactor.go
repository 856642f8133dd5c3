package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"

	"github.com/org/cdkd-action/ci/report"
	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/guide"
	"github.com/org/cdkd-action/engine/result"
)

// moves reads the file that maps old logical IDs to new ones for moved resources. A missing file is
// an error only if the user named it.
func (s *step) moves() (mapping engine.Moves, _ error) {
	name := cmp.Or(s.in.OverrideFile, report.MappingFile)
	body, err := os.ReadFile(s.path(name))
	if s.in.OverrideFile == "" && errors.Is(err, fs.ErrNotExist) {
		return mapping, nil
	}
	if err == nil {
		mapping, err = engine.ParseMoves(body)
	}
	if err != nil {
		return mapping, &engine.InputError{
			What: fmt.Sprintf("read mapping file %s: %v", name, err), Page: guide.MoveRejected,
			Next: `provide a file of the form {"environments": [{"resources": {"Stack.OldID": "Stack.NewID"}}]}`,
		}
	}
	return mapping, nil
}

func (s *step) refactor(ctx context.Context) error {
	mapping, err := s.moves()
	if err != nil {
		return s.refuse(err)
	}
	sel, err := s.selectionAndState(ctx)
	if err != nil {
		return s.refuse(err)
	}
	opt := engine.RefactorOptions{
		Selection: sel, Parameters: s.in.Parameters, Moves: mapping, DryRun: s.in.DryRun, NoMacros: !s.in.ExpandMacros, LockWait: s.in.LockWait,
	}
	if !s.in.Yes && !s.in.Force {
		opt.Consent = func(preview *result.Run) bool {
			s.surface.Print(report.Text(preview))
			return s.confirm(ctx, "Move these resources in state?", false)
		}
	}
	run, err := s.engine.Refactor(ctx, opt)
	if err == nil && (opt.DryRun || !run.Changed()) {
		diff, _ := s.engine.Diff(ctx, engine.DiffOptions{
			Selection: sel, Parameters: opt.Parameters, Moves: mapping, NoMacros: opt.NoMacros, GiveUpExports: true, StackConcurrency: 1,
		})
		if run.PossibleMoves = diff.PossibleMoves; diff.Outcome.ExitCode() != 0 {
			s.log.Warn().Msg("could not look for unmapped moves in all stacks; run diff to see why")
		}
	}
	return s.finish(run)
}
