package cli

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/cloudwatchlogs"
	"github.com/aws/aws-sdk-go-v2/service/lambda"

	"github.com/org/cdkd-action/ci/github/githubtest"
	"github.com/org/cdkd-action/internal/sandbox"
	"github.com/org/cdkd-action/internal/tier"
)

// TestSweepRemovesPreviewAfterKilledFirstDeploy kills the first deploy of an app from the current
// CDK, and lets the locks expire. One sweep, which does not have the app, must remove everything.
//
// The integration tier kills the deploy at some creates, and the full tier at the first request of
// each kind. With -every-request, it is killed before and after every request.
func TestSweepRemovesPreviewAfterKilledFirstDeploy(t *testing.T) {
	t.Parallel()
	lab := newCrashLab(t)
	hub := githubtest.New()
	t.Cleanup(hub.Close)
	hub.Token("ghs_token", githubtest.User{Login: "github-actions[bot]"}, true)
	hub.Pull(repository, 1, "closed")

	app, err := filepath.Abs("../measure/apps/cdk.out/worker")
	if err != nil {
		t.Fatal(err)
	}
	deploy := []string{"deploy", "--all", "--app", app, "--behavior-version", "4"}
	w := lab.world(t)
	w.aws.ClearLog()
	w.must(deploy)
	cases := killPoints(w.aws.Log())
	w.wantSwept(hub)

	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			w := lab.world(t)
			if !w.disturb(crashStory{run: deploy}, c.disturbance) && !*everyRequest {
				t.Fatal("the fault matched no request")
			}
			w.age()
			w.wantSwept(hub)
		})
	}
}

func killPoints(log []sandbox.Request) (cases []crashCase) {
	if *everyRequest {
		return slices.DeleteFunc(everyCase(log), func(c crashCase) bool { return !c.kill })
	}
	if !tier.Full.Enabled() {
		sample := []string{"CreateTable", "CreateFunction", "CreateLogGroup", "CreateEventSourceMapping"}
		log = slices.DeleteFunc(log, func(r sandbox.Request) bool { return !slices.Contains(sample, r.Action) })
	}
	for _, d := range disturbances {
		if d.kill {
			cases = append(cases, (&kinds{seen: map[sandbox.Fault]bool{}, ways: []disturbance{d}}).cases(log)...)
		}
	}
	return cases
}

// wantSwept runs one sweep, which must leave no resource, no stack and no manual step.
func (w *crashWorld) wantSwept(hub *githubtest.Server) {
	t, ctx, cfg := w.t, w.t.Context(), w.aws.Config()
	cmd, out := w.command([]string{"sweep", "Preview-{pr}-*", "--yes", "--behavior-version", "4"})
	cmd.Env = append(cmd.Env, "GITHUB_API_URL="+hub.URL, "GITHUB_TOKEN=ghs_token", "GITHUB_REPOSITORY="+repository)
	err := cmd.Run()

	left := listResources(t, w.aws.Sandbox)
	for _, g := range mustCall(t, ctx, cloudwatchlogs.NewFromConfig(cfg).DescribeLogGroups, &cloudwatchlogs.DescribeLogGroupsInput{}).LogGroups {
		left = append(left, "log-group "+*g.LogGroupName)
	}
	for _, m := range mustCall(t, ctx, lambda.NewFromConfig(cfg).ListEventSourceMappings, &lambda.ListEventSourceMappingsInput{}).EventSourceMappings {
		left = append(left, "mapping "+*m.UUID)
	}
	for key, text := range w.summarizeBucket(nil) {
		if text != "" || !strings.HasSuffix(key, "/retained.json") {
			left = append(left, key)
		}
	}
	if err != nil || left != nil || strings.Contains(out.String(), "state orphan") {
		t.Errorf("sweep: %v; it left %q\n%s", err, left, out)
	}
}
