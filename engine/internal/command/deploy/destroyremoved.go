package deploy

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/assembly"
	"github.com/org/cdkd-action/engine/internal/model/move"
	"github.com/org/cdkd-action/engine/internal/planning/precheck"
	"github.com/org/cdkd-action/engine/internal/stack/app"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/guide"
)

// A RemovedStack is a top-level stack that has left the app, with the conditions for destroying it.
type RemovedStack struct {
	Name   string
	Region string // if empty, the name must have state in exactly one region
	// Admit returns an error if the stack is still in the app, or is not the caller's. It is required.
	Admit func(run.StackStatus) error
	// Moves is the app's mapping file. A stack is refused while it has a resource that an entry moves elsewhere.
	Moves Moves
	// App has the app's stacks, whose names give the wildcards of that file their values.
	App []*assembly.Stack
	// ApprovedPlan is the digest of an earlier run's plan. Without it, the run only plans.
	ApprovedPlan string
}

// DestroyRemoved destroys one stack from its state, if its plan has the approved digest. The conditions
// and the digest are checked before the stack is locked, and again under the lock. It ignores the
// selection and the prompts of opt. The result is never nil.
func DestroyRemoved(ctx context.Context, env *run.Env, removed RemovedStack, opt DestroyOptions) (*result.Run, error) {
	return execute(ctx, env, "destroy", opt.DryRun, func(ctx context.Context, res *result.Run) error {
		reads, cancel := env.Config.Window.Interruptible(ctx)
		defer cancel()
		store, err := env.Store(reads)
		if err != nil {
			return err
		}
		refs, err := app.FindDestroyable(reads, env, store, app.RecordSelection{Stacks: []string{removed.Name}, Region: removed.Region})
		if err != nil {
			return err
		}
		stacks, err := app.SelectRecorded(reads, env, store, refs)
		if err != nil {
			return err
		}
		planned, digest, err := removed.plan(reads, env, store, stacks.Targets()[0])
		if err != nil {
			return err
		}
		res.PlanDigest = digest
		if opt.DryRun {
			res.Add(planned)
			return nil
		}
		if err := removed.checkDigest(digest); err != nil {
			res.Add(planned)
			return err
		}
		if err := stacks.CheckResponseKeys(reads); err != nil {
			return err
		}
		opt.Consent, opt.removed = nil, &removed
		destroyAll(ctx, stacks, opt, res)
		env.Config.Window.Seal()
		return nil
	})
}

// plan checks the conditions, and returns a result with the plan of the destroy, and its digest.
func (r *RemovedStack) plan(ctx context.Context, env *run.Env, store *state.Store, t *app.Target) (_ *result.Stack, digest string, _ error) {
	s := newStack(newSession(run.New(env, store, "", run.Options{Quiet: true})), t, nil)
	account, err := env.Account(ctx)
	if err != nil {
		return nil, "", err
	}
	status := env.LookUpStatus(ctx, s.checkpoint.Objects)
	if status.Unread != nil {
		return nil, "", status.Unread
	}
	status.Account = account
	if err := r.Admit(status); err != nil {
		return nil, "", err
	}
	// A rename comes first, because the advice on protection and exports would be wrong for it.
	if err := r.checkRenames(ctx, store, t, account); err != nil {
		return nil, "", err
	}
	p, etag, err := (&destroyer{stack: s}).plan(ctx)
	if err != nil {
		return nil, "", adviseOnRemoved(err)
	}
	if err := r.checkMoves(p.Plan, account); err != nil {
		return nil, "", err
	}
	if r.ApprovedPlan == "" {
		risks, unchecked := precheck.Deletes(ctx, p)
		for i := range risks {
			risks[i].Remedy = "restore the stack in the app; " + risks[i].Remedy + "; then remove the stack again"
		}
		s.report.Edit(func(res *result.Stack) { res.Risks, res.Unchecked = risks, unchecked })
	}
	return s.outcome(nil), removalDigest(p.Plan, status, etag), nil
}

// adviseOnRemoved replaces the remedies that need the stack in the app, or further options.
func adviseOnRemoved(err error) error {
	if protected, ok := errors.AsType[*ProtectedError](err); ok {
		return &run.InputError{What: protected.Error(), Next: "restore the stack in the app with terminationProtection: false, deploy it, and remove it again", Page: guide.RemovedStack}
	}
	if inUse, ok := errors.AsType[*InUseError](err); ok {
		return &run.InputError{What: inUse.Error(), Next: "first deploy those stacks without the imports, or destroy them", Page: guide.RemovedStack}
	}
	return err
}

