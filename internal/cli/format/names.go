package format

import (
	"slices"
	"strings"

	"github.com/org/cdkd-action/ci/report"
	"github.com/org/cdkd-action/engine/state"
)

// Names says how to name resources. A terminal gets the construct path first, as in a plan, with the
// logical ID beside it. In a pipe, the path only follows the line that scripts already read.
type Names struct {
	// Path returns a resource's construct path, or "". stored is the path in its state entry, if known.
	Path     func(stack state.Ref, logicalID, stored string) string
	Terminal bool
}

// construct returns a resource's construct path as plans show it, or "". stored may be "".
func (n Names) construct(stack state.Ref, logicalID, stored string) string {
	return report.Line(report.ConstructName(n.Path(stack, logicalID, stored)))
}

func (n Names) constructIn(r *state.Record, logicalID string) string {
	stored := ""
	if row := r.Row(logicalID); row != nil {
		stored = row.ConstructPath
	}
	return n.construct(state.Ref{Stack: r.StackName, Region: r.Region}, logicalID, stored)
}

// line describes a resource of r. kind is its type, with any note, and detail follows its name.
func (n Names) line(r *state.Record, logicalID, kind, detail string) string {
	construct := n.constructIn(r, logicalID)
	logicalID, kind, detail = report.Line(logicalID), report.Line(kind), report.Line(detail)
	if n.Terminal && construct != "" {
		return columns(subject(construct, kind), logicalID, detail)
	}
	return columns(logicalID+" ("+kind+") "+detail, construct)
}

// subject names a resource as a plan's row does.
func subject(construct, resourceType string) string {
	return construct + " (" + strings.TrimPrefix(resourceType, "AWS::") + ")"
}

// columns joins the cells that are not empty.
func columns(cells ...string) string {
	return strings.Join(slices.DeleteFunc(cells, func(cell string) bool { return cell == "" }), "  ")
}
