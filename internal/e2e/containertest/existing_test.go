package containertest

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/iam"
	"github.com/aws/aws-sdk-go-v2/service/lambda"
	"github.com/aws/aws-sdk-go-v2/service/ssm"
	"github.com/google/go-cmp/cmp"

	"github.com/org/cdkd-action/internal/e2e/acceptance"
)

// testExistingRepository follows both forms of init in a repository whose app has a build step, a
// variable, context and a timestamp. It runs two previews, and then undoes a release with a commit
// from before the generated files.
func testExistingRepository(t *testing.T) {
	p := startPreviews(t)
	app := acceptance.WriteRepository(t, "newsletter", filepath.Join(p.home, "app"))
	p.repo = newCheckout(t, app.Root)
	commit := func(message string) string {
		parent := p.repo.commit
		p.repo.commitAll(t, message)
		p.hub.Push("main", p.repo.commit, parent)
		return p.repo.commit
	}
	first := commit("Add the app")
	deployFromOwnWorkflow(p, app)
	function := func(name string) *lambda.GetFunctionConfigurationOutput {
		out, err := lambda.NewFromConfig(p.Config()).GetFunctionConfiguration(t.Context(), &lambda.GetFunctionConfigurationInput{FunctionName: &name})
		p.check(err)
		return out
	}
	good, before := function("send-newsletter"), p.cloud.Resources()

	printed := p.cli("init --previews --region " + region + " --account " + account)
	app.EditApp(printed)
	app.EditWorkflow(printed, "previews")
	app.EditWorkflow(p.cli("init --region "+region+" --account "+account), "production")
	commit("Set up")
	p.startIssuer()
	for _, number := range []int{7, 8} {
		p.succeed(p.push(number, "opened", ""))
		p.wantOnlyComment(number, "Deployed")
	}
	for _, number := range []int{7, 8} {
		p.hub.Pull(repository, number, "closed")
		p.succeed(p.event(number, "closed", repository))
	}
	if diff := cmp.Diff(before, p.cloud.Resources()); diff != "" {
		t.Errorf("resources (-before +after the previews):\n%s", diff)
	}

	p.write(t, "app/src/index.js", "exports.handler = async () => 'broken';")
	commit("Break the handler")
	if p.run(t, p.repo, "cdkd-deploy.yml", "push", "{}"); *function("send-newsletter").CodeSha256 == *good.CodeSha256 {
		t.Fatal("the release did not change the code")
	}
	p.approve(t, p.repo, "prod", "deploy --commit "+first)
	if live := function("send-newsletter"); *live.CodeSha256 != *good.CodeSha256 || live.Environment.Variables["MAIL_FROM"] != "production" {
		t.Errorf("the release was not undone: code %s, variables %v", *live.CodeSha256, live.Environment.Variables)
	}
	if state := p.cli("state show Prod-Mailer"); !strings.Contains(state, first[:7]) {
		t.Errorf("commit %s is not recorded:\n%s", first, state)
	}
}

// deployFromOwnWorkflow creates what the app imports, and deploys production with a record of the
// commit.
func deployFromOwnWorkflow(p *previews, app *acceptance.Repository) {
	ctx := p.t.Context()
	p.S3.AddBucket("company-drafts", region, "")
	_, err := ssm.NewFromConfig(p.Config()).PutParameter(ctx, &ssm.PutParameterInput{Name: new("/company/chat"), Value: new("sales"), Type: "String"})
	p.check(err)
	_, err = iam.NewFromConfig(p.Config()).CreateRole(ctx, &iam.CreateRoleInput{RoleName: new("support"), AssumeRolePolicyDocument: new(`{"Statement": []}`)})
	p.check(err)
	p.cli("bootstrap --region " + region)
	deploy := " && $0 deploy 'Prod/*' --yes --parameters Audience=everyone --context " + app.Context
	cmd := exec.CommandContext(ctx, "sh", "-c", app.Build+deploy, p.program)
	cmd.Dir, cmd.Env = app.Dir, append(p.Env(), "PATH="+os.Getenv("PATH"), "HOME="+p.home, "GITHUB_API_URL="+p.hub.URL,
		"GITHUB_ACTIONS=true", "GITHUB_EVENT_NAME=push", "GITHUB_REF=refs/heads/main", "GITHUB_REPOSITORY="+repository, "GITHUB_SHA="+p.repo.commit)
	out, err := cmd.CombinedOutput()
	p.succeed(string(out), err)
}
