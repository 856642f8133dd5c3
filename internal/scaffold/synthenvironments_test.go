package scaffold

import (
	"encoding/binary"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"unicode/utf16"

	"github.com/google/go-cmp/cmp"

	"github.com/org/cdkd-action/internal/environments"
	"github.com/org/cdkd-action/internal/testutil/tier"
)

const devAndProd = `{"environments": [
	{"name": "dev", "account": "111111111111", "region": "us-east-1", "context": {"env": "dev", "debug": " a b "}, "variables": {"API_URL": "${DEV_API_URL}"}},
	{"name": "prod", "context": {"env": "prod"}}
]}`

// withApp returns a runner whose cdk synth writes an assembly and then runs a script. files has names and texts.
func withApp(t *testing.T, script string, files ...string) *runner {
	r := withStubs(t, checkout(t, "cdk.json"))
	writeFiles(t, r.source, files...)
	r.Env = append(r.Env, "AWS_REGION=eu-west-1", "AWS_DEFAULT_REGION=", "CDK_DEFAULT_REGION=", "CDK_DEFAULT_ACCOUNT=", "DEV_API_URL=https://dev.example.com",
		"GITHUB_SHA=", "GITHUB_WORKFLOW_REF=")
	r.stub("npx", fakeSynth+"\n"+script)
	return r
}

// uploaded returns the text of each file in the uploaded assembly, which is nil if there is none.
func (r *runner) uploaded() map[string]string {
	archive := filepath.Join(r.Artifact("", "assembly"), "assembly.tar")
	if _, err := os.Stat(archive); err != nil {
		return nil
	}
	r.shell(".", `rm -rf ../uploaded && mkdir ../uploaded && tar -xf "$ARCHIVE" -C ../uploaded && rm "$ARCHIVE"`, "ARCHIVE="+archive)
	files := r.files("../uploaded")
	for name, text := range files {
		_, files[name], _ = strings.Cut(text, "\n")
	}
	return files
}

func wantFiles(t *testing.T, got, want map[string]string) {
	t.Helper()
	for name, text := range want {
		if diff := cmp.Diff(text, got[name]); diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
	}
}

func TestEachEnvironmentGetsOnlyItsOwnSettings(t *testing.T) {
	r := withApp(t, `shift 7; printf '<%s>' "$@" "$API_URL" "$CDK_DEFAULT_ACCOUNT" "$CDK_DEFAULT_REGION" "$AWS_REGION" "$AWS_DEFAULT_REGION" >cdk.out/seen`,
		environments.File, devAndProd, "package.json", "{}")
	log := r.run(synthJob("context: team=shop"), "push").Log
	files := r.uploaded()
	wantFiles(t, files, map[string]string{
		"dev/seen":  "<--context><team=shop><--context><env=dev><--context><debug= a b ><https://dev.example.com><111111111111><us-east-1><us-east-1><us-east-1>",
		"prod/seen": "<--context><team=shop><--context><env=prod><><><><eu-west-1><>",
	})
	wantText(t, strings.Join(strings.Fields(files["manifest.json"]), ""), `"artifacts":{`+
		`"dev":{"type":"cdkd:environment","environment":"aws://111111111111/us-east-1","properties":{"directoryName":"dev"}},`+
		`"prod":{"type":"cdkd:environment","environment":"aws://unknown-account/unknown-region","properties":{"directoryName":"prod"}}}`, true)
	if installs := strings.Count(log, "npm install"); installs != 1 {
		t.Errorf("installed %d times:\n%s", installs, log)
	}
}

