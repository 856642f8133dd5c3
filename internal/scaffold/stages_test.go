package scaffold

import (
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/org/cdkd-action/internal/testutil/oidctest"
)

const devAccount, prodAccount = "111111111111", "222222222222"

// stagesApp returns a synthesized app with the Stages Test and Prod, in that order, each in its own
// account.
func stagesApp(t *testing.T) Options {
	root := checkout(t, "package.json", "cdk.out/Test/t.json", "cdk.out/Prod/t.json")
	write := func(name, text string) {
		check(t, os.WriteFile(filepath.Join(root, "cdk.out", name), []byte(text), 0o600))
	}
	write("manifest.json", `{"version": "48.0.0", "artifacts": {
		"Test": {"type": "cdk:cloud-assembly", "properties": {"directoryName": "Test"}},
		"Prod": {"type": "cdk:cloud-assembly", "properties": {"directoryName": "Prod"}}}}`)
	for name, account := range map[string]string{"Test": devAccount, "Prod": prodAccount} {
		write(name+"/t.json", `{"Resources": {"Queue": {"Type": "AWS::SQS::Queue"}}}`)
		write(name+"/manifest.json", fmt.Sprintf(`{"version": "48.0.0", "artifacts": {"%sApi": {"type": "aws:cloudformation:stack",
			"displayName": "%[1]s/Api", "environment": "aws://%s/eu-west-1", "properties": {"templateFile": "t.json"}}}}`, name, account))
	}
	return Options{Dir: root, App: "node app.js", Region: "eu-west-1", Accounts: []string{devAccount, prodAccount}}
}

func TestStackPatternsAreGroupedByStage(t *testing.T) {
	opt := stagesApp(t)
	for stacks, want := range map[string]string{
		"":              "[{test test [Test/**] [111111111111]} {prod prod [Prod/**] [222222222222]}]",
		"Prod/* Test/*": "[{prod prod [Prod/*] [222222222222]} {test test [Test/*] [111111111111]}]",
		"Test":          "[{test test [Test/**] [111111111111]}]",
		"**":            "[{aws aws [**] [111111111111 222222222222]}]",
		"Tset/*":        "Tset/*",
		"${{x}}":        "unsupported stack pattern",
	} {
		opt.Stacks = strings.Fields(stacks)
		p, err := inspect(t.Context(), opt)
		var jobs []string
		for _, s := range p.stages {
			jobs = append(jobs, fmt.Sprintf("{%s %s %s %s}", s.target, s.id, s.patterns, s.accounts))
		}
		if got := fmt.Sprint(jobs, err); !strings.Contains(got, want) || (err == nil) != (want[0] == '[') {
			t.Errorf("--stacks %q: got %s, want %s", stacks, got, want)
		}
	}
}

// jobsOf describes the deploy jobs in their order, or returns the error.
func jobsOf(t *testing.T, opt Options) string {
	p, err := inspect(t.Context(), opt)
	if err != nil {
		return err.Error()
	}
	var jobs []string
	for _, s := range p.stages {
		jobs = append(jobs, s.id+": "+strings.Join(s.patterns, " "))
	}
	return strings.Join(jobs, "; ")
}

func TestEachStacksFlagIsOneJob(t *testing.T) {
	for _, tt := range []struct{ name, app, stacks, want string }{
		{"stacks outside Stages", "Prod Dev", "Dev Prod", "dev: Dev; prod: Prod"},
		{"stacks in a construct", "Group/Dev Group/Prod", "Group/Dev Group/Prod", "group-dev: Group/Dev; group-prod: Group/Prod"},
		{"inner Stages", "Shop/Dev/Api Shop/Prod/Api", "Shop/Dev/** Shop/Prod/**", "shop-dev: Shop/Dev/**; shop-prod: Shop/Prod/**"},
		{"commas keep a Stage's stacks together", "Prod/Db Prod/Group/Api Dev/Db", "Prod/Db,Prod/Group/Api Dev/Db", "prod: Prod/Db Prod/Group/Api; dev: Dev/Db"},
		{"one value keeps its environment", "Dns Shop/Dev/Api Shop/Prod/Api", "Dns Shop/Prod/**", "aws: Dns; shop: Shop/Prod/**"},
		{"commas keep independent stacks together", "Api Data", "Api,Data", "aws: Api Data"},
		{"every importer shares the job", "Data Api>Data Web>Data", "Data,Api,Web", "aws: Data Api Web"},
		{"two lists", "DevDb DevApi>DevDb ProdDb ProdApi>ProdDb", "DevDb,DevApi ProdDb,ProdApi", "devdb: DevDb DevApi; proddb: ProdDb ProdApi"},
		{"a dependency joins no jobs", "Dns Dev>Dns Prod>Dns", "Dns Dev Prod", "dns: Dns; dev: Dev; prod: Prod"},
		{"no assembly", "", "Dev Prod Live/Db,Live/Api", "dev: Dev; prod: Prod; live: Live/Db Live/Api"},
		{"no values", "Db Api Shop/Dev/Api Shop/Prod/Api", "", "aws: *; shop: Shop/**"},
		{"a Stage in a stack", "Shop Shop/Prod/Api", "", "aws: *; shop: Shop/*/**"},
		{"overlap", "Dev/Api Prod/Api", "Dev **", "the environments dev and aws both select Dev/Api; give them patterns that do not overlap"},
		{"equal names", "Dev dev", "Dev dev", "two jobs would share the GitHub environment dev; select one of them with --stacks"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			opt := appOf(t, tt.app)
			opt.Stacks = strings.Fields(tt.stacks)
			if got := jobsOf(t, opt); got != tt.want {
				t.Errorf("got %q, want %q", got, tt.want)
			}
			initComments(t, opt)
		})
	}
}

