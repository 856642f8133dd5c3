package rollback

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"sync"

	"github.com/org/cdkd-action/engine/internal/model/restype"
	"github.com/org/cdkd-action/engine/internal/model/staterow"
	"github.com/org/cdkd-action/engine/internal/model/undoorder"
	"github.com/org/cdkd-action/engine/internal/operation/step"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/graph"
)

// errRunAlone means that an undo must start again when no other is running, because it has to
// recreate its resource or delete others.
var errRunAlone = errors.New("the operation cannot run concurrently")

// An attempt tracks the undo of one update, replacement or delete.
type attempt struct {
	*undoorder.Step
	task  string
	tries int
	err   error // the error of the last try, which has not been reported yet
	seen  int   // the number of steps that had succeeded when the last try began
	// awaitsPolicy is set during a first try, if a policy that the resource needs has yet to be reverted.
	awaitsPolicy bool
}

// A schedule undoes the updates and replacements of one run, in the order of package undoorder.
type schedule struct {
	goal     *goal
	policies []*undoorder.Step // the reverts of roles' policies

	mu     sync.Mutex
	undone []*undoorder.Step // in the order of completion
}

// undoChanges tries every step once. Some resources need their dependencies restored first, so it
// then retries the failed steps in the opposite order, for as long as a retry may succeed.
func (g *goal) undoChanges(ctx context.Context) {
	segment := undoorder.Segment{
		Completed: g.operations, Failed: g.failedUpdates, Attempted: graph.Edges{},
		Services: g.findServices(ctx), Attached: g.findAttachments(),
	}
	for _, op := range g.failedUpdates {
		segment.Attempted[op.LogicalID] = g.attemptedDependencies(op.LogicalID)
	}
	var attempts []*attempt
	after, opposite := graph.Edges{}, graph.Edges{}
	for i, step := range undoorder.Of(segment, g.inv.Rows()) {
		a := &attempt{Step: step, task: strconv.Itoa(i)}
		attempts = append(attempts, a)
		for _, j := range step.After {
			after.Add(a.task, attempts[j].task)
			opposite.Add(attempts[j].task, a.task)
		}
	}
	s := &schedule{goal: g}
	for _, a := range attempts {
		if restype.IsRolePolicy(a.Op.ResourceType) && a.Op.ChangeType == state.OpUpdate {
			s.policies = append(s.policies, a.Step)
		}
	}
	order := slices.Clone(attempts)
	for slices.ContainsFunc(order, s.due) {
		s.pass(ctx, order, after)
		slices.Reverse(order)
		after, opposite = opposite, after
	}
	for _, a := range attempts {
		if a.Failed {
			g.progress.reportFailed(a.Op, a.err)
		} else {
			g.progress.report(a.Op, a.err)
		}
	}
	for _, step := range s.undone {
		if step.Failed {
			g.revertedFailures = append(g.revertedFailures, step.Op)
		} else {
			g.reverted = append(g.reverted, step.Op)
		}
	}
}

// pass tries the attempts that are due. One that runs alone does not count against the concurrency
// limit, because it may wait for deletes that do.
func (s *schedule) pass(ctx context.Context, rest []*attempt, after graph.Edges) {
	for len(rest) > 0 {
		if rest[0].Alone || s.goal.stopped() {
			_ = s.try(ctx, rest[0]) // its only error is errRunAlone
			rest = rest[1:]
			continue
		}
		end := slices.IndexFunc(rest, func(a *attempt) bool { return a.Alone })
		if end < 0 {
			end = len(rest)
		}
		rest = append(s.together(ctx, rest[:end], after), rest[end:]...)
	}
}

