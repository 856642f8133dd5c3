package scaffold

import (
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/testutil/oidctest"
)

func initPipeline(t *testing.T, opt Options) string {
	t.Helper()
	var out strings.Builder
	check(t, Write(t.Context(), opt, &out))
	if strings.Contains(out.String(), "[[") {
		t.Errorf("a placeholder is left in:\n%s", &out)
	}
	return out.String()
}

func wantText(t *testing.T, text, part string, want bool) {
	t.Helper()
	if strings.Contains(text, part) != want {
		t.Errorf("%q is there: %t, want %t, in:\n%s", part, !want, want, text)
	}
}

func TestWorkflowsUseTheRepositorysRuntimeVersions(t *testing.T) {
	const unpinned = "node-version: 24 # EDIT"
	for _, tt := range []struct {
		app   string
		files []string
		want  string
	}{
		{"node app.js", nil, unpinned},
		{"node app.js", []string{".nvmrc", "22"}, `node-version-file: ".nvmrc"`},
		{"node app.js", []string{".nvmrc", "22", "infra/.node-version", "20"}, `node-version-file: "infra/.node-version"`},
		{"node app.js", []string{".nvmrc", "22", ".gitignore", ".nvmrc"}, unpinned},
		{"node app.js", []string{".tool-versions", "python 3.12.1\nnodejs 22.1.0"}, `node-version-file: ".tool-versions"`},
		{"node app.js", []string{".tool-versions", "python 3.12.1"}, unpinned},
		{"node app.js", []string{"package.json", `{"volta": {"node": "22.1.0"}}`}, `node-version-file: "package.json"`},
		{"node app.js", []string{"package.json", `{"engines": {"node": ">=14"}}`}, unpinned},
		{"python3 app.py", []string{".python-version", "3.12"}, `python-version-file: ".python-version"`},
		{"python3 app.py", []string{".python-version", "shop-env"}, `python-version: "3.13" # EDIT`},
		{"mvn exec:java", []string{".java-version", "25"}, `java-version-file: ".java-version"`},
		{"mvn exec:java", nil, "java-version: 21 # EDIT"},
		{"dotnet run", []string{"global.json", `{"sdk": {"version": "10.0.100"}}`}, `global-json-file: "global.json"`},
	} {
		root := checkout(t, "infra/yarn.lock", "infra/requirements.txt", "infra/pom.xml", "infra/App.csproj")
		writeFiles(t, root, tt.files...)
		opt := Options{Dir: filepath.Join(root, "infra"), App: tt.app, Region: "eu-west-1"}
		initPreviews(t, opt, devAccount)
		initPipeline(t, opt)
		wantText(t, readWorkflow(t, root, "previews-infra"), tt.want, true)
		wantText(t, readWorkflow(t, root, "synth-infra"), tt.want, true)
	}
}

func TestIgnoredFilesAreListedUntilTheyAreAdded(t *testing.T) {
	root := checkout(t, "my app/package-lock.json", "my app/cdk.context.json", "my app/cdk.json", "my app/.env")
	writeFiles(t, root, ".gitignore", "cdk.context.json\npackage-lock.json\n.env\n")
	opt := Options{Dir: filepath.Join(root, "my app"), App: "node app.js", Region: "eu-west-1"}
	const command = "git add --force 'my app/cdk.context.json' 'my app/package-lock.json'\n"
	wantText(t, initPipeline(t, opt), command, true)
	wantText(t, initPreviews(t, opt, devAccount), command, true)
	run(t, root, "sh", "-c", command)
	wantText(t, initPipeline(t, opt)+initPreviews(t, opt, devAccount), "git add", false)
}

func TestJobsThatBuildImagesForAnotherArchitectureGetAnEmulator(t *testing.T) {
	const step = "docker/setup-qemu-action"
	setPlatform := func(opt Options, platform string) {
		writeFiles(t, filepath.Join(opt.Dir, "cdk.out/Prod"),
			"assets.json", `{"version": "48.0.0", "dockerImages": {"abc": {"source": {"directory": ".", "platform": "`+platform+`"}, "destinations": {}}}}`,
			"manifest.json", `{"version": "48.0.0", "artifacts": {"Assets": {"type": "cdk:asset-manifest", "properties": {"file": "assets.json"}},
				"ProdApi": {"type": "aws:cloudformation:stack", "displayName": "Prod/Api", "environment": "aws://222222222222/eu-west-1",
				"properties": {"templateFile": "t.json"}, "dependencies": ["Assets"]}}}`)
	}
	for platform, foreign := range map[string]bool{"linux/arm64": true, "linux/amd64": false, "": false} {
		opt := stagesApp(t)
		setPlatform(opt, platform)
		wantText(t, initPipeline(t, opt)+initPreviews(t, opt, devAccount), step, false)
		for name, deploys := range map[string]bool{"deploy": true, "manual": true, "previews": true, "synth": false, "diff": false, "drift": false} {
			text := readWorkflow(t, opt.Dir, name)
			check(t, yaml.Unmarshal([]byte(text), new(yaml.Node)))
			wantText(t, text, step, foreign && deploys)
		}
		// init never changes a workflow, so it prints the step for an image that is added later.
		setPlatform(opt, "linux/arm64")
		wantText(t, initPipeline(t, opt), step, !foreign)
		wantText(t, initPreviews(t, opt, devAccount), step, !foreign)
	}
}

