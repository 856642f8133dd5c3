package cli

import (
	"context"
	"fmt"
	"net/http"
	"os/exec"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/org/cdkd-action/internal/sandbox"
	"github.com/org/cdkd-action/internal/testutil/tier"
)

// TestSIGINTReleasesLocksAndRerunSucceeds sends SIGINT during a request. The run must exit within a
// minute and release its locks, which it does only after saving state. A stack that has no state
// must not be left in the stack registry. The next run must end as if there had been no
// interruption.
func TestSIGINTReleasesLocksAndRerunSucceeds(t *testing.T) {
	tier.Require(t, tier.Integration)
	free := make([]tally, len(crashStories))
	everyNth(t, 40, free, func(w *crashWorld, i, n int, want faultFreeResult) (tried, converged bool) {
		story := crashStories[i]
		if !w.interrupt(story, n) {
			return false, false
		}
		if held := append(w.locks(), w.staleRegistryKeys()...); len(held) > 0 {
			w.t.Errorf("locks or stale registry entries remain: %s", strings.Join(held, ", "))
		} else {
			free[i].free.Add(1)
		}
		return true, w.rerun(story, disturbance{}, want)
	})
	for i := range free {
		t.Logf("%s: after %d of %d signals the lock was free, after %d the next run ended as an undisturbed one",
			crashStories[i].name, free[i].free.Load(), free[i].tried.Load(), free[i].converged.Load())
	}
}

// TestRerunSucceedsAfterOutageOrExpiredCredentials makes all requests fail from some point in a
// run, to simulate a permanent outage, a five-second outage, or expired credentials. If the run
// fails, it must tell the user what to do. The next run must end as if there had been no failure.
//
// Without -every-request, failures start only at the first request, because later failures cause
// long waits.
func TestRerunSucceedsAfterOutageOrExpiredCredentials(t *testing.T) {
	tier.Require(t, tier.Full)
	for _, cut := range []disturbance{
		{name: "no network", fault: sandbox.Fault{Drop: true}, lasts: true},
		{name: "short outage", fault: sandbox.Fault{Drop: true}, lasts: true, ends: 5 * time.Second},
		{name: "expired credentials", fault: sandbox.Fault{Status: http.StatusForbidden, Code: "ExpiredToken", Message: "The provided token has expired."}, lasts: true},
	} {
		t.Run(cut.name, func(t *testing.T) {
			counts := make([]tally, len(crashStories))
			everyNth(t, 1000, counts, func(w *crashWorld, i, n int, want faultFreeResult) (tried, converged bool) {
				story, d := crashStories[i], cut
				d.fault.Nth = n
				if !w.disturb(story, d) {
					return false, false
				}
				if !w.failed {
					counts[i].succeededDespiteFault.Add(1)
				}
				if output := w.faultedOutput.String(); w.failed && !w.killed && !strings.Contains(output, "Next: ") {
					w.t.Errorf("want a remedy in the output:\n%s", output)
				}
				return true, w.rerun(story, d, want)
			})
			for i := range counts {
				t.Logf("%s: %s; %d succeeded all the same", crashStories[i].name, &counts[i], counts[i].succeededDespiteFault.Load())
			}
		})
	}
}

// everyNth calls try for every nth request of each scenario, or all with -every-request, and counts
// the outcomes.
func everyNth(t *testing.T, step int, counts []tally, try func(w *crashWorld, story, n int, want faultFreeResult) (tried, converged bool)) {
	lab := newCrashLab(t)
	if *everyRequest {
		step = 1
	}
	t.Run("", func(t *testing.T) {
		for i, story := range crashStories {
			t.Run(story.name, func(t *testing.T) {
				want := lab.world(t).undisturbed(story)
				for n := 1; n <= len(want.log); n += step {
					if *everyRequest && !share.has(n) {
						continue
					}
					t.Run(fmt.Sprint(n), func(t *testing.T) {
						t.Parallel()
						w := lab.world(t)
						tried, converged := try(w, i, n, want)
						if !tried {
							return // this run sent fewer than n requests
						}
						counts[i].tried.Add(1)
						switch {
						case !converged:
							counts[i].wrong.Add(1)
						case w.refused:
							counts[i].refused.Add(1)
						default:
							counts[i].converged.Add(1)
						}
					})
				}
			})
		}
	})
}

// interrupt runs a scenario and sends SIGINT at its nth request. It reports whether the run got
// that far.
func (w *crashWorld) interrupt(s crashStory, n int) bool {
	w.t.Helper()
	w.prepare(s.before)
	w.aws.ClearLog()
	cmd, out := w.command(s.run)
	others := w.aws.Connections()
	if err := cmd.Start(); err != nil {
		w.t.Fatal(err)
	}
	w.t.Cleanup(func() {
		if w.t.Failed() {
			w.t.Logf("the interrupted run:\n%s", out)
		}
	})
	ended := make(chan error, 1)
	go func() { ended <- cmd.Wait() }()
	sent := w.signalAt(cmd, n, ended)
	w.awaitIdle(others)
	return sent
}

// signalAt waits for the nth request, sends SIGINT, and waits for the end.
func (w *crashWorld) signalAt(cmd *exec.Cmd, n int, ended <-chan error) bool {
	w.t.Helper()
	reached := make(chan error, 1)
	ctx, cancel := context.WithCancel(w.t.Context())
	defer cancel()
	go func() {
		_, err := w.aws.Await(ctx, n, func(sandbox.Request) bool { return true })
		reached <- err
	}()
	select {
	case <-ended:
		return false
	case err := <-reached:
		if err != nil {
			w.t.Fatal(err)
		}
	}
	if err := cmd.Process.Signal(syscall.SIGINT); err != nil {
		<-ended
		return false // already exited
	}
	select {
	case <-ended:
	// This timeout is generous. Tests in internal/tools/measure check the runner's real time limit, in
	// virtual time.
	case <-time.After(time.Minute):
		w.t.Error("the process did not exit")
		cmd.Process.Kill()
		<-ended
	}
	return true
}

// locks are the locks in the state bucket.
func (w *crashWorld) locks() (held []string) {
	for _, o := range w.aws.S3.Objects(stateBucket) {
		if strings.HasSuffix(o.Key, "/lock.json") {
			held = append(held, o.Key)
		}
	}
	return held
}

// staleRegistryKeys returns the keys of stale stack registry entries: those whose stack has nothing
// in the state bucket except run history.
func (w *crashWorld) staleRegistryKeys() (unused []string) {
	used := map[string]bool{}
	for _, o := range w.aws.S3.Objects(stateBucket) {
		if stack, object, ok := strings.Cut(strings.TrimPrefix(o.Key, "cdkd/"), "/us-east-1/"); ok && !strings.HasPrefix(object, "deployments/") {
			used["_cdkd-registry/us-east-1/"+stack+".json"] = true
		}
	}
	for _, o := range w.aws.S3.Objects(stateBucket) {
		if strings.HasPrefix(o.Key, "_cdkd-registry/") && !used[o.Key] {
			unused = append(unused, o.Key)
		}
	}
	return unused
}
