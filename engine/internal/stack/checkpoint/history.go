package checkpoint

import (
	"cmp"
	"context"
	"time"

	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/stackname"
)

// StartHistory starts recording the run's events. It does nothing for a nested stack, whose events
// go to its parent's history. r supplies the index of earlier runs if Acquire has read it, and may
// be zero.
func (s *Stack) StartHistory(ctx context.Context, command string, start time.Time, r Reading) {
	if s.Parent != nil {
		return
	}
	s.Report.SetHistory(s.Objects.StartRun(ctx, state.RunOptions{
		ID: s.Run.ID, Command: command, Engine: s.Run.Env.Config.Version, Start: start, Index: r.Runs, Histories: r.Presence.Histories,
		Caller: s.Run.Env.CallerText(), CleanupOf: s.Run.CleanupOf,
	}))
}

// FinishHistory writes the run's outcome to its event history in the background. It does nothing
// for a nested stack. The lock can be released during the write, because the index of runs is
// written conditionally and no other run writes this history.
func (s *Stack) FinishHistory(err error) {
	history := s.Report.History()
	if history == nil || s.Parent != nil {
		return
	}
	n := s.Report.ResultSoFar().Counts
	outcome := state.Succeeded
	if err != nil || n.Skipped > 0 {
		outcome = state.Failed
	}
	var failure *state.EventError
	if err != nil {
		failure = s.Report.HistoryError(err)
	}
	counts := &state.Counts{Created: n.Created, Updated: n.Updated, Deleted: n.Deleted, Failed: n.Failed, Skipped: n.Skipped}
	s.history.Go(func() {
		ctx, cancel := s.site.cleanup()
		defer cancel()
		history.Finish(ctx, outcome, counts, failure)
	})
}

// AwaitHistory waits for the write that FinishHistory started.
func (s *Stack) AwaitHistory() { s.history.Wait() }

// PurgeHistory deletes the history of a destroyed stack.
func (s *Stack) PurgeHistory() {
	ctx, cancel := s.site.cleanup()
	defer cancel()
	s.site.warnIf(s.Objects.PurgeEvents(ctx))
}

// LogCommand records who ran a command that changes state without writing an event history, such as
// `state orphan`.
func (s *Stack) LogCommand(logicalIDs ...string) { s.log(state.LoggedCommand{}, logicalIDs) }

// LogMoves records the resources that were moved into, out of or within the stack. runID is that of the
// deploy or refactor that moved them.
func (s *Stack) LogMoves(runID string, moves []plan.Move) {
	entry := state.LoggedCommand{RunID: runID}
	var ids []string
	for _, m := range moves {
		if m.From.Stack != s.Objects.Name && m.To.Stack != s.Objects.Name {
			continue
		}
		entry.Moves = append(entry.Moves, state.LoggedMove{From: m.From.String(), To: m.To.String()})
		for _, l := range []plan.Location{m.From, m.To} {
			if l.Stack == s.Objects.Name {
				ids = append(ids, l.LogicalID)
			}
		}
	}
	if ids != nil {
		s.log(entry, ids)
	}
}

// LogUpdates records a command that set out to update resources in AWS without an event history. updated
// has the names of the properties that it changed, by logical ID.
func (s *Stack) LogUpdates(logicalIDs []string, updated map[string][]string, outcome run.RunOutcome) {
	entry := state.LoggedCommand{Outcome: string(outcome), Updated: map[string][]string{}}
	for id, names := range updated {
		entry.Updated[ResourcePath(s.Objects.Name, id)] = names
	}
	s.log(entry, logicalIDs)
}

func (s *Stack) log(entry state.LoggedCommand, logicalIDs []string) {
	env := s.Run.Env
	if env.Config.Caller.Command == "" || s.Objects.Region == "" {
		return
	}
	entry.RunID, entry.Command, entry.Caller = cmp.Or(entry.RunID, state.NewRunID(time.Now())), env.Config.Caller.Command, env.CallerText()
	for _, id := range logicalIDs {
		entry.Resources = append(entry.Resources, ResourcePath(s.Objects.Name, id))
	}
	ctx, cancel := s.site.cleanup()
	defer cancel()
	if err := s.Objects.LogCommand(ctx, entry); err != nil {
		s.Report.Warn("the command was not added to the stack's history: %v", err)
	}
}

// ResourcePath names a resource within its top-level stack: ID, or Nested/ID.
func ResourcePath(stack, logicalID string) string {
	return stackname.Path(stackname.Child(stack, logicalID))
}
