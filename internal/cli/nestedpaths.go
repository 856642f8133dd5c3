package cli

import (
	"context"
	"slices"

	"github.com/org/cdkd-action/ci/report"
	"github.com/org/cdkd-action/engine/assembly"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/selection"
	"github.com/org/cdkd-action/internal/stackname"
)

// readAppEarly reads the app for a command that then uses it too. It returns nil if the assembly is
// unreadable, which that command reports.
func (s *step) readAppEarly(ctx context.Context) (*assembly.Assembly, error) {
	dir, err := s.assembly(ctx, true)
	if err != nil {
		return nil, err
	}
	s.assemblyDir = dir
	app, _ := assembly.Read(dir)
	return app, nil
}

// resolveImportPath lets import select a nested stack by its path.
func (s *step) resolveImportPath(ctx context.Context) error {
	entries := s.stacks.Entries
	if len(entries) != 1 || !selection.IsPath(entries[0]) || stackname.Nested(entries[0]) {
		return nil
	}
	app, err := s.readAppEarly(ctx)
	if app == nil {
		return err
	}
	s.stacks, err = s.stacks.ForImport(app)
	return err
}

// resolveDriftPaths lets drift select nested stacks and their resources by their paths.
func (s *step) resolveDriftPaths(ctx context.Context) error {
	paths := s.stacks.DriftPaths()
	if !slices.ContainsFunc(paths, selection.IsPath) {
		return nil
	}
	app, err := s.readAppEarly(ctx)
	if app == nil {
		return suggestStackNames(ctx, s.engine, err, paths)
	}
	var namesNested bool
	if s.stacks, namesNested, err = s.stacks.ForDrift(app); !namesNested {
		return err
	}
	return s.selectInApp(ctx, app)
}

// noteNestedLeftOut logs that a command did not include the nested stack that parent has under logicalID.
func (s *step) noteNestedLeftOut(ctx context.Context, paths *pathFinder, parent state.Ref, logicalID string) {
	name := stackname.Child(parent.Stack, logicalID)
	subject := "a nested stack"
	path := plan.ConstructOf(paths.find(ctx, parent, logicalID))
	if path != "" {
		subject = "nested stack " + path
	}
	s.log.Info().Msg(report.Line("the resources of " + subject + " were left out; select it as " + name))
}
