package scaffold

import (
	"archive/tar"
	"compress/gzip"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/google/go-cmp/cmp"

	"github.com/org/cdkd-action/internal/testutil/jobrunner"
	"github.com/org/cdkd-action/internal/testutil/tier"
)

// fakeCLI stands in for the CDK's CLI. Its app is the script app.sh.
const fakeCLI = `#!/usr/bin/env node
require('child_process').execSync('mkdir -p cdk.out && touch cdk.out/manifest.json && sh -e app.sh', {stdio: 'inherit'})`

// serveRegistry serves two versions of some npm packages. Like Prisma, the package client generates
// code from a file of the project.
func serveRegistry(t *testing.T) string {
	fields := map[string]string{
		"client":  `"scripts": {"postinstall": "cat index.js $INIT_CWD/schema >generated"}`,
		"aws-cdk": `"bin": {"cdk": "bin/cdk"}`,
		"native":  `"scripts": {"install": "exit 1"}`,
		"esbuild": `"bin": {"esbuild": "index.js", "other": "index.js"}`,
	}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		name, version, isArchive := strings.Cut(strings.TrimSuffix(r.URL.Path[1:], ".tgz"), "/-/")
		manifest := func(version string) string {
			return fmt.Sprintf(`{"name": %q, "version": %q, %s, "dist": {"tarball": "http://%s/%[1]s/-/%[2]s.tgz"}}`, name, version, fields[name], r.Host)
		}
		if !isArchive {
			fmt.Fprintf(w, `{"name": %q, "dist-tags": {"latest": "2.0.0"}, "versions": {"1.0.0": %s, "2.0.0": %s}}`, name, manifest("1.0.0"), manifest("2.0.0"))
			return
		}
		compressed := gzip.NewWriter(w)
		defer compressed.Close()
		archive := tar.NewWriter(compressed)
		defer archive.Close()
		if err := archive.AddFS(fstest.MapFS{
			"package/package.json": {Data: []byte(manifest(version)), Mode: 0o644},
			"package/bin/cdk":      {Data: []byte(fakeCLI), Mode: 0o755},
			"package/index.js":     {Data: []byte("#!/bin/sh\necho " + version + ` "by ${npm_command:-shell}" "$@"` + "\n"), Mode: 0o755},
		}); err != nil {
			t.Error(err)
		}
	}))
	t.Cleanup(server.Close)
	return server.URL
}

// An npmApp is a repository whose app is in the directory infra.
type npmApp struct {
	*runner
	opt Options
}

func newNPMApp(t *testing.T, manifest string) npmApp {
	tier.Require(t, tier.Integration) // needs npm
	t.Parallel()
	root := checkout(t, "infra/schema", "infra/cdk.json")
	a := npmApp{
		newRunner(t, root, "npm_config_registry="+serveRegistry(t), "npm_config_audit=false", withoutCertificates),
		Options{Dir: filepath.Join(root, "infra"), App: "node app.js", Region: "eu-west-1"},
	}
	a.Skip = []string{"Synthesize", "Pack the assembly", "Upload the assembly"}
	a.setManifest(manifest)
	return a
}

func (a npmApp) setManifest(fields string) {
	writeFiles(a.t, a.opt.Dir, "package.json", `{"name": "app", `+fields+`}`)
	a.checkOut()
	a.shell(".", `cd "$APP" && npm install --package-lock-only --ignore-scripts`, "APP="+a.opt.Dir)
}

// wantSameAsNPMCI runs the synth job, and compares the files that it leaves with those of npm ci.
func (a npmApp) wantSameAsNPMCI(workflow, event string) jobrunner.Result {
	a.t.Helper()
	installed := func() map[string]string {
		files := a.files("infra")
		delete(files, "node_modules/.package-lock.json") // npm's own cache of the tree
		delete(files, "cdk.out/manifest.json")
		return files
	}
	a.checkOut()
	a.shell("infra", "npm ci")
	want := installed()
	result := a.run(workflow, event)
	if diff := cmp.Diff(want, installed()); diff != "" {
		a.t.Errorf("files (-npm ci +workflow):\n%s\nafter:\n%s", diff, result.Log)
	}
	return result
}

