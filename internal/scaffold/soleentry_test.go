package scaffold

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/org/cdkd-action/internal/environments"
)

func TestSoleEntryIsManualIfItMayHoldSeveralEnvironments(t *testing.T) {
	const (
		byName, bySynthesis = "with --stacks for each environment", "     cdk synth"
		stages              = "class Shop extends cdk.Stage {}; use(app.node.tryGetContext('account'))"
	)
	for _, tt := range []struct{ stacks, code, advice string }{
		{"site-prod site-beta oidc", "", byName},
		{"Api Api-dev", "", byName},
		{"ProdApi StagingSite", "", byName},
		{"Api", stages, bySynthesis + " -c account=VALUE\n"},
		{"", "new Stage(app, 'Prod')", bySynthesis + "\n"},
		{"Api", "use(app.node.tryGetContext('devAccount'), app.node.tryGetContext('prodAccount'))", bySynthesis + " -c devAccount=VALUE -c prodAccount=VALUE\n"},
		{"Api", "use(process.env.ENVIRONMENT)", "--variable ENVIRONMENT --environments dev,prod"},
		{"ProdApi ProdDb Products", "", ""},
		{"DevPortal LoadTest Api", "", ""},
		{"Api", "use(app.node.tryGetContext('domain')); new apigateway.Stage(this, 'Live')", ""},
		{"Api", "if (app.node.tryGetContext('preview')) new cdk.Stage(app, 'Pr')", ""},
	} {
		opt := appOf(t, tt.stacks)
		writeFiles(t, opt.Dir, "app.js", "require('aws-cdk-lib'); "+tt.code)
		printed := initPipeline(t, opt)
		wantText(t, printed, "No merge deploys the app", tt.advice != "")
		wantText(t, printed, "Merging it deploys", tt.advice == "")
		wantText(t, printed, tt.advice, true)
		wantText(t, readWorkflow(t, opt.Dir, "deploy"), "command: deploy", tt.advice == "")
	}
}

func TestSoleEntryOfAnUnsynthesizedAppIsManualBesideWorkflowsOfTwoEnvironments(t *testing.T) {
	for other, isManual := range map[string]bool{"deploy-beta.yml": true, "deploy-docs.yml": false} {
		opt := appOf(t, "site-prod site-beta")
		check(t, os.RemoveAll(filepath.Join(opt.Dir, "cdk.out")))
		writeFiles(t, opt.Dir, ".github/workflows/deploy-prod.yml", "run: npx cdk deploy", ".github/workflows/"+other, "run: npx cdk deploy")
		wantText(t, initPipeline(t, opt), "No merge deploys the app", isManual)
	}
}

func TestAdviceForASoleEntrySeparatesTheEnvironments(t *testing.T) {
	for stacks, want := range map[string]string{
		"site-prod site-dev":                    "dev [*-dev] push, prod [*-prod] manual",
		"api site-prod api-beta site-beta oidc": "beta [*-beta] push, prod [*-prod api] manual",
		"ProdApi StagingApi Products":           "staging [Staging*] push, prodapi [ProdApi] manual",
		"Api Api-dev":                           "dev [*-dev] push, api [Api] manual",
		"DevApi DevPortal-prod":                 "devapi [DevApi] manual, prod [*-prod] manual",
	} {
		opt := appOf(t, stacks)
		opt.Stacks = submatches(regexp.MustCompile(`--stacks '(.*?)'`), initPipeline(t, opt))
		check(t, os.Remove(filepath.Join(opt.Dir, environments.File)))
		opt.Update = true
		printed := initPipeline(t, opt)
		wantEntries(t, opt, want)
		wantText(t, printed, "No environment selects these stacks: oidc.", strings.Contains(stacks, "oidc"))
	}
}

func TestAdviceForASoleEntryKeepsProductionTogether(t *testing.T) {
	printed := initPipeline(t, appOf(t, "Dev-Api Prod-Api Shop-Prod-SmokeTest"))
	wantText(t, printed, "     --stacks 'Dev-*' --stacks 'Prod-*,Shop-Prod-SmokeTest'\n", true)
}

func TestSoleEntryKeepsItsDeploy(t *testing.T) {
	opt := appOf(t, "site-prod site-dev")
	addReleasedFiles(t, opt, "workflows.txtar")
	wantText(t, initUpdate(t, opt), "No merge deploys", false)
	wantEntries(t, opt, "aws [**] push")
}

func TestUpdateWarnsOfAnEntryThatPushesSeveralStages(t *testing.T) {
	for deploy, warns := range map[string]bool{"push": true, "manual": false} {
		opt := appOf(t, "Tools Dev/Api Dev/Db Prod/Api")
		declare(t, opt, `{"name": "aws", "stacks": ["**"], "deploy": "`+deploy+`"}`)
		initPipeline(t, opt)
		wantText(t, initUpdate(t, opt), "Warning: the environment aws deploys the Stages Dev, Prod on each push", warns)
	}
}

func TestUpdateCreatesTheRolesInANewAccount(t *testing.T) {
	opt := appOf(t, "Api")
	opt.Accounts = []string{devAccount}
	initAndCommit(t, opt)
	opt.Update, opt.Accounts = true, []string{thirdAccount}
	wantText(t, initPipeline(t, opt), "Update the roles", true)
}

func TestUpdateBootstrapsANewAccount(t *testing.T) {
	opt := environmentsApp(t, "dev="+devAccount, "prod="+prodAccount)
	initAndCommit(t, opt)
	editFile(t, opt, environments.File, prodAccount, thirdAccount)
	wantText(t, initUpdate(t, opt), ":\n\n     cdkd-action bootstrap aws://"+thirdAccount+"/eu-west-1\n\n", true)
	wantText(t, initUpdate(t, opt), "bootstrap", false)
}
