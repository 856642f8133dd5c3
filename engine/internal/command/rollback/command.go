package rollback

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"github.com/org/cdkd-action/engine/internal/operation/settle"
	"github.com/org/cdkd-action/engine/internal/stack/app"
	"github.com/org/cdkd-action/engine/internal/stack/checkpoint"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/engine/state"
)

// Options govern the rollback command. Resources of nested stacks are named Nested/Resource.
type Options struct {
	RevertFailed bool     // also revert failed operations
	Orphan       []string // resources to leave in AWS as they are
	// DropFailed, if set, makes the command only remove these failed operations from the rollback
	// journal, without rolling anything back.
	DropFailed []string
	// Consent, if set, is asked to confirm the plan.
	Consent  func(stack string, p *plan.Plan) bool
	LockWait time.Duration
	// Requested is set if the user ran the rollback command, and not if a deploy undoes earlier runs.
	Requested bool
}

// Command locks the stack and undoes its failed and interrupted deploys, newest first.
func (s *Stack) Command(ctx context.Context, opt Options) error {
	start := time.Now()
	defer s.report.Edit(func(r *result.Stack) { r.Duration = time.Since(start) })
	s.report.Observe(run.Event{Kind: run.StackStarted})
	s.stack.SetCause(checkpoint.Rollback)
	s.family.requested, s.family.revertFailed = opt.Requested, opt.RevertFailed
	reads, cancel := s.stack.Run.Env.Config.Window.Interruptible(ctx)
	defer cancel()
	defer s.stack.Release()
	reading, journal, err := s.lockAndRead(reads, opt.LockWait)
	if err != nil {
		return err
	}
	lastJournaled := journal.Segments[len(journal.Segments)-1].Timestamp
	if reading, err = s.settler.Settle(reads, reading, settle.Resume); err != nil {
		return err
	}
	// Settle may have changed the journal while resolving pending operations, so read it again.
	if s.stack.Pending.Loaded() {
		if journal, err = s.stack.Objects.ReadUndoable(reads); err != nil {
			return err
		}
		journal = cmp.Or(journal, &state.Journal{})
	}
	s.settler.ReportUnresolved()
	if err := s.checkIndependent(reads, journal); err != nil {
		return err
	}
	record := cmp.Or(reading.Record, state.NewRecord(s.stack.Target.Name, s.stack.Target.Region))
	if err := s.load(reads, record); err != nil {
		return err
	}
	if err := checkOrphans(journal, opt.Orphan); err != nil {
		return err
	}
	if len(opt.DropFailed) > 0 {
		if err = s.dropFailed(reads, journal, opt.DropFailed); err == nil {
			s.stack.LogCommand(opt.DropFailed...)
		}
		return err
	}
	if err := s.settler.CheckResponseKey(reads); err != nil {
		return err
	}
	if err := s.checkReaders(reads, record, journal); err != nil {
		return err
	}

	s.loadLiveFlag(journal)
	in := scope{orphan: opt.Orphan, revertFailed: opt.RevertFailed}
	p, err := s.plan(reads, record, journal, in, nil)
	s.prover.SetDesired(&app.Desired{Plan: p})
	if err != nil || s.family.outlook.refuseBrokenReferences(s.report) || !s.confirm(reads, p, journal, opt) {
		return err
	}
	if err := s.settler.Unconfirmed.SetAsideForRollback(reads, journal); err != nil {
		return err
	}
	s.stack.StartHistory(ctx, "rollback", start, checkpoint.Reading{})
	s.stack.State.Open(ctx, reading.ETag, record)
	s.settler.EmitHistory()
	if err = s.undoJournal(ctx, journal, in); err == nil {
		s.settler.Unconfirmed.ReportUnjournaled(reads, lastJournaled)
		s.warnOfUnjournaledReplacements(opt.Orphan)
	}
	s.reportDeletedStores()
	s.stack.Pending.Seal()
	s.stack.FinishHistory(err)
	return err
}

