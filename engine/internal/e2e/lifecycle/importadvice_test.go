package lifecycle_test

import (
	"strings"
	"testing"

	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/sandbox"
)

// A name conflict suggests an import command, which must work as printed. For a replacement, state
// already has the logical ID, so the command must include --force.
func TestSuggestedImportCommandIncludesForceForAReplacement(t *testing.T) {
	t.Parallel()
	e, cloud := enginetest.NewEngine(t)
	dir := t.TempDir()
	role := func(name string) string {
		return `"Role": {"Type": "AWS::IAM::Role", "Properties": {"RoleName": "` + name + `", "AssumeRolePolicyDocument": {"Version": "2012-10-17", "Statement": []}}}`
	}
	taken := sandbox.Fault{Service: "iam", Action: "CreateRole", Status: 409, Code: "EntityAlreadyExists", Count: 1}
	failed := func() string {
		t.Helper()
		cloud.AddFault(taken)
		run, err := e.Deploy(t.Context(), enginetest.DeployAll(t, dir))
		if err != nil || run.Outcome != result.Failed || len(run.Stacks[0].Failures) != 1 {
			t.Fatalf("got %v %+v; want one failed resource", err, run.Stacks)
		}
		return run.Stacks[0].Failures[0].Remedy
	}
	enginetest.WriteApp(t, dir, map[string]string{"Shop": role("one")})
	if remedy := failed(); !strings.Contains(remedy, "import Shop --resource Role=one\n") || strings.Contains(remedy, "force") {
		t.Errorf("remedy for a create = %s, want an import without force", remedy)
	}
	if run, err := e.Deploy(t.Context(), enginetest.DeployAll(t, dir)); err != nil || run.Outcome != result.Success {
		t.Fatalf("got %v %+v; want success", err, run.Stacks)
	}
	enginetest.WriteApp(t, dir, map[string]string{"Shop": role("two")})
	remedy := failed()
	for _, want := range []string{"import Shop --resource Role=two --force\n", "resource: Role=two, force: true, yes: true", "one, currently in state, will remain in AWS"} {
		if !strings.Contains(remedy, want) {
			t.Errorf("remedy for a replacement: %s\nwant %q", remedy, want)
		}
	}
}
