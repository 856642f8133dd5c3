package main

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/org/cdkd-action/internal/environments"
	"github.com/org/cdkd-action/internal/sandbox"
)

// BenchmarkReleases is like [BenchmarkCommands], for the commands that set up and release an environment.
func BenchmarkReleases(b *testing.B) {
	program := programToBench(b)
	for _, c := range []benchmark{
		{"manual check/latest commit", manualCheck(2, false), onlyAction, sandbox.Kumo},
		{"manual check/earlier commit of 2 stacks", manualCheck(2, true), onlyAction, sandbox.Kumo},
		{"manual check/earlier commit of 100 stacks", manualCheck(100, true), onlyAction, sandbox.Kumo},
		{"release/1 merge", release(1), onlyAction, sandbox.Kumo},
		{"release/60 merges", release(60), onlyAction, sandbox.Kumo},
		{"init/2 small Stages", initUpdate(2, 1, 10), onlyCLI, sandbox.Kumo},
		{"init/10 large Stages", initUpdate(10, 10, 100), onlyCLI, sandbox.Kumo},
	} {
		c.run(b, program)
	}
}

// manualStep returns a step of the manual workflow for the environment prod, after a number of merges.
func (g *testbed) manualStep(command, request string, merges int) invocation {
	return invocation{
		command: command, inputs: []string{"target=prod", "request=" + request, "app=app"},
		env: append(g.hub.env(), "GITHUB_EVENT_NAME=workflow_dispatch", "GITHUB_EVENT_PATH="+filepath.Join(g.dir, "event.json"),
			"GITHUB_REF=refs/heads/main", "GITHUB_SHA="+commitOf(merges)),
	}
}

// releaseAndMerge releases an app to prod, and then merges pull requests.
func (g *testbed) releaseAndMerge(b *testing.B, released source, merges int) {
	file, err := environments.Marshal([]environments.Environment{{Name: "prod", Stacks: []string{released.stack()}, Deploy: environments.Manual}})
	mustSucceed(b, err)
	mustSucceed(b, layOut(g.dir, map[string]string{environments.File: string(file), "event.json": `{"repository": {"default_branch": "main"}}`}))
	mustSucceed(b, released.write(filepath.Join(g.dir, "app")))
	g.readBackAs(b, filepath.Join(g.dir, "app"))
	g.hub.api.Push("main", commitOf(0), "")
	g.invoke(b, g.manualStep("manual run", "deploy --yes", 0), true)
	for i := 1; i <= merges; i++ {
		g.hub.api.Push("main", commitOf(i), commitOf(i-1))
		g.hub.api.Merge("acme/wide", commitOf(i), i)
	}
}

// manualCheck checks a release. Its earlier commit was never deployed, so both the state and GitHub are read.
func manualCheck(stacks int, earlierCommit bool) workload {
	return func(b *testing.B, g *testbed) invocation {
		g.releaseAndMerge(b, fleet{stacks: stacks}, 2)
		request := "deploy --yes"
		if earlierCommit {
			request += " --commit " + commitOf(1)
		}
		in := g.manualStep("manual check", request, 2)
		in.says = "The request is valid"
		return in
	}
}

// release updates one queue, lists the merged pull requests, and comments on each.
func release(merges int) workload {
	return func(b *testing.B, g *testbed) invocation {
		g.releaseAndMerge(b, app{each: 2}, merges)
		mustSucceed(b, app{each: 2, changed: 1}.write(filepath.Join(g.dir, "app")))
		in := g.manualStep("manual run", "deploy --yes", merges)
		in.says = fmt.Sprintf("This release has %d pull request", merges)
		return in
	}
}

func initUpdate(stages, stacks, resources int) workload {
	return func(b *testing.B, g *testbed) invocation {
		files := map[string]string{"cdk.json": `{"app": "node app.js"}`, "package.json": "{}"}
		var nested []string
		for s := range stages {
			stage := fmt.Sprint("Stage", s)
			nested = append(nested, fmt.Sprintf(`%q: {"type": "cdk:cloud-assembly", "properties": {"directoryName": %[1]q}}`, stage))
			var artifacts []string
			for i := range stacks {
				stack := fmt.Sprint(stage, "Stack", i)
				shown := fmt.Sprintf(`"displayName": "%s/Stack%d", "environment"`, stage, i)
				artifacts = append(artifacts, strings.Replace(fmt.Sprintf(stackArtifact, stack, ""), `"environment"`, shown, 1))
				files["cdk.out/"+stage+"/"+stack+".template.json"] = mesh{resources: resources}.template("old")
			}
			files["cdk.out/"+stage+"/manifest.json"] = manifestOf(artifacts)
		}
		files["cdk.out/manifest.json"] = manifestOf(nested)
		mustSucceed(b, layOut(g.dir, files))
		for _, args := range []string{"init --initial-branch main", "remote add origin https://github.com/acme/wide.git"} {
			git := exec.CommandContext(b.Context(), "git", strings.Fields(args)...)
			git.Dir = g.dir
			mustSucceed(b, git.Run())
		}
		env := []string{"PATH=" + os.Getenv("PATH")}
		g.invoke(b, invocation{command: "init", inputs: []string{"account=123456789012"}, env: env}, false)
		return invocation{command: "init", inputs: []string{"update=true"}, env: env}
	}
}
