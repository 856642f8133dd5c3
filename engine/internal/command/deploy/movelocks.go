package deploy

import (
	"context"
	"slices"

	"github.com/org/cdkd-action/engine/internal/model/move"
	"github.com/org/cdkd-action/engine/internal/stack/app"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/routine"
	"github.com/org/cdkd-action/internal/stackname"
)

// movedAtOnce limits the stacks whose objects a move reads or writes at a time. It is high because a cancelled
// run has only seconds to finish its moves and unlock.
const movedAtOnce = 128

// A lockedTree is a top-level stack, followed by those of its nested stacks that a move locks.
type lockedTree struct {
	names  []string
	stacks []*stack // those whose lock was requested
}

type lockedTrees []*lockedTree

// moveLocks locks the stacks that a [move.LoadedEdit] writes.
type moveLocks struct {
	account *app.AccountStacks
	app     move.App
	opt     DeployOptions
	shared  *session
	trees   lockedTrees // in order of name
}

func newMoveLocks(a *app.AccountStacks, planned *move.LoadedEdit, opt DeployOptions) *moveLocks {
	l := &moveLocks{account: a, app: planned.App, opt: opt, shared: newSession(run.New(a.Env, a.Store, "", run.Options{}))}
	byTop := map[string]*lockedTree{}
	for _, name := range planned.Locks() {
		top := stackname.Top(name)
		if byTop[top] == nil {
			byTop[top] = &lockedTree{}
			l.trees = append(l.trees, byTop[top])
		}
		byTop[top].names = append(byTop[top].names, name)
	}
	return l
}

// checkMoveSources is for a dry run, which takes no locks. It applies Config.CheckStack to the stacks that the
// moves would change besides the selected ones.
func checkMoveSources(ctx context.Context, stacks *app.Stacks) error {
	return stacks.EachAccount(func(a *app.AccountStacks) error {
		ctx, cancel := a.Env.Config.Window.Interruptible(ctx)
		defer cancel()
		for _, edit := range a.MoveEdits() {
			for _, name := range edit.Locks() {
				isRenamed := a.Successor(name, edit.App.Region) != nil // LoadMoves has checked it
				if isRenamed || stackname.Nested(name) || slices.Contains(edit.App.Selected, name) {
					continue
				}
				if err := a.Env.CheckStack(ctx, a.Store.Stack(name, edit.App.Region)); err != nil {
					return err
				}
			}
		}
		return nil
	})
}

// take locks all trees. It waits for a tree only while it holds no later one, so two runs cannot wait for each
// other. The caller must release the trees, also after an error.
func (l *moveLocks) take(ctx context.Context) error {
	if err := l.takeTree(ctx, l.trees[0], false); err != nil {
		return err
	}
	rest := l.trees[1:]
	errs := make([]error, len(rest))
	routine.Each(movedAtOnce, rest, func(i int, tree *lockedTree) { errs[i] = l.takeTree(ctx, tree, true) })
	failed := slices.IndexFunc(errs, func(err error) bool { return err != nil })
	if failed < 0 {
		return nil
	}
	if !run.Is[*state.HeldError](errs[failed]) {
		return errs[failed]
	}
	rest[failed:].release(errs[failed])
	for _, tree := range rest[failed:] {
		if err := l.takeTree(ctx, tree, false); err != nil {
			return err
		}
	}
	return nil
}

func (l *moveLocks) takeTree(ctx context.Context, tree *lockedTree, failFast bool) error {
	for _, name := range tree.names {
		s := newStack(l.shared, moveTarget(l.account, name, l.app.Region), nil)
		tree.stacks = append(tree.stacks, s)
		s.checkpoint.State.RecordPaths(func(id string) string {
			return app.PathOf(l.app.Declared[plan.Location{Stack: name, LogicalID: id}])
		})
		if err := s.lockForMove(ctx, l.opt, failFast); err != nil {
			return err
		}
	}
	return nil
}

// release unlocks the trees, nested stacks first. cause is the error that ended the moves, or nil.
func (trees lockedTrees) release(cause error) {
	routine.Each(movedAtOnce, trees, func(_ int, tree *lockedTree) {
		for _, s := range slices.Backward(tree.stacks) {
			s.checkpoint.Registry.ReleaseIfUnused(cause)
			s.checkpoint.Release()
		}
		tree.stacks = nil
	})
}

// logMoves adds the moves to the history, which the stacks of a tree share.
func (trees lockedTrees) logMoves(runID string, moves []plan.Move) {
	routine.Each(movedAtOnce, trees, func(_ int, tree *lockedTree) {
		for _, s := range tree.stacks {
			s.checkpoint.LogMoves(runID, moves)
		}
	})
}

func (trees lockedTrees) byName() lockedStacks {
	locked := lockedStacks{}
	for _, tree := range trees {
		for _, s := range tree.stacks {
			locked[s.target.Name] = s
		}
	}
	return locked
}
