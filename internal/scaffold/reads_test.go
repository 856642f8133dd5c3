package scaffold

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// initApp runs init --comments for an app in the directory infra, given pairs of file names and contents.
func initApp(t *testing.T, files ...string) (root, printed string) {
	t.Helper()
	root = checkout(t, "infra/package.json")
	writeFiles(t, root, files...)
	return root, initAgain(t, root)
}

func initAgain(t *testing.T, root string) string {
	t.Helper()
	return initComments(t, Options{Dir: filepath.Join(root, "infra"), App: "npx tsx bin/main.ts", Region: "eu-west-1"}, devAccount)
}

const cdkImport = "import { App } from 'aws-cdk-lib';\n"

func TestInitFollowsLocalImports(t *testing.T) {
	const js, unused = "use(process.env.STAGE)", "use(process.env.TABLE)"
	for name, files := range map[string][]string{
		"the command's file":          {"infra/bin/main.ts", js},
		"a cycle":                     {"infra/app.js", cdkImport + "require('./a')", "infra/a/index.js", "export * from '../b.js'", "infra/b.ts", "import './a'\nimport './app'\n" + js},
		"outside the app":             {"infra/app.ts", cdkImport + "await import('../shared/env')", "shared/env.ts", js},
		"not types or computed paths": {"infra/app.ts", cdkImport + "import type {\n Event\n} from './handler'\nrequire('./stages/' + name)\n" + js, "infra/handler.ts", unused},
		"an alias":                    {"infra/app.ts", cdkImport + "import '@/env'", "infra/tsconfig.json", `{"compilerOptions": {"paths": {"@/*": ["./src/*"],}}} // note`, "infra/src/env.ts", js},
		"a workspace":                 {"infra/app.ts", cdkImport + "import '@shop/env'", "env/package.json", `{"name": "@shop/env"}`, "env/src/index.ts", js},
		"saved on Windows":            {"infra/app.py", "\ufeffimport env\r\nimport aws_cdk\r\n", "infra/env.py", "\ufeff# os.getenv('OLD')\r\nos.getenv('STAGE')"},
		"Python": {"infra/app.py", "import aws_cdk, shop.stack as s", "infra/shop/__init__.py", "from .deep import (\n  one,\n)", "infra/shop/deep/one.py", "from ..env import *",
			"infra/shop/env.py", "os.environ['STAGE']", "infra/shop/handler.py", "os.environ['TABLE']"},
		"Go": {"go.mod", "module example.com/shop", "infra/main.go", `import "awscdk"`, "infra/more.go", "import (\n\te \"example.com/shop/env\"\n)",
			"env/env.go", `os.Getenv("STAGE")`, "env/env_test.go", `os.Getenv("UPDATE")`, "infra/handler/main.go", `os.Getenv("TABLE")`},
		"Java": {"infra/Shop.java", "package shop;\nimport awscdk.App; use(Settings.stage(), \"shop.Handler\")",
			"infra/Settings.java", "package shop;\nSystem.getenv(\"STAGE\")", "infra/Handler.java", "package shop;\nSystem.getenv(\"TABLE\")"},
		"C#": {"infra/Shop.cs", "using Amazon.CDK;\nnamespace Shop;\nnew Function(Settings.Stage)",
			"infra/Settings.cs", "namespace Shop;\nGetEnvironmentVariable(\"STAGE\")", "infra/api/Function.cs", "namespace Api;\nGetEnvironmentVariable(\"TABLE\")"},
	} {
		t.Run(name, func(t *testing.T) {
			_, printed := initApp(t, files...)
			wantText(t, printed, "Variables: STAGE\n", true)
			wantText(t, printed, "a new clone lacks", false)
		})
	}
}

