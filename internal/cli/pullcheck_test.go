package cli

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/org/cdkd-action/engine/assembly"
)

const (
	twoAccounts = "dev@A:Api=Orders,Log30 prod@B:Api=Orders,Log30"
	shorterLog  = "dev@A:Api=Orders,Log30 prod@B:Api=Orders,Log7"
	noOrders    = "dev@A:Api=Log30 prod@B:Api=Log30"
	deleteEntry = `{"environments": [{"delete": ["Api.Orders"]}]}`

	checkFailed = `\*\*The check failed\*\*`
	checkPassed = `\*\*The check passed\*\*`
	howToAccept = "add the label `accept-data-loss`"
)

func withJobs(app string) string { return strings.ReplaceAll(app, "=", "=Jobs,") }

func TestCheckPostsOneReviewForEveryDeployJob(t *testing.T) {
	w := newPullWorld(t)
	w.deployed(twoAccounts, "")
	w.propose(twoAccounts, twoAccounts)
	w.want(true)
	w.wantComments(0)

	w.propose(twoAccounts, withJobs(twoAccounts)+" prod@B:Tools=Jobs")
	w.want(true, checkPassed, "Tools")
	w.push()
	w.propose(twoAccounts, withJobs(twoAccounts))
	w.want(true, "1 to create in both `dev` and `prod`")
	w.wantComments(1)

	for i, job := range [][2]string{{"dev", "A"}, {"prod", "B"}} {
		if log, passed := w.deployReviewed(job[0], job[1]); !passed {
			t.Fatalf("the reviewed plan of %s was refused:\n%s", job[0], log)
		}
		w.wantComments(2 + i)
		if got, want := w.comments()[1+i], "### `"+job[0]+"`: Deployed `Api`"; !strings.Contains(got, want) {
			t.Errorf("the result lacks %q:\n%s", want, got)
		}
	}
}

func TestCheckLabelCoversOneCommit(t *testing.T) {
	for _, mode := range []string{"state", "fork", "cloudformation"} {
		t.Run(mode, func(t *testing.T) {
			w := newPullWorld(t)
			w.fork = mode == "fork"
			w.push()
			w.propose(twoAccounts, shorterLog)
			switch mode {
			case "state":
				w.deployed(twoAccounts, "")
			case "cloudformation":
				w.inputs["against"] = mode
				w.cloudFormationHas("base/cdk.out")
			}
			w.want(false, "1 to update in `prod/Api`", checkFailed+" because of `fail-on: data-loss`.*prod/Api/Log.*"+howToAccept)
			w.label()
			w.want(true, checkPassed+" because the label `accept-data-loss` accepts this commit.*prod/Api/Log")
			w.push()
			w.want(false, "for an earlier commit.*"+howToAccept)
			w.label()
			w.want(true)
			if w.fork {
				w.wantComments(0)
				if n := len(w.aws.Log()) + len(w.accounts[0].Log()) + len(w.accounts[1].Log()); n > 0 {
					t.Errorf("a fork's check sent %d requests to AWS, want none", n)
				}
			}
		})
	}
}

// cloudFormationHas gives each account's CloudFormation the stack that an assembly has for it.
func (w *pullWorld) cloudFormationHas(dir string) {
	app, err := assembly.Read(filepath.Join(w.dir, dir))
	if err != nil {
		w.t.Fatal(err)
	}
	for i, s := range app.Stacks {
		w.accounts[i].CloudFormation.Declare(s)
	}
}

func TestCheckTakesADeleteEntryAsConsent(t *testing.T) {
	w := newPullWorld(t)
	w.deployed(twoAccounts, "")
	w.propose(twoAccounts, noOrders)
	w.want(false, "Refused", "!"+howToAccept) // no label gets it past the merge's deploy

	w.push()
	w.write("cdkd-moves.json", deleteEntry)
	w.want(true, checkPassed+" with", `CAUTION\]\n> - \*\*delete\*\* .Api/Orders.*list accepts this`)

	w.propose(twoAccounts, "dev@A:Api=Log30 prod@B:Api=Log7")
	w.want(false, "data-loss`:\n> - [^\n]*Log[^\n]*\n> \n")

	w.fork = true
	w.push()
	w.propose(twoAccounts, noOrders)
	w.want(false)
	if got := w.summary(); !strings.Contains(got, howToAccept) || strings.Contains(got, "list accepts this") {
		t.Errorf("a fork's entry counts as consent:\n%s", got)
	}
}

