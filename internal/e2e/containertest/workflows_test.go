package containertest

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/cloudformation"
	"github.com/aws/aws-sdk-go-v2/service/sqs"

	"github.com/org/cdkd-action/internal/sandbox"
	"github.com/org/cdkd-action/internal/testutil/githubtest"
)

// testWorkflows runs the unmodified example workflows with nektos/act, an independent
// implementation of GitHub's expressions, conditions, matrices and outputs. Third-party steps
// (setup-node, configure-aws-credentials, npm, the CDK) are stubbed, and org/cdkd-action is the
// built image under its release name.
//
// act sends no signals, so it cannot cancel a Docker action.
func testWorkflows(t *testing.T) {
	w := newWorkflows(t)
	w.write(t, "bin/jq", "#!/bin/sh\ncat >'"+w.home+"/jq'\n")

	alone := w.repository(t, "alone")
	w.run(t, alone, "deploy-on-merge.yml", "push", "{}")
	var outputs map[string]map[string]string
	if err := json.Unmarshal(w.readByJQ(t), &outputs); err != nil {
		t.Fatal(err)
	}
	url := outputs["Alone"]["Url"]
	if url == "" {
		t.Fatalf("a later step read the outputs %v; want Alone.Url", outputs)
	}

	w.run(t, alone, "drift-on-schedule.yml", "schedule", "{}")
	if _, err := sqs.NewFromConfig(w.Config()).SetQueueAttributes(t.Context(), &sqs.SetQueueAttributesInput{
		QueueUrl: &url, Attributes: map[string]string{"VisibilityTimeout": "17"},
	}); err != nil {
		t.Fatal(err)
	}
	if log, err := w.act(t, alone, "drift-on-schedule.yml", "schedule", "{}"); err == nil {
		t.Errorf("drift-on-schedule.yml finds no drift:\n%s", log)
	}
	if issues := w.hub.Issues(repository); len(issues) != 1 || !strings.Contains(issues[0].Title, "Alone") || !strings.Contains(issues[0].Body, "+ VisibilityTimeout: 17") {
		t.Errorf("drift-on-schedule.yml left the issues %+v; want one about VisibilityTimeout", issues)
	}

	reviewed := w.repository(t, "cdk.out")
	w.hub.Open(repository, 7, pullHead)

	w.run(t, reviewed, "diff-on-pull-request.yml", "pull_request", pullRequest(7, "opened", repository))
	w.wantComment(t, 7, `### Plan: 23 to create in 2 stacks`)

	group := fmt.Sprintf(`{"merge_group": {"head_ref": "refs/heads/gh-readonly-queue/main/pr-7-%s"}}`, strings.Repeat("0", 40))
	w.run(t, reviewed, "merge-queue.yml", "merge_group", group)

	// A merged commit whose plan differs from the reviewed plan must not be deployed.
	other := w.repository(t, "cdk.out.changed")
	w.hub.Merge(repository, other.commit, 7)
	if log, err := w.act(t, other, "deploy-reviewed.yml", "push", "{}"); err == nil || !strings.Contains(log, "differs from the plan reviewed on "+repository+"#7") {
		t.Fatalf("deploy-reviewed.yml deploys what was not reviewed: %v\n%s", err, log)
	}
	w.hub.Merge(repository, reviewed.commit, 7)
	w.run(t, reviewed, "deploy-reviewed.yml", "push", "{}")

	w.run(t, w.repository(t, "three"), "diff-matrix.yml", "pull_request", pullRequest(8, "opened", repository))
	w.wantComment(t, 8, `### Plan: 1 to create`, "`Network`", "`Storage`", "`Orders`")

	if _, err := cloudformation.NewFromConfig(w.Config()).CreateStack(t.Context(), &cloudformation.CreateStackInput{
		StackName: new("Legacy"), TemplateBody: new(`{"Resources": {"Queue": {"Type": "AWS::SQS::Queue", "Properties": {"QueueName": "legacy"}}}}`),
	}); err != nil {
		t.Fatal(err)
	}
	w.assembly(t, "legacy", "Legacy")
	w.run(t, w.repository(t, "legacy"), "diff-against-cloudformation.yml", "pull_request", pullRequest(9, "opened", repository))
	w.wantComment(t, 9, "CloudFormation", "1 to replace", "QueueName")

	before := len(w.Log())
	log := w.run(t, w.repository(t, "cdk.out", "cdk.out.changed"), "diff-of-forks.yml", "pull_request", pullRequest(10, "opened", "someone/shop"))
	if !strings.Contains(log, "Plan: 2 to update in `ShopOrders`") {
		t.Errorf("want diff-of-forks.yml to report two updates:\n%s", log)
	}
	if after := len(w.Log()); after != before {
		t.Errorf("diff-of-forks.yml sent AWS %d requests; want none", after-before)
	}

	all, err := filepath.Glob(filepath.Join(root, "examples", "workflows", "*.yml"))
	// Count this workflow as tested, because init generates the same file and testPreviews runs it.
	w.ran = append(w.ran, "pull-request-environments.yml")
	if err != nil || len(all) != len(w.ran) {
		t.Errorf("found %d workflows, but %d ran: %q, %v; want all", len(all), len(w.ran), w.ran, err)
	}
}

