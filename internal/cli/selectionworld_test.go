package cli

import (
	"cmp"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"go.yaml.in/yaml/v3"
	"golang.org/x/tools/txtar"

	"github.com/org/cdkd-action/ci"
	"github.com/org/cdkd-action/internal/environments"
	"github.com/org/cdkd-action/internal/sandbox"
	"github.com/org/cdkd-action/internal/testutil/githubtest"
	"github.com/org/cdkd-action/internal/testutil/jobrunner"
	"github.com/org/cdkd-action/signals"
)

// A selectionWorld is one account and a repository. It runs commands in the test's process, so its tests
// cannot be parallel. Its stacks exist only in state, so a command can get a copy of the whole world.
type selectionWorld struct {
	t       testing.TB
	aws     *sandbox.Sandbox
	hub     *githubtest.Server
	dir     string
	objects map[string][]byte // of the state bucket
	bucket  string            // of the latest command
	runs    int
	// resources returns the members of a stack's Resources.
	resources func(stack string) string
}

const selectionAccount = "123456789012"

func newSelectionWorld(t testing.TB) *selectionWorld {
	w := &selectionWorld{t: t, hub: githubtest.New(), dir: t.TempDir(), objects: map[string][]byte{}}
	w.resources = func(stack string) string { return handleJSON(stack, "Handle") }
	t.Cleanup(w.hub.Close)
	var err error
	w.aws, err = sandbox.Start(t.Context(), sandbox.Options{})
	w.must(err)
	t.Cleanup(func() { w.aws.Close() })
	for _, entry := range w.aws.Env() {
		name, text, _ := strings.Cut(entry, "=")
		t.Setenv(name, text)
	}
	w.hub.Push("main", merged, "")
	w.hub.Open(repository, pullNumber, "abc123")
	w.hub.Grant("ghs_job", githubtest.Actions, githubtest.Permissions{"actions": "read", "contents": "read", "pull-requests": "write"})
	w.write("cdk.json", `{"app": ". ./app.sh", "output": "out"}`)
	w.write("app.sh", `env=${CDK_CONTEXT_JSON#*\"env\":\"}; env=${env%%\"*}; [ -d "source/$env" ] || env=; echo "$env" >>runs; exec cp -R "source/$env/." "$CDK_OUTDIR"`)
	return w
}

func handleJSON(stack, id string) string {
	return fmt.Sprintf(`%q: {"Type": "AWS::CloudFormation::WaitConditionHandle", "Metadata": {"aws:cdk:path": "%s/%[1]s/Resource"}}`, id, stack)
}

func (w *selectionWorld) must(err error) {
	w.t.Helper()
	if err != nil {
		w.t.Fatal(err)
	}
}

func (w *selectionWorld) write(name, text string) {
	file := filepath.Join(w.dir, name)
	w.must(os.MkdirAll(filepath.Dir(file), 0o755))
	w.must(os.WriteFile(file, []byte(text), 0o600))
}

func (w *selectionWorld) remove(names ...string) {
	for _, name := range names {
		w.must(os.RemoveAll(filepath.Join(w.dir, name)))
	}
}

var partSpec = regexp.MustCompile(`^(\w+)(?::(\w+))?(?:@([\w-]+))?=(.*)$`)

