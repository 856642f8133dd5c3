package scaffold

import (
	"encoding/json"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/testutil/oidctest"
)

const thirdAccount = "333333333333"

// environmentsApp returns an app that is not synthesized, and whose context value env chooses its environment.
func environmentsApp(t *testing.T, environments ...string) Options {
	root := checkout(t, "package-lock.json")
	writeFiles(t, root, "app.js", "require('aws-cdk-lib'); use(app.node.tryGetContext('env'))")
	opt := Options{Dir: root, App: "node app.js", Region: "eu-west-1", Environments: environments}
	if environments != nil {
		opt.ContextKey = "env"
	}
	return opt
}

var shortAccounts = strings.NewReplacer("arn:aws:iam::", "", devAccount, "1", prodAccount, "2", thirdAccount, "3", "role/cdkd-acme-shop-", "")

func TestInitDeclaresEnvironmentsAndGivesEachAJob(t *testing.T) {
	opt := environmentsApp(t, "dev="+devAccount, "prod="+prodAccount+"/us-east-1")
	opt.Variable = "STAGE"
	printed := initPipeline(t, opt)
	var file json.RawMessage
	check(t, json.Unmarshal([]byte(readText(t, opt.Dir, "cdkd-environments.json")), &file))
	compact, err := json.Marshal(file)
	check(t, err)
	wantText(t, shortAccounts.Replace(string(compact)), `{"environments":[`+
		`{"name":"dev","account":"1","region":"eu-west-1","context":{"env":"dev"},"variables":{"STAGE":"dev"},"deploy":"push"},`+
		`{"name":"prod","account":"2","region":"us-east-1","context":{"env":"prod"},"variables":{"STAGE":"prod"},"deploy":"manual"}]}`, true)

	for _, tt := range []struct{ workflow, job, want string }{
		{"diff", "cdk-check", "dev, prod 1:plan, 2:plan"},
		{"deploy", "deploy-dev", "dev 1:deploy"},
		{"deploy", "deploy-prod", ""},
		{"drift", "drift", "dev, prod 1:drift, 2:drift"},
	} {
		got := readJobs(t, opt.Dir, tt.workflow).commands(t, tt.job, map[string]string{}, "target", "role-arn")
		if got = shortAccounts.Replace(got); got != tt.want {
			t.Errorf("%s: got %q, want %q", tt.job, got, tt.want)
		}
	}
	roles := oidctest.ReadRoles(t, filepath.Join(opt.Dir, ".github/cdkd-roles.yml"), "Acme/shop")
	for job, want := range map[string]bool{"deploy-dev": false, "run": true} {
		claims := oidctest.JobClaims(t, opt.Dir, "Acme/shop", job, "refs/heads/main").Choose("prod")
		if got := roles.Trust("arn:aws:iam::"+prodAccount+":role/cdkd-acme-shop-deploy", claims); got != want {
			t.Errorf("%s: trusted by production's deploy role: %t", job, got)
		}
	}
	for _, want := range []string{
		"bootstrap aws://" + devAccount + "/eu-west-1\n     cdkd-action bootstrap aws://" + prodAccount + "/us-east-1\n\n",
		"import 'dev/**' --migrate-from-cloudformation --dry-run\n     cdkd-action import 'prod/**' --migrate",
		"environments.md#from-a-tag",
	} {
		wantText(t, printed, want, true)
	}
	wantText(t, printed, "earlier workflows", false)
	for _, want := range []string{"or the deploy role will refuse dev, prod.", "Copy the required reviewers and other protection rules of aws"} {
		wantText(t, initPipeline(t, opt), want, true)
	}
	for _, unwanted := range []string{"Found no Stages", "does not set", "--environments", "AWS_ACCOUNT_ID", "[["} {
		wantText(t, printed, unwanted, false)
	}
}

func TestEachEnvironmentGetsOnlyTheRolesThatItNeeds(t *testing.T) {
	expand := strings.NewReplacer("1", devAccount, "2", prodAccount, "3", thirdAccount)
	for _, tt := range []struct{ name, environments, accounts, bucket, want string }{
		{"no account", "dev prod", "", "", "dev [${{ vars.AWS_ACCOUNT_ID }}] prod [${{ vars.AWS_ACCOUNT_ID }}]"},
		{"one account", "dev prod", "1", "", "dev [1] prod [1]"},
		{"the flag is the default", "dev prod=2", "1", "", "dev [1] prod [2]"},
		{"the app names the accounts", "dev prod", "1 2", "", "dev [1 2] prod [1 2]"},
		{"a shared account", "dev=1 prod=2", "3", "", "dev [3 1] prod [3 2]"},
		{"a shared account beside their own", "dev=1 prod=2", "1 2 3", "", "dev [1 3] prod [2 3]"},
		{"the first account has the state", "dev=1 prod=2", "", "state", "dev [1] prod [1 2]"},
		{"one lacks an account", "dev prod=2", "", "", "the environment dev has no account"},
	} {
		opt := environmentsApp(t, strings.Fields(expand.Replace(tt.environments))...)
		opt.Accounts, opt.StateBucket = strings.Fields(expand.Replace(tt.accounts)), tt.bucket
		p, err := inspect(t.Context(), opt)
		got := fmt.Sprint(err)
		for _, s := range p.stages {
			got += fmt.Sprint(" ", s.id, " ", s.accounts)
		}
		if got = shortAccounts.Replace(got); !strings.Contains(got, tt.want) {
			t.Errorf("%s: got %q, want %q", tt.name, got, tt.want)
		}
	}
}

