package deploy

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/org/cdkd-action/engine/internal/model/restype"
	"github.com/org/cdkd-action/engine/internal/planning/planner"
	"github.com/org/cdkd-action/engine/internal/stack/checkpoint"
	"github.com/org/cdkd-action/engine/internal/stack/inventory"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/provider"
	"github.com/org/cdkd-action/internal/routine"
	"github.com/org/cdkd-action/internal/stackname"
)

// nestedProvider manages the stacks nested in parent. Each has its own state, lock and
// rollback journal.
type nestedProvider struct {
	parent *stack
	// deployer is the parent's deployer. It is nil in commands without a template, such as destroy,
	// which use this provider only to delete.
	deployer *deployer
}

// Create implements provider.Provider.
func (n *nestedProvider) Create(ctx context.Context, r *provider.Request) (provider.Created, error) {
	id := restype.NewNestedID(r.Stack.Region, r.Stack.AccountID, r.Stack.Name, r.LogicalID)
	// Record the nested stack in its parent's state before any of the nested stack's resources is
	// created, so that a later run can find those resources.
	if r.Made != nil {
		r.Made(provider.Created{PhysicalID: id})
	}
	attributes, err := n.deploy(ctx, r)
	created := provider.Created{PhysicalID: id, Attributes: attributes}
	if err != nil {
		return created, &provider.PartialError{Made: created, Err: err}
	}
	return created, nil
}

// Update implements provider.Provider.
func (n *nestedProvider) Update(ctx context.Context, r *provider.Request) (provider.Updated, error) {
	attributes, err := n.deploy(ctx, r)
	return provider.Updated{Attributes: attributes}, err
}

// Read implements provider.Provider.
func (n *nestedProvider) Read(context.Context, *provider.Request) (*value.Object, error) {
	return nil, errors.New("a nested stack has no properties in AWS")
}

func (n *nestedProvider) deploy(ctx context.Context, r *provider.Request) (attributes *value.Object, _ error) {
	if n.deployer == nil || n.parent.target.Nested[r.LogicalID] == nil {
		return nil, fmt.Errorf("the assembly has no template for nested stack %s: the resource lacks the metadata aws:asset:path, which the CDK writes", r.LogicalID)
	}
	stored, err := n.deployer.plan.StoredProperties(ctx, r.LogicalID)
	if err != nil {
		return nil, err
	}
	t, err := n.deployer.plan.NestedTarget(r.LogicalID, planner.PassReferences(r.Properties, stored), r.Masked, r.Previous)
	if err != nil {
		return nil, err
	}
	for _, ignored := range []string{"TimeoutInMinutes", "NotificationARNs"} {
		if r.Properties.Has(ignored) {
			n.parent.report.Warn("%s: %s of a nested stack has no effect", r.LogicalID, ignored)
		}
	}
	previous := n.parent.checkpoint.Inventory.Row(r.LogicalID)
	child := newDeployer(n.deployer.job, t, n.deployer)
	err = child.deploy(ctx, nil)
	child.MergeIntoParent()
	n.attachPlan(child.stack)
	if err != nil {
		return nil, &run.NestedError{Stack: t.Name, Err: err}
	}
	child.goal.DeferCleanup(previous)
	return OutputAttributes(child.stack.checkpoint.Inventory.Header()), nil
}

// Delete implements provider.Provider.
func (n *nestedProvider) Delete(ctx context.Context, r *provider.Request) (provider.Deleted, error) {
	parent, child := n.parent.checkpoint, n.parent.child(r.LogicalID)
	child.checkpoint.SetCause(parent.Cause())
	err := (&destroyer{stack: child}).destroy(ctx)
	remains := child.report.HasOwnUnaddressed()
	deleted := err == nil && !remains && len(child.report.ResultSoFar().Pending) == 0
	if parent.Cause() == checkpoint.Rollback {
		parent.Report.Retract(child.report, deleted)
	} else {
		n.attachPlan(child)
	}
	child.MergeIntoParent()
	switch {
	case err != nil:
		return provider.Deleted{}, &run.NestedError{Stack: child.target.Name, Err: err}
	case remains:
		return provider.Deleted{Skipped: fmt.Sprintf("nested stack %s still has resources", child.target.Name)}, nil
	// The nested stack is gone, so stop recording in the parent that the nested stack has pending
	// operations.
	case deleted:
		parent.Pending.SetNested(r.LogicalID, false)
		parent.Inventory.Apply(inventory.Finished{LogicalID: r.LogicalID, ChangeType: state.OpCreate})
	}
	return provider.Deleted{}, nil
}

// attachPlan adds the child's plan to the parent's.
func (n *nestedProvider) attachPlan(child *stack) {
	id, inner, outer := child.target.ParentLogicalID, child.prover.Desired(), n.parent.prover.Desired()
	if inner == nil || inner.Plan == nil {
		return
	}
	if n.deployer != nil {
		defer n.deployer.job.gate.lockPlans()() // the data checks of other stacks read the parent's plan
	}
	// The plan is part of the parent's result, so it may only be changed inside Edit.
	n.parent.report.Edit(func(*result.Stack) {
		if outer.Plan.Change(id) != nil {
			outer.Plan.AddChild(id, inner.Plan)
		}
	})
}

// closeNestedJournals clears the rollback journals of nested stacks, which are kept until the
// top-level stack has succeeded. logicalIDs lists the nested stacks that s has now or had before
// the deploy.
func (s *stack) closeNestedJournals(ctx context.Context, logicalIDs []string) {
	if len(logicalIDs) == 0 {
		return
	}
	prefix := stackname.ChildPrefix(s.target.Name)
	names, err := s.checkpoint.Objects.NestedJournals(ctx)
	// Without permission to list the journals, try each known nested stack.
	if run.Is[*state.AccessError](err) {
		for _, id := range logicalIDs {
			names = run.AppendUnique(names, prefix+id)
		}
	} else if err != nil {
		s.report.Warn("%v; their entries will be treated as failed deploys", err)
		return
	}
	var wg routine.Group
	for _, name := range names {
		wg.Go(func() {
			child := s.child(strings.TrimPrefix(name, prefix))
			if err := child.closeJournal(ctx); err != nil {
				s.report.Warn("the rollback journal of nested stack %s was kept: %v", name, err)
			}
			child.MergeIntoParent()
		})
	}
	wg.Wait()
}

// closeJournal locks a nested stack and clears the finished entries from its rollback journal and
// create-token ledger.
func (s *stack) closeJournal(ctx context.Context) error {
	cp := s.checkpoint
	defer cp.Release()
	r, err := cp.Acquire(ctx, state.LockOptions{Operation: "deploy", Subject: cp.Subject(), FailFast: true})
	if err != nil {
		return err
	}
	record := s.orEmpty(r.Record)
	if _, err := s.planRemoval(ctx, record); err != nil {
		return err
	}
	cp.State.Open(ctx, r.ETag, record)
	var wg routine.Group
	// Remove the finished creates from the create-token ledger. They were kept in case the parent
	// stack rolled back.
	if r.Presence.OpenCreates {
		wg.Go(func() { cp.Ledger.SettleAgainst(ctx, record) })
	}
	s.loop.SettleJournal(ctx)
	wg.Wait()
	cp.Pending.Seal()
	return nil
}