func TestOneEnvironmentsBuildDoesNotReachTheNext(t *testing.T) {
	const build = `[ -n "$API_URL" ] || exit 0
		echo dev | tee -a .env config.js ../site/index.html dist/dev.js node_modules/.cache/dev >'new [1].js'
		rm removed; ln -sfn config.js link; mkdir -p ../out tools; echo dev >../out/dev; rm -r folder; echo dev >folder
		printf 'FLAVOR=dev\nNOTES<<END\na=b\nc\nEND\n' >>"$GITHUB_ENV"; cp "$(command -v pip)" tools/tool; echo "$PWD/tools" >>"$GITHUB_PATH"`
	r := withApp(t, `{ grep -rs '' .env config.js ../site dist node_modules new* removed link ../out folder | LC_ALL=C sort; echo "$FLAVOR,$NOTES"; command -v tool; } >cdk.out/seen; true`,
		"infra/cdk.json", "{}", "infra/"+environments.File, devAndProd, "infra/build.sh", build, "infra/config.js", "own\n", "site/index.html", "own\n",
		"infra/removed", "own\n", "infra/folder/file", "own\n", ".gitignore", ".env\ndist\nnode_modules\n")
	commitAll(t, r.source)
	const install = "mkdir -p dist node_modules/.cache node_modules/a; echo own | tee .env dist/own.js node_modules/a/index.js; ln -s removed link"
	r.run(synthJob(fmt.Sprintf("working-directory: infra, install: %q, build: bash build.sh", install)), "push")
	files := r.uploaded()
	for _, part := range []string{".env:dev", "../out/dev:dev", "dev,a=b\nc\n", "/tools/tool"} {
		wantText(t, files["dev/seen"], part, true)
	}
	wantFiles(t, files, map[string]string{
		"prod/seen": "../site/index.html:own\n.env:own\nconfig.js:own\ndist/own.js:own\nfolder/file:own\nlink:own\nnode_modules/a/index.js:own\nremoved:own\n,\n",
	})
}

func TestAnEarlierOutputDirectoryIsNeitherUploadedNorLost(t *testing.T) {
	r := withApp(t, "", environments.File, devAndProd, "cdk.out/notes.txt", "own", "cdk.out/dev/stale.json", "")
	r.run(synthJob("install: false"), "push")
	if files := r.uploaded(); len(files) != 4 {
		t.Errorf("want three manifests and the origin, got %q", files)
	}
	r.shell("cdk.out", "test -f notes.txt && test -f prod/manifest.json")

	wantText(t, fmt.Sprint(r.try(synthJob("install: false, build: exit 1"), "push").Err), "The build command failed for the environment dev", true)
	r.shell("cdk.out", "test -f notes.txt")
}

func TestABuildWithoutEnvironmentsRunsOnceInItsOwnStep(t *testing.T) {
	r := withApp(t, "cp built cdk.out")
	result := r.run(synthJob("install: false, build: echo once >>built"), "push")
	wantFiles(t, r.uploaded(), map[string]string{"built": "once\n"})
	if _, ran := result.CPU["Build"]; !ran {
		t.Error("later steps would not get what the build writes to GITHUB_ENV")
	}
}

func TestEntriesWithStacksShareOnePlainSynthesis(t *testing.T) {
	r := withApp(t, "cp built cdk.out", environments.File, `{"environments": [{"name": "dev", "stacks": ["Dev/**"]}, {"name": "prod", "stacks": ["Prod/**"]}]}`)
	r.run(synthJob("install: false, build: echo once >>built"), "push")
	files := r.uploaded()
	wantFiles(t, files, map[string]string{"built": "once\n", "dev/manifest.json": ""})
	wantText(t, files[environments.File], "Prod/**", true)
}

func TestAPersonalCopyIsNotSynthesized(t *testing.T) {
	r := withApp(t, "echo ran >cdk.out/seen", environments.File, `{"environments": [{"name": "me", "deploy": "never", "context": {"env": "${NOT_SET}"}}, {"name": "dev"}]}`)
	r.run(synthJob("install: false"), "push")
	wantFiles(t, r.uploaded(), map[string]string{"dev/seen": "ran\n", "me/seen": ""})
}

