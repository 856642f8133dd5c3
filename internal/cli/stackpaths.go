package cli

import (
	"context"
	"errors"
	"strings"

	"github.com/org/cdkd-action/ci"
	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/assembly"
	"github.com/org/cdkd-action/engine/synth"
	"github.com/org/cdkd-action/internal/guide"
	"github.com/org/cdkd-action/internal/selection"
)

// resolveStackPaths replaces construct paths and patterns in the selection with stack names and
// a region, for the commands that work on state alone.
//
// Resolving a path requires the app, because a stack's name need not match its path, and Stages may
// use one name in several environments. The app is not run if only stack names are given, so that
// these commands work when the app is broken.
func (s *step) resolveStackPaths(ctx context.Context) error {
	if s.stacks.IgnoresContext() {
		unused := "context has no effect, because " + string(s.in.Command) + " finds stacks by their names in state, without the app"
		if s.hasFlag("context") {
			return selection.Errorf("leave out --context, and name the stack as `cdkd-action state list` shows it", "--%s", unused)
		}
		s.log.Info().Msg(unused) // a workflow may give every step the same context
	}
	fromState := s.stacks.Source == ci.FromState
	inEnvironment := fromState && s.stacks.Environment() != ""
	// Drift can compare the stacks of several regions, for which it needs the app.
	isPlaced := len(s.stacks.Entries) == 1 || s.stacks.Region != "" || s.stacks.ByName
	inOneRegion := isPlaced && !s.stacks.HasWildcards()
	var err error
	switch {
	case s.runs(ci.Drift) && inEnvironment && inOneRegion:
		if err := s.resolveInEnvironment(ctx); err != nil {
			return err
		}
		return s.resolveDriftPaths(ctx)
	case s.runs(ci.Drift):
		return s.resolveDriftPaths(ctx)
	case s.runs(ci.Import):
		return s.resolveImportPath(ctx)
	case inEnvironment:
		err = s.resolveInEnvironment(ctx)
	case fromState && s.stacks.HasPaths():
		err = s.resolveInApp(ctx)
	default:
		return nil
	}
	if err == nil && s.stacks.One && len(s.stacks.Entries) > 1 {
		return selection.Errorf("name one of them", "%s takes one stack, but the pattern matches %s", s.in.Command, strings.Join(s.stacks.Entries, ", "))
	}
	return err
}

func (s *step) resolveInApp(ctx context.Context) error {
	dir, err := s.assembly(ctx, false)
	if err != nil {
		return suggestStackNames(ctx, s.engine, err, s.stacks.Entries)
	}
	app, err := assembly.Read(dir)
	if err != nil {
		return err
	}
	return s.selectInApp(ctx, app)
}

// selectInApp selects the stacks that the entries match by their names and region.
func (s *step) selectInApp(ctx context.Context, app *assembly.Assembly) error {
	match, err := s.stacks.Match(app)
	if err != nil {
		return err
	}
	if _, err := s.engine.Account(ctx); err != nil {
		return err
	}
	named, err := s.stacks.InApp(match, placeOf(s.engine))
	if err == nil && s.stacks.Region == "" {
		err = s.engine.CheckProjectRegion(ctx, app, match.TopLevel())
	}
	if err != nil {
		return err
	}
	s.stacks = named
	if err := s.engine.CheckNames(named.Entries...); err != nil || named.Environment() == "" {
		return err
	}
	// The engine checks too, but under the stack's lock, and not for the commands that only show state.
	ctx, cancel := s.window.Interruptible(ctx)
	defer cancel()
	for _, status := range statusesOf(ctx, s.engine, named.Entries, named.Region) {
		if err := s.guard().CheckOwner(status); err != nil {
			return err
		}
	}
	return nil
}

// placeOf returns the caller's account, if it is known already, and its region.
func placeOf(e *engine.Engine) selection.Place {
	return selection.Place{Account: e.KnownAccount(), Region: e.Region(), IsFallback: !e.HasRegion()}
}

// suggestStackNames replaces a "no app" error with advice to use stack names, if the app was needed
// only to resolve the construct paths or patterns among entries. It returns other errors unchanged.
func suggestStackNames(ctx context.Context, e *engine.Engine, err error, entries []string) error {
	given := strings.Join(entries, ", ")
	if !strings.ContainsAny(given, "/"+selection.Wildcards) || !errors.As(err, new(*synth.NoAppError)) {
		return err
	}
	next := "set app, or use stack names from `cdkd-action state list`"
	if !strings.ContainsAny(given, selection.Wildcards) {
		stored, _ := e.StateList(ctx) // the advice does without
		nested := selection.NestedInState(stored, entries)
		if nested == nil {
			next += ", by default " + selection.DefaultName(given)
		} else {
			next += "; the nested stacks are " + strings.Join(nested, ", ")
		}
	}
	return &engine.InputError{What: "cannot resolve " + given + " without the app", Next: next, Page: guide.UnknownStack}
}
