package cli

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/org/cdkd-action/internal/sandbox"
)

// synthReference writes an app whose stack Api names its table after a value of the stack Net.
func (w *pullWorld) synthReference(dir, outputs, read string) {
	w.write(dir+"/manifest.json", `{"version": "48.0.0", "artifacts": {
		"Net": {"type": "aws:cloudformation:stack", "environment": "aws://unknown-account/us-east-1", "properties": {"templateFile": "Net.json"}},
		"Api": {"type": "aws:cloudformation:stack", "environment": "aws://unknown-account/us-east-1", "properties": {"templateFile": "Api.json"}, "dependencies": ["Net"]}}}`)
	w.write(dir+"/Net.json", `{"Resources": {"One": {"Type": "AWS::SNS::Topic"}, "Two": {"Type": "AWS::SNS::Topic"}}, "Outputs": {`+outputs+`}}`)
	w.write(dir+"/Api.json", `{"Resources": {`+strings.Replace(resourceJSON("Api", "Orders"), `"BillingMode"`, `"TableName": `+read+`, "BillingMode"`, 1)+`}}`)
}

func TestCheckFollowsAnotherSpellingOfOneValue(t *testing.T) {
	const (
		one      = `"Value": {"Fn::GetAtt": ["One", "TopicName"]}`
		exported = `"Strong": {` + one + `, "Export": {"Name": "Net:Strong"}}`
		strong   = `{"Fn::ImportValue": "Net:Strong"}`
		weak     = `{"Fn::GetStackOutput": {"StackName": "Net", "Region": "us-east-1", "OutputName": "Weak"}}`
	)
	w := newPullWorld(t)
	w.synthReference("base/cdk.out", exported, strong)
	if log, passed := w.step(map[string]string{"command": "deploy", "app": "base/cdk.out", "stacks": "**", "role-arn": roleIn("A"), "comment": "off"}, "push"); !passed {
		t.Fatal(log)
	}
	w.inputs["stacks"], w.inputs["role-arn"] = "**", roleIn("A")
	for _, w.fork = range []bool{false, true} {
		w.push()
		for _, tt := range []struct {
			name, outputs, read, topic string
			passes                     bool
			report                     string
		}{
			{name: "a weak reference", outputs: exported + `, "Weak": {` + one + `}`, read: weak, passes: true, report: "!replace"},
			{name: "a named export", outputs: exported + `, "Named": {` + one + `, "Export": {"Name": "named"}}`, read: `{"Fn::ImportValue": "named"}`, passes: true, report: "!replace"},
			{name: "another value", outputs: exported + `, "Weak": {"Value": {"Fn::GetAtt": ["Two", "TopicName"]}}`, read: weak, report: "Orders"},
			{name: "a value that changes", outputs: exported + `, "Weak": {` + one + `}`, read: weak, topic: `, "Properties": {"TopicName": "new"}`, report: "Orders"},
			{name: "the export leaves at once", outputs: `"Weak": {` + one + `}`, read: weak, report: "Net:Strong"},
		} {
			t.Log(tt.name, ", fork: ", w.fork)
			w.synthReference("cdk.out", tt.outputs, tt.read)
			w.edit("cdk.out/Net.json", `"One": {"Type": "AWS::SNS::Topic"`, `"One": {"Type": "AWS::SNS::Topic"`+tt.topic)
			w.wantInSummary(tt.passes, tt.report)
		}
	}
}

// wantInSummary is like want, but ignores the comments of earlier runs.
func (w *pullWorld) wantInSummary(passes bool, pattern string) {
	w.t.Helper()
	w.want(passes)
	text, negated := strings.CutPrefix(pattern, "!")
	if got := w.summary(); strings.Contains(got, text) == negated {
		w.t.Errorf("the summary has %q: %t, want %t:\n%s", text, negated, !negated, got)
	}
}

