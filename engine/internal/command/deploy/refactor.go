package deploy

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"github.com/org/cdkd-action/engine/internal/model/move"
	"github.com/org/cdkd-action/engine/internal/model/staterow"
	"github.com/org/cdkd-action/engine/internal/stack/app"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/advice"
	"github.com/org/cdkd-action/internal/routine"
)

// Moves lists resources to move in state. The zero value moves nothing.
type Moves = move.Moves

// ParseMoves reads a mapping file in the format of cdk refactor's override file.
func ParseMoves(body []byte) (Moves, error) {
	file, err := move.Parse(body)
	return move.MovesOf(file), err
}

func loadMoves(ctx context.Context, m Moves, stacks *app.Stacks) error {
	return stacks.EachAccount(func(a *app.AccountStacks) error { return a.LoadMoves(ctx, move.FileOf(m), nil) })
}

// RefactorOptions configure Refactor.
type RefactorOptions struct {
	app.Selection
	Parameters map[string]string // stack parameters, needed only to expand macros
	Moves      Moves
	DryRun     bool
	NoMacros   bool
	LockWait   time.Duration
	// Consent, if set, is given the planned moves before anything is moved, and reports whether to
	// proceed.
	Consent func(preview *result.Run) bool
}

// Refactor applies the moves that involve the selected stacks and recovers their
// interrupted moves. It changes only the state. The result is never nil.
func Refactor(ctx context.Context, env *run.Env, opt RefactorOptions) (*result.Run, error) {
	res := &result.Run{Command: "refactor", DryRun: opt.DryRun, Version: env.Config.Version}
	ctx, cancel := env.Config.Window.Interruptible(ctx)
	defer cancel()
	stacks, err := app.Open(ctx, env, opt.Selection, opt.Parameters)
	if err != nil {
		return res, env.EndRun(res, err)
	}
	if err := stacks.ExpandMacros(ctx, opt.NoMacros); err != nil {
		return res, env.EndRun(res, err)
	}
	err = stacks.EachAccount(func(a *app.AccountStacks) error {
		recorded, err := a.Store.Recorded(ctx)
		if err != nil {
			return err
		}
		return a.LoadMoves(ctx, move.FileOf(opt.Moves), recorded)
	})
	if err != nil {
		return res, env.EndRun(res, err)
	}
	planned := &result.Run{Command: res.Command, DryRun: true, Version: res.Version}
	for _, t := range stacks.Targets() {
		a := stacks.AccountOf(t)
		s := t.NewResult(a.Env)
		s.Plan, s.Outcome = &plan.Plan{Stack: t.Name, Region: t.Region, Moves: a.Moves(t)}, result.NoChange
		if s.Plan.Changed() {
			s.Changed, s.Outcome = true, result.Success
		}
		planned.Add(s)
	}
	if opt.DryRun {
		if err := checkMoveSources(ctx, stacks); err != nil {
			return res, env.EndRun(res, err)
		}
		return planned, nil
	}
	if planned.Changed() && opt.Consent != nil && !opt.Consent(planned) {
		return res, env.EndRun(res, nil)
	}
	moved, err := applyMoves(ctx, stacks, state.NewRunID(time.Now()), DeployOptions{LockWait: opt.LockWait}, nil)
	if err != nil {
		moved.reportStop(stacks, res, err)
		return res, env.EndRun(res, err)
	}
	res.Stacks, res.Outcome = planned.Stacks, planned.Outcome
	moved.report(stacks, res)
	return res, nil
}

// applyMoves returns the moves that it completed, also with an error.
func applyMoves(ctx context.Context, stacks *app.Stacks, runID string, opt DeployOptions, approved approvals) (savedMoves, error) {
	var mu sync.Mutex
	saved := savedMoves{}
	err := stacks.EachAccount(func(a *app.AccountStacks) error {
		for _, edit := range a.MoveEdits() {
			moves, err := applyEdit(ctx, a, edit, runID, opt, approved)
			mu.Lock()
			saved.add(a, edit.App.Region, moves)
			mu.Unlock()
			if err != nil {
				return err
			}
		}
		return nil
	})
	return saved, err
}

