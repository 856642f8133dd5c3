package scaffold

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"
)

func TestWorkflowsUseSmallerActionUnlessTheyMayBuildDockerImages(t *testing.T) {
	unsynthesized, withImage := stagesApp(t), stagesApp(t)
	check(t, os.RemoveAll(filepath.Join(unsynthesized.Dir, "cdk.out")))
	for name, text := range map[string]string{
		"assets.json": `{"version": "48.0.0", "dockerImages": {"abc": {"source": {"directory": "."}, "destinations": {}}}}`,
		"manifest.json": `{"version": "48.0.0", "artifacts": {"Assets": {"type": "cdk:asset-manifest", "properties": {"file": "assets.json"}},
			"ProdApi": {"type": "aws:cloudformation:stack", "displayName": "Prod/Api", "environment": "aws://222222222222/eu-west-1",
			"properties": {"templateFile": "t.json"}, "dependencies": ["Assets"]}}}`,
	} {
		check(t, os.WriteFile(filepath.Join(withImage.Dir, "cdk.out/Prod", name), []byte(text), 0o600))
	}
	for _, tt := range []struct {
		name   string
		opt    Options
		deploy string
	}{{"no images", stagesApp(t), slimAction}, {"an image", withImage, fullAction}, {"no assembly", unsynthesized, fullAction}} {
		check(t, Write(t.Context(), tt.opt, io.Discard))
		for workflow, want := range map[string]string{"diff": slimAction, "drift": slimAction, "deploy": tt.deploy, "manual": tt.deploy} {
			text := readWorkflow(t, tt.opt.Dir, workflow)
			if _, deploys, found := strings.Cut(text, "synth-commit:"); found {
				text = deploys
			}
			if n := strings.Count(text, "uses: "+want); n == 0 || n != strings.Count(text, "uses: org/") {
				t.Errorf("%s: the %s workflow does not use only %s", tt.name, workflow, want)
			}
		}
	}
}

func TestSynthWorkflowCachesPackagesOnlyForPullRequests(t *testing.T) {
	const cache = "actions/cache@v5\n        if: github.event_name == 'pull_request' || github.event_name == 'merge_group'\n"
	for _, app := range apps {
		root, _ := generate(t, app.dir, app.command, app.files)
		if text := readWorkflow(t, root, slug("synth-"+app.dir)); !strings.Contains(text, cache) || !strings.Contains(text, "path: |\n            ~/") {
			t.Errorf("%s: want a conditional cache in:\n%s", app.name, text)
		}
	}
}

func readWorkflow(t testing.TB, root, name string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(root, ".github/workflows/cdkd-"+name+".yml"))
	check(t, err)
	return string(text)
}

func TestManualWorkflowScriptsContainNoGitHubExpressions(t *testing.T) {
	opt := stagesApp(t)
	check(t, Write(t.Context(), opt, io.Discard))
	var workflow struct {
		Jobs map[string]struct{ Steps []struct{ Run string } }
	}
	check(t, yaml.Unmarshal([]byte(readWorkflow(t, opt.Dir, "manual")), &workflow))
	check(t, yaml.Unmarshal([]byte(readWorkflow(t, opt.Dir, "synth")), &workflow))
	if scripts := fmt.Sprint(workflow); !strings.Contains(scripts, "cdk synth") || strings.Contains(scripts, "${{") {
		t.Errorf("want scripts without expressions:\n%s", scripts)
	}
}

func TestPipelineWarnsOfTheOldDeployAndOfARunWithoutADigest(t *testing.T) {
	opt := stagesApp(t)
	check(t, os.MkdirAll(filepath.Join(opt.Dir, ".github/workflows"), 0o755))
	check(t, os.WriteFile(filepath.Join(opt.Dir, ".github/workflows/release.yml"), []byte("run: npx cdk deploy"), 0o600))
	var out strings.Builder
	check(t, Write(t.Context(), opt, &out))
	text := out.String() + readWorkflow(t, opt.Dir, "manual")
	for _, want := range []string{"Disable cdk deploy for them in .github/workflows/release.yml", "its digest, then fails"} {
		if !strings.Contains(text, want) {
			t.Errorf("want %q in:\n%s", want, text)
		}
	}
}
