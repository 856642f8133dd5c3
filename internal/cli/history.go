package cli

import (
	"context"
	"fmt"
	"strings"

	"github.com/org/cdkd-action/ci"
	"github.com/org/cdkd-action/ci/report"
	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/assembly"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/advice"
	"github.com/org/cdkd-action/internal/amount"
	"github.com/org/cdkd-action/internal/cli/format"
	"github.com/org/cdkd-action/internal/environments"
	"github.com/org/cdkd-action/internal/selection"
)

func (s *step) events(ctx context.Context) error {
	ctx, cancel := s.window.Interruptible(ctx)
	defer cancel()
	if s.in.Run != "" {
		return s.runEvents(ctx)
	}
	h, err := s.engine.Events(ctx, s.stacks.Entries[0], s.stacks.Region)
	if err != nil {
		return s.refuse(err)
	}
	paths, stack := s.newPathFinder(), state.Ref{Stack: h.Stack, Region: h.Region}
	if err := checkShown(ctx, s.engine, s.guard(), stack); err != nil {
		return s.refuse(err)
	}
	if s.in.Resources != nil {
		if h, err = s.resourceFilter(paths, stack).history(ctx, h); err != nil {
			return s.refuse(err)
		}
	}
	switch names := s.historyNames(ctx, paths); {
	case s.in.JSON:
		form, err := format.HistoryJSON(h)
		if err != nil {
			return s.refuse(err)
		}
		return s.printJSON(form)
	case s.in.Resources != nil:
		return s.showTable(s.withFormerNames(ctx, format.ResourceHistoryTable(h, s.in.Resources, names), paths, stack))
	case s.prefersTables():
		return s.showTable(s.withFormerNames(ctx, format.HistoryTable(h), paths, stack))
	default:
		s.surface.Print(format.HistoryText(h, names))
		return nil
	}
}

// checkShown refuses the history of a stack whose record names another Stage than the job's.
func checkShown(ctx context.Context, e *engine.Engine, guard selection.Guard, stack state.Ref) error {
	if guard.Allowed == nil || guard.Chosen != nil {
		return nil
	}
	return guard.CheckAllowed(e.Status(ctx, stack))
}

// withFormerNames tells a person where the earlier history of a renamed stack is.
func (s *step) withFormerNames(ctx context.Context, t report.Table, paths *pathFinder, stack state.Ref) report.Table {
	if !s.prefersTables() || paths.record(ctx, stack) == nil {
		return t
	}
	for _, name := range paths.record(ctx, stack).FormerNames {
		command := advice.Command(string(ci.Events), s.formerArgument(paths, name, stack.Region), "--stack-region", stack.Region)
		t.Notes = append(t.Notes, s.adviceInputs("").Complete(
			fmt.Sprintf("Stack %s was renamed. For its history as %s, run %s.", stack.Stack, name, advice.Code(command))))
	}
	return t
}

// formerArgument returns the argument that selects a stack's former name. It has the environment's prefix,
// unless that could select a stack of the app, or be refused as another environment's.
func (s *step) formerArgument(paths *pathFinder, name, region string) string {
	app, err := paths.app()
	if err != nil || s.stacks.Environment() == "" {
		return name
	}
	own := s.stacks.Chosen[0]
	path := assembly.Prefix(own.Name) + name
	stored := environments.Stored{Name: name, Account: s.engine.KnownAccount(), Region: region, FromPath: true}
	if selection.HasStack(app, path) || environments.Rivals(s.stacks.Placed, own, stored) != nil {
		return name
	}
	return path
}

func (s *step) runEvents(ctx context.Context) error {
	h, err := s.engine.RunEvents(ctx, s.stacks.Entries[0], s.stacks.Region, s.in.Run)
	if err == nil {
		err = checkShown(ctx, s.engine, s.guard(), state.Ref{Stack: h.Stack, Region: h.Region})
	}
	if err != nil {
		return s.refuse(err)
	}
	if s.in.JSON {
		form, err := format.EventsJSON(h)
		if err != nil {
			return s.refuse(err)
		}
		return s.printJSON(form)
	}
	text := format.EventsText(h, s.historyNames(ctx, s.newPathFinder()), s.prefersTables())
	s.surface.Print(text)
	if !s.isCLI {
		s.check(s.surface.SetSummary(report.Block("Run " + h.RunID + " of " + h.Stack + "\n" + text)))
	}
	return nil
}

func (s *step) pruneEvents(ctx context.Context) error {
	opt := engine.PruneOptions{
		Region: s.stacks.Region,
		Keep:   state.Retention{Nothing: s.in.All, Newest: s.in.Keep, OlderThan: s.in.OlderThan},
	}
	if !s.in.Yes {
		opt.Consent = func(p *engine.Pruned) bool {
			s.surface.Print(strings.Join(p.Deleted, "\n"))
			return s.confirm(ctx, fmt.Sprintf("Delete the histories of %s of %s (%s), and keep %d?", amount.Of(len(p.Deleted), "run"), p.Stack, p.Region, p.Kept), false)
		}
	}
	p, err := s.engine.PruneEvents(ctx, s.stacks.Entries[0], opt)
	if err != nil {
		return s.refuse(err)
	}
	if p == nil {
		s.done(false)
		return s.show(nil, "declined: nothing was deleted")
	}
	s.done(len(p.Deleted) > 0)
	deleted := value.FromStrings(p.Deleted)
	return s.show(
		value.NewObject("stackName", p.Stack, "region", p.Region, "deleted", deleted, "kept", value.Int(p.Kept)),
		fmt.Sprintf("%s (%s): deleted the histories of %s, kept %d", report.Line(p.Stack), report.Line(p.Region), amount.Of(len(p.Deleted), "run"), p.Kept))
}
