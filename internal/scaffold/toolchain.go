package scaffold

import (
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
	Install  string    // the synth action's input; "" for JavaScript, which that action detects
	Build    string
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
	createVenv = "python -m venv .venv"
	noInstall  = "false" // the app's command downloads what it needs
)

func editExtras(arguments string) string {
	return " # EDIT: if the CDK is an optional dependency, add " + arguments
}

var languages = []language{
	{
		command:    regexp.MustCompile(`\b(node|tsx|npx|npm|pnpm|yarn|bunx?)\s`),
		syntax:     javaScript,
		toolchains: []toolchain{{marker: "pnpm-lock.yaml"}, {marker: "yarn.lock"}, {marker: "bun.lock*"}, {marker: "package-lock.json"}},
		unlocked:   []toolchain{{marker: "package.json"}},
	},
	{
		command:  regexp.MustCompile(`\bpython[\d.]*\s|\.py\b`),
		syntax:   python,
		runtimes: []runtime{pythonRuntime},
		toolchains: []toolchain{
			{marker: "uv.lock", Install: "pip install uv && uv sync --locked --all-packages" + editExtras("--all-extras or --all-groups")},
			{marker: "poetry.lock", Install: "pip install poetry && " + createVenv + " && poetry install --no-root" + editExtras("--all-extras or --all-groups")},
			{marker: "Pipfile.lock", Install: "pip install pipenv && " + createVenv + " && pipenv sync --dev"},
			{marker: "requirements.txt", Install: createVenv + " && .venv/bin/pip install -r requirements.txt"},
		},
		unlocked: []toolchain{{marker: "pyproject.toml", Install: createVenv + " && .venv/bin/pip install ." + editExtras("'.[EXTRA]'")}},
	},
	{
		command:    regexp.MustCompile(`\b(mvnw?|gradlew?)\s`),
		syntax:     java,
		runtimes:   []runtime{javaRuntime},
		toolchains: []toolchain{{marker: "pom.xml", Install: noInstall}, {marker: "*.gradle*", Install: noInstall}},
	},
	{
		command:    regexp.MustCompile(`\bgo run\s`),
		syntax:     golang,
		runtimes:   []runtime{goRuntime},
		toolchains: []toolchain{{marker: "go.mod", Install: noInstall}},
	},
	{
		command:    regexp.MustCompile(`\bdotnet\s`),
		syntax:     cSharp,
		runtimes:   []runtime{dotnetRuntime},
		toolchains: []toolchain{{marker: "src/*/*.?sproj", Install: noInstall}, {marker: "*/*.?sproj", Install: noInstall}, {marker: "*.?sproj", Install: noInstall}},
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
		t.Runtimes, t.syntax = append([]runtime{nodeRuntime}, l.runtimes...), l.syntax
		if strings.HasPrefix(app, "node ") && strings.HasSuffix(app, "js") && exists(repo, dir, "tsconfig.json") {
			t.Build = "npm run build --if-present"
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
