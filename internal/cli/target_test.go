package cli

import (
	"slices"
	"strings"
	"testing"

	"github.com/org/cdkd-action/internal/environments"
)

const (
	namedByEnvironment = "dev=Api~Api-dev prod=Api~Api-prod"
	bothTargets        = "dev, prod"
)

func (w *targetWorld) wantUsed(got []string, want string) {
	w.t.Helper()
	if names := strings.ReplaceAll(strings.Join(got, " "), "/us-east-1", ""); names != want {
		w.t.Errorf("the run used the stacks %q, want %q", names, want)
	}
}

func TestTargetRefusesTheStacksOfOtherEnvironments(t *testing.T) {
	inBothLayouts(t, func(w *targetWorld) {
		w.deploy("dev=Api~Api-dev prod=Api~Api,Portal~Dev-Portal")
		w.lock(prodsApi)
		w.lock("Dev-Portal/us-east-1")
		for _, request := range []string{"rollback Api --yes", "force-unlock Api", "force-unlock Dev-Portal", "events Api"} {
			w.wantRefused(w.request("dev", request), ofProd)
		}
		other := w.path("prod/Api")
		for _, request := range []string{"deploy " + other, "drift " + other + " --accept --yes", "state orphan " + other + " --yes", "orphan " + other + "/Handle --yes"} {
			w.wantRefused(w.request("dev", request), "select (that stack's|the) environment")
		}
		w.want(true, w.request("dev", "state list"), "Api-dev", `!\nApi `, "!Dev-Portal")
		w.wantWritten(w.request("prod", "force-unlock Dev-Portal"), "Dev-Portal/us-east-1")
		w.wantWritten(w.request("dev", "state orphan "+w.path("dev/Api")+" --yes"), "Api-dev/us-east-1")

		w.forgetOwners()
		w.wantWritten(w.request("prod", "force-unlock Api"), prodsApi)
		w.wantRefused(w.request("prod", "force-unlock Dev-Portal"), "may belong to the environment dev")
	})
}

func TestRepairOfANameThatTwoTargetsHaveFindsItsOwn(t *testing.T) {
	inBothLayouts(t, func(w *targetWorld) {
		w.deploy("dev=Api~Api prod@eu-west-1=Api~Api")
		w.lock("Api/us-east-1")
		w.lock("Api/eu-west-1")
		w.wantWritten(w.request("dev", "force-unlock Api"), "Api/us-east-1")
		w.wantWritten(w.request("prod", "force-unlock Api"), "Api/eu-west-1")
		w.wantRefused(w.request("dev", "force-unlock Api --stack-region eu-west-1"), ofProd)
	})
}

func TestSwappedRegionsFailTheJobsOfTargets(t *testing.T) {
	inBothLayouts(t, func(w *targetWorld) {
		w.deploy("dev=Api~Api prod@eu-west-1=Api~Api")
		w.propose("dev@eu-west-1=Api~Api prod=Api~Api")
		w.wantRefused(w.check(bothTargets), ofProd)
		w.wantRefused(w.merge("dev"), ofProd)
		w.wantRefused(w.merge("").and("stacks", w.path("dev/**")), ofProd)
		w.want(true, w.merge("dev").and("take-over-from", "prod"))
	})
}

func TestMappingFileTakesNothingFromAnotherTarget(t *testing.T) {
	inBothLayouts(t, func(w *targetWorld) {
		w.deploy("dev=Api~Api-dev,Old~Old prod=Api~Api-prod,Data~Data")
		w.resources = func(stack string) string { return handleJSON(stack, "Handle") + "," + handleJSON(stack, "Taken") }
		w.declare("dev=Api~Api-dev,New~New prod=Api~Api-prod")
		for _, entry := range []string{`"resources": {"SOURCE.Handle": "Api-dev.Taken"}`, `"stacks": {"SOURCE": "New"}`} {
			w.write("cdkd-moves.json", `{"environments": [{`+strings.Replace(entry, "SOURCE", "Data", 1)+`}]}`)
			w.want(false, w.merge("dev"), ofProd)
			if keys := w.changed("Data/us-east-1"); len(keys) > 0 {
				w.t.Errorf("%s changed %q", entry, keys)
			}
			w.write("cdkd-moves.json", `{"environments": [{`+strings.Replace(entry, "SOURCE", "Old", 1)+`}]}`)
			w.want(true, w.merge("dev"))
		}
	})
}

