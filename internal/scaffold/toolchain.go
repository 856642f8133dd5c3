package scaffold

import (
	"cmp"
	"errors"
	"io/fs"
	"path"
	"regexp"
	"slices"
	"strings"
)

// A toolchain is how a workflow prepares the app for synthesis.
type toolchain struct {
	marker   string    // glob for the file that indicates this toolchain, such as yarn.lock
	Dir      string    // the directory that has the file matching marker
	Runtimes []runtime // Node.js, which the CDK always needs, and then that of the app's language
	Install  []string
	Build    []string
	Cache    []string // directories with downloaded packages
	CDK      string
	syntax   syntax
}

type language struct {
	command    *regexp.Regexp // matches the app command in cdk.json
	runtimes   []runtime      // other than Node.js
	syntax     syntax
	toolchains []toolchain // toolchains detected by a lock or project file, such as yarn.lock or pom.xml
	unlocked   []toolchain // fallbacks if there is no lock file, such as package.json alone
}

const (
	enableCorepack = "corepack enable || npm install --global corepack # Node.js 25 and later lack it"
	createVenv     = "python -m venv .venv"
	activateVenv   = `echo "$PWD/.venv/bin" >>"$GITHUB_PATH"`
)

var nuget = []string{"~/.nuget/packages"}

var languages = []language{
	{
		command: regexp.MustCompile(`\b(node|tsx|npx|npm|pnpm|yarn|bunx?)\s`),
		syntax:  typeScript,
		toolchains: []toolchain{
			{marker: "pnpm-lock.yaml", Cache: []string{"~/.local/share/pnpm/store"}, Install: []string{enableCorepack, "pnpm install --frozen-lockfile"}},
			// Yarn 2 and later accept --frozen-lockfile as an alias of --immutable.
			{marker: "yarn.lock", Cache: []string{"~/.cache/yarn", "~/.yarn/berry/cache"}, Install: []string{enableCorepack, "yarn install --frozen-lockfile"}, CDK: "yarn cdk"},
			{marker: "bun.lock*", Cache: []string{"~/.bun/install/cache"}, Install: []string{"npm install --global bun", "bun install --frozen-lockfile"}},
			{marker: "package-lock.json", Cache: []string{"~/.npm"}, Install: []string{"npm ci"}},
		},
		unlocked: []toolchain{{marker: "package.json", Cache: []string{"~/.npm"}, Install: []string{"npm install"}}},
	},
	{
		command:  regexp.MustCompile(`\bpython[\d.]*\s|\.py\b`),
		syntax:   python,
		runtimes: []runtime{pythonRuntime},
		toolchains: []toolchain{
			{marker: "uv.lock", Cache: []string{"~/.cache/uv"}, Install: []string{"pip install uv", "uv sync --locked --all-packages", activateVenv}},
			{marker: "poetry.lock", Cache: []string{"~/.cache/pypoetry"}, Install: []string{"pip install poetry", createVenv, "poetry install --no-root", activateVenv}},
			{marker: "Pipfile.lock", Cache: []string{"~/.cache/pipenv"}, Install: []string{"pip install pipenv", createVenv, "pipenv sync --dev", activateVenv}},
			{marker: "requirements.txt", Cache: []string{"~/.cache/pip"}, Install: []string{createVenv, ".venv/bin/pip install -r requirements.txt", activateVenv}},
		},
		unlocked: []toolchain{{marker: "pyproject.toml", Cache: []string{"~/.cache/pip"}, Install: []string{createVenv, ".venv/bin/pip install .", activateVenv}}},
	},
	{
		command:    regexp.MustCompile(`\b(mvnw?|gradlew?)\s`),
		syntax:     java,
		runtimes:   []runtime{javaRuntime},
		toolchains: []toolchain{{marker: "pom.xml", Cache: []string{"~/.m2/repository"}}, {marker: "*.gradle*", Cache: []string{"~/.gradle/caches"}}},
	},
	{
		command:    regexp.MustCompile(`\bgo run\s`),
		syntax:     golang,
		runtimes:   []runtime{goRuntime},
		toolchains: []toolchain{{marker: "go.mod", Cache: []string{"~/go/pkg/mod", "~/.cache/go-build"}}},
	},
	{
		command:    regexp.MustCompile(`\bdotnet\s`),
		syntax:     cSharp,
		runtimes:   []runtime{dotnetRuntime},
		toolchains: []toolchain{{marker: "src/*/*.?sproj", Cache: nuget}, {marker: "*/*.?sproj", Cache: nuget}, {marker: "*.?sproj", Cache: nuget}},
	},
}

// detectToolchain picks the language from the app command, and the package manager
// from the nearest lock file. For an unknown command, the files alone decide.
func detectToolchain(repo fs.FS, dir, app string) (toolchain, error) {
	candidates := languages
	if i := slices.IndexFunc(languages, func(l language) bool { return l.command.MatchString(app) }); i >= 0 {
		candidates = languages[i : i+1]
	}
	for _, l := range candidates {
		t, ok := nearest(repo, dir, l.toolchains)
		if !ok {
			t, ok = nearest(repo, dir, l.unlocked)
		}
		if !ok {
			continue
		}
		t.Runtimes, t.syntax, t.CDK = append([]runtime{nodeRuntime}, l.runtimes...), l.syntax, cmp.Or(t.CDK, "npx --yes cdk")
		if strings.HasPrefix(app, "node ") && strings.HasSuffix(app, "js") && exists(repo, dir, "tsconfig.json") {
			t.Build = []string{"npm run build --if-present"}
		}
		return t, nil
	}
	return toolchain{}, errors.New("cannot determine how to install the app's dependencies; add a lock file or manifest such as package-lock.json or requirements.txt")
}

// nearest returns the toolchain whose lock file or manifest is closest to dir. It searches up to
// the repository root, because a monorepo keeps its lock file there.
func nearest(repo fs.FS, dir string, toolchains []toolchain) (toolchain, bool) {
	for ; ; dir = path.Dir(dir) {
		for _, t := range toolchains {
			if exists(repo, dir, t.marker) {
				t.Dir = dir
				return t, true
			}
		}
		if dir == "." {
			return toolchain{}, false
		}
	}
}

func exists(repo fs.FS, dir, glob string) bool {
	matches, _ := fs.Glob(repo, path.Join(dir, glob)) // fails only for a malformed pattern
	return len(matches) > 0
}
