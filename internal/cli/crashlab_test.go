package cli

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/org/cdkd-action/internal/sandbox"
	"github.com/org/cdkd-action/internal/testutil/tier"
)

// A crashAWS is a sandbox backed by the moto emulator, with backups for quickly restoring the
// start of a scenario. Moto is used because it supports VPCs, and tags on every type in the test
// stack.
type crashAWS struct {
	*sandbox.Sandbox
	before map[string]*sandbox.Backup // keyed by the commands that ran before the backup
}

func needMoto(t *testing.T) {
	t.Helper()
	tier.Require(t, tier.Integration)
}

// startMoto starts an empty AWS with a state bucket.
func startMoto(t *testing.T) *crashAWS {
	t.Helper()
	needMoto(t)
	aws, err := startSandbox(t, sandbox.Options{Upstream: sandbox.Moto})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { aws.Close() })
	aws.S3.AddBucket(stateBucket, "us-east-1", "")
	// Call each service once, so that moto loads it before being forked for backups.
	listResources(t, aws)
	a := &crashAWS{aws, map[string]*sandbox.Backup{}}
	a.keep(t, nil)
	return a
}

// keep backs up the account as the result of the given runs.
func (a *crashAWS) keep(t *testing.T, runs [][]string) {
	t.Helper()
	now, err := a.Backup(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	a.before[fmt.Sprint(runs)] = now
}

// restore restores the backup for the given runs, and reports whether one exists.
func (a *crashAWS) restore(t *testing.T, runs [][]string) bool {
	t.Helper()
	then := a.before[fmt.Sprint(runs)]
	if then == nil {
		return false
	}
	if err := a.Restore(t.Context(), then); err != nil {
		t.Fatal(err)
	}
	return true
}

// A crashLab is a pool of sandboxes.
type crashLab struct {
	t    *testing.T
	mu   sync.Mutex
	free []*crashAWS
}

func newCrashLab(t *testing.T) *crashLab {
	t.Helper()
	needMoto(t)
	return &crashLab{t: t}
}

// world takes a sandbox from the pool for one test.
func (l *crashLab) world(t *testing.T) *crashWorld {
	t.Helper()
	l.mu.Lock()
	var aws *crashAWS
	if n := len(l.free); n > 0 {
		aws, l.free = l.free[n-1], l.free[:n-1]
	}
	l.mu.Unlock()
	if aws == nil {
		aws = startMoto(l.t)
	}
	t.Cleanup(func() {
		l.mu.Lock()
		defer l.mu.Unlock()
		l.free = append(l.free, aws)
	})
	return newCrashWorld(t, aws)
}

// A crashWorld is the sandbox and working directory of one scenario. It also holds the results of
// the run into which [crashWorld.disturb] injected a fault.
type crashWorld struct {
	t   *testing.T
	aws *crashAWS
	dir string

	faultedRequest sandbox.Request // the first request that the fault affected
	faultedOutput  *bytes.Buffer   // output of the run with the fault
	failed         bool            // the run with the fault failed
	killed         bool            // the run with the fault was killed
	refused        bool            // recovery needed a step that an error advised, such as an import
}

// newCrashWorld resets the sandbox to an empty state bucket and writes the apps.
func newCrashWorld(t *testing.T, aws *crashAWS) *crashWorld {
	t.Helper()
	aws.restore(t, nil)
	dir := t.TempDir()
	for app, edits := range crashApps {
		if err := os.CopyFS(filepath.Join(dir, app), os.DirFS("testdata/crash")); err != nil {
			t.Fatal(err)
		}
		editApp(t, filepath.Join(dir, app, "Crash.template.json"), edits)
	}
	return &crashWorld{t: t, aws: aws, dir: dir}
}

// prepare runs a scenario's setup commands, or restores their backup.
func (w *crashWorld) prepare(runs [][]string) {
	w.t.Helper()
	if len(runs) == 0 || w.aws.restore(w.t, runs) {
		return
	}
	last := len(runs) - 1
	w.prepare(runs[:last])
	cmd, out := w.command(runs[last])
	if err := cmd.Run(); (err != nil) != slices.Contains(runs[last], "--no-rollback") {
		w.t.Fatalf("%s: %v; want a failure only with --no-rollback\n%s", strings.Join(runs[last], " "), err, out)
	}
	w.aws.keep(w.t, runs)
}
