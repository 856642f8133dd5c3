package acceptance

import (
	"archive/zip"
	"bytes"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/google/go-cmp/cmp"

	"github.com/org/cdkd-action/internal/testutil/tier"
)

// startProject starts a [Cloud] whose working directory is a CDK project, with the named files from
// testdata added.
func startProject(t *testing.T, files ...string) *Cloud {
	tier.Require(t, tier.Full)
	c := Start(t)
	c.Dir = Project(t)
	for _, name := range files {
		body, err := os.ReadFile(filepath.Join("testdata", name))
		check(t, err)
		check(t, os.WriteFile(filepath.Join(c.Dir, name), body, 0o644))
	}
	return c
}

// cdk runs the cdk CLI, which can connect only to the sandbox.
func cdk(t *testing.T, c *Cloud, args ...string) {
	t.Helper()
	confine, err := filepath.Abs("../../sandbox/runtime/confine.js")
	check(t, err)
	env := slices.Concat(c.Env, []string{"CDK_DISABLE_CLI_TELEMETRY=true", "CDK_DISABLE_VERSION_CHECK=true", "CI=true"})
	execute(t, c.Dir, env, "node", slices.Concat([]string{"--require", confine, "node_modules/aws-cdk/bin/cdk", "--no-notices"}, args)...)
}

func TestLookupsAndAssetsMatchTheCDKCLI(t *testing.T) {
	c := startProject(t, "lookups.js", "lookups.py")
	c.Env = append(c.Env, "CDK_VALIDATION=false")
	execute(t, c.Dir, c.Env, "python3", "lookups.py")
	execute(t, filepath.Join(c.Dir, "site"), c.Env, "sh", "-ec", `
		mkdir -p empty lib/deep; echo a > .hidden; echo b > 'lib/deep/ü x'; : > zero
		for name in logo.svg api.yaml app.js; do echo $name > $name; done
		echo c > run; chmod 755 run; ln -s run file-link; ln -s lib directory-link; ln -s missing dangling-link`)

	cdk(t, c, "publish-assets", "--unstable=publish-assets", "--app", "node lookups.js", "--output", "theirs")
	want := takeResults(t, c, "theirs")
	c.Run(0, "publish-assets", "--app", "node lookups.js", "--output", "ours")
	if diff := cmp.Diff(want, takeResults(t, c, "ours")); diff != "" {
		t.Errorf("(-cdk +cdkd-action):\n%s", diff)
	}
}

// takeResults returns the results of a publish-assets command: the synthesized template, the
// uploaded objects, and the files in the uploaded zip archive. It then deletes the uploaded objects
// and cdk.context.json, so that the next command must repeat the uploads and context lookups.
func takeResults(t *testing.T, c *Cloud, output string) map[string]string {
	t.Helper()
	check(t, os.Remove(filepath.Join(c.Dir, "cdk.context.json")))
	template, err := os.ReadFile(filepath.Join(c.Dir, output, "Lookups.template.json"))
	check(t, err)
	results := map[string]string{"template": string(template)}

	bucket, key := "cdk-hnb659fds-assets-"+DevAccount+"-"+Region, string(regexp.MustCompile(`\w+\.zip`).Find(template))
	object, _ := c.Dev.S3.Object(bucket, key)
	archive, err := zip.NewReader(bytes.NewReader(object.Body), int64(len(object.Body)))
	check(t, err)
	for _, file := range archive.File {
		body, _ := fs.ReadFile(archive, file.Name) // a directory cannot be read, so its body is empty
		results[file.Name] = fmt.Sprintf("%s %q", file.Mode(), body)
	}
	for _, object := range c.Dev.S3.Objects(bucket) {
		if object.Key == key {
			results[key] = object.ContentType
		} else if !strings.HasSuffix(object.Key, ".json") { // skip the uploaded template
			results[object.Key] = fmt.Sprintf("%s %q", object.ContentType, object.Body)
		}
		_, err = s3.NewFromConfig(c.Dev.Config()).DeleteObject(t.Context(), &s3.DeleteObjectInput{Bucket: &bucket, Key: &object.Key})
		check(t, err)
	}
	return results
}

func TestViolationOfCDKValidationRuleStopsDeploy(t *testing.T) {
	c := startProject(t, "policy.js")
	c.Run(0, "diff", "Dev/Good", "--app", "node policy.js")

	c.Env = append(c.Env, "GITHUB_ACTIONS=true", "GITHUB_WORKSPACE="+c.Dir)
	output := c.Run(1, "deploy", "Dev/Bad", "--app", "cdk.out")
	if !regexp.MustCompile(`(?m)^::error .*file=policy.js.*line=5.*/Dev/Bad/Queue.*5000`).MatchString(output) {
		t.Error("no error at the queue's source line")
	}
	if created := c.Dev.Resources(); len(created) > 0 {
		t.Errorf("created %s, want no resources", strings.Join(created, ", "))
	}
}
