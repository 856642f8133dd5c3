package sim

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"path"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/org/cdkd-action/ci/report"
	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/signals"
)

const stageRoundTrip = 100 * time.Millisecond

// A stage is a deployed Stage named Prod, whose app has renamed it to Live. Each stack has a queue and exports it.
type stage struct {
	*world
	size int
}

func withRenamedStage(t *testing.T, size int, play func(*stage)) {
	s := &stage{newWorld(t.TempDir()), size}
	synctest.Test(t, func(t *testing.T) {
		s.t, s.cloud = t, newCloud(func(effect, *resource) {})
		s.writeAssembly(s.templates("Prod"))
		if run := s.deploy(stageRun{}); run.Outcome != result.Success {
			t.Fatal(report.Text(run))
		}
		s.writeAssembly(s.templates("Live"))
		play(s)
		time.Sleep(time.Hour)
	})
}

func stageStack(name string, i int) string { return fmt.Sprintf("%s-S%02d", name, i) }

func (s *stage) templates(name string) (resources, outputs map[string]object) {
	resources, outputs = map[string]object{}, map[string]object{}
	for i := range s.size {
		resources[stageStack(name, i)] = object{"Queue": object{"Type": queueType}}
		outputs[stageStack(name, i)] = object{"Queue": object{"Value": object{"Ref": "Queue"}, "Export": object{"Name": fmt.Sprint("queue", i)}}}
	}
	return resources, outputs
}

// A stageRun is a deploy. If file is set, the nth write of that file, from 1, cancels the run, or is denied
// with all later ones.
type stageRun struct {
	stacks []string
	file   string
	nth    int
	kind   faultKind
	struck *time.Time // is set to the time of the fault
}

func (s *stage) deploy(r stageRun) *result.Run {
	interrupts := make(chan os.Signal, 1)
	window := signals.Open(signals.Options{Actions: true, Signals: interrupts})
	defer window.Close()
	writes := 0
	strikes := func(c call) bool {
		if c.operation != "PutObject" || path.Base(c.subject) != r.file {
			return false
		}
		writes++
		return writes == r.nth || (writes > r.nth && r.kind == deny)
	}
	arrive := func(c call) (any, error) {
		s.mu.Lock()
		defer s.mu.Unlock()
		switch {
		case !strikes(c):
		case r.kind == deny:
			return c.reject(http.StatusForbidden, "AccessDenied")
		default:
			*r.struck = time.Now()
			interrupts <- os.Interrupt
		}
		return c.apply(s.cloud)
	}
	send := transport(func(ctx context.Context, c call) (any, error) {
		if ctx.Err() != nil {
			return nil, ctx.Err()
		}
		time.Sleep(stageRoundTrip / 2)
		out, err := arrive(c)
		time.Sleep(stageRoundTrip / 2)
		return out, err
	})
	moves, err := engine.ParseMoves([]byte(`{"environments": [{"stacks": {"Prod-*": "Live-*"}}]}`))
	if err != nil {
		s.t.Error(err)
	}
	options := engine.DeployOptions{Moves: moves, StackConcurrency: 4, ResourceTimeout: resourceTimeout, LockWait: 5 * time.Minute}
	options.Assembly, options.Patterns, options.All = s.dir, r.stacks, r.stacks == nil
	options.Revision.Origin = state.Origin{Repository: "org/app", Commit: "0123456789abcdef0123456789abcdef01234567"}
	config := engine.Config{
		AWS: send.config(), Bucket: state.Wanted{Input: bucketName}, Prefix: state.DefaultPrefix,
		Owner: fmt.Sprint("run", len(r.stacks), "@simulation"), Version: "simulation", Window: window,
	}
	config.Caller.Command = "deploy"
	run, _ := engine.New(config).Deploy(context.Background(), options) // the result has the error
	return run
}

// count returns how many of the stacks of a Stage have a file that contains text.
func (s *stage) count(name, file, text string) (n int) {
	for i := range s.size {
		o, exists := s.cloud.s3.Object(bucketName, path.Join(state.DefaultPrefix, stageStack(name, i), region, file))
		if exists && strings.Contains(string(o.Body), text) {
			n++
		}
	}
	return n
}

// checkSummary compares what a run that did not succeed says with the bucket.
func (s *stage) checkSummary(run *result.Run, wantMoved int) {
	s.t.Helper()
	if locks := s.count("Prod", lockFile, "") + s.count("Live", lockFile, ""); locks > 0 {
		s.t.Errorf("%d locks remain", locks)
	}
	if moved := s.count("Live", stateFile, queueType) - s.count("Live", stateFile, "movingTo"); moved != wantMoved {
		s.t.Errorf("%d queues have moved, want %d", moved, wantMoved)
	}
	if run.Changed() != (wantMoved > 0) {
		s.t.Errorf("changed is %t after %d moves", run.Changed(), wantMoved)
	}
	note := fmt.Sprintf("%d resources stay moved in state", wantMoved)
	for _, text := range []string{report.Text(run), report.Markdown(run)} {
		text = strings.Join(strings.Fields(text), " ")
		hidesMoves := !strings.Contains(text, note) || strings.Contains(text, "before anything was changed")
		if (wantMoved > 0 && hidesMoves) || (wantMoved == 0 && strings.Contains(text, "oved in state")) {
			s.t.Errorf("after %d moves, the summary is: %.900s", wantMoved, text)
		}
	}
}

