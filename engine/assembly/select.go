package assembly

import (
	"iter"
	"maps"
	"slices"
	"strings"

	"github.com/org/cdkd-action/internal/cfn/template"
	"github.com/org/cdkd-action/internal/graph"
)

// A Selection specifies the stacks that a command applies to.
type Selection struct {
	// Patterns are globs, and a leading "!" excludes the stacks that match. As in the cdk CLI, they
	// match display names, and "*" does not match "/". A stack's exact ID is accepted too.
	Patterns []string
	// All selects the stacks outside Stages. The pattern "**" selects every stack.
	All bool
	// One says that the command works on a single stack. In Select it affects only the error
	// message, so the caller must check how many stacks were selected.
	One bool
	// Exclusively omits the dependencies of the selected stacks.
	Exclusively bool
	// Environment, if set, limits the selection to the stacks of that environment.
	Environment string
}

// A SelectionError explains why a selection is invalid, and lists the available stacks.
type SelectionError struct {
	Reason    string
	Available []string
}

func (e *SelectionError) Error() string {
	if len(e.Available) == 0 {
		return e.Reason + "; the assembly has no stacks"
	}
	return e.Reason + "; available stacks: " + strings.Join(e.Available, ", ")
}

// Select returns the selected stacks in assembly order, with their dependencies unless
// sel.Exclusively is set.
func (a *Assembly) Select(sel Selection) ([]*Stack, error) {
	stacks, err := a.Within(sel.Environment).requested(sel)
	if err != nil {
		return nil, err
	}
	chosen := map[string]bool{}
	for _, s := range stacks {
		chosen[s.ID] = true
	}
	if !sel.Exclusively {
		references := a.References()
		for grown := true; grown; {
			grown = false
			for _, r := range references {
				if chosen[r.Consumer.ID] && r.selects() && !chosen[r.Producer.ID] {
					chosen[r.Producer.ID], grown = true, true
				}
			}
		}
	}
	return a.where(func(s *Stack) bool { return chosen[s.ID] }), nil
}

// requested returns the selected stacks without their dependencies.
func (a *Assembly) requested(sel Selection) ([]*Stack, error) {
	candidates := a.where(func(s *Stack) bool { return !a.InStage(s) })
	switch {
	case len(a.Stacks) == 0:
		return nil, a.selectionError("nothing to select")
	case len(sel.Patterns) > 0 && !sel.All:
		return a.matchAll(sel.Patterns)
	case slices.ContainsFunc(a.Stacks, func(s *Stack) bool { return s.Environment != a.Stacks[0].Environment }):
		return nil, a.selectionError("the app has several environments: select stacks with a pattern such as '" + a.Stacks[0].Environment + "/**'")
	case len(candidates) == 0:
		return nil, a.selectionError("every stack is in a Stage: select stacks with a pattern such as 'Stage/**', or '**' for all")
	case sel.All, len(candidates) == 1:
		return candidates, nil
	case sel.One:
		return nil, a.selectionError("specify a stack")
	}
	return nil, a.selectionError("name the stacks, or use --all (in a workflow, set stacks, or all: true)")
}

func (a *Assembly) selectionError(reason string) error {
	e := &SelectionError{Reason: reason}
	for _, s := range a.Stacks {
		e.Available = append(e.Available, s.String())
	}
	return e
}

// templates yields the stack's template and those of its nested stacks.
func (s *Stack) templates() iter.Seq[*template.Template] {
	return func(yield func(*template.Template) bool) {
		var visit func(t *template.Template, nested map[string]*Nested) bool
		visit = func(t *template.Template, nested map[string]*Nested) bool {
			if t != nil && !yield(t) {
				return false
			}
			for _, id := range slices.Sorted(maps.Keys(nested)) {
				if !visit(nested[id].Template, nested[id].Nested) {
					return false
				}
			}
			return true
		}
		visit(s.Template, s.Nested)
	}
}

// Order maps the ID of each given stack to the IDs of the other given stacks that must be deployed
// before it. A destroy uses the reverse order.
func (a *Assembly) Order(stacks []*Stack) (map[string][]string, error) {
	in := map[string]bool{}
	for _, s := range stacks {
		in[s.ID] = true
	}
	references := slices.DeleteFunc(a.References(), func(r Reference) bool { return !in[r.Consumer.ID] || !in[r.Producer.ID] })
	after := graph.Edges{}
	for _, r := range references {
		if !r.mayCloseCycle() {
			after.Add(r.Consumer.ID, r.Producer.ID)
		}
	}
	if _, err := sorted(stacks, after); err != nil {
		return nil, err
	}
	for _, r := range references {
		if r.mayCloseCycle() && !after.Reaches(r.Producer.ID, r.Consumer.ID) {
			after.Add(r.Consumer.ID, r.Producer.ID)
		}
	}
	return after, nil
}

// Sorted returns the stacks in dependency order. Apart from that, they keep the order in which they
// were given.
func (a *Assembly) Sorted(stacks []*Stack) ([]*Stack, error) {
	after, err := a.Order(stacks)
	if err != nil {
		return nil, err
	}
	return sorted(stacks, after)
}

// A CycleError reports a circular dependency between stacks.
type CycleError struct{ Stacks []string } // the cycle, with its first stack repeated at the end

func (e *CycleError) Error() string {
	return "circular dependency between stacks: " + strings.Join(e.Stacks, " -> ")
}

func sorted(stacks []*Stack, after map[string][]string) ([]*Stack, error) {
	byID := map[string]*Stack{}
	for _, s := range stacks {
		byID[s.ID] = s
	}
	var out []*Stack
	done := map[string]bool{}
	var path []string
	var visit func(id string) error
	visit = func(id string) error {
		if done[id] {
			return nil
		}
		if i := slices.Index(path, id); i >= 0 {
			return &CycleError{append(slices.Clone(path[i:]), id)}
		}
		path = append(path, id)
		for _, before := range after[id] {
			if err := visit(before); err != nil {
				return err
			}
		}
		path = path[:len(path)-1]
		done[id] = true
		out = append(out, byID[id])
		return nil
	}
	for _, s := range stacks {
		if err := visit(s.ID); err != nil {
			return nil, err
		}
	}
	return out, nil
}
