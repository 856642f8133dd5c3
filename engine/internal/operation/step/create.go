package step

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/org/cdkd-action/engine/internal/model/restype"
	"github.com/org/cdkd-action/engine/internal/model/staterow"
	"github.com/org/cdkd-action/engine/internal/stack/checkpoint"
	"github.com/org/cdkd-action/engine/internal/stack/cloud"
	"github.com/org/cdkd-action/engine/internal/stack/inventory"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/provider"
	"github.com/org/cdkd-action/internal/provider/cloudcontrol"
	"github.com/org/cdkd-action/internal/routine"
	"github.com/org/cdkd-action/internal/stackname"
)

// Create creates a resource of the template. Get one from [Executor.PrepareCreate].
type Create struct {
	Definition
	Request   *provider.Request
	Replaces  *state.Resource // the resource being replaced, or nil
	NameFreed bool            // a resource with the same name was just deleted
}

// PrepareCreate reserves the resource's name against the other stacks of the run, and records the
// create in the create-token ledger. Call release after the step, when other stacks can see the new
// state entry.
func (x *Executor) PrepareCreate(ctx context.Context, d Definition, replaces *state.Resource) (s Create, release func(), err error) {
	req := x.cloud.Request(d.Change.LogicalID, d.Change.Type)
	req.Properties, req.Masked, req.Fresh, req.Foreign = d.plaintext(), d.Resolved.Masked, x.stack.Fresh, d.Foreign
	x.prover.Names.Set(req)
	req.KeepRemnant = KeepsRemnant(x.stack, req, d.DeletionPolicy)
	s = Create{Definition: d, Request: req, Replaces: replaces}
	if release, err = x.prover.Claims.TakeName(ctx, d.Change, req.Properties); err != nil {
		return s, nil, err
	}
	admit := func() error {
		if err := x.prover.AdmitAdoption(ctx, d.Change, req); err != nil {
			return err
		}
		return x.writeAheadCreate(ctx, s)
	}
	if err := routine.Try(admit); err != nil {
		release()
		return s, nil, err
	}
	if req.Held && replaces == nil && plan.HoldsData(req.Type) && !x.inventory.HasEarlierCreate(req.LogicalID) {
		x.report.Warn("%s (%s) reuses the existing %s. Settings that the app does not declare, such as rules that expire data, may remain; check them in AWS", req.LogicalID, req.Type, req.Name)
	}
	if s.ProvisionedBy() == state.ByCloudControl {
		if entry, _ := x.stack.Ledger.Sent(ctx, req.LogicalID); entry.OwnStack { // an earlier run sent this create through CloudFormation, so resume it there
			s.Decision, _ = x.router.Recorded(req.LogicalID, req.Type, state.ByCloudFormation)
		}
	}
	return s, release, nil
}

// IsNew reports whether physicalID, the result of a search for this create's resource, is a new
// resource. The search can also find the resource being replaced, if that has the same identifying
// properties.
func (s Create) IsNew(physicalID string) bool {
	return physicalID != "" && !staterow.SameInstance(s.Replaces, staterow.New(s.Change.Type, physicalID, s.stored()))
}

func (s Create) apply(ctx context.Context, x *Executor, effects SideEffects) Outcome {
	c, req := s.Change, s.Request
	x.dropDeletedWithSameName(ctx, req)
	earlier := s.mayReturnEarlierStore(ctx, x)
	answered := x.stack.State.Expect()
	defer answered()
	resumeListing := x.prover.Finder.SuspendListing(c.Type)
	defer resumeListing()
	var early, created provider.Created
	req.Made = func(resource provider.Created) {
		early = resource
		s.record(x, x.IncompleteRow(s.Definition, resource))
		resumeListing()
		answered()
	}
	if err := s.recordSending(ctx, x); err != nil {
		x.stack.Ledger.End(c.LogicalID, c.Type, "", run.ErrNotStarted)
		return Outcome{Err: err}
	}
	pending := x.stack.Pending.Begin(req, s.pendingCreate(x))
	err := x.perform(ctx, eventOf(c.Action, req).changing(c), x.cloud.TimeoutVia(c.Type, s.ProvisionedBy()), func(ctx context.Context, call permit) (_ string, err error) {
		send := func() (provider.Created, error) {
			p := x.creator(s.Decision, s.NameFreed || x.inventory.DeletedFirst(c.LogicalID) != nil)
			return createSender{x: x, step: s, call: call, provider: p, pending: pending, early: &early}.send(ctx, effects)
		}
		if created, err = send(); s.mayFallBack(x, err) {
			if err = s.fallBack(ctx, x, pending); err == nil {
				created, err = send()
			}
		}
		return created.PhysicalID, err
	})
	resumeListing()
	if errors.Is(err, run.ErrNotStarted) {
		x.stack.Ledger.End(c.LogicalID, c.Type, "", err)
		return Outcome{Err: err}
	}
	created = orPartial(created, err)
	if run.Is[*routine.PanicError](err) {
		created = early
	}
	if found := s.findAfterFailure(ctx, x, pending, created, err); found != nil {
		pending.End(nil)
		found.Earlier = found.Earlier || earlier
		return Outcome{Found: found}
	}
	pending.End(err)
	x.stack.Ledger.End(c.LogicalID, c.Type, created.PhysicalID, err)
	x.prover.Finder.NoteCreated(ctx, req, created.PhysicalID)
	x.cloud.RememberSent(c.LogicalID, cmp.Or(created.PhysicalID, staterow.FailedCreateID(c.LogicalID, err)), s.Resolved)
	if stabilizing, ok := errors.AsType[*provider.SettlingError](err); ok {
		s.record(x, s.stabilizingRow(x, created, stabilizing.Unput))
	}
	return s.finish(ctx, x, created, earlier, err)
}

