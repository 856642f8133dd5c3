package format

import (
	"fmt"
	"slices"
	"strings"

	"github.com/org/cdkd-action/ci/report"
	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/stackname"
)

// RefreshedText counts the baselines that were refreshed in each stack.
func RefreshedText(all []engine.RefreshedStack, dryRun bool) string {
	var b strings.Builder
	for _, s := range all {
		// A nested stack has no baseline of its own.
		resources := slices.DeleteFunc(slices.Clone(s.Resources), func(r engine.RefreshedResource) bool {
			return r.Type == stackname.NestedType && r.Refresh == engine.Unreadable
		})
		counts := map[engine.Refresh]int{}
		for _, r := range resources {
			counts[r.Refresh]++
		}
		done := "refreshed"
		if dryRun {
			done = "to refresh"
		}
		fmt.Fprintf(&b, "%s: %d %s, %d unchanged", RefText(s.Ref), counts[engine.Refreshed], done, counts[engine.RefreshSame])
		for _, more := range []struct {
			kind engine.Refresh
			text string
		}{
			{engine.RefreshRefused, "with the baseline disabled"}, {engine.RefreshOpen, "with a pending operation"},
			{engine.Unreadable, "of an unreadable type"}, {engine.RefreshFailed, "failed"},
		} {
			if n := counts[more.kind]; n > 0 {
				fmt.Fprintf(&b, ", %d %s", n, more.text)
			}
		}
		b.WriteString("\n")
		for _, r := range resources {
			if r.Reason != "" {
				fmt.Fprintf(&b, "  %s (%s): %s\n", report.Line(r.LogicalID), report.Line(r.Type), report.Line(r.Reason))
			}
		}
	}
	return b.String()
}

// RefreshedJSON is the JSON form of [RefreshedText].
func RefreshedJSON(all []engine.RefreshedStack) []any {
	list := []any{}
	for _, s := range all {
		resources := []any{}
		for _, r := range s.Resources {
			o := value.NewObject("logicalId", r.LogicalID, "resourceType", r.Type, "outcome", string(r.Refresh))
			if r.Reason != "" {
				o.Set("reason", r.Reason)
			}
			resources = append(resources, o)
		}
		list = append(list, value.NewObject("stackName", s.Stack, "region", RegionJSON(s.Ref), "resources", resources))
	}
	return list
}
