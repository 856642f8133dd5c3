package report

import (
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/guide"
)

// emptyStores returns a notice that lists the data stores that start empty because their stack is
// new. A user who only renamed the stack may expect them to keep their data. It omits the stores
// that the advice on detected moves covers, and those of a renamed stack that an alert names.
func (a *renameAdvice) emptyStores() []string {
	if a.run.Mapping.Disposable {
		return nil
	}
	detected := func(l plan.Location) bool {
		return slices.ContainsFunc(a.certain, func(m plan.PossibleMove) bool { return m.To[0] == l })
	}
	var lines []string
	mayBeRenamed := false
	for _, in := range a.scopes {
		s := in.stack
		if in.plan != s.Plan {
			continue
		}
		name := func(l plan.Location) string {
			if path := in.at(l); path != l.String() {
				return path
			}
			return strings.TrimLeft(strings.TrimPrefix(l.String(), l.TopStack()), ".~")
		}
		stores := slices.DeleteFunc(slices.Clone(s.Plan.EmptyStores), detected)
		if s.PossibleRename.From != "" {
			stores = slices.DeleteFunc(stores, func(l plan.Location) bool { return takesOver(s.Plan, l) })
		}
		if len(stores) > 0 {
			mayBeRenamed = mayBeRenamed || !a.leftRegion(s)
			lines = append(lines, wrap("Stack "+a.quote(stackLabel(a.run, s))+" is new, so these data stores start empty: "+a.locations(stores, name)+".", a.width))
		}
	}
	if lines == nil || fromTemplates(a.run) { // cdk deploy reads no mapping file
		return lines
	}
	if a.run.NoEarlierStacks || !mayBeRenamed {
		return []string{strings.Join(lines, "\n")}
	}
	return []string{strings.Join(lines, "\n") + "\nTo rename a stack and keep its data, see\n" + guide.RenamedStacks.URL(a.run.Version)}
}

// leftRegion reports whether a new stack has its data in another region: an empty store succeeds one that no
// rename or move accounts for.
func (a *renameAdvice) leftRegion(s *result.Stack) bool {
	return s.PossibleRename.From == "" && slices.ContainsFunc(s.Plan.EmptyStores, func(l plan.Location) bool {
		mayBeMoved := slices.ContainsFunc(a.run.PossibleMoves, func(m plan.PossibleMove) bool { return slices.Contains(m.To, l) })
		return takesOver(s.Plan, l) && !mayBeMoved
	})
}

// takesOver reports whether a plan marks a new store as the empty successor of another.
func takesOver(top *plan.Plan, l plan.Location) bool {
	for p := range plan.All(top) {
		if c := p.Change(l.LogicalID); p.Stack == l.Stack && c != nil {
			return c.Exchange
		}
	}
	return false
}
