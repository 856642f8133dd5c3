package containertest

import (
	"cmp"
	"os"
	"os/exec"
	"syscall"
	"testing"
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

func ownerOf(t *testing.T, path string) uint32 {
	t.Helper()
	info, err := os.Lstat(path)
	if err != nil {
		t.Fatal(err)
	}
	return info.Sys().(*syscall.Stat_t).Uid
}
