package scaffold

import (
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

var cdkProjects = []struct {
	name, app, packages string
	apps                []string
}{
	{"tsx", "npx tsc && npx tsx bin/app.ts", "", []string{"api", "routes"}},
	{"ts-node", "npx ts-node --prefer-ts-exts bin/app.ts", "ts-node@10 typescript@5 esbuild", []string{"api"}},
}

// BenchmarkPush compares the median CPU time of the preview workflow's synth job with that of an earlier
// release, and checks that both give the same assembly. It needs the npm registry.
//
// The old job finds the cache of an earlier push, which is its best case. The new job is a first push,
// which finds only what the nightly job saved.
func BenchmarkPush(b *testing.B) {
	old := regexp.MustCompile(`hashFiles\(.*\)`).ReplaceAllString(readText(b, "testdata/inline-synth-job.yml"), "'unchanged'")
	for _, project := range cdkProjects {
		b.Run(project.name, func(b *testing.B) {
			r := newCDKProject(b, project.app, project.packages)
			for _, app := range project.apps {
				b.Run(app, func(b *testing.B) {
					r := *r
					// The action sets this limit, which changes the stack traces in the assembly.
					r.t, r.Env = b, append(slices.Clone(r.Env), "APP="+app, "NODE_OPTIONS=--stack-trace-limit=40")
					comparePushes(b, &r, old, project.app)
				})
			}
		})
	}
}

// BenchmarkComment compares the median CPU time of the comments workflow's synth job with and without the
// action's setting for the garbage collector, and checks that both give the same assembly. It needs the npm
// registry and Node.js 24.
func BenchmarkComment(b *testing.B) {
	version := outputOf(b, "node", "--version")
	if !strings.HasPrefix(version, "v24.") {
		b.Skip("needs Node.js 24")
	}
	without := copyOfSynthAction(b, "without")
	writeFiles(b, without, "synth/garbage-collection.cjs", "")
	for _, project := range cdkProjects {
		b.Run(project.name, func(b *testing.B) {
			r := newCDKProject(b, project.app, project.packages)
			check(b, Write(b.Context(), Options{Dir: r.source, App: project.app, Region: "eu-west-1", Comments: true}, io.Discard))
			workflow, with := readWorkflow(b, r.source, "comments"), r.Actions
			r.run(synthJob("preview: Preview-"), "schedule") // fills the package cache
			times := pushTimes{}
			for b.Loop() {
				r.Actions = without
				want := times.push(b, r, "old", workflow)
				r.Actions = with
				compareAssemblies(b, want, times.push(b, r, "new", workflow))
			}
			times.report(b)
		})
	}
}

// newCDKProject returns a runner for a project from cdk init, with further development packages.
func newCDKProject(b *testing.B, app, packages string) *runner {
	dir := filepath.Join(b.TempDir(), "app")
	check(b, os.Mkdir(dir, 0o755))
	cli := regexp.MustCompile(`"aws-cdk": "(.*)"`).FindStringSubmatch(readText(b, "../e2e/acceptance/app/package.json"))[1]
	b.Setenv("CDK_DISABLE_CLI_TELEMETRY", "true")
	b.Setenv("CDK_DISABLE_VERSION_CHECK", "true")
	run(b, dir, "npx", "--yes", "aws-cdk@"+cli, "init", "app", "--language", "typescript", "--generate-only", "--no-notices")
	run(b, dir, "npm", strings.Fields("install --package-lock-only --save-dev "+packages)...)
	run(b, dir, "git", "init", "--initial-branch", "main")
	run(b, dir, "git", "remote", "add", "origin", "git@github.com:Acme/shop.git")
	settings := regexp.MustCompile(`"app": .*`).ReplaceAllLiteralString(readText(b, dir, "cdk.json"), fmt.Sprintf(`"app": %q, "notices": false,`, app))
	writeFiles(b, dir, "cdk.json", settings, "bin/app.ts", readText(b, "testdata/push.ts"), "site/index.html", "<h1>Shop</h1>",
		"functions/shared.ts", "export const reply = (n: number) => ({ statusCode: 200, body: String(n) });")
	for n := range 40 {
		writeFiles(b, dir, fmt.Sprintf("functions/%d.ts", n), fmt.Sprintf("import { reply } from './shared';\nexport const handler = async () => reply(%d);", n))
	}
	return newRunner(b, dir, "AWS_EC2_METADATA_DISABLED=true", "AWS_CONFIG_FILE="+os.DevNull, "AWS_SHARED_CREDENTIALS_FILE="+os.DevNull)
}

func comparePushes(b *testing.B, r *runner, old, app string) {
	times := pushTimes{}
	r.run(old, "pull_request")
	for b.Loop() {
		want := times.push(b, r, "old", old)
		check(b, Write(b.Context(), Options{Dir: r.Workspace, App: app, Region: "eu-west-1", Previews: true, Accounts: []string{"123456789012"}}, io.Discard))
		workflow := readWorkflow(b, r.Workspace, "previews")
		r.run(workflow, "schedule")
		compareAssemblies(b, want, times.push(b, r, "new", workflow))
	}
	times.report(b)
}

// pushTimes has CPU seconds by variant and phase, such as "old-install".
type pushTimes map[string][]float64

// push runs a synth job, records its times, and returns the files of its assembly.
func (samples pushTimes) push(b *testing.B, r *runner, name, workflow string) map[string]string {
	result := r.run(workflow, "pull_request")
	if result.Saved {
		b.Error("the push missed the nightly job's cache")
	}
	synth := result.CPU["Synthesize"]
	install := -synth
	for _, cpu := range result.CPU {
		install += cpu
	}
	b.Logf("%s: install %.1f s, synthesis %.1f s", name, install.Seconds(), synth.Seconds())
	samples[name+"-install"] = append(samples[name+"-install"], install.Seconds())
	samples[name+"-synth"] = append(samples[name+"-synth"], synth.Seconds())
	assembly := r.files("cdk.out")
	delete(assembly, "performance-counters.json") // differs in every synthesis
	delete(assembly, "cdkd-action-preview.txt")   // added by the action, which the old job does not use
	return assembly
}

func compareAssemblies(b *testing.B, want, got map[string]string) {
	if len(got) != len(want) {
		b.Errorf("the assembly has %d files, want %d", len(got), len(want))
	}
	for _, name := range slices.Sorted(maps.Keys(want)) {
		if got[name] != want[name] {
			b.Errorf("%s (-old +new):\n%.2000s", name, cmp.Diff(want[name], got[name]))
		}
	}
}

func (samples pushTimes) report(b *testing.B) {
	b.ReportMetric(0, "ns/op")
	seconds := map[string]float64{}
	for name, runs := range samples {
		slices.Sort(runs)
		seconds[name] = runs[len(runs)/2]
		b.ReportMetric(seconds[name], name+"-s")
	}
	b.ReportMetric(seconds["new-install"]/seconds["old-install"], "install-ratio")
	b.ReportMetric(seconds["new-synth"]/seconds["old-synth"], "synth-ratio")
	b.ReportMetric((seconds["new-install"]+seconds["new-synth"])/(seconds["old-install"]+seconds["old-synth"]), "total-ratio")
}
