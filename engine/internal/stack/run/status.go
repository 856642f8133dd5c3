package run

import (
	"cmp"
	"context"

	"github.com/org/cdkd-action/engine/state"
)

// A StackStatus records which repository deploys a stack, and whether its state file is missing.
type StackStatus struct {
	state.Ref
	Account     string
	Deployments state.Deployments // the top-level stack's deployments since it was last destroyed
	// Owner is the repository and workflow run that last deployed the stack. It is zero if no
	// workflow has deployed it or it has been destroyed.
	Owner   state.Origin
	Missing *state.MissingError
	Unread  error // a read error; if set, the fields above may be incomplete
	// Successor is set if the mapping file renames the stack or its top-level stack. The app then lacks it.
	Successor Successor
	// Declared is set for a plan, whose run may cover several environments or another branch's app.
	Declared Declaration
}

// A Declaration says where an app has a stack. Its fields are those of assembly.Stack.
type Declaration struct{ Environment, DisplayName string }

// A Successor is the stack of the app that a renamed stack becomes.
type Successor struct{ Name, Environment string }

// ReadStatus reads a stack's status. present says which of the stack's files exist in the state
// bucket.
func (e *Env) ReadStatus(ctx context.Context, objects *state.Stack, present state.Presence) StackStatus {
	s, nested := StackStatus{Ref: state.Ref{Stack: objects.Name, Region: objects.Region}, Account: e.AccountID()}, objects.Top() != objects.Name
	checked := e.Config.CheckStack != nil
	if present.Deployments || (nested && checked) {
		s.Deployments, s.Unread = objects.ReadDeployments(ctx)
	}
	if s.Unread == nil && checked {
		own := s.Deployments
		if nested {
			own = state.Deployments{}
		}
		s.Missing, s.Unread = objects.Missing(ctx, present, own)
	}
	if latest := s.Deployments.LatestCommit(); latest != nil && (present.Record || s.Missing != nil) {
		s.Owner = latest.Origin
	}
	if !present.Record && !nested && s.Deployments.LatestSuccess() != nil {
		s.Deployments.Entries = nil
	}
	return s
}

// CheckStatus passes s to Config.CheckStack and returns an error if that rejects the stack.
// Warnings go to warn, which may be nil.
func (e *Env) CheckStatus(s StackStatus, warn func(format string, args ...any)) error {
	if e.Config.CheckStack == nil {
		return nil
	}
	if err := s.Unread; err != nil && !Is[*state.AccessError](err) && !Is[*state.MalformedError](err) && !Is[*state.VersionError](err) {
		// Fail, because a transient read error must not let a command bypass Config.CheckStack.
		return err
	}
	warnings, refusal := e.Config.CheckStack(s)
	if refusal == nil && warn != nil {
		for _, w := range warnings {
			warn("%v; %s", w, Remedy(w))
		}
	}
	return refusal
}

// LookUpStatus lists a stack's files in the state bucket and then calls [Env.ReadStatus].
func (e *Env) LookUpStatus(ctx context.Context, objects *state.Stack) StackStatus {
	present, err := objects.Presence(ctx)
	if err != nil {
		return StackStatus{Ref: state.Ref{Stack: objects.Name, Region: objects.Region}, Unread: err}
	}
	return e.ReadStatus(ctx, objects, present)
}

// CheckStack reads a stack's status and applies Config.CheckStack to it. It logs each warning once.
func (e *Env) CheckStack(ctx context.Context, objects *state.Stack) error {
	if e.Config.CheckStack == nil {
		return nil
	}
	status := e.LookUpStatus(ctx, objects)
	if status.Unread != nil {
		return e.CheckStatus(status, e.WarnOfOmission)
	}
	return e.CheckStatus(status, e.WarnConfig)
}

// MissingStates returns the stacks whose state file is missing. It searches the store's prefix, or
// every prefix if wholeBucket is set.
func (e *Env) MissingStates(ctx context.Context, store *state.Store, wholeBucket bool) (all []StackStatus, _ error) {
	if e.Config.CheckStack == nil {
		return nil, nil
	}
	candidates, err := store.Stateless(ctx, wholeBucket)
	for _, objects := range candidates {
		s := e.LookUpStatus(ctx, objects)
		if s.Missing != nil {
			all = append(all, s)
		}
		err = cmp.Or(err, s.Unread)
	}
	return all, err
}