func TestCheckSetsMergedChangesApart(t *testing.T) {
	w := newPullWorld(t)
	w.deployed(twoAccounts, "")

	w.propose(noOrders, withJobs(noOrders))
	w.want(true, "2 refused changes", "Already merged.*Refused.*Orders")

	w.write("cdkd-moves.json", deleteEntry) // the pull request that gives the missing consent
	w.propose(noOrders, noOrders)
	w.want(true, "1 to delete in both", "!Already merged")
	w.write("base/cdk.out/cdkd-moves.json", deleteEntry)
	w.want(true, "No new changes", "Already merged.*Orders")
}

func TestCheckShowsAPlanThatIsAllMerged(t *testing.T) {
	w := newPullWorld(t)
	w.deployed(twoAccounts, "")
	w.propose(shorterLog, shorterLog)
	w.want(true, "No new changes", "Already merged.*prod/Api/Log")
	if log, passed := w.deployReviewed("prod", "B"); !passed {
		t.Errorf("the reviewed plan was refused:\n%s", log)
	}
}

func TestCheckFindsALossInWhatIsNotDeployedYet(t *testing.T) {
	w := newPullWorld(t)
	w.deployed("prod@B:Api=Log30", "")
	w.propose("prod@B:Api=Log30,Orders", "prod@B:Api=Log7,Jobs")
	w.want(false, checkFailed+".*Orders.*Log.*"+howToAccept, "Jobs")
}

func TestCheckPlansEachJobAlone(t *testing.T) {
	const before, after = "dev@A:Api~Dev=Jobs,Orders prod@A:Api~Prod=Jobs", "dev@A:Api~Dev=Jobs prod@A:Api~Prod=Jobs,Orders"
	w := newPullWorld(t)
	w.deployed(before, "")
	w.propose(before, after)
	w.write("cdkd-moves.json", `{"environments": [{"delete": ["Dev.Orders"]}]}`)
	w.want(true, "1 to delete, 1 to create", "!Refused", "!refactor")
}

func TestCheckDistrustsABaseFromAnEditedWorkflow(t *testing.T) {
	w := newPullWorld(t)
	w.deployed(twoAccounts, "")
	propose := func(app, baseHash string) { // both branches get the pull request's setting
		w.propose(app, app)
		w.write("cdk.out/cdkd-action-workflow.txt", "new\n")
		w.write("base/cdk.out/cdkd-action-workflow.txt", baseHash)
	}
	propose(shorterLog, "new\n")
	w.want(true, "Already merged")
	propose(withJobs(twoAccounts), "old\n")
	w.want(true, "changes the workflow")
	propose(shorterLog, "old\n")
	w.want(false, checkFailed+".*prod/Api/Log")
	propose(shorterLog, "")
	w.want(false, checkFailed+".*prod/Api/Log")

	const renamed = "dev@A:Api=Orders,Log30 prod@B:Api~Other=Orders,Log30"
	propose(renamed, "old\n")
	w.want(false, "data stores of prod/Api start empty", "looks renamed", `its data stays in Api\.Orders`, "!dev/Api/Orders")
	propose(renamed, "") // the first workflows
	w.want(false, "looks renamed", `its data stays in Api\.Orders`)

	w.fork = true
	w.push()
	propose(shorterLog, "old\n")
	w.want(false)
	w.label()
	w.want(true)
}

func TestFirstWorkflowsPassForAnAppThatIsNotDeployedYet(t *testing.T) {
	const app = "dev@A:Api=Orders,Log30 prod@B:Api~Other=Orders,Log30"
	w := newPullWorld(t)
	w.propose(app, app)
	w.write("cdk.out/cdkd-action-workflow.txt", "new\n")
	w.write("base/cdk.out/cdkd-action-workflow.txt", "")
	w.want(true)
}

