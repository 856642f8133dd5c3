package cli

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/org/cdkd-action/ci/report"
	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/assembly"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/guide"
	"github.com/org/cdkd-action/internal/stackname"
)

// Reports name a nested stack by its construct path, such as Shop/Data, and state has it under a name such as
// Shop~DataNestedStack…. Only the app can translate the one into the other, because a stored path may be outdated.

// An appStack is a stack or nested stack of the app.
type appStack struct {
	top  *assembly.Stack
	name string // as in state
}

// isPath reports whether an entry of the stacks input is a construct path without a wildcard.
func isPath(entry string) bool {
	return strings.Contains(entry, "/") && !strings.ContainsAny(entry, wildcards)
}

// nestedStacksByName returns the app's nested stacks under every name by which a report may show them.
func nestedStacksByName(app *assembly.Assembly) map[string][]appStack {
	all := map[string][]appStack{}
	var visit func(parent appStack, shown string, templates *assembly.Nested)
	visit = func(parent appStack, shown string, templates *assembly.Nested) {
		for _, id := range slices.Sorted(maps.Keys(templates.Nested)) {
			child, path := appStack{parent.top, stackname.Child(parent.name, id)}, ""
			r := templates.Template.Resource(id)
			if r != nil {
				path = plan.ConstructOf(r.Metadata.String("aws:cdk:path"))
			}
			if path == "" {
				name, _ := plan.Unhashed(id)
				path = shown + "/" + name
			}
			prefix := assembly.Prefix(parent.top.Environment)
			names := []string{prefix + path, prefix + child.name, prefix + stackname.ToSlash(child.name)}
			if prefix != "" { // the form in advised commands
				names = append(names, parent.top.ID+strings.TrimPrefix(child.name, parent.top.Name))
			}
			for _, name := range names {
				if !slices.Contains(all[name], child) {
					all[name] = append(all[name], child)
				}
			}
			visit(child, path, templates.Nested[id])
		}
	}
	for _, top := range app.Stacks {
		visit(appStack{top, top.Name}, top.Path(), &assembly.Nested{Template: top.Template, Nested: top.Nested})
	}
	return all
}

// splitNested separates the entries that name one of the app's nested stacks from the others. A stack or Stage
// of the same name comes first. Exclusions apply only to top-level stacks, so they leave all entries as they are.
func (s *step) splitNested(app *assembly.Assembly, entries []string) (nested []appStack, others []string, _ error) {
	excludes := slices.ContainsFunc(entries, func(entry string) bool { return strings.HasPrefix(entry, "!") })
	if excludes {
		return nil, entries, nil
	}
	byName := nestedStacksByName(app)
	for _, entry := range entries {
		found := byName[entry]
		if found == nil || s.isStackOrStage(app, entry, found[0].top) {
			others = append(others, entry)
			continue
		}
		if len(found) > 1 {
			var names []string
			for _, stack := range found {
				names = append(names, stack.name)
			}
			return nil, nil, &engine.InputError{
				What: entry + " matches several nested stacks", Page: guide.StackSelection,
				Next: "use the name in state: " + strings.Join(slices.Compact(names), " or "),
			}
		}
		nested = append(nested, found[0])
	}
	return nested, others, nil
}

// isStackOrStage reports whether a path selects a top-level stack, or is that of another Stage than owner's.
func (s *step) isStackOrStage(app *assembly.Assembly, path string, owner *assembly.Stack) bool {
	_, err := app.Select(assembly.Selection{Patterns: []string{path}, Exclusively: true})
	return err == nil || slices.ContainsFunc(app.Stacks, func(stack *assembly.Stack) bool {
		return stack.Dir != owner.Dir && strings.HasPrefix(stack.DisplayName, path+"/")
	})
}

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

// resolveImportPath replaces the path of a nested stack with the form that import selects by.
func (s *step) resolveImportPath(ctx context.Context) error {
	if len(s.in.Stacks) != 1 || !isPath(s.in.Stacks[0]) || stackname.Nested(s.in.Stacks[0]) {
		return nil
	}
	app, err := s.readAppEarly(ctx)
	if app == nil {
		return err
	}
	nested, _, err := s.splitNested(app, s.in.Stacks)
	if nested != nil {
		// Unlike its name, a stack's ID is unique in the app.
		top := nested[0].top
		s.in.Stacks = []string{stackname.Child(top.ID, stackname.Relative(nested[0].name, top.Name))}
	}
	return err
}

// resolveDriftPaths replaces the paths of nested stacks in the stacks and resource inputs with their names.
// If it does so for a stack, drift selects all its stacks from state.
func (s *step) resolveDriftPaths(ctx context.Context) error {
	var paths []string
	if !s.in.All {
		paths = slices.Clone(s.in.Stacks)
	}
	for _, resource := range s.in.Resources {
		stack, _, qualified := strings.Cut(resource, ":")
		if qualified {
			paths = append(paths, stack)
		}
	}
	if !slices.ContainsFunc(paths, isPath) {
		return nil
	}
	app, err := s.readAppEarly(ctx)
	if app == nil {
		return s.suggestStackNames(ctx, err, paths)
	}
	for i, resource := range s.in.Resources {
		stack, id, _ := strings.Cut(resource, ":")
		if !isPath(stack) {
			continue
		}
		nested, _, err := s.splitNested(app, []string{stack})
		if err != nil {
			return err
		}
		if nested != nil {
			s.in.Resources[i] = nested[0].name + ":" + id
		}
	}
	if s.in.All || !slices.ContainsFunc(s.in.Stacks, isPath) {
		return nil
	}
	nested, others, err := s.splitNested(app, s.in.Stacks)
	if nested == nil {
		return err
	}
	return s.selectByName(ctx, app, nested, others)
}

// storedNestedStacks returns the nested stacks in state that paths may stand for, judged by their top-level
// stacks alone. It returns nil if state cannot be listed.
func (s *step) storedNestedStacks(ctx context.Context, paths []string) (names []string) {
	refs, _ := s.engine.StateList(ctx)
	for _, path := range paths {
		name := defaultStackName(path)
		isTopLevel := slices.ContainsFunc(refs, func(ref state.Ref) bool { return ref.Stack == name })
		for _, ref := range refs {
			below := stackname.Nested(ref.Stack) && strings.HasPrefix(name, stackname.Top(ref.Stack)+"-")
			if below && !isTopLevel {
				names = append(names, ref.Stack)
			}
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// defaultStackName returns the name that the CDK gives the stack with a construct path, unless the app sets one.
func defaultStackName(path string) string { return strings.ReplaceAll(path, "/", "-") }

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
