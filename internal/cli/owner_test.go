//go:build unix

package cli

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"testing"
	"time"
)

func TestWorkspaceFilesCreatedAsRootAreGivenToTheRunnersUser(t *testing.T) {
	dir, outside, uid := t.TempDir(), t.TempDir(), uint32(os.Geteuid())
	if err := errors.Join(os.MkdirAll(dir+"/cdk.out/asset", 0o755), os.Mkdir(outside+"/other", 0o755), os.Symlink(outside, dir+"/link")); err != nil {
		t.Fatal(err)
	}
	for owner, want := range map[uint32][]string{uid: {".", "cdk.out", "cdk.out/asset", "link"}, uid + 1: nil} {
		var got []string
		err := walkOwned(dir, owner, time.Time{}, func(_ *os.Root, path string) error {
			got = append(got, path)
			return nil
		})
		if err != nil || !slices.Equal(got, want) {
			t.Errorf("files of user %d: got %q, %v; want %q", owner, got, err, want)
		}
	}
	// Only root can change owners. Package containertest covers that when the tests run as another
	// user.
	if uid == 0 {
		t.Run("as root", testHandOverAsRoot)
	}
}

func testHandOverAsRoot(t *testing.T) {
	const runner, other = 1001, 1002
	outside := filepath.Join(t.TempDir(), "outside")
	dir := t.TempDir()
	for path, uid := range map[string]int{
		outside: 0, filepath.Join(dir, "theirs"): other, filepath.Join(dir, "cdk.out/tree.json"): 0, filepath.Join(dir, "cdk.context.json"): 0,
	} {
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, nil, 0o600); err != nil {
			t.Fatal(err)
		}
		if err := os.Chown(path, uid, uid); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.Symlink(outside, filepath.Join(dir, "link")); err != nil {
		t.Fatal(err)
	}
	owner := func(path string) uint32 {
		info, err := os.Lstat(path)
		if err != nil {
			t.Fatal(err)
		}
		return info.Sys().(*syscall.Stat_t).Uid
	}
	if err := handOver(dir, time.Time{}); err != nil || owner(filepath.Join(dir, "link")) != 0 {
		t.Errorf("root-owned workspace: error %v, link owner %d; want no change", err, owner(filepath.Join(dir, "link")))
	}
	if err := os.Chown(dir, runner, runner); err != nil {
		t.Fatal(err)
	}
	if err := handOver(dir, time.Now().Add(-time.Second)); err == nil {
		t.Error("want an error after the deadline")
	}
	if err := handOver(dir, time.Time{}); err != nil {
		t.Fatal(err)
	}
	for path, want := range map[string]uint32{
		"cdk.out": runner, "cdk.out/tree.json": runner, "cdk.context.json": runner, "link": runner, "theirs": other,
	} {
		if got := owner(filepath.Join(dir, path)); got != want {
			t.Errorf("%s is owned by user %d, want %d", path, got, want)
		}
	}
	if got := owner(outside); got != 0 {
		t.Errorf("the link's target is owned by %d; want 0", got)
	}
}
