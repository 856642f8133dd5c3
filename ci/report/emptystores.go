package report

import (
	"strings"

	"github.com/org/cdkd-action/engine/result"
)

const renamingURL = "https://github.com/org/cdkd-action/blob/main/docs/refactoring.md#renamed-and-removed-stacks"

// emptyStores returns a notice that lists the data stores that start empty because their stack is
// new. A user who only renamed the stack may expect them to keep their data.
func emptyStores(run *result.Run, quote func(string) string) []string {
	var lines []string
	for _, s := range run.Stacks {
		if s.Plan == nil || len(s.Plan.EmptyStores) == 0 {
			continue
		}
		var names []string
		for _, l := range s.Plan.EmptyStores {
			names = append(names, quote(strings.TrimLeft(strings.TrimPrefix(l.String(), l.TopStack()), ".~")))
		}
		lines = append(lines, "Stack "+quote(s.Name+run.Apart(s))+" is new, so these data stores start empty: "+strings.Join(names, ", ")+".")
	}
	if lines == nil {
		return nil
	}
	return []string{strings.Join(lines, "\n") + "\nTo rename a stack and keep its data, see " + renamingURL}
}