func TestInitRejectsInvalidEnvironmentsBeforeItWrites(t *testing.T) {
	for want, change := range map[string]func(*Options){
		"requires --context-key or --variable": func(o *Options) { o.ContextKey = "" },
		"require --environments":               func(o *Options) { o.Environments = nil },
		"--previews cannot be combined":        func(o *Options) { o.Previews, o.Accounts = true, []string{devAccount} },
		"12-digit account ID":                  func(o *Options) { o.Environments = []string{"dev=1234"} },
		"must be a name such as us-east-1":     func(o *Options) { o.Environments = []string{"dev=" + devAccount + "/west"} },
		"must start with a letter":             func(o *Options) { o.Environments = []string{"${{x}}"} },
		"two environments are named":           func(o *Options) { o.Environments = []string{"dev", "Dev"} },
		"is not the name of a variable":        func(o *Options) { o.Variable = "A=b" },
		"each declared environment is one job": func(o *Options) { o.Stacks = []string{"dev"} },
		"within one environment":               func(o *Options) { o.Comments, o.Stacks = true, []string{"dev,prod"} },
		`unsupported stack pattern "**"`:       func(o *Options) { o.Comments, o.Stacks = true, []string{"**"} },
	} {
		opt := environmentsApp(t, "dev", "prod")
		change(&opt)
		wantText(t, fmt.Sprint(Write(t.Context(), opt, io.Discard)), want, true)
		if repo := os.DirFS(opt.Dir); exists(repo, ".", ".github") || exists(repo, ".", "cdkd-environments.json") {
			t.Errorf("%s: init wrote files", want)
		}
	}
}

func TestInitUsesAnExistingFileOfEnvironments(t *testing.T) {
	const file = "\ufeff" + `{"environments": [
		{"name": "test", "account": "` + devAccount + `", "context": {"env": "testing"}, "variables": {"URL": "${TEST_URL}", "SHA": "${GITHUB_SHA}"}},
		{"name": "live", "account": "${LIVE_ACCOUNT}", "region": "us-east-1", "context": {"env": "production"}, "deploy": "push"}]}`
	opt := environmentsApp(t)
	writeFiles(t, opt.Dir, "cdkd-environments.json", file)
	variables := map[string]string{}
	opt.Getenv = func(name string) string { return variables[name] }
	wantText(t, fmt.Sprint(Write(t.Context(), opt, io.Discard)), "LIVE_ACCOUNT, which is unset or empty; set it", true)
	variables["LIVE_ACCOUNT"] = prodAccount
	printed := initPipeline(t, opt)
	wantText(t, printed, "Read the environments from cdkd-environments.json", true)
	wantText(t, printed, "  test: test/** in account "+devAccount+", eu-west-1 (deploys on each push to main)\n  live: live/** in account "+prodAccount+", us-east-1 (", true)
	wantText(t, printed, "\n\n     gh variable set LIVE_ACCOUNT\n     gh variable set TEST_URL\n\n   Logs show these values.", true)
	wantText(t, printed, "GitHub gives forks no variables", true)
	for _, name := range []string{"synth", "manual"} {
		if got := readJobs(t, opt.Dir, name).Env["TEST_URL"]; got != "${{ vars.TEST_URL }}" {
			t.Errorf("%s sets TEST_URL to %q", name, got)
		}
	}

	opt.Environments, opt.ContextKey = []string{"test=" + devAccount, "live"}, "env"
	wantText(t, initPipeline(t, opt), "other settings", false)
	for _, other := range [][]string{{"test"}, {"live", "test"}, {"test=" + prodAccount, "live"}} {
		opt.Environments = other
		wantText(t, fmt.Sprint(Write(t.Context(), opt, io.Discard)), "declares other environments", true)
	}
	if readText(t, opt.Dir, "cdkd-environments.json") != file {
		t.Error("init changed the file")
	}

	opt.Environments, opt.ContextKey = nil, ""
	writeFiles(t, opt.Dir, "cdkd-environments.json", "{")
	wantText(t, jobsOf(t, opt), "read cdkd-environments.json: not JSON", true)
	wantText(t, initPreviews(t, opt, devAccount), "cdkd-environments.json", false)
}

