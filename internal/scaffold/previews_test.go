package scaffold

import (
	"flag"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/org/cdkd-action/internal/testutil/oidctest"
)

var update = flag.Bool("update", false, "rewrite the example workflow")

func readText(t testing.TB, path ...string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(path...))
	check(t, err)
	return string(text)
}

func initPreviews(t *testing.T, opt Options, account string) string {
	t.Helper()
	var out strings.Builder
	opt.Previews, opt.Accounts = true, []string{account}
	check(t, Write(t.Context(), opt, &out))
	if strings.Contains(out.String(), "[[") {
		t.Errorf("a placeholder is left in:\n%s", &out)
	}
	return out.String()
}

func TestPreviewExampleMatchesInitOutput(t *testing.T) {
	const example = "../../examples/workflows/pull-request-environments.yml"
	root := checkout(t, "package-lock.json")
	initPreviews(t, Options{Dir: root, App: "npx tsx app.ts", Region: "eu-west-1"}, "123456789012")
	workflow := readText(t, root, ".github/workflows/cdkd-previews.yml")
	if *update {
		check(t, os.WriteFile(example, []byte(workflow), 0o644))
	}
	if diff := cmp.Diff(workflow, readText(t, example)); diff != "" {
		t.Errorf("run this test with -update (-generated +example):\n%s", diff)
	}
}

func TestInitPreviewsAddsWorkflowAndRoleToExistingSetup(t *testing.T) {
	opt := stagesApp(t)
	check(t, Write(t.Context(), opt, io.Discard))
	out := initPreviews(t, opt, devAccount)
	if strings.Count(out, "Created ") != 2 || !strings.Contains(out, "in the same account:\n  Test/Api\n\n") {
		t.Errorf("want two new files, and a warning about Test/Api only:\n%s", out)
	}
	if out := initPreviews(t, opt, "333333333333"); strings.Contains(out, "Warning") || strings.Contains(out, "Created") {
		t.Errorf("want no warning for a separate account, and no file overwritten:\n%s", out)
	}
	roles := oidctest.ReadRoles(t, filepath.Join(opt.Dir, ".github/cdkd-preview-role.yml"), "Acme/shop")
	for _, c := range []struct {
		repository, job, ref string
		want                 bool
	}{
		{"Acme/shop", "preview", "refs/pull/7/merge", true},
		{"Acme@11/shop@22", "preview", "refs/pull/7/merge", true},
		{"Acme/shop", "sweep", "refs/heads/main", true},
		{"Acme@11/shop@22", "sweep", "refs/heads/main", true},
		{"Acme/shop", "synth", "refs/pull/7/merge", false},
		{"Acme/shop", "cdk-check", "refs/pull/7/merge", false},
		{"fork/shop", "preview", "refs/pull/7/merge", false},
	} {
		claims := oidctest.JobClaims(t, opt.Dir, c.repository, c.job, c.ref)
		if got := roles.Trust("arn:aws:iam::"+devAccount+":role/cdkd-acme-shop-preview", claims); got != c.want {
			t.Errorf("%+v: trusted is %t", c, got)
		}
	}
}

// The setup needs exactly one --account and does not accept --stacks.
func TestPreviewEnvironmentSetupRejectsInvalidFlags(t *testing.T) {
	opt := stagesApp(t)
	for _, c := range []struct{ accounts, stacks, want string }{
		{"", "", "--account"}, {devAccount + " " + prodAccount, "", "--account"}, {devAccount, "Prod/*", "--stacks"},
	} {
		opt.Previews, opt.Accounts, opt.Stacks = true, strings.Fields(c.accounts), strings.Fields(c.stacks)
		if err := Write(t.Context(), opt, io.Discard); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%+v: got %v", c, err)
		}
	}
	if _, err := os.Stat(filepath.Join(opt.Dir, ".github")); err == nil {
		t.Error("files were written")
	}
}

func TestInitPreviewsPutsAppDirectoryInStackNames(t *testing.T) {
	root := checkout(t, "api-2/requirements.txt")
	out := initPreviews(t, Options{Dir: filepath.Join(root, "api-2"), App: "python3 app.py", Region: "eu-west-1"}, devAccount)
	out += readText(t, root, ".github/workflows/cdkd-previews-api-2.yml")
	for _, want := range []string{"try_get_context", "run cdk synth", "stacks: PreviewApi2-{pr}-*", "environment: preview-api-2-{pr}"} {
		if !strings.Contains(out, want) {
			t.Errorf("want %q in:\n%s", want, out)
		}
	}
}

