package cli

import (
	"regexp"
	"strings"
	"testing"

	"github.com/org/cdkd-action/ci"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/sandbox"
)

func TestOrphanCommandBecomesTheInputsOfAStep(t *testing.T) {
	for arguments, want := range map[string]string{
		"S~Jobs --pending Q --state-prefix a/b":  "stacks: S~Jobs, pending: Q, state-prefix: a/b, yes: true",
		"S --resource A --yes --resource B":      `stacks: S, resource: "A,B", yes: true`,
		"S --force":                              "stacks: S, force: true, yes: true",
		"S --state-prefix 'a b'":                 "",
		"S --profile dev":                        "",
		"S --resource A && cdkd-action deploy S": "",
	} {
		if got := strings.TrimPrefix(stepInputs(ci.StateOrphan, "cdkd-action state orphan "+arguments), "command: state orphan, "); got != want {
			t.Errorf("%s: got %q, want %q", arguments, got, want)
		}
	}
}

func TestAdviceThatAlreadyHasAStepGetsNoSecondOne(t *testing.T) {
	remedy := state.ImportAdvice("Shop", "Jobs", "jobs", "")
	if got := withSteps(ci.Import, remedy); strings.Count(got, "in a workflow") != 1 {
		t.Errorf("want one step:\n%s", got)
	}
}

func TestAdvisedStepsOrphanAndImportAResource(t *testing.T) {
	t.Parallel()
	w := newWorkflowWorld(t)
	run := func(inputs, outcome string) string {
		t.Helper()
		with := map[string]string{"command": "deploy", "app": "cdk.out", "stacks": headlineStack, "comment": "off"}
		for _, input := range strings.Split(inputs, ", ") {
			name, text, _ := strings.Cut(input, ": ")
			with[name] = text
		}
		got := w.step(with, false)
		if got.outputs["outcome"] != outcome {
			t.Fatalf("%s: got %q, want %s:\n%s", inputs, got.outputs["outcome"], outcome, got.log)
		}
		return strings.Trim(regexp.MustCompile("`command: [^`]+`").FindString(got.summary), "`")
	}
	const deploy, destroy = "command: deploy, stacks: Preview-7/Shop", "command: destroy, stacks: Preview-7/Shop, yes: true"
	w.declareQueues("a1 b1")
	run(deploy, "success")
	w.aws.AddFault(sandbox.Fault{Action: "DeleteQueue", Mentions: "queue-b", Code: "UnsupportedOperation"})
	run(run(destroy, "partial"), "success")
	run(destroy, "success")
	if held := w.queues(); held != "b1" {
		t.Errorf("AWS has %q, want only the orphaned queue", held)
	}

	w.write("cdk.out/one.json", `{"Resources": {"Other": {"Type": "AWS::SQS::Queue", "Properties": {"QueueName": "queue-b", "DelaySeconds": 1}}}}`)
	run(run(deploy, "failed"), "success")
	run(deploy, "no-change")
}
