package cli

import (
	"context"
	"fmt"
	"slices"

	"github.com/org/cdkd-action/ci"
	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/amount"
	"github.com/org/cdkd-action/internal/cli/format"
	"github.com/org/cdkd-action/internal/guide"
	"github.com/org/cdkd-action/internal/stackname"
)

func (s *step) stateRefresh(ctx context.Context) error {
	all, err := s.engine.RefreshObserved(ctx, engine.RefreshOptions{
		RecordSelection: s.stacks.ForState(),
		DryRun:          s.in.DryRun,
	})
	if err != nil && len(all) == 0 {
		return s.refuse(err)
	}
	shown := s.show(format.RefreshedJSON(all), format.RefreshedText(all, s.in.DryRun))
	s.noteUnrefreshed(ctx, all)
	if err != nil {
		return s.refuseAfterOutput(err)
	}
	failed, changed := 0, false
	for _, r := range all {
		if r.Err != nil && err == nil {
			err = r.Err
		} else if r.Err != nil {
			s.surface.Error(s.annotation("Stack "+format.RefText(r.Ref), r.Err))
		}
		for _, row := range r.Resources {
			switch row.Refresh {
			case engine.Refreshed:
				changed = true
			case engine.RefreshFailed:
				failed++
			}
		}
	}
	if err != nil {
		return s.refuseAfterOutput(err)
	}
	s.done(changed && !s.in.DryRun)
	if failed == 0 || shown != nil {
		return shown
	}
	s.surface.Error(ci.Annotation{Title: "cdkd-action", Message: fmt.Sprintf("%s could not be read; the stored baseline is unchanged", amount.Of(failed, "resource")), Page: guide.NotReadable.URL(version)})
	return s.partial(result.ReasonResource)
}

// noteUnrefreshed names the nested stacks of the refreshed ones that were not selected too.
func (s *step) noteUnrefreshed(ctx context.Context, all []engine.RefreshedStack) {
	paths := s.newPathFinder()
	for _, parent := range all {
		for _, r := range parent.Resources {
			child := state.Ref{Stack: stackname.Child(parent.Stack, r.LogicalID), Region: parent.Region}
			isChild := func(other engine.RefreshedStack) bool { return other.Ref == child }
			if r.Type == stackname.NestedType && !slices.ContainsFunc(all, isChild) {
				s.noteNestedLeftOut(ctx, paths, parent.Ref, r.LogicalID)
			}
		}
	}
}

// partial ends a command that only partly succeeded, and sets the step's outputs accordingly. The
// reason is "" if the result is incomplete although nothing failed.
func (s *step) partial(reason result.Reason) error {
	s.set("outcome", string(result.Partial))
	s.set("failure-reason", string(reason))
	s.set("exit-code", fmt.Sprint(result.Partial.ExitCode()))
	return ended(s.in.StepCode(result.Partial, result.Partial.ExitCode()))
}
