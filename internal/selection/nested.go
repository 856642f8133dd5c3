package selection

import (
	"maps"
	"slices"
	"strings"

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

// IsPath reports whether an entry is a construct path without a wildcard.
func IsPath(entry string) bool {
	return strings.Contains(entry, "/") && !strings.ContainsAny(entry, Wildcards)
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
func splitNested(app *assembly.Assembly, entries []string) (nested []appStack, others []string, _ error) {
	if slices.ContainsFunc(entries, isExclusion) {
		return nil, entries, nil
	}
	byName := nestedStacksByName(app)
	for _, entry := range entries {
		found := byName[entry]
		if found == nil || isStackOrStage(app, entry, found[0].top) {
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
func isStackOrStage(app *assembly.Assembly, path string, owner *assembly.Stack) bool {
	_, err := app.Select(assembly.Selection{Patterns: []string{path}, Exclusively: true})
	return err == nil || slices.ContainsFunc(app.Stacks, func(stack *assembly.Stack) bool {
		return stack.Dir != owner.Dir && strings.HasPrefix(stack.DisplayName, path+"/")
	})
}

// ForImport replaces the path of a nested stack with the form that import selects by.
func (s Selection) ForImport(app *assembly.Assembly) (Selection, error) {
	nested, _, err := splitNested(app, s.Entries)
	if nested != nil {
		// Unlike its name, a stack's ID is unique in the app.
		top := nested[0].top
		s.Entries = []string{stackname.Child(top.ID, stackname.Relative(nested[0].name, top.Name))}
	}
	return s, err
}

// DriftPaths returns the entries, and the stacks with which resources are qualified.
func (s Selection) DriftPaths() (paths []string) {
	if !s.All {
		paths = slices.Clone(s.Entries)
	}
	for _, resource := range s.Resources {
		stack, _, qualified := strings.Cut(resource, ":")
		if qualified {
			paths = append(paths, stack)
		}
	}
	return paths
}

// ForDrift replaces the paths of nested stacks in the resources with their names. It also reports whether an
// entry is such a path, in which case drift must select all its stacks from state.
func (s Selection) ForDrift(app *assembly.Assembly) (_ Selection, namesNested bool, _ error) {
	s.Resources = slices.Clone(s.Resources)
	for i, resource := range s.Resources {
		stack, id, _ := strings.Cut(resource, ":")
		if !IsPath(stack) {
			continue
		}
		nested, _, err := splitNested(app, []string{stack})
		if err != nil {
			return s, false, err
		}
		if nested != nil {
			s.Resources[i] = nested[0].name + ":" + id
		}
	}
	if s.All || !slices.ContainsFunc(s.Entries, IsPath) {
		return s, false, nil
	}
	nested, _, err := splitNested(app, s.Entries)
	return s, nested != nil, err
}

// NestedInState returns the nested stacks among stored that paths may stand for, judged by their top-level
// stacks alone.
func NestedInState(stored []state.Ref, paths []string) (names []string) {
	for _, path := range paths {
		name := DefaultName(path)
		isTopLevel := slices.ContainsFunc(stored, func(ref state.Ref) bool { return ref.Stack == name })
		for _, ref := range stored {
			below := stackname.Nested(ref.Stack) && strings.HasPrefix(name, stackname.Top(ref.Stack)+"-")
			if below && !isTopLevel {
				names = append(names, ref.Stack)
			}
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}
