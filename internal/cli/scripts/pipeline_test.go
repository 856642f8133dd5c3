package scripts

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"
	"go.yaml.in/yaml/v3"
	"golang.org/x/tools/txtar"

	"github.com/org/cdkd-action/internal/testutil/githubtest"
	"github.com/org/cdkd-action/internal/testutil/jobrunner"
	"github.com/org/cdkd-action/internal/testutil/oidctest"
)

// TestGeneratedWorkflowsPlanAndDeployASeriesOfPullRequests runs the scripts that span several
// commits and pull requests.
func TestGeneratedWorkflowsPlanAndDeployASeriesOfPullRequests(t *testing.T) {
	commands := workflowCommands(t)
	testscript.Run(t, testscript.Params{Dir: "testdata/pipeline", Cmds: commands, Setup: func(env *testscript.Env) error { return setUp(t, env) }})
}

// workflowCommands returns the commands of scripts that run generated workflows.
func workflowCommands(t *testing.T) map[string]func(*testscript.TestScript, bool, []string) {
	commands := maps.Clone(scriptCommands)
	commands["job"] = func(ts *testscript.TestScript, neg bool, args []string) { job(t, ts, neg, args) }
	commands["request"] = func(ts *testscript.TestScript, neg bool, args []string) { startManual(t, ts, neg, args[0], args[1]) }
	commands["released"] = released
	return commands
}

// released NAME... writes the workflows that the last release generated for the Stages Dev and Prod. With the
// argument -beside, their names start with "released" instead of "cdkd".
func released(ts *testscript.TestScript, _ bool, args []string) {
	ts.Check(releasedWorkflowsErr)
	for _, file := range releasedWorkflows.Files {
		name, prefix := strings.TrimPrefix(file.Name, "cdkd-"), "cdkd-"
		if slices.Contains(args, "-beside") {
			prefix = "released-"
		}
		if slices.Contains(args, strings.TrimSuffix(name, ".yml")) {
			ts.Check(os.WriteFile(ts.MkAbs(".github/workflows/"+prefix+name), file.Data, 0o600))
		}
	}
}

var releasedWorkflows, releasedWorkflowsErr = txtar.ParseFile("../../e2e/compat/testdata/release/workflows-stages.txtar")

// request ENVIRONMENT COMMAND runs the jobs of the manual workflow on the latest commit of main.
func startManual(t *testing.T, ts *testscript.TestScript, neg bool, environment, command string) {
	form := []string{"environment=" + environment, "command=" + command}
	ts.Check(os.WriteFile(ts.MkAbs("output"), nil, 0o600))
	err := runJob(t, ts, append([]string{"check", ts.Getenv("MAIN")}, form...))
	if outputs := entries(ts.ReadFile("output")); err == nil && outputs["next"] != "" {
		err = runJob(t, ts, append([]string{"run", ts.Getenv("MAIN"), "assembly=" + outputs["commit"]}, form...))
	}
	if (err != nil) != neg {
		ts.Fatalf("%s: %v", command, err)
	}
}

func hubOf(ts *testscript.TestScript) *githubtest.Server {
	return ts.Value(githubKey{}).(*githubHolder).start(ts)
}

func pullNumberOf(ts *testscript.TestScript, text string) int {
	number, err := strconv.Atoi(text)
	ts.Check(err)
	return number
}

// propose NUMBER HEAD opens a pull request and selects it for the comment command.
func propose(ts *testscript.TestScript, _ bool, args []string) {
	hubOf(ts).Open(repository, pullNumberOf(ts, args[0]), args[1])
	ts.Setenv("PULL", args[0])
}

// push COMMIT [NUMBER] adds a commit to main, as the merge of a pull request or directly.
func push(ts *testscript.TestScript, _ bool, args []string) {
	hubOf(ts).Push("main", args[0], ts.Getenv("MAIN"))
	ts.Setenv("MAIN", args[0])
	if len(args) > 1 {
		hubOf(ts).Merge(repository, args[0], pullNumberOf(ts, args[1]))
	}
}

// writeBase writes the assembly of main to base/cdk.out. Before the first push, its stacks are empty.
func writeBase(ts *testscript.TestScript) {
	dir, template := ts.MkAbs("base/cdk.out"), `{"Resources": {}}`
	if ts.Getenv("MAIN") != "" {
		template = ts.ReadFile(ts.Getenv("MAIN") + ".json")
	}
	ts.Check(os.RemoveAll(dir))
	ts.Check(os.CopyFS(dir, os.DirFS(ts.MkAbs("cdk.out"))))
	writeTemplates(ts, dir, template)
}

