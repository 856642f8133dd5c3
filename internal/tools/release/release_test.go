package main

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/org/cdkd-action/internal/testutil/actionrunner"
)

const root = "../../.."

const digest = "sha256:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef"

func TestParseVersion(t *testing.T) {
	for text, ok := range map[string]bool{
		"1.2.3": true, "0.1.0": true, "10.20.30": true,
		"": false, "1.2": false, "v1.2.3": false, "1.2.3-rc.1": false, "01.2.3": false, "1.2.3\n": false, "1.2.3; rm -rf /": false, "1.2.99999999999999999999": false,
	} {
		if v, err := parseVersion(text); (err == nil) != ok || ok && v.String() != text {
			t.Errorf("parseVersion(%q) = %v, %v", text, v, err)
		}
	}
}

func TestReleaseNotesComeFromChangelog(t *testing.T) {
	path := filepath.Join(t.TempDir(), "CHANGELOG.md")
	if err := os.WriteFile(path, []byte("# Changelog\n\n## [Unreleased]\n\n- later\n\n## [1.2.0] - 2026-12-01\n\n### Added\n\n- this\n\n## [1.1.0] - 2026-11-01\n\n## [1.0.0]\n\n- first\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, tt := range []struct {
		v    version
		want string
		ok   bool
	}{
		{version{1, 2, 0}, "### Added\n\n- this\n", true},
		{version{1, 0, 0}, "- first\n", true},
		{version{1, 1, 0}, "", false}, // there is a heading, and nothing below it
		{version{1, 2, 1}, "", false},
	} {
		if got, err := notes(path, tt.v); got != tt.want || (err == nil) != tt.ok {
			t.Errorf("notes of %s: %q, %v; want %q", tt.v, got, err, tt.want)
		}
	}
}

func TestImageNameIsLowercaseRepositoryName(t *testing.T) {
	if got, err := imageOf("Org/CDKD-Action"); err != nil || got != "ghcr.io/org/cdkd-action" {
		t.Errorf("got %q, %v; want ghcr.io/org/cdkd-action", got, err)
	}
	for _, bad := range []string{"", "org", "org/a/b", "org/a b", "org/$(id)"} {
		if got, err := imageOf(bad); err == nil {
			t.Errorf("imageOf(%q) = %q; want an error", bad, got)
		}
	}
}

// The released action.yml differs only in its image line, and the runner can parse it.
func TestPinningTheImageChangesNothingElseInActionYAML(t *testing.T) {
	text, err := os.ReadFile(filepath.Join(root, "action.yml"))
	if err != nil {
		t.Fatal(err)
	}
	const image = "ghcr.io/org/cdkd-action@" + digest
	got, err := pinned(string(text), image)
	if err != nil {
		t.Fatal(err)
	}
	if want := strings.Replace(string(text), "image: Dockerfile", "image: docker://"+image, 1); got != want {
		t.Error("more than the image was changed")
	}
	path := filepath.Join(t.TempDir(), "action.yml")
	if err := os.WriteFile(path, []byte(got), 0o600); err != nil {
		t.Fatal(err)
	}
	action, err := actionrunner.ReadAction(path)
	if err != nil || action.Runs.Image != "docker://"+image || action.Runs.PostEntrypoint == "" {
		t.Errorf("the runner reads %+v, %v; want the pinned image and a post entrypoint", action.Runs, err)
	}
	for _, bad := range []string{"", "ghcr.io/org/cdkd-action:v1", "ghcr.io/org/cdkd-action@sha256:12", "ghcr.io/Org/x@" + digest, "x$1@" + digest} {
		if _, err := pinned(string(text), bad); err == nil {
			t.Errorf("want an error for the unpinned image %q", bad)
		}
	}
	if _, err := pinned(got, image); err == nil {
		t.Error("want an error for an action.yml that is already pinned")
	}
}

// origin creates a bare repository whose main branch has this project's action files.
func origin(t *testing.T) (bare string) {
	t.Helper()
	if _, err := exec.LookPath("git"); err != nil {
		t.Skip("needs git")
	}
	bare, work := filepath.Join(t.TempDir(), "origin.git"), t.TempDir()
	text, err := os.ReadFile(filepath.Join(root, "action.yml"))
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(work, "action.yml"), text, 0o600); err != nil {
		t.Fatal(err)
	}
	r := repository{dir: work, env: []string{"GIT_CONFIG_GLOBAL=/dev/null", "GIT_CONFIG_SYSTEM=/dev/null"}}
	must(t, r, "init", "--quiet", "--bare", "--initial-branch=main", bare)
	must(t, r, "init", "--quiet", "--initial-branch=main")
	for _, dir := range []string{"setup", "slim"} {
		if err := os.CopyFS(filepath.Join(work, dir), os.DirFS(filepath.Join(root, dir))); err != nil {
			t.Fatal(err)
		}
	}
	must(t, r, "add", ".")
	must(t, r, "-c", "user.name=a", "-c", "user.email=a@b", "commit", "--quiet", "--message", "Begin")
	must(t, r, "push", "--quiet", bare, "main")
	return bare
}