// A rerun with a different account or region must say that the existing setup was not changed.
func TestRepeatedPreviewEnvironmentSetupReportsIgnoredSettings(t *testing.T) {
	const account = "333333333333"
	opt := stagesApp(t)
	for _, c := range []struct {
		account, region string
		written         bool
	}{{account, "eu-west-1", true}, {devAccount, "eu-west-1", false}, {account, "us-west-2", false}, {account, "eu-west-1", true}} {
		opt.Region = c.region
		out := initPreviews(t, opt, c.account)
		if strings.Contains(out, "deploy to account "+c.account) != c.written || strings.Contains(out, "was not changed") == c.written || strings.Contains(out, "Warning") {
			t.Errorf("%+v: got\n%s", c, out)
		}
	}
}

// writeStack replaces the assembly with one that has a single stack.
func writeStack(t *testing.T, root, path, environment string, types ...string) {
	t.Helper()
	var resources []string
	for i, typ := range types {
		resources = append(resources, fmt.Sprintf(`"R%d": {"Type": "AWS::%s"}`, i, typ))
	}
	for name, text := range map[string]string{
		"t.json": `{"Resources": {` + strings.Join(resources, ",") + `}}`,
		"manifest.json": fmt.Sprintf(`{"version": "48.0.0", "artifacts": {%q: {"type": "aws:cloudformation:stack", "displayName": %q,
			"environment": "aws://%s", "properties": {"templateFile": "t.json"}}}}`, strings.ReplaceAll(path, "/", "-"), path, environment),
	} {
		check(t, os.WriteFile(filepath.Join(root, "cdk.out", name), []byte(text), 0o600))
	}
}

func TestLinesHaveOnlyWhatTheAppNeedsInItsLanguage(t *testing.T) {
	for _, app := range []struct {
		command, file, code string
		untested            bool
	}{
		{"npx tsx app.ts", "package.json", "import * as cdk", false},
		{"node app.mjs", "package.json", "import * as cdk", false},
		{"node app.js", "package.json", "const cdk = require", false},
		{"go run app.go", "go.mod", "awscdk.NewStage", false},
		{"python3 app.py", "requirements.txt", "import aws_cdk", true},
		{"mvn exec:java", "pom.xml", "Stage.Builder", true},
		{"dotnet run", "App.csproj", "using Amazon.CDK", true},
	} {
		opt := Options{Dir: checkout(t, app.file, "cdk.out/t.json"), App: app.command, Region: "eu-west-1"}
		writeStack(t, opt.Dir, "Web", "unknown-account/unknown-region", "ElasticLoadBalancingV2::TargetGroup")
		plain := initPreviews(t, opt, devAccount)
		writeStack(t, opt.Dir, "Web", prodAccount+"/eu-west-1", "S3::Bucket", "ECR::Repository", "ECS::Service", "ElasticLoadBalancingV2::TargetGroup")
		full := initPreviews(t, opt, devAccount)
		for _, pattern := range []string{"deregistration_delay", `['"]` + devAccount} {
			if line := regexp.MustCompile(pattern); line.MatchString(plain) || !line.MatchString(full) {
				t.Errorf("%s: want %s only in the second of:\n%s\n%s", app.command, pattern, plain, full)
			}
		}
		// A later pull request may add a store.
		wantText(t, plain, "auto-delete-objects", true)
		wantText(t, plain, "EmptyOnDelete", true)
		if !strings.Contains(plain, app.code) || strings.Contains(plain, "has not been run") != app.untested || strings.Contains(plain, "#earlier-adoptions") {
			t.Errorf("%+v: got\n%s", app, plain)
		}
	}
}

func TestInitAfterSynthesizingAPreview(t *testing.T) {
	opt := stagesApp(t)
	initPreviews(t, opt, devAccount)
	writeStack(t, opt.Dir, "Preview-1/Web", devAccount+"/eu-west-1", "S3::Bucket")
	out := initPreviews(t, opt, devAccount)
	if !strings.Contains(out, "- Preview-1/Web/R0: its objects") || !strings.Contains(out, "auto-delete-objects") || strings.Contains(out, "create the role") {
		t.Errorf("want only the new bucket and the lines for it:\n%s", out)
	}
}

