package cli

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/org/cdkd-action/ci/report"
	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/assembly"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/selection"
	"github.com/org/cdkd-action/internal/stackname"
)

// resolveInEnvironment replaces the selection's entries with names in state, for a command about one
// environment. It asks the app, so that prod/Api is the stack that a deploy means. If the app does not
// synthesize, or no longer has the stacks, it takes the entries for names.
func (s *step) resolveInEnvironment(ctx context.Context) error {
	if s.stacks.ByName {
		return s.selectStored(ctx, s.stacks.Entries, false)
	}
	app, cleanUp, err := s.readAppForPaths(ctx)
	defer cleanUp()
	needsApp := s.stacks.HasWildcards()
	switch {
	case err != nil && (needsApp || s.window.Interrupted()):
		return err
	case err != nil:
		s.log.Info().Msg(report.Line("continuing without the app: " + s.firstLine(err)))
	case needsApp || slices.ContainsFunc(s.stacks.Entries, func(entry string) bool { return selection.HasStack(app, entry) }):
		match, _ := s.stacks.Match(app) // selectInApp reports the error
		if names := match.NamesOutside(s.stacks.Region); names != nil && !needsApp && mayBeStored(ctx, s.engine, names, s.stacks.Region) {
			return s.selectStored(ctx, names, true) // in that region, the name may be another environment's
		}
		return s.selectInApp(ctx, app)
	}
	return s.selectStored(ctx, s.stacks.DefaultNames(), true)
}

// firstLine returns the first line of an error, without secrets.
func (s *step) firstLine(err error) string {
	first, _, _ := strings.Cut(s.secrets.Mask(err.Error()), "\n")
	return first
}

// readAppForPaths reads the app without bundling its assets, which would delay a repair.
func (s *step) readAppForPaths(ctx context.Context) (_ *assembly.Assembly, cleanUp func(), _ error) {
	cleanUp, err := s.skipBundling()
	if err != nil {
		return nil, cleanUp, err
	}
	dir, err := s.assembly(ctx, false)
	if err != nil {
		return nil, cleanUp, err
	}
	app, err := assembly.Read(dir)
	return app, cleanUp, err
}

// selectStored selects stacks by name in the chosen environment's account and region.
func (s *step) selectStored(ctx context.Context, names []string, fromPaths bool) error {
	ctx, cancel := s.window.Interruptible(ctx)
	defer cancel()
	err := checkAccount(ctx, s.engine, s.stacks)
	if err != nil {
		return err
	}
	if err := s.engine.CheckNames(names...); err != nil {
		return err
	}
	region := cmp.Or(s.stacks.Region, s.stacks.Chosen[0].Region)
	if region == "" {
		if region, err = storedRegion(ctx, s.engine, names); err != nil {
			return err
		}
	}
	named := statusesOf(ctx, s.engine, names, region)
	guard := s.guard()
	var stored []engine.StackStatus
	if guard.NeedsSurvey(named, fromPaths) {
		if stored, err = topLevelStatuses(ctx, s.engine); err != nil {
			return err
		}
	}
	s.stacks, err = guard.InState(named, guard.Survey(stored), fromPaths)
	return err
}

// topLevelStatuses reads the records of all top-level stacks in state.
func topLevelStatuses(ctx context.Context, e *engine.Engine) ([]engine.StackStatus, error) {
	refs, err := e.StateListDestroyable(ctx)
	if err != nil {
		return nil, err
	}
	return e.Statuses(ctx, slices.DeleteFunc(refs, func(ref state.Ref) bool { return stackname.Nested(ref.Stack) })), nil
}

// statusesOf reads the records of stacks in one region. An unreadable record must not prevent a repair, so it
// counts as absent here. The engine checks each stack again.
func statusesOf(ctx context.Context, e *engine.Engine, names []string, region string) []engine.StackStatus {
	var refs []state.Ref
	for _, name := range names {
		refs = append(refs, state.Ref{Stack: name, Region: region})
	}
	return e.Statuses(ctx, refs)
}

// mayBeStored reports whether each stack has state in a region. A failed listing must not prevent a repair.
func mayBeStored(ctx context.Context, e *engine.Engine, names []string, region string) bool {
	stored, err := e.StateListDestroyable(ctx)
	isAbsent := func(name string) bool {
		return !slices.ContainsFunc(stored, func(ref state.Ref) bool { return ref.Stack == name && ref.Region == region })
	}
	return err != nil || !slices.ContainsFunc(names, isAbsent)
}

// storedRegion returns the region of stacks whose environment declares none.
func storedRegion(ctx context.Context, e *engine.Engine, names []string) (string, error) {
	stored, err := e.StateListDestroyable(ctx)
	if err != nil {
		return "", err
	}
	region, err := selection.StoredRegion(stored, names)
	return cmp.Or(region, e.Region()), err
}

// checkAccount fails unless the credentials are for the account of the chosen environment.
func checkAccount(ctx context.Context, e *engine.Engine, stacks selection.Selection) error {
	account, err := e.Account(ctx)
	if err != nil {
		return err
	}
	return stacks.CheckAccount(account)
}