func TestDiffThatLacksTheDeployedCommitSaysSo(t *testing.T) {
	const (
		later, staleMerge, freshMerge = "2222222222222222222222222222222222222222", "stale", "fresh"
		before, after                 = "prod@B:Api=Orders,Log7", "prod@B:Api=Orders,Sales,Log30"
		notice                        = "###[^\n]*\n\n> \\[!WARNING\\]\n> \\*\\*This run lacks commit `2222222`.*Update the branch"
	)
	w := newPullWorld(t)
	w.hub.Push("main", merged, "")
	w.hub.Push("main", later, merged)
	w.hub.Push("pull", staleMerge, merged)
	w.hub.Push("pull", freshMerge, later)
	w.env = append(w.env, "GITHUB_SHA="+later)
	w.deployed(after, "")

	w.env = append(w.env, "GITHUB_SHA="+staleMerge, "GITHUB_BASE_REF=main")
	w.propose(before, withJobs(before))
	w.want(true, notice, "Sales", `!"delete"`, "!next deploy", "!Already merged", "!may lack a variable", "!not deployed yet")
	w.propose(before, "prod@B:Api=Log7")
	w.want(false, notice, `"delete": \["Api.Orders"\]`, `!"Api.Sales"`)

	w.propose(before, withJobs(before))
	w.inputs["only-new-changes"], w.inputs["base-app"] = "", ""
	w.want(false, notice, `!"delete"`, "!state orphan", "!"+howToAccept)
	delete(w.inputs, "only-new-changes")
	delete(w.inputs, "base-app")

	// The base branch has removed the table since.
	w.env = append(w.env, "GITHUB_SHA="+freshMerge)
	w.push()
	w.wantInSummary(true, "!lacks commit")
	w.wantInSummary(true, `"delete": ["Api.Sales"]`)

	// Another branch deploys the stack, or GitHub does not know the commit.
	for _, variables := range [][]string{{"GITHUB_SHA=" + staleMerge, "GITHUB_BASE_REF=develop"}, {"GITHUB_SHA=unknown", "GITHUB_BASE_REF=main"}} {
		w.env = append(w.env, variables...)
		w.wantInSummary(true, "!lacks commit")
	}
}

func TestCheckNamesADeployOutsideAWorkflow(t *testing.T) {
	const app = "prod@B:Api=Log30"
	w := newPullWorld(t)
	w.deployed(app, "")
	w.synth("hotfix", "prod@B:Api=Log60")
	hotfix := exec.CommandContext(t.Context(), "cdkd-action", "deploy", "prod/Api", "--app", "hotfix", "--role-arn", roleIn("B"), "--yes")
	hotfix.Dir, hotfix.Env = w.dir, append(append(os.Environ(), w.aws.Env()...), append(w.env, "GITHUB_ACTIONS=", "GITHUB_SHA=")...)
	if out, err := hotfix.CombinedOutput(); err != nil {
		t.Fatalf("%v:\n%s", err, out)
	}
	w.propose(app, withJobs(app))
	w.want(true, "deployed outside a workflow.*next deploy", "!Already merged", "!may lack a variable", "!not deployed yet")
}

func TestFailedDiffReplacesTheEarlierPlan(t *testing.T) {
	for name, inputs := range map[string]map[string]string{
		"a job for each role":        {"dev": roleIn("A"), "prod": roleIn("B")},
		"jobs with the same inputs":  {"dev": "", "prod": ""},
		"a check of the whole app":   {"prod": roleIn("B")},
		"the only job of a workflow": {"prod": roleIn("B")},
	} {
		t.Run(name, func(t *testing.T) {
			w := newPullWorld(t)
			diff := func(environment string) (passed bool) {
				with := map[string]string{"command": "diff", "app": "cdk.out", "stacks": "**", "role-arn": inputs[environment], "comment": "changes"}
				if strings.Contains(name, "check") {
					with["only-new-changes"], with["base-app"] = "true", "cdk.out"
				}
				w.synth("cdk.out", "Api~"+environment+"=Jobs")
				_, passed = w.step(with, "pull_request")
				return passed
			}
			shown := func() (text string) {
				for _, c := range w.hub.Comments(repository, pullNumber) {
					if !c.Minimized {
						text += c.Body
					}
				}
				return text
			}
			for environment := range inputs {
				diff(environment)
			}
			w.push()
			w.env = append(w.env, "GITHUB_RUN_ID=1001")
			w.write("cdk.json", "{")
			if diff("prod") || !strings.Contains(shown(), "cdk.json") {
				t.Fatalf("no comment has the failure:\n%s", shown())
			}
			_, hasDev := inputs["dev"]
			ambiguous := inputs["prod"] == ""
			if got := shown(); strings.Contains(got, "`dev`") != hasDev || strings.Contains(got, "`prod`") != ambiguous {
				t.Errorf("want the plan of dev: %t, and that of prod: %t:\n%s", hasDev, ambiguous, got)
			}
			w.push()
			w.env = append(w.env, "GITHUB_RUN_ID=1002")
			if err := os.Remove(filepath.Join(w.dir, "cdk.json")); err != nil {
				t.Fatal(err)
			}
			if passed, got := diff("prod"), shown(); !passed || strings.Contains(got, "cdk.json") || !strings.Contains(got, "`prod`") {
				t.Errorf("the next diff passed: %t; want that, and its plan in place of the failure:\n%s", passed, got)
			}
		})
	}
}

