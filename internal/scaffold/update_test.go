package scaffold

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"golang.org/x/tools/txtar"
)

const deployFile = ".github/workflows/cdkd-deploy.yml"

// initUpdate runs init --update without other flags, in a shell with another region.
func initUpdate(t *testing.T, opt Options) string {
	t.Helper()
	return initPipeline(t, Options{Dir: opt.Dir, App: opt.App, DefaultRegion: "ap-south-1", Update: true})
}

// initAndCommit runs init, and commits its files.
func initAndCommit(t *testing.T, opt Options) {
	t.Helper()
	initPipeline(t, opt)
	run(t, opt.Dir, "git", "add", ".")
	run(t, opt.Dir, "git", "-c", "user.name=Test", "-c", "user.email=test@example.com", "-c", "commit.gpgsign=false", "commit", "-m", "Add the workflows")
}

func editFile(t *testing.T, opt Options, file string, pairs ...string) string {
	text := strings.NewReplacer(pairs...).Replace(readText(t, opt.Dir, file))
	writeFiles(t, opt.Dir, file, text)
	return text
}

// addReleasedFiles writes workflows that the last release generated.
func addReleasedFiles(t *testing.T, opt Options, name string) *txtar.Archive {
	archive, err := txtar.ParseFile("../e2e/compat/testdata/release/" + name)
	check(t, err)
	for _, file := range archive.Files {
		writeFiles(t, opt.Dir, ".github/workflows/"+file.Name, string(file.Data))
	}
	return archive
}

func TestUpdateReusesTheFlagsAndKeepsTheVersionsOfActions(t *testing.T) {
	for _, opt := range []Options{stagesApp(t), environmentsApp(t, "test="+devAccount, "prod="+prodAccount)} {
		opt.DefaultBranch = "trunk"
		initAndCommit(t, opt)
		if printed := initUpdate(t, opt); strings.Count(printed, "(up to date)") != 6 || strings.Contains(printed, "Warning") || !strings.Contains(printed, "1. Commit") {
			t.Errorf("want an update without changes:\n%s", printed)
		}
		editFile(t, opt, deployFile, "checkout@v5", "checkout@abc # v5.1.0", "@v1", "@def # v1.2.3", "\n", "\r\n")
		editFile(t, opt, "cdkd-environments.json", `"manual"`, `"push"`)
		printed := initUpdate(t, opt)
		wantText(t, printed, "Updated "+deployFile, true)
		wantText(t, printed, "are new", false)
		text := readText(t, opt.Dir, deployFile)
		for part, want := range map[string]int{"checkout@abc # v5.1.0\n": 2, "@def # v1.2.3": 4, "AWS_REGION: eu-west-1": 1, `["trunk"]`: 1, prodAccount + ":role": 1} {
			if got := strings.Count(text, part); got != want {
				t.Errorf("got %q %d times, want %d, in:\n%s", part, got, want, text)
			}
		}
		wantText(t, initUpdate(t, opt), "Updated", false)
	}
}

func TestUpdateNeverOverwritesAnEdit(t *testing.T) {
	const synthFile = ".github/workflows/cdkd-synth.yml"
	opt := stagesApp(t)
	initAndCommit(t, opt)
	edited := map[string]string{
		deployFile: editFile(t, opt, deployFile, "plan: false", "plan: true"), synthFile: editFile(t, opt, synthFile, "# build: COMMAND", "build: make"),
	}
	printed := initPipeline(t, Options{Dir: opt.Dir, App: opt.App, Region: "us-west-2", Update: true})
	wantText(t, printed, "Wrote "+deployFile+".new", true)
	wantText(t, printed, "Set these under its env:\n\n     AWS_REGION: us-west-2\n\n", true)
	wantText(t, printed, "Update the roles", true)
	initUpdate(t, opt) // the edited file still has the earlier flags
	wantText(t, readText(t, opt.Dir, deployFile+".new"), "AWS_REGION: us-west-2", true)
	for file, text := range edited {
		if readText(t, opt.Dir, file) != text {
			t.Errorf("%s was changed", file)
		}
	}
	check(t, os.Rename(filepath.Join(opt.Dir, deployFile+".new"), filepath.Join(opt.Dir, deployFile)))
	wantText(t, initUpdate(t, opt), ".new", false)
}

func TestUpdateNamesNewGitHubEnvironments(t *testing.T) {
	for _, opt := range []Options{stagesApp(t), environmentsApp(t, "test", "prod")} {
		initAndCommit(t, opt)
		editFile(t, opt, "cdkd-environments.json", `"name": "prod"`, `"name": "production"`)
		printed := initUpdate(t, opt)
		wantText(t, printed, "These GitHub environments are new: production.\n   GitHub creates them without required reviewers", true)
		wantText(t, printed, "Update the roles", true)
	}
}