func TestAPreviewIgnoresTheEnvironmentsAndIsMarked(t *testing.T) {
	r := withApp(t, "", environments.File, "not JSON")
	r.run(synthJob("install: false, preview: Preview-1"), "pull_request")
	wantFiles(t, r.uploaded(), map[string]string{"manifest.json": "", "cdkd-action-preview.txt": "Preview-1\n"})
}

func TestTheFilesOfAnEarlierAssemblyDoNotDescribeTheNextOne(t *testing.T) {
	r := withApp(t, "", "cdk.out/cdkd-action-preview.txt", "Preview-1", "cdk.out/cdkd-action-workflow.txt", "1", "cdk.out/cdkd-moves.json", "{}")
	r.run(synthJob("install: false"), "push")
	r.run(strings.Replace(synthJob(""), synthAction, assemblyAction, 1), "push")
	if files := r.files("cdk.out"); len(files) != 2 {
		t.Errorf("want the manifest and the origin, got %q", files)
	}
}

func TestTheAssemblyHasTheMappingFileOfItsCheckout(t *testing.T) {
	r := withApp(t, "", environments.File, devAndProd, "cdkd-moves.json", `{"environments": []}`)
	r.run(synthJob("install: false"), "push")
	wantFiles(t, r.uploaded(), map[string]string{"cdkd-moves.json": `{"environments": []}`})
}

func TestAnEnvironmentThatCannotBeSynthesizedStopsTheUpload(t *testing.T) {
	const inVirginia = `echo '{"artifacts": {"Shop": {"environment": "aws://unknown-account/us-east-1"}}}' >cdk.out/manifest.json`
	for _, c := range []struct{ name, script, inputs, variable, want string }{
		{"an empty variable", "", "", "DEV_API_URL=", "environment dev: it reads the variable DEV_API_URL, which is unset or empty"},
		{"no region for the second", inVirginia, "", "AWS_REGION=", "or the region of prod in cdkd-environments.json"},
		{"the job's region", inVirginia, "", "AWS_REGION=us-east-1", ""},
		{"a contradicting input", "", "context: env=dev", "A=", "contradicts the value of env for the environment prod"},
		{"a similar input", "", "context: envoy=on", "A=", ""},
		{"the second fails", `[ -n "$API_URL" ]`, "", "A=", "The environment prod was not synthesized"},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := withApp(t, c.script, environments.File, devAndProd)
			r.Env = append(r.Env, c.variable)
			result := r.try(synthJob("install: false, "+c.inputs), "push")
			wantText(t, result.Log, c.want, true)
			if passes := c.want == ""; passes != (result.Err == nil) || passes != (r.uploaded() != nil) {
				t.Errorf("got %v", result.Err)
			}
		})
	}
}

func TestAContextValueThatTheCDKWouldCutIsRefused(t *testing.T) {
	const file = `{"environments": [{"name": "dev", "context": {"NOTES": "a\nb"}}]}`
	r := withApp(t, `echo "$NOTES" >cdk.out/seen`, environments.File, file)
	wantText(t, fmt.Sprint(r.try(synthJob("install: false"), "push").Err), "Pass it in variables instead", true)
	writeFiles(t, r.source, environments.File, strings.Replace(file, "context", "variables", 1))
	r.run(synthJob("install: false"), "push")
	wantFiles(t, r.uploaded(), map[string]string{"dev/seen": "a\nb\n"})
}

// withCDK is like withApp for the real CDK, which has no credentials.
func withCDK(t *testing.T, app string, files ...string) *runner {
	modules := os.Getenv("CDK_MODULES")
	if modules == "" {
		t.Skip("needs CDK_MODULES: the node_modules directory of examples/shop")
	}
	r := withApp(t, "", append(files, "cdk.json", `{"app": "node app.js", "notices": false}`, "app.js", "const cdk = require('aws-cdk-lib');"+app)...)
	r.stub("npx", fmt.Sprintf(`shift 2; exec env -i PATH="$PATH" HOME=%q NODE_PATH=%q CDK_DEFAULT_ACCOUNT="$CDK_DEFAULT_ACCOUNT" AWS_REGION="$AWS_REGION" \
		AWS_EC2_METADATA_DISABLED=true CDK_DISABLE_CLI_TELEMETRY=true CDK_DISABLE_VERSION_CHECK=true node %[2]q/aws-cdk/bin/cdk "$@"`, r.Home, modules))
	return r
}

