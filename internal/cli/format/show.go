package format

import (
	"fmt"
	"strings"
	"time"

	"github.com/org/cdkd-action/ci/report"
	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/amount"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
)

// ShownJSON builds the output of state show --json. If nested is true, each stack has a possibly
// empty list of children.
func ShownJSON(shown *engine.Shown, nested bool) (*value.Object, error) {
	b, err := shown.Record.Marshal()
	if err != nil {
		return nil, err
	}
	record, err := value.ParseObject(b)
	if err != nil {
		return nil, err
	}
	// Show the schema version that the file has in the bucket, not the version that Marshal writes.
	record.Set("version", value.Int(shown.Record.Version))
	var lock any
	if l := shown.Lock; l != nil {
		o := value.NewObject("owner", l.Owner, "timestamp", milliseconds(l.Acquired), "expiresAt", milliseconds(l.Expires))
		if l.Operation != "" {
			o.Set("operation", l.Operation)
		}
		lock = o
	}
	form := value.NewObject("state", record, "lock", lock)
	if shown.Pending != nil {
		open := []any{}
		for _, line := range shown.Pending.Lines() {
			o, err := value.ParseObject([]byte(line))
			if err != nil {
				return nil, err
			}
			open = append(open, o)
		}
		form.Set("pending", open)
	}
	if h := shown.Handover; h != nil {
		form.Set("handover", value.NewObject("direction", string(h.Direction), "step", string(h.Step), "cloudFormationStack", h.Handover.Stack, "since", value.Int(h.Since)))
	}
	if err := SetDeployments(form, shown.Deployments); err != nil {
		return nil, err
	}
	if !nested {
		return form, nil
	}
	children := []any{}
	for _, n := range shown.Nested {
		child, err := ShownJSON(n, true)
		if err != nil {
			return nil, err
		}
		children = append(children, child)
	}
	form.Set("children", children)
	return form, nil
}

func milliseconds(t time.Time) any {
	if t.IsZero() {
		return nil
	}
	return value.Int(t.UnixMilli())
}

// ShownText builds the text output of state show. Properties appear only in the JSON output.
func ShownText(shown *engine.Shown, now time.Time) string {
	var b strings.Builder
	r := shown.Record
	fmt.Fprintf(&b, "%s in %s, saved %s (version %d)\n", report.Line(r.StackName), report.Line(r.Region),
		time.UnixMilli(r.LastModified).UTC().Format(time.RFC3339), r.Version)
	if text := report.DeployedText(shown.Deployments); text != "" {
		b.WriteString(text + "\n")
	}
	b.WriteString(lockText(shown.Lock, now) + "\n")
	if h := shown.Handover; h != nil {
		fmt.Fprintf(&b, "%s; %s\n", report.Line(h.Error()), report.Line(h.Remedy()))
	}
	fmt.Fprintf(&b, "%s\n", amount.Of(len(r.Resources), "resource"))
	for _, id := range r.LogicalIDs() {
		row := r.Row(id)
		via := ""
		if row.ProvisionedBy == state.ByCloudControl {
			via = ", through Cloud Control"
		} else if row.ProvisionedBy == state.ByCloudFormation {
			via = ", through CloudFormation"
		}
		fmt.Fprintf(&b, "  %s (%s%s) %s\n", report.Line(id), report.Line(row.ResourceType), via, report.Line(row.PhysicalID))
	}
	b.WriteString(pendingText(shown.Pending, now))
	if names := r.Outputs.Keys(); len(names) > 0 {
		b.WriteString("outputs\n")
		for _, n := range names {
			fmt.Fprintf(&b, "  %s = %s\n", report.Line(n), report.Line(value.JSON(r.Outputs.Value(n))))
		}
	}
	for _, n := range shown.Nested {
		b.WriteString("\n" + ShownText(n, now))
	}
	return b.String()
}

// pendingText lists the pending operations and deletes.
func pendingText(p *state.Pending, now time.Time) string {
	if p == nil {
		return ""
	}
	var b strings.Builder
	b.WriteString("pending, to be reconciled by the next run\n")
	for _, op := range p.Operations {
		fmt.Fprintf(&b, "  %s (%s) %s\n", report.Line(op.LogicalID), report.Line(op.ResourceType), report.Line(engine.PendingText(op, now)))
	}
	for _, l := range p.Leftovers {
		fmt.Fprintf(&b, "  %s (%s) %s is to be deleted (%s)\n", report.Line(l.LogicalID), report.Line(l.ResourceType), report.Line(l.PhysicalID), report.Line(l.Reason))
	}
	return b.String()
}