func TestALaterStacksValueWaitsForTheEarlierOne(t *testing.T) {
	opt := appOf(t, "Staging Prod Dev")
	opt.Stacks = []string{"Dev", "Prod", "Staging"}
	initPipeline(t, opt)
	wantText(t, readWorkflow(t, opt.Dir, "deploy"), "deploy-staging:\n    needs: deploy-dev\n    environment: \"staging\"", true)
	wantText(t, readText(t, opt.Dir, ".github/cdkd-roles.yml"), `environment: ["dev", "prod", "staging"]`, true)
}

func TestGeneratedIAMRolesTrustOnlyTheWorkflowJobsThatNeedThem(t *testing.T) {
	opt := stagesApp(t)
	run(t, opt.Dir, "git", "remote", "set-url", "origin", "https://github.com/acme/SHOP") // differs in case from GitHub's name, Acme/shop
	run(t, opt.Dir, "git", "symbolic-ref", "refs/remotes/origin/HEAD", "refs/remotes/origin/trunk")
	declare(t, opt, `{"name": "test", "stacks": ["Test/**"]}, {"name": "prod", "stacks": ["Prod/**"], "deploy": "push"}`)
	check(t, Write(t.Context(), opt, io.Discard))
	roles := oidctest.ReadRoles(t, filepath.Join(opt.Dir, ".github/cdkd-roles.yml"), "Acme/shop")
	const trunk = "refs/heads/trunk"
	if claims := oidctest.JobClaims(t, opt.Dir, "Acme/shop", "synth", trunk); claims != nil {
		t.Errorf("the synth job gets a token: %v", claims)
	}
	for _, tt := range []struct {
		name, job, ref string
		claims         oidctest.Claims
		want           string // the production account's role that must trust the job, or ""
	}{
		{"deploy", "deploy-prod", trunk, nil, "deploy"},
		{"manual", "run", trunk, nil, "deploy"},
		{"immutable subject", "deploy-prod", trunk, oidctest.Claims{"sub": "repo:Acme@11/shop@22:environment:prod"}, "deploy"},
		{"environment in another case", "deploy-prod", trunk, oidctest.Claims{"environment": "Prod", "sub": "repo:Acme/shop:environment:Prod"}, "deploy"},
		{"branch in another case", "deploy-prod", strings.Replace(trunk, "trunk", "Trunk", 1), nil, ""},
		{"workflow in another case", "deploy-prod", trunk, oidctest.Claims{"workflow": "cdk deploy"}, ""},
		{"diff", "cdk-check", "refs/pull/1/merge", nil, "plan"},
		{"merge queue", "cdk-check", "refs/heads/gh-readonly-queue/trunk/pr-1-abc", nil, "plan"},
		{"check of a manual command", "check", trunk, nil, "plan"},
		{"drift", "drift", trunk, nil, "plan"},
		{"no environment", "drift", trunk, oidctest.Claims{"workflow": "CDK deploy"}, "plan"},
		{"same workflow name on another branch", "deploy-prod", "refs/heads/main", nil, ""},
		{"same workflow name on a pull request", "deploy-prod", "refs/pull/1/merge", nil, ""},
		{"another workflow", "deploy-prod", trunk, oidctest.Claims{"workflow": "Tests"}, ""},
		{"another Stage", "deploy-test", trunk, nil, ""},
		{"a later owner of the name deploys", "deploy-prod", trunk, oidctest.Claims{"repository_id": "99"}, ""},
		{"a later owner of the name plans", "drift", trunk, oidctest.Claims{"repository_id": "99"}, ""},
	} {
		claims := oidctest.JobClaims(t, opt.Dir, "Acme/shop", tt.job, tt.ref).Choose("prod")
		maps.Copy(claims, tt.claims)
		for _, role := range []string{"plan", "deploy"} {
			if got := roles.Trust("arn:aws:iam::"+prodAccount+":role/cdkd-acme-shop-"+role, claims); got != (role == tt.want) {
				t.Errorf("%s: trusted by the %s role: %t", tt.name, role, got)
			}
		}
	}
}
