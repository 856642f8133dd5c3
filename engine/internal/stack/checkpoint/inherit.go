package checkpoint

import (
	"context"
	"encoding/base64"
	"strings"

	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/state"
)

// This file passes on what belongs to a renamed stack or a moved resource, but is not in its state file.
// Both stacks must be locked. Each copy can be repeated after an interruption.

// Inherit copies the parameters and the list of retained resources from the stack's former name.
func (s *Stack) Inherit(ctx context.Context, former *Stack) error {
	if former.Presence().Parameters || s.Presence().Parameters {
		parameters, err := former.Objects.ReadParameters(ctx)
		if err == nil {
			err = s.WriteParameters(ctx, parameters)
		}
		if err != nil {
			return err
		}
	}
	return s.Objects.InheritRetained(ctx, former.Objects, s.hasState())
}

// Succeed follows the last state write of a rename. It continues the deployment record of the stack's former
// name, and ends that name's claim to the retained resources. Failures are warnings.
func (s *Stack) Succeed(ctx context.Context, former *Stack) {
	if former.Presence().Retained {
		err := s.Objects.InheritRetained(ctx, former.Objects, true)
		if err == nil {
			err = former.Objects.RetainNothing(ctx)
		}
		s.site.warnIf(err)
	}
	theirs, own := former.reading.Load().Status.Deployments, s.reading.Load().Status.Deployments
	if s.Objects.Top() != s.Objects.Name || theirs.Latest() == nil {
		return
	}
	if own.Latest() == nil || !own.Latest().StartedAt.After(theirs.Latest().StartedAt) {
		s.site.warnIf(s.WriteDeployments(ctx, theirs))
	}
}

// InheritPassword copies the hash of a resource that moves to this stack, if its key depends on its location.
// Without the hash, a handler only gets one more Update, so a failure is a warning.
func (s *Stack) InheritPassword(ctx context.Context, source *Stack, m plan.Move, row *state.Resource) {
	if !s.movesHash(source, m, row) {
		return
	}
	hash, err := source.Objects.ReadPasswordHash(ctx, m.From.LogicalID, row)
	if len(strings.Fields(hash)) == 3 { // the owner is part of the salt
		hash += " " + base64.StdEncoding.EncodeToString([]byte(source.Objects.HashOwner(m.From.LogicalID, row)))
	}
	if err == nil && hash != "" {
		err = s.Objects.WritePasswordHash(ctx, m.To.LogicalID, row, hash)
	}
	s.site.warnIf(err)
}

// ForgetMovedPassword deletes the original of a hash that InheritPassword has copied.
func (s *Stack) ForgetMovedPassword(ctx context.Context, source *Stack, m plan.Move, row *state.Resource) {
	if s.movesHash(source, m, row) {
		s.site.warnIf(source.Objects.WritePasswordHash(ctx, m.From.LogicalID, row, ""))
	}
}

func (s *Stack) movesHash(source *Stack, m plan.Move, row *state.Resource) bool {
	return row != nil && row.PasswordHashed && source.Objects.HashOwner(m.From.LogicalID, row) != s.Objects.HashOwner(m.To.LogicalID, row)
}
