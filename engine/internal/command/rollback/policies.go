package rollback

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/org/cdkd-action/engine/internal/command/converge"
	"github.com/org/cdkd-action/engine/internal/model/restype"
	"github.com/org/cdkd-action/engine/internal/model/staterow"
	"github.com/org/cdkd-action/engine/internal/operation/step"
	"github.com/org/cdkd-action/engine/internal/stack/checkpoint"
	"github.com/org/cdkd-action/engine/internal/stack/inventory"
	"github.com/org/cdkd-action/engine/internal/stack/ownership"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/provider"
	"github.com/org/cdkd-action/internal/stackname"
)

var (
	leave  = converge.Decision{Disposal: converge.Skip}
	forget = converge.Decision{Disposal: converge.Forget}
)

// decide returns whether the rollback deletes or retains a resource that the deploy created.
func (s *Stack) decide(in inventory.Instance) inventory.Verdict {
	return step.DecideRollback(s.stack, in)
}

// retainsCreated reports whether the rollback leaves a newly created resource in AWS, for example
// because of its DeletionPolicy.
func (s *Stack) retainsCreated(logicalID string, row *state.Resource) bool {
	return !s.decide(inventory.CurrentOf(logicalID, row)).Deletes()
}

// retainsReplacement reports whether the new resource of a replacement stays in AWS when the
// replacement is undone.
func (s *Stack) retainsReplacement(logicalID string, row *state.Resource) bool {
	return !s.decide(inventory.DeposeUndone(logicalID, row)).Deletes()
}

func (g *goal) deletion(in inventory.Instance) converge.Decision {
	return converge.Decision{Disposal: converge.Delete, Cause: step.Rollback, Row: in.Row, Verdict: g.owner.decide(in)}
}

func (g *goal) noteRemoved(in inventory.Instance) {
	g.owner.family.removed.Add(g.owner.pathOf(in.LogicalID))
}

// createdPolicy is the [converge.Policy] that removes a resource which the failed deploy created.
type createdPolicy struct {
	goal *goal
	op   *state.Operation
}

func (p createdPolicy) Decide(ctx context.Context, in inventory.Instance) (converge.Decision, error) {
	g, id := p.goal, in.LogicalID
	if in.Row.PhysicalID == p.op.PhysicalID && g.deletes(id, in.Row) && g.keepIfNeeded(id, in.Row) {
		return leave, nil
	}
	if err := p.mustStay(in); err != nil {
		return leave, err
	}
	if sharers := g.repairer.Sharers(id, in.Row, g.leaving); sharers != nil || g.inv.Heir(g.router, id, in.Row, nil) != "" {
		// Another logical ID manages the same AWS resource, so the create only overwrote it.
		// Restore its properties instead of deleting it.
		return p.restoreOverwritten(ctx, in.Row, sharers)
	}
	if err := g.repairer.RestoreOtherStacks(ctx, id, in.Row); err != nil {
		return leave, err
	}
	row, err := g.prover.Claims.Cede(ctx, id, in.Row)
	if err != nil {
		return leave, p.transfer(in, err)
	}
	if g.deletes(id, row) {
		return p.deleteIfOwned(ctx, row)
	}
	retain := converge.Decision{Disposal: converge.Orphan, Row: row}
	// A nested stack needs no orphan entry in its parent, because its own state file still lists
	// its resources.
	if row.ResourceType == stackname.NestedType {
		retain.Disposal = converge.Retain
	}
	if !g.owner.retainsCreated(id, row) {
		retain.Reason = "because it is listed in orphan"
	}
	return retain, nil
}

// mustStay returns why a created resource must stay in state, or nil.
func (p createdPolicy) mustStay(in inventory.Instance) error {
	g, id := p.goal, in.LogicalID
	if in.Row.PhysicalID != p.op.PhysicalID {
		return errOtherResource(in.Row)
	}
	if g.scope.deleteErr != nil {
		return skip("not deleted: %v", g.scope.deleteErr)
	}
	if err := g.owner.neededForSecret(id); err != nil || g.scope.excludes(id) {
		return err
	}
	if err := g.stillNeeded(id); err != nil || g.inUse[id] == nil {
		return err
	}
	return g.inUse[id]
}

