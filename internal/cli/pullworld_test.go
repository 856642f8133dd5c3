package cli

import (
	"cmp"
	"fmt"
	"maps"
	"net/http/httptest"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/org/cdkd-action/internal/sandbox"
	"github.com/org/cdkd-action/internal/testutil/githubtest"
)

// A pullWorld has the accounts A and B, and a pull request that one diff checks.
type pullWorld struct {
	*workflowWorld
	accounts []*sandbox.Sandbox
	distrust atomic.Value // the account whose role cannot be assumed
	commits  int
	fork     bool
	event    string
	inputs   map[string]string // they override those of the check
}

var accountIDs = map[string]string{"A": "111111111111", "B": "222222222222", "": "unknown-account"}

const lossLabel = "accept-data-loss"

func newPullWorld(t *testing.T) *pullWorld {
	t.Parallel()
	w := &pullWorld{workflowWorld: newWorkflowWorld(t), event: "pull_request", inputs: map[string]string{}}
	for _, id := range []string{accountIDs["A"], accountIDs["B"]} {
		account, err := sandbox.Start(t.Context(), sandbox.Options{AccountID: id})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { account.Close() })
		account.S3.AddBucket("cdkd-state-"+id, "us-east-1", "")
		w.accounts = append(w.accounts, account)
	}
	trusts := func(role string) bool { return role != w.distrust.Load() }
	front := httptest.NewServer(&sandbox.Organization{Caller: w.aws, Accounts: w.accounts, Trusts: trusts})
	t.Cleanup(front.Close)
	w.env = []string{"AWS_ENDPOINT_URL=" + front.URL, "AWS_REGION=us-east-1", "GITHUB_STEP_SUMMARY=" + filepath.Join(w.dir, "summary")}
	w.push()
	return w
}

func roleIn(account string) string { return "arn:aws:iam::" + accountIDs[account] + ":role/ci" }

// push gives the pull request a new commit.
func (w *pullWorld) push() {
	w.commits++
	from := repository
	if w.fork {
		from = "someone/shop"
	}
	w.hub.Propose(repository, pullNumber, from, fmt.Sprint("commit", w.commits))
	w.hub.Wait(time.Hour)
}

var stackSpec = regexp.MustCompile(`^(?:(\w+)@(\w?)(?:/([\w-]+))?:)?([\w-]+)(?:~([\w-]+))?=(.*)$`)

// synth writes an assembly. Each word of app is a stack, as [ENVIRONMENT@[ACCOUNT][/REGION]:]ID[~NAME]=RESOURCE,…
// Jobs is a topic, Log7 is the log group Log with that retention, and all other resources are tables.
func (w *pullWorld) synth(dir, app string) {
	if err := os.RemoveAll(filepath.Join(w.dir, dir)); err != nil {
		w.t.Fatal(err)
	}
	artifacts := map[string][]string{}
	for spec := range strings.FieldsSeq(app) {
		m := stackSpec.FindStringSubmatch(spec)
		environment, id := m[1], m[4]
		if environment != "" && artifacts[environment] == nil {
			artifacts[""] = append(artifacts[""], fmt.Sprintf(`%q: {"type": "cdkd:environment", "environment": "aws://%s/%s", "properties": {"directoryName": %[1]q}}`,
				environment, accountIDs[m[2]], cmp.Or(m[3], "unknown-region")))
		}
		artifacts[environment] = append(artifacts[environment], fmt.Sprintf(`%q: {"type": "aws:cloudformation:stack", "displayName": %[1]q,
			"environment": "aws://unknown-account/unknown-region", "properties": {"templateFile": "%[1]s.json", "stackName": %q}}`, id, cmp.Or(m[5], id)))
		var resources []string
		for name := range strings.SplitSeq(m[6], ",") {
			resources = append(resources, resourceJSON(id, name))
		}
		w.write(path.Join(dir, environment, id+".json"), `{"Resources": {`+strings.Join(resources, ",")+`}}`)
	}
	for environment, list := range artifacts {
		w.write(path.Join(dir, environment, "manifest.json"), `{"version": "48.0.0", "artifacts": {`+strings.Join(list, ",")+`}}`)
	}
}

func resourceJSON(stack, name string) string {
	body := `"AWS::DynamoDB::Table", "Properties": {"BillingMode": "PAY_PER_REQUEST",
		"KeySchema": [{"AttributeName": "id", "KeyType": "HASH"}], "AttributeDefinitions": [{"AttributeName": "id", "AttributeType": "S"}]}`
	if days, isLog := strings.CutPrefix(name, "Log"); isLog {
		name, body = "Log", `"AWS::Logs::LogGroup", "Properties": {"RetentionInDays": `+days+`}`
	} else if name == "Jobs" {
		body = `"AWS::SNS::Topic"`
	}
	return fmt.Sprintf(`%q: {"Type": %s, "Metadata": {"aws:cdk:path": "%s/%[1]s/Resource"}}`, name, body, stack)
}