// finish reruns the deploy, which must complete the rename.
func (s *stage) finish() {
	s.t.Helper()
	if run := s.deploy(stageRun{}); run.Outcome.ExitCode() != 0 {
		s.t.Fatalf("the rerun failed: %.900s", report.Text(run))
	}
	if len(s.cloud.resources) != s.size || s.count("Live", stateFile, queueType) != s.size || s.count("Prod", stateFile, queueType) > 0 {
		s.t.Error("want each queue once, in its renamed stack")
	}
}

func TestRenameOfAStageTakesFewRoundTrips(t *testing.T) {
	withRenamedStage(t, 30, func(s *stage) {
		start := time.Now()
		s.finish()
		took := time.Since(start)
		s.t.Logf("the deploy took %s", took)
		if took > 140*stageRoundTrip {
			s.t.Error("want at most 140 round trips")
		}
		index, _ := s.cloud.s3.Object(bucketName, path.Join(state.DefaultPrefix, "_index", region, "exports.json"))
		if n := strings.Count(string(index.Body), `"Live-S`); n != s.size {
			s.t.Errorf("the index has %d exports of the new names", n)
		}
	})
}

func TestCancelledRenameOfAStageEndsInTime(t *testing.T) {
	const size = 30
	for name, c := range map[string]struct {
		file       string
		nth, moved int
	}{
		"at the last lock":         {lockFile, 2 * size, 0},
		"at the first state write": {stateFile, 1, size},
		"at the first deploy":      {lockFile, 2*size + 1, size},
	} {
		t.Run(name, func(t *testing.T) {
			withRenamedStage(t, size, func(s *stage) {
				var signalled time.Time
				run := s.deploy(stageRun{file: c.file, nth: c.nth, kind: cancel, struck: &signalled})
				took := time.Since(signalled)
				s.t.Logf("the run ended %s after the signal", took)
				if run.Outcome != result.Cancelled || took > signals.SealTarget {
					s.t.Errorf("want it cancelled within %s", signals.SealTarget)
				}
				s.checkSummary(run, c.moved)
				s.finish()
			})
		})
	}
}

func TestFailedRunReportsTheMovesThatItCompleted(t *testing.T) {
	const size = 3
	for name, c := range map[string]struct {
		file       string
		nth, moved int
	}{
		"a lock of the moves is denied":  {lockFile, 2 * size, 0},
		"a copy is denied":               {stateFile, size + 1, 0},
		"one mark cannot be removed":     {stateFile, 5 * size, size - 1},
		"the last write is denied":       {stateFile, 6 * size, size},
		"the lock of a deploy is denied": {lockFile, 2*size + 1, size},
	} {
		t.Run(name, func(t *testing.T) {
			withRenamedStage(t, size, func(s *stage) {
				// The other stacks depend on the first.
				resources, outputs := s.templates("Live")
				for i := 1; i < size; i++ {
					outputs[stageStack("Live", i)]["First"] = object{"Value": object{"Fn::ImportValue": "queue0"}}
				}
				s.writeAssembly(resources, outputs)
				run := s.deploy(stageRun{file: c.file, nth: c.nth, kind: deny})
				if run.Outcome != result.Failed {
					s.t.Errorf("got %s", run.Outcome)
				}
				s.checkSummary(run, c.moved)
				s.finish()
			})
		})
	}
}

// The runs begin with different locks, so each can get one that the other needs.
func TestOverlappingRenamesDoNotWaitForEachOtherForever(t *testing.T) {
	for delay := time.Duration(0); delay < 6*stageRoundTrip; delay += stageRoundTrip {
		withRenamedStage(t, 4, func(s *stage) {
			start := time.Now()
			var wg sync.WaitGroup
			for i, stacks := range [][]string{nil, {"Live-S02", "Live-S03"}} {
				wg.Go(func() {
					time.Sleep(time.Duration(i) * delay)
					if run := s.deploy(stageRun{stacks: stacks}); run.Outcome.ExitCode() != 0 {
						s.t.Errorf("after %s: %s", delay, report.Text(run))
					}
				})
			}
			wg.Wait()
			if took := time.Since(start); took > time.Minute {
				s.t.Errorf("after %s: the runs took %s", delay, took)
			}
			s.finish()
		})
	}
}