// restoreOverwritten restores the properties of the resources in logicalIDs. The deploy overwrote
// them with overwriter.Properties when it created the same AWS resource under another logical ID.
func (p createdPolicy) restoreOverwritten(ctx context.Context, overwriter *state.Resource, logicalIDs []string) (_ converge.Decision, skipped error) {
	g := p.goal
	for _, id := range logicalIDs {
		row := g.inv.Row(id)
		g.repairer.RecordOverwrite(id, overwriter)
		actual := row.Clone()
		actual.Properties = overwriter.Properties
		op := &state.Operation{LogicalID: id, ResourceType: row.ResourceType, ChangeType: state.OpUpdate, PhysicalID: row.PhysicalID, Previous: row}
		err := g.revert(ctx, step.Revert{Operation: op, Row: actual, Unsure: true})
		if err == nil {
			g.inv.Apply(inventory.PartialResolved{LogicalID: id}, inventory.Finished{LogicalID: id, ChangeType: state.OpUpdate})
			continue
		}
		if err = fmt.Errorf("it overwrote %s, which was not restored: %w", id, err); !isSkip(err) {
			return leave, err
		}
		skipped = errors.Join(skipped, err)
	}
	return forget, skipped
}

func (p createdPolicy) deleteIfOwned(ctx context.Context, row *state.Resource) (converge.Decision, error) {
	g, id := p.goal, p.op.LogicalID
	row, err := g.restoreExisting(ctx, p.op, row)
	if err != nil {
		return leave, err
	}
	if row == nil {
		p.uncount()
		return forget, nil
	}
	doubt, err := g.prover.Doubt(ctx, id, row, state.RunBegan(g.scope.runID))
	if err != nil {
		return leave, err
	}
	if doubt != "" {
		g.progress.markDisowned(id)
		g.prover.Disown(ctx, id, row, doubt, state.RollbackResourceSkipped, p.op.ChangeType)
		p.uncount()
		return leave, nil
	}
	// The rollback command may run days after the deploy. By then someone else may have recreated
	// the data store under the same name, so check before deleting it.
	if saved := g.stack.AsRead(); !g.sameRun() && saved != nil && row.OwnerTag != "" && plan.HoldsData(row.ResourceType) {
		switch _, sameness, err := g.prover.Successor(ctx, g.owner.cloud.Request(id, row.ResourceType), row, time.UnixMilli(saved.LastModified)); {
		case err != nil:
			return leave, err
		case sameness == provider.Another:
			g.report.Warn("%s (%s) %s: %s; the new resource was left unchanged", id, row.ResourceType, row.PhysicalID, ownership.RecreatedElsewhere)
			return forget, nil
		}
	}
	if g.emptiesKeptStore(row) || g.fillsHeldBucket(row) {
		g.countUndone(p.op)
		return forget, nil
	}
	if kept, err := g.keepIfUsed(ctx, id, row); kept || err != nil {
		return leave, err
	}
	if row.ResourceType == stackname.NestedType {
		if deletable, err := g.prepareNestedDelete(ctx, p.op); !deletable || err != nil {
			return leave, err
		}
	}
	if err := g.repairer.RestoreAssociation(ctx, id, row, g.leaving); err != nil {
		return leave, err
	}
	return g.deletion(inventory.CurrentOf(id, row)), nil
}

// emptiesKeptStore reports whether row is one of the CDK's custom resources whose Delete request
// would empty a bucket or repository that the rollback keeps.
func (g *goal) emptiesKeptStore(row *state.Resource) bool {
	typ, property := restype.ClearedBy(row.ResourceType)
	if typ == "" || row.ResourceType == restype.BucketNotifications {
		return false
	}
	id := g.inv.Heir(g.router, "", staterow.New(typ, row.Properties.String(property), nil), nil)
	mayStay := g.inUse[id] != nil || g.holds(id)
	return id != "" && (!g.wasCreated(id) || g.scope.excludes(id) || mayStay || g.stillNeeded(id) != nil)
}

