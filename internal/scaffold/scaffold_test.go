package scaffold

import (
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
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
	name, dir, command, files string
	want                      string // in the synth workflow
	runs                      string // matches the log of its job
	downloads                 string // the cached directory
}{
	{"npm", ".", "npx ts-node bin/app.ts", "package-lock.json requirements.txt", synthAction, "npm ci\n", ".npm"},
	{"no lock file", ".", "npx tsx bin/app.ts", "package.json", synthAction, "npm install", ".npm"},
	{"compiled TypeScript", ".", "node bin/app.js", "yarn.lock tsconfig.json", "npm run build", "corepack enable.*yarn install --frozen-lockfile.*npm run build.*yarn cdk synth", ".cache/yarn"},
	{"pnpm workspace", "apps/infra", "npx tsx app.ts", "pnpm-lock.yaml apps/infra/package.json", synthAction, "work: pnpm install --frozen-lockfile.*infra: npx", ".local/share/pnpm/store"},
	{"Bun", ".", "bun app.ts", "bun.lockb package.json", synthAction, "bun install --frozen-lockfile", ".bun/install/cache"},
	{"pip", "infra", "python3 app.py", "infra/requirements.txt infra/package-lock.json", "setup-python", "^infra: python -m venv.*pip install -r.*infra/.venv/bin/pip", ".cache/pip"},
	{"uv", "apps/infra", "uv run app.py", "uv.lock pyproject.toml", "optional dependency, add --all-extras", "work: uv sync --locked --all-packages\n.*work/.venv/bin/pip", ".cache/uv"},
	{"Maven", "infra", "mvn -e -q compile exec:java", "pom.xml package.json", "setup-java", "^infra: npx", ".m2/repository"},
	{"Gradle", ".", "./gradlew run", "build.gradle.kts", "setup-java", "^work: npx", ".gradle/caches"},
	{"Go", ".", "go mod download && go run app.go", "go.mod", "setup-go", "^work: npx", "go/pkg/mod"},
	{".NET", ".", "dotnet run --project src/App/App.csproj", "src/App/App.csproj", "setup-dotnet", "^work: npx", ".nuget/packages"},
	{"wrapper script", ".", "./synth.sh", "poetry.lock", "poetry install", "poetry install --no-root\n", ".cache/pypoetry"},
}

func generate(t *testing.T, dir, command, files string) (root string, workflows []string) {
	t.Helper()
	root = checkout(t, append(strings.Fields(files), dir+"/cdk.json")...)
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
	writeFiles(t, stages.Dir, "package-lock.json", "", "cdk.out/Test/t.json", loggingStage)
	spanning := stages
	spanning.StateBucket = "state"
	check(t, Write(t.Context(), spanning, io.Discard))
	initPreviews(t, stages, devAccount)
	initComments(t, stages, devAccount)
	run(t, stages.Dir, "actionlint", ignore...)
	roles := []string{filepath.Join(stages.Dir, ".github/cdkd-comments-role.yml"), filepath.Join(stages.Dir, ".github/cdkd-roles.yml"), filepath.Join(stages.Dir, ".github/cdkd-preview-role.yml")}
	declared := environmentsApp(t, "dev="+devAccount, "prod="+prodAccount+"/us-east-1")
	declared.RequireReview = true
	initPipeline(t, declared)
	initComments(t, declared)
	run(t, declared.Dir, "actionlint", ignore...)
	branches := branchesApps(t)["context value"]
	initPipeline(t, branches)
	run(t, branches.Dir, "actionlint", ignore...)
	roles = append(roles, filepath.Join(branches.Dir, ".github/cdkd-roles.yml"))
	for _, app := range apps {
		root, _ := generate(t, app.dir, app.command, app.files)
		initComments(t, Options{Dir: filepath.Join(root, app.dir), App: app.command, Region: "eu-west-1"})
		run(t, root, "actionlint", ignore...)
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

func TestInitAdvisesRegeneratingOnlyFilesThatDiffer(t *testing.T) {
	const advice, file = "run init with --update", ".github/workflows/cdkd-synth.yml"
	opt := stagesApp(t)
	initPipeline(t, opt)
	edits := strings.NewReplacer("# build: COMMAND", "build: make", "node-version: 24", "node-version: 22", "@v5", "@abc # v5.0.0", "\n", "\r\n")
	writeFiles(t, opt.Dir, file, edits.Replace(readText(t, opt.Dir, file)))
	same := initPipeline(t, opt)
	wantText(t, same, advice, false)
	wantText(t, same, "Next steps", true)
	writeFiles(t, opt.Dir, file, readText(t, "testdata/inline-synth-job.yml"))
	out := initPipeline(t, opt)
	wantText(t, out, advice, true)
	wantText(t, out, "Next steps", false)
	wantText(t, out, file+" (already exists, with other settings)", true)
}

func TestRoleTemplatesBeginWithTheCommandThatDeletesTheirStack(t *testing.T) {
	root := checkout(t, "infra/cdk.json", "infra/package.json")
	opt := Options{Dir: filepath.Join(root, "infra"), App: "node app.js", Region: "eu-west-1"}
	deploy := regexp.MustCompile(`cloudformation deploy (--region \S+ --stack-name \S+) \\\s+--template-file (\S+)`)
	for _, printed := range []string{initPipeline(t, opt), initPreviews(t, opt, devAccount), initComments(t, opt, devAccount)} {
		m := deploy.FindStringSubmatch(printed)
		if m == nil {
			t.Fatalf("found no command that creates the roles in:\n%s", printed)
		}
		stack, text := m[1], readText(t, root, m[2])
		_, body, _ := cutStamp(text)
		if first, _, _ := strings.Cut(body, "\n"); !strings.HasSuffix(first, ": aws cloudformation delete-stack "+stack) {
			t.Errorf("%s begins with %q, want the command to delete %s", m[2], first, stack)
		}
		// The manual derives the stack's name from the role's, for templates without that line.
		role := regexp.MustCompile(`RoleName: (\S+)`).FindStringSubmatch(text)[1]
		wantText(t, stack+"\n", " "+strings.Replace(role+"-role\n", "-plan-role", "-roles", 1), true)
	}
}

func TestStepsLeadToAnAppInASubdirectory(t *testing.T) {
	for dir, flag := range map[string]string{".": "", "my app": " --working-directory 'my app'"} {
		opt := Options{Dir: filepath.Join(checkout(t, dir+"/package.json"), dir), App: "node app.js", Region: "eu-west-1"}
		wantText(t, initPipeline(t, opt), "import '**' --migrate-from-cloudformation --dry-run"+flag+"\n", true)
		wantText(t, initPreviews(t, opt, devAccount), "Run either command in the app's directory.", dir != ".")
	}
}
