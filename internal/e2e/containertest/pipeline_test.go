package containertest

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/org/cdkd-action/internal/sandbox"
)

// testPipeline runs the workflows that init generates through three merges, a failed deploy and a
// rerun of the first commit's deploy. It cannot test concurrency queues or required reviewers,
// because nektos/act supports neither.
func testPipeline(t *testing.T) {
	w := newWorkflows(t)
	w.write(t, "app/package-lock.json", "{}")
	w.write(t, "app/cdk.json", `{"app": "node app.js", "requireApproval": "any-change"}`)
	repo := newCheckout(t, filepath.Join(w.home, "app"))
	w.initializeForPushes(t, repo, "--stacks", "Dev/*", "--stacks", "Prod/*")

	queues := []string{`"Orders": {"Type": "AWS::SQS::Queue"}`, `"Invoices": {"Type": "AWS::SQS::Queue"}`, `"Refunds": {"Type": "AWS::SQS::Queue"}`}
	w.stagesAssembly(t, "base", nil)
	w.write(t, "app/assembly", "base")
	repo.commitAll(t, "Add the app")
	var commits []string
	merge := func() {
		number, parent := len(commits)+1, repo.commit
		w.stagesAssembly(t, fmt.Sprint(number), queues[:number])
		w.write(t, "app/assembly", fmt.Sprint(number))
		repo.commitAll(t, "Add a queue")
		w.hub.Open(repository, number, pullHead)
		w.run(t, repo, "cdkd-diff.yml", "pull_request", pullRequest(number, "opened", repository))
		w.hub.Push("main", repo.commit, parent)
		w.hub.Merge(repository, repo.commit, number)
		commits = append(commits, repo.commit)
	}
	fails := func(want string) {
		t.Helper()
		if log, err := w.act(t, repo, "cdkd-deploy.yml", "push", "{}"); err == nil || !strings.Contains(log, want) {
			t.Fatalf("want a failure with %q, got %v:\n%s", want, err, log)
		}
	}
	merge()
	w.run(t, repo, "cdkd-deploy.yml", "push", "{}")

	merge()
	w.AddFault(sandbox.Fault{Service: "sqs", Action: "CreateQueue", Status: 400, Code: "InvalidAttributeValue"})
	fails("InvalidAttributeValue")
	w.RemoveFault("")
	w.wantComment(t, 2, "Deploy of `Dev-Shop` failed", "InvalidAttributeValue")

	merge()
	w.run(t, repo, "cdkd-deploy.yml", "push", "{}")

	repo.git(t, "reset", "--hard", commits[0])
	fails("is older than the latest deploy")
	w.wantComment(t, 1, "Included in the deploy of a later commit")
	for i := range commits {
		w.wantComment(t, i+1, " to create", "Deployed `Dev-Shop`", "Deployed `Prod-Shop`")
	}
	if slices.ContainsFunc(w.Log(), func(r sandbox.Request) bool { return r.Action == "DeleteQueue" }) {
		t.Error("a queue was deleted")
	}

	if log := w.manual(t, repo, "Failure - Main", "dev", "rollback --yes"); strings.Contains(log, "CDK manual/run") {
		t.Errorf("a rollback without a stack name passed the check:\n%s", log)
	}
	if log := w.manual(t, repo, "", "prod", "force-unlock Prod-Shop"); !strings.Contains(log, "Prod-Shop") {
		t.Errorf("force-unlock did not run:\n%s", log)
	}
}

// stagesAssembly writes an assembly with the stacks Dev/Shop and Prod/Shop.
func (w *workflows) stagesAssembly(t *testing.T, name string, resources []string) {
	var stages []string
	dir := "assemblies/" + name + "/"
	for _, stage := range []string{"Dev", "Prod"} {
		stages = append(stages, fmt.Sprintf(`%q: {"type": "cdk:cloud-assembly", "properties": {"directoryName": %[1]q}}`, stage))
		w.write(t, dir+stage+"/template.json", `{"Resources": {`+strings.Join(resources, ",")+`}}`)
		w.write(t, dir+stage+"/manifest.json", fmt.Sprintf(`{"version": "48.0.0", "artifacts": {"%s-Shop": {"type": "aws:cloudformation:stack",
			"displayName": "%[1]s/Shop", "environment": "aws://unknown-account/unknown-region", "properties": {"templateFile": "template.json"}}}}`, stage))
	}
	w.write(t, dir+"manifest.json", `{"version": "48.0.0", "artifacts": {`+strings.Join(stages, ",")+`}}`)
}
