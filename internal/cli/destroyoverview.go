package cli

import (
	"context"

	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/overview"
)

const askedInTurn = "Each stack is destroyed as soon as you confirm it.\n"

// withOverview makes a destroy list its stacks and their data stores before it asks, followed by note.
func (s *step) withOverview(ctx context.Context, note string) context.Context {
	return overview.With(ctx, func(selected *result.Run) {
		s.printColored(s.surface.TextOptions().DestroyOverview(selected) + "\n" + note)
	})
}