// checkMoves fails if the plan has a resource that the mapping file moves to another top-level stack.
func (r *RemovedStack) checkMoves(p *plan.Plan, account string) error {
	mapping, err := move.FileOf(r.Moves).For(account, p.Region)
	if err != nil {
		return err
	}
	isOutside := func(l plan.Location) bool { return l.TopStack() != p.Stack }
	for in := range plan.All(p) {
		for _, c := range in.Changes {
			from := plan.Location{Stack: in.Stack, LogicalID: c.LogicalID}
			if to := mapping.Follow(from, isOutside); to.Stack != "" && isOutside(to) {
				return &run.InputError{
					What: fmt.Sprintf("the mapping file moves %s to %s, and no deploy has applied that move in %s", from, to, p.Region),
					Next: "deploy " + to.TopStack() + " first; or, to delete the resource, remove its entry", Page: guide.RemovedStack,
				}
			}
		}
	}
	return nil
}

// checkRenames fails if the mapping file has yet to rename the stack to one of the app.
func (r *RemovedStack) checkRenames(ctx context.Context, store *state.Store, t *app.Target, account string) error {
	var inApp []string
	for _, s := range r.App {
		if s.MayBeSame(&assembly.Stack{Name: s.Name, AccountID: account, Region: t.Region}) {
			inApp = append(inApp, s.Name)
		}
	}
	read := func(ctx context.Context, name string) (*state.Record, error) {
		return store.Stack(name, t.Region).View(ctx)
	}
	to, err := move.FileOf(r.Moves).Renames(account, t.Region, inApp...).Unapplied(ctx, read, t.Name)
	if to == "" {
		return err
	}
	return &run.InputError{
		What: fmt.Sprintf("the mapping file renames stack %s to %s, and no deploy has applied that rename in %s", t.Name, to, t.Region),
		Next: "deploy " + to + " first; or, to delete the resources, remove the entry", Page: guide.RemovedStack,
	}
}

func (r *RemovedStack) checkDigest(digest string) error {
	const next = "review the plan, then start the destroy again with approved-plan: "
	switch approved := strings.ToLower(strings.TrimSpace(r.ApprovedPlan)); approved {
	case digest:
		return nil
	case "":
		return &ApprovalError{What: "the destroy needs approval; nothing was deleted", Next: next + digest}
	}
	return &run.PlanChangedError{What: "the current plan is " + digest + ", which is not the approved one; nothing was deleted", Next: next + digest}
}

// checkLocked repeats the checks for a stack that is locked, and that the run has not changed yet. r is nil
// if the destroy needs no approval.
func (r *RemovedStack) checkLocked(ctx context.Context, s *stack) error {
	if r == nil {
		return nil
	}
	_, digest, err := r.plan(ctx, s.env, s.checkpoint.Run.Store, s.target)
	if err != nil || r.checkDigest(digest) == nil {
		return err
	}
	return &run.PlanChangedError{
		What: fmt.Sprintf("stack %s in %s was changed by another run after its plan was approved; nothing was deleted", s.target.Name, s.target.Region),
		Next: "start the destroy again without approved-plan, and review the new plan",
	}
}

// removalDigest hashes the plan of a destroy. Unlike a deploy's digest, it covers the resources that
// unfinished runs left. It also covers the stack's state and latest deploy, so that an approval lapses if
// the stack returns to the app, even without changes.
func removalDigest(p *plan.Plan, status run.StackStatus, etag state.ETag) string {
	lines := []string{fmt.Sprintf("stack %q", []string{status.Account, p.Digest(), string(etag)})}
	if latest := status.Deployments.Latest(); latest != nil {
		lines = append(lines, "deploy "+latest.RunID)
	}
	for in := range plan.All(p) {
		for _, c := range in.Cleanup {
			lines = append(lines, fmt.Sprintf("cleanup %q", []string{in.Stack, c.LogicalID, c.Type, c.PhysicalID, string(c.Action)}))
		}
	}
	slices.Sort(lines)
	sum := sha256.Sum256([]byte(strings.Join(lines, "\n")))
	return hex.EncodeToString(sum[:16])
}
