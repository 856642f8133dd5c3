package deploy

import (
	"context"
	"time"

	"github.com/org/cdkd-action/engine/internal/stack/app"
	"github.com/org/cdkd-action/engine/internal/stack/ownership"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/analysis/refgraph"
)

// execute runs a command that may change resources. The result is never nil.
func execute(ctx context.Context, env *run.Env, command string, dryRun bool, do func(context.Context, *result.Run) error) (*result.Run, error) {
	start := time.Now()
	res := &result.Run{Command: command, DryRun: dryRun, RunID: state.NewRunID(start), Version: env.Config.Version}
	env.Observe(run.Event{Kind: run.RunStarted, RunID: res.RunID})
	ctx, cancel := env.Config.Window.Context(ctx)
	defer cancel()
	err := env.EndRun(res, do(ctx, res))
	res.Duration = time.Since(start)
	return res, err
}

// A session holds the data that the stacks of one account share during a command.
type session struct {
	run          *run.Run
	peers        *ownership.Peers
	selected     *app.AccountStacks // the account's selected stacks; nil if the command plans no templates
	inRun        []refgraph.Stack   // the run's top-level stacks in all accounts
	purgeHistory bool               // delete the event history of destroyed stacks

	// stacks holds the selected stacks, and earlier holds each stack's state from before this run
	// changed it. Both cover all accounts of the run, and are nil if the command plans no
	// templates.
	stacks  *app.Stacks
	earlier *earlierStates

	// cleanupOf is set if the session only performs the deletes that a deploy postponed because
	// other stacks used the resources. It is the ETag of the state that the deploy saved.
	cleanupOf state.ETag
	// A delete is postponed while other stacks use the resource. released lists the stacks that
	// such deletes no longer wait for.
	released []refgraph.Stack
}

// newSession returns a session for a command that works from state alone.
func newSession(r *run.Run) *session {
	return &session{run: r, peers: ownership.NewPeers(nil, nil)}
}

// templateSessions returns the session of each selected stack, for a command that works from the
// app's templates rather than from state alone. The stacks of one account share a session.
func templateSessions(stacks *app.Stacks, runID string, opt run.Options) map[*app.Target]*session {
	sessions := map[*app.Target]*session{}
	earlier := &earlierStates{records: map[refgraph.Stack]*state.Record{}}
	for _, a := range stacks.Accounts() {
		opt.Described = a.Described()
		s := &session{run: run.New(a.Env, a.Store, runID, opt), peers: ownership.NewPeers(a.Targets, a.Unselected), selected: a, stacks: stacks, earlier: earlier, inRun: stacks.Nodes()}
		for _, t := range a.Targets {
			sessions[t] = s
		}
	}
	return sessions
}
