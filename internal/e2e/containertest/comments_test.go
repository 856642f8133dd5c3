package containertest

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/org/cdkd-action/engine/assembly"
	"github.com/org/cdkd-action/internal/sandbox"
)

// testComments runs the unedited workflow of init --comments, for an app in a subdirectory. Its base
// branch has removed the table Archive, which is still deployed.
func testComments(t *testing.T) {
	w := newWorkflows(t)
	table := func(name string) string {
		return fmt.Sprintf(`%q: {"Type": "AWS::DynamoDB::Table", "Properties": {"BillingMode": "PAY_PER_REQUEST",
			"KeySchema": [{"AttributeName": %[1]q, "KeyType": "HASH"}], "AttributeDefinitions": [{"AttributeName": %[1]q, "AttributeType": "S"}]}}`, name)
	}
	const topic, queue = `"News": {"Type": "AWS::SNS::Topic"}`, `"Jobs": {"Type": "AWS::SQS::Queue"}`
	for name, resources := range map[string][]string{
		"deployed": {topic, table("Orders"), table("Archive")},
		"base":     {topic, table("Orders")},
		"harmless": {topic, table("Orders"), queue},
		"deleting": {topic},
	} {
		w.write(t, "assemblies/"+name+"/shop.json", `{"Resources": {`+strings.Join(resources, ",")+`}}`)
		w.write(t, "assemblies/"+name+"/manifest.json", `{"version": "48.0.0", "artifacts": {"Shop": {"type": "aws:cloudformation:stack",
			"environment": "aws://`+account+"/"+region+`", "properties": {"templateFile": "shop.json"}}}}`)
	}
	deployed, err := assembly.Read(filepath.Join(w.home, "assemblies/deployed"))
	if err != nil {
		t.Fatal(err)
	}
	w.CloudFormation.Declare(deployed.Stacks...)

	w.write(t, "app/infra/cdk.json", `{"app": "node app.js"}`)
	w.write(t, "app/infra/package-lock.json", "{}")
	repo := newCheckout(t, filepath.Join(w.home, "app"))
	w.initialize(t, repo, "--comments", "--working-directory", "infra")
	// propose leaves the checkout at a commit whose first parent is the base branch.
	propose := func(number int, head string) {
		for _, name := range []string{"base", head} {
			w.write(t, "app/infra/assembly", name)
			repo.commitAll(t, name)
		}
		w.hub.Open(repository, number, pullHead)
	}
	const workflow, advice = "cdkd-comments-infra.yml", "::error::To accept the risks"

	propose(7, "harmless")
	log := w.run(t, repo, workflow, "pull_request", pullRequest(7, "opened", repository))
	w.wantComment(t, 7, "Jobs", "Archive")
	for _, commit := range []string{repo.commit, repo.git(t, "rev-parse", "HEAD^")} {
		if !strings.Contains(log, "infra/cdk.json at commit "+commit) {
			t.Errorf("commit %s was not synthesized:\n%s", commit, log)
		}
	}
	if !slices.ContainsFunc(w.Log(), func(r sandbox.Request) bool { return r.Action == "AssumeRoleWithWebIdentity" }) {
		t.Error("the role was not assumed with the job's OIDC token")
	}

	propose(8, "deleting")
	log, err = w.act(t, repo, workflow, "pull_request", pullRequest(8, "opened", repository))
	if err == nil || !strings.Contains(log, advice) {
		t.Errorf("want a failed check that names the label; got error %v in:\n%s", err, log)
	}
	w.wantComment(t, 8, "Orders")

	labeled := strings.Replace(pullRequest(8, "labeled", repository), `"head":`, `"labels": [{"name": "bug"}, {"name": "accept-data-loss"}], "head":`, 1)
	if log := w.run(t, repo, workflow, "pull_request", labeled); strings.Contains(log, advice) {
		t.Errorf("the check still asks for the label:\n%s", log)
	}
	w.wantComment(t, 8, "Orders")
}
