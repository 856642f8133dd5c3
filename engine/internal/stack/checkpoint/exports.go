package checkpoint

import (
	"context"

	"github.com/org/cdkd-action/engine/state"
)

// IndexExports updates the region's index of exports to match a stack's state. A nil record removes
// the stack from the index.
func IndexExports(ctx context.Context, store *state.Store, ref state.Ref, record *state.Record) error {
	return store.Exports(ref.Region).Update(ctx, ref.Stack, record)
}

// PrepareExports loads the exports index in the background, ahead of its update.
func (s *Stack) PrepareExports(ctx context.Context) {
	s.Background(ctx, s.Run.Store.Exports(s.Target.Region).Prepare)
}

// UpdateExports is IndexExports for this stack, with a warning on failure.
func (s *Stack) UpdateExports(ctx context.Context, record *state.Record) {
	s.site.warnIf(IndexExports(ctx, s.Run.Store, s.Ref(), record))
}

// UpdateExportsOf is UpdateExports for several stacks of this stack's region, by name, in one write.
func (s *Stack) UpdateExportsOf(ctx context.Context, records map[string]*state.Record) {
	s.site.warnIf(s.Run.Store.Exports(s.Target.Region).UpdateAll(ctx, records))
}

// PublishExports makes the exports index match the saved state.
func (s *Stack) PublishExports() {
	ctx, cancel := s.site.cleanup()
	defer cancel()
	s.UpdateExports(ctx, s.State.Written())
}