func TestUpdateRefusesToGuess(t *testing.T) {
	opt := stagesApp(t)
	opt.Update = true
	wantRefusal(t, opt, "run init without --update")
	opt.Update = false
	initPipeline(t, opt)
	before := readText(t, opt.Dir, deployFile)
	check(t, os.RemoveAll(filepath.Join(opt.Dir, "cdk.out")))
	opt.Update = true
	wantText(t, fmt.Sprint(Write(t.Context(), opt, io.Discard)), "run cdk synth first", true)
	opt.Comments = true
	wantText(t, fmt.Sprint(Write(t.Context(), opt, io.Discard)), "--update cannot be combined", true)
	if readText(t, opt.Dir, deployFile) != before {
		t.Error("the workflow was changed")
	}
}

func TestUpdateFromTheLastReleaseKeepsJobsPathsAndGitHubEnvironments(t *testing.T) {
	stages, contextValue := appOf(t, "Prod/Api Laptop/Api Dev/Api"), environmentsApp(t)
	declare(t, contextValue, `{"name": "dev", "account": "123456789012", "context": {"env": "dev"}}, {"name": "prod", "account": "123456789012", "context": {"env": "prod"}}`)
	jobLines := regexp.MustCompile(`(?m)^ +(deploy-.*|needs: .*|environment: .*|role-arn: .*|AWS_REGION: .*)$`)
	for archive, tt := range map[string]struct {
		opt     Options
		entries string
	}{
		"workflows-stages.txtar":       {stages, "dev [Dev/**] push, prod [Prod/**] push, laptop [Laptop/**] never"},
		"workflows.txtar":              {appOf(t, "Api Dev/Api"), "aws [**] push"},
		"workflows-environments.txtar": {contextValue, "dev [] , prod [] "},
	} {
		released := addReleasedFiles(t, tt.opt, archive)
		printed := initUpdate(t, tt.opt)
		wantEntries(t, tt.opt, tt.entries)
		for _, unwanted := range []string{"are new", "Warning", "Updated", "Delete", "Found no"} {
			wantText(t, printed, unwanted, false)
		}
		for _, file := range released.Files {
			if readText(t, tt.opt.Dir, ".github/workflows", file.Name) != string(file.Data) {
				t.Errorf("%s: %s was changed", archive, file.Name)
			}
			wantText(t, printed, "Wrote .github/workflows/"+file.Name+".new", file.Name != "cdkd-synth.yml")
		}
		got, want := submatches(jobLines, readText(t, tt.opt.Dir, deployFile+".new")), submatches(jobLines, readText(t, tt.opt.Dir, deployFile))
		if fmt.Sprint(got) != fmt.Sprint(want) {
			t.Errorf("%s: got the jobs %q, want %q", archive, got, want)
		}
	}
}

// releasedApp returns an app with the last release's workflows for dev and prod, in which prod's job has other stacks.
func releasedApp(t *testing.T, hasStages bool, prodStacks string) Options {
	opt, archive := appOf(t, "Dev/Api Prod/Api Prod/Old"), "workflows-stages.txtar"
	if !hasStages {
		opt, archive = environmentsApp(t), "workflows-environments.txtar"
		declare(t, opt, `{"name": "dev", "context": {"env": "dev"}}, {"name": "prod", "context": {"env": "prod"}}`)
	}
	addReleasedFiles(t, opt, archive)
	text := editFile(t, opt, deployFile, `"Prod/**"`, prodStacks, `"prod/**"`, prodStacks)
	if prodStacks == "" {
		withoutProd, _, _ := strings.Cut(text, "  deploy-prod:")
		writeFiles(t, opt.Dir, deployFile, withoutProd)
	}
	opt.Update = true
	return opt
}

func TestUpdateDoesNotBeginToDeployProduction(t *testing.T) {
	opt := releasedApp(t, true, "")
	opt.Stacks = []string{"Dev", "Prod"}
	initPipeline(t, opt)
	wantEntries(t, opt, "dev [Dev/**] push, prod [Prod/**] manual")

	for _, stacks := range []string{"", `"prod/Api"`, `"prod/**, !prod/Old"`} {
		opt = releasedApp(t, false, stacks)
		declare(t, opt, `{"name": "dev", "context": {"env": "dev"}, "deploy": "push"}, {"name": "prod", "context": {"env": "prod"}}`)
		wantText(t, fmt.Sprint(Write(t.Context(), opt, io.Discard)), "does not say when prod deploys", true)
		editFile(t, opt, "cdkd-environments.json", `"prod"}`, `"prod"}, "deploy": "manual"`)
		wantText(t, initUpdate(t, opt), "deploys only some stacks of prod", stacks != "")
	}
}

func TestUpdateKeepsAJobWhoseStacksAreEdited(t *testing.T) {
	for stacks, want := range map[string]string{
		"| # both\n            Prod/Api\n            Prod/Old":         "Prod/Api Prod/Old",
		`'Prod/**, !Prod/Old' # not migrated`:                          "Prod/** !Prod/Old",
		"Prod/**\n      - with:\n          stacks: Prod/** # 2nd step": "Prod/**",
	} {
		opt := releasedApp(t, true, stacks)
		if err := Write(t.Context(), opt, io.Discard); err != nil {
			t.Errorf("%s: %v", stacks, err)
			continue
		}
		wantEntries(t, opt, "dev [Dev/**] push, prod ["+want+"] push")
	}
}

