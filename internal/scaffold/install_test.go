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

	"github.com/org/cdkd-action/internal/testutil/tier"
)

const lockWithESBuild = `{"lockfileVersion": 3, "packages": {"": {}, "node_modules/esbuild": {}}}`

// serveRegistry serves two versions of some npm packages. Like Prisma, the package client generates
// code from a file of the project.
func serveRegistry(t *testing.T) string {
	fields := map[string]string{
		"client":  `"scripts": {"postinstall": "cat index.js $INIT_CWD/schema >generated"}`,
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
	tier.Require(t, tier.Integration) // needs npm and jq
	t.Parallel()
	root := checkout(t, "infra/schema")
	a := npmApp{
		newRunner(t, root, "npm_config_registry="+serveRegistry(t), "npm_config_audit=false"),
		Options{Dir: filepath.Join(root, "infra"), App: "node app.js", Region: "eu-west-1"},
	}
	a.setManifest(manifest)
	return a
}

func (a npmApp) setManifest(fields string) {
	writeFiles(a.t, a.opt.Dir, "package.json", `{"name": "app", `+fields+`}`)
	a.checkOut()
	a.shell(".", `cd "$APP" && npm install --package-lock-only --ignore-scripts`, "APP="+a.opt.Dir)
}

// wantSameAsNPMCI runs the synth job, and compares the files that it leaves with those of npm ci.
func (a npmApp) wantSameAsNPMCI(workflow, event string) jobResult {
	a.t.Helper()
	installed := func() map[string]string {
		files := a.files("infra")
		delete(files, "node_modules/.package-lock.json") // npm's own cache of the tree
		return files
	}
	a.checkOut()
	a.shell("infra", "npm ci")
	want := installed()
	result := a.run(workflow, "synth", event, false)
	if diff := cmp.Diff(want, installed()); diff != "" {
		a.t.Errorf("files (-npm ci +workflow):\n%s\nafter:\n%s", diff, result.scripts)
	}
	return result
}

func (r jobResult) downloaded() bool { return strings.Contains(r.scripts, "npm ci --ignore-scripts") }

func TestPreviewsInstallWhatNPMCIDoes(t *testing.T) {
	const (
		client  = `"dependencies": {"client": "2.0.0"}`
		scripts = `"scripts": {"postinstall": "cp node_modules/client/generated built", "prepare": "cp built prepared"}`
	)
	a := newNPMApp(t, `"dependencies": {"client": "1.0.0"}`)
	initPreviews(t, a.opt, devAccount)
	workflow := readWorkflow(t, a.source, "previews-infra")

	a.run(workflow, "cache", "schedule", false)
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
		if result := a.wantSameAsNPMCI(workflow, "pull_request"); result.downloaded() != push.downloads {
			t.Errorf("%s: downloaded is %t", push.name, result.downloaded())
		}
		if code := a.files("infra/node_modules/client")["generated"]; !strings.HasSuffix(code, push.name) {
			t.Errorf("%s: the generated code is stale: %q", push.name, code)
		}
	}
}

func TestOnlyPullRequestsTakeShortcuts(t *testing.T) {
	a := newNPMApp(t, `"dependencies": {"client": "1.0.0", "esbuild": "1.0.0"}`)
	writeNodejsFunction(t, a.opt.Dir)
	check(t, Write(t.Context(), a.opt, io.Discard))
	a.run(readWorkflow(t, a.source, "drift-infra"), "cache", "schedule", false)
	for event, shortcuts := range map[string]bool{"pull_request": true, "merge_group": true, "push": false, "workflow_dispatch": false, "schedule": false} {
		result := a.wantSameAsNPMCI(readWorkflow(t, a.source, "synth-infra"), event)
		if result.usedCache != shortcuts || result.downloaded() {
			t.Errorf("%s: got %+v", event, result)
		}
		want := map[bool]string{true: "shell", false: "exec"}[shortcuts]
		if got := a.shell("infra", `npx --no-install esbuild 'a  b' c`); got != "1.0.0 by "+want+" a  b c\n" {
			t.Errorf("%s: esbuild printed %q, want it run by %s", event, got, want)
		}
		if !shortcuts {
			continue
		}
		if got := a.shell("infra", `npx --no-install other 'a  b' && cd cdk.out && npx --no-install esbuild`); got != "1.0.0 by exec a  b\n1.0.0 by exec\n" {
			t.Errorf("%s: want other commands and directories left to npx, got %q", event, got)
		}
	}
}

func writeNodejsFunction(t *testing.T, dir string) {
	writeFiles(t, dir, "cdk.out/tree.json", `{"constructInfo": {"fqn": "aws-cdk-lib.aws_lambda_nodejs.NodejsFunction"}}`)
	writeStack(t, dir, "Web", "unknown-account/unknown-region", "Lambda::Function")
}

func TestWorkflowsHaveOnlyTheShortcutsThatTheAppGainsFrom(t *testing.T) {
	const modules, nightly, esbuild, types = "cache/restore", "\n  cache:", "without npx", "TS_NODE_TRANSPILE_ONLY"
	for _, tt := range []struct {
		name, app, lockFile, lock string
		bundles                   bool
		want                      []string
	}{
		{"tsx", "npx tsc && npx tsx app.ts", "package-lock.json", lockWithESBuild, false, []string{modules, nightly}},
		{"NodejsFunction", "npx tsx app.ts", "package-lock.json", lockWithESBuild, true, []string{modules, nightly, esbuild}},
		{"Docker bundling", "node app.js", "package-lock.json", `{"packages": {"": {}}}`, true, []string{modules, nightly}},
		{"ts-node", "npx ts-node --prefer-ts-exts app.ts", "package-lock.json", lockWithESBuild, false, []string{modules, nightly, types}},
		{"ts-node without checks", "npx ts-node --transpile-only app.ts", "yarn.lock", "", true, nil},
		{"pnpm", "pnpm ts-node app.ts", "pnpm-lock.yaml", "", true, []string{types}},
		{"workspaces", "node app.js", "package-lock.json", `{"packages": {"node_modules/a": {"link": true}}}`, false, []string{nightly}},
		{"package from git", "node app.js", "package-lock.json", `{"packages": {"node_modules/a": {"resolved": "git+ssh://a"}}}`, false, []string{nightly}},
		{"npm 6", "node app.js", "package-lock.json", `{"lockfileVersion": 1}`, false, []string{nightly}},
	} {
		opt := Options{Dir: checkout(t), App: tt.app, Region: "eu-west-1"}
		if writeFiles(t, opt.Dir, tt.lockFile, tt.lock); tt.bundles {
			writeNodejsFunction(t, opt.Dir)
		}
		initPreviews(t, opt, devAccount)
		var got []string
		for _, shortcut := range []string{modules, nightly, esbuild, types} {
			if strings.Contains(readWorkflow(t, opt.Dir, "previews"), shortcut) {
				got = append(got, shortcut)
			}
		}
		if diff := cmp.Diff(tt.want, got); diff != "" {
			t.Errorf("%s (-want +got):\n%s", tt.name, diff)
		}
		if check(t, Write(t.Context(), opt, io.Discard)); strings.Contains(readWorkflow(t, opt.Dir, "synth"), types) {
			t.Errorf("%s: production skips the type check", tt.name)
		}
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