func TestTargetLeavesOutADependencyOfAnotherEnvironment(t *testing.T) {
	w := newTargetWorld(t, true)
	w.declareTopLevel("Base", "Shared>Base", "Logs", "DevApi>Shared", "DevWeb>Logs")
	w.write(environments.File, `{"environments": [{"name": "dev", "stacks": ["Dev*"]}, {"name": "prod", "stacks": ["Shared"], "deploy": "manual"}]}`)
	w.wantUsed(w.want(true, w.merge("dev")).written, "DevApi DevWeb Logs")
	w.wantUsed(w.want(true, w.merge("dev").and("stacks", "DevApi")).written, "DevApi")
	w.wantUsed(w.want(true, w.request("prod", "deploy --yes")).written, "Base Shared")
	w.wantRefused(w.merge("").and("stacks", "Dev*"), `prod has "deploy": "manual"`)
	w.wantUsed(w.want(true, w.merge("").and("stacks", "DevWeb")).written, "DevWeb Logs")
	w.wantUsed(w.want(true, inTerminal("deploy", "DevApi app=cdk.out")).written, "Base DevApi Shared")
}

func TestEachStackHasOneTarget(t *testing.T) {
	w := newTargetWorld(t, true)
	w.deploy(namedByEnvironment)
	w.propose(namedByEnvironment)
	w.edit("dev", func(e *environments.Environment) { e.Stacks = []string{"**"} })
	for _, job := range []call{w.check(bothTargets), w.merge("dev"), w.drift(bothTargets), w.merge("").and("stacks", "Dev/**")} {
		w.wantRefused(job, "dev and prod .* both select the stack Prod/Api")
	}
	w.wantRefused(w.request("dev", "force-unlock Api-prod"), ofProd)
	w.want(true, inTerminal("deploy", "Dev/**"))

	w.edit("dev", func(e *environments.Environment) { e.Stacks = []string{"**", "!Prod/**"} })
	w.wantUsed(w.want(true, w.merge("dev")).written, "Api-dev")
	w.wantUsed(w.want(true, w.drift(bothTargets)).read, "Api-dev Api-prod")
	w.propose("dev=Api~Api-dev prod=Web~Web")
	w.edit("dev", func(e *environments.Environment) { e.Stacks = []string{"**", "!Prod/**"} })
	w.try(w.check(bothTargets))
	w.wantComment("Api-prod")

	w.edit("dev", func(e *environments.Environment) { e.Stacks = []string{"Development/**"} })
	w.wantRefused(w.merge("dev"), "selects no stack")
}

func TestRenamedTargetFailsTheCheckUntilTheWorkflowsFollow(t *testing.T) {
	inBothLayouts(t, func(w *targetWorld) {
		w.deploy(namedByEnvironment)
		if w.staged {
			w.propose(namedByEnvironment)
			w.edit("prod", func(e *environments.Environment) { e.Name = "production" })
		} else {
			w.propose("dev=Api~Api-dev production:prod=Api~Api-prod")
		}
		w.wantRefused(w.check(bothTargets), "does not declare.*init --update")
		w.wantComment("reviewers.*do not carry over")
		w.want(true, w.check("dev, production"))
		if !w.staged {
			w.wantComment("prod.* to .?production.*reviewers")
		}
		w.want(false, w.request("production", "rollback Api-prod --yes"), "has no rollback journal")
		w.lock("Api-prod/us-east-1")
		w.wantWritten(w.request("production", "force-unlock Api-prod"), "Api-prod/us-east-1")
		w.wantRefused(w.request("dev", "force-unlock Api-prod"), "belongs? to the environment production")
	})
}

