package scaffold

import (
	"flag"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/org/cdkd-action/internal/oidctest"
)

var update = flag.Bool("update", false, "rewrite the example workflow")

func readText(t *testing.T, path ...string) string {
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

func TestPreviewExampleAndDocsMatchInitOutput(t *testing.T) {
	const example = "../../examples/workflows/pull-request-environments.yml"
	root := checkout(t, "package-lock.json")
	out := initPreviews(t, Options{Dir: root, App: "npx tsx app.ts", Region: "eu-west-1"}, "123456789012")
	workflow := readText(t, root, ".github/workflows/cdkd-previews.yml")
	if *update {
		check(t, os.WriteFile(example, []byte(workflow), 0o644))
	}
	if diff := cmp.Diff(workflow, readText(t, example)); diff != "" {
		t.Errorf("run this test with -update (-generated +example):\n%s", diff)
	}
	page := readText(t, "../../docs/previews.md")
	for line := range strings.Lines(out[strings.Index(out, "if (app"):strings.Index(out, "To link")]) {
		if !strings.Contains(page, strings.TrimSpace(line)) {
			t.Errorf("previews.md lacks the printed line %q", line)
		}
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
		{"Acme/shop", "diff-test", "refs/pull/7/merge", false},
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
		if strings.Contains(out, "If account "+c.account+" already has") != c.written || strings.Contains(out, "was not changed") == c.written || strings.Contains(out, "Warning") {
			t.Errorf("%+v: got\n%s", c, out)
		}
	}
}