// checkout clones like actions/checkout: the latest commit, without tags.
func checkout(t *testing.T, bare string) repository {
	t.Helper()
	r := repository{dir: t.TempDir(), env: []string{"GIT_CONFIG_GLOBAL=/dev/null", "GIT_CONFIG_SYSTEM=/dev/null"}}
	must(t, r, "clone", "--quiet", "--depth", "1", "--no-tags", "--branch", "main", "file://"+bare, ".")
	return r
}

func must(t *testing.T, r repository, args ...string) string {
	t.Helper()
	out, err := r.git(args...)
	if err != nil {
		t.Fatal(err)
	}
	return out
}

func TestReleaseTagsPinnedCommitAndAdvancesMajorTag(t *testing.T) {
	bare := origin(t)
	b := repository{dir: bare}
	main := must(t, b, "rev-parse", "main")
	const image = "ghcr.io/org/cdkd-action"
	slimDigest := "sha256:" + strings.Repeat("5", 64)
	artifacts := t.TempDir()
	for name, text := range map[string]string{"digest-full": digest, "digest-slim": slimDigest, "checksums.txt": "abc  archive.tar.gz"} {
		if err := os.WriteFile(filepath.Join(artifacts, name), []byte(text+"\n"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	release := func(v version) {
		t.Helper()
		r := checkout(t, bare)
		if err := r.tag(v, image, artifacts); err != nil {
			t.Fatal(err)
		}
		if err := checkout(t, bare).move(v); err != nil { // a fresh checkout, as in a separate job
			t.Fatal(err)
		}
	}
	at := func(tag string) string { t.Helper(); return must(t, b, "rev-parse", "refs/tags/"+tag) }

	release(version{1, 2, 0})
	if got := must(t, b, "rev-parse", "main"); got != main {
		t.Errorf("main was moved to %s", got)
	}
	if parent := must(t, b, "rev-parse", "v1.2.0^"); parent != main || at("v1") != at("v1.2.0") {
		t.Errorf("the parent commit of v1.2.0 is %s, want %s; v1 is %s, want %s", parent, main, at("v1"), at("v1.2.0"))
	}
	for name, want := range map[string]string{
		"action.yml":          "  image: docker://" + image + "@" + digest + "\n",
		"slim/action.yml":     "  image: docker://" + image + "@" + slimDigest + "\n",
		"setup/VERSION":       "1.2.0",
		"setup/checksums.txt": "abc  archive.tar.gz",
	} {
		if got := must(t, b, "show", "v1:"+name); !strings.Contains(got, want) {
			t.Errorf("%s of v1 lacks %q:\n%s", name, want, got)
		}
	}
	if got := must(t, b, "diff", "--numstat", "main", "v1"); got != "1\t1\taction.yml\n1\t0\tsetup/VERSION\n1\t0\tsetup/checksums.txt\n1\t1\tslim/action.yml" {
		t.Errorf("the released commit changes %q; want only the pinned files", got)
	}

	t.Run("a job that failed half-way can be run again", func(t *testing.T) {
		before := at("v1.2.0")
		release(version{1, 2, 0})
		if at("v1.2.0") != before {
			t.Error("the tag has moved")
		}
	})
	t.Run("a version is not released twice with other images", func(t *testing.T) {
		before := at("v1.2.0")
		if err := checkout(t, bare).tag(version{1, 2, 0}, "ghcr.io/org/other", artifacts); err == nil || !strings.Contains(err.Error(), "released already") {
			t.Errorf("got %v; want an already released error", err)
		}
		if at("v1.2.0") != before {
			t.Error("the tag has moved")
		}
	})
	t.Run("the major tag goes forward and never back", func(t *testing.T) {
		release(version{1, 10, 0})
		if at("v1") != at("v1.10.0") {
			t.Error("tag v1 does not point to the newest release")
		}
		release(version{1, 9, 1}) // older than 1.10.0, although it sorts higher as text
		if at("v1") != at("v1.10.0") {
			t.Error("tag v1 moved to an older release")
		}
		release(version{2, 0, 0})
		if at("v1") != at("v1.10.0") || at("v2") != at("v2.0.0") {
			t.Error("want tag v1 at v1.10.0 and tag v2 at v2.0.0")
		}
	})
	t.Run("the major tag cannot move to an unreleased version", func(t *testing.T) {
		if err := checkout(t, bare).move(version{3, 0, 0}); err == nil {
			t.Error("want an error for an unreleased version")
		}
	})
	t.Run("tags that are not versions are ignored", func(t *testing.T) {
		must(t, b, "tag", "v1.99", "main")
		must(t, b, "tag", "v1.99.x", "main")
		must(t, b, "tag", "v10.0.0", "main")
		if got, err := checkout(t, bare).newest(version{1, 3, 0}); err != nil || fmt.Sprint(got) != "1.10.0" {
			t.Errorf("newest is %s, %v; want 1.10.0", got, err)
		}
	})
}
