package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/org/cdkd-action/engine/assembly"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/e2e/acceptance"
)

// BenchmarkDiffAgainstCloudFormation compares `diff --against cloudformation` with the cdk CLI's
// comparison of templates. The ten stacks are five copies of the example app, with its change.
//
//	go test -tags integration -run '^$' -bench AgainstCloudFormation -benchtime 5x ./internal/tools/measure
func BenchmarkDiffAgainstCloudFormation(b *testing.B) {
	modules, g := acceptance.Modules(b), assetTestbed(b)
	deployed, err := assembly.Read(fiveCopies(b, "../../../examples/shop/cdk.out"))
	must(b, err)
	g.aws.CloudFormation.Declare(deployed.Stacks...)
	g.aws.SetLatency("", "", latency)
	dir := fiveCopies(b, "../../../examples/shop/cdk.out.changed")
	env := append(g.aws.Env(), "PATH="+os.Getenv("PATH"), "HOME="+b.TempDir(), "CDK_DISABLE_CLI_TELEMETRY=true", "CDK_DISABLE_VERSION_CHECK=true")
	for name, command := range map[string][]string{
		"cdkd-action": {g.program, "diff", "--against", "cloudformation"},
		"cdk": {"node", "--require", abs(b, "../../sandbox/runtime/confine.js"), filepath.Join(modules, "aws-cdk/bin/cdk"),
			"diff", "--method", "template", "--no-notices", "--no-fail"},
	} {
		b.Run(name, func(b *testing.B) {
			var samples []sample
			for b.Loop() {
				g.aws.ClearLog()
				samples = append(samples, timed(b, dir, env, append(command, "--app", dir)...))
			}
			m := median(samples)
			b.ReportMetric(float64(m.wall), "ns/op")
			b.ReportMetric(m.cpu.Seconds(), "cpu-s")
			b.ReportMetric(float64(m.peak)/1e6, "peak-MB")
			b.ReportMetric(float64(len(g.aws.Log())), "requests")
		})
	}
}

// fiveCopies writes an assembly with five copies of each stack of another. It names no bootstrap
// roles, so both programs use their own credentials.
func fiveCopies(b *testing.B, source string) string {
	app, err := assembly.Read(source)
	must(b, err)
	files := map[string]string{}
	var artifacts []string
	for n := range 5 {
		for _, s := range app.Stacks {
			name := fmt.Sprint(s.Name, n)
			files[name+".template.json"] = strings.ReplaceAll(value.JSON(s.Template.Body), "ShopStorage", fmt.Sprint("ShopStorage", n))
			artifacts = append(artifacts, fmt.Sprintf(stackArtifact, name, ""))
		}
	}
	files["manifest.json"] = `{"version": "48.0.0", "artifacts": {` + strings.Join(artifacts, ",") + "}}"
	dir := b.TempDir()
	must(b, layOut(dir, files))
	return dir
}
