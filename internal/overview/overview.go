// Package overview lets the CLI show what a destroy has selected before the first question. The request
// travels in the context, because every field of engine.DestroyOptions is part of the exported API.
package overview

import (
	"context"

	"github.com/org/cdkd-action/engine/result"
)

// A Viewer shows the selected stacks. Each has its account's ID, and either a plan, or a message that
// says why it has none. A stack with neither has no state.
type Viewer func(selected *result.Run)

type key struct{}

// With returns a context that makes a destroy call show.
func With(ctx context.Context, show Viewer) context.Context {
	return context.WithValue(ctx, key{}, show)
}

// Of returns the viewer that ctx carries, or nil.
func Of(ctx context.Context) Viewer {
	show, _ := ctx.Value(key{}).(Viewer)
	return show
}
