package report

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/result"
)

func TestCriticalPathIsTracedBackFromTheLastOperation(t *testing.T) {
	at := func(id string, start, took int) result.Span {
		return result.Span{LogicalID: id, Action: plan.Create, Start: time.Unix(int64(start), 0), Took: time.Duration(took) * time.Second}
	}
	gone := at("D", 14, 2)
	gone.Action = plan.Delete
	tests := []struct {
		name  string
		after map[string][]string
		spans []result.Span
		want  string
	}{
		{"follows dependencies backwards", map[string][]string{"C": {"A", "B"}}, []result.Span{at("A", 0, 2), at("X", 0, 9), at("B", 0, 8), at("C", 9, 5)}, "B C"},
		{"a delete follows the preceding operation", map[string][]string{"C": {"B"}}, []result.Span{at("X", 0, 3), at("B", 0, 8), at("C", 9, 5), gone}, "B C D"},
		{"a queued operation follows the one that freed its slot", nil, []result.Span{at("A", 0, 4), at("B", 4, 4), at("C", 0, 3)}, "A B"},
		{"an operation that starts immediately has no predecessor", nil, []result.Span{at("A", 0, 4), at("B", 0, 9)}, "B"},
		{"nothing ran", nil, nil, ""},
	}
	for _, tt := range tests {
		s := &result.Stack{After: tt.after, Timeline: tt.spans}
		var got []string
		for i, critical := range criticalPath(s) {
			if critical {
				got = append(got, tt.spans[i].LogicalID)
			}
		}
		if d := cmp.Diff(tt.want, strings.Join(got, " ")); d != "" {
			t.Errorf("%s (-want +got):\n%s", tt.name, d)
		}
	}
}

// Diagrams stay within GitHub's limits for any number of operations.
func TestDiagramsOfLargeDeploysStayWithinGitHubSizeLimits(t *testing.T) {
	s := &result.Stack{Name: "Shop", After: map[string][]string{}}
	for i := range 1000 {
		id := fmt.Sprint("R", i, strings.Repeat("x", 100))
		s.Timeline = append(s.Timeline, result.Span{LogicalID: id, Action: plan.Create, Start: time.Unix(int64(i), 0), Took: time.Duration(i) * time.Second})
		s.After[fmt.Sprint("Held", i)] = []string{"Failed"}
	}
	s.Failures = []result.Failure{{LogicalID: "Failed"}}
	got := diagrams(&result.Run{Stacks: []*result.Stack{s}})
	for _, block := range strings.Split(got, "```mermaid")[1:] {
		if len(block) > 50_000 {
			t.Errorf("got a diagram of %d characters; want at most 50000", len(block))
		}
	}
	if bars := strings.Count(got, "create R"); bars < maxBars || bars > 2*maxBars || !strings.Contains(got, "shorter operations not shown") {
		t.Errorf("%d bars; want maxBars to twice that, and a note on the rest\n%.500s", bars, got)
	}
	if nodes := strings.Count(got, `"]:::`); nodes != maxNodes {
		t.Errorf("got %d nodes; want maxNodes", nodes)
	}
}

func TestReportHasNoDiagramIfNoResourceOperationRan(t *testing.T) {
	for _, run := range []*result.Run{diffRun(), unchangedRun("deploy"), lockedRun()} {
		if got := diagrams(run); got != "" {
			t.Errorf("got %s; want no diagram", got)
		}
	}
}

func TestTimelinePaintsOnlyFailuresRed(t *testing.T) {
	run := diffRunOf(&plan.Change{LogicalID: "Q1", Path: "Shop/Jobs/Queue/Resource", Action: plan.Create})
	s := run.Stacks[0]
	s.DisplayName = "Shop"
	s.Timeline = []result.Span{
		{LogicalID: "Q1", Action: plan.Create, Failed: true, Took: time.Second},
		{LogicalID: "Fn", Action: plan.Create, Failed: true, Stopped: true, Took: time.Second},
		{LogicalID: "Role", Action: plan.Delete, Rollback: true, Took: 3 * time.Second},
	}
	got := diagrams(run)
	for _, want := range []string{"✗ create Jobs/Queue (1s) :crit", "stopped create Fn (1s) :done", "rollback delete Role (3s) :active", "tickInterval 1second", "failures in red"} {
		if !strings.Contains(got, want) {
			t.Errorf("want %q in:\n%s", want, got)
		}
	}
	s.Timeline, run.Outcome = s.Timeline[1:], result.Success
	if got := diagrams(run); !strings.Contains(got, "<details><summary>Timeline: the critical path in blue</summary>") {
		t.Errorf("want a folded timeline whose legend has no failures:\n%s", got)
	}
}
