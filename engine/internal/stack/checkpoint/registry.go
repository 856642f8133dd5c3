package checkpoint

import (
	"context"
	"errors"

	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/stackname"
)

// Registry is the stack's entry in the stack registry, which ties its name to one state prefix. The
// results of lookups are cached.
type Registry struct {
	site
	store  *state.Store
	marker *state.Registry
}

// Reset discards the cached registry lookups. No other call may be in progress.
func (r *Registry) Reset() { r.marker = r.objects.Registry() }

// TopLevel returns the entry of a nested stack's top-level stack, and otherwise r. A nested stack is
// not registered, so its own entry passes every check.
func (r *Registry) TopLevel() *Registry {
	if !stackname.Nested(r.objects.Name) {
		return r
	}
	top := *r
	top.objects = r.store.Stack(r.objects.Top(), r.objects.Region)
	top.Reset()
	return &top
}

// Claim registers the name of a new stack.
func (r *Registry) Claim(ctx context.Context) error { return r.marker.Claim(ctx) }

// CheckOrClaim returns an error if the stack's name is registered to another state prefix, or if that
// cannot be determined. It registers the name if no prefix uses it.
func (r *Registry) CheckOrClaim(ctx context.Context) error { return r.marker.CheckOrClaim(ctx) }

// CheckOrClaimUncached is like CheckOrClaim, but neither uses nor changes the cache.
func (r *Registry) CheckOrClaimUncached(ctx context.Context) error {
	return r.objects.Registry().CheckOrClaim(ctx)
}

// Look is like CheckOrClaim, but never writes to the stack registry.
func (r *Registry) Look(ctx context.Context) error { return r.marker.Look(ctx) }

// ReleaseIfUnused removes the registry entry that this run added, if the run failed before it
// changed anything. cause is the run's error.
func (r *Registry) ReleaseIfUnused(cause error) {
	if cause == nil || errors.Is(cause, run.ErrDeferred) || !r.marker.Claimed() {
		return
	}
	r.ReleaseAbandoned()
}

// ReleaseAbandoned removes the registry entry of a first deploy that recorded no resource.
func (r *Registry) ReleaseAbandoned() {
	ctx, cancel := r.cleanup()
	defer cancel()
	r.warnIf(r.marker.ReleaseUnused(ctx))
}