func TestCommentOnARenameSaysEachFactOnce(t *testing.T) {
	const base = "prod@B:Api=Orders,Jobs"
	w := newPullWorld(t)
	w.deployed(base+" prod@B:Old=Log7", "")
	for _, w.fork = range []bool{false, true} {
		w.push()
		w.propose(base+" prod@B:Old=Log7", "prod@B:Movies=Orders,Jobs")
		w.want(false)
		got := w.summary()
		if n := strings.Count(got, "empty"); n != 1 || !strings.Contains(got, "looks renamed") {
			t.Errorf("got %d mentions of an empty store, want one, and the rename", n)
		}
		if _, destroy, _ := strings.Cut(got, "To delete a removed stack"); !strings.Contains(destroy, "stack `Old`") || strings.Contains(destroy, "stack `Api`") {
			t.Errorf("want advice to destroy only Old, got:\n%s", destroy)
		}
	}
}

// Without the file, an app synthesizes its default environment, which the file need not declare.
func TestFirstWorkflowsIgnoreAnUndeclaredDefaultEnvironment(t *testing.T) {
	w := newPullWorld(t)
	propose := func(name string) {
		w.propose("Api~"+name+"=Orders", "dev@A:Api~Api-dev=Orders prod@B:Api~Api-prod=Orders")
		w.edit("base/cdk.out/manifest.json", "unknown-account/unknown-region", "333333333333/us-east-1")
		w.write("cdk.out/cdkd-action-workflow.txt", "new\n")
	}
	propose("Api-local")
	w.want(true, "!Api-local", "!destroy")
	w.write("base/cdk.out/cdkd-action-workflow.txt", "new\n") // workflows have deployed it
	w.want(false, "Api-local")
	propose("Api-prod") // the file may have the wrong account
	w.want(false, checkFailed+".*Orders")
}

func TestCredentialsOfAnotherAccountGetNoAdviceToBootstrap(t *testing.T) {
	w := newPullWorld(t)
	bare, err := sandbox.Start(t.Context(), sandbox.Options{AccountID: "333333333333"})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { bare.Close() })
	w.env = append(w.env, bare.Env()...)
	w.synth("cdk.out", "prod@B:Api=Jobs")
	for _, command := range []string{"diff", "deploy", "drift"} {
		log, _ := w.step(map[string]string{"command": command, "app": "cdk.out", "stacks": "prod/**"}, "push")
		if !strings.Contains(log, "is for account "+accountIDs["B"]) || strings.Contains(log, "bootstrap") {
			t.Errorf("%s: want the stack's account, and no advice to bootstrap:\n%s", command, log)
		}
	}
}

func TestStateListOfTheManualWorkflow(t *testing.T) {
	w := newPullWorld(t)
	w.deployed("Api=Jobs", "A")
	w.write("infra/cdk.json", `{"app": "node app.js"}`)
	log, passed := w.step(map[string]string{"command": "state list", "working-directory": "infra", "role-arn": roleIn("A")}, "workflow_dispatch")
	if !passed || strings.Contains(log, "::warning") {
		t.Errorf("passed: %t; want that, and no warning:\n%s", passed, log)
	}
	if !strings.Contains(w.summary(), merged) {
		t.Errorf("want the full hash, which the form takes:\n%s", w.summary())
	}
}