// applyEdit locks the stacks, checks that the planned moves are still valid, and writes them to
// state. An approved plan is bound to the ETag of its state file. applyEdit gives those plans
// the new ETags, so that the moves do not invalidate the approval, even if another run wrote the
// same moves first.
func applyEdit(ctx context.Context, a *app.AccountStacks, planned *move.LoadedEdit, runID string, opt DeployOptions, approved approvals) (completed []plan.Move, err error) {
	ctx, cancel := a.Env.Config.Window.Interruptible(ctx)
	defer cancel()
	names, locks := planned.Locks(), newMoveLocks(a, planned, opt)
	defer func() { locks.trees.release(err) }()
	if err := locks.take(ctx); err != nil {
		return nil, err
	}
	current, err := move.Load(ctx, a.Store, planned.App, names)
	if err != nil {
		return nil, err
	}
	unapproved := func(name string) bool {
		return slices.Contains(planned.App.Selected, plan.Location{Stack: name}.TopStack()) && current.ETags[name] != planned.ETags[name] &&
			(slices.Equal(current.Moves, planned.Moves) || !current.SameResult(planned, name))
	}
	if !current.Completes(planned) || (approved != nil && slices.ContainsFunc(names, unapproved)) {
		return nil, &run.PlanChangedError{What: "another run changed the state after the moves were planned", Next: "review the new plan and run the command again"}
	}
	if ctx.Err() != nil {
		return nil, context.Cause(ctx)
	}
	// A signal does not stop the writes, because a half-written move blocks all changes to both
	// stacks.
	writing, cancel := a.Env.Config.Window.Cleanup(time.Duration(len(current.Writes)+len(names)+1) * run.CleanupTimeout)
	defer cancel()
	locked := locks.trees.byName()
	if err := locked.beforeWrites(writing, current); err != nil {
		return nil, err
	}
	if saved, err := locked.write(writing, current); err != nil {
		return current.Completed(saved), err
	}
	locked.afterWrites(writing, current)
	locks.trees.logMoves(runID, current.Moves)
	for name, s := range locked {
		if p := approved[s.target]; p != nil {
			p.etag = current.ETags[name]
		}
	}
	for _, m := range current.Moves {
		locked[m.To.Stack].report.Observe(run.Event{Kind: run.Notice, LogicalID: m.To.LogicalID, Type: m.Type, Text: "moved from " + m.From.String()})
	}
	return current.Moves, nil
}

// write sends an edit's writes, and updates its ETags. It returns what it saved, also with an error.
func (locked lockedStacks) write(ctx context.Context, edit *move.LoadedEdit) (move.Records, error) {
	saved := move.Records{}
	for _, round := range edit.Writes {
		for _, s := range locked {
			if err := s.checkpoint.Lock.Assure(ctx); err != nil {
				return saved, err
			}
		}
		etags, errs := make([]state.ETag, len(round)), make([]error, len(round))
		routine.Each(movedAtOnce, round, func(i int, w move.Write) {
			etags[i], errs[i] = locked[w.Stack].checkpoint.State.Replace(ctx, edit.ETags[w.Stack], nil, w.Record)
		})
		for i, w := range round {
			if errs[i] == nil {
				edit.ETags[w.Stack], saved[w.Stack] = etags[i], w.Record
			}
		}
		if err := cmp.Or(errs...); err != nil {
			return saved, err
		}
	}
	return saved, nil
}

// adviseRefactorBeforeImport completes a plan's advice to import a resource at the destination of a
// move. The plan assumes the move but does not save it, so the import alone would block the move.
func (s *stack) adviseRefactorBeforeImport(failures []result.Failure) {
	const note = "if you choose the import below, first save the planned moves with"
	for i, f := range failures {
		imported := advice.Imported(f.Remedy)
		importsAtDestination := slices.ContainsFunc(s.session.selected.Moves(s.target), func(m plan.Move) bool { return slices.Contains(imported, m.To.LogicalID) })
		if importsAtDestination && s.session.run.Options.DryRun && s.refactorAdvised.Add(i) {
			failures[i].Remedy = note + " " + advice.Code(advice.Command("refactor", s.target.AdvisedSelection(s.session.run.Options.Router)...)) + "\n" + f.Remedy
		}
	}
}

// moveTarget returns the Target of a stack that resources move from or to. The stack need not be in
// the app.
func moveTarget(a *app.AccountStacks, name, region string) *app.Target {
	for _, t := range slices.Concat(a.Targets, a.Unselected) {
		if t.Name == name && t.Region == region {
			return t
		}
	}
	return &app.Target{Name: name, Region: region, Successor: a.Successor(name, region).AsSuccessor()}
}

// lockForMove locks the stack and checks that no newer commit has been deployed to it. For a new
// stack it also runs the checks of a first deploy. The deploy itself will skip them, because the
// move gives the stack a state file.
func (s *stack) lockForMove(ctx context.Context, opt DeployOptions, failFast bool) error {
	r, err := s.checkpoint.Acquire(ctx, state.LockOptions{Operation: "refactor", Wait: opt.LockWait, FailFast: failFast, Waiting: s.reportLockWait})
	s.checkpoint.SetReading(r)
	if err == nil && staterow.IsEmpty(r.Record) && s.target.Template != nil {
		err = s.prover.RefuseCloudFormationStack(ctx)
	}
	deployed := s.target.Template != nil || s.target.Successor.Name != ""
	if err == nil && deployed && opt.Revision.MayFollow != nil {
		err = s.checkRevision(ctx, opt.Revision, r.Status)
	}
	if err != nil {
		return err
	}
	return s.checkpoint.Registry.CheckOrClaim(ctx)
}

// checkRevision refuses to deploy a commit if a newer one was deployed while this run waited for
// the lock.
func (s *stack) checkRevision(ctx context.Context, revision Revision, status run.StackStatus) error {
	// Denied access to the deployment record is not an error here. openDeployment warns of it
	// later.
	if err := status.Unread; err != nil && !run.Is[*state.AccessError](err) {
		return err
	}
	return revision.check(ctx, s.target.Name, status.Deployments)
}
