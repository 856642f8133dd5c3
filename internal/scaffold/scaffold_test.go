package scaffold

import (
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/org/cdkd-action/internal/testutil/tier"
)

func run(t testing.TB, dir, program string, args ...string) {
	t.Helper()
	if _, err := exec.LookPath(program); err != nil {
		t.Skipf("needs %s", program)
	}
	cmd := exec.CommandContext(t.Context(), program, args...)
	cmd.Dir = dir
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%s %q: %v\n%s", program, args, err, out)
	}
}

func check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func checkout(t *testing.T, files ...string) string {
	t.Helper()
	dir := t.TempDir()
	run(t, dir, "git", "init", "--initial-branch", "main")
	run(t, dir, "git", "remote", "add", "origin", "git@github.com:Acme/shop.git")
	for _, name := range files {
		check(t, os.MkdirAll(filepath.Join(dir, filepath.Dir(name)), 0o755))
		check(t, os.WriteFile(filepath.Join(dir, name), nil, 0o600))
	}
	return dir
}

var apps = []struct {
	name, dir, command, files, want string
}{
	{"npm", ".", "npx ts-node bin/app.ts", "package-lock.json requirements.txt", "npm ci\n"},
	{"no lock file", ".", "npx tsx bin/app.ts", "package.json", "npm install"},
	{"compiled TypeScript", ".", "node bin/app.js", "yarn.lock tsconfig.json", "npm run build"},
	{"pnpm workspace", "apps/infra", "npx tsx app.ts", "pnpm-lock.yaml apps/infra/package.json", "dependencies\n        run: |\n          " + enableCorepack + "\n          pnpm install"},
	{"pip", "infra", "python3 app.py", "infra/requirements.txt infra/package-lock.json", "working-directory: \"infra\"\n        run: |\n          python -m venv"},
	{"uv", ".", "uv run app.py", "uv.lock pyproject.toml", "uv sync"},
	{"Maven", ".", "mvn -e -q compile exec:java", "pom.xml", "setup-java"},
	{"Go", ".", "go mod download && go run app.go", "go.mod", "setup-go"},
	{".NET", ".", "dotnet run --project src/App/App.csproj", "src/App/App.csproj", "setup-dotnet"},
	{"wrapper script", ".", "./synth.sh", "poetry.lock", "poetry install"},
}

func generate(t *testing.T, dir, command, files string) (root string, workflows []string) {
	t.Helper()
	root = checkout(t, strings.Fields(files)...)
	check(t, Write(t.Context(), Options{Dir: filepath.Join(root, dir), App: command, Region: "eu-west-1"}, io.Discard))
	workflows, err := filepath.Glob(filepath.Join(root, ".github/workflows/*.yml"))
	if len(workflows) != 5 {
		t.Fatalf("workflows: %q, %v", workflows, err)
	}
	return root, workflows
}

func TestOnlyTheSynthWorkflowInstallsDependencies(t *testing.T) {
	for _, app := range apps {
		t.Run(app.name, func(t *testing.T) {
			_, workflows := generate(t, app.dir, app.command, app.files)
			for _, file := range workflows {
				text, err := os.ReadFile(file)
				check(t, err)
				check(t, yaml.Unmarshal(text, new(yaml.Node)))
				if strings.Contains(string(text), app.want) != strings.Contains(file, "cdkd-synth") || strings.Contains(string(text), "[[") {
					t.Errorf("want %q only in the synth workflow, and no placeholder:\n%s", app.want, text)
				}
			}
		})
	}
}

func TestGeneratedWorkflowsAndRolesPassLinters(t *testing.T) {
	tier.Require(t, tier.Full)
	// actionlint does not recognize GitHub's "queue" key for concurrency groups.
	ignore := []string{"-ignore", `unexpected key "queue" for "concurrency"`}
	stages := stagesApp(t)
	writeFiles(t, stages.Dir, "package-lock.json", lockWithESBuild, "cdk.out/tree.json", "aws_lambda_nodejs.NodejsFunction", "cdk.out/Test/t.json", loggingStage)
	check(t, Write(t.Context(), stages, io.Discard))
	initPreviews(t, stages, devAccount)
	run(t, stages.Dir, "actionlint", ignore...)
	roles := []string{filepath.Join(stages.Dir, ".github/cdkd-roles.yml"), filepath.Join(stages.Dir, ".github/cdkd-preview-role.yml")}
	for _, app := range apps {
		root, workflows := generate(t, app.dir, app.command, app.files)
		run(t, root, "actionlint", append(ignore, workflows...)...)
		roles = append(roles, filepath.Join(root, project{repository: repository{Dir: app.dir}}.file("roles")))
	}
	run(t, ".", "cfn-lint", roles...)
}

func TestRepositoryIsParsedFromGitRemote(t *testing.T) {
	for url, want := range map[string]string{
		"https://github.com/Acme/shop.js/":            "Acme shop.js",
		"https://user:token@github.com/Acme/shop.git": "Acme shop",
		"ssh://git@ssh.github.com:443/Acme/shop.git":  "Acme shop",
		"git@github.com-work:Acme/shop.git":           "Acme shop",
		"git@github.com:123/shop.git":                 "123 shop",
		"https://github.example.com/Acme/shop":        "",
		"https://github.com/Acme/*":                   "",
	} {
		got := ""
		if m := githubRemote.FindStringSubmatch(url); m != nil {
			got = m[1] + " " + m[2]
		}
		if got != want {
			t.Errorf("%s: got %q, want %q", url, got, want)
		}
	}
}

func TestRoleNameForLongRepositoryNameIsShortenedTo64Characters(t *testing.T) {
	p := project{repository: repository{Owner: "acme", Name: strings.Repeat("x", 100)}}
	if name := p.prefix() + "-deploy"; len(name) != 64 {
		t.Errorf("role name %s has %d characters, want 64", name, len(name))
	}
}