// recordSending stores what lets a later run take this create's resource for the stack's own.
func (s Create) recordSending(ctx context.Context, x *Executor) error {
	if s.Preexisting {
		return nil
	}
	return x.prover.Intents.RecordSending(ctx, s.Change, s.Request, s.Resolved, x.prover.Places(s.Change, s.plaintext()))
}

// mayFallBack reports whether a create can be sent again through the CloudFormation provider
// because Cloud Control does not support its type. Such a rejected request has created nothing. A plan
// cannot predict this fallback, and the create keeps its time limit instead of the hour that other
// resources of that provider get.
func (s Create) mayFallBack(x *Executor, err error) bool {
	rejection, ok := errors.AsType[*cloudcontrol.UnsupportedTypeError](err)
	if !ok || !provider.HasCode(rejection.Err, "UnsupportedActionException") {
		return false
	}
	_, allowed := x.router.Fallback(s.Change.Type)
	return allowed && (s.Replaces == nil || s.Replaces.ResourceType != s.Change.Type)
}

// fallBack routes the create to the CloudFormation provider, and records that in the create-token
// ledger before it is sent.
func (s *Create) fallBack(ctx context.Context, x *Executor, pending *checkpoint.Operation) error {
	c := s.Change
	if err := x.prover.Intents.UseOwnStack(ctx, c, s.Request); err != nil {
		return err
	}
	s.Decision, _ = x.router.Fallback(c.Type)
	pending.Amend(func(op *state.OpenOperation) { op.ProvisionedBy, op.ClientToken = s.ProvisionedBy(), s.Request.Token })
	x.notice(c.LogicalID, c.Type, "", "Cloud Control does not support this type; creating it through CloudFormation")
	return nil
}

// orPartial returns created, or the partly created resource that err describes if created has no
// physical ID.
func orPartial(created provider.Created, err error) provider.Created {
	if partial, ok := errors.AsType[*provider.PartialError](err); ok && created.PhysicalID == "" {
		return partial.Made
	}
	return created
}

func (s Create) pendingCreate(x *Executor) state.OpenOperation {
	op := s.pendingEntry(state.OpCreate, s.Replaces)
	op.Replacing, op.ClientToken, op.Name = s.Replaces != nil, s.Request.Token, s.Request.Name
	if op.Name != "" {
		op.NameOrigin = "declared"
		if plan.PhysicalName(x.stack.Target.Name, s.Change.LogicalID, s.Change.Type, s.plaintext()).Generated {
			op.NameOrigin = "generated"
		}
	}
	return op
}

// findAfterFailure searches for the resource of a create that failed without a clear response, and
// returns the step that adopts it, or nil. Without this search a rollback would leave the resource
// behind.
func (s Create) findAfterFailure(ctx context.Context, x *Executor, pending *checkpoint.Operation, created provider.Created, err error) *Adopt {
	// Search by ownership tag again. The earlier run's create may still have been in progress
	// during the search that preceded this step.
	if run.Is[*run.UnresolvedError](err) && x.prover.Intents.Resumes(s.Change) {
		if id, _, _ := x.prover.Finder.Tagged(ctx, s.Request); s.IsNew(id) {
			return new(x.PrepareAdopt(s, id, true))
		}
	}
	if err != nil && created.PhysicalID == "" {
		if id := x.prover.Finder.AfterFailure(ctx, s.Request, pending.Entry(), err); s.IsNew(id) {
			return new(x.PrepareAdopt(s, id, false))
		}
	}
	return nil
}

// record puts the created resource's entry in state and starts to save it.
func (s Create) record(x *Executor, row *state.Resource) {
	x.stack.Commit(inventory.Created{LogicalID: s.Change.LogicalID, Row: row, Replaces: s.Replaces})
	if x.reusesDeposedID(s.Change.LogicalID, row) {
		x.inventory.Apply(inventory.Freed{LogicalID: s.Change.LogicalID, Row: row})
	}
}

