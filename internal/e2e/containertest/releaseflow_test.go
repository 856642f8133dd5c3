package containertest

import (
	"fmt"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/sqs"
	"github.com/aws/aws-sdk-go-v2/service/ssm"

	"github.com/org/cdkd-action/internal/sandbox"
	"github.com/org/cdkd-action/internal/testutil/tier"
)

// versionedStack declares a stack whose parameter has the content of the file "version". Version 3 adds two resources.
const versionedStack = `const { App, CfnResource, Stack, Stage } = require('aws-cdk-lib');

const app = new App();
const version = require('fs').readFileSync('version', 'utf8');
function declare(scope, id, name) {
  const stack = new Stack(scope, id, { env: { account: process.env.CDK_DEFAULT_ACCOUNT, region: process.env.CDK_DEFAULT_REGION } });
  const add = (id, type, properties) => new CfnResource(stack, id, { type, properties });
  add('Version', 'AWS::SSM::Parameter', { Name: '/' + name + '/version', Type: 'String', Value: version });
  if (version === '3') {
    add('News', 'AWS::SNS::Topic').node.addDependency(add('Mail', 'AWS::SQS::Queue', { QueueName: name + '-mail' }));
  }
}
`

// This test takes a real app from init through a merge, a manual release, a tagged release, an undo and a rollback,
// without editing a generated file. With -host-build, it needs no base images.
func TestProductionIsReleasedAndUndoneUnderAct(t *testing.T) {
	tier.Require(t, tier.Full)
	requireSlimImage(t)
	t.Run("context value", func(t *testing.T) {
		testReleases(t, `const name = app.node.getContext('env'); declare(app, 'Api-' + name, name);`, "--context-key", "env", "--environments", "dev,prod")
	})
	t.Run("Stages", func(t *testing.T) {
		testReleases(t, `for (const id of ['Dev', 'Prod']) declare(new Stage(app, id), 'Api', id.toLowerCase());`, "--stacks", "Dev/**", "--stacks", "Prod/**")
	})
}

func testReleases(t *testing.T, environments string, flags ...string) {
	t.Parallel()
	w := newWorkflows(t)
	w.useRealCDK(t)
	w.write(t, "app/app.js", versionedStack+environments)
	w.write(t, "app/package.json", "{}")
	w.write(t, "app/package-lock.json", "{}")
	w.write(t, "app/cdk.json", `{"app": "CDK_VALIDATION=false node app.js", "notices": false}`)
	repo := newCheckout(t, filepath.Join(w.home, "app"))
	w.initialize(t, repo, flags...)
	w.write(t, "app/.github/workflows/cdkd-tag.yml", tagWorkflow(t))
	w.hub.AddFile(".github/workflows/cdkd-manual.yml")

	// Each pull request has the number of its version.
	merge := func(version int) string {
		parent := repo.commit
		w.write(t, "app/version", fmt.Sprint(version))
		repo.commitAll(t, "Change the version")
		w.hub.Open(repository, version, pullHead)
		w.hub.Push("main", repo.commit, parent)
		w.hub.Merge(repository, repo.commit, version)
		return repo.commit
	}
	// Only the first merge's workflow runs, so no later step may change dev.
	wantProd := func(log, version string, queues int) {
		t.Helper()
		want := fmt.Sprintf("dev 1, prod %s, queues %d", version, queues)
		if got := w.liveVersions(t); got != want {
			t.Fatalf("got %s; want %s, after:\n%s", got, want, log)
		}
	}
	release := func(command, version string) string {
		t.Helper()
		log := w.manual(t, repo, "", "prod", command)
		wantProd(log, version, 0)
		if !strings.Contains(log, "released=true") {
			t.Errorf("%s did not set the output released:\n%s", command, log)
		}
		return log
	}

	first := merge(1)
	wantProd(w.run(t, repo, "cdkd-deploy.yml", "push", "{}"), "none", 0)
	release("deploy --yes", "1")

	// The branch is ahead of the tag.
	tagged := merge(2)
	merge(3)
	release(w.pushTag(t, repo, tagged), "2")
	w.wantComment(t, 2, "Deployed")
	if comments := w.hub.Comments(repository, 3); len(comments) > 0 {
		t.Errorf("a pull request that was not released has the comment:\n%s", comments[0].Body)
	}

	plan := w.manual(t, repo, advisedDigest.String(), "prod", "deploy --commit "+first)
	wantProd(plan, "2", 0)
	if log := release(advisedRequest(t, plan, "deploy"), "1"); !strings.Contains(log, "Using the assembly of run") {
		t.Errorf("the undo did not deploy the assembly of its plan:\n%s", log)
	}

	// The release fails, and so does its automatic rollback.
	w.AddFault(sandbox.Fault{Service: "sns", Action: "CreateTopic", Status: 400, Code: "InvalidParameter"})
	w.AddFault(sandbox.Fault{Service: "sqs", Action: "DeleteQueue", Status: 400, Code: "InvalidAddress"})
	failure := w.manual(t, repo, "(?s)InvalidAddress.*released=false", "prod", "deploy --yes")
	wantProd(failure, "1", 1)
	w.RemoveFault("")
	wantProd(w.manual(t, repo, "", "prod", advisedRequest(t, failure, "rollback")), "1", 0)
}

