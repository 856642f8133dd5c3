package scaffold

import (
	"maps"
	"path/filepath"
	"slices"
	"testing"

	"github.com/org/cdkd-action/internal/testutil/jobrunner"
	"github.com/org/cdkd-action/internal/testutil/oidctest"
)

// branchesApps returns apps in which dev follows develop, and prod follows main.
func branchesApps(t *testing.T) map[string]Options {
	contextValue, stages := environmentsApp(t), stagesApp(t)
	declare(t, contextValue, `{"name": "dev", "account": "`+devAccount+`", "context": {"env": "dev"}, "branch": "develop"},
		{"name": "prod", "account": "`+prodAccount+`", "context": {"env": "prod"}}`)
	declare(t, stages, `{"name": "dev", "stacks": ["Test/**"], "branch": "develop"}, {"name": "prod", "stacks": ["Prod/**"]}`)
	return map[string]Options{"context value": contextValue, "Stages": stages}
}

func TestEachBranchPlansOnlyItsEnvironmentsInItsOwnCheck(t *testing.T) {
	for kind, opt := range branchesApps(t) {
		printed := initPipeline(t, opt)
		wantText(t, printed, "     develop: cdk-check-develop\n     main: cdk-check\n", true)
		wantText(t, printed, "No workflow checks dev for drift", true)
		wantText(t, printed, "Merging it deploys", false)
		wantText(t, printed, "Found no other workflow that runs the CDK", true)
		for _, tt := range []struct{ workflow, branch, job, want string }{
			{"diff-develop", "develop", "cdk-check-develop", "dev 1:plan"},
			{"diff", "main", "cdk-check", "prod 2:plan"},
		} {
			workflow, only := readJobs(t, opt.Dir, tt.workflow), `{ branches: ["`+tt.branch+`"] }`
			wantText(t, readWorkflow(t, opt.Dir, tt.workflow), "on:\n  pull_request: "+only+"\n  merge_group: "+only+"\n", true)
			// Even a skipped job of the other branch's name would satisfy that branch.
			if got := slices.Sorted(maps.Keys(workflow.Jobs)); !slices.Equal(got, []string{"base", tt.job, "synth"}) {
				t.Errorf("%s: %s has the jobs %q", kind, tt.workflow, got)
			}
			if got := shortAccounts.Replace(workflow.commands(t, tt.job, map[string]string{}, "target", "role-arn")); got != tt.want {
				t.Errorf("%s: %s plans %q, want %q", kind, tt.job, got, tt.want)
			}
		}
		if got := shortAccounts.Replace(readJobs(t, opt.Dir, "drift").commands(t, "drift", map[string]string{}, "target", "role-arn")); got != "prod 2:drift" {
			t.Errorf("%s: the drift check covers %q", kind, got)
		}
	}
}

func TestEachEnvironmentDeploysAndGetsItsRolesOnlyOnItsBranch(t *testing.T) {
	for kind, opt := range branchesApps(t) {
		initPipeline(t, opt)
		wantText(t, readWorkflow(t, opt.Dir, "deploy"), `push: { branches: ["develop", "main"] }`, true)
		wantText(t, readWorkflow(t, opt.Dir, "deploy"), "needs: deploy-", false)
		roles := oidctest.ReadRoles(t, filepath.Join(opt.Dir, ".github/cdkd-roles.yml"), "Acme/shop")
		for _, e := range []struct{ name, account, branch string }{{"dev", devAccount, "develop"}, {"prod", prodAccount, "main"}} {
			for _, branch := range []string{"develop", "main", "topic"} {
				ref, want := "refs/heads/"+branch, branch == e.branch
				if got := jobrunner.Holds(t, readJobs(t, opt.Dir, "deploy").Jobs["deploy-"+e.name].If, map[string]string{"github.ref": ref}); got != want {
					t.Errorf("%s: %s deploys on %s: %t", kind, e.name, branch, got)
				}
				// The claims do not depend on the job's condition or the file, which a branch can edit.
				for job, role := range map[string]string{"deploy-" + e.name: "deploy", "run": "deploy", "check": "plan", "drift": "drift"} {
					claims := oidctest.JobClaims(t, opt.Dir, "Acme/shop", job, ref).Choose(e.name)
					if got := roles.Trust("arn:aws:iam::"+e.account+":role/cdkd-acme-shop-"+role, claims); got != want {
						t.Errorf("%s: the %s role of %s trusts %s on %s: %t", kind, role, e.name, job, branch, got)
					}
				}
			}
		}
	}
}

func TestInitRefusesBranchesThatCouldChangeEachOther(t *testing.T) {
	for _, opt := range branchesApps(t) {
		opt.StateBucket = "state"
		wantRefusal(t, opt, "dev follows the branch develop and prod follows main, but they share the state bucket")
		opt.StateBucket = ""
		editFile(t, opt, "cdkd-environments.json", `"develop"`, `"a/b"`, `"name": "prod"`, `"name": "prod", "branch": "a-b"`)
		wantRefusal(t, opt, "whose checks would have the same name")
	}
	apps := branchesApps(t)
	editFile(t, apps["context value"], "cdkd-environments.json", prodAccount, devAccount)
	editFile(t, apps["Stages"], "cdk.out/Prod/manifest.json", prodAccount, devAccount)
	for _, opt := range apps {
		wantRefusal(t, opt, "they share an AWS account")
	}
}

func TestUpdateNamesTheWorkflowsOfABranchWithoutEnvironments(t *testing.T) {
	opt := branchesApps(t)["context value"]
	initPipeline(t, opt)
	editFile(t, opt, "cdkd-environments.json", `"name": "prod"`, `"name": "prod", "branch": "develop", "deploy": "manual"`)
	wantText(t, initUpdate(t, opt), "Delete .github/workflows/cdkd-diff.yml and .github/workflows/cdkd-drift.yml, which", true)
	wantText(t, readText(t, opt.Dir, ".github/cdkd-roles.yml"), "/main", false)
	wantText(t, initPipeline(t, opt), "gh workflow run cdkd-manual.yml --ref develop -f environment=prod", true)
}
