package appdiff

import (
	"slices"

	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/analysis/loss"
	"github.com/org/cdkd-action/internal/stackname"
)

// A loss can await its release for weeks. Meanwhile, a pull request that updates the same resource, such as by
// tagging the whole app, must not fail for it. The resource's change against state then counts as merged, and the
// pull request's own change is the difference between the assemblies.

// A resourceKey identifies a resource among all environments.
type resourceKey struct {
	stack string // the display name of the top-level stack
	plan.Location
}

// awaitingRelease returns the base branch's result for a stack, with the updates that the pull request adds to its
// losses and refused changes. It returns merged itself if every merge deploys the stack.
func (k *check) awaitingRelease(s, merged *result.Stack) *result.Stack {
	if s.ReleasedTo == "" || s.Plan == nil || merged.Plan == nil {
		return merged
	}
	extended := new(*merged)
	extended.Plan = k.withAddedUpdates(s.DisplayName, s.Plan, merged.Plan)
	return extended
}

func (k *check) withAddedUpdates(stack string, p, merged *plan.Plan) *plan.Plan {
	extended := new(*merged)
	extended.Changes, extended.Children = slices.Clone(merged.Changes), nil
	losses, mergedLosses := loss.Destructive(p, loss.DataLoss), loss.Destructive(merged, loss.DataLoss)
	for i, m := range merged.Changes {
		reasons, losesData := mergedLosses[m]
		if !losesData && m.Refused == "" {
			continue
		}
		c := p.Change(m.LogicalID)
		if c != nil && onlyAddsUpdates(c, m) && slices.Equal(losses[c], reasons) {
			extended.Changes[i] = c
			k.addedUpdates = append(k.addedUpdates, resourceKey{stack, plan.Location{Stack: p.Stack, LogicalID: c.LogicalID}})
		}
	}
	for _, child := range merged.Children {
		extended.Children = append(extended.Children, k.withAddedUpdates(stack, childOf(p, child.Stack), child))
	}
	return extended
}

// onlyAddsUpdates reports whether c does more than a merged change, but only to properties that cause no replacement.
func onlyAddsUpdates(c, merged *plan.Change) bool {
	rest := new(*c)
	rest.Properties = slices.DeleteFunc(slices.Clone(c.Properties), func(p plan.PropertyChange) bool {
		isMerged := slices.ContainsFunc(merged.Properties, func(m plan.PropertyChange) bool { return sameEdit(p, m) })
		return !isMerged && !p.Replaces && !p.MayReplace
	})
	return len(rest.Properties) < len(c.Properties) && isPartOf(rest, merged)
}

// restoreAddedUpdates copies those updates from the comparison of the assemblies to the pull request's own part.
func (k *check) restoreAddedUpdates(own, between *result.Stack) {
	if k.copyAddedUpdates(own.DisplayName, own.Plan, between.Plan) {
		own.Changed, own.Outcome = true, result.Worse(own.Outcome, result.Success)
	}
}

func (k *check) copyAddedUpdates(stack string, own, between *plan.Plan) (copied bool) {
	for _, mine := range own.Changes {
		c := between.Change(mine.LogicalID)
		isAdded := slices.Contains(k.addedUpdates, resourceKey{stack, plan.Location{Stack: own.Stack, LogicalID: mine.LogicalID}})
		if isAdded && c != nil && c.Action != plan.NoChange {
			*mine, copied = *c, true
		}
	}
	for _, child := range between.Children {
		ownChild := childOf(own, child.Stack)
		if k.copyAddedUpdates(stack, ownChild, child) {
			_, id, _ := stackname.Parent(child.Stack)
			own.AddChild(id, ownChild)
			copied = true
		}
	}
	return copied
}
