package cli

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/org/cdkd-action/ci"
	"github.com/org/cdkd-action/ci/report"
	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/cli/format"
	"github.com/org/cdkd-action/internal/stackname"
)

func (s *step) stateList(ctx context.Context) error {
	ctx, cancel := s.window.Interruptible(ctx)
	defer cancel()
	include, err := s.listedStacks(ctx)
	if err != nil {
		return s.refuse(err)
	}
	if s.in.Long || (s.prefersTables() && !s.in.Tree && !s.in.JSON) {
		return s.showSummaries(ctx, include)
	}
	refs, err := s.engine.StateList(ctx)
	if err != nil {
		return s.refuse(err)
	}
	refs = slices.DeleteFunc(refs, func(ref state.Ref) bool { return !include(ref) })
	if s.in.Tree {
		return s.show(format.TreeJSON(refs), format.TreeText(refs))
	}
	var text strings.Builder
	list := []any{}
	for _, r := range refs {
		text.WriteString(format.RefText(r) + "\n")
		list = append(list, value.NewObject("stackName", r.Stack, "region", format.RegionJSON(r)))
	}
	return s.show(list, text.String())
}

func (s *step) showSummaries(ctx context.Context, include func(state.Ref) bool) error {
	all, err := s.engine.StateSummaries(ctx, include)
	if err != nil {
		return s.refuse(err)
	}
	for _, stack := range all {
		if stack.Err != nil {
			s.surface.Warning(ci.Annotation{Title: "State", Message: stack.Err.Error()})
		}
	}
	if !s.in.Long {
		return s.showTable(format.StatusTable(all, time.Now()))
	}
	all = slices.DeleteFunc(all, func(stack engine.StackSummary) bool { return stack.Stateless })
	return s.show(format.SurveyJSON(all, time.Now()), format.SurveyText(all, time.Now()))
}

// prefersTables reports whether a person reads the result. A script may read the CLI's, also in a workflow.
func (s *step) prefersTables() bool { return s.surface.Terminal() || !s.isCLI }

// showTable prints a table. The Action also makes it the step's summary.
func (s *step) showTable(t report.Table) error {
	if !s.isCLI {
		s.check(s.surface.SetSummary(t.Markdown()))
	}
	s.surface.Print(t.Text())
	return nil
}

// listedStacks returns the test for the stacks that allowed-stacks and stack-region select.
func (s *step) listedStacks(ctx context.Context) (func(state.Ref) bool, error) {
	if s.stacks.Chosen != nil {
		if err := checkAccount(ctx, s.engine, s.stacks); err != nil {
			return nil, err
		}
	}
	var stored []engine.StackStatus
	if s.stacks.Allowed != nil {
		var err error
		if stored, err = topLevelStatuses(ctx, s.engine); err != nil {
			return nil, err
		}
	}
	statuses := map[state.Ref]engine.StackStatus{}
	for _, status := range stored {
		statuses[status.Ref] = status
	}
	guard := s.guard()
	survey := guard.Survey(stored)
	return func(ref state.Ref) bool {
		ref.Stack = stackname.Top(ref.Stack)
		return guard.Lists(engine.StackStatus{Ref: ref, Account: guard.Place.Account, Deployments: statuses[ref].Deployments}, survey)
	}, nil
}