const (
	repository = "org/shop"
	pullHead   = "1111111111111111111111111111111111111111"
)

func pullRequest(number int, action, head string) string {
	return fmt.Sprintf(`{"action": %q, "number": %d, "pull_request": {"number": %[2]d,
		"head": {"ref": "change", "sha": %q, "repo": {"full_name": %q}},
		"base": {"ref": "main", "repo": {"full_name": %q}}}}`, action, number, pullHead, head, repository)
}

// push starts a run for a new head of a pull request, and returns its event.
func (w *workflows) push(number int, from, head string) string {
	w.hub.Propose(repository, number, from, head)
	return strings.Replace(pullRequest(number, "synchronize", from), pullHead, head, 1)
}

// workflows is the environment of the example workflows: a sandbox, a GitHub server and a home
// directory.
type workflows struct {
	*awsAccount
	hub    *githubtest.Server
	home   string
	issuer string   // URL of the OIDC issuer, after initialize
	jobEnv []string // extra variables for every job

	// After addAccount, front is the URL that serves every account.
	front  string
	others map[string]*sandbox.Sandbox // by ID

	mu   sync.Mutex
	ran  []string
	runs int
}

func newWorkflows(t *testing.T) *workflows {
	t.Helper()
	return newWorkflowsIn(t, newAccount(t))
}