// An asset's hash is in the template, so any file of dev's synthesis would change prod's.
func TestAnEnvironmentGetsTheTemplateOfAPlainSynthesis(t *testing.T) {
	r := withCDK(t, `
		const app = new cdk.App();
		const stack = new cdk.Stack(app, 'Shop', { env: { region: process.env.CDK_DEFAULT_REGION } });
		const code = new cdk.aws_s3_assets.Asset(stack, 'Code', { path: '.', exclude: ['cdk.out', '.git', 'cdkd-environments.json'] });
		new cdk.CfnWaitConditionHandle(stack, 'Handle');
		new cdk.CfnOutput(stack, 'Key', { value: [app.node.tryGetContext('env'), stack.region, code.s3ObjectKey].join(' ') });`)
	const build = `install: false, build: 'touch "built-$AWS_REGION"'`
	r.run(synthJob(build+", context: env=prod"), "push")
	plain := r.uploaded()["Shop.template.json"]
	wantText(t, plain, "prod eu-west-1 ", true)

	writeFiles(t, r.source, environments.File, devAndProd)
	r.run(synthJob(build), "push")
	files := r.uploaded()
	wantText(t, files["dev/Shop.template.json"], "dev us-east-1 ", true)
	wantFiles(t, files, map[string]string{"prod/Shop.template.json": plain})
}

func TestTheAdviceRemovesTheLoggingRoleFromAPreview(t *testing.T) {
	advice := captures(regexp.MustCompile("(?m)^(new .*)"), readText(t, "../../docs/errors/preview-logging.md"))[0]
	r := withCDK(t, `
		const apigateway = cdk.aws_apigateway, preview = new cdk.Stage(new cdk.App(), 'Preview-1');
		new apigateway.RestApi(new cdk.Stack(preview, 'Before'), 'Api', { cloudWatchRole: true }).root.addMethod('GET');
		new apigateway.RestApi(new cdk.Stack(preview, 'Default'), 'Api').root.addMethod('GET');
		(function () { return `+advice+` }).call(new cdk.Stack(preview, 'After')).root.addMethod('GET');`)
	r.run(synthJob("install: false, preview: Preview-1"), "pull_request")
	templates := 0
	for name, text := range r.uploaded() {
		if strings.HasSuffix(name, ".template.json") {
			templates++
			wantText(t, text, "AWS::ApiGateway::Account", strings.Contains(name, "Before"))
		}
	}
	if templates != 3 {
		t.Errorf("found %d templates", templates)
	}
}

func TestEachEnvironmentOfABaseBorrowsItsLookups(t *testing.T) {
	r := withApp(t, `key=ssm:${API_URL:+dev}; echo "{\"missing\": [{\"key\": \"$key\", \"provider\": \"ssm\"}]}" >cdk.out/manifest.json
		grep -s "\"$key\"" cdk.context.json >cdk.out/seen`, environments.File, devAndProd)
	const job = `jobs: {synth: {steps: [{run: git checkout HEAD^1}, {uses: ` + synthAction + `, with: {install: false}}]}}`
	commitAll(t, r.source)
	commitAll(t, r.source)
	log, _ := r.runComments(job, "base", map[string]string{})
	wantText(t, log, "including those of dev in cdkd-environments.json", true)

	writeFiles(t, r.source, "cdk.context.json", `{"ssm:dev": "a", "ssm:": "b"}`)
	commitAll(t, r.source)
	_, err := r.runComments(job, "base", map[string]string{})
	check(t, err)
	wantFiles(t, r.uploaded(), map[string]string{"dev/seen": `  "ssm:dev": "a"` + "\n", "prod/seen": `  "ssm:": "b"` + "\n"})
}

