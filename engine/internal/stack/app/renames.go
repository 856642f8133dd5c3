package app

import (
	"context"
	"slices"

	"github.com/org/cdkd-action/engine/internal/model/move"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/stackname"
)

// Constructs returns the resources that the app declares in the stack and its nested stacks.
func (t *Target) Constructs() move.Constructs {
	all := move.Constructs{}
	for _, stack := range t.tree() {
		for _, r := range stack.Template.Resources {
			all.Add(plan.Location{Stack: stack.Name, LogicalID: r.LogicalID}, r)
		}
	}
	return all
}

// Renames returns the renames of stacks that LoadMoves found to apply in a region.
func (a *AccountStacks) Renames(region string) move.Renames {
	if edit := a.MoveEdit(region); edit != nil {
		return edit.Renames
	}
	return nil
}

// FormerObjects returns the objects that a top-level or nested stack has under its old name until this run
// renames it, or nil.
func (a *AccountStacks) FormerObjects(t *Target) *state.Stack {
	edit := a.MoveEdit(t.Region)
	if edit == nil {
		return nil
	}
	for _, r := range edit.Begun {
		if stackname.Within(t.Name, r.To) {
			return a.Store.Stack(move.Renames{{From: r.To, To: r.From}}.Stack(t.Name), t.Region)
		}
	}
	return nil
}

// Successor returns the selected stack to which this run renames a stack or its top-level stack, or nil.
func (a *AccountStacks) Successor(name, region string) *Target {
	top := stackname.Top(name)
	renamed := a.Renames(region).Stack(top)
	i := slices.IndexFunc(a.Targets, func(t *Target) bool { return t.Name == renamed && t.Region == region })
	if renamed == top || i < 0 {
		return nil
	}
	return a.Targets[i]
}

// AsSuccessor describes the stack for the check of its former name. t may be nil.
func (t *Target) AsSuccessor() run.Successor {
	if t == nil {
		return run.Successor{}
	}
	return run.Successor{Name: t.Name, Environment: t.Environment}
}

// CheckRename applies Config.CheckStack to a stack that is to become t. It returns the status that it checked, or nil.
func (a *AccountStacks) CheckRename(ctx context.Context, from string, t *Target) (*run.StackStatus, error) {
	if a.Env.Config.CheckStack == nil {
		return nil, nil
	}
	status := a.Env.LookUpStatus(ctx, a.Store.Stack(from, t.Region))
	status.Account, status.Successor = a.Env.AccountID(), t.AsSuccessor()
	return &status, a.Env.CheckStatus(status, nil)
}

// prepareRenames checks that the run may take over the old stacks of a region, and gives the new ones their
// previous parameters.
func (a *AccountStacks) prepareRenames(ctx context.Context, region string) error {
	for _, r := range a.Renames(region) {
		t := a.Successor(r.From, region)
		if _, err := a.CheckRename(ctx, r.From, t); err != nil {
			return err
		}
		if former := a.FormerObjects(t); former != nil && t.Omitted.Names != nil {
			if err := t.usePreviousParameters(ctx, former); err != nil {
				return err
			}
		}
	}
	return nil
}

// TopLevelStacks names the app's stacks in the account and a region, selected or not.
func (a *AccountStacks) TopLevelStacks(region string) (names []string) {
	for _, t := range a.inApp {
		if t.Region == region && !t.InOtherAccount(a.account) {
			names = append(names, t.Name)
		}
	}
	return names
}