func (p createdPolicy) Deleted(in inventory.Instance, out step.Outcome) error {
	g := p.goal
	switch {
	case out.Err != nil:
		return p.transfer(in, out.Err)
	case out.Skipped == "":
		g.countUndone(p.op)
		g.noteRemoved(in)
		if !out.Withheld {
			p.warnOfSameID(in)
		}
		return nil
	case in.Row.ResourceType == stackname.NestedType:
		// The nested stack has already reported the resources that it could not delete. Return a
		// failure instead of a SkipError, so that a later rollback tries again.
		return out.Failure()
	case staterow.IsPartialCreate(p.op) && g.inv.Row(in.LogicalID) == nil:
		// The resource that the failed create left behind is listed only in the rollback journal.
		// Return a failure instead of a SkipError, so that the journal keeps that entry.
		return &run.RemedyError{Next: g.owner.loop.Remnants().HandlerRemedy(in.LogicalID), Err: out.Failure()}
	}
	return skip("%s", out.Skipped)
}

func (p createdPolicy) Ended(in inventory.Instance, err error) error {
	p.goal.progress.report(p.op, err)
	if !isSkip(err) {
		return err
	}
	p.goal.progress.markPermanent(in.LogicalID)
	return nil
}

// transfer removes the resource from state if err says that another stack manages it. It returns
// any other error.
func (p createdPolicy) transfer(in inventory.Instance, err error) error {
	owner, moved := errors.AsType[*ownership.ElsewhereError](err)
	if !moved {
		return err
	}
	p.goal.prover.Claims.ReportTransfer(in.LogicalID, in.Row, owner)
	p.goal.stack.Commit(inventory.Removed{LogicalID: in.LogicalID, PhysicalID: in.Row.PhysicalID})
	p.uncount()
	return nil
}

// uncount removes a resource from the deploy's count of creates, after the resource turned out not
// to belong to the stack.
func (p createdPolicy) uncount() {
	if p.goal.sameRun() {
		p.goal.countUndone(p.op)
	}
}

// warnOfSameID warns if a remaining custom resource has the same physical ID and handler as one
// that the rollback deleted. As in CloudFormation, only the handler knows whether the two were the
// same resource.
func (p createdPolicy) warnOfSameID(deleted inventory.Instance) {
	g, row := p.goal, deleted.Row
	if !restype.IsCustom(row.ResourceType) {
		return
	}
	for id, other := range g.inv.All() {
		if g.leaving[id] == nil && other.PhysicalID == row.PhysicalID && other.Properties.String("ServiceToken") == row.Properties.String("ServiceToken") {
			g.report.Warn("%s (%s) has the same ID and handler as %s, which was deleted; if they were the same resource, deploy with recreate: %[1]s",
				id, other.ResourceType, deleted.LogicalID)
		}
	}
}

// deposedPolicy is the [converge.Policy] that deletes a replacement after the original resource is
// back in state. Every error is reported as a run.SkipError, because the delete stays pending for a
// later run.
type deposedPolicy struct {
	goal *goal
	op   *state.Operation
}

func (p deposedPolicy) Decide(ctx context.Context, in inventory.Instance) (converge.Decision, error) {
	if why := p.goal.inUse[in.LogicalID]; why != nil {
		return leave, p.leftBehind(in, why, why.Next)
	}
	if user := p.goal.keptUserOf(in.LogicalID, in.Row); user != "" {
		return leave, p.leftBehind(in, fmt.Errorf("%s uses it", user), "")
	}
	if why := p.goal.stillNeeded(in.LogicalID); why != nil {
		return leave, p.leftBehind(in, why, run.Remedy(why))
	}
	// An earlier rollback may have deleted the replacement, and someone else may have its name now.
	inherited := p.goal.inv.Inherited()
	i := slices.IndexFunc(inherited, func(o inventory.Instance) bool { return o.Undone && o.Same(in) })
	if i >= 0 && !p.goal.sameRun() {
		if gone, err := p.goal.prover.ForgetDeposedIfGone(ctx, inherited[i]); err != nil {
			return leave, err
		} else if gone {
			p.goal.noteRemoved(in)
			return leave, nil
		}
	}
	return p.goal.deletion(in), nil
}

