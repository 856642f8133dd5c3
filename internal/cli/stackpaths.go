package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/org/cdkd-action/ci"
	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/assembly"
	"github.com/org/cdkd-action/engine/guide"
	"github.com/org/cdkd-action/engine/synth"
)

// hasPatterns reports whether a stack is given by construct path or pattern.
func (s *step) hasPatterns() bool {
	return strings.ContainsAny(strings.Join(s.in.Stacks, ""), "/*?[{!")
}

// resolveStackPaths replaces construct paths and patterns in the stacks input with stack names and
// a region, for the commands that work on state alone.
//
// Resolving a path requires the app, because a stack's name need not match its path, and Stages may
// use one name in several environments. The app is not run if only stack names are given, so that
// these commands work when the app is broken.
func (s *step) resolveStackPaths(ctx context.Context) error {
	if !s.hasPatterns() {
		return nil
	}
	takesOne := false
	switch s.in.Command {
	case ci.Rollback, ci.StateShow, ci.Events, ci.EventsPrune:
		takesOne = true
	case ci.StateOrphan:
		takesOne = len(s.in.Resources)+len(s.in.Pending) > 0
	case ci.ForceUnlock, ci.StateDestroy, ci.StateRefresh, ci.StateRows:
	default:
		return nil
	}
	sel, err := s.selection(ctx)
	if err != nil {
		return s.suggestStackNames(err)
	}
	app, err := assembly.Read(sel.Assembly)
	if err != nil {
		return err
	}
	sel.Exclusively = true
	stacks, err := app.Select(sel.Selection)
	if err != nil {
		return err
	}
	account, err := s.engine.Account(ctx)
	if err != nil {
		return err
	}
	refuse := func(next, format string, args ...any) error {
		return &engine.InputError{What: fmt.Sprintf(format, args...), Next: next, Page: guide.StackSelection}
	}
	var names []string
	requested := strings.ToLower(s.in.StackRegion)
	region := cmp.Or(requested, stacks[0].Region, s.engine.Region())
	for _, stack := range stacks {
		if cmp.Or(stack.AccountID, account) != account {
			return refuse("use credentials for that account", "stack %s is in account %s, not %s", stack.DisplayName, stack.AccountID, account)
		}
		if own := cmp.Or(stack.Region, requested, s.engine.Region()); own != region {
			return refuse("select the stacks of one region at a time", "stack %s is in %s, not %s", stack.DisplayName, own, region)
		}
		if !slices.Contains(names, stack.Name) {
			names = append(names, stack.Name)
		}
	}
	if takesOne && len(names) > 1 {
		return refuse("name one of them", "%s takes one stack, but the pattern matches %s", s.in.Command, strings.Join(names, ", "))
	}
	s.in.Stacks, s.in.StackRegion = names, region
	return s.engine.CheckNames(names...)
}

// suggestStackNames replaces a "no app" error with advice to use stack names, if the app was needed
// only to resolve construct paths or patterns. It returns other errors unchanged.
func (s *step) suggestStackNames(err error) error {
	if !s.hasPatterns() || !errors.As(err, new(*synth.NoAppError)) {
		return err
	}
	given := strings.Join(s.in.Stacks, ", ")
	next := "set app, or use stack names from `cdkd-action state list`"
	if !strings.ContainsAny(given, "*?[{!") {
		next += ", by default " + strings.ReplaceAll(given, "/", "-")
	}
	return &engine.InputError{What: "cannot resolve " + given + " without the app", Next: next, Page: guide.UnknownStack}
}