// deployed deploys each stack of an app. Stacks without an account go to account.
func (w *pullWorld) deployed(app, account string) {
	w.t.Helper()
	for spec := range strings.FieldsSeq(app) {
		m := stackSpec.FindStringSubmatch(spec)
		w.synth("old", spec)
		with := map[string]string{"command": "deploy", "app": "old", "stacks": path.Join(m[1], m[4]), "role-arn": roleIn(cmp.Or(m[2], account)), "comment": "off"}
		if out, passed := w.step(with, "push"); !passed {
			w.t.Fatalf("deploy %s:\n%s", spec, out)
		}
	}
}

// propose sets both branches, and gives the check a line for each environment.
func (w *pullWorld) propose(base, head string) {
	w.synth("base/cdk.out", base)
	w.synth("cdk.out", head)
	lines := ""
	for spec := range strings.FieldsSeq(head) {
		if line := path.Join(stackSpec.FindStringSubmatch(spec)[1], "**") + "\n"; !strings.Contains(lines, line) {
			lines += line
		}
	}
	w.inputs["stacks"] = lines
}

func (w *pullWorld) step(with map[string]string, event string) (log string, passed bool) {
	w.t.Helper()
	w.write("summary", "")
	cmd := w.command(with, event, false, githubtest.Permissions{"actions": "read", "contents": "read", "pull-requests": "write"})
	from := repository
	if w.fork { // it keeps its credentials, and its token could write
		from = "someone/shop"
	}
	w.write("event.json", fmt.Sprintf(`{"action": "synchronize", "pull_request": {"number": %d, "head": {"sha": "commit%d", "repo": {"full_name": %q}}, "base": {"repo": {"full_name": %q}}}}`,
		pullNumber, w.commits, from, repository))
	out, err := cmd.CombinedOutput()
	return string(out), err == nil
}

// want runs the check, and compares its verdict. The comment, or for a run without one the summary, must
// match each pattern, unless that starts with "!".
func (w *pullWorld) want(passes bool, patterns ...string) {
	w.t.Helper()
	with := map[string]string{
		"command": "diff", "app": "cdk.out", "base-app": "base/cdk.out", "only-new-changes": "true", "comment": "changes",
		"fail-on": "data-loss, likely-to-fail", "accept-label": lossLabel, "role-arn": roleIn("A") + ", " + roleIn("B"),
	}
	maps.Copy(with, w.inputs)
	log, passed := w.step(with, w.event)
	text := w.summary()
	if comments := w.comments(); len(comments) > 0 && w.event == "pull_request" {
		text = comments[len(comments)-1]
	}
	w.t.Log(text)
	if passed != passes {
		w.t.Fatalf("the check passed: %t, want %t:\n%s", passed, passes, log)
	}
	if passed && strings.Contains(log, "::error") {
		w.t.Errorf("a check that passed has an error annotation:\n%s", log)
	}
	for _, pattern := range patterns {
		pattern, negated := strings.CutPrefix(pattern, "!")
		if regexp.MustCompile("(?s)"+pattern).MatchString(text) == negated {
			w.t.Errorf("the report matches %q: %t, want %t", pattern, negated, !negated)
		}
	}
}

func (w *pullWorld) summary() string {
	text, err := os.ReadFile(filepath.Join(w.dir, "summary"))
	if err != nil {
		w.t.Fatal(err)
	}
	return string(text)
}

func (w *pullWorld) comments() (bodies []string) {
	for _, c := range w.hub.Comments(repository, pullNumber) {
		bodies = append(bodies, c.Body)
	}
	return bodies
}

func (w *pullWorld) wantComments(n int) {
	w.t.Helper()
	if got := len(w.comments()); got != n {
		w.t.Errorf("got %d comments, want %d", got, n)
	}
}

func (w *pullWorld) label() {
	w.hub.Unlabel(repository, pullNumber, lossLabel)
	w.hub.Label(repository, pullNumber, lossLabel)
}

// deployReviewed merges the pull request, and runs the deploy job of an environment.
func (w *pullWorld) deployReviewed(environment, account string) (log string, passed bool) {
	const commit = "1111111111111111111111111111111111111111"
	w.hub.Push("main", merged, "")
	w.hub.Push("main", commit, merged)
	w.hub.Merge(repository, commit, pullNumber)
	w.env = append(w.env, "GITHUB_SHA="+commit, "GITHUB_RUN_ID=2000")
	return w.step(map[string]string{"command": "deploy", "app": "cdk.out", "stacks": environment + "/**", "role-arn": roleIn(account), "require-reviewed-plan": "true"}, "push")
}
