// Package acceptance tests cdkd-action with an app from the current CDK.
//
// The app, in app/app.js, has the stages Dev and Prod in two accounts. Each has
// the stacks Data, Api and Edge (in us-east-1); Prod/Audit is in Dev's account.
// Its custom resources run the CDK's own handlers against the sandbox.
//
// The CDK is installed from npm on first use. The installation and the
// synthesized assemblies are kept in the user's cache directory.
package acceptance

import (
	"crypto/sha256"
	"embed"
	"encoding/json"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/org/cdkd-action/internal/testutil/tier"
)

//go:embed app/*.js app/package*.json app/site
var source embed.FS

// Modules returns the node_modules directory with the pinned CDK and AWS SDK.
func Modules(t testing.TB) string {
	t.Helper()
	tier.Require(t, tier.Integration)
	lock, err := source.ReadFile("app/package-lock.json")
	check(t, err)
	return filepath.Join(cached(t, lock, func(dir string) {
		copySource(t, dir)
		execute(t, dir, os.Environ(), "npm", "ci", "--ignore-scripts", "--no-audit", "--no-fund")
	}), "node_modules")
}

// Project returns a new directory with the app's source, its dependencies, and
// a cdk.json that has the recommended feature flags.
func Project(t testing.TB) string {
	t.Helper()
	dir := t.TempDir()
	copySource(t, dir)
	check(t, os.Symlink(Modules(t), filepath.Join(dir, "node_modules")))
	settings := fmt.Appendf(nil, `{"app": "node app.js", "context": %s}`, recommendedFlags(t))
	check(t, os.WriteFile(filepath.Join(dir, "cdk.json"), settings, 0o644))
	return dir
}

// Assembly returns the directory of the app as synthesized with the given
// key=value context. The directory is shared and must not be changed.
func Assembly(t testing.TB, context ...string) string {
	t.Helper()
	values := map[string]any{"aws:cdk:enable-path-metadata": true, "aws:cdk:enable-asset-metadata": true, "aws:cdk:version-reporting": true}
	check(t, json.Unmarshal(recommendedFlags(t), &values))
	for _, entry := range context {
		key, text, _ := strings.Cut(entry, "=")
		values[key] = text
	}
	encoded, err := json.Marshal(values)
	check(t, err)
	variable := "CDK_CONTEXT_JSON=" + string(encoded)

	key := []byte(variable)
	check(t, fs.WalkDir(source, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		body, err := source.ReadFile(name)
		key = append(key, body...)
		return err
	}))
	return cached(t, key, func(dir string) {
		// Turn off the CDK's template validation, which takes most of the synthesis time and does
		// not affect the templates.
		execute(t, Project(t), []string{"PATH=" + os.Getenv("PATH"), "CDK_OUTDIR=" + dir, "CDK_VALIDATION=false", variable}, "node", "app.js")
	})
}

func recommendedFlags(t testing.TB) []byte {
	t.Helper()
	flags, err := os.ReadFile(filepath.Join(Modules(t), "aws-cdk-lib", "recommended-feature-flags.json"))
	check(t, err)
	return flags
}

// cacheEntry returns the cache directory for a key, and whether it is filled.
func cacheEntry(t testing.TB, key []byte) (dir string, filled bool) {
	t.Helper()
	root, err := os.UserCacheDir()
	check(t, err)
	dir = filepath.Join(root, "cdkd-action-acceptance", fmt.Sprintf("%.8x", sha256.Sum256(key)))
	_, err = os.Stat(dir)
	return dir, err == nil
}

// cached returns the cache directory for a key, and fills it if it is missing.
func cached(t testing.TB, key []byte, fill func(dir string)) string {
	t.Helper()
	dir, filled := cacheEntry(t, key)
	if filled {
		return dir
	}
	root := filepath.Dir(dir)
	check(t, os.MkdirAll(root, 0o755))
	partial, err := os.MkdirTemp(root, "partial-")
	check(t, err)
	defer os.RemoveAll(partial)
	fill(partial)
	// A concurrent test may have filled the cache directory first, which is not an error.
	if err := os.Rename(partial, dir); !os.IsExist(err) {
		check(t, err)
	}
	return dir
}

func copySource(t testing.TB, dir string) {
	t.Helper()
	app, err := fs.Sub(source, "app")
	check(t, err)
	check(t, os.CopyFS(dir, app))
}

func execute(t testing.TB, dir string, env []string, program string, args ...string) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), program, args...)
	cmd.Dir, cmd.Env = dir, env
	if output, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%s: %v\n%s", cmd, err, output)
	}
}

func check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