func TestTheWorkflowsHashChangesOnlyWithItsSettings(t *testing.T) {
	const (
		caller = "jobs:\n  base:\n    uses: ./.github/workflows/synth.yml\n"
		synth  = "env:\n  COLOR: \"a #1\" # EDIT\njobs:\n  synth:\n    steps:\n      - uses: org/cdkd-action/synth@v1\n        with:\n          context: |\n            days=14 #1\n          install: false\n"
		file   = ".github/workflows/synth.yml"
	)
	r := withApp(t, "", ".github/workflows/diff.yml", caller)
	r.Env = append(r.Env, "GITHUB_WORKFLOW_REF=Acme/shop/.github/workflows/diff.yml@refs/pull/1/merge")
	commitAll(t, r.source)
	hash := func(ref string, files ...string) string {
		writeFiles(t, r.source, files...)
		commitAll(t, r.source)
		_, err := r.runComments(`jobs: {synth: {steps: [{run: git checkout `+ref+`}, {uses: `+synthAction+`, with: {install: false}}]}}`, "", map[string]string{})
		check(t, err)
		return r.uploaded()["cdkd-action-workflow.txt"]
	}
	if got := hash("HEAD^1", file, synth); got != "" {
		t.Errorf("a base without the workflow has the hash %q", got)
	}
	first := hash("HEAD")
	if got := hash("HEAD^1", file, strings.Replace(synth, "14", "1", 1)); got != first || got == "" {
		t.Errorf("the base has the hash %q, want its own, %q", got, first)
	}
	for _, c := range []struct {
		old, edited string
		differs     bool
	}{
		{"days=14", "days=1", true},
		{"14 #1", "14 #2", true},
		{"a #1", "a #2", true},
		{"org/cdkd-action", "fork/cdkd-action", true},
		{"# EDIT\n", "\r\n\n  # a note\n", false},
		{"@v1", "@0123abcd # v1.2.0", false},
		{"false", "false # it's vendored", false},
	} {
		if differs := hash("HEAD", file, strings.Replace(synth, c.old, c.edited, 1)) != first; differs != c.differs {
			t.Errorf("%q in place of %q changes the hash: %t", c.edited, c.old, differs)
		}
	}
	if hash("HEAD", file, synth, ".github/workflows/diff.yml", "name: Diff\n"+caller, ".github/workflows/other-app.yml", synth) != first {
		t.Error("other workflows change the hash")
	}
}

func inUTF16(order binary.AppendByteOrder, text string) string {
	var encoded []byte
	for _, unit := range utf16.Encode([]rune(text)) {
		encoded = order.AppendUint16(encoded, unit)
	}
	return string(encoded)
}

// readInGo returns the resolved environments as a file, and readInScript does so with the action's reader.
func readInGo(text string, variables map[string]string) ([]byte, error) {
	all, err := environments.Parse([]byte(text))
	all = environments.InWorkflows(all)
	for i := 0; err == nil && i < len(all); i++ {
		all[i], err = all[i].Resolve(func(name string) string { return variables[name] })
	}
	if err != nil {
		return nil, err
	}
	return environments.Marshal(all)
}

func readInScript(t *testing.T, text string, variables map[string]string) ([]byte, error) {
	const script = `const all = require(process.argv[1]).readEnvironments();
		const asFile = (e) => ({ ...e, context: Object.fromEntries(e.context), variables: Object.fromEntries(e.variables) });
		console.log(JSON.stringify({ environments: all.map(asFile) }));`
	reader, err := filepath.Abs("../../synth/environments-file.cjs")
	check(t, err)
	cmd := exec.CommandContext(t.Context(), "node", "-e", script, reader)
	cmd.Dir, cmd.Env = t.TempDir(), append(os.Environ(), withoutCertificates)
	for name, value := range variables {
		cmd.Env = append(cmd.Env, name+"="+value)
	}
	writeFiles(t, cmd.Dir, environments.File, text)
	out, err := cmd.CombinedOutput()
	if err != nil {
		wantText(t, string(out), "Error: "+environments.File, true)
		return nil, err
	}
	all, err := environments.Parse(out)
	check(t, err)
	return environments.Marshal(all)
}