func TestEachRegionIsBootstrapped(t *testing.T) {
	opt := stagesApp(t)
	writeStack(t, opt.Dir, "Edge", prodAccount+"/us-east-1", "SQS::Queue")
	wantText(t, initPipeline(t, opt), "bootstrap --region eu-west-1\n     cdkd-action bootstrap --region us-east-1\n\n3.", true)
	wantText(t, initPreviews(t, opt, devAccount), "us-east-1", false)
	writeStack(t, opt.Dir, "Preview-1/Edge", devAccount+"/us-east-1", "SQS::Queue")
	wantText(t, initPreviews(t, opt, devAccount), "bootstrap aws://"+devAccount+"/us-east-1 --state-bucket cdkd-state-"+devAccount+"\n", true)
	writeStack(t, opt.Dir, "Preview-1/Edge", devAccount+"/eu-west-1", "SQS::Queue")
	wantText(t, initPreviews(t, opt, devAccount), "bootstrap", false)
}

const loggingStage = `{"Resources": {"Stage": {"Type": "AWS::ApiGateway::Stage", "Properties": {"MethodSettings": [{"LoggingLevel": "INFO"}]}}}}`

func writeLoggingStage(t *testing.T, opt Options, path, region string) {
	writeStack(t, opt.Dir, path, devAccount+"/"+region)
	writeFiles(t, opt.Dir, "cdk.out/t.json", loggingStage)
}

func TestPreviewAccountGetsALoggingRoleIfAnAPINeedsOne(t *testing.T) {
	const resource, entry = "AWS::ApiGateway::Account", "- Preview-1/Api/Stage"
	opt := stagesApp(t)
	template := filepath.Join(opt.Dir, ".github/cdkd-preview-role.yml")
	wantText(t, initPreviews(t, opt, devAccount)+readText(t, template), "Logging", false)

	writeLoggingStage(t, opt, "Preview-1/Api", "eu-west-1")
	out := initPreviews(t, opt, devAccount)
	wantText(t, out, entry, true)
	wantText(t, out, "delete .github/cdkd-preview-role.yml, run init again", true)
	check(t, os.Remove(template))
	out = initPreviews(t, opt, devAccount)
	wantText(t, out, entry, false)
	wantText(t, out, "SetApiLoggingRole=", true)
	wantText(t, readText(t, template), resource, true)
	wantText(t, initPreviews(t, opt, devAccount), "Found no obstacle", true)

	writeLoggingStage(t, opt, "Preview-1/Api", "us-east-1")
	wantText(t, initPreviews(t, opt, devAccount), entry+": us-east-1", true)
}

func TestPrintedCommandCreatesOnlyWhatTheAccountLacks(t *testing.T) {
	opt := stagesApp(t)
	writeLoggingStage(t, opt, "Api", "eu-west-1")
	command := regexp.MustCompile(`(?s)aws cloudformation deploy.*?\n\n`).FindString(initPreviews(t, opt, devAccount))
	const provider = "arn:aws:iam::111111111111:oidc-provider/token.actions.githubusercontent.com"
	for _, tt := range []struct{ iam, apigateway, want string }{
		{`{"OpenIDConnectProviderList": []}`, `{"throttleSettings": {}}`, "SetApiLoggingRole=true CreateOidcProvider=true"},
		{`"Arn": "` + provider + `"`, `"cloudwatchRoleArn": "arn:aws:iam::111111111111:role/logs"`, "SetApiLoggingRole=false CreateOidcProvider=false"},
		{"OPENIDCONNECTPROVIDERLIST\t" + provider, "", "CreateOidcProvider=false"},
		{`"Arn": "` + provider + `/enterprise"`, "", "CreateOidcProvider=true"},
	} {
		const stubs = `gh() { echo OwnerId=1; }; aws() { case $1 in iam) echo "$IAM";; apigateway) echo "$API";; *) echo "$@";; esac; }; `
		cmd := exec.CommandContext(t.Context(), "sh", "-c", stubs+command)
		cmd.Env = append(os.Environ(), "IAM="+tt.iam, "API="+tt.apigateway)
		out, err := cmd.CombinedOutput()
		check(t, err)
		wantText(t, string(out), tt.want+"\n", true)
	}
}

