//go:build unix

package commands_test

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/sandbox"
)

func TestCreateThatAQuotaRefusedLeavesNothingPending(t *testing.T) {
	t.Parallel()
	a, group := newCheckedApp(t), declareAWS("Logs", "Logs::LogGroup", "")
	filter := declareAWS("Filter", "Logs::SubscriptionFilter", `"LogGroupName": {"Ref": "Logs"}, "FilterPattern": "", "DestinationArn": "arn:aws:lambda:us-east-1:123456789012:function:f"`)
	a.deploy(result.Success, group)
	a.aws.AddFault(sandbox.Fault{Action: "PutSubscriptionFilter", Status: http.StatusBadRequest, Code: "LimitExceededException", Message: "Resource limit exceeded."})
	a.deploy(result.Failed, group, filter)
	if p := a.diff("", group, filter).Plan; slices.ContainsFunc(p.AllChanges(), func(c *plan.Change) bool { return c.Pending != "" }) {
		t.Errorf("the next plan has a pending change: %q", p.Change("Filter").Pending)
	}
	if s := a.diff("", group); s.Changed || s.Warnings != nil {
		t.Errorf("the earlier app has changes or warnings: %v %v", s.Plan.Cleanup, s.Warnings)
	}
}

// writeImageApp writes an app whose last stack uses an image.
func writeImageApp(t *testing.T, dir string, stacks ...string) {
	tag, last, all := strings.Repeat("a", 64), stacks[len(stacks)-1], map[string]string{}
	for _, name := range stacks {
		all[name] = declareAWS("Queue", "SQS::Queue", "")
	}
	all[last] += "," + declareAWS("Image", "SSM::Parameter", `"Type": "String", "Value": "images:`+tag+`"`)
	enginetest.WriteApp(t, dir, all)
	manifest := strings.NewReplacer(
		`"artifacts": {`, `"artifacts": {"Assets": {"type": "cdk:asset-manifest", "properties": {"file": "assets.json"}},`,
		last+`.json"}`, last+`.json"}, "dependencies": ["Assets"]`,
	).Replace(string(enginetest.Must(os.ReadFile(filepath.Join(dir, "manifest.json")))))
	for name, text := range map[string]string{
		"manifest.json": manifest, "Dockerfile": "FROM scratch",
		"assets.json": fmt.Sprintf(`{"version": "48.0.0", "dockerImages": {%q: {"source": {"directory": "."}, "destinations": {"here": {"repositoryName": "images", "imageTag": %[1]q}}}}}`, tag),
	} {
		enginetest.Must(0, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600))
	}
}

func TestDeployChecksTheImageBuilderBeforeItsFirstChange(t *testing.T) {
	t.Parallel()
	const working, stopped = "#!/bin/sh\n", "#!/bin/sh\necho 'Cannot connect to the daemon' >&2; exit 1\n"
	const withoutVersion = "#!/bin/sh\n[ \"$1\" != version ]\n"
	for _, c := range []struct {
		name, program, script, variable string
		published                       bool
		remedy                          string // "" if the deploy succeeds
	}{
		{name: "missing in a terminal", remedy: "install Docker"},
		{name: "missing in a workflow", variable: "GITHUB_ACTIONS=true", remedy: "remove /slim"},
		{name: "stopped in a terminal", program: "docker", script: stopped, remedy: "start Docker"},
		{name: "stopped in a workflow", program: "docker", script: stopped, variable: "GITHUB_ACTIONS=true", remedy: "use a runner with a Docker daemon"},
		{name: "missing custom builder", variable: "CDK_DOCKER=finch", remedy: "that CDK_DOCKER names"},
		{name: "working", program: "docker", script: working},
		{name: "custom builder", program: "finch", script: withoutVersion, variable: "CDK_DOCKER=finch"},
		{name: "published image", published: true},
	} {
		for _, stacks := range [][]string{{"Web"}, {"Data", "Web"}} {
			t.Run(fmt.Sprint(c.name, stacks), func(t *testing.T) {
				a, bin := newCheckedApp(t), t.TempDir()
				writeImageApp(t, a.opt.Assembly, stacks...)
				if c.program != "" {
					enginetest.Must(0, os.WriteFile(filepath.Join(bin, c.program), []byte(c.script), 0o700))
				}
				lookup := sandbox.Fault{Action: "DescribeImages", Status: http.StatusBadRequest, Code: "ImageNotFoundException"}
				if c.published {
					lookup.Status = http.StatusOK
				}
				a.aws.AddFault(lookup)
				config := a.config()
				config.Environ, a.opt.StackConcurrency = []string{"PATH=" + bin, "HOME=" + bin, c.variable}, 1
				res, err := engine.New(config).Deploy(t.Context(), a.opt)
				remedy := res.Remedy
				for _, s := range res.Stacks {
					remedy += s.Remedy
				}
				created, succeeds := enginetest.NamesOf(a.aws.Log(), "CreateQueue") != nil, c.remedy == ""
				if (res.Outcome == result.Success) != succeeds || created != succeeds || !strings.Contains(remedy, c.remedy) {
					t.Errorf("got %s (%v %s) with the remedy %q; created a queue: %t", res.Outcome, err, enginetest.Failures(res), remedy, created)
				}
			})
		}
	}
}
