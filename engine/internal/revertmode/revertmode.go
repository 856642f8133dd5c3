// Package revertmode tells an SDK provider how a rollback wants an update reverted. The mode travels
// in the context, because every field of provider.Request is part of the exported API.
package revertmode

import "context"

// A Mode adjusts one revert. The zero value reverts a completed update like any other update.
type Mode struct {
	// UpdateFailed means that the update to revert did not complete.
	UpdateFailed bool
	// Undeclared has the dotted paths of the values that the revert restores although no template declared them.
	Undeclared []string

	// The remaining fields apply to an ECS service.

	// Restart forces a new deployment, because one that has failed starts no more tasks.
	Restart bool
	// EndEarly ends the wait in the state [Failing] once the deployment's tasks keep failing.
	EndEarly bool
	// TaskFailed, if set, is called at each poll that finds the tasks failing and does not end the wait. limit
	// is the number of failures at which EndEarly ends it.
	TaskFailed func(limit int)
	// Abandoned is the task definition of the release that is being rolled back. The wait fails if the
	// service has returned to it.
	Abandoned string
}

// Failing is the state in which a wait ends because of [Mode.EndEarly].
const Failing = "unable to keep its tasks running"

type key struct{}

// With returns a context that carries m.
func With(ctx context.Context, m Mode) context.Context { return context.WithValue(ctx, key{}, m) }

// Of returns the mode that ctx carries, or the zero value.
func Of(ctx context.Context) Mode {
	m, _ := ctx.Value(key{}).(Mode)
	return m
}