// together tries attempts concurrently, and returns those that have yet to run.
func (s *schedule) together(ctx context.Context, attempts []*attempt, after graph.Edges) (waiting []*attempt) {
	g := s.goal
	tasks := make([]graph.Task, len(attempts))
	for i, a := range attempts {
		tasks[i] = g.owner.task(a.task, a.Op, func(ctx context.Context) error { return s.try(ctx, a) })
	}
	pace := g.stack.Run.Pace(g.stack.Stop())
	pace.KeepGoing = true
	g.concurrent = true
	outcomes := graph.Run(ctx, tasks, after, pace)
	g.concurrent = false
	for _, a := range attempts {
		outcome := outcomes[a.task]
		a.Alone = errors.Is(outcome.Err, errRunAlone)
		if outcome.Err != nil && !a.Alone {
			panic(outcome.Err) // the task panicked
		}
		if outcome.Status != graph.Succeeded {
			waiting = append(waiting, a)
		}
	}
	return waiting
}

// task returns a task that counts against the concurrency limit of op's service.
func (s *Stack) task(id string, op *state.Operation, do func(context.Context) error) graph.Task {
	return graph.Task{ID: id, API: s.stack.Run.API(s.stack.Target.Region, op.ResourceType), Cost: restype.Duration(op.ResourceType), Run: do}
}

// try runs an attempt if it is due. It keeps a failure in the attempt, so that other steps continue.
func (s *schedule) try(ctx context.Context, a *attempt) error {
	if !s.due(a) {
		return nil
	}
	g, seen := s.goal, len(s.undoneSince(0))
	if rival := g.rivalOf(a); rival != "" {
		if g.concurrent {
			return errRunAlone
		}
		g.removeEarly(ctx, rival)
	}
	a.awaitsPolicy = a.tries == 0 && s.policyIsDue(a)
	undo := g.tryCompleted
	if a.Failed {
		undo = g.tryFailed
	}
	record := tryRecord{
		began: g.owner.family.timeline.now(), forced: g.revertOf(a).Mode.Restart,
		repeated: !a.Failed && staterow.AlreadyUndone(a.Op, g.inv.Row(a.Op.LogicalID)),
	}
	undone, err := undo(ctx, a)
	if errors.Is(err, errRunAlone) {
		return err
	}
	record.undone = undone
	g.noteTry(a.Step, record)
	if g.awaitsRestart(a) && step.TasksFailed(a.err) {
		g.restartsDue.Add(-1)
	}
	a.tries, a.err, a.seen = a.tries+1, err, seen
	if g.awaitsRestart(a) {
		g.noteFailedRollout(a)
	}
	if undone {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.undone = append(s.undone, a.Step)
	}
	return nil
}

// due reports whether an attempt is untried, or has failed and may succeed now.
func (s *schedule) due(a *attempt) bool {
	switch g := s.goal; {
	case a.tries == 0:
		return true
	case a.err == nil, g.stopped():
		return false
	case a.EarlyFor != nil && a.tries == 1, g.rivalOf(a) != "", step.LacksGrant(a.err):
		return true
	case errors.Is(a.err, errAfterRestart):
		return g.restartsDue.Load() == 0
	case g.awaitsRestart(a): // after a timeout, only another revert can have changed the outcome
		return step.TasksFailed(a.err) || len(s.undoneSince(a.seen)) > 0
	}
	return slices.ContainsFunc(s.undoneSince(a.seen), func(undone *undoorder.Step) bool {
		return (slices.Contains(a.Needs, undone) && !isReplacement(a.Op)) || s.goal.unblocks(undone.Op, a)
	})
}

// policyIsDue reports whether a policy among the recorded dependencies of an updated resource has yet to be
// reverted.
func (s *schedule) policyIsDue(a *attempt) bool {
	if a.Op.Previous == nil || isReplacement(a.Op) {
		return false
	}
	undone := s.undoneSince(0)
	return slices.ContainsFunc(s.policies, func(policy *undoorder.Step) bool {
		return !slices.Contains(undone, policy) && s.goal.unblocks(policy.Op, a)
	})
}

func (s *schedule) undoneSince(count int) []*undoorder.Step {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.undone[count:]
}

// stopped reports whether the run was cancelled or has lost the stack.
func (g *goal) stopped() bool {
	return run.IsClosed(g.stack.Stop()) || run.IsClosed(g.stack.Run.Env.Config.Window.Draining())
}
