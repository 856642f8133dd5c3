package report

import (
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/value"
)

// sameStatement compares two IAM policy statements, ignoring differences without effect such as the
// order of actions.
func sameStatement(a, b any) bool {
	return plan.Equal(nil, value.NewObject("Statement", []any{a}), value.NewObject("Statement", []any{b}))
}

// unmatched returns the indexes of the statements that others lacks.
func unmatched(statements, others []any) (indexes []int) {
	for i, statement := range statements {
		if !slices.ContainsFunc(others, func(other any) bool { return sameStatement(statement, other) }) {
			indexes = append(indexes, i)
		}
	}
	return indexes
}

// longStatement is the number of lines above which only the changes in a statement are shown.
const longStatement = 12

// statements adds the differences between two lists of IAM policy statements, ignoring their order.
// A changed statement is shown with its unchanged parts, because an Action means little without its
// Effect and Resource.
func (c *comparison) statements(path string, old, new []any) {
	removed, added := unmatched(old, new), unmatched(new, old)
	for _, s := range alignValues(pick(old, removed), pick(new, added)) {
		if s.matched {
			for k, j := range pick(added, s.new) {
				c.statement(index(path, j), old[removed[s.old[k]]], new[j])
			}
			continue
		}
		for _, i := range pick(removed, s.old) {
			c.removed(index(path, i), old[i])
		}
		for _, j := range pick(added, s.new) {
			c.added(index(path, j), new[j])
		}
	}
}

func (c *comparison) statement(path string, old, new any) {
	a, b, ok := both[*value.Object](old, new)
	if !ok || strings.Count(formatted(old), "\n") < longStatement {
		c.removed(path, old)
		c.added(path, markChanged(old, true, new))
		return
	}
	for name, v := range b.All() {
		if value.Equal(v, a.Value(name)) {
			c.edits = append(c.edits, edit{lines: []string{"  " + printable(join(path, name)) + ": " + shorten(printable(value.JSON(v)), maxCellLength)}})
		}
	}
	c.objects(nil, path, a, b)
}
