package scaffold

import (
	"regexp"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"
)

// addCDKWorkflows writes a workflow that runs cdk deploy for each pair of a name and triggers.
func addCDKWorkflows(t *testing.T, opt Options, pairs ...string) {
	for i := 0; i < len(pairs); i += 2 {
		writeFiles(t, opt.Dir, ".github/workflows/"+pairs[i]+".yml", "on: "+pairs[i+1]+"\njobs:\n  a:\n    steps:\n      - run: npx cdk deploy\n")
	}
}

func TestInitNamesTheEditsForTheBranchesOfEarlierWorkflows(t *testing.T) {
	const (
		onDevelop, onMain = "{push: {branches: develop}}", "{push: {branches: [main]}}"
		moveDev, pushProd = `the environment dev, set "branch": "develop" in its entry`, `the environment prod, set "deploy": "push" in its entry`
	)
	for _, tt := range []struct {
		name      string
		workflows []string
		want      []string
	}{
		{"a workflow for each branch", []string{"dev", onDevelop, "live", onMain}, []string{moveDev, pushProd}},
		{"one workflow for both", []string{"ship", "{push: {branches: [develop, main]}}"}, []string{moveDev, pushProd}},
		{"production by hand", []string{"dev", onDevelop, "prod", "workflow_dispatch"}, []string{moveDev}},
		{"production by hand beside both", []string{"ship", "{push: {branches: [develop, main]}}", "prod", "workflow_dispatch"}, []string{moveDev}},
		{"a release beside both", []string{"ship", "{push: {branches: [develop, main]}}", "publish", "release"}, []string{moveDev}},
		{"production has its own branch", []string{"dev", onMain, "production", "{push: {branches: [live]}}"},
			[]string{`the environment prod, set "branch": "live" and "deploy": "push" in its entry`}},
		{"an unknown branch", []string{"ship", "{push: {branches: [next]}}"}, []string{`"branch": "next" and "deploy": "push" in the entry that it deploys`}},
		{"only the default branch", []string{"dev", onMain, "prod", onMain}, nil},
		{"both names of the default branch", []string{"ship", "{push: {branches: [main, master]}}"}, nil},
		{"wildcards", []string{"dev", "{push: {branches: ['feature/**']}}"}, nil},
		{"invalid YAML", []string{"dev", "{"}, nil},
	} {
		t.Run(tt.name, func(t *testing.T) {
			opt := environmentsApp(t, "dev="+devAccount, "prod="+prodAccount)
			addCDKWorkflows(t, opt, tt.workflows...)
			printed := initPipeline(t, opt)
			wantEntries(t, opt, "dev [] push, prod [] manual")
			if strings.Count(printed, "\n  If that deploys")+strings.Count(printed, "\n  To keep that") != len(tt.want) {
				t.Errorf("want %d edits in:\n%s", len(tt.want), printed)
			}
			for _, want := range tt.want {
				wantText(t, printed, want, true)
			}
		})
	}
}

func TestInitDoesNotAdviseMovingASoleEntryFromItsBranch(t *testing.T) {
	opt := appOf(t, "Api")
	addCDKWorkflows(t, opt, "ship", "{push: {branches: [main, develop]}}")
	wantText(t, initPipeline(t, opt), `add an entry for what it deploys, with "branch": "develop"`, true)
}

func TestTheEditsForBranchesEndTheAdvice(t *testing.T) {
	opt := environmentsApp(t, "dev="+devAccount, "prod="+prodAccount)
	addCDKWorkflows(t, opt, "shared", "workflow_call")
	writeFiles(t, opt.Dir, ".github/workflows/ship.yml", "on: {push: {branches: [develop, main]}}\njobs:\n  a:\n    uses: ./.github/workflows/shared.yml\n")
	wantText(t, initPipeline(t, opt), "ship.yml runs cdk deploy on each push to develop", true)
	editFile(t, opt, "cdkd-environments.json", `"name": "dev"`, `"name": "dev", "branch": "develop"`, `"manual"`, `"push"`)
	printed := initUpdate(t, opt)
	wantText(t, printed, "runs cdk deploy on", false)
	wantText(t, printed, "The files must reach", true)
	wantText(t, printed, "A merge into develop deploys the environment dev.\n   A merge into main deploys the environment prod.\n", true)
}