func TestCheckAgainstCloudFormationDistrustsAnEditedWorkflow(t *testing.T) {
	w := newPullWorld(t)
	w.inputs["against"] = "cloudformation"
	w.synth("old", twoAccounts)
	w.cloudFormationHas("old")
	w.propose(shorterLog, shorterLog)
	w.write("cdk.out/cdkd-action-workflow.txt", "new\n")
	w.want(true)
	w.write("base/cdk.out/cdkd-action-workflow.txt", "old\n")
	w.want(false, checkFailed+".*prod/Api/Log")
	w.inputs["accept-label"] = ""
	w.want(true)
}

func TestCheckLetsTheLabelAcceptAGap(t *testing.T) {
	for name, breakIt := range map[string]func(*pullWorld){
		"the first role is refused":  func(w *pullWorld) { w.distrust.Store(roleIn("A")) },
		"the second role is refused": func(w *pullWorld) { w.distrust.Store(roleIn("B")) },
		"the bucket is missing":      func(w *pullWorld) { w.inputs["state-bucket"] = "missing" },
		"CloudFormation has a stack": func(w *pullWorld) { w.cloudFormationHas("base/cdk.out") },
	} {
		t.Run(name, func(t *testing.T) {
			w := newPullWorld(t)
			w.propose(twoAccounts, withJobs(twoAccounts))
			breakIt(w)
			w.want(false, checkFailed+".*"+howToAccept, "does not count as a reviewed plan", "Jobs", "!no AWS credentials")
			w.label()
			w.want(true, "accepts this commit")
			w.wantComments(1)
			w.distrust.Store("")
			log, passed := w.deployReviewed("dev", "A")
			refused := strings.Contains(log, "there is no reviewed plan") || strings.Contains(log, "CloudFormation")
			if passed || !refused {
				t.Errorf("the deploy passed: %t, want no reviewed plan:\n%s", passed, log)
			}
		})
	}
}

func TestCheckRecordsAReviewWithoutTheBaseBranch(t *testing.T) {
	w := newPullWorld(t)
	w.propose("", twoAccounts)
	w.want(false, checkFailed+".*"+howToAccept, "base branch was not synthesized", "!does not count as a reviewed plan")
	w.label()
	w.want(true, "accepts this commit")
	if log, passed := w.deployReviewed("prod", "B"); !passed {
		t.Errorf("the reviewed plan was refused:\n%s", log)
	}
}

func TestCheckComparesTheStacksThatItCannotPlan(t *testing.T) {
	w := newPullWorld(t)
	w.distrust.Store(roleIn("B"))
	w.propose(twoAccounts, shorterLog)
	w.want(false, "data-loss.*prod/Api/Log.*It also failed because some stacks", "`prod/Api` could not be planned against state")
}

func TestCheckFailsForAnInvalidAppDespiteTheLabel(t *testing.T) {
	w := newPullWorld(t)
	w.label()
	w.propose(twoAccounts, twoAccounts)
	w.write("cdkd-moves.json", deleteEntry)
	w.want(false, "still declares", "!"+howToAccept)
	w.write("cdkd-moves.json", "{")
	w.want(false, checkFailed+".*read mapping file")
	if err := os.Remove(filepath.Join(w.dir, "cdkd-moves.json")); err != nil {
		t.Fatal(err)
	}
	w.write("cdk.out/prod/Api.json", `{"Resources": {"Jobs": {"Type": "AWS::SNS::Topic", "Properties": {"TopicName": {"Ref": "Missing"}}}}}`)
	w.want(false, "Missing", "!"+howToAccept)
	w.synth("cdk.out", "")
	w.want(false)

	w.fork = true // its app may need a secret
	w.push()
	w.want(false)
	w.label()
	w.want(true)
}

