package sim

import (
	"flag"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
)

var (
	sequenceCount = flag.Int("sequences", 100, "number of sequences that TestRandomFaultsKeepInvariants runs")
	historyCount  = flag.Int("histories", 100, "number of histories that TestRandomCommitsLoseNoData runs")
	seriesCount   = flag.Int("series", 100, "number of series that TestRandomReleasesKeepSecretsOutputsAndObjects runs")
	firstSeed     = flag.Int("seed", 1, "first seed")
	maxFailures   = flag.Int("failures", 3, "stop after this many failing seeds")
	keepGoing     = flag.Bool("keep-going", false, "run every seed and list the failing ones by check, without traces")
	shrink        = flag.Bool("shrink", true, "minimize failing seeds")
	traceCalls    = flag.Bool("calls", false, "include reads and bucket writes in traces")
)

// A scenario is a test case of the simulation: a [sequence] of commands with faults, a [history]
// of commits, or a [series] of releases.
type scenario interface {
	fmt.Stringer
	play(*world)
	simpler() []scenario // copies of the scenario, each with one part removed
}

func TestMain(m *testing.M) {
	// Collect garbage less often, because the live heap is small and nearly all allocations are
	// short-lived.
	debug.SetGCPercent(800)
	m.Run()
}

func TestRandomFaultsKeepInvariants(t *testing.T) {
	explore(t, *sequenceCount, func(seed int) scenario {
		s := sequences.Example(seed)
		return s
	})
}

func explore(t *testing.T, count int, generate func(seed int) scenario) {
	var mu sync.Mutex
	var enough atomic.Bool
	counts, failed := map[string]int{}, map[int]*violation{}
	forEachSeed(t, count, func(t *testing.T, dir string, seed int) {
		if enough.Load() {
			return
		}
		s := generate(seed)
		w := simulate(t, dir, s)
		verdict := "failed"
		switch {
		case w.violation == nil:
			verdict = "passed"
			if *traceCalls {
				t.Logf("seed %d:\n%s\n%s", seed, s, strings.Join(w.trace, "\n"))
			}
		case knownFailure(w.violation) != "":
			verdict = "known failure " + knownFailure(w.violation)
		// Minimize the scenario before deciding whether the violation is tolerable, because that
		// depends on how many of the faults are needed to cause it.
		case *shrink:
			s, w = minimize(t, dir, s, w)
		}
		mu.Lock()
		defer mu.Unlock()
		if counts[verdict]++; verdict == "failed" {
			failed[seed] = w.violation
			report := t.Errorf
			if w.violation.tolerable() && counts["tolerated"] < count*maxToleratedPer10000/10000 {
				report = t.Logf
				counts["tolerated"]++
			}
			if *keepGoing {
				report("seed %d: %s\n%s", seed, w.violation, s)
			} else {
				report("seed %d: %s", seed, w.report(s))
				enough.Store(len(failed)-counts["tolerated"] >= *maxFailures)
			}
		}
		for name, n := range w.counts {
			counts[name] += n
		}
		for _, p := range w.processes {
			if counts["commands"]++; p.faultedCall != nil {
				counts["faults injected"]++
			}
		}
	})
	for _, name := range slices.Sorted(maps.Keys(counts)) {
		t.Logf("%6d %s", counts[name], name)
	}
	seeds := slices.Sorted(maps.Keys(failed))
	byCheck := map[check][]int{}
	for _, seed := range seeds {
		byCheck[failed[seed].check] = append(byCheck[failed[seed].check], seed)
	}
	for _, c := range slices.Sorted(maps.Keys(byCheck)) {
		t.Logf("%s: seeds %v", c, byCheck[c])
	}
}

func forEachSeed(t *testing.T, count int, run func(t *testing.T, dir string, seed int)) {
	var wg sync.WaitGroup
	workers := runtime.GOMAXPROCS(0)
	for worker := range workers {
		wg.Go(func() {
			t.Run(fmt.Sprint("worker", worker), func(t *testing.T) {
				dir := t.TempDir()
				for i := worker; i < count; i += workers {
					run(t, dir, *firstSeed+i)
				}
			})
		})
	}
	wg.Wait()
}

// minimize removes parts of a scenario for as long as it fails the same check.
func minimize(t *testing.T, dir string, s scenario, w *world) (scenario, *world) {
	for _, candidate := range s.simpler() {
		if next := simulate(t, dir, candidate); next.violation != nil && next.violation.check == w.violation.check && knownFailure(next.violation) == "" {
			return minimize(t, dir, candidate, next)
		}
	}
	return s, w
}

func (s sequence) simpler() (candidates []scenario) {
	if s.final != nil {
		candidates = append(candidates, sequence{s.timing, s.steps, nil})
	}
	for i, st := range s.steps {
		candidates = append(candidates, sequence{s.timing, slices.Concat(s.steps[:i], s.steps[i+1:]), s.final})
		for _, simpler := range st.simpler() {
			candidates = append(candidates, sequence{s.timing, slices.Concat(s.steps[:i], []step{simpler}, s.steps[i+1:]), s.final})
		}
	}
	for _, id := range logicalIDs {
		without := func(a app) app {
			if a[id] == "" {
				return a
			}
			return a.without(func(other string) bool { return other == id })
		}
		c := sequence{s.timing, slices.Clone(s.steps), without(s.final)}
		for i := range c.steps {
			c.steps[i].app = without(c.steps[i].app)
		}
		if len(c.String()) < len(s.String()) {
			candidates = append(candidates, c)
		}
	}
	return slices.DeleteFunc(candidates, func(c scenario) bool {
		steps := c.(sequence).steps
		// The first step must be a deploy, because it writes the cloud assembly that other commands
		// need.
		return len(steps) == 0 || steps[0].command != "deploy"
	})
}

func (s step) simpler() []step {
	undisturbed, withoutFlags := s, s
	undisturbed.fault, undisturbed.unlock = fault{}, ""
	withoutFlags.noRollback, withoutFlags.recreate = false, nil
	return slices.DeleteFunc([]step{undisturbed, withoutFlags}, func(c step) bool { return c.String() == s.String() })
}

func (w *world) report(s scenario) string {
	return fmt.Sprintf("%v\n\n%s\n%s", w.violation, s, strings.Join(slices.Compact(slices.Clone(w.trace)), "\n"))
}

// TestSavedSequencesKeepInvariants replays sequences that once violated an invariant.
func TestSavedSequencesKeepInvariants(t *testing.T) {
	files, err := filepath.Glob("testdata/regressions/*.txt")
	if err != nil || len(files) == 0 {
		t.Fatalf("no sequences found: %v", err)
	}
	for _, file := range files {
		t.Run(strings.TrimSuffix(filepath.Base(file), ".txt"), func(t *testing.T) {
			s := readSequence(t, file)
			w := simulate(t, t.TempDir(), s)
			if w.violation != nil {
				t.Fatal(w.report(s))
			}
			w.requireFaults(t)
		})
	}
}

// requireFaults fails a saved case whose fault no longer strikes.
func (w *world) requireFaults(t *testing.T) {
	for _, p := range w.processes {
		if p.fault.kind != "" && p.faultedCall == nil {
			t.Errorf("the fault of step %q was never injected", p.step)
		}
	}
}

func readSequence(t *testing.T, file string) sequence {
	t.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	s, err := parseSequence(string(text))
	if err != nil {
		t.Fatalf("%s: %v", file, err)
	}
	return s
}