func TestTheActionReadsTheSameFilesAsTheProgram(t *testing.T) {
	tier.Require(t, tier.Integration) // needs Node.js
	one := func(members string) string { return `{"environments": [{"name": "dev"` + members + `}]}` }
	accented := one(",\r\n" + `"context": {"city": "Zürich 🏔", "a\"{": "}:", "__proto__": "", "name": "$DEV_API_URL ${A}"}`)
	variables := map[string]string{"DEV_API_URL": "https://dev.example.com", "ACCOUNT": "111111111111", "EMPTY": ""}
	texts := []string{
		devAndProd, accented, "\ufeff" + accented, inUTF16(binary.LittleEndian, "\ufeff"+accented), inUTF16(binary.BigEndian, "\ufeff"+accented),
		inUTF16(binary.LittleEndian, accented), one(`, "context": {"city": "Z` + "\xfc" + `rich"}`),
		"", "[]", "null", "{}", `{"environments": []}`, `{"environments": {}}`, `{"environments": [null]}`, `{"environments": [{}]}`, one("") + "{}", one(","),
		`{"version": "1", "environments": [{"name": "dev"}]}`, `{"environments": [{"name": "dev"}, {"name": "DEV"}]}`,
		`{"environments": [{"name": "../dev"}]}`, `{"environments": [{"name": "dev\n"}]}`, `{"environments": [{"name": "constructor"}]}`,
	}
	for _, members := range []string{
		`"name": "prod"`, `"n\u0061me": "prod"`, `"Region": "us-east-1"`, `"region": "Ohio"`, `"region": "us-gov-west-1"`, `"region": ""`, `"region": null`,
		`"account": 111111111111`, `"account": "1"`, `"account": "${ACCOUNT}"`, `"account": "${DEV_API_URL}"`, `"account": "${EMPTY}"`,
		`"context": null`, `"context": []`, `"context": {"a": true}`, `"context": {"a": "1", "a": "2"}`, `"context": {"a=b": ""}`, `"context": {"": ""}`,
		`"context": {"a": "${toString}"}`, `"variables": {"A-B": ""}`, `"variables": {"A": "${NOT_SET_ANYWHERE}"}`, `"variables": {"AWS_REGION": "eu-west-1"}`,
		`"variables": {"AWS_DEFAULT_REGION": ""}`, `"variables": {"CDK_DEFAULT_REGION": ""}`, `"variables": {"CDK_DEFAULT_ACCOUNT": ""}`, `"variables": {"constructor": ""}`,
		`"deploy": "manual", "branch": "release/1.x"`, `"deploy": "never"`, `"deploy": "Push"`, `"deploy": false`, `"branch": "a*"`, `"branch": "refs/heads/a"`, `"branch": "a\n"`,
		`"stacks": ["**", "!Prod/**"]`, `"stacks": null`, `"stacks": []`, `"stacks": "A"`, `"stacks": ["!A"]`, `"stacks": ["A", "!"]`, `"stacks": ["A", 1]`, `"stacks": ["A\n"]`,
		`"stacks": ["A"], "context": {"a": ""}`, `"stacks": ["A"]}, {"name": "prod"`, `"region": ""}, {"name": "me", "deploy": "never", "account": "${EMPTY}"`,
	} {
		texts = append(texts, one(", "+members))
	}
	for _, text := range texts {
		want, wantErr := readInGo(text, variables)
		got, err := readInScript(t, text, variables)
		if string(got) != string(want) {
			t.Errorf("%q: the action read %s (%v), and the program %s (%v)", text, got, err, want, wantErr)
		}
	}
}