// declare writes the app, its environments and its assembly. Each word of app is NAME[:CONTEXT][@REGION]=STACK,…
// where a stack is ID[~NAME]. A NAME in upper case is a Stage, and any other an environment.
func (w *selectionWorld) declare(app string) {
	w.remove("cdk.out", "source", environments.File)
	manifest := func(artifacts []string) string {
		return `{"version": "48.0.0", "artifacts": {` + strings.Join(artifacts, ",") + `}}`
	}
	var declared []environments.Environment
	var parts []string
	for spec := range strings.FieldsSeq(app) {
		m := partSpec.FindStringSubmatch(spec)
		name, selector, region := m[1], cmp.Or(m[2], m[1]), cmp.Or(m[3], "us-east-1")
		isStage := name != strings.ToLower(name)
		place := "aws://" + selectionAccount + "/" + region
		files := map[string]string{}
		var artifacts []string
		for stack := range strings.SplitSeq(m[4], ",") {
			id, stackName, _ := strings.Cut(stack, "~")
			shown, at := id, "aws://unknown-account/unknown-region"
			if isStage {
				shown, at = name+"/"+id, place
			}
			files[id+".json"] = `{"Resources": {` + w.resources(shown) + `}}`
			artifacts = append(artifacts, fmt.Sprintf(`%q: {"type": "aws:cloudformation:stack", "displayName": %q, "environment": %q, "properties": {"templateFile": %q, "stackName": %q}}`,
				strings.ReplaceAll(shown, "/", ""), shown, at, id+".json", cmp.Or(stackName, strings.ReplaceAll(shown, "/", "-"))))
		}
		files["manifest.json"] = manifest(artifacts)
		for file, text := range files {
			w.write(path.Join("cdk.out", name, file), text)
			w.write(path.Join("source", selector, file), text)
		}
		if isStage {
			parts = append(parts, fmt.Sprintf(`%q: {"type": "cdk:cloud-assembly", "properties": {"directoryName": %[1]q}}`, name))
			continue
		}
		parts = append(parts, fmt.Sprintf(`%q: {"type": "cdkd:environment", "environment": %q, "properties": {"directoryName": %[1]q}}`, name, place))
		declared = append(declared, environments.Environment{Name: name, Account: selectionAccount, Region: region, Context: map[string]string{"env": selector}})
	}
	w.write("cdk.out/manifest.json", manifest(parts))
	if declared == nil {
		w.write("source/manifest.json", manifest(parts))
		return
	}
	text, err := environments.Marshal(declared)
	w.must(err)
	w.write(environments.File, string(text))
}

// deploy declares an app, and deploys each of its parts in a workflow.
func (w *selectionWorld) deploy(app string) {
	w.t.Helper()
	w.declare(app)
	for spec := range strings.FieldsSeq(app) {
		w.keep(call{with: map[string]string{"command": "deploy", "app": "cdk.out", "stacks": partSpec.FindStringSubmatch(spec)[1] + "/**", "comment": "off"}, event: "push"})
	}
}

// propose declares the app of a pull request. The present one becomes its base.
func (w *selectionWorld) propose(app string) {
	w.remove("base")
	w.must(os.CopyFS(filepath.Join(w.dir, "base/cdk.out"), os.DirFS(filepath.Join(w.dir, "cdk.out"))))
	w.declare(app)
}

// forgetOwners leaves the state that deploys from a terminal do.
func (w *selectionWorld) forgetOwners() {
	maps.DeleteFunc(w.objects, func(key string, _ []byte) bool { return path.Base(key) == "deployed.json" })
}

// lock gives a stack, as NAME/REGION, the lock of a running deploy.
func (w *selectionWorld) lock(stack string) {
	w.objects["cdkd/"+stack+"/lock.json"] = []byte(`{"owner": "runner@gha-4711-2-0badcafe:1", "timestamp": 4000000000000, "expiresAt": 4000001800000, "operation": "deploy"}`)
}

// A call is one command. Without an event, it runs in a terminal.
type call struct {
	with  map[string]string
	event string
	env   []string
	form  string // the inputs of a manual run, as JSON members
}

func takes(command ci.Name, input string) bool {
	return slices.ContainsFunc(ci.Table(), func(in ci.Input) bool { return in.Name == input && in.Of(command) })
}

// callOf returns a confirmed command, which may end in one switch. words has a stack and INPUT=VALUE pairs. ok
// is false if the command lacks one of the inputs.
func callOf(command, words, event string) (c call, ok bool) {
	command, flag, _ := strings.Cut(command, " --")
	c = call{with: map[string]string{"command": command}, event: event}
	if flag != "" {
		c.with[flag] = "true"
	}
	for word := range strings.FieldsSeq(words) {
		name, text, isInput := strings.Cut(word, "=")
		if !isInput {
			name, text = "stacks", word
		}
		if isInput && !takes(ci.Name(command), name) {
			return c, false
		}
		c.with[name] = text
	}
	if takes(ci.Name(command), "yes") {
		c.with["yes"] = "true"
	}
	if stack := c.with["stacks"]; stack != "" && command == string(ci.OrphanPaths) {
		c.with["stacks"] += "/Handle"
	}
	return c, true
}

