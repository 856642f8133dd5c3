package scaffold

import (
	"strings"
	"testing"
)

const selfMutatingPipeline = `{"Resources": {"Pipeline": {"Type": "AWS::CodePipeline::Pipeline", "Properties": {"Stages": [
	{"Name": "UpdatePipeline", "Actions": [{"Name": "SelfMutate", "ActionTypeId": {"Category": "Build", "Provider": "CodeBuild"}}]}]}}}}`

func TestInitLeavesOutACDKPipeline(t *testing.T) {
	const support = "cross-region-stack-111111111111:us-east-1"
	for _, tt := range []struct{ name, app, stacks, want string }{
		{"each Stage gets a job", "Ci Ci/Dev/Api Ci/Dev/Db Ci/Prod/Api", "", "ci-dev: Ci/Dev/**; ci-prod: Ci/Prod/**"},
		{"Stages in a construct", "Ci Ci/Flow/Dev/Api Ci/Flow/Prod/Api", "", "ci-flow-dev: Ci/Flow/Dev/**; ci-flow-prod: Ci/Flow/Prod/**"},
		{"Stages beside the pipeline", "Ci Dev/Api Prod/Api", "", "dev: Dev/**; prod: Prod/**"},
		{"other stacks are named", "Ci/Prod/Api Dns Ci>Dns Mail", "", "aws: Dns Mail; ci: Ci/Prod/**"},
		{"support stacks", support + " cross-account-support-stack-2 Ci>" + support + ",cross-account-support-stack-2 Ci/Prod/Api", "", "ci: Ci/Prod/**"},
		{"--stacks decides", "Ci Dns", "*", "aws: *"},
		{"nothing else", "Ci", "", "the app has only a CDK pipeline, which cdkd-action must not deploy; add the Stages to the app and run cdk synth again"},
		{"a stack depends on it", "Ci Alarms>Ci Dns", "", "deploying Alarms would also deploy the CDK pipeline in Ci, on which it depends; select the other stacks with --stacks"},
		{"the other stacks are selected", "Ci Alarms>Ci Dns", "Dns", "aws: Dns"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			opt := appOf(t, tt.app)
			opt.Stacks = strings.Fields(tt.stacks)
			writeFiles(t, opt.Dir, "cdk.out/Ci.json", selfMutatingPipeline)
			if got := jobsOf(t, opt); got != tt.want {
				t.Errorf("got %q, want %q", got, tt.want)
			}
			wantText(t, initComments(t, opt), "leave out", false)
		})
	}
}

func TestInitExplainsAnOmittedPipelineAndDoesNotMigrateIt(t *testing.T) {
	opt := appOf(t, "Dns Ci Ci/Prod/Api")
	writeFiles(t, opt.Dir, "cdk.out/Ci.json", selfMutatingPipeline)
	printed := initPipeline(t, opt)
	wantText(t, printed, "The workflows leave out Ci, because a CDK pipeline runs cdk deploy.", true)
	wantText(t, printed, "import 'Dns' 'Ci/Prod/**' --migrate", true)
	wantEntries(t, opt, "aws [Dns] manual, ci [Ci/Prod/**] manual")
}

func TestInitDeploysAnOrdinaryCodePipeline(t *testing.T) {
	opt := appOf(t, "Ci Prod/Api")
	writeFiles(t, opt.Dir, "cdk.out/Ci.json", strings.Replace(selfMutatingPipeline, "SelfMutate", "Build", 1))
	if got, want := jobsOf(t, opt), "aws: *; prod: Prod/**"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
