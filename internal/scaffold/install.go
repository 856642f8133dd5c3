package scaffold

import (
	"bytes"
	"encoding/json"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/org/cdkd-action/engine/assembly"
)

// An npmProject says which shortcuts save time for an app with a package-lock.json. None of them
// changes the assembly, and production's synthesis takes none.
type npmProject struct {
	locked  bool // npm ci installs it
	modules bool // a copy of node_modules holds all of its packages
	esbuild bool // the CDK starts esbuild through npx for each function
}

func (p project) inspectNPM(app *assembly.Assembly) npmProject {
	if p.toolchain.marker != "package-lock.json" {
		return npmProject{}
	}
	var lock struct {
		Packages map[string]struct {
			Link     bool
			Resolved string
		}
	}
	repo := os.DirFS(p.Root)
	text, _ := fs.ReadFile(repo, path.Join(p.toolchain.Dir, p.toolchain.marker))
	_ = json.Unmarshal(text, &lock) // a file that is invalid, or from npm 6, lists no packages
	// npm prefers a shrinkwrap to the lock file.
	n := npmProject{locked: true, modules: len(lock.Packages) > 0 && !exists(repo, p.toolchain.Dir, "npm-shrinkwrap.json")}
	for _, entry := range lock.Packages {
		// Workspaces have their own node_modules, and npm builds a package from git as it fetches it.
		if entry.Link || strings.HasPrefix(entry.Resolved, "git") {
			n.modules = false
		}
	}
	if _, installed := lock.Packages["node_modules/esbuild"]; installed && app != nil {
		tree, _ := os.ReadFile(filepath.Join(app.Dir, "tree.json"))
		n.esbuild = bytes.Contains(tree, []byte("aws_lambda_nodejs.NodejsFunction"))
	}
	return n
}

var (
	runsTSNode     = regexp.MustCompile(`\bts-node\b`)
	skipsTypeCheck = regexp.MustCompile(`(?i)transpile[-_]?only|--swc\b| -T\b`)
)

func (p project) checksTypesInTSNode() bool {
	return runsTSNode.MatchString(p.opt.App) && !skipsTypeCheck.MatchString(p.opt.App)
}

// setUpRuntimes adds the steps that install Node.js and the app's language.
func (p project) setUpRuntimes(s *steps) {
	for i, r := range p.toolchain.Runtimes {
		s.uses(r.action, r.inputs()...)
		if i == 0 && p.npm.modules {
			s.add(1, "id: node")
		}
	}
}

// install adds the steps that install the app's dependencies. They use a cache only if the
// expression mayCache is "" or true.
func (p project) install(s *steps, mayCache string) {
	t := p.toolchain
	if !p.npm.modules {
		s.when(mayCache, func() { p.cacheDownloads(s) })
		s.run("Install dependencies", t.Dir, t.Install...)
		return
	}
	missed, restored := "steps.modules.outputs.cache-hit != 'true'", ""
	if mayCache != "" {
		restored = "steps.modules.outcome == 'success'"
		missed = restored + " && " + missed
	}
	s.add(0, "# Restoring node_modules is faster than npm ci. It is saved before any script has run.")
	s.when(mayCache, func() { p.restoreModules(s) })
	s.when(missed, func() { p.saveModules(s) })
	s.when(restored, func() { s.run("Run install scripts", t.Dir, installScripts...) })
	if mayCache != "" {
		s.when("steps.modules.outcome == 'skipped'", func() { s.run("Install dependencies without a cache", t.Dir, t.Install...) })
	}
}

// A plain npm rebuild would run the project's postinstall script before those of its packages, omit
// its prepare script, and fail with an optional package's script. The script decides in the job,
// because a later commit may add any of those.
var installScripts = []string{
	"set -o pipefail",
	"# As in npm ci, the packages' scripts run first. It also takes over if one of them fails.",
	`if ! jq -r '.packages | del(.[""]) | map_values(select(.hasInstallScript)) | "./" + keys[]' package-lock.json | xargs -r npm rebuild; then`,
	"  npm ci",
	`elif grep -Eq '"((pre|post)?(install|prepare)|prepublish|workspaces)" *:|"file:' package.json; then`,
	"  npm install --no-save --no-audit # runs the project's own scripts",
	"fi",
}

func (p project) cacheDownloads(s *steps) {
	t := p.toolchain
	s.uses("actions/cache@v5", "key: cdkd-packages-${{ hashFiles('"+path.Join(t.Dir, t.marker)+"') }}", "path: |")
	s.add(3, t.Cache...)
}

func (p project) modulesPath() string {
	return `path: "` + path.Join(p.toolchain.Dir, "node_modules") + `"`
}

func (p project) restoreModules(s *steps, inputs ...string) {
	var files []string
	for _, name := range []string{"package-lock.json", "package.json", ".npmrc"} {
		files = append(files, "'"+path.Join(p.toolchain.Dir, name)+"'")
	}
	key := "key: cdkd-modules-${{ runner.os }}-${{ runner.arch }}-${{ steps.node.outputs.node-version }}-${{ hashFiles(" + strings.Join(files, ", ") + ") }}"
	s.uses("actions/cache/restore@v5", append([]string{p.modulesPath(), key}, inputs...)...)
	s.add(1, "id: modules")
}

func (p project) saveModules(s *steps) {
	s.run("Install dependencies", p.toolchain.Dir, "npm ci --ignore-scripts")
	s.uses("actions/cache/save@v5", p.modulesPath(), "key: ${{ steps.modules.outputs.cache-primary-key }}")
}

// fillCacheSteps returns the YAML steps of the scheduled job that fills the default branch's cache.
func (p project) fillCacheSteps() string {
	s := checkoutSteps()
	p.setUpRuntimes(s)
	if p.npm.modules {
		p.restoreModules(s, "lookup-only: true")
		s.when("steps.modules.outputs.cache-hit != 'true'", func() { p.saveModules(s) })
	} else {
		p.cacheDownloads(s)
		s.run("Install dependencies", p.toolchain.Dir, "npm ci --ignore-scripts")
	}
	return s.String()
}

// npxShortcut puts an npx on the PATH that runs the CDK's esbuild command itself, and passes on every
// other one. The CDK runs it in the directory of the lock file.
// Remove this once https://github.com/aws/aws-cdk/pull/37380 is released.
var npxShortcut = []string{
	`mkdir "$RUNNER_TEMP/bin" && cat >"$RUNNER_TEMP/bin/npx" <<END`,
	"#!/bin/sh",
	`[ "\$1 \$2" = "--no-install esbuild" ] && [ -x node_modules/.bin/esbuild ] && shift 2 && exec node_modules/.bin/esbuild "\$@"`,
	`exec "$(command -v npx)" "\$@"`,
	"END",
	`chmod +x "$RUNNER_TEMP/bin/npx" && echo "$RUNNER_TEMP/bin" >>"$GITHUB_PATH"`,
}