func newWorkflowsIn(t *testing.T, a *awsAccount) *workflows {
	t.Helper()
	if _, err := exec.LookPath("act"); err != nil {
		t.Skip("needs act: go install github.com/nektos/act@v0.2.89")
	}
	w := &workflows{awsAccount: a, home: mountedDir(t)}
	w.hub = w.onPullRequest(t)
	w.S3.AddBucket("cdkd-state-"+account, region, "")
	// act 0.2.89 closes the terminal of a failed step without reading the rest of its output. A step
	// cannot tell when act has read it, so a failed shell waits before it exits.
	bash, err := exec.LookPath("bash")
	if err != nil {
		t.Fatal(err)
	}
	w.write(t, "bin/bash", "#!/bin/sh\n'"+bash+"' \"$@\" && exit\nstatus=$?\nsleep 1\nexit $status\n")
	w.write(t, "bin/npm", "#!/bin/sh\nexit 0\n")
	// This stub of "npx cdk synth … --output DIR" copies a prepared assembly to DIR. The file
	// "assembly" in the checkout says which.
	w.write(t, "bin/npx", `#!/bin/sh
for word; do
	case $last in --output) to=$word ;; esac
	last=$word
done
cp -r "`+w.home+`/assemblies/$(cat assembly)" "$to"
`)
	w.write(t, "setup-node/action.yml", `name: node
inputs: {node-version: {}, cache: {}, package-manager-cache: {}, key: {}, path: {}}
runs: {using: composite, steps: [{run: "true", shell: sh}]}
`)
	// These stubs of actions/cache/restore and actions/cache/save keep only the keys.
	w.write(t, "setup-node/restore/action.yml", `name: restore
inputs: {key: {}, path: {}, lookup-only: {}}
outputs:
  cache-hit: {value: "${{ steps.find.outputs.hit }}"}
  cache-primary-key: {value: "${{ inputs.key }}"}
runs: {using: composite, steps: [{id: find, run: '[ ! -e "`+w.home+`/${{ inputs.key }}" ] || echo hit=true >>"$GITHUB_OUTPUT"', shell: sh}]}
`)
	w.write(t, "setup-node/save/action.yml", `name: save
inputs: {key: {}, path: {}}
runs: {using: composite, steps: [{run: 'touch "`+w.home+`/${{ inputs.key }}"', shell: sh}]}
`)
	// This stub of actions/checkout runs only for steps that set ref. For other checkout steps, act
	// copies the working tree itself. It points the manual job, which may download nothing, at the token issuer.
	w.write(t, "checkout/action.yml", `name: checkout
inputs: {ref: {}, persist-credentials: {}, fetch-depth: {}}
runs:
  using: composite
  steps:
    - shell: sh
      run: |
        git clone --quiet "`+w.home+`/app" . && git checkout --quiet "${{ inputs.ref || github.sha }}"
        [ "$GITHUB_JOB" != run ] || echo "ACTIONS_ID_TOKEN_REQUEST_URL=$ISSUER/token?job=run&ref=$GITHUB_REF&environment=${{ github.event.inputs.environment }}" >>"$GITHUB_ENV"
`)
	w.write(t, "upload/action.yml", `name: upload
inputs: {name: {}, path: {}, overwrite: {}, retention-days: {}}
runs: {using: composite, steps: [{run: 'install -D -m 644 -t "`+w.home+`/artifacts/$RUN/${{ inputs.name }}" "${{ inputs.path }}"', shell: sh}]}
`)
	// act issues no OIDC tokens, so this stub of actions/download-artifact also points the job at
	// the test's token issuer. As on GitHub, a fork gets no token.
	w.write(t, "download/action.yml", `name: download
inputs: {name: {}, path: {}, run-id: {}, github-token: {}}
runs:
  using: composite
  steps:
    - shell: sh
      run: |
        cp "`+w.home+`/artifacts/${{ inputs.github-token && inputs.run-id || env.RUN }}/${{ inputs.name }}"/* "${{ inputs.path }}"
        [ "${{ github.event.pull_request.head.repo.full_name || github.repository }}" = "${{ github.repository }}" ] || exit 0
        [ -z "$ISSUER" ] || echo "ACTIONS_ID_TOKEN_REQUEST_URL=$ISSUER/token?job=$GITHUB_JOB&ref=$GITHUB_REF&environment=${{ github.event.inputs.environment }}" >>"$GITHUB_ENV"
`)
	w.write(t, "credentials/action.yml", `name: credentials
inputs: {role-to-assume: {required: true}, aws-region: {required: true}}
runs:
  using: composite
  steps:
    - shell: sh
      run: |
        [ -n "${{ inputs.role-to-assume }}" ] && [ "${{ inputs.aws-region }}" = `+region+` ] && cat >>"$GITHUB_ENV" <<'END'
`+indented(slices.DeleteFunc(w.Env(), func(kv string) bool { return strings.HasSuffix(kv, "=") }))+`        END
`)
	w.pinImage(t, "action.yml")
	w.pinImage(t, "slim/action.yml")
	w.copyComposite(t, "synth")
	w.copyComposite(t, "assembly")
	for _, name := range []string{"cdk.out", "cdk.out.changed"} {
		if err := os.CopyFS(filepath.Join(w.home, "assemblies", name), os.DirFS(filepath.Join(root, "examples", "shop", name))); err != nil {
			t.Fatal(err)
		}
	}
	w.assembly(t, "alone", "Alone")
	w.assembly(t, "three", "Network", "Storage", "Orders")
	return w
}

// pinImage copies one of this repository's action.yml files to where act finds it, and points the
// copy at the image under test.
func (w *workflows) pinImage(t *testing.T, name string) {
	t.Helper()
	action, err := os.ReadFile(filepath.Join(root, name))
	if err != nil {
		t.Fatal(err)
	}
	w.write(t, "cdkd-action/"+name, regexp.MustCompile(`(?m)^  image: .+`).ReplaceAllString(string(action), "  image: docker://"+slim))
}

