package cli

import (
	"cmp"
	"context"
	"sync"

	"github.com/org/cdkd-action/engine/assembly"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/cli/format"
	"github.com/org/cdkd-action/internal/stackname"
)

// A pathFinder looks up construct paths for the commands that work on state. The path in the app's last
// assembly comes first, and then the stored one. It never runs the app.
type pathFinder struct {
	step    *step
	app     func() (*assembly.Assembly, error)
	records map[state.Ref]*state.Record // nil for state that is absent or unreadable
	advised bool
}

func (s *step) newPathFinder() *pathFinder {
	return &pathFinder{step: s, records: map[state.Ref]*state.Record{}, app: sync.OnceValues(func() (*assembly.Assembly, error) {
		source, _ := s.resolveApp()
		output, _ := s.project.OutputFolder("")
		return assembly.Read(cmp.Or(source.Assembly, output))
	})}
}

// topStack returns the assembly's stack that is, or contains, a stack in state, or nil.
func (f *pathFinder) topStack(ref state.Ref) *assembly.Stack {
	app, err := f.app()
	if err != nil {
		return nil
	}
	for _, a := range app.Stacks {
		if placeOf(f.step.engine).Holds(a, f.step.engine.KnownAccount(), stackname.Split(ref.Stack)[0], ref.Region) {
			return a
		}
	}
	return nil
}

// declared returns a resource's path in the assembly, or "".
func (f *pathFinder) declared(ref state.Ref, logicalID string) string {
	top := f.topStack(ref)
	if top == nil {
		return ""
	}
	stack := &assembly.Nested{Template: top.Template, Nested: top.Nested}
	for _, id := range stackname.Split(ref.Stack)[1:] {
		stack = stack.Nested[id]
		if stack == nil {
			return ""
		}
	}
	if r := stack.Template.Resource(logicalID); r != nil {
		return r.Metadata.String("aws:cdk:path")
	}
	return ""
}

// of returns a resource's path, or "". stored is the one in its state entry, which does not count if the
// app has since given the stack another path.
func (f *pathFinder) of(ref state.Ref, logicalID, stored string) string {
	if top := f.topStack(ref); top != nil {
		return cmp.Or(f.declared(ref, logicalID), plan.PathBelow(top.Path(), stored))
	}
	return stored
}

// find returns a resource's path, or "". It reads the stack's state if the assembly has none.
func (f *pathFinder) find(ctx context.Context, ref state.Ref, logicalID string) string {
	if path := f.declared(ref, logicalID); path != "" {
		return path
	}
	if row := f.record(ctx, ref).Row(logicalID); row != nil {
		return f.of(ref, logicalID, row.ConstructPath)
	}
	return ""
}

// record returns a stack's state, or nil if it is absent or unreadable.
func (f *pathFinder) record(ctx context.Context, ref state.Ref) *state.Record {
	if _, read := f.records[ref]; !read {
		f.records[ref], _ = f.step.engine.StateResources(ctx, ref.Stack, ref.Region) // paths are optional
	}
	return f.records[ref]
}

// adviseIfUnknown says once how to get the paths, if one is missing and there is no assembly.
func (f *pathFinder) adviseIfUnknown(path string) {
	if path != "" || f.advised {
		return
	}
	f.advised = true
	if _, err := f.app(); err != nil {
		f.step.log.Info().Msg("some construct paths are not shown: synthesize the app, or set app to its assembly")
	}
}

// stateNames returns the names for a view of state that has already been read.
func (s *step) stateNames() format.Names {
	return format.Names{Path: s.newPathFinder().of, Terminal: s.surface.Terminal()}
}

// historyNames returns the names for a view of a stack's history.
func (s *step) historyNames(ctx context.Context, paths *pathFinder) format.Names {
	return format.Names{Path: func(ref state.Ref, id, _ string) string { return paths.find(ctx, ref, id) }, Terminal: s.surface.Terminal()}
}
