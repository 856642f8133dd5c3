package appdiff

import (
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/internal/restype"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/result"
)

// predictFailures lists the changes that the deploy is likely to fail on. The stacks are those of one
// account and region, in assembly order.
func (c *comparison) predictFailures(stacks []*stack) {
	if c.rules != plan.CloudFormationRules {
		return
	}
	for _, s := range stacks {
		for _, nested := range s.diff.Tree() {
			for _, change := range nested.Plan.Changes {
				if message, remedy := rejection(change); change.Action == plan.Replace && message != "" {
					s.result.Risks = append(s.result.Risks, result.Risk{
						Kind: result.LikelyToFail, Stack: nested.Plan.Stack, LogicalID: change.LogicalID, Type: change.Type, Path: change.Path, Message: message, Remedy: remedy,
					})
				}
			}
		}
	}
}

// rejection explains why CloudFormation fails a replacement, or returns "".
func rejection(c *plan.Change) (message, remedy string) {
	const loses = "; a new resource has none of the old one's data"
	if c.Retyped != "" {
		return "CloudFormation cannot change the type of a resource", "revert the change, or give the construct another ID" + loses
	}
	if properties, _ := c.Unchangeable(); properties != nil {
		return "CloudFormation cannot change " + strings.Join(properties, ", "), "revert the change, or declare another resource" + loses
	}
	rule, named := plan.NameRuleOf(c.Type)
	renamed := slices.ContainsFunc(c.Properties, func(p plan.PropertyChange) bool { return p.Path == rule.Property })
	if named && !renamed && c.Desired.Has(rule.Property) && restype.IDIsName(c.Type, rule.Property) {
		return "CloudFormation cannot replace a resource that keeps its custom name", "revert the change, or also change " + rule.Property + loses
	}
	return "", ""
}
