package cfndiff

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/internal/catalog"
	"github.com/org/cdkd-action/engine/internal/move"
	"github.com/org/cdkd-action/engine/internal/restype"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/engine/state"
)

// tree returns a plan and those of its nested stacks. p may be nil.
func tree(p *plan.Plan) (all []*plan.Plan) {
	if p == nil {
		return nil
	}
	all = append(all, p)
	for _, child := range p.Children {
		all = append(all, tree(child)...)
	}
	return all
}

// startsEmpty reports whether the resource that a change creates is a data store without data.
func startsEmpty(c *plan.Change) bool {
	restored := slices.ContainsFunc(catalog.Of(c.Type).RestoredFrom, func(name string) bool { return !plan.Unset(c.Desired.Value(name)) })
	return c.HoldsData() && plan.RemovalNeedsConsent(c.Type) && !restored
}

// noteConsequences marks the data stores that start empty, and the replacements that CloudFormation rejects.
func noteConsequences(s *result.Stack, isNew bool) {
	for _, p := range tree(s.Plan) {
		for _, c := range p.Changes {
			if isNew && startsEmpty(c) {
				s.Plan.EmptyStores = append(s.Plan.EmptyStores, plan.Location{Stack: p.Stack, LogicalID: c.LogicalID})
			}
			if c.Action != plan.Replace {
				continue
			}
			if startsEmpty(c) {
				c.Exchange = plan.Exchanged
			}
			if message, remedy := rejection(c); message != "" {
				s.Risks = append(s.Risks, result.Risk{Kind: result.LikelyToFail, Stack: p.Stack, LogicalID: c.LogicalID, Type: c.Type, Path: c.Path, Message: message, Remedy: remedy})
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

// markEmptySuccessors finds the data stores that were renamed or moved to another stack.
// CloudFormation creates an empty one for each.
func markEmptySuccessors(ctx context.Context, stacks []*result.Stack) {
	type environment struct{ account, region string }
	groups := map[environment][]*result.Stack{}
	for _, s := range stacks {
		if s.Plan != nil {
			key := environment{s.Plan.Account, s.Region}
			groups[key] = append(groups[key], s)
		}
	}
	for key, group := range groups {
		var candidates []move.Planned
		changes, owners := map[plan.Location]*plan.Change{}, map[string]*result.Stack{}
		for _, s := range group {
			for _, p := range tree(s.Plan) {
				stores := changedStores(p)
				for _, c := range stores.Plan.Changes {
					changes[plan.Location{Stack: p.Stack, LogicalID: c.LogicalID}] = c
				}
				candidates, owners[p.Stack] = append(candidates, stores), s
			}
		}
		for _, m := range move.Detect(ctx, key.account, key.region, candidates, nil) {
			var successors []string
			for _, to := range m.To {
				successors = append(successors, fmt.Sprintf("%s (%s)", to, m.Type))
			}
			for _, from := range m.From {
				changes[from].Exchange = plan.Exchanged
				s := owners[from.Stack]
				s.Warnings = append(s.Warnings, fmt.Sprintf("%s (%s) would be replaced by an empty one, %s. If this is a rename, restore the construct's ID and location to keep using its data",
					from, m.Type, strings.Join(successors, " or ")))
			}
		}
	}
}

// changedStores returns the part of a plan that removes data stores or creates empty ones.
func changedStores(p *plan.Plan) move.Planned {
	stores := move.Planned{Plan: &plan.Plan{Stack: p.Stack}, Record: state.NewRecord(p.Stack, p.Region)}
	for _, c := range p.Changes {
		removed, created := c.Gone() && c.HoldsData(), c.Action == plan.Create && startsEmpty(c)
		if removed {
			stores.Record.Set(c.LogicalID, &state.Resource{ResourceType: c.Type, Properties: c.Recorded})
		}
		if removed || created {
			stores.Plan.Changes = append(stores.Plan.Changes, c)
		}
	}
	return stores
}
