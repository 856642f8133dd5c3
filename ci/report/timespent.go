package report

import (
	"slices"
	"strings"
	"time"

	"github.com/org/cdkd-action/engine/result"
)

// timeSpent formats a breakdown of a run's duration. Overlapping work is counted once. Time during
// which any resource operation was running counts as waiting for AWS, and only the remaining time
// can count as building or uploading assets.
func timeSpent(run *result.Run) string {
	var operations []result.Span
	for _, s := range run.Stacks {
		if len(s.Pending) > 0 {
			// Unfinished operations are missing from the timeline, so the breakdown would be wrong.
			return ""
		}
		operations = append(operations, withoutNestedStackSpans(s.Timeline)...)
	}
	aws, busy := busyTime(operations), busyTime(slices.Concat(operations, run.AssetWork))
	if (busy == 0 && run.Synthesis == 0) || run.Duration < busy {
		return ""
	}
	var parts []string
	add := func(name string, d time.Duration) {
		if d >= time.Millisecond {
			parts = append(parts, name+" "+shortDuration(d))
		}
	}
	add("synthesis", run.Synthesis)
	add("assets", busy-aws)
	add("waiting for AWS", aws)
	add("overhead (planning, locks, state)", run.Duration-busy)
	return "**Time:** " + strings.Join(parts, " · ")
}

// withoutNestedStackSpans drops the span of each nested stack and keeps the spans of its resources.
// A nested stack's own span includes planning and assets, which must not count as waiting for AWS.
func withoutNestedStackSpans(spans []result.Span) []result.Span {
	parents := map[string]bool{}
	for _, span := range spans {
		if i := strings.LastIndex(span.LogicalID, "/"); i >= 0 {
			parents[span.LogicalID[:i]] = true
		}
	}
	return slices.DeleteFunc(slices.Clone(spans), func(span result.Span) bool { return parents[span.LogicalID] })
}

// busyTime returns how long at least one of the spans was in progress.
func busyTime(spans []result.Span) (total time.Duration) {
	spans = slices.SortedFunc(slices.Values(spans), func(a, b result.Span) int { return a.Start.Compare(b.Start) })
	var reached time.Time
	for _, span := range spans {
		if span.Start.After(reached) {
			reached = span.Start
		}
		if end := span.Start.Add(span.Took); end.After(reached) {
			total, reached = total+end.Sub(reached), end
		}
	}
	return total
}
