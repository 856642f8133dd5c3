package main

import (
	"bytes"
	"compress/gzip"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/org/cdkd-action/internal/testutil/tier"
)

func TestRequestCountsAndBinarySizeStayWithinBudget(t *testing.T) {
	tier.Require(t, tier.Integration)
	program, err := build(t.Context(), t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	t.Run("size", func(t *testing.T) { checkBinarySize(t, program) })
	t.Run("wide", func(t *testing.T) { testWideBudgets(t, program) })
	t.Run("scale", func(t *testing.T) { testRequestsGrowWithStacks(t, program) })
	for _, specs := range scenarios() {
		if specs[0].name == first.name || !slices.ContainsFunc(specs, hasRequestBudget) {
			continue
		}
		t.Run(specs[0].name, func(t *testing.T) {
			t.Parallel()
			err := runScenario(t.Context(), program, specs, func(c runSpec, s sample) {
				counted, limit := lastLedgerWrite(needed(s.log)), budgets[c.name].requests
				t.Logf("%s: %d requests, %s", c.name, len(counted), mb(s.peak))
				if hasRequestBudget(c) && len(counted) > limit {
					t.Errorf("%s: %d requests, want at most %d: %s", c.name, len(counted), limit, strings.Join(byAction(s.log, counted), ", "))
				}
			})
			if err != nil {
				t.Error(err)
			}
		})
	}
}

func testWideBudgets(t *testing.T, program string) {
	// The latency is high enough that concurrent requests overlap in time even on a busy machine.
	const latency = 200 * time.Millisecond
	g, err := prepare(t.Context(), program, t.TempDir(), latency, wide.upstream())
	if err != nil {
		t.Fatal(err)
	}
	defer g.close()
	play := func(c runSpec) sample {
		t.Helper()
		s, err := g.play(t.Context(), c)
		if err != nil {
			t.Fatal(err)
		}
		return s
	}
	within := func(name string, want budget, s sample) {
		t.Helper()
		log := lastLedgerWrite(withoutPartial(s.log))
		if len(log) <= want.requests {
			return
		}
		var text strings.Builder
		list(&text, log)
		t.Errorf("%s: %d requests, want at most %d:\n%s", name, len(log), want.requests, &text)
	}
	for _, c := range []runSpec{first, noChange} {
		s := play(c)
		within(c.name, budgets[c.name], s)
		if i := slices.IndexFunc(s.log, isNameLookup); c.name == noChange.name && i >= 0 {
			t.Errorf("%s: unexpected name lookup %s %s", c.name, s.log[i].Service, s.log[i].Action)
		}
	}
	// In practice, most deploys find the run history full at 20 entries and must delete the oldest.
	// Fill the history to measure that case.
	g.aws.SetLatency("", "", 0)
	for range 20 {
		play(noChange)
	}
	g.aws.SetLatency("", "", latency)
	for _, c := range []runSpec{noChange, updateEight, updateOne, destroyAll} {
		within(c.name+", after many runs", budgets[c.name], play(c))
	}
}

// checkBinarySize checks the binary's size budget.
func checkBinarySize(t *testing.T, program string) {
	t.Helper()
	binary, err := os.ReadFile(program)
	if err != nil {
		t.Fatal(err)
	}
	var packed bytes.Buffer
	w, err := gzip.NewWriterLevel(&packed, gzip.BestCompression)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := w.Write(binary); err != nil {
		t.Fatal(err)
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	const mega = 1e6
	t.Logf("the binary: %.1f MB, %.1f MB compressed", float64(len(binary))/mega, float64(packed.Len())/mega)
	if len(binary) > 78*mega || packed.Len() > 23*mega {
		t.Errorf("the binary has %.1f MB, %.1f MB compressed; at most 78 and 23 are in the budget", float64(len(binary))/mega, float64(packed.Len())/mega)
	}
}