func TestPreviewsInstallWhatNPMCIDoes(t *testing.T) {
	const (
		client  = `"dependencies": {"client": "2.0.0"}`
		scripts = `"scripts": {"postinstall": "cp node_modules/client/generated built", "prepare": "cp built prepared"}`
	)
	a := newNPMApp(t, `"dependencies": {"client": "1.0.0"}`)
	initPreviews(t, a.opt, devAccount)
	workflow := readWorkflow(t, a.source, "previews-infra")

	a.run(workflow, "schedule")
	if files := a.files("infra/node_modules/client"); files["index.js"] == "" || files["generated"] != "" {
		t.Errorf("the nightly job must install the package without running its script: %q", files)
	}
	for _, push := range []struct {
		name, manifest string
		downloads      bool
	}{
		{"first push", "", false},
		{"changed lock file", client, true},
		{"second push with that lock file", "", false},
		{"scripts of the project", client + "," + scripts, true},
		{"second push with those scripts", "", false},
		{"optional package that fails to build", client + "," + scripts + `, "optionalDependencies": {"native": "1.0.0"}`, true},
		{"workspaces added after init", client + `, "workspaces": ["site"]`, true},
		{"second push with workspaces", "", false},
	} {
		writeFiles(t, a.opt.Dir, "schema", push.name, "site/package.json", `{"name": "site", "dependencies": {"client": "1.0.0"}}`)
		if push.manifest != "" {
			a.setManifest(push.manifest)
		}
		if result := a.wantSameAsNPMCI(workflow, "pull_request"); result.Saved != push.downloads {
			t.Errorf("%s: downloaded is %t", push.name, result.Saved)
		}
		if code := a.files("infra/node_modules/client")["generated"]; !strings.HasSuffix(code, push.name) {
			t.Errorf("%s: the generated code is stale: %q", push.name, code)
		}
	}
}

func TestOnlyPullRequestsTakeShortcuts(t *testing.T) {
	a := newNPMApp(t, `"dependencies": {"aws-cdk": "1.0.0", "client": "1.0.0", "esbuild": "1.0.0"}`)
	a.Skip = nil
	writeFiles(t, a.opt.Dir, "app.sh", `unset npm_command; npx --no-install esbuild 'a  b' c && npx --no-install other 'a  b' && cd cdk.out && npx --no-install esbuild`)
	check(t, Write(t.Context(), a.opt, io.Discard))
	workflow := readWorkflow(t, a.source, "synth-infra")
	a.run(workflow, "schedule")
	cached := a.shell(".", `tar -tf "$STORE"/cdkd-modules-*`, "STORE="+a.Store)
	wantText(t, cached, "client/index.js", true)
	wantText(t, cached, "client/generated", false)
	for event, shortcuts := range map[string]bool{"pull_request": true, "merge_group": true, "push": false, "workflow_dispatch": false, "schedule": false} {
		result := a.wantSameAsNPMCI(workflow, event)
		if result.Restored != shortcuts || result.Saved {
			t.Errorf("%s: got %+v", event, result)
		}
		// Other commands and directories are left to npx.
		starter := map[bool]string{true: "shell", false: "exec"}[shortcuts]
		wantText(t, result.Log, "1.0.0 by "+starter+" a  b c\n1.0.0 by exec a  b\n1.0.0 by exec\n", true)
	}
}

func TestCacheWithoutDevelopmentPackagesIsNotReused(t *testing.T) {
	a := newNPMApp(t, `"dependencies": {"client": "1.0.0"}, "devDependencies": {"esbuild": "1.0.0"}`)
	initPreviews(t, a.opt, devAccount)
	workflow := readWorkflow(t, a.source, "previews-infra")
	for _, variable := range []string{"NODE_ENV: production", "NPM_CONFIG_OMIT: dev"} {
		a.run(strings.Replace(workflow, "# env: {", "env: { "+variable+",", 1), "pull_request")
		a.shell("infra", "test ! -e node_modules/esbuild")
	}
	a.wantSameAsNPMCI(workflow, "pull_request")
}