func TestStacksOfARemovedTargetAreDestroyedOnlyInATerminal(t *testing.T) {
	inBothLayouts(t, func(w *targetWorld) {
		w.deploy(namedByEnvironment)
		w.declare("dev=Api~Api-dev")
		w.wantRefused(w.request("dev", "state destroy Api-prod"), "state destroy Api-prod --stack-region us-east-1")
		w.wantWritten(inTerminal("state destroy", "Api-prod stack-region=us-east-1"), "Api-prod/us-east-1")
	})
}

func TestOnlyTheManualWorkflowDeploysAManualEnvironment(t *testing.T) {
	inBothLayouts(t, func(w *targetWorld) {
		w.declare(namedByEnvironment)
		withoutTarget := w.merge("").and("stacks", w.path("prod/**"))
		dispatched := withoutTarget
		dispatched.event = "workflow_dispatch"
		for _, job := range []call{w.merge("prod"), withoutTarget, dispatched, w.step("workflow_dispatch", "deploy", "prod")} {
			w.wantRefused(job, `"deploy": "manual".*init --update`)
		}
		w.want(true, w.merge("prod").and("dry-run", "true"))
		w.want(true, inTerminal("deploy", w.path("prod/**")+" app=cdk.out"))

		released := w.manual("prod", "deploy", "").and("stacks", w.path("prod/**"))
		log := w.wantRefused(released, "approved-plan").log
		w.wantWritten(released.and("approved-plan", advisedDigest.FindStringSubmatch(log)[1]), "Api-prod/us-east-1")
	})
}

func TestCheckAndDriftPassForAnEnvironmentThatWasNeverReleased(t *testing.T) {
	inBothLayouts(t, func(w *targetWorld) {
		w.declare(namedByEnvironment)
		w.keep(w.merge("dev"))
		w.propose("dev=Api~Api-dev,Web~Web prod=Api~Api-prod")
		w.want(true, w.check(bothTargets))
		w.want(true, w.drift(bothTargets))
		w.want(true, w.drift("prod"))
	})
}

func TestEarlierCommitWithoutTheTargetAdvisesARevert(t *testing.T) {
	inBothLayouts(t, func(w *targetWorld) {
		w.deploy(namedByEnvironment)
		file := w.readFile()
		w.declare("dev=Api~Api-dev live=Api~Api-prod")
		w.writeFile(file)
		w.wantRefused(w.request("prod", "deploy --commit "+merged), "merge a revert")
	})
}

func TestRemovedStackOfAManualEnvironmentIsDestroyedOnlyAfterARelease(t *testing.T) {
	inBothLayouts(t, func(w *targetWorld) {
		w.deploy("dev=Api~Api-dev,Old~Old-dev prod=Api~Api-prod,Old~Old-prod")
		w.push()
		w.declare(namedByEnvironment)
		w.wantRefused(w.request("prod", "state destroy Old-prod"), "Api-prod may still use stack Old-prod")
		w.wantWritten(w.destroy("dev", "Old-dev"), "Old-dev/us-east-1")
		w.keep(w.request("prod", "deploy --yes"))
		w.wantRefused(w.request("dev", "state destroy Old-prod"), ofProd)
		w.wantWritten(w.destroy("prod", "Old-prod"), "Old-prod/us-east-1")
	})
}

func TestAddingTheFileToAnAppWithStagesChangesNothing(t *testing.T) {
	w := newTargetWorld(t, true)
	w.selectionWorld.deploy(w.path(namedByEnvironment))
	w.propose(namedByEnvironment)
	w.want(true, w.check(bothTargets), "!reviewers")
	if comments := w.hub.Comments(repository, pullNumber); len(comments) > 0 {
		t.Errorf("the check posted %q", comments[0].Body)
	}
	w.want(true, w.merge("dev"), "No changes")
	w.want(true, inTerminal("diff", "app=cdk.out fail=true"))
	w.want(true, inTerminal("state show", "Prod/Api"))
}

