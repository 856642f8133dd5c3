package containertest

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/org/cdkd-action/internal/sandbox"
	"github.com/org/cdkd-action/internal/testutil/tier"
)

const otherAccount, otherRegion = "210987654321", "us-east-1"

// contextApp has the stack Api in every environment. With the file "release", prod gains two resources.
const contextApp = `const { App, Stack } = require('aws-cdk-lib');
const { Topic } = require('aws-cdk-lib/aws-sns');
const { Queue } = require('aws-cdk-lib/aws-sqs');

const app = new App();
const name = app.node.getContext('env');
const stack = new Stack(app, 'Api', { env: { account: process.env.CDK_DEFAULT_ACCOUNT, region: process.env.CDK_DEFAULT_REGION } });
new Queue(stack, 'Jobs', { queueName: name + '-jobs' });
if (name === 'prod' && require('fs').existsSync('release')) {
  new Topic(stack, 'News').node.addDependency(new Queue(stack, 'Mail', { queueName: 'prod-mail' }));
}
`

// With -host-build, this test needs no base images.
func TestEnvironmentsWithEqualStackNamesRunUnderAct(t *testing.T) {
	tier.Require(t, tier.Full)
	requireSlimImage(t)
	t.Run("two accounts", func(t *testing.T) { testEnvironments(t, otherAccount, region) })
	t.Run("two regions", func(t *testing.T) { testEnvironments(t, account, otherRegion) })
}

// testEnvironments takes an app that a context value configures from init to a comment, ordered deploys, a
// drift check and a manual rollback, without editing a generated file.
func testEnvironments(t *testing.T, prodAccount, prodRegion string) {
	w := newWorkflows(t)
	w.useRealCDK(t)
	prod := w.Sandbox
	if prodAccount != account {
		prod = w.addAccount(t, prodAccount)
	}
	w.write(t, "app/app.js", contextApp)
	w.write(t, "app/package.json", "{}")
	w.write(t, "app/package-lock.json", "{}")
	w.write(t, "app/cdk.json", `{"app": "node app.js", "requireApproval": "any-change", "notices": false}`)
	repo := newCheckout(t, filepath.Join(w.home, "app"))
	w.initializeForPushes(t, repo, "--context-key", "env", "--environments", "dev,prod="+prodAccount+"/"+prodRegion)
	repo.commitAll(t, "Add the app")
	merge := func(number int, file string) {
		parent := repo.commit
		w.write(t, "app/"+file, "")
		repo.commitAll(t, "Add "+file)
		w.run(t, repo, "cdkd-diff.yml", "pull_request", w.push(number, repository, fmt.Sprintf("a%039d", number)))
		if comments := w.hub.Comments(repository, number); len(comments) != 1 {
			t.Errorf("pull request %d has %d comments, want one", number, len(comments))
		}
		w.hub.Push("main", repo.commit, parent)
		w.hub.Merge(repository, repo.commit, number)
	}
	state := func(aws *sandbox.Sandbox, account, region string) string {
		object, _ := aws.S3.Object("cdkd-state-"+account, "cdkd/Api/"+region+"/state.json")
		return string(object.Body)
	}

	merge(1, "README.md")
	w.wantComment(t, 1, "dev", "prod", "Api/Jobs")
	log := w.run(t, repo, "cdkd-deploy.yml", "push", "{}")
	if strings.Count(log, "matches the plan reviewed on") < 2 || strings.LastIndex(log, "/deploy-dev") > strings.Index(log, "/deploy-prod") {
		t.Errorf("want the reviewed plan of dev to deploy, and then that of prod:\n%s", log)
	}
	w.wantComment(t, 1, "`dev`: Deployed `Api`", "`prod`: Deployed `Api`")
	if !strings.Contains(state(w.Sandbox, account, region), "dev-jobs") || !strings.Contains(state(prod, prodAccount, prodRegion), "prod-jobs") {
		t.Fatalf("an environment lacks its queue:\n%s", log)
	}
	if log := w.run(t, repo, "cdkd-drift.yml", "schedule", "{}"); !strings.Contains(log, "No drift in 2 stacks") {
		t.Errorf("drift detection:\n%s", log)
	}

	// The release fails in prod, and so does its automatic rollback.
	merge(2, "release")
	prod.AddFault(sandbox.Fault{Service: "sns", Action: "CreateTopic", Status: 400, Code: "InvalidParameter"})
	prod.AddFault(sandbox.Fault{Service: "sqs", Action: "DeleteQueue", Status: 400, Code: "InvalidAddress"})
	if log, err := w.act(t, repo, "cdkd-deploy.yml", "push", "{}"); err == nil || !strings.Contains(state(prod, prodAccount, prodRegion), "prod-mail") {
		t.Fatalf("want a failed deploy that leaves its queue, got %v:\n%s", err, log)
	}
	prod.RemoveFault("")
	devState := state(w.Sandbox, account, region)

	jobEnv := w.jobEnv
	for _, environment := range []string{"dev", "prod"} {
		// The job check skips the stubs that set the URL for OIDC tokens.
		w.jobEnv = append(slices.Clip(jobEnv), "ACTIONS_ID_TOKEN_REQUEST_URL="+w.issuer+"/token?job=check&ref=refs/heads/main")
		prod.ClearLog()
		log, err := w.act(t, repo, "cdkd-manual.yml", "workflow_dispatch", `{"inputs": {"environment": "`+environment+`", "command": "rollback Api --yes"}}`)
		deleted := slices.ContainsFunc(prod.Log(), func(r sandbox.Request) bool { return r.Action == "DeleteQueue" })
		if environment == "dev" && (deleted || !strings.Contains(strings.ToLower(log), "nothing to roll back")) {
			t.Errorf("want the rollback in dev to find nothing; it deleted a queue: %t\n%s", deleted, log)
		}
		if environment == "prod" && (err != nil || !deleted) {
			t.Errorf("want the rollback in prod to delete its queue, got %v:\n%s", err, log)
		}
	}
	if left := state(prod, prodAccount, prodRegion); strings.Contains(left, "prod-mail") || !strings.Contains(left, "prod-jobs") {
		t.Errorf("after the rollback, prod has the state:\n%s", left)
	}
	if state(w.Sandbox, account, region) != devState {
		t.Error("a rollback changed the state of dev")
	}
}