// commandsOnStacks lists the commands that take a stack, with the forms of drift that write, and state list.
func commandsOnStacks() []string {
	all := []string{"drift --revert", "drift --accept", string(ci.StateList)}
	for _, c := range ci.Commands() {
		if c.MaxStacks != 0 {
			all = append(all, string(c.Name))
		}
	}
	return all
}

// An effect is what a call did. Stacks are given as NAME/REGION.
type effect struct {
	code          int
	log           string
	read, written []string
	synthesized   []string
}

type syncedText struct {
	mu   sync.Mutex
	text strings.Builder
}

func (s *syncedText) Write(p []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.text.Write(p)
}

var stackKey = regexp.MustCompile(`/cdkd/([A-Z][^/]*/[a-z0-9-]+)/`)

// prepare copies the state to a new bucket, and returns the arguments and variables of a call.
func (w *selectionWorld) prepare(c call) (args, env []string) {
	w.runs++
	w.bucket = fmt.Sprint("state-", w.runs)
	w.aws.S3.AddBucket(w.bucket, "us-east-1", "")
	for key, body := range w.objects {
		w.aws.S3.PutObject(w.bucket, key, body)
	}
	w.remove("out")
	w.write("runs", "")
	w.aws.ClearLog()
	env = append(w.aws.Env(), "CDKD_STATE_BUCKET="+w.bucket, "GITHUB_API_URL="+w.hub.URL, "GITHUB_GRAPHQL_URL="+w.hub.GraphQL)
	if c.event == "" {
		args = strings.Fields(c.with["command"] + " " + c.with["stacks"])
		for name, text := range c.with {
			if name != "command" && name != "stacks" {
				args = append(args, "--"+name+"="+text)
			}
		}
		return args, env
	}
	event := `{"inputs": {` + c.form + `}}`
	if c.event == "pull_request" {
		event = fmt.Sprintf(`{"pull_request": {"number": %d, "head": {"sha": "abc123", "repo": {"full_name": %q}}, "base": {"repo": {"full_name": %[2]q}}}}`, pullNumber, repository)
	}
	w.write("event.json", event)
	w.write("summary", "")
	env = append(env, "INPUT_GITHUB-TOKEN=ghs_job", "GITHUB_ACTIONS=true", "GITHUB_SERVER_URL=https://github.com", "GITHUB_REPOSITORY="+repository,
		"GITHUB_EVENT_NAME="+c.event, "GITHUB_EVENT_PATH="+filepath.Join(w.dir, "event.json"), "GITHUB_STEP_SUMMARY="+filepath.Join(w.dir, "summary"),
		"GITHUB_SHA="+merged, "GITHUB_REF=refs/heads/main", "GITHUB_RUN_ID=1000", "GITHUB_RUN_ATTEMPT=1")
	for name, text := range c.with {
		env = append(env, "INPUT_"+strings.ToUpper(name)+"="+text)
	}
	return []string{ci.ActionCommand}, append(env, c.env...)
}

// try runs a call on a copy of the state.
func (w *selectionWorld) try(c call) (e effect) {
	args, env := w.prepare(c)
	if dir, _ := os.Getwd(); dir != w.dir {
		w.t.Chdir(w.dir)
	}
	var out syncedText
	window := signals.Open(signals.Options{})
	defer window.Close()
	e.code = run(window, append([]string{"cdkd-action"}, args...), ci.New(env, &out, &out))
	e.log = out.text.String()
	for _, r := range w.aws.Log() {
		switch m := stackKey.FindStringSubmatch(r.Resource); {
		case m == nil || !strings.HasPrefix(r.Resource, w.bucket+"/"):
		case readsOnly.MatchString(r.Action):
			e.read = append(e.read, m[1])
		default:
			e.written = append(e.written, m[1])
		}
	}
	runs, err := os.ReadFile("runs")
	w.must(err)
	e.synthesized = strings.Fields(strings.ReplaceAll("\n"+string(runs), "\n\n", "\nall\n"))
	e.read, e.written = slices.Compact(slices.Sorted(slices.Values(e.read))), slices.Compact(slices.Sorted(slices.Values(e.written)))
	return e
}