// reusesDeposedID reports whether a newly created resource has the same ID as a different, older
// resource that awaits deletion. An earlier run must then have deleted the older resource without
// recording that.
func (x *Executor) reusesDeposedID(logicalID string, row *state.Resource) bool {
	deposed := x.inventory.InheritedRow(logicalID, row, time.Time{})
	if deposed == nil || row.OwnerTag == "" || row.OwnerTag == deposed.OwnerTag {
		return false
	}
	driver := x.router.Driver(row.ResourceType)
	mayReturnExisting := staterow.IsUpsert(x.router, row) || (driver != nil && driver.Resource().Idempotent)
	return !mayReturnExisting
}

// stabilizingRow returns the state entry for a new resource when the run stops waiting for it to
// stabilize. deferred lists the properties that were to be set after the wait. The mutable ones are
// omitted from the entry, so that the next deploy's update applies them. [Await] applies the
// immutable ones.
func (s Create) stabilizingRow(x *Executor, created provider.Created, deferred []string) *state.Resource {
	deferred = slices.DeleteFunc(deferred, restype.FixedProperties(x.router, s.Change.Type, s.Change.Desired).Has)
	s.Resolved = cloud.WithoutDropped(s.Resolved, provider.Decision{Dropped: deferred})
	row := x.finalRow(s.Definition, nil, created)
	row.Unready = true
	return row
}

// finish records the end of a create. A resource that exists despite a failure is recorded as
// created in the rollback journal, so that a rollback deletes it. earlier means that another run
// may have created it.
func (s Create) finish(ctx context.Context, x *Executor, created provider.Created, earlier bool, err error) Outcome {
	c, old := s.Change, s.Replaces
	op := s.journalEntry(state.OpCreate, created.PhysicalID, nil)
	if err == nil {
		s.record(x, x.finalRow(s.Definition, nil, created))
	}
	if old != nil && (err == nil || created.PhysicalID != "") {
		x.inventory.Apply(inventory.Replaced{Op: op, Old: old, Policy: s.UpdateReplacePolicy})
	}
	switch {
	case err == nil:
		x.savePassword(ctx, s.Definition)
		x.report.Unawaited(c.LogicalID, c.Type, created.PhysicalID, created.Unsettled)
		x.journalCreate(op, earlier)
		x.report.Done(c.LogicalID, s.count)
		if old == nil || x.inventory.DeletedFirst(c.LogicalID) != nil {
			x.endStaleOperations(c.LogicalID, created.PhysicalID)
		}
		return Outcome{Created: created}
	case created.PhysicalID != "":
		x.journalCreate(op, earlier)
	default:
		err = x.prover.ExplainConflict(ctx, c.LogicalID, c.Type, s.Resolved, err)
		s.journalFailure(x, op, err)
	}
	if old != nil && x.inventory.DeletedFirst(c.LogicalID) != nil && !errors.Is(err, run.ErrNotStarted) {
		err = fmt.Errorf("%s was deleted, but creating its replacement failed: %w", old.PhysicalID, err)
	}
	return outcome(op.PhysicalID, err)
}

// endStaleOperations discards the pending operations of a deleted resource whose ID a create has
// reused. If they stayed, the next run would resume them on the new resource and report a change.
func (x *Executor) endStaleOperations(logicalID, physicalID string) {
	for _, op := range []*state.OpenOperation{x.inventory.Stabilizing(logicalID), x.inventory.InDoubt(logicalID)} {
		if op != nil && op.PhysicalID == physicalID && op.ResourceType != stackname.NestedType {
			x.inventory.Apply(inventory.Finished{LogicalID: logicalID, ChangeType: op.ChangeType})
		}
	}
}

func (s Create) count(n *result.Counts) {
	if s.Replaces == nil {
		n.Created++
		return
	}
	n.Updated++
	n.Replaced++
}

func (s Create) journalFailure(x *Executor, op *state.Operation, err error) {
	if id := staterow.FailedCreateID(op.LogicalID, err); op.ResourceType != stackname.NestedType && id != "" {
		op.PhysicalID, op.IDFromError = id, true
	}
	// The DeletionPolicy is saved in the rollback journal in every case except a resource left
	// behind by a failed Cloud Control create.
	if restype.IsCustom(op.ResourceType) || op.PhysicalID == "" {
		op.DeletionPolicy = s.DeletionPolicy
	}
	if old := s.Replaces; old != nil {
		op.ReplacedID, op.ReplacedType, op.Previous = old.PhysicalID, old.ResourceType, old
		op.ReplacedDeleted = x.inventory.DeletedFirst(op.LogicalID) != nil
	}
	x.inventory.Apply(inventory.Failed{Op: op, Unconfirmed: provider.Ambiguous(err) || run.Is[*run.UnresolvedError](err)})
}
