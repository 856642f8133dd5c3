package acceptance

import (
	_ "embed"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/org/cdkd-action/internal/testutil/commenttest"
)

//go:embed testdata/stages-app.js
var stagesSource []byte

// stagesApp returns a directory with the assemblies base and head of an API in several Stages.
func stagesApp(t *testing.T, stages []string) string {
	modules := Modules(t)
	return cached(t, slices.Concat(stagesSource, fmt.Append(nil, modules, stages)), func(dir string) {
		check(t, os.WriteFile(filepath.Join(dir, "app.js"), stagesSource, 0o644))
		env := []string{"PATH=" + os.Getenv("PATH"), "NODE_PATH=" + modules, "CDK_VALIDATION=false"}
		execute(t, dir, env, "node", append([]string{"app.js", dir}, stages...)...)
	})
}

func TestOrdinaryPullRequestSaysEachFactOnceForAllStages(t *testing.T) {
	for names, stages := range map[string][]string{
		"both `Dev` and `Prod`": {"Dev", "Prod"},
		"each of 5 Stages":      {"Dev", "Test", "Beta", "Eu", "Prod"},
	} {
		app, dir := stagesApp(t, stages), t.TempDir()
		cmd := exec.CommandContext(t.Context(), *program, "diff", "--against", "cloudformation", "--plan-file", "plan.md",
			"--app", filepath.Join(app, "head"), "--base-app", filepath.Join(app, "base"))
		cmd.Dir, cmd.Env = dir, []string{"HOME=" + dir, "AWS_EC2_METADATA_DISABLED=true"}
		if output, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("%v\n%s", err, output)
		}
		comment, err := os.ReadFile(filepath.Join(dir, "plan.md"))
		check(t, err)
		visible := commenttest.Unexpanded(string(comment))
		for _, fact := range []string{
			" in " + names + ", with a new public route\n",
			"`GET /orders` of `Api/Http` has no authorizer",
			"`Api/OrdersFn/ServiceRole` **gains** `s3:GetBucket*, GetObject*, List*` on `Data/Receipts` and its objects.",
			"| create | `Api/Http/Default/orders/GET`",
			"`MemorySize`: `256` → `512`",
			"`Environment.Variables.LOG_LEVEL`: changed (value hidden)<br>",
			"new code",
			"`Api/Fulfilment/Jobs` <sub>SQS::Queue</sub> | `VisibilityTimeout`: `60` → `120`",
			"4 routine changes in each Stage",
		} {
			if strings.Count(visible, fact) != 1 {
				t.Errorf("want %q once in:\n%s", fact, visible)
			}
		}
		// The number of blocks stands in for the height, which docs/pictures/render.mjs measures.
		if blocks := strings.Count(visible, "\n\n"); blocks > 9 || strings.Count(visible, "\n| ") != 6 || strings.Contains(visible, "InvokeFunction") {
			t.Errorf("want four rows and at most nine blocks, got %d:\n%s", blocks, visible)
		}
	}
}