// cdk-nag 2 adds error annotations, and cdk-nag 3 is a validation plugin.
func TestPreviewWithErrorsIsNotApproved(t *testing.T) {
	const path, approval = "Preview-1/Web/Site", "Found no obstacle"
	annotation := func(level string) string {
		return `"metadata": {"/` + path + `": [{"type": "aws:cdk:` + level + `", "data": "CFR4: allows TLSv1\n"}]},`
	}
	violation := func(construct string) string {
		return `{"pluginName": "AwsSolutions", "conclusion": "failure", "violations": [{"description": "CFR4: allows TLSv1",
			"severity": "error", "violatingConstructs": [{"constructPath": "` + construct + `"}]}]}`
	}
	for name, tt := range map[string]struct {
		metadata, report string
		approved         bool
	}{
		"an error annotation": {annotation("error"), "", false},
		"a violated rule":     {"", violation(path), false},
		"a warning":           {annotation("warning"), "", true},
	} {
		t.Run(name, func(t *testing.T) {
			opt := stagesApp(t)
			wantText(t, initPreviews(t, opt, devAccount), "only outside previews:\n\n     "+javaScript.outsidePreviews, true)
			writeStack(t, opt.Dir, "Preview-1/Web", devAccount+"/eu-west-1", "SQS::Queue")
			manifest := strings.Replace(readText(t, opt.Dir, "cdk.out/manifest.json"), `"environment"`, tt.metadata+`"environment"`, 1)
			writeFiles(t, opt.Dir, "cdk.out/manifest.json", manifest, "cdk.out/validation-report.json", `{"pluginReports": [`+tt.report+`]}`)
			out := initPreviews(t, opt, devAccount)
			wantText(t, out, approval, tt.approved)
			wantText(t, out, "commit the files", tt.approved)
			wantText(t, out, "- "+path+": CFR4: allows TLSv1", !tt.approved)
		})
	}
}

func TestInitSaysWhereTheBuildRuns(t *testing.T) {
	for dir, want := range map[string]string{".": "runs in the repository root.", "infra": "runs in infra, not in the repository root."} {
		root := checkout(t, filepath.Join(dir, "package.json"))
		opt := Options{Dir: filepath.Join(root, dir), App: "node app.js", Region: "eu-west-1"}
		wantText(t, initPreviews(t, opt, devAccount), want, true)
		var out strings.Builder
		opt.Comments = true
		check(t, Write(t.Context(), opt, &out))
		wantText(t, out.String(), want, true)
		wantText(t, readWorkflow(t, root, slug("previews-"+dir)), want, true)
		wantText(t, readWorkflow(t, root, slug("comments-"+dir)), want, true)
	}
}

func TestPipelineOmitsAPreviewInTheAssembly(t *testing.T) {
	opt := stagesApp(t)
	manifest := filepath.Join(opt.Dir, "cdk.out/Test/manifest.json")
	check(t, os.WriteFile(manifest, []byte(strings.Replace(readText(t, manifest), "Test/Api", "Preview-1/Api", 1)), 0o600))
	check(t, Write(t.Context(), opt, io.Discard))
	if text := readText(t, opt.Dir, "cdkd-environments.json"); strings.Contains(text, "Preview") || !strings.Contains(text, "Prod/**") {
		t.Errorf("want only the Stage Prod in:\n%s", text)
	}
}

func TestPreviewIsCheckedBesideProductionsAssembly(t *testing.T) {
	opt, scratch := stagesApp(t), stagesApp(t).Dir
	want := func(text string) {
		t.Helper()
		if out := initPreviews(t, opt, devAccount); !strings.Contains(out, text) {
			t.Errorf("want %q in:\n%s", text, out)
		}
	}
	write := func(file, resource string) {
		check(t, os.WriteFile(filepath.Join(opt.Dir, file), []byte(`{"Resources": {"R": `+resource+`}}`), 0o600))
	}
	write("cdk.out/Prod/t.json", `{"Type": "AWS::S3::Bucket", "Properties": {"BucketName": "shop-files"}}`)
	want(`--output "cdk.out/preview-check"`)

	writeStack(t, scratch, "Preview-1/Api", devAccount+"/eu-west-1")
	check(t, os.Rename(filepath.Join(scratch, "cdk.out"), filepath.Join(opt.Dir, "cdk.out/preview-check")))
	write("cdk.out/preview-check/t.json", `{"Type": "AWS::SSM::Parameter", "Properties": {"Value": "shop-files"}}`)
	want("References to production")

	manifest := filepath.Join(opt.Dir, "cdk.out/manifest.json")
	check(t, os.Chtimes(manifest, time.Time{}, time.Now().Add(time.Hour)))
	want("includes what you have already handled")
	check(t, os.Remove(manifest))
	want("references to production were not checked")
}
