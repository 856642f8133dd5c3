package report

import (
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/internal/guide"
)

// emptyStores returns a notice that lists the data stores that start empty because their stack is
// new. A user who only renamed the stack may expect them to keep their data. It omits the stores
// that the advice on detected moves covers.
func (a *renameAdvice) emptyStores() []string {
	if a.run.Mapping.Disposable {
		return nil
	}
	detected := func(l plan.Location) bool {
		return slices.ContainsFunc(a.certain, func(m plan.PossibleMove) bool { return m.To[0] == l })
	}
	var lines []string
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
		if stores := slices.DeleteFunc(slices.Clone(s.Plan.EmptyStores), detected); len(stores) > 0 {
			lines = append(lines, wrap("Stack "+a.quote(stackLabel(a.run, s))+" is new, so these data stores start empty: "+a.locations(stores, name)+".", a.width))
		}
	}
	if lines == nil || fromTemplates(a.run) { // cdk deploy reads no mapping file
		return lines
	}
	if a.run.NoEarlierStacks {
		return []string{strings.Join(lines, "\n")}
	}
	return []string{strings.Join(lines, "\n") + "\nTo rename a stack and keep its data, see\n" + guide.RenamedStacks.URL(a.run.Version)}
}