func (p deposedPolicy) Deleted(in inventory.Instance, out step.Outcome) error {
	if owner, moved := errors.AsType[*ownership.ElsewhereError](out.Err); moved {
		p.goal.prover.Claims.ReportTransfer(in.LogicalID, in.Row, owner)
		p.goal.inv.Apply(inventory.Disposed{LogicalID: in.LogicalID, Row: in.Row})
	} else if err := out.Failure(); err != nil {
		return p.leftBehind(in, err, "the next successful deploy or destroy deletes it")
	} else {
		p.goal.noteRemoved(in)
	}
	return nil
}

func (p deposedPolicy) Ended(_ inventory.Instance, err error) error {
	p.goal.progress.report(p.op, err)
	return nil
}

// leftBehind returns the error for a replacement that the rollback could not delete. It also makes
// the rollback keep the resources that the replacement depends on, until a later deploy or destroy
// deletes them all.
func (p deposedPolicy) leftBehind(in inventory.Instance, why error, remedy string) error {
	p.goal.progress.keepResourcesUsedBy(p.op, true, in.Row.Dependencies...)
	if plan.RemovalNeedsConsent(in.Row.ResourceType) {
		remedy = "copy any data that you need from the replacement, because the next successful deploy without it deletes it without asking"
	}
	return &run.SkipError{Reason: fmt.Sprintf("its replacement %s was left behind: %v", in.Row.PhysicalID, why), Next: remedy, Restored: true}
}

// conflictPolicy is the [converge.Policy] that deletes a replacement before the original resource
// is recreated, because both need the same name.
type conflictPolicy struct {
	goal *goal
	kind kind
}

func (p conflictPolicy) Decide(ctx context.Context, in inventory.Instance) (converge.Decision, error) {
	g := p.goal
	if p.kind == conflictingDependent {
		// Record the delete as pending in the state bucket now. goal.writeAhead may have skipped
		// this delete, on the assumption that the replacement would be kept.
		if err := g.stack.Pending.WriteAhead(ctx, checkpoint.DeleteOf(in.LogicalID, in.Row)); err != nil {
			return leave, err
		}
	}
	if g.owner.holdsLiveData(in.LogicalID, in.Row) {
		return leave, skip("its replacement uses the name and stays in the stack, %s", becauseLive)
	}
	if g.owner.retainsReplacement(in.LogicalID, in.Row) {
		return leave, skip("its replacement uses the name and was retained by its UpdateReplacePolicy")
	}
	if doubt, err := g.prover.Doubt(ctx, in.LogicalID, in.Row, state.RunBegan(g.scope.runID)); err != nil {
		return leave, err
	} else if doubt != "" {
		return leave, skip("its replacement uses the name and was not deleted: %s", doubt)
	}
	return g.deletion(inventory.DeposeUndone(in.LogicalID, in.Row)), nil
}

func (p conflictPolicy) Deleted(in inventory.Instance, out step.Outcome) error {
	switch {
	case out.Err != nil:
		return out.Err
	case out.Skipped != "":
		return skip("%s", out.Skipped)
	}
	p.goal.stack.Vacate(in.LogicalID)
	p.goal.noteRemoved(in)
	return nil
}

// Ended ignores a failed delete. When the rollback reaches the operation that created the
// replacement, it retries the delete and reports the error.
func (conflictPolicy) Ended(inventory.Instance, error) error { return nil }
