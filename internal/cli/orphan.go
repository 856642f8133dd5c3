package cli

import (
	"context"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/internal/cli/format"
)

func (s *step) orphanPaths(ctx context.Context) error {
	sel, err := s.selectionAndState(ctx)
	if err != nil {
		return s.refuse(err)
	}
	opt := engine.OrphanPathOptions{
		Selection: sel, Paths: s.stacks.Entries, Region: s.stacks.Region, DryRun: s.in.DryRun, Force: s.in.Force,
	}
	if !s.in.Yes {
		opt.Consent = func(o *engine.OrphanedPaths) bool {
			s.surface.Print(format.OrphanedText(o, "to remove from state"))
			return s.confirm(ctx, "Remove from state and leave the resources in AWS?", false)
		}
	}
	o, err := s.engine.OrphanPaths(ctx, opt)
	if err != nil {
		return s.refuse(err)
	}
	if o.Declined {
		s.surface.Print("declined: nothing was changed")
		s.done(false)
		return nil
	}
	s.done(!s.in.DryRun)
	done := "removed from state"
	if s.in.DryRun {
		done = "to remove from state"
	}
	return s.show(format.OrphanedJSON(o), format.OrphanedText(o, done))
}