func writeTemplates(ts *testscript.TestScript, dir, template string) {
	files, err := filepath.Glob(filepath.Join(dir, "*/template.json"))
	ts.Check(err)
	for _, file := range files {
		ts.Check(os.WriteFile(file, []byte(template), 0o600))
	}
}

// job ID COMMIT [INPUT=VALUE…] runs the Action's step of a workflow job that init generated. The
// step has the job's permissions and OIDC token, and no other credentials.
//
// Every stack's template is first replaced with the script's file COMMIT.json. An input named ref
// overrides GITHUB_REF, and one named assembly the commit of the templates. The ID manual-prod stands for the
// job manual of the last release, with the environment prod.
func job(t *testing.T, ts *testscript.TestScript, neg bool, args []string) {
	if err := runJob(t, ts, args); (err != nil) != neg {
		ts.Fatalf("job %s: %v", args[0], err)
	}
}

func runJob(t *testing.T, ts *testscript.TestScript, args []string) error {
	id, commit := args[0], args[1]
	kind, environment, _ := strings.Cut(id, "-")
	file := "cdkd-" + kind
	if kind == "manual" {
		id = kind
	}
	switch {
	case id == "manual", id == "verify-commit", id == "inspect":
		kind, file = "manual", "released-manual"
	case id == "check", id == "run":
		kind, file = "manual", "cdkd-manual"
	case kind == "cdk":
		kind, environment, file = "diff", "", strings.Replace(id, "cdk-check", "cdkd-diff", 1)
		writeBase(ts)
	}
	text := []byte(ts.ReadFile(".github/workflows/" + file + ".yml"))
	workflow, err := githubtest.ReadWorkflow(text)
	ts.Check(err)

	onGitHub(ts, false, []string{map[string]string{"diff": "pull_request", "deploy": "push", "manual": "workflow_dispatch", "drift": "schedule"}[kind]})
	inputs := map[string]string{"ref": "refs/heads/main", "environment": environment, "assembly": commit}
	if kind == "diff" {
		inputs["ref"] = "refs/pull/" + ts.Getenv("PULL") + "/merge"
		ts.Check(os.WriteFile(ts.Getenv("GITHUB_EVENT_PATH"), fmt.Appendf(nil, `{"pull_request":{"number":%s,"head":{"sha":%q}}}`, ts.Getenv("PULL"), commit), 0o600))
	}
	for _, arg := range args[2:] {
		name, v, _ := strings.Cut(arg, "=")
		inputs[name] = v
	}
	writeTemplates(ts, ts.MkAbs("cdk.out"), ts.ReadFile(inputs["assembly"]+".json"))
	contexts := map[string]string{"github.event_name": ts.Getenv("GITHUB_EVENT_NAME")}
	for name, v := range inputs {
		contexts["inputs."+name] = v
	}

	hubOf(ts).Grant("ghs_job", githubtest.Actions, workflow.Granted(id))
	sts := oidctest.Start(t, ts.MkAbs("."), repository, awsOf(ts).URL)
	env := []string{
		"INPUT_GITHUB-TOKEN=ghs_job", "GITHUB_SHA=" + commit, "GITHUB_REF=" + inputs["ref"], "GITHUB_RUN_ID=" + strconv.Itoa(len(hubOf(ts).Requests())),
		"GITHUB_REPOSITORY_ID=" + oidctest.RepositoryID, "GITHUB_ACTOR=octocat",
		"AWS_ACCESS_KEY_ID=", "AWS_SECRET_ACCESS_KEY=", "AWS_ENDPOINT_URL_STS=" + sts,
		"ACTIONS_ID_TOKEN_REQUEST_TOKEN=request-token", "ACTIONS_ID_TOKEN_REQUEST_URL=" + sts + "/token?job=" + id + "&ref=" + inputs["ref"] + "&environment=" + inputs["environment"],
	}
	var expressions struct {
		Env  map[string]string
		Jobs map[string]struct{ Steps []struct{ If string } }
	}
	ts.Check(yaml.Unmarshal(text, &expressions))
	for name, v := range expressions.Env {
		contexts["env."+name] = jobrunner.Interpolate(t, v, contexts)
	}
	for i, step := range workflow.Jobs[id].Steps {
		if step.With["command"] != "" && jobrunner.Holds(t, expressions.Jobs[id].Steps[i].If, contexts) {
			for name, v := range step.With {
				env = append(env, "INPUT_"+strings.ToUpper(name)+"="+jobrunner.Interpolate(t, v, contexts))
			}
			return ts.Exec("env", append(env, "cdkd-action", "action")...)
		}
	}
	ts.Fatalf("job %s does not run the Action", id)
	return nil
}
