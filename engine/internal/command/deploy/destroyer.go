package deploy

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/org/cdkd-action/engine/internal/model/staterow"
	"github.com/org/cdkd-action/engine/internal/operation/settle"
	"github.com/org/cdkd-action/engine/internal/stack/app"
	"github.com/org/cdkd-action/engine/internal/stack/checkpoint"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/analysis/refgraph"
	"github.com/org/cdkd-action/internal/guide"
	"github.com/org/cdkd-action/internal/iosync"
	"github.com/org/cdkd-action/internal/routine"
)

// A destroyer takes one top-level or nested stack through a destroy.
type destroyer struct {
	stack        *stack
	stateDeleted func() // called once the state file is deleted; may be nil
	// consented is the stack's state as it was shown when the user confirmed the destroy. It is nil
	// if there was no prompt.
	consented *state.Record
	removed   *RemovedStack // nil unless a digest has approved the destroy
}

// destroy locks the stack, deletes its resources and state, and releases the lock.
func (d *destroyer) destroy(ctx context.Context) error {
	s, cp := d.stack, d.stack.checkpoint
	reads, cancel := s.env.Config.Window.Interruptible(ctx)
	defer cancel()
	defer cp.Release()
	r, err := cp.Acquire(reads, state.LockOptions{Operation: state.Destroying, Subject: cp.Subject(), FailFast: true})
	if err != nil {
		return err
	}
	if err := d.removed.checkLocked(reads, s); err != nil {
		return err
	}
	if r, err = s.settler.Settle(reads, r, settle.Cancel); err != nil {
		return err
	}
	if r, err = d.confirm(reads, r); err != nil {
		return err
	}
	if r.Record == nil {
		return d.cleanUpAbsent(reads, r.Presence)
	}
	p, err := s.planRemoval(reads, r.Record)
	if err != nil {
		return err
	}
	if err := s.settler.CheckResponseKey(reads); err != nil {
		return err
	}
	if err := s.settler.Unconfirmed.SetAside(reads); err != nil {
		return err
	}
	for _, c := range p.Changes {
		if cp.Cause() == checkpoint.Rollback && c.DeletionPolicy == "RetainExceptOnCreate" {
			c.Action = plan.Delete
		}
	}
	s.report.Observe(run.Event{Kind: run.StackPlanned, Plan: p})
	s.setPlan(p, true)
	return d.apply(ctx, r, p)
}

// confirm returns the stack's current state and checks that the stack may be destroyed. r was read
// while the lock was still being acquired, so confirm verifies it, concurrently with the other
// checks, and reads the state again if it has changed. It may claim the stack's name in the registry.
func (d *destroyer) confirm(ctx context.Context, r checkpoint.Reading) (checkpoint.Reading, error) {
	s, cp := d.stack, d.stack.checkpoint
	cp.Registry.Reset()
	checkRegistry := iosync.OnceValue(func() error { return cp.Registry.CheckOrClaim(ctx) })
	checkImporters := iosync.OnceValue(func() error { return d.checkImporters(ctx, r.Record, nil) })
	var wg routine.Group
	if r.Record != nil {
		wg.Go(func() { _ = checkRegistry() })
	}
	if d.mayHaveImporters(r.Record) {
		wg.Go(func() { _ = checkImporters() })
	}
	wg.Go(func() { s.settler.Unconfirmed.Open(ctx, r) })
	err := cp.Objects.Confirm(ctx, r.ETag)
	wg.Wait()
	if run.Is[*state.ConflictError](err) {
		if r, err = s.settler.Reload(ctx, r, settle.Cancel); err == nil {
			s.settler.Unconfirmed.Open(ctx, r)
		}
	}
	if err != nil {
		return r, err
	}
	s.settler.ReportUnresolved()
	// Do not tell the user about resources that may not be ready yet, because they are about to be
	// deleted.
	s.report.Edit(func(res *result.Stack) { res.Unawaited = nil })

	// A stack without a state file may still have other objects to clean up, such as pending
	// operations. They are left by a first deploy that was killed before it saved state, or by a
	// destroy that was killed near its end.
	if r.Record == nil && !app.HasRemnants(r.Presence) {
		return r, nil
	}
	r.Record = s.orEmpty(r.Record)
	if err := cmp.Or(d.checkProtection(r.Record), d.checkConsent(r.Record), cp.Objects.Own(r.Record)); err != nil {
		return r, err
	}
	if err := checkRegistry(); err != nil || !d.mayHaveImporters(r.Record) {
		return r, err
	}
	return r, checkImporters()
}

func (d *destroyer) apply(ctx context.Context, r checkpoint.Reading, p *plan.Plan) error {
	s, cp := d.stack, d.stack.checkpoint
	s.checkpoint.StartHistory(ctx, "destroy", time.Now(), r)
	cp.State.Open(ctx, r.ETag, r.Record)
	if err := s.settler.Repairer().RecallUnfinished(ctx); err != nil {
		cp.FinishHistory(err)
		return err
	}
	// Process the rollback journal first. It may be the only record of a resource that a failed
	// create left behind.
	if r.Presence.Journal {
		s.loop.SettleJournal(ctx)
	}
	cp.PurgeLockVersions(ctx)
	recovered, stopped := s.settler.Unconfirmed.RecoverForDestroy(ctx)
	if len(recovered) > 0 {
		p.Changes = app.Removal(s.target, cp.Inventory.Record()).Plan.Changes
	}
	err := cmp.Or(s.loop.Destroy(ctx, p, d.stateDeleted), stopped)
	cp.FinishHistory(err)
	if s.session.purgeHistory && err == nil && len(s.report.ResultSoFar().Unaddressed) == 0 {
		cp.AwaitHistory()
		cp.PurgeHistory()
	}
	return err
}