// copyComposite copies a composite action to where act finds it. The copy names other actions by
// their major version, as the stubs are registered.
func (w *workflows) copyComposite(t *testing.T, dir string) {
	t.Helper()
	if err := os.CopyFS(filepath.Join(w.home, "cdkd-action", dir), os.DirFS(filepath.Join(root, dir))); err != nil {
		t.Fatal(err)
	}
	action := readTrimmed(t, filepath.Join(root, dir, "action.yml"))
	w.write(t, "cdkd-action/"+dir+"/action.yml", regexp.MustCompile(`@[0-9a-f]{40} # (v\d+).*`).ReplaceAllString(action, "@$1"))
}

func indented(lines []string) string {
	return "        " + strings.Join(lines, "\n        ") + "\n"
}

func (w *workflows) write(t *testing.T, name, text string) {
	t.Helper()
	path := filepath.Join(w.home, name)
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(text), 0o755); err != nil {
		t.Fatal(err)
	}
}

// assembly writes a cloud assembly with one queue per stack.
func (w *workflows) assembly(t *testing.T, name string, stacks ...string) {
	t.Helper()
	artifacts := map[string]any{}
	for i, s := range stacks {
		file := fmt.Sprintf("stack%d.json", i)
		w.write(t, "assemblies/"+name+"/"+file, `{"Resources": {"Queue": {"Type": "AWS::SQS::Queue"}}, "Outputs": {"Url": {"Value": {"Ref": "Queue"}}}}`)
		artifacts[s] = map[string]any{"type": "aws:cloudformation:stack", "environment": "aws://unknown-account/unknown-region", "properties": map[string]string{"templateFile": file}}
	}
	manifest, err := json.Marshal(map[string]any{"version": "48.0.0", "artifacts": artifacts})
	if err != nil {
		t.Fatal(err)
	}
	w.write(t, "assemblies/"+name+"/manifest.json", string(manifest))
}

// A checkout is a clone of the repository.
type checkout struct{ dir, commit string }

func newCheckout(t *testing.T, dir string) checkout {
	t.Helper()
	c := checkout{dir: dir}
	c.git(t, "init", "--quiet", "--initial-branch", "main")
	c.git(t, "remote", "add", "origin", "https://github.com/"+repository+".git")
	return c
}

func (c *checkout) git(t *testing.T, args ...string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "git", append([]string{"-C", c.dir, "-c", "user.name=n", "-c", "user.email=e@example.com"}, args...)...)
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("git %q: %v\n%s", args, err, out)
	}
	return strings.TrimSpace(string(out))
}

func (c *checkout) commitAll(t *testing.T, message string) {
	t.Helper()
	c.git(t, "add", ".")
	c.git(t, "commit", "--quiet", "--message", message)
	c.commit = c.git(t, "rev-parse", "HEAD")
}

