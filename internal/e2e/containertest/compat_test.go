package containertest

import (
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"golang.org/x/tools/txtar"

	"github.com/org/cdkd-action/internal/testutil/jobrunner"
)

// testReleasedWorkflows runs each workflow that the init command of the last release generated, with
// only the region and the repository's name replaced.
func testReleasedWorkflows(t *testing.T) {
	w := newWorkflows(t)
	w.write(t, "app/package-lock.json", "{}")
	w.write(t, "app/cdk.json", `{"app": "node app.js"}`)
	adapt := strings.NewReplacer("us-east-1", region, "acme-shop", "org-shop")
	for _, name := range []string{"workflows.txtar", "workflows-previews.txtar", "workflows-comments.txtar"} {
		archive, err := txtar.ParseFile("../compat/testdata/release/" + name)
		if err != nil {
			t.Fatal(err)
		}
		for _, file := range archive.Files {
			w.write(t, "app/.github/workflows/"+file.Name, adapt.Replace(string(file.Data)))
		}
	}
	// init keeps those files, and adds the roles.
	repo := newCheckout(t, filepath.Join(w.home, "app"))
	w.initialize(t, repo, "--previews")
	w.initialize(t, repo, "--comments")
	w.initialize(t, repo)
	commit := func(assembly string) {
		parent := repo.commit
		w.write(t, "app/assembly", assembly)
		repo.commitAll(t, assembly)
		w.hub.Push("main", repo.commit, parent)
	}
	run := func(workflow, event, payload, want string) {
		t.Helper()
		if log := w.run(t, repo, "cdkd-"+workflow+".yml", event, payload); !strings.Contains(log, want) {
			t.Errorf("%s: want %q in:\n%s", workflow, want, log)
		}
	}
	wantDeployed := func(stack string, want bool) {
		t.Helper()
		if _, got := w.S3.Object("cdkd-state-"+account, "cdkd/"+stack+"/"+region+"/state.json"); got != want {
			t.Errorf("%s is deployed: %t, want %t", stack, got, want)
		}
	}

	// The base of a pull request is the first parent of its commit.
	w.write(t, "app/assembly", "alone")
	repo.commitAll(t, "Add the app")
	w.write(t, "app/README.md", "")
	commit("alone")
	w.write(t, "bin/gh", "#!/bin/sh\n"+jobrunner.GitHubCLI)
	w.write(t, "pull.json", `{"labels": []}`)
	w.hub.Open(repository, 6, pullHead)
	run("comments", "pull_request", strings.Replace(pullRequest(6, "opened", repository), `"head":`, `"url": "`+w.home+`/pull.json", "head":`, 1), "Alone")
	w.hub.Open(repository, 7, pullHead)
	run("diff", "pull_request", pullRequest(7, "opened", repository), "Alone")
	w.wantComment(t, 7, "would also create 1 resource", "`Alone/Queue`")
	run("deploy", "push", "{}", "Alone")
	wantDeployed("Alone", true)
	run("drift", "schedule", "{}", "No drift")

	commit("three")
	const form = `{"inputs": {"environment": "aws", "command": "deploy", "approved-plan": "`
	log, _ := w.act(t, repo, "cdkd-manual.yml", "workflow_dispatch", form+`"}}`)
	digest := regexp.MustCompile(`approved-plan: (\w{32})`).FindStringSubmatch(log)
	if digest == nil {
		t.Fatalf("want a digest in:\n%s", log)
	}
	wantDeployed("Orders", false)
	run("manual", "workflow_dispatch", form+digest[1]+`"}}`, "Using the assembly of run")
	wantDeployed("Orders", true)

	w.stagesAssembly(t, "preview", []string{`"Jobs": {"Type": "AWS::SQS::Queue"}`})
	const manifest = "assemblies/preview/Dev/manifest.json"
	w.write(t, manifest, strings.ReplaceAll(readTrimmed(t, filepath.Join(w.home, manifest)), "Dev", "Preview-7"))
	commit("preview")
	run("previews", "pull_request", pullRequest(7, "opened", repository), "Preview-7-Shop")
	wantDeployed("Preview-7-Shop", true)
	w.hub.Pull(repository, 7, "closed")
	w.jobEnv = append(w.jobEnv, "ACTIONS_ID_TOKEN_REQUEST_URL="+w.issuer+"/token?job=sweep&ref=refs/heads/main")
	run("previews", "schedule", "{}", "Preview-7-Shop")
	wantDeployed("Preview-7-Shop", false)
}