// keep runs a call that must succeed, and keeps the state that it leaves.
func (w *selectionWorld) keep(c call) effect {
	w.t.Helper()
	e := w.try(c)
	if e.code != 0 {
		w.t.Fatalf("%v failed:\n%s", c.with, e.log)
	}
	clear(w.objects)
	for _, o := range w.aws.S3.Objects(w.bucket) {
		w.objects[o.Key] = o.Body
	}
	return e
}

// releasedWorkflows is read before any test changes the directory.
var releasedWorkflows, releasedWorkflowsErr = txtar.ParseFile("../e2e/compat/testdata/release/workflows-environments.txtar")

// A releasedWorkflow is one that the last release generated for dev and prod in one account and region.
type releasedWorkflow struct {
	generatedWorkflow `yaml:",inline"`
	Name              string
	On                struct {
		Manual struct {
			Inputs map[string]struct{ Options []string }
		} `yaml:"workflow_dispatch"`
	}
}

func (w *selectionWorld) workflow(name string) (workflow releasedWorkflow) {
	w.must(releasedWorkflowsErr)
	files, err := txtar.FS(releasedWorkflows)
	w.must(err)
	text, err := fs.ReadFile(files, "cdkd-"+name+".yml")
	w.must(err)
	w.must(yaml.Unmarshal(text, &workflow))
	return workflow
}

// job returns the call of a released workflow's job. form has the inputs of a manual run.
func (w *selectionWorld) job(workflow, id, event string, form map[string]string) call {
	definition := w.workflow(workflow)
	c := call{with: map[string]string{}, event: event, env: []string{"GITHUB_WORKFLOW=" + definition.Name}}
	contexts := map[string]string{"github.event_name": event}
	var members []string
	for name, text := range form {
		contexts["inputs."+name] = text
		members = append(members, fmt.Sprintf("%q: %q", name, text))
	}
	c.form = strings.Join(members, ",")
	for name, text := range definition.Env {
		contexts["env."+name] = jobrunner.Interpolate(w.t, text, contexts)
		c.env = append(c.env, name+"="+contexts["env."+name])
	}
	for _, s := range definition.Jobs[id].Steps {
		if s.With["command"] == "" || !jobrunner.Holds(w.t, s.If, contexts) {
			continue
		}
		for name, text := range s.With {
			c.with[name] = jobrunner.Interpolate(w.t, text, contexts)
		}
	}
	delete(c.with, "role-arn") // the account has no roles
	return c
}

// manual returns the call of the released manual workflow. more has pairs of other inputs and their values.
func (w *selectionWorld) manual(environment, command, stack string, more ...string) call {
	form := map[string]string{"environment": environment, "command": command, "stack": stack}
	switch {
	case command == "orphan":
		form["stack"] += "/Handle"
	case strings.Contains(command, "orphan --"), strings.Contains(command, "also undeclared"):
		form["resource"] = "Handle"
	}
	for pair := range slices.Chunk(more, 2) {
		form[pair[0]] = pair[1]
	}
	if command == "state list" || command == "events" {
		return w.job("manual", "inspect", "workflow_dispatch", form)
	}
	return w.job("manual", "manual", "workflow_dispatch", form)
}

func (w *selectionWorld) manualCommands() []string {
	return w.workflow("manual").On.Manual.Inputs["command"].Options
}

func (w *selectionWorld) check() call { return w.job("diff", "cdk-check", "pull_request", nil) }

func (w *selectionWorld) merge(environment string) call {
	return w.job("deploy", "deploy-"+environment, "push", nil)
}
