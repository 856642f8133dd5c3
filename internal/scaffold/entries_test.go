package scaffold

import (
	"fmt"
	"io"
	"os"
	"strings"
	"testing"

	"github.com/org/cdkd-action/internal/environments"
)

// declare writes the file of environments.
func declare(t *testing.T, opt Options, entries string) {
	writeFiles(t, opt.Dir, environments.File, `{"environments": [`+entries+`]}`)
}

func wantEntries(t *testing.T, opt Options, want string) {
	t.Helper()
	all, err := environments.Parse([]byte(readText(t, opt.Dir, environments.File)))
	check(t, err)
	var got []string
	for _, e := range all {
		got = append(got, fmt.Sprint(e.Name, " ", e.Stacks, " ", e.Deploy))
	}
	if strings.Join(got, ", ") != want {
		t.Errorf("the file has %q, want %q", got, want)
	}
}

// wantRefusal requires that init fails with a message, and writes no workflow.
func wantRefusal(t *testing.T, opt Options, want string) {
	t.Helper()
	wantText(t, fmt.Sprint(Write(t.Context(), opt, io.Discard)), want, true)
	if exists(os.DirFS(opt.Dir), ".", ".github") {
		t.Errorf("%s: init wrote files", want)
	}
}

func TestInitDeploysOnlyASoleOrAPreproductionEnvironmentOnEachPush(t *testing.T) {
	onlyProd := stagesApp(t)
	onlyProd.Stacks = []string{"Prod"}
	for want, opt := range map[string]Options{
		"aws [**] push": appOf(t, "Api Db"),
		"prod [] push":  environmentsApp(t, "prod"),
		"test [Test/**] push, prod [Prod/**] manual":  stagesApp(t),
		"prod [Prod/**] manual, test [Test/**] never": onlyProd,
		"Dev [] push, development [] push, test [] push, stage [] push, staging [] push, beta [] push, qa [] manual, devprod [] manual": environmentsApp(t,
			"Dev", "development", "test", "stage", "staging", "beta", "qa", "devprod"),
	} {
		printed := initPipeline(t, opt)
		wantEntries(t, opt, want)
		wantText(t, printed, "(released by hand from main)", strings.Contains(want, "manual"))
		if got := strings.Count(readWorkflow(t, opt.Dir, "deploy"), "command: deploy"); got != strings.Count(want, "push") {
			t.Errorf("%s: got %d deploy jobs", want, got)
		}
		wantText(t, initPipeline(t, opt), "other settings", false)
	}
}

func TestFileOfPlanCommentsDoesNotMakeProductionDeployOnEachPush(t *testing.T) {
	opt := environmentsApp(t, "dev", "prod")
	initComments(t, opt)
	wantEntries(t, opt, "dev [] push, prod [] manual")

	opt = environmentsApp(t)
	declare(t, opt, `{"name": "dev", "context": {"env": "dev"}}, {"name": "prod", "context": {"env": "prod"}}`)
	wantRefusal(t, opt, `does not say when prod deploys; add "deploy": "manual"`)
	initComments(t, opt)
}

func TestWorkflowsSkipAPersonalCopy(t *testing.T) {
	opt := environmentsApp(t)
	declare(t, opt, `{"name": "mine", "account": "${MY_ACCOUNT}", "context": {"env": "${USER}"}, "deploy": "never"}, {"name": "prod", "context": {"env": "prod"}}`)
	wantText(t, initPipeline(t, opt), "The workflows skip mine", true)
	for _, name := range []string{"synth", "diff", "deploy", "drift", "manual"} {
		for _, unwanted := range []string{`"mine`, "USER", "MY_ACCOUNT"} {
			wantText(t, readWorkflow(t, opt.Dir, name), unwanted, false)
		}
	}
	opt = environmentsApp(t)
	declare(t, opt, `{"name": "mine", "deploy": "never"}`)
	wantRefusal(t, opt, "leaves nothing for the workflows")
}

func TestFileWithStacksDecidesTheJobs(t *testing.T) {
	opt := appOf(t, "Dev/Api Prod/Api Tools/Api")
	declare(t, opt, `{"name": "dev", "stacks": ["Dev/**"]}, {"name": "live", "stacks": ["**", "!Dev/**", "!Tools/**"], "deploy": "manual"}`)
	opt.Stacks = []string{"Prod"}
	wantRefusal(t, opt, "selects other stacks; edit it")
	opt.Stacks = nil
	printed := initPipeline(t, opt)
	wantText(t, printed, "No environment selects the Stage Tools.", true)
	wantText(t, printed, "No environment selects the Stage Dev.", false)
	wantText(t, printed, "import 'Dev/**' --migrate", true)
	wantText(t, initComments(t, opt), environments.File, false)
}

func TestInitDoesNotSilentlyStopAHandwrittenDeploy(t *testing.T) {
	const release = "steps:\n  - uses: org/cdkd-action@v1\n    with:\n      command: deploy\n      stacks: Prod/**\n"
	for stacks, want := range map[string]struct{ entries, printed string }{
		"":     {"test [Test/**] push, prod [Prod/**] manual", "If .github/workflows/release.yml\ndeploys one"},
		"Test": {"test [Test/**] push", "No environment selects the Stage Prod"},
	} {
		opt := stagesApp(t)
		opt.Stacks = strings.Fields(stacks)
		writeFiles(t, opt.Dir, ".github/workflows/release.yml", release)
		wantText(t, initPipeline(t, opt), want.printed, true)
		wantEntries(t, opt, want.entries)
	}
}

func TestInitNamesTheLinesThatCallDescribeStacks(t *testing.T) {
	opt := stagesApp(t)
	wantText(t, initPipeline(t, opt), "describe-stacks", false)
	writeFiles(t, opt.Dir, "package.json", `{"scripts": {"url": "aws cloudformation describe-stacks"}}`, ".github/workflows/site.yml", strings.Join([]string{
		"steps:", "  # describe-stacks is slow", "  - run: URL=$(aws cloudformation describe-stacks --stack-name Site)", "  - run: npm test", "  - run: npm run url",
	}, "\r\n"))
	const want = "deploys:\n\n     .github/workflows/site.yml:3\n     .github/workflows/site.yml:5\n\n"
	wantText(t, initPipeline(t, opt), want, true)
	wantText(t, initUpdate(t, opt), want, true)
	wantText(t, initComments(t, opt), "describe-stacks", false)
}
