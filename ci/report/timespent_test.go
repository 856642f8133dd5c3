package report

import (
	"testing"
	"time"

	"github.com/org/cdkd-action/engine/result"
)

func TestRunTimeIsSplitIntoSynthesisAssetsAndAWS(t *testing.T) {
	at := func(id string, start, took time.Duration) result.Span {
		return result.Span{LogicalID: id, Start: time.Unix(0, 0).Add(start * time.Second), Took: took * time.Second}
	}
	run := &result.Run{
		Duration: 50 * time.Second, Synthesis: 12 * time.Second,
		AssetWork: []result.Span{at("", 1, 29), at("", 2, 3)},
		Stacks: []*result.Stack{
			{Timeline: []result.Span{at("Table", 2, 8), at("Queue", 2, 1)}},
			{Timeline: []result.Span{at("Nested/Service", 31, 15), at("Nested", 11, 37), at("Role", 9, 2)}},
		},
	}
	if got, want := timeSpent(run), "**Time:** synthesis 12s · assets 20s · waiting for AWS 24s · overhead (planning, locks, state) 6s"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	run.Stacks[0].Pending = []result.Pending{{}}
	if got := timeSpent(run); got != "" {
		t.Errorf("with an unfinished operation, got %q", got)
	}
	if got := timeSpent(&result.Run{Duration: time.Second}); got != "" {
		t.Errorf("without synthesis or changes, got %q", got)
	}
}

func TestFormattedDurationOmitsSecondsOnlyIfTheyAreZero(t *testing.T) {
	for d, want := range map[time.Duration]string{70 * time.Second: "1m10s", 2 * time.Minute: "2m"} {
		if got := shortDuration(d); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
