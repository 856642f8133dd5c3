package planner

import (
	"context"
	"fmt"
	"slices"

	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/analysis/dataedit"
	"github.com/org/cdkd-action/internal/analysis/refmatch"
)

// MarkDataEffects marks the changes that affect the data of other resources, and warns a deploy of them.
// neighbors are the top-level plans of p's account and region, including p. Only p and its nested plans
// are modified.
func (p *Plan) MarkDataEffects(ctx context.Context, neighbors []*Plan) {
	if !slices.ContainsFunc(p.Tree(), func(own *Plan) bool { return dataedit.MayAffectOthers(own.Plan) }) {
		return
	}
	var all, own dataedit.Stacks
	for _, top := range neighbors {
		for _, nested := range top.Tree() {
			s := nested.dataStack()
			s.Unfinished = nested.createdByUnfinishedRun(ctx)
			all = append(all, s)
			if top == p {
				own = append(own, s)
			}
		}
	}
	for _, s := range own {
		all.Mark(s)
		for _, c := range s.Changes {
			effect := dataedit.Effect(c)
			// A deploy lists a new prefix, and refuses to prune others' objects there.
			if effect == "" || p.stack.Run.Options.DryRun || dataedit.PrunesNewPrefix(c) {
				continue
			}
			if text := dataWarning(s.Plan, c, effect); !slices.Contains(p.stack.Report.ResultSoFar().Warnings, text) {
				p.stack.Report.Warn("%s", text)
			}
		}
	}
}

func dataWarning(p *plan.Plan, c *plan.Change, text string) string {
	return fmt.Sprintf("%s.%s (%s): %s", p.Stack, c.LogicalID, c.Type, text)
}

func (p *Plan) dataStack() *dataedit.Stack {
	s := &dataedit.Stack{Plan: p.Plan, StartsEmpty: p.startsEmpty}
	s.Before = dataedit.Side{Names: p.recordedNames, Properties: func(c *plan.Change) *value.Object {
		if row := p.compared.Row(c.LogicalID); row != nil {
			return row.Properties
		}
		return nil
	}}
	s.After = dataedit.Side{
		Outputs: value.NewObject(), Exports: value.NewObject(),
		Properties: func(c *plan.Change) *value.Object { return c.Desired },
		Names: func(c *plan.Change) []any {
			if c.Action != plan.Create && c.Action != plan.Replace {
				return p.recordedNames(c)
			}
			return []any{p.prover.Names.New(c.LogicalID, c.Type, c.Desired).Value}
		},
	}
	if p.compared != nil {
		s.Before.Outputs = p.compared.Outputs
		s.Before.Dependencies = map[string][]string{}
		for id, row := range p.compared.Resources {
			s.Before.Dependencies[id] = row.Dependencies
		}
	}
	for _, o := range p.input.Outputs {
		var reads []any
		for _, ref := range o.References {
			reads = append(reads, value.NewObject("Fn::GetAtt", []any{ref.LogicalID, ref.Attribute}))
		}
		s.After.Outputs.Set(o.Name, reads)
		if o.Exported {
			s.After.Exports.Set(o.ExportName, reads)
		}
	}
	return s
}

// recordedNames returns the identifiers of an existing resource.
func (p *Plan) recordedNames(c *plan.Change) (names []any) {
	if row := p.compared.Row(c.LogicalID); row != nil {
		for _, identifier := range refmatch.OwnIdentifiers(row) {
			// The name within an ID, such as a queue's within its URL, may pass to the store's successor.
			if identifier == row.PhysicalID || identifier != state.NameIn(row.ResourceType, row.PhysicalID) {
				names = append(names, identifier)
			}
		}
	}
	return names
}

// warnOfLostSafeguards warns a deploy of the data stores that lose backups or protection. The report of
// a dry run already lists them as destructive changes.
func (p *Plan) warnOfLostSafeguards(dryRun bool) {
	for _, c := range p.Plan.Changes {
		if dryRun || c.Refused != "" || c.Action == plan.Replace {
			continue
		}
		if dataedit.EndsBackups(p.Plan, c) {
			p.warnings = append(p.warnings, dataWarning(p.Plan, c, dataedit.BackupsEnd))
		}
		for _, property := range c.Properties {
			if text := dataedit.LostSafeguard(c, property); text != "" {
				p.warnings = append(p.warnings, dataWarning(p.Plan, c, text))
			}
		}
	}
}