// repository creates a checkout with the example workflows and one commit per assembly.
func (w *workflows) repository(t *testing.T, assemblies ...string) checkout {
	t.Helper()
	dir := mountedDir(t)
	if err := os.CopyFS(filepath.Join(dir, ".github", "workflows"), os.DirFS(filepath.Join(root, "examples", "workflows"))); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"cdk.json", "package.json"} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte("{}"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	c := newCheckout(t, dir)
	for _, a := range assemblies {
		if err := os.WriteFile(filepath.Join(dir, "assembly"), []byte(a+"\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		c.commitAll(t, a)
	}
	return c
}

// run runs a workflow that must succeed, and returns its log.
func (w *workflows) run(t *testing.T, c checkout, workflow, event, payload string) string {
	t.Helper()
	log, err := w.act(t, c, workflow, event, payload)
	if err != nil {
		t.Fatalf("%s on %s: %v\n%s", workflow, event, err, log)
	}
	return log
}

func (w *workflows) act(t *testing.T, c checkout, workflow, event, payload string) (string, error) {
	t.Helper()
	w.mu.Lock()
	w.runs++
	id := fmt.Sprint(w.runs)
	run := githubtest.Run{ID: w.runs, Path: ".github/workflows/" + workflow, Event: event, From: repository, Branch: "main", Commit: c.commit}
	if !slices.Contains(w.ran, workflow) {
		w.ran = append(w.ran, workflow)
	}
	w.mu.Unlock()
	w.write(t, id+"/event.json", payload)
	// act ignores a workflow's permissions, so read them here and have the fake GitHub server
	// enforce them.
	text, err := os.ReadFile(filepath.Join(c.dir, ".github", "workflows", workflow))
	if err != nil {
		t.Fatal(err)
	}
	file, err := githubtest.ReadWorkflow(text)
	if err != nil {
		t.Fatalf("%s: %v", workflow, err)
	}
	for _, job := range file.Jobs {
		for scope, access := range job.Permissions {
			if file.Permissions[scope] != "write" { // all jobs share one token
				file.Permissions[scope] = access
			}
		}
	}
	// act names containers after the workflow, so concurrent runs need different names.
	text = bytes.Replace(text, []byte("\nname: "), []byte("\nname: "+rand.Text()[:8]+" "), 1)
	// Remove "queue: max" from concurrency groups, because act does not support that key.
	w.write(t, id+"/"+workflow, regexp.MustCompile(`(?m)^ +queue: max.*\n|, queue: max`).ReplaceAllString(string(text), ""))
	w.hub.Grant(token, githubtest.Actions, file.Permissions)
	// Give the steps a minimal environment.
	cache := filepath.Join(w.home, ".cache", "act")
	env := []string{"HOME=" + w.home, "PATH=" + filepath.Join(w.home, "bin") + ":" + os.Getenv("PATH")}
	for _, name := range []string{"DOCKER_HOST", "DOCKER_CONFIG"} {
		if v, ok := os.LookupEnv(name); ok {
			env = append(env, name+"="+v)
		}
	}
	args := []string{event, "--workflows", filepath.Join(w.home, id, workflow), "--eventpath", filepath.Join(w.home, id, "event.json"),
		"--platform", "ubuntu-latest=-self-hosted", "--pull=false", "--no-cache-server", "--action-cache-path", cache,
		// The jobs of a called workflow write to one map of secrets, which can crash act 0.2.89 if they run at once.
		"--concurrent-jobs", "1",
		// act keeps output and summary files on the host, so mount them.
		"--container-options", "--network host --volume " + cache + ":" + cache,
		"--secret", "GITHUB_TOKEN=" + token, "--env", "GITHUB_API_URL=" + w.hub.URL, "--env", "GITHUB_GRAPHQL_URL=" + w.hub.GraphQL,
		"--env", "RUN=" + id, "--env", "AWS_EC2_METADATA_DISABLED=true"}
	for _, kv := range w.jobEnv {
		args = append(args, "--env", kv)
	}
	if m := regexp.MustCompile(`"head_ref": "(.*?)"`).FindStringSubmatch(payload); m != nil {
		args = append(args, "--env", "GITHUB_REF="+m[1])
	}
	for action, dir := range map[string]string{
		"org/cdkd-action@v1": "cdkd-action", "actions/setup-node@v5": "setup-node", "aws-actions/configure-aws-credentials@v6": "credentials",
		"actions/upload-artifact@v6": "upload", "actions/download-artifact@v7": "download", "actions/cache@v5": "setup-node", "actions/checkout@v5": "checkout",
	} {
		args = append(args, "--local-repository", action+"="+filepath.Join(w.home, dir))
	}
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	cmd := exec.CommandContext(ctx, "act", args...)
	var out bytes.Buffer
	cmd.Dir, cmd.Env, cmd.Stdout, cmd.Stderr, cmd.WaitDelay = c.dir, env, &out, &out, 10*time.Second
	err = cmd.Run()
	artifacts, _ := os.ReadDir(filepath.Join(w.home, "artifacts", id)) // absent if the run uploaded nothing
	for _, artifact := range artifacts {
		run.Artifacts = append(run.Artifacts, artifact.Name())
	}
	w.hub.AddRun(run)
	if strings.Contains(out.String(), token) {
		t.Errorf("%s: the token is in the log", workflow)
	}
	return out.String(), err
}

// readByJQ returns the input that a step passed to the jq stub.
func (w *workflows) readByJQ(t *testing.T) []byte {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(w.home, "jq"))
	if err != nil {
		t.Fatal(err)
	}
	return text
}

func (w *workflows) wantComment(t *testing.T, number int, texts ...string) {
	t.Helper()
	all := ""
	for _, c := range w.hub.Comments(repository, number) {
		all += c.Body + "\n"
	}
	for _, text := range texts {
		if !strings.Contains(all, text) {
			t.Errorf("the comments on pull request %d lack %q:\n%s", number, text, all)
		}
	}
}
