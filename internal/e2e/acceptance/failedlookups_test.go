package acceptance

import (
	"path/filepath"
	"strings"
	"testing"
)

func TestFailedLookupStopsOnlyTheStacksThatNeedIt(t *testing.T) {
	const app = "--app=node failedlookups.js"
	c := startProject(t, "failedlookups.js")
	wantFailure := func(text string, args ...string) {
		t.Helper()
		if !strings.Contains(c.Run(1, args...), text) {
			t.Errorf("the output lacks %q", text)
		}
	}
	wantFailure("role-arn has no role for 999999999999", "synth", app, "--output", "ours.out", "--ignore-errors")
	cdk(t, c, "synth", "Base", app, "--output", "theirs.out")
	for _, assembly := range []string{"--app=ours.out", "--app=theirs.out"} {
		c.Run(0, "synth", "Base", "Dev/*", assembly)
		wantFailure("parameterName=/site/host", "synth", "Site", "--ignore-errors", assembly)
		wantFailure("Properties.DisplayName", "synth", "Copy", "--ignore-errors", assembly)
		wantFailure("vpc-provider", "synth", "Prod/*", "--ignore-errors", assembly)
	}

	if out := c.Run(0, "diff", "Base", "--against", "cloudformation", "--app=ours.out"); !strings.Contains(out, "a lookup of another stack failed") {
		t.Errorf("want a plan with a warning, got:\n%s", out)
	}
	wantFailure("parameterName=/site/host", "diff", "Site", "--against", "cloudformation", "--ignore-errors", "--app=ours.out")

	c.Run(0, "deploy", "Base", "Dev/*", app)
	c.Run(0, "deploy", "Site", "Copy", app)
	if saved := string(readFile(t, filepath.Join(c.Dir, "cdk.context.json"))); !strings.Contains(saved, "/site/host") || strings.Contains(saved, "absent") {
		t.Errorf("cdk.context.json is %s; want only the lookup that succeeded", saved)
	}
}
