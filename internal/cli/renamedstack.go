package cli

import (
	"context"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/scaffold"
)

// ownsFormer reports whether a stack that has left the app can only be of this app and of one environment.
func (s *step) ownsFormer(ctx context.Context, environment string, former engine.StackStatus) bool {
	if s.stacks.IsOtherCopy(environment, former.Stack, s.surface.Getenv) {
		return false
	}
	guard := s.guard()
	if !guard.InWorkflow {
		guard.Caller.Repository, guard.Directory = scaffold.Locate(ctx, guard.Directory)
	}
	return guard.OwnsFormer(environment, former)
}

// provesRename reports whether the record of the stack that st seems renamed from shows that it is the same.
func (c moveChooser) provesRename(ctx context.Context, st *result.Stack) bool {
	evidence := st.PossibleRename.Evidence
	if evidence == nil {
		return false
	}
	former := state.Ref{Stack: st.PossibleRename.From, Region: st.Region}
	return c.ownsFormer(ctx, st.Environment, engine.StackStatus{Ref: former, Account: evidence.Account, Deployments: evidence.Deployments})
}