func TestInitPrintsTheWorkflowForATagOrARelease(t *testing.T) {
	advised := regexp.MustCompile(`add this workflow as (\S+)\. .*\n\n((?:     .*\n)+)`)
	for triggers, want := range map[string]string{
		"{release: {types: [released]}}":               `release: { types: ["released"] }`,
		"[release, workflow_dispatch]":                 `release: { types: ["published"] }`,
		"{push: {branches: [main], tags: ['v1.*.*']}}": `push: { tags: ["v1.*.*"] }`,
	} {
		opt := stagesApp(t)
		addCDKWorkflows(t, opt, "ship", triggers)
		printed := initPipeline(t, opt)
		m := advised.FindStringSubmatch(printed)
		if m == nil {
			t.Fatalf("found no workflow in:\n%s", printed)
		}
		file, text := m[1], m[2]
		check(t, yaml.Unmarshal([]byte(text), new(yaml.Node)))
		wantText(t, text, want, true)
		wantText(t, text, `gh workflow run cdkd-manual.yml -f environment=prod -f command="deploy --yes --commit $GITHUB_SHA"`, true)
		writeFiles(t, opt.Dir, file, text)
		wantText(t, initUpdate(t, opt), "add this workflow", false)
	}
}

func TestSoleEnvironmentDoesNotBeginToDeployOnEachMerge(t *testing.T) {
	for triggers, want := range map[string]string{
		"release": "manual", "workflow_dispatch": "manual", "{push: {tags: [v*]}}": "manual", "{push: {branches: [live]}}": "manual",
		"{push: {branches: ['release/**']}}": "manual", "{push: {branches: ['!*'], tags: [v*]}}": "manual",
		"push": "push", "{push: {branches: [main], tags: [v*]}}": "push", "{push: {branches: ['m*']}}": "push", "workflow_run": "push",
	} {
		opt := appOf(t, "Api")
		addCDKWorkflows(t, opt, "ship", triggers)
		printed := initPipeline(t, opt)
		wantEntries(t, opt, "aws [**] "+want)
		wantText(t, printed, "No merge deploys the app, because no workflow", want == "manual")
		wantText(t, printed, "Merging it deploys the app.", want == "push")
	}
}

func TestSoleEnvironmentFollowsTheCallerOfAReusableWorkflow(t *testing.T) {
	for trigger, want := range map[string]string{"release": "manual", "push": "push"} {
		opt := appOf(t, "Api")
		addCDKWorkflows(t, opt, "inner", "workflow_call")
		writeFiles(t, opt.Dir,
			".github/workflows/outer.yml", "on: workflow_call\njobs:\n  a:\n    uses: ./.github/workflows/inner.yml\n",
			".github/workflows/ship.yml", "on: "+trigger+"\njobs:\n  a:\n    uses: ./.github/workflows/outer.yml\n")
		initPipeline(t, opt)
		wantEntries(t, opt, "aws [**] "+want)
	}
}

func TestSoleEnvironmentKeepsAHandwrittenDeployOnEachMerge(t *testing.T) {
	opt := appOf(t, "Api")
	addCDKWorkflows(t, opt, "retired", "workflow_dispatch")
	writeFiles(t, opt.Dir, ".github/workflows/ship.yml", "on: push\njobs:\n  a:\n    steps:\n      - uses: org/cdkd-action@v1\n        with: {command: deploy}\n")
	initPipeline(t, opt)
	wantEntries(t, opt, "aws [**] push")
}
