package app

import (
	"fmt"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/assembly"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/internal/advice"
	"github.com/org/cdkd-action/internal/amount"
	"github.com/org/cdkd-action/internal/guide"
)

// Destroying marks the selection of a destroy, whose errors never suggest selecting every stack.
func Destroying(s Selection) Selection {
	s.destroying = true
	return s
}

// OrEveryStack returns s, or a selection of every stack, including those in Stages, if s selects none.
func OrEveryStack(s Selection) Selection {
	if !s.All && len(s.Patterns) == 0 {
		s.Patterns = []string{"**"}
	}
	return s
}

// checkOmittedStages rejects a default or "all" selection that leaves out Stages. Including them
// instead would widen a destroy.
func checkOmittedStages(a *assembly.Assembly, s Selection, selected []*assembly.Stack) error {
	named := len(s.Patterns) > 0 && !s.All
	if named || s.One {
		return nil
	}
	a = a.Within(s.Environment)
	var stages []string
	omitted := 0
	for _, stack := range a.Stacks {
		if a.InStage(stack) && !slices.Contains(selected, stack) {
			stages = run.AppendUnique(stages, stageOf(stack))
			omitted++
		}
	}
	if omitted == 0 {
		return nil
	}
	var choices []string
	if outside := patternsOutsideStages(a); outside != nil {
		choices = append(choices, quoted(outside...)+" for the stacks outside Stages")
	}
	if s.destroying {
		choices = append(choices, "a pattern such as "+quoted(assembly.Prefix(s.Environment)+"Stage/**")+" for the stacks of one Stage")
	} else {
		choices = append(choices, quoted(assembly.Prefix(s.Environment)+"**")+" for every stack")
	}
	return &run.InputError{
		What: fmt.Sprintf("the selection leaves out %s in %s %s", amount.Of(omitted, "stack"), amount.Form(len(stages), "Stage", "Stages"), strings.Join(stages, ", ")),
		Next: "select " + strings.Join(choices, ", or ") + "; in a workflow, set stacks instead of all",
		Page: guide.StackSelection,
	}
}

// patternsOutsideStages returns the patterns that select what "all" does. A * does not match a stack
// that is declared inside another construct, so such a stack is named.
func patternsOutsideStages(a *assembly.Assembly) (patterns []string) {
	for _, stack := range a.Stacks {
		switch star := assembly.Prefix(stack.Environment) + "*"; {
		case a.InStage(stack):
		case strings.Contains(stack.Path(), "/"):
			patterns = append(patterns, stack.DisplayName)
		case !slices.Contains(patterns, star):
			patterns = slices.Insert(patterns, 0, star)
		}
	}
	return patterns
}

func quoted(patterns ...string) string {
	return advice.Code(strings.TrimSpace(advice.Words(patterns...)))
}

// stageOf returns the construct path of a stack's Stage. An assembly without display names has only
// the Stage's directory.
func stageOf(stack *assembly.Stack) string {
	if strings.Contains(stack.DisplayName, "/") {
		return path.Dir(stack.DisplayName)
	}
	return strings.TrimPrefix(filepath.Base(stack.Dir), "assembly-")
}
