package appdiff

import (
	"context"

	"github.com/org/cdkd-action/engine/internal/app"
	"github.com/org/cdkd-action/engine/plan"
)

// A removal is a stack that the app does not have. Its target has no template.
type removal struct {
	*app.Target
	reader   *stack // the deployed stack that reveals it, or nil
	selected bool   // the selection matches it in the base assembly
}

// findRemoved names the stacks that left the app. No deploy deletes them.
func (c *comparison) findRemoved(ctx context.Context) {
	removals := c.source.removed(c)
	for _, r := range removals {
		c.removed = append(c.removed, newStacks(c.env, []*app.Target{r.Target})...)
	}
	unread := map[*stack]bool{}
	c.compareAll(ctx, c.removed, func(s *stack, _ error) { unread[s] = true })
	for i, r := range removals {
		switch s := c.removed[i]; {
		case r.reader != nil && unread[s]:
			r.reader.unchecked("the data stores of %s, which %s stops reading and which could not be read", s.Name, r.reader.Name)
		case unread[s]:
			c.stacks[0].unchecked("the data stores of %s, which is no longer in the app and could not be read", s.Name)
		case s.base.templates == nil:
		case r.reader != nil:
			r.reader.warn("the stack stops reading %s, which is not in the app; if it was renamed or removed, it stays deployed with its data", s.Name)
		case r.selected:
			s.result.Plan = &plan.Plan{Stack: s.Name, Region: s.Region, Account: s.base.account, FromTemplates: true, AgainstCloudFormation: c.againstDeployed()}
			s.result.Changed = true
			s.warn("the stack %s is no longer in the app; a deploy does not delete it, so it stays deployed with its data", s.Name)
		}
	}
}
