package rollback

import (
	"context"
	"path"
	"sync"

	"github.com/org/cdkd-action/engine/internal/command/converge"
	"github.com/org/cdkd-action/engine/internal/model/staterow"
	"github.com/org/cdkd-action/engine/internal/operation/settle"
	"github.com/org/cdkd-action/engine/internal/stack/app"
	"github.com/org/cdkd-action/engine/internal/stack/checkpoint"
	"github.com/org/cdkd-action/engine/internal/stack/cloud"
	"github.com/org/cdkd-action/engine/internal/stack/inventory"
	"github.com/org/cdkd-action/engine/internal/stack/ownership"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/state"
)

// A Host connects a stack's rollback to the command that runs it.
type Host interface {
	// Loop returns the [converge.Loop] that changes the stack's resources.
	Loop() *converge.Loop
	// Nested returns the Host for rolling back a nested stack. The nested stack is not locked yet.
	Nested(logicalID string) Host
	// MergeIntoParent moves a nested stack's result into its parent's.
	MergeIntoParent()
}

// A Stack rolls back one stack. If several runs are undone, each run is undone by its own [goal]
// value, and all of those values share the Stack.
type Stack struct {
	// EarlierRunsFollow is set if the caller of Automatic goes on to roll back earlier runs. It
	// suppresses the warning that their changes remain.
	EarlierRunsFollow bool

	host   Host
	parent *Stack
	family *family

	loop    *converge.Loop
	stack   *checkpoint.Stack
	inv     *inventory.Inventory
	report  *run.Reporter
	cloud   *cloud.Client
	prover  *ownership.Prover
	settler *settle.Settler

	// reusedIDs holds the custom resources whose handler returned to an ID that an earlier run had replaced. The
	// object with that ID no longer has the properties that the earlier run recorded.
	reusedIDs run.Set[string]

	mu            sync.Mutex
	stuckNested   []string // nested stacks whose automatic rollback was incomplete
	secretHolders []string // resources that were not restored and may hold a new secret
}

// A family holds the rollback data that a top-level stack shares with its nested stacks.
type family struct {
	requested bool            // see [Options.Requested]
	orphans   []user          // created resources that the orphan option keeps; set while planning
	outlook   outlook         // set while planning
	removed   run.Set[string] // the paths of the resources that the rollback has deleted
	timeline  *timeline

	revertFailed bool // the user set that option

	mu sync.Mutex
	// latest holds, by stack name, the progress of the most recent rollback of a run.
	latest map[string]*progress
	// counted holds, by path, how the rollback command has counted each resource that it undid.
	counted map[string]plan.Action
	// retries holds, by their text, the remedies that advise continuing the rollback.
	retries map[string]retryRemedy
	// updates, inspected and kept are described in kept.go.
	updates   map[*state.Operation]runIn
	inspected run.Set[runIn]
	kept      []located
}

// hasRemoved reports whether the rollback deleted the resource at a path, alone or with its nested stack.
func (f *family) hasRemoved(at string) bool {
	for at != "." && !f.removed.Has(at) {
		at = path.Dir(at)
	}
	return at != "."
}

// New returns the rollback of a stack. parent is nil for a top-level stack.
func New(host Host, parent *Stack) *Stack {
	settler := host.Loop().Settler()
	stack := settler.Stack()
	s := &Stack{
		host: host, parent: parent,
		family: &family{
			latest: map[string]*progress{}, counted: map[string]plan.Action{}, retries: map[string]retryRemedy{},
			updates: map[*state.Operation]runIn{}, timeline: newTimeline(),
		},
		loop: host.Loop(), stack: stack, inv: stack.Inventory, report: stack.Report,
		cloud: settler.Cloud(), prover: settler.Prover(), settler: settler,
	}
	if parent != nil {
		s.family = parent.family
	}
	return s
}

func (s *Stack) nested(logicalID string) *Stack { return New(s.host.Nested(logicalID), s) }

// lockNested takes a nested stack's lock without waiting for it.
func (s *Stack) lockNested(ctx context.Context) (checkpoint.Reading, error) {
	return s.stack.Acquire(ctx, state.LockOptions{Operation: "rollback", Subject: s.stack.Subject(), FailFast: true})
}

// load fills the inventory from the state, which may be nil.
func (s *Stack) load(ctx context.Context, record *state.Record) error {
	if err := s.cloud.UseRecord(ctx, record); err != nil {
		return err
	}
	s.prover.SetDesired(app.Removal(s.stack.Target, record))
	s.prover.Enroll()
	return nil
}

// begin reports the start of a rollback, and returns the function that reports its end.
func (s *Stack) begin() (end func()) {
	s.stack.SetCause(checkpoint.Rollback)
	s.report.Observe(run.Event{Kind: run.RollbackStarted})
	s.report.Emit(state.Event{EventType: state.RollbackBegan})
	return func() {
		s.warnOfLateValues()
		s.report.Observe(run.Event{Kind: run.RollbackFinished})
		s.report.Emit(state.Event{EventType: state.RollbackFinished})
	}
}

// inEffect reports whether no rollback has undone a journaled operation yet.
func (s *Stack) inEffect(op *state.Operation) bool {
	row := s.inv.Row(op.LogicalID)
	return op.IDFromError || (row != nil && !staterow.AlreadyUndone(op, row))
}