func TestCommentsWorkflowCoversEveryEnvironment(t *testing.T) {
	opt := environmentsApp(t, "dev="+devAccount, "prod="+prodAccount)
	wantText(t, initComments(t, opt), "Created cdkd-environments.json", true)
	got := readJobs(t, opt.Dir, "comments").commands(t, "cdk-plan", map[string]string{}, "stacks", "accept-label", "role-arn")
	if want := " accept-data-loss 1:comments, 2:comments"; shortAccounts.Replace(got) != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestInitWarnsIfTheAppDoesNotReadTheSelector(t *testing.T) {
	for code, want := range map[string]bool{
		"app.node.tryGetContext('stage')": true,
		"process.env.STAGE":               true,
		"app.node.getAllContext().env":    false,
		"app.node.tryGetContext('env')":   false,
		"app.node.tryGetContext(key)":     false,
	} {
		for _, comments := range []bool{false, true} {
			opt := environmentsApp(t, "dev", "prod")
			opt.Comments = comments
			writeFiles(t, opt.Dir, "app.js", "require('aws-cdk-lib'); use("+code+")")
			wantText(t, initPipeline(t, opt), "does not appear to read env", want)
		}
	}
}

func TestInitSuggestsEnvironmentsIfTheAppSeemsToChooseOne(t *testing.T) {
	hint := regexp.MustCompile(`(?m)^ +(--context-key|--variable) (\S+) --environments (\S+)$`)
	for code, want := range map[string]string{
		"app.node.tryGetContext('env')":       "--context-key env",
		"app.node.tryGetContext('stageName')": "--context-key stageName",
		"process.env.STAGE":                   "--variable STAGE",
		"process.env.DEPLOY_ENV":              "--variable DEPLOY_ENV",
		"process.env.ENVIRONMENT_TYPE":        "--variable ENVIRONMENT_TYPE",
		"process.env.NODE_ENV":                "",
		"process.env.GITHUB_ENV":              "",
		"app.node.tryGetContext('backstage')": "",
	} {
		for _, comments := range []bool{false, true} {
			opt := environmentsApp(t)
			opt.Comments, opt.Context = comments, value.NewObject("env", "dev") // a default hides the choice
			writeFiles(t, opt.Dir, "app.js", "require('aws-cdk-lib'); use("+code+")")
			m := hint.FindStringSubmatch(initPipeline(t, opt))
			if m == nil {
				if want != "" {
					t.Errorf("%s: no hint", code)
				}
				continue
			}
			if got := m[1] + " " + m[2]; got != want {
				t.Errorf("%s: suggests %q, want %q", code, got, want)
			}
			if comments {
				run(t, opt.Dir, "rm", "-r", ".github")
			} else {
				run(t, opt.Dir, "rm", "cdkd-environments.json")
				opt.Update = true
			}
			opt.Environments = strings.Split(m[3], ",")
			if m[1] == "--variable" {
				opt.Variable = m[2]
			} else {
				opt.ContextKey = m[2]
			}
			printed := initPipeline(t, opt)
			wantText(t, printed, "--environments", false)
			wantText(t, printed, "does not set", false)
		}
	}
}

func TestInitSaysThatStacksFlagsCanBypassEarlierReviewers(t *testing.T) {
	for stacks, want := range map[string]bool{"": false, "Test,Prod": true} {
		opt := stagesApp(t)
		opt.Stacks = strings.Fields(stacks)
		wantText(t, initPipeline(t, opt), "copy the required reviewers", want)
	}
}

func TestInitNamesTheGitHubEnvironmentsWhoseReviewersAreLeftBehind(t *testing.T) {
	opt := environmentsApp(t, "dev="+devAccount, "prod="+prodAccount)
	const job = "    environment: %s\n    steps:\n      - run: npx cdk deploy\n"
	writeFiles(t, opt.Dir, ".github/workflows/release.yml", "jobs:\n  a:\n"+fmt.Sprintf(job, "dev")+"  b:\n"+fmt.Sprintf(job, "\n      name: production"))
	wantText(t, initPipeline(t, opt), "protection rules of production to", true)
}

func TestInitWarnsIfJobsGetTheRolesOfOtherAccounts(t *testing.T) {
	const warning = "get the deploy role of each of the accounts"
	opt := environmentsApp(t, "dev", "prod")
	opt.Accounts = []string{devAccount, prodAccount}
	wantText(t, initPipeline(t, opt), warning, true)
	editFile(t, opt, "cdkd-environments.json", `"name": "dev"`, `"name": "dev", "account": "`+devAccount+`"`, `"name": "prod"`, `"name": "prod", "account": "`+prodAccount+`"`)
	wantText(t, initUpdate(t, opt), warning, false)
	wantText(t, readWorkflow(t, opt.Dir, "deploy"), prodAccount+":role", false)

	opt = stagesApp(t)
	opt.Accounts = nil
	wantText(t, initPipeline(t, opt), "Run init --update --account "+devAccount+" --account "+prodAccount, true)
}
