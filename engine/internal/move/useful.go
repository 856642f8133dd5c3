package move

import (
	"slices"

	"github.com/org/cdkd-action/engine/graph"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/state"
)

// Useful omits the possible moves that are not worth suggesting: those that would replace the
// resource anyway, and those that would prevent a replacement that it may need.
func Useful(moves []plan.PossibleMove, stacks []Planned) []plan.PossibleMove {
	byName := map[string]Planned{}
	for _, s := range stacks {
		byName[s.Plan.Stack] = s
	}
	return slices.DeleteFunc(moves, func(m plan.PossibleMove) bool {
		from, to := byName[m.From[0].Stack], byName[m.To[0].Stack]
		row := from.Record.Row(m.From[0].LogicalID)
		if m.Ambiguous() || row == nil || to.Plan == nil {
			return false
		}
		create := to.Plan.Change(m.To[0].LogicalID)
		return create != nil && (ForcesReplacement(row, create) || followsReplacement(to.Plan, create))
	})
}

// ForcesReplacement reports whether the resource in row is certain to be replaced if it is moved to
// the location of create.
func ForcesReplacement(row *state.Resource, create *plan.Change) bool {
	current := state.NewRecord("", "")
	current.Set(create.LogicalID, row)
	moved, err := plan.Compute(plan.Input{Current: current, Desired: []plan.Resource{{LogicalID: create.LogicalID, Type: create.Type, Properties: create.Desired}}})
	return err == nil && slices.ContainsFunc(moved.Changes[0].Properties, func(p plan.PropertyChange) bool { return p.Replaces && !p.Unresolved })
}

// followsReplacement reports whether a new resource without data or a declared name is used by one
// that is replaced for another reason. Its new logical ID is then probably deliberate: a target
// group, for example, cannot serve the old and the new load balancer at once.
func followsReplacement(p *plan.Plan, create *plan.Change) bool {
	if name := plan.PhysicalName("", create.LogicalID, create.Type, create.Desired); plan.HoldsData(create.Type) || !name.Generated {
		return false
	}
	return slices.ContainsFunc(p.Changes, func(user *plan.Change) bool {
		return !plan.IsRevision(user.Type) && replacedWithParent(p, user) && slices.Contains(graph.Mentioned(user.Desired), create.LogicalID)
	})
}

// replacedWithParent reports whether c's replacement follows, directly or indirectly, from one that no
// move can prevent.
func replacedWithParent(p *plan.Plan, c *plan.Change) bool {
	certain := func(property plan.PropertyChange) bool { return property.Replaces && !property.Unresolved }
	return slices.ContainsFunc(c.Properties, func(property plan.PropertyChange) bool {
		follows := property.Propagated && (property.Replaces || property.MayReplace)
		return follows && slices.ContainsFunc(graph.Mentioned(property.New), func(id string) bool {
			parent := p.Change(id)
			return parent != nil && (slices.ContainsFunc(parent.Properties, certain) || replacedWithParent(p, parent))
		})
	})
}