func TestInitSaysWhatItCannotTell(t *testing.T) {
	const computed, client, lookup = "computed names, in infra/app.ts.", "call AWS itself, in infra/app.ts.", "look up values in AWS, in infra/app.ts."
	for _, c := range []struct{ code, variables, warning string }{
		{"const { STAGE, DOMAIN: domain = 'a' } = process.env;", "DOMAIN, STAGE", ""},
		{"const requireEnv = (key) => process.env[key]; requireEnv('STAGE'); f.addEnvironment('TABLE', t)", "STAGE", computed},
		{"function load(env: Env = process.env) { return env.STAGE }", "STAGE", computed},
		{"const { env } = process; use(env.STAGE)", "STAGE", computed},
		{"schema.parse(process.env)", "", computed},
		{"os.getenv(f'{stage}_DOMAIN')", "", computed},
		{"app.node.tryGetContext(stage)", "", computed},
		{"spawn('make', { env: { ...process.env } })", "", ""},
		{"import {\n  STSClient,\n} from '@aws-sdk/client-sts'", "", client},
		{"execSync('aws sts get-caller-identity')", "", client},
		{"import boto3", "", client},
		{"Code.fromInline(`\nimport boto3\nos.environ['TABLE']\n`); use(process.env.STAGE)", "STAGE", ""},
		{"Code.from_inline(\n\"\"\"\nimport boto3\nos.environ['TABLE']\n\"\"\")", "", ""},
		{"import type { Tag } from '@aws-sdk/client-s3'\nuse({ externalModules: ['@aws-sdk/client-s3'] })", "", ""},
		{"HostedZone.fromLookup(this, 'Zone', props)", "", lookup},
		{"StringParameter.value_from_lookup(self, name)", "", lookup},
		{"new ec2.Vpc(new Stack(app, 'Net', { env: { account, region } }), 'Vpc')", "", lookup},
		{"new ec2.Vpc(new Stack(app, 'Net'), `Vpc${this.account}`)", "", ""},
		{"import settings from './local.json'", "", "a new clone lacks: infra/local.json."},
	} {
		t.Run(c.code, func(t *testing.T) {
			_, printed := initApp(t, "infra/app.ts", cdkImport+c.code, ".gitignore", "local.json", "infra/local.json", "{}")
			if got := strings.Join(captures(regexp.MustCompile(`Variables: (.*)`), printed), ""); got != c.variables {
				t.Errorf("variables %q, want %q", got, c.variables)
			}
			for _, warning := range []string{computed, client, lookup, c.warning} {
				wantText(t, printed, warning, warning == c.warning)
			}
			wantText(t, printed, "init did not run the app", true)
		})
	}
	_, printed := initApp(t)
	wantText(t, printed, "init did not find the app's code", true)
}

func TestInitReadsNothingOutsideTheRepository(t *testing.T) {
	outside := t.TempDir()
	writeFiles(t, outside, "env.ts", "process.env.PRIVATE")
	root, _ := initApp(t, "infra/app.ts", cdkImport+"import './env'\nimport '../../"+filepath.Base(outside)+"/env'")
	check(t, os.Symlink(filepath.Join(outside, "env.ts"), filepath.Join(root, "infra/env.ts")))
	wantText(t, initAgain(t, root), "PRIVATE", false)
}

func TestInitAsksForLookupsIfOnlyOtherAccountsHaveThem(t *testing.T) {
	for stored, lacks := range map[string]bool{prodAccount: true, devAccount: false} {
		root, _ := initApp(t, "infra/app.ts", cdkImport+"new Vpc(stack({ account: '"+devAccount+"' }))",
			"infra/cdk.context.json", `{"availability-zones:account=`+stored+`:region=eu-west-1": []}`)
		commitAll(t, root)
		wantText(t, initAgain(t, root), "no results are stored for its account", lacks)
	}
}

func TestInitAsksForLookupsUntilACloneHasThem(t *testing.T) {
	const command = "git add --force 'infra/cdk.context.json'"
	root, printed := initApp(t, ".gitignore", "cdk.context.json",
		"infra/app.ts", cdkImport+"new Vpc(stack(process.env.CDK_DEFAULT_ACCOUNT, process.env.CDK_DEFAULT_REGION))")
	wantText(t, printed, command, true)
	for place, lacks := range map[string]bool{prodAccount + ":region=eu-west-1": true, devAccount + ":region=us-east-1": true, devAccount + ":region=eu-west-1": false} {
		writeFiles(t, root, "infra/cdk.context.json", `{"availability-zones:account=`+place+`": []}`)
		run(t, root, "sh", "-c", command)
		wantText(t, initAgain(t, root), command, lacks)
	}
}

func TestInitNamesTheWorkflowThatRunsTheCDK(t *testing.T) {
	for step, diffs := range map[string]bool{
		"run: npx cdk deploy": false, "run: npm run synth": false, "uses: aws-actions/configure-aws-credentials@v6": false,
		"run: npx cdk diff Dev": true, "run: yarn cdk:diff": true,
	} {
		_, printed := initApp(t, ".github/workflows/ci.yaml", "- "+step, ".github/workflows/lint.yml", "- run: git diff # not cdk diff")
		wantText(t, printed, "Start from .github/workflows/ci.yaml,", true)
		wantText(t, printed, "after cdk diff in .github/workflows/ci.yaml.", diffs)
	}
}

func TestInitFollowsAWorkflowIntoPackageScripts(t *testing.T) {
	const scripts = `{"scripts": {"release": "cdk deploy --all", "ship": "tsc && npm run release", "cdk": "cdk", "loop": "npm run loop"}}`
	for command, named := range map[string]bool{
		"npm ci && npm run release": true, "yarn ship": true, "'pnpm -C infra release'": true,
		"npm run loop": false, "npm ci # npm run release": false, "gh release create": false,
	} {
		_, printed := initApp(t, "infra/package.json", scripts, ".github/workflows/ci.yml", "- run: "+command)
		wantText(t, printed, "Start from .github/workflows/ci.yml,", named)
	}
}