func TestUpdateKeepsEditsInANewFile(t *testing.T) {
	opt := releasedApp(t, true, `"Prod/**"`)
	initUpdate(t, opt)
	edited := editFile(t, opt, deployFile+".new", "plan: false", "plan: true")
	wantText(t, initUpdate(t, opt), "Skipped "+deployFile+".new", true)
	if readText(t, opt.Dir, deployFile+".new") != edited {
		t.Error("the edit is lost")
	}
}

func TestUpdateWarnsOfAPinnedReleaseThatCannotReadTheFile(t *testing.T) {
	opt := releasedApp(t, true, `"Prod/**"`)
	editFile(t, opt, ".github/workflows/cdkd-synth.yml", "synth@v1", "synth@abc # v1.0.0")
	wantText(t, initUpdate(t, opt), "pins org/cdkd-action/synth", true)
}

func TestUpdateDoesNotCallACopiedWorkflowObsolete(t *testing.T) {
	opt := stagesApp(t)
	initPipeline(t, opt)
	writeFiles(t, opt.Dir, ".github/workflows/cdkd-nightly.yml", readText(t, opt.Dir, deployFile)+"# ours\n")
	wantText(t, initUpdate(t, opt), "Delete", false)
}

func TestUpdateKeepsTheTrustedBranchInACheckoutThatDoesNotKnowIt(t *testing.T) {
	opt := stagesApp(t)
	run(t, opt.Dir, "git", "symbolic-ref", "refs/remotes/origin/HEAD", "refs/remotes/origin/trunk")
	initPipeline(t, opt)
	run(t, opt.Dir, "git", "symbolic-ref", "--delete", "refs/remotes/origin/HEAD")
	wantText(t, initUpdate(t, opt), "Updated", false)
}

func TestUpdateRewritesAnUneditedSynthWorkflowOnlyIfItsSettingsChange(t *testing.T) {
	const synthFile = ".github/workflows/cdkd-synth.yml"
	opt := appOf(t, "Api")
	initAndCommit(t, opt)
	editFile(t, opt, synthFile, "setup-node@v5", "setup-node@abc # v5.1.0")
	opt.Update, opt.Accounts = true, []string{devAccount, prodAccount}
	wantText(t, initPipeline(t, opt), "Skipped "+synthFile+" (up to date)", true)
	opt.Accounts = []string{prodAccount}
	wantText(t, initPipeline(t, opt), "Warning", false)
	wantText(t, readText(t, opt.Dir, synthFile), `CDK_DEFAULT_ACCOUNT: "`+prodAccount, true)
	wantText(t, readText(t, opt.Dir, synthFile), "setup-node@abc # v5.1.0", true)
}

func TestUpdateForANewFileGivesTheStepsOfTheSetup(t *testing.T) {
	for _, isCommitted := range []bool{false, true} {
		opt := appOf(t, "site-prod site-dev")
		writeFiles(t, opt.Dir, "app.js", "require('aws-cdk-lib'); use(app.node.tryGetContext('domain'))")
		wantText(t, initPipeline(t, opt), "Next steps", false)
		if isCommitted {
			initAndCommit(t, opt)
		}
		check(t, os.Remove(filepath.Join(opt.Dir, "cdkd-environments.json")))
		opt.Update, opt.Stacks = true, []string{"*-dev", "*-prod"}
		printed := initPipeline(t, opt)
		for _, want := range []string{
			"create the roles", "cdkd-action bootstrap", "import '*-dev' --migrate", "import '*-prod' --migrate", "Context: domain",
			"Merging it deploys the environment dev.", "gh workflow run cdkd-manual.yml -f environment=prod -f command=deploy",
		} {
			wantText(t, printed, want, true)
		}
		wantText(t, printed, "These GitHub environments are new: dev, prod.", isCommitted)
	}
}

func TestUpdateKeepsOnlyADeployThatWasCommitted(t *testing.T) {
	for want, isCommitted := range map[string]bool{"aws [**] push": true, "aws [**] manual": false} {
		opt := appOf(t, "site-prod site-dev")
		check(t, os.Rename(filepath.Join(opt.Dir, "cdk.out"), filepath.Join(opt.Dir, "later")))
		initPipeline(t, opt)
		if isCommitted {
			initAndCommit(t, opt)
		}
		check(t, os.Rename(filepath.Join(opt.Dir, "later"), filepath.Join(opt.Dir, "cdk.out")))
		check(t, os.Remove(filepath.Join(opt.Dir, "cdkd-environments.json")))
		initUpdate(t, opt)
		wantEntries(t, opt, want)
	}
}