func TestCheckInTheMergeQueue(t *testing.T) {
	w := newPullWorld(t)
	w.deployed(twoAccounts, "")
	w.event, w.inputs["fail-on"], w.inputs["comment"] = "merge_group", "never", "false"
	w.propose(twoAccounts, shorterLog)
	w.want(true)
	w.propose(twoAccounts, noOrders)
	w.want(false, "Refused")
	w.propose(noOrders, withJobs(noOrders))
	w.want(true, "Already merged")
	w.propose("", withJobs(twoAccounts))
	w.want(true)

	w.propose(twoAccounts, withJobs(twoAccounts))
	w.distrust.Store(roleIn("B"))
	w.want(false, howToAccept)
	w.label()
	w.want(true)
	w.wantComments(0)
}

func TestCheckFailsForANewStackThatNoJobDeploys(t *testing.T) {
	const base, head = "prod@B:Api=Jobs laptop@A:Api=Jobs", "prod@B:Api=Jobs laptop@A:Api=Jobs qa@A:Qa=Jobs"
	w := newPullWorld(t)
	for _, w.fork = range []bool{true, false} {
		w.push()
		w.propose(base, base)
		w.inputs["stacks"] = "prod/**"
		w.want(true)
		w.synth("cdk.out", head)
		w.want(false, "no job deploys `qa/Qa`.*add the line `!qa/Qa`", "!laptop")
		for _, line := range []string{"qa/**", "!qa/Qa", "!qa/**, !elsewhere/**"} {
			w.inputs["stacks"] = "prod/**\n" + line
			w.want(true)
		}
		w.inputs["stacks"] = "prod/**"
		w.label()
		w.want(true)
	}
}

func TestCheckComparesEnvironments(t *testing.T) {
	const startsEmpty = checkFailed + ".*Orders.*empty data store.*" + howToAccept
	const staysBehind = checkFailed + ".*" + howToAccept + ".*Refused.*Orders.*us-east-1.*empty data store"
	for _, tt := range []struct {
		name, base, head string
		undeployed       bool
		passes           bool
		forFork          bool // a fork gets the same verdict
		report           string
	}{
		{name: "changed region", base: "prod@B/us-east-1:Api=Orders", head: "prod@B/eu-west-1:Api=Orders", forFork: true, report: staysBehind},
		{name: "first region", base: "prod@B:Api=Orders", head: "prod@B/eu-west-1:Api=Orders", forFork: true, report: staysBehind},
		{name: "the same region, spelled out", base: "prod@B:Api=Orders", head: "prod@B/us-east-1:Api=Orders", passes: true, forFork: true},
		{name: "changed region without stores", base: "prod@B:Api=Jobs", head: "prod@B/eu-west-1:Api=Jobs", passes: true, forFork: true, report: "prod/Api in us-east-1.*no longer in the app"},
		{name: "changed account", base: "prod@B:Api=Orders", head: "prod@A:Api=Orders", forFork: true, report: startsEmpty},
		{name: "renamed, with the same stacks", base: "prod@B:Api=Orders", head: "live@B:Api=Orders", passes: true, forFork: true},
		{name: "renamed, and names follow", base: "prod@B:Api~Prod=Orders", head: "live@B:Api~Live=Orders", forFork: true, report: startsEmpty},
		{name: "renamed and relocated", base: "prod@B:Api~Prod=Orders", head: "live@B/eu-west-1:Api~Live=Orders", forFork: true, report: startsEmpty},
		{name: "removed", base: "dev@A:Api=Orders prod@B:Api=Orders", head: "dev@A:Api=Orders", passes: true, forFork: true, report: "leaves the app, but stays deployed.*prod/Api.*no longer in the app"},
		{name: "added", base: "prod@B:Api=Orders,Log30", head: "dev@A:Api=Orders,Log7 prod@B:Api=Orders,Log30", passes: true, forFork: true, report: "2 to create"},
		{name: "adopted", base: "Api=Orders,Log30", head: "dev@A:Api=Log7 prod@B:Api=Orders,Log30", passes: true, report: "1 to create"},
		{name: "adopted in two regions", base: "Api=Orders,Log30", head: "dev@B/eu-west-1:Api=Log7 prod@B/us-east-1:Api=Orders,Log30", passes: true, forFork: true},
		{name: "adopted with a loss", base: "Api=Log30", head: "prod@B:Api=Log7", forFork: true, report: checkFailed + ".*prod/Api/Log"},
		{name: "adopted with another name", base: "Api=Orders", head: "prod@B:Api~Prod=Orders", forFork: true, report: startsEmpty},
		{name: "adopted in another region", base: "Api=Orders", head: "prod@B/eu-west-1:Api=Orders", forFork: true, report: startsEmpty},
		{name: "adopted in another account", base: "Api=Orders", head: "prod@A:Api=Orders", report: startsEmpty},
		{name: "adopted before the first deploy", base: "Api=Orders", head: "dev@A:Api~Dev=Orders prod@B:Api~Prod=Orders", undeployed: true, passes: true, report: "!no longer"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			w := newPullWorld(t)
			if !tt.undeployed {
				w.deployed(tt.base, "B")
			}
			w.propose(tt.base, tt.head)
			w.want(tt.passes, tt.report)
			if w.fork = tt.forFork; w.fork {
				w.want(tt.passes)
			}
		})
	}
}

