package containertest

import (
	"cmp"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/org/cdkd-action/internal/testutil/actionrunner"
)

// runnerUID owns the workspace. As on a hosted runner, it is never root.
var runnerUID = cmp.Or(os.Geteuid(), 1001)

// mountedDir returns a temporary directory to mount in containers. Unlike with plain t.TempDir, its
// cleanup can also remove the files that containers created as root.
func mountedDir(t *testing.T) string {
	dir := t.TempDir()
	t.Cleanup(func() {
		if os.RemoveAll(dir) == nil {
			return
		}
		remove := exec.Command("docker", "run", "--rm", "--pull", "never", "--network", "none", "--volume", dir+":/mounted",
			"--entrypoint", "find", full, "/mounted", "-mindepth", "1", "-delete")
		if out, err := remove.CombinedOutput(); err != nil {
			t.Errorf("remove root's files in %s: %v\n%s", dir, err, out)
		}
	})
	return dir
}

// A persistent runner cannot delete what root leaves in its directories.
func testMountsAreHandedOver(t *testing.T) {
	a := newAccount(t)
	home := filepath.Join(a.job.Temp, "_github_home")
	for _, dir := range []string{a.job.Workspace, a.job.Temp, home} {
		if err := os.Chown(dir, runnerUID, -1); err != nil {
			t.Fatal(err)
		}
	}
	// No output may be written to /github/home, so reach that directory through RUNNER_TEMP.
	for inContainer, onHost := range map[string]string{
		"/github/workspace": a.job.Workspace, "/github/runner_temp": a.job.Temp, "/github/runner_temp/_github_home": home,
	} {
		r := a.step(t, "cdk.out", map[string]string{"command": "diff", "all": "true", "plan-file": inContainer + "/reports/plan.md"})
		a.wantResult(t, r, actionrunner.Success, 0, map[string]string{"outcome": "success"})
		for _, name := range []string{"reports", "reports/plan.md"} {
			if uid := ownerOf(t, filepath.Join(onHost, name)); int(uid) != runnerUID {
				t.Errorf("%s/%s belongs to user %d; want the runner's user", inContainer, name, uid)
			}
		}
	}
}

func ownerOf(t *testing.T, path string) uint32 {
	t.Helper()
	info, err := os.Lstat(path)
	if err != nil {
		t.Fatal(err)
	}
	return info.Sys().(*syscall.Stat_t).Uid
}