func TestOnlyMissingContextKeysAreListed(t *testing.T) {
	for context, missing := range map[string]int{"": 1, `"@aws-cdk/core:validateAgainstDefaultRules": true`: 0} {
		opt := stagesApp(t)
		var err error
		opt.Context, err = value.ParseObject([]byte("{" + context + "}"))
		check(t, err)
		out := initPipeline(t, opt)
		keys, err := value.ParseObject([]byte("{" + strings.Join(regexp.MustCompile(`(?m)^ +".*`).FindAllString(out, -1), "") + "}"))
		if err != nil || keys.Len() != missing {
			t.Errorf("%s: want %d keys as valid JSON, got %v in:\n%s", context, missing, err, out)
		}
		wantText(t, out, fmt.Sprintf("\n%d. Commit", 5+missing), true)
	}
}

func TestLinesGiveTheStacksTheEnvOfTheStage(t *testing.T) {
	for app, file := range map[string]string{
		"node app.js": "package.json", "go run app.go": "go.mod", "python3 app.py": "requirements.txt", "mvn exec:java": "pom.xml", "dotnet run": "App.csproj",
	} {
		opt := Options{Dir: checkout(t, file, "cdk.out/t.json"), App: app, Region: "eu-west-1"}
		for environment, want := range map[string]bool{prodAccount + "/eu-west-1": true, "unknown-account/eu-west-1": true, "unknown-account/unknown-region": false} {
			writeStack(t, opt.Dir, "Web", environment, "SQS::Queue")
			calls := regexp.MustCompile(`MyStack\(.*\)`).FindAllString(initPreviews(t, opt, devAccount), -1)
			if len(calls) != 1 || strings.Contains(strings.ToLower(calls[0]), "env") != want {
				t.Errorf("%s in %s: got %q", app, environment, calls)
			}
		}
	}
}

func TestMissingAppKeyIsNamed(t *testing.T) {
	err := Write(t.Context(), Options{Dir: checkout(t, "cdk.json"), Region: "eu-west-1"}, io.Discard)
	wantText(t, fmt.Sprint(err), `no "app" key; add`, true)
}

// IAM counts a trust policy's characters without white space, and allows 2,048 by default.
func TestTrustPoliciesOfTwelveStagesFitTheQuota(t *testing.T) {
	const repository = "acme-payments-platform/checkout-service-infrastructure"
	root := checkout(t, "infra/package.json")
	run(t, root, "git", "remote", "set-url", "origin", "https://github.com/"+repository)
	opt := Options{Dir: filepath.Join(root, "infra"), App: "node app.js", Region: "eu-west-1", Accounts: []string{prodAccount}}
	for _, name := range []string{"Development", "Integration", "Staging", "Production"} {
		for _, region := range []string{"eu-central-1", "us-east-1", "ap-southeast-2"} {
			opt.Stacks = append(opt.Stacks, name+"-"+region+"/*")
		}
	}
	initPipeline(t, opt)
	file := filepath.Join(root, ".github/cdkd-roles-infra.yml")
	owner, name, _ := strings.Cut(repository, "/")
	text := strings.NewReplacer("${OwnerName}", owner, "${RepositoryName}", name, "${OwnerId}", "123456789", "${RepositoryId}", "1234567890").Replace(readText(t, file))
	var template struct {
		Resources map[string]struct {
			Properties map[string]any `yaml:"Properties"`
		} `yaml:"Resources"`
	}
	check(t, yaml.Unmarshal([]byte(text), &template))
	for _, role := range []string{"PlanRole", "DriftRole", "DeployRole"} {
		policy, err := json.Marshal(template.Resources[role].Properties["AssumeRolePolicyDocument"])
		if t.Logf("%s: %d characters", role, len(policy)); err != nil || len(policy) > 2048 || len(policy) < 500 {
			t.Errorf("%s: %v\n%s", role, err, policy)
		}
	}

	roles := oidctest.ReadRoles(t, file, repository)
	arn := "arn:aws:iam::" + prodAccount + ":role/" + regexp.MustCompile(`RoleName: (.*-deploy)`).FindStringSubmatch(text)[1]
	for environment, want := range map[string]bool{"staging-us-east-1-infra": true, "github-pages": false, "staging": false, "": false} {
		claims := oidctest.JobClaims(t, root, repository, "run", "refs/heads/main")
		claims["environment"], claims["sub"] = environment, "repo:"+repository+":environment:"+environment
		if got := roles.Trust(arn, claims); got != want {
			t.Errorf("environment %q: trusted is %t", environment, got)
		}
	}
}
