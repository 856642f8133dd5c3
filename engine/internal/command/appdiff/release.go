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

// An addedUpdate is the pull request's update of a resource whose loss or refused change awaits release.
type addedUpdate struct {
	resourceKey
	whole  *plan.Change // against state, with the merged part
	losing []string     // the properties that lose data, and differ from the base branch's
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
			key := resourceKey{stack, plan.Location{Stack: p.Stack, LogicalID: c.LogicalID}}
			k.addedUpdates = append(k.addedUpdates, addedUpdate{key, c, losingProperties(p, c, m)})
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
		return !hasEdit(merged, p) && !p.Replaces && !p.MayReplace
	})
	return len(rest.Properties) < len(c.Properties) && isPartOf(rest, merged)
}

func hasEdit(c *plan.Change, edit plan.PropertyChange) bool {
	return slices.ContainsFunc(c.Properties, func(p plan.PropertyChange) bool { return sameEdit(edit, p) })
}

// losingProperties returns the properties by which a change in p loses data, apart from the edits of a merged one.
func losingProperties(p *plan.Plan, c, merged *plan.Change) (names []string) {
	for _, f := range loss.For(p, loss.DataLoss) {
		isAdded := func(edit plan.PropertyChange) bool { return edit.Path == f.Property && !hasEdit(merged, edit) }
		if f.Change == c && slices.ContainsFunc(c.Properties, isAdded) {
			names = append(names, f.Property)
		}
	}
	return names
}

// ownPart returns the change that counts for the pull request. between is the difference of the assemblies, or nil.
// That cannot judge a value that it lacks, such as one from another stack.
func (u addedUpdate) ownPart(between *plan.Change) *plan.Change {
	lacks := func(name string) bool {
		return between == nil || !slices.ContainsFunc(between.Properties, func(p plan.PropertyChange) bool { return p.Path == name })
	}
	if slices.ContainsFunc(u.losing, lacks) {
		return u.whole
	}
	return between
}

// restoreAddedUpdates copies those updates from the comparison of the assemblies to the pull request's own part.
func (k *check) restoreAddedUpdates(own, between *result.Stack) {
	if k.copyAddedUpdates(own.DisplayName, own.Plan, between.Plan) {
		own.Changed, own.Outcome = true, result.Worse(own.Outcome, result.Success)
	}
}

func (k *check) copyAddedUpdates(stack string, own, between *plan.Plan) (copied bool) {
	for _, mine := range own.Changes {
		key := resourceKey{stack, plan.Location{Stack: own.Stack, LogicalID: mine.LogicalID}}
		i := slices.IndexFunc(k.addedUpdates, func(u addedUpdate) bool { return u.resourceKey == key })
		if i < 0 {
			continue
		}
		if c := k.addedUpdates[i].ownPart(between.Change(mine.LogicalID)); c != nil && c.Action != plan.NoChange {
			*mine, copied = *c, true
		}
	}
	for _, child := range own.Children {
		if k.copyAddedUpdates(stack, child, childOf(between, child.Stack)) {
			_, id, _ := stackname.Parent(child.Stack)
			own.AddChild(id, child)
			copied = true
		}
	}
	return copied
}