// liveVersions describes what AWS has of versionedStack.
func (w *workflows) liveVersions(t *testing.T) string {
	t.Helper()
	parameters, err := ssm.NewFromConfig(w.Config()).GetParameters(t.Context(), &ssm.GetParametersInput{Names: []string{"/dev/version", "/prod/version"}})
	if err != nil {
		t.Fatal(err)
	}
	values := map[string]string{"/dev/version": "none", "/prod/version": "none"}
	for _, p := range parameters.Parameters {
		values[*p.Name] = *p.Value
	}
	queues, err := sqs.NewFromConfig(w.Config()).ListQueues(t.Context(), &sqs.ListQueuesInput{})
	if err != nil {
		t.Fatal(err)
	}
	return fmt.Sprintf("dev %s, prod %s, queues %d", values["/dev/version"], values["/prod/version"], len(queues.QueueUrls))
}

// tagWorkflow returns the guide's example of a release from a tag.
func tagWorkflow(t *testing.T) string {
	t.Helper()
	guide := readTrimmed(t, filepath.Join(root, "docs/guides/environments.md"))
	example := regexp.MustCompile("(?s)`cdkd-tag.yml`.*?```yaml\n(.*?)```").FindStringSubmatch(guide)
	if example == nil {
		t.Fatal("the guide lacks cdkd-tag.yml")
	}
	return example[1]
}

// pushTag runs the workflow for a new tag, and returns the command that it sends to prod. act cannot start
// one workflow from another, so a stub of gh records its arguments.
func (w *workflows) pushTag(t *testing.T, repo checkout, commit string) string {
	t.Helper()
	w.write(t, "bin/gh", `#!/bin/sh
[ -n "$GH_TOKEN" ] && [ "$GH_REPO" = `+repository+` ] && printf '%s\n' "$@" >'`+w.home+`/gh'
`)
	w.run(t, repo, "cdkd-tag.yml", "push", fmt.Sprintf(`{"ref": "refs/tags/v2", "after": %q, "deleted": false}`, commit))
	arguments := readTrimmed(t, filepath.Join(w.home, "gh"))
	command, ok := strings.CutPrefix(arguments, "workflow\nrun\ncdkd-manual.yml\n-f\nenvironment=prod\n-f\ncommand=")
	if !ok {
		t.Fatalf("gh got the arguments %q", arguments)
	}
	return command
}

// advisedRequest returns the first request for prod that a log prints with this command.
func advisedRequest(t *testing.T, log, command string) string {
	t.Helper()
	advice := regexp.MustCompile(`gh workflow run cdkd-manual.yml -f environment=prod -f command='(` + command + ` [^']+)'`).FindStringSubmatch(log)
	if advice == nil {
		t.Fatalf("no request for %s is printed:\n%s", command, log)
	}
	return advice[1]
}