// cleanUpAbsent handles the destroy of a stack that has no state. It removes what an earlier
// destroy may have left: entries in the exports index and, if requested, the event history.
func (d *destroyer) cleanUpAbsent(ctx context.Context, present state.Presence) error {
	cp := d.stack.checkpoint
	if err := cp.Registry.Look(ctx); run.Is[*state.RegisteredError](err) {
		return err // the stack does have state, under another state prefix
	}
	cp.Report.Notice("no state found for the stack in %s, in bucket %s%s", cp.Target.Region, cp.Run.Store.Bucket(), d.otherRegions(ctx))
	cp.UpdateExports(ctx, nil)
	if cp.Lock.TookOver() { // a killed run may have registered the stack
		cp.Registry.ReleaseAbandoned()
	}
	if d.stack.session.purgeHistory && (!present.Listed || len(present.Histories) > 0) {
		cp.PurgeHistory()
	}
	return nil
}

// otherRegions returns a clause that names the other regions in which the stack has state, or "".
func (d *destroyer) otherRegions(ctx context.Context) string {
	if d.stack.parent != nil {
		return ""
	}
	target, store := d.stack.target, d.stack.checkpoint.Run.Store
	regions, _ := store.Regions(ctx, target.Name) // only a hint depends on them
	regions = slices.DeleteFunc(regions, func(region string) bool {
		if region == target.Region {
			return true
		}
		present, _ := store.Stack(target.Name, region).Presence(ctx)
		return !present.Listed || !present.Record // a destroyed stack keeps its history
	})
	if len(regions) == 0 {
		return ""
	}
	return "; it has state in " + strings.Join(regions, ", ")
}

func (d *destroyer) mayHaveImporters(record *state.Record) bool {
	nested := d.stack.parent != nil
	// A nested stack needs its own check for stacks that import its exports only if a deploy
	// removes it. In a destroy, the check of the top-level stack's importers covers it.
	if record == nil || (nested && d.stack.session.selected == nil) {
		return false
	}
	return staterow.HasNested(record) || (record.Outputs.Len() > 0 && (!nested || len(record.Exports()) > 0))
}

// checkImporters fails if any stack but the ignored ones imports from this stack or its
// nested stacks. It warns of stacks that only read outputs.
func (d *destroyer) checkImporters(ctx context.Context, record *state.Record, ignored []refgraph.Stack) error {
	s := d.stack
	self := s.target.Node(s.env)
	references, err := app.ReferencesTo(ctx, s.env, self, s.orEmpty(record).FormerNames...)
	if err != nil {
		return err
	}
	if importers := references.Outside(ignored).Importers(); importers != nil {
		return &InUseError{self.Name, importers}
	}
	for _, text := range destroyWarnings(self, references, s.session.inRun) {
		// The same warning may have been shown already, before the confirmation prompt.
		if !slices.Contains(s.report.ResultSoFar().Warnings, text) {
			s.report.Warn("%s", text)
		}
	}
	return nil
}

// checkProtection enforces termination protection if the app declares it or the stack was last
// deployed with it. record may be nil.
func (d *destroyer) checkProtection(record *state.Record) error {
	t := d.stack.target
	on := t.Protected || (record != nil && record.TerminationProtection)
	if on && !d.stack.session.run.Options.RemoveProtection {
		return &ProtectedError{t.Name}
	}
	return nil
}

// checkConsent fails if the state has a resource that the confirmation prompt did not show.
func (d *destroyer) checkConsent(record *state.Record) error {
	if d.consented == nil {
		return nil
	}
	for _, id := range record.LogicalIDs() {
		if row := d.consented.Row(id); row == nil || row.PhysicalID != record.Row(id).PhysicalID {
			return &run.InputError{
				What: fmt.Sprintf("stack %s in %s has changed since the confirmation prompt: %s is new", d.stack.target.Name, d.stack.target.Region, id),
				Next: "rerun destroy and review the resources to delete",
				Page: guide.PlanChanged,
			}
		}
	}
	return nil
}

// reportRefusal turns an error that blocks the destroy, such as termination protection, into the
// outcome Partial: nothing failed, but the user has to act first. It returns other errors
// unchanged.
func (d *destroyer) reportRefusal(err error) error {
	s := d.stack
	switch {
	case run.Is[*state.RegisteredError](err), run.Is[*state.UnansweredError](err):
		s.report.Result().Reason = result.ReasonRegistry
	case run.Is[*ProtectedError](err), run.Is[*InUseError](err):
	case errors.Is(err, run.ErrLockLost), run.Is[*state.ConflictError](err): // another run has taken over
	default:
		return err
	}
	s.report.Unaddressed("", "", "", err.Error(), run.Remedy(err))
	s.report.Result().Page = s.env.PageURL(err)
	return nil
}