func TestCheckFollowsAStackThatGetsItsFirstEnv(t *testing.T) {
	for env, passes := range map[string]bool{
		accountIDs["A"] + "/us-east-1":      true,
		"unknown-account/eu-west-1":         false,
		accountIDs["B"] + "/unknown-region": false,
	} {
		t.Run(env, func(t *testing.T) {
			w := newPullWorld(t)
			w.deployed("Api=Orders", "A")
			w.propose("Api=Orders", "Api=Orders")
			w.write("cdk.out/manifest.json", `{"version": "48.0.0", "artifacts": {"Api": {"type": "aws:cloudformation:stack",
				"environment": "aws://`+env+`", "properties": {"templateFile": "Api.json"}}}}`)
			if passes {
				w.want(true)
			} else {
				w.want(false, checkFailed+".*Orders.*empty data store.*"+howToAccept)
			}
		})
	}
}

func TestCheckDoubtsAFirstAccountThatLacksTheStack(t *testing.T) {
	w := newPullWorld(t)
	w.deployed("Api=Orders", "B")
	propose := func(base, head, account, baseHash string) {
		w.propose(base, head)
		w.inputs["role-arn"] = roleIn(account)
		w.write("cdk.out/cdkd-action-workflow.txt", "same\n")
		w.write("base/cdk.out/cdkd-action-workflow.txt", baseHash)
	}
	const doubted = checkFailed + ".*" + howToAccept
	propose("prod@:Api=Orders", "prod@B:Api=Orders", "B", "same\n")
	w.want(true)
	propose("prod@:Api=Jobs", "prod@A:Api=Jobs", "A", "same\n")
	w.want(true)
	propose("Api=Orders", "prod@A:Api=Orders", "A", "") // the first workflows
	w.want(true)
	propose("prod@:Api=Orders", "prod@A:Api=Orders", "A", "same\n")
	w.want(false, doubted, "data stores of prod/Api start empty.*has no role")
	propose("Api=Orders", "prod@A:Api~Prod=Orders", "A", "same\n")
	w.want(false, doubted, "has no role")
	w.label()
	w.want(true)
}

func TestCheckFitsAFirstPlanIntoOneComment(t *testing.T) {
	w := newPullWorld(t)
	var tables []string
	for i := range 200 {
		tables = append(tables, fmt.Sprintf("CustomerOrders%08X", uint32(i)*2654435761))
	}
	list := strings.Join(tables, ",")
	w.propose("dev@A:Api=Jobs prod@B:Api=Jobs", "dev@A:Api=Jobs,"+list+" prod@B:Api=Jobs,"+list)
	w.want(true, "200 to create", "properties of new resources are in", "!KeySchema")
	w.wantComments(1)
	if !strings.Contains(w.summary(), "KeySchema") {
		t.Error("the job summary lacks the properties")
	}
	w.synth("base/cdk.out", "dev@A:Api=Jobs,"+list+" prod@B:Api=Jobs,"+list)
	w.want(true, "Already merged", "!KeySchema")
	w.wantComments(1)
	if !strings.Contains(w.summary(), "KeySchema") {
		t.Error("the job summary lacks the properties of merged resources")
	}
}
