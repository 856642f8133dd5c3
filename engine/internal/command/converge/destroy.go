package converge

import (
	"cmp"
	"context"
	"strings"

	"github.com/org/cdkd-action/engine/internal/operation/step"
	"github.com/org/cdkd-action/engine/internal/stack/checkpoint"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/advice"
	"github.com/org/cdkd-action/internal/routine"
	"github.com/org/cdkd-action/internal/stackname"
)

// Destroy removes every resource of the stack, and then its state file if nothing remains. deleted,
// which may be nil, is called as soon as the state file is gone.
func (l *Loop) Destroy(ctx context.Context, p *plan.Plan, deleted func()) error {
	remains := l.stack.FindRemains(ctx)
	defer remains()
	hadExports := len(l.inv.Header().Exports()) > 0
	err := l.Run(ctx, &empty{loop: l, plan: p})
	if err == nil {
		err = l.destroyOrphanedStacks(ctx)
	}
	if err == nil && len(l.inv.Remaining()) == 0 && !l.report.HasOwnUnaddressed() {
		return l.deleteState(ctx, remains, deleted)
	}
	l.saveRemaining(hadExports)
	l.reportRemaining()
	if !run.Is[*run.ResourcesError](err) {
		return err
	}
	// Some resources could not be deleted. Report them as skipped instead of returning an error, so
	// that the destroy counts as partly successful.
	for _, f := range l.report.ResultSoFar().Failures {
		l.report.Skipped(f.LogicalID, f.Type, f.PhysicalID, f.Message, l.destroyRemedy(f))
	}
	return nil
}

// reportRemaining lists the resources that are still in state, and the others that were not deleted,
// such as replaced ones. It does nothing for a nested stack that a deploy or rollback removes.
func (l *Loop) reportRemaining() {
	if l.stack.Top().Cause() != checkpoint.Destroy {
		return
	}
	var all []result.Remaining
	name := l.stack.Target.Name
	for _, id := range l.inv.Remaining() {
		row := l.inv.Row(id)
		all = append(all, result.Remaining{Stack: name, LogicalID: id, Type: row.ResourceType, PhysicalID: row.PhysicalID})
	}
	l.report.Edit(func(s *result.Stack) {
		for _, u := range s.Unaddressed {
			if u.Stack == name && u.PhysicalID != "" {
				all = run.AppendUnique(all, result.Remaining{Stack: name, LogicalID: u.LogicalID, Type: u.Type, PhysicalID: u.PhysicalID})
			}
		}
		s.Remaining = append(s.Remaining, all...)
	})
}

// destroyOrphanedStacks deletes the state files of nested stacks that were rolled back. Those files
// were kept only to list the resources that the rollback retained.
func (l *Loop) destroyOrphanedStacks(ctx context.Context) error {
	for _, o := range l.inv.Header().Orphans {
		if o.State.ResourceType != stackname.NestedType {
			continue
		}
		_, hasRows, err := checkpoint.Contents(ctx, l.stack.Run.Store, stackname.Child(l.stack.Target.Name, o.LogicalID), l.stack.Target.Region)
		// If the nested stack's state still manages resources, the rollback retained the whole
		// nested stack, so keep its state file.
		if err == nil && !hasRows {
			err = l.executor.Apply(ctx, step.DestroyOrphanedStack{LogicalID: o.LogicalID}).Err
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (l *Loop) saveRemaining(hadExports bool) {
	s := l.stack
	s.Commit()
	var wg routine.Group
	if s.Run.Env.Config.Window.Interrupted() {
		// A cancelled run may be killed soon, so store the pending operations concurrently with the
		// state.
		wg.Go(s.Pending.Seal)
	}
	if s.State.FlushOrWarn() == nil && hadExports {
		s.PublishExports()
	}
	wg.Wait()
	s.Pending.Seal()
	s.Ledger.SettleAtEnd()
	s.State.ReportUnsaved()
}

func (l *Loop) deleteState(ctx context.Context, remains func() *state.Remains, deleted func()) error {
	s := l.stack
	for _, o := range l.inv.Header().Orphans {
		if o.State.ResourceType != stackname.NestedType {
			l.repairer.Apply(ctx, step.Retain{LogicalID: o.LogicalID, Row: o.State})
		}
	}
	// Wait for the last state save before Seal writes the pending file, which records that save's
	// timestamp. Once the create-token ledger is deleted, only that timestamp proves that the
	// pending operations belong to this stack.
	err := s.State.Discard()
	// Update the pending file now, so that Delete below can remove all of the stack's remaining S3
	// objects with the state file.
	s.Pending.Seal()
	if err != nil && !run.Is[*state.RequestError](err) && !run.Is[*state.AccessError](err) {
		return err
	}
	writes, cancel := s.Run.Env.Config.Window.Cleanup(run.CleanupTimeout)
	defer cancel()
	var wg routine.Group
	wg.Go(func() { s.UpdateExports(writes, nil) })
	err = s.Delete(writes, remains(), deleted)
	if err == nil {
		s.Pending.DiscardResponses(writes)
	}
	wg.Wait()
	if err == nil || run.Is[*state.ConflictError](err) {
		return err
	}
	// Deleting the state file failed, so save it without the deleted resources.
	s.Commit()
	if s.State.FlushOrWarn() != nil {
		s.State.ReportUnsaved()
		return &checkpoint.RecordError{Err: err}
	}
	return err
}

func (l *Loop) destroyRemedy(f result.Failure) string {
	remedy := cmp.Or(f.Remedy, "fix the cause of the failure")
	if l.stack.Cause() == checkpoint.Rollback {
		remedy = advice.Then(remedy, "roll back again")
	} else {
		remedy = advice.Then(remedy, "destroy again")
	}
	if f.Action == plan.Delete && !strings.Contains(f.LogicalID, "/") && !l.report.AdvisesOrphan(f) {
		remedy += "; or " + l.prover.OrphanAdvice(f.LogicalID)
	}
	if l.report.RemedyNeedsLock(f.Remedy) {
		return l.report.NeedsLock(remedy)
	}
	return remedy
}