// Preview reports what Command would do. It takes no lock, resolves no pending operation and writes
// nothing. unfinished means that the stack has a lock or pending operations.
func (s *Stack) Preview(ctx context.Context, opt Options, unfinished bool) error {
	if err := s.stack.Registry.Look(ctx); err != nil {
		return err
	}
	record, err := s.loadUnlocked(ctx)
	if err != nil {
		return err
	}
	journal, err := s.stack.Objects.ReadUndoable(ctx)
	if err != nil {
		return err
	}
	if journal == nil && unfinished {
		return UnfinishedRunError(s.stack.Objects)
	}
	if err := s.checkJournal(record, journal); err != nil {
		return err
	}
	record = cmp.Or(record, state.NewRecord(s.stack.Target.Name, s.stack.Target.Region))
	if err := cmp.Or(s.checkIndependent(ctx, journal), s.cloud.Identify(ctx, record), checkOrphans(journal, opt.Orphan)); err != nil {
		return err
	}
	if err := s.checkReaders(ctx, record, journal); err != nil {
		return err
	}
	s.loadLiveFlag(journal)
	p, err := s.plan(ctx, record, journal, scope{orphan: opt.Orphan, revertFailed: opt.RevertFailed}, nil)
	if err != nil || s.family.outlook.refuseBrokenReferences(s.report) {
		return err
	}
	s.family.outlook.foreseeHeldStores(ctx)
	s.report.Observe(run.Event{Kind: run.StackPlanned, Plan: p})
	for _, text := range s.family.outlook.warnings(s.report) {
		s.report.Warn("%s", text)
	}
	s.report.Edit(func(r *result.Stack) { r.Plan, r.Changed = p, p.Changed() })
	return nil
}

// lockAndRead locks the stack and returns its state and rollback journal. It returns an error if
// there is nothing to roll back.
func (s *Stack) lockAndRead(ctx context.Context, wait time.Duration) (checkpoint.Reading, *state.Journal, error) {
	reading, err := s.stack.Acquire(ctx, state.LockOptions{
		Operation: "rollback", Wait: wait,
		Waiting: func(held *state.HeldError) { s.report.Observe(run.Event{Kind: run.LockWaiting, Text: held.Error()}) },
	})
	if err != nil {
		return reading, nil, err
	}
	if err := s.stack.Registry.CheckOrClaim(ctx); err != nil {
		return reading, nil, err
	}
	if reading, err = s.stack.Confirm(ctx, reading); err != nil {
		return reading, nil, err
	}
	journal, err := s.stack.Objects.ReadUndoable(ctx)
	if err != nil {
		return reading, nil, err
	}
	if journal == nil && (s.stack.Lock.TookOver() || checkpoint.ReadUnfinished(ctx, s.stack.Objects, reading.Presence)) {
		return reading, nil, UnfinishedRunError(s.stack.Objects)
	}
	return reading, journal, s.checkJournal(reading.Record, journal)
}

// confirm shows the plan and reports whether to carry it out.
func (s *Stack) confirm(ctx context.Context, p *plan.Plan, journal *state.Journal, opt Options) bool {
	if opt.Consent != nil {
		s.family.outlook.foreseeHeldStores(ctx)
	}
	s.report.Observe(run.Event{Kind: run.StackPlanned, Plan: p})
	for _, segment := range journal.Segments {
		if segment.RoleARN != "" && segment.RoleARN != s.stack.Run.Env.Config.RoleARN {
			s.report.Warn("the deploy being rolled back used role %s, but this run does not", segment.RoleARN)
		}
	}
	if opt.Consent != nil {
		for _, text := range s.family.outlook.warnings(s.report) {
			s.report.Observe(run.Event{Kind: run.Warning, Text: text}) // not for the result, where they would be outdated
		}
	}
	confirmed := opt.Consent == nil || opt.Consent(s.stack.Target.Name, p)
	if !confirmed {
		s.report.Notice("not rolled back: declined")
	}
	s.report.Edit(func(r *result.Stack) { r.Plan, r.Changed = p, confirmed })
	return confirmed
}

// warnOfUnjournaledReplacements warns of unfinished replacements that were not rolled back because
// the run that made them wrote no rollback journal. It stays silent if the rollback has reported
// other problems.
func (s *Stack) warnOfUnjournaledReplacements(orphans []string) {
	var ids []string
	for _, in := range s.inv.Inherited() {
		if slices.Contains(orphans, in.LogicalID) {
			continue
		}
		if in.Reason == state.LeftReplaced && !in.Undone && !s.inv.InUse(in.LogicalID, in.Row) && !s.inv.IsDisposed(in.Row) && s.inv.AccountsFor(in.Row) {
			ids = run.AppendUnique(ids, in.LogicalID)
		}
	}
	if ids != nil && len(s.report.ResultSoFar().Unaddressed) == 0 {
		s.report.Warn("replacements by an earlier run without a rollback journal are not rolled back (%s); "+
			"the replaced resources remain until a deploy succeeds", strings.Join(ids, ", "))
	}
}
