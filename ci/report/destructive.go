package report

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/analysis/loss"
)

// Destructive counts the planned changes that can lose data or interrupt service.
func Destructive(run *result.Run) (n int) {
	for _, s := range run.Stacks {
		for p := range plan.All(s.Plan) {
			n += len(loss.Destructive(p, loss.Alert))
		}
	}
	return n
}

// DestructiveChanges describes each of the changes that Destructive counts, in one line. It omits the
// consented ones.
func DestructiveChanges(run *result.Run) (lines []string) {
	return describeDestructive(run, loss.Alert)
}

// DataLosses is like DestructiveChanges, for the changes that can lose stored data.
func DataLosses(run *result.Run) []string { return describeDestructive(run, loss.DataLoss) }

func describeDestructive(run *result.Run, rule loss.Decision) (lines []string) {
	for _, s := range run.Stacks {
		for p := range plan.All(s.Plan) {
			destructive := loss.Destructive(p, rule)
			for _, c := range p.AllChanges() {
				if reasons, ok := destructive[c]; ok && !c.Facts.Consented {
					lines = append(lines, oneLine(fmt.Sprintf("%s (%s)", nameOf(p.Stack, c.LogicalID, c.DisplayPath()), cmp.Or(strings.Join(reasons, "; "), string(c.Action)))))
				}
			}
		}
	}
	return lines
}

// label names a danger's action. A resource without one is undecided, and may be deleted.
func (d danger) label() string { return cmp.Or(labelsOf[d.change.Action], "undecided") }