func TestModulesAreCachedOnlyIfACopyIsComplete(t *testing.T) {
	for _, tt := range []struct{ name, lock, otherFile, want string }{
		{"packages from a registry", `{"packages": {"": {}}}`, ".npmrc", "modules"},
		{"shrinkwrap", `{"packages": {"": {}}}`, "npm-shrinkwrap.json", "packages"},
		{"workspaces", `{"packages": {"node_modules/a": {"link": true}}}`, ".npmrc", "packages"},
		{"package from git", `{"packages": {"node_modules/a": {"resolved": "git+ssh://a"}}}`, ".npmrc", "packages"},
		{"npm 6", `{"lockfileVersion": 1}`, ".npmrc", "packages"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			r := withStubs(t, checkout(t, "cdk.json", "package.json", tt.otherFile))
			writeFiles(t, r.source, "package-lock.json", tt.lock)
			wantText(t, r.run(synthJob("preview: Preview-"), "schedule").Log, "cdk synth", false)
			wantText(t, r.shell(".", `ls "$STORE"`, "STORE="+r.Store), "cdkd-"+tt.want, true)
		})
	}
}

func TestOnlyPreviewsSkipTheTypeCheckOfTSNode(t *testing.T) {
	const variable = "TS_NODE_TRANSPILE_ONLY"
	for app, want := range map[string]bool{
		"npx ts-node --prefer-ts-exts app.ts": true, "pnpm ts-node app.ts": true, "npx ts-node --transpile-only app.ts": false, "npx tsc && npx tsx app.ts": false,
	} {
		opt := Options{Dir: checkout(t, "package.json"), App: app, Region: "eu-west-1"}
		initPreviews(t, opt, devAccount)
		initPipeline(t, opt)
		wantText(t, readWorkflow(t, opt.Dir, "previews"), variable, want)
		// Without the type check, TypeScript 6 demands rootDir and rejects deprecated options such as baseUrl.
		wantText(t, readWorkflow(t, opt.Dir, "previews"), `TS_NODE_IGNORE_DIAGNOSTICS: "5011,5101,5107"`, want)
		wantText(t, readWorkflow(t, opt.Dir, "synth"), "TS_NODE_", false)
	}
}

// writeFiles writes pairs of a name and a text.
func writeFiles(t testing.TB, dir string, pairs ...string) {
	t.Helper()
	for i := 0; i < len(pairs); i += 2 {
		file := filepath.Join(dir, pairs[i])
		check(t, os.MkdirAll(filepath.Dir(file), 0o755))
		check(t, os.WriteFile(file, []byte(pairs[i+1]), 0o644))
	}
}

func TestLeftoverLockFileOfAWorkspaceMemberIsIgnored(t *testing.T) {
	a := newNPMApp(t, `"dependencies": {"client": "1.0.0"}`)
	writeFiles(t, a.source, "package.json", `{"name": "root", "workspaces": ["infra"]}`, "schema", "")
	a.shell(".", `cd "$ROOT" && npm install --package-lock-only --ignore-scripts`, "ROOT="+a.source)
	for _, event := range []string{"pull_request", "schedule", "push"} {
		wantText(t, a.run(synthJob("working-directory: infra"), event).Log, "ENOWORKSPACES", false)
		a.shell(".", "test -f infra/package-lock.json && test -f node_modules/client/generated")
	}

	// A directory that the workspace does not list keeps its own lock file.
	writeFiles(t, a.source, "package.json", `{"name": "root", "workspaces": ["site"]}`)
	a.run(synthJob("working-directory: infra"), "pull_request")
	a.shell(".", "test -f infra/node_modules/client/generated && test ! -e node_modules")
}