func TestWorkflowsSkipAPersonalCopy(t *testing.T) {
	inBothLayouts(t, func(w *targetWorld) {
		w.deploy("dev=Api~Api-dev,Old~Old prod=Api~Api-prod")
		personal := environments.Environment{Name: "me", Deploy: environments.Never, Account: "${MY_ACCOUNT}", Context: map[string]string{"env": "${USER}"}}
		if w.staged {
			w.propose(namedByEnvironment + " me=Api")
			w.edit("me", func(e *environments.Environment) { e.Deploy = environments.Never })
		} else {
			w.propose(namedByEnvironment)
			w.writeFile(append(w.readFile(), personal))
		}
		w.hub.Label(repository, pullNumber, lossLabel) // for the removed stack
		jobs := []call{w.check(bothTargets), w.merge("dev"), w.merge("dev").and("app", ""), w.drift(bothTargets), w.request("dev", "state list"), w.destroy("dev", "Old")}
		if !w.staged {
			jobs = append(jobs, w.drift("").and("stacks", "**"), w.step("push", "destroy", "").and("app", "").and("stacks", "dev/**").and("yes", "true"))
		}
		for _, job := range jobs {
			if e := w.want(true, job); slices.Contains(e.read, "Me-Api/us-east-1") {
				w.t.Errorf("%v read the personal copy", job.with)
			}
		}
		w.wantRefused(w.merge("me"), `"deploy": "never".*init --update`)
		w.wantRefused(w.merge("").and("stacks", w.path("me/**")), `"deploy": "never"`)
	})
}

func TestCheckAnswersForTheEnvironmentsOfItsBranch(t *testing.T) {
	inBothLayouts(t, func(w *targetWorld) {
		w.deploy("dev=Api~Api-dev prod=Api~Api-prod,Old~Old")
		w.propose("dev=Api~Api-dev,Web~Web-dev prod=Api~Api-prod,Web~Web-prod")
		w.want(false, w.check("dev"), "no job deploys .?"+w.path("prod/Web")+".*init --update")
		w.edit("dev", func(e *environments.Environment) { e.Branch = "develop" })
		w.wantUsed(w.want(true, w.check("dev"), "!no longer in the app").read, "Api-dev Web-dev")
		w.want(true, w.check("prod"), "Old.* is no longer in the app", "!no job deploys", "!Web-dev")
	})
}

func TestCheckFailsWithoutAnEntryThatAManualEnvironmentStillNeeds(t *testing.T) {
	for layout, c := range map[string]struct{ dev, prod, file string }{
		"context": {"dev@A:Api~Dev=", "prod@A:Api~Prod=", `{"name": "dev", "context": {"env": "dev"}}, {"name": "prod", "context": {"env": "prod"}, "deploy": "manual"}`},
		"parts":   {"Dev=", "Prod=", `{"name": "dev", "stacks": ["Dev"]}, {"name": "prod", "stacks": ["Prod"], "deploy": "manual"}`},
	} {
		for entry, resources := range map[string]string{`"delete": ["Prod.Orders"]`: "Jobs", `"resources": {"Prod.Orders": "Prod.Sales"}`: "Jobs,Sales"} {
			t.Run(layout+" "+resources, func(t *testing.T) {
				w := newPullWorld(t)
				w.deployed(c.dev+"Jobs "+c.prod+"Jobs,Orders", "A")
				app, moves := c.dev+"Jobs "+c.prod+resources, `{"environments": [{`+entry+`}]}`
				w.propose(app, app)
				w.inputs["stacks"], w.inputs["target"] = "", bothTargets
				w.write(environments.File, `{"environments": [`+c.file+`]}`)
				w.write("base/cdk.out/cdkd-moves.json", moves)
				w.write("cdkd-moves.json", moves)
				w.want(true)
				w.write("cdkd-moves.json", `{"environments": []}`)
				w.want(false, "Orders")
			})
		}
	}
}
