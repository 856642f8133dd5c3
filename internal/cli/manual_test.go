package cli

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/org/cdkd-action/ci"
	"github.com/org/cdkd-action/internal/environments"
	"github.com/org/cdkd-action/internal/request"
	"github.com/org/cdkd-action/internal/sandbox"
)

// A manualWorld runs the steps of the manual workflow, and reads their outputs.
type manualWorld struct {
	*targetWorld
	branch  string
	broken  string            // a commit that does not synthesize
	inputs  map[string]string // further inputs of manual run
	outputs map[string]string // of the latest step
	apps    map[string]string // by commit
}

func manuallyInBothLayouts(t *testing.T, test func(w *manualWorld)) {
	inBothLayouts(t, func(target *targetWorld) { test(newManualWorld(target)) })
}

func newManualWorld(target *targetWorld) *manualWorld {
	w := &manualWorld{targetWorld: target, branch: "main", inputs: map[string]string{}, apps: map[string]string{}}
	w.mergeWith("Handle")
	return w
}

// mergeWith merges a pull request that gives every stack these resources, and returns its commit. The number of
// the pull request is 100 plus that of the commit.
func (w *manualWorld) mergeWith(resources string) string {
	w.push()
	w.hub.Open(repository, 100+w.commits, "head")
	w.hub.Merge(repository, w.commit, 100+w.commits)
	w.apps[w.commit] = resources
	w.synthesize(w.commit)
	return w.commit
}

func (w *manualWorld) synthesize(commit string) {
	w.resources = func(stack string) string {
		var members []string
		for id := range strings.FieldsSeq(w.apps[commit]) {
			member := handleJSON(stack, id)
			if id == "Jobs" {
				member = `"Jobs": {"Type": "AWS::SNS::Topic", "DependsOn": "Third"}`
			}
			members = append(members, member)
		}
		return strings.Join(members, ",")
	}
	w.declare(namedByEnvironment)
}

var stepOutput = regexp.MustCompile(`(?m)^(.+)<<.+\n(.*)\n`)

// do runs one step, and keeps the state that it leaves.
func (w *manualWorld) do(step ci.Name, target, line string) effect {
	c := w.step("workflow_dispatch", string(step), target).and("request", line)
	if step == ci.ManualCheck {
		delete(c.with, "app")
	} else {
		maps.Copy(c.with, w.inputs)
	}
	w.write("outputs", "")
	c.env = append(c.env, "GITHUB_OUTPUT="+filepath.Join(w.dir, "outputs"), "GITHUB_REF=refs/heads/"+w.branch,
		"GITHUB_WORKFLOW_REF="+repository+"/.github/workflows/cdkd-manual-infra.yml@refs/heads/"+w.branch, "GITHUB_EVENT_PATH="+filepath.Join(w.dir, "dispatch.json"))
	w.write("dispatch.json", `{"repository": {"default_branch": "main"}}`)
	e := w.try(c)
	clear(w.objects)
	for _, o := range w.aws.S3.Objects(w.bucket) {
		w.objects[o.Key] = o.Body
	}
	text, err := os.ReadFile(filepath.Join(w.dir, "outputs"))
	w.must(err)
	w.outputs = map[string]string{}
	for _, m := range stepOutput.FindAllStringSubmatch(string(text), -1) {
		w.outputs[m[1]] = m[2]
	}
	return e
}

// start runs the workflow's jobs, and returns the effect of the last one, which must match the pattern.
func (w *manualWorld) start(target, line string, passes bool, pattern string) effect {
	w.t.Helper()
	file := w.readFile()
	w.remove("cdk.out", "source")
	e := w.do(ci.ManualCheck, target, line)
	if e.written != nil || len(e.synthesized) > 0 {
		w.t.Errorf("the check of %q wrote to %q, or ran the app", line, e.written)
	}
	if w.outputs["next"] == string(request.Synth) {
		if w.outputs["commit"] == w.broken {
			w.t.Fatalf("%s needs a commit that does not synthesize", line)
		}
		w.synthesize(w.outputs["commit"])
		w.writeFile(file)
	}
	if w.outputs["next"] != "" {
		e = w.do(ci.ManualRun, target, line)
	}
	if (e.code == 0) != passes || !regexp.MustCompile("(?s)"+pattern).MatchString(e.log) {
		w.t.Fatalf("%s: exit code %d; want to pass: %t, with %q:\n%s", line, e.code, passes, pattern, e.log)
	}
	w.t.Log(e.log)
	if !passes && (e.written != nil || w.outputs["released"] == "true") {
		w.t.Errorf("%s failed, but wrote to %q with the outputs %v", line, e.written, w.outputs)
	}
	return e
}

// release requires that a request releases prod, and that its stack then has these resources.
func (w *manualWorld) release(line, resources string) {
	w.t.Helper()
	w.start("prod", line, true, "")
	w.wantResources(resources)
	if w.outputs["released"] != "true" {
		w.t.Errorf("%s: released is %q", line, w.outputs["released"])
	}
}

func (w *manualWorld) wantResources(want string) {
	w.t.Helper()
	var stored struct{ Resources map[string]json.RawMessage }
	w.must(json.Unmarshal(w.objects["cdkd/Api-prod/us-east-1/state.json"], &stored))
	if got := strings.Join(slices.Sorted(maps.Keys(stored.Resources)), " "); got != want {
		w.t.Errorf("prod has the resources %s, want %s", got, want)
	}
}

var printedRequest = regexp.MustCompile(`gh workflow run cdkd-manual-infra.yml -f environment=\w+ -f command='([^']+)'`)

// stopped requires that a request for prod fails, and returns the one that it advises.
func (w *manualWorld) stopped(line, pattern string) string {
	w.t.Helper()
	return printedRequest.FindStringSubmatch(w.start("prod", line, false, pattern+".*"+printedRequest.String()).log)[1]
}

func (w *manualWorld) wantRefusedByCheck(line, pattern string) {
	w.t.Helper()
	w.start("prod", line, false, pattern)
	if w.outputs["next"]+w.outputs["commit"]+w.outputs["released"] != "" {
		w.t.Errorf("%s passed the check: %v", line, w.outputs)
	}
}

func (w *manualWorld) wantResults(commit, n int) {
	w.t.Helper()
	if got := w.hub.Comments(repository, 100+commit); len(got) != n {
		w.t.Errorf("pull request %d has %d comments, want %d", 100+commit, len(got), n)
	}
}

func TestManualCheckRefusesUnlistedRequestsWithoutCallingAnything(t *testing.T) {
	w := newManualWorld(newTargetWorld(t, false))
	for _, line := range []string{
		"deploy --app x", "deploy --role-arn x", "rollback Api --yes --state-bucket x", "deploy -c env=dev", "deploy --parameters A=b",
		"deploy --allow-older-commit", "deploy --no-rollback", "deploy --yes --replace", "state destroy Api --yes",
		"state orphan Api --yes --resource ''", "deploy\n--yes", "deploy dev/Api", "force-unlock dev/Api",
	} {
		w.wantRefusedByCheck(line, "::error")
		if len(w.aws.Log())+len(w.hub.Requests()) > 0 {
			t.Errorf("%q sent requests", line)
		}
	}
	w.start("dev", "deploy --yes", false, `releases only an environment with "deploy": "manual".*-f command=deploy`)
	w.start("prod", "help", true, `state destroy STACK \[--approved-plan DIGEST\]`)
}

var (
	plainOutput     = regexp.MustCompile(`^([0-9a-f]*|synth|run|no-change|failed|input|false)$`)
	forgedCommand   = regexp.MustCompile(`(?m)^\s*(::error::|##\[error\])forged`)
	ignoredByRunner = regexp.MustCompile(`(?ms)^::stop-commands::.*?^::[A-Z0-9]+::$`)
)

func TestRequestStaysText(t *testing.T) {
	w := newManualWorld(newTargetWorld(t, false))
	for _, text := range []string{"$(touch ran)", "`touch ran`", "${{ secrets.KEY }}", "::error::forged", "%0A::error::forged", "##[error]forged"} {
		for _, line := range []string{"%s", "deploy '%s'", "deploy '--%s'", "deploy --recreate '%s'", "deploy --commit '%s'", "events '%s'", "rollback '%s' --yes"} {
			line = fmt.Sprintf(line, text)
			log := w.do(ci.ManualCheck, "prod", line).log
			for name, value := range w.outputs {
				if !plainOutput.MatchString(value) {
					t.Errorf("%s: the output %s is %q", line, name, value)
				}
			}
			log += w.do(ci.ManualRun, "prod", line).log
			_, err := os.Stat(filepath.Join(w.dir, "ran"))
			if err == nil || forgedCommand.MatchString(ignoredByRunner.ReplaceAllString(log, "")) {
				t.Errorf("%s was interpreted:\n%s", line, log)
			}
		}
	}
}

func TestManualCheckAnswersWhatOnlyReadsAndHandsOverTheRest(t *testing.T) {
	manuallyInBothLayouts(t, func(w *manualWorld) {
		w.deploy(namedByEnvironment)
		if log := w.start("prod", "state list", true, "Api-prod").log; strings.Contains(log, "Api-dev") {
			w.t.Errorf("prod lists dev's stack:\n%s", log)
		}
		w.start("prod", "events Api-prod", true, "deploy")
		digest, asked := strings.Repeat("ab", 16), len(w.hub.Requests())
		for line, want := range map[string]string{
			"deploy --approved-plan " + strings.ToUpper(digest): "synth " + digest,
			"deploy --yes --commit " + w.commit:                 "synth ",
			"state destroy Old --approved-plan " + digest:       "synth ",
			"rollback Api-prod --yes":                           "run ",
		} {
			e := w.do(ci.ManualCheck, "prod", line)
			if got := w.outputs["next"] + " " + w.outputs["approved-plan"]; got != want || w.outputs["commit"] != w.commit {
				w.t.Errorf("%s: got %v, want %q:\n%s", line, w.outputs, want, e.log)
			}
			if len(w.aws.Log()) > 0 || len(w.hub.Requests()) > asked {
				w.t.Errorf("the check of %q sent requests", line)
			}
		}
	})
}

func TestRepairsAndUndoWorkWithoutTheAppAndGitHub(t *testing.T) {
	manuallyInBothLayouts(t, func(w *manualWorld) {
		good := w.commit
		w.release("deploy --yes", "Handle")
		w.mergeWith("Handle Second")
		w.release("deploy --yes", "Handle Second")
		w.mergeWith("Handle Second Third Jobs")
		w.aws.AddFault(sandbox.Fault{Action: "CreateTopic", Status: http.StatusBadRequest, Code: "InvalidParameter"})
		w.inputs["rollback"] = "false"
		w.do(ci.ManualRun, "prod", "deploy --yes")
		w.wantResources("Handle Second Third")
		if w.outputs["released"] != "false" {
			w.t.Errorf("after a failure, released is %q", w.outputs["released"])
		}
		w.broken = w.mergeWith("Handle")
		w.hub.Fail(http.StatusForbidden)

		w.lock("Api-prod/us-east-1")
		if e := w.start("prod", "force-unlock Api-prod", true, ""); !slices.Equal(e.written, []string{"Api-prod/us-east-1"}) {
			w.t.Errorf("force-unlock wrote to %q", e.written)
		}
		w.start("prod", "rollback Api-prod --yes", true, "")
		w.wantResources("Handle Second")
		w.release(w.stopped("deploy --commit "+good, "Second"), "Handle")
	})
}

func TestReleaseThatNoPullRequestShowedIsDeployedByThePrintedApproval(t *testing.T) {
	manuallyInBothLayouts(t, func(w *manualWorld) {
		w.inputs["require-reviewed-plan"] = "true"
		w.release(w.stopped("deploy --yes", "no reviewed plan"), "Handle")
		w.mergeWith("Handle Second")
		w.release(w.stopped("deploy --yes", "no reviewed plan"), "Handle Second")
	})
}

func TestApprovalDeploysThePlannedCommitAfterTheBranchHasMoved(t *testing.T) {
	manuallyInBothLayouts(t, func(w *manualWorld) {
		w.release("deploy --yes", "Handle")
		planned := w.mergeWith("Handle Second")
		approval := w.stopped("deploy", "needs approval")
		w.wantResults(2, 0)
		w.mergeWith("Handle Second Third")

		w.apps[planned] = "Handle Third" // the app does not synthesize the same plan again
		if again := w.stopped(approval, "the approved plan is"); again == approval || !strings.Contains(again, planned) {
			w.t.Errorf("after %s, got %s", approval, again)
		}
		w.apps[planned] = "Handle Second"
		w.release(approval, "Handle Second")
		w.wantResults(2, 1)
		w.wantResults(3, 0)
	})
}

func TestPlanWithoutChangesIsNoRelease(t *testing.T) {
	manuallyInBothLayouts(t, func(w *manualWorld) {
		w.release("deploy --yes", "Handle")
		w.mergeWith("Handle")
		w.start("prod", "deploy", true, "No changes")
		if w.outputs["released"] != "false" {
			w.t.Errorf("released is %q", w.outputs["released"])
		}
		w.wantResults(2, 0)
		w.release("deploy --yes", "Handle")
	})
}

func TestManualCheckRefusesACommitThatWasNeverTheBranch(t *testing.T) {
	manuallyInBothLayouts(t, func(w *manualWorld) {
		unmerged, unknown := strings.Repeat("e", 40), strings.Repeat("f", 40)
		w.hub.Push("topic", unmerged, w.commit)
		w.push()
		middle := w.commit
		w.push()
		last := w.commit
		w.hub.Rebase(repository, 50, middle, last)
		w.apps[last] = "Handle Second"
		w.mergeWith("Handle Second Third")
		deployOfDev := w.merge("dev")
		deployOfDev.env = append(deployOfDev.env, "GITHUB_SHA="+unmerged)
		w.keep(deployOfDev)

		w.wantRefusedByCheck("deploy --yes --commit "+unmerged, "not a merged commit of main")
		w.wantRefusedByCheck("deploy --commit "+unknown, "could not compare")
		w.wantRefusedByCheck("deploy --yes --commit "+middle, "in the middle of pull request 50, which was merged as "+last)
		w.synthesize(w.commit)
		if e := w.do(ci.ManualRun, "prod", "deploy --yes --commit "+middle); e.code == 0 || e.written != nil {
			w.t.Errorf("manual run relies on the check:\n%s", e.log)
		}
		w.release("deploy --yes --commit "+last, "Handle Second")
	})
}

func TestGoingBackNeedsADeployedCommitAndADigest(t *testing.T) {
	manuallyInBothLayouts(t, func(w *manualWorld) {
		v1 := w.commit
		skipped, v2 := w.mergeWith("Handle Third"), w.mergeWith("Handle Second")
		w.mergeWith("Handle Second Third")
		w.release("deploy --yes --commit "+v1, "Handle")
		w.release("deploy --yes --commit "+v2, "Handle Second")
		w.start("prod", "deploy --commit "+skipped, false, "is older than.*no successful deploy of commit")

		w.stopped("deploy --yes --commit "+v1, "is older than")
		w.hub.Fail(http.StatusForbidden)
		w.stopped("deploy --yes --commit "+w.commit, "cannot determine whether")
		plan := w.stopped("deploy --yes --commit "+v1, "cannot determine whether")
		w.hub.Fail(0)
		before := w.hub.Comments(repository, 101)
		w.release(w.stopped(plan, "needs approval"), "Handle")
		if after := w.hub.Comments(repository, 101); fmt.Sprint(after) != fmt.Sprint(before) {
			w.t.Errorf("the undo commented: %v", after)
		}
	})
}

func TestUndoReachesACommitFromBeforeTheFileOnlyWithStages(t *testing.T) {
	manuallyInBothLayouts(t, func(w *manualWorld) {
		old, file := w.commit, w.readFile()
		beforeTheFile := func() {
			w.synthesize(old)
			if !w.staged {
				w.declareTopLevel("Api-prod")
			}
			w.remove(environments.File)
		}
		beforeTheFile()
		w.keep(w.merge("").and("stacks", "**"))
		w.mergeWith("Handle Second")
		w.release("deploy --yes", "Handle Second")
		if w.staged {
			w.release(w.stopped("deploy --commit "+old, "needs approval"), "Handle")
			return
		}
		beforeTheFile()
		w.writeFile(file)
		w.wantRefused(w.request("prod", "deploy --commit "+old), "merge a revert")
	})
}

func TestAnotherCommitLeavesOutOnlyADependencyThatIsAhead(t *testing.T) {
	w := newManualWorld(newTargetWorld(t, true))
	declare := func() {
		w.declareTopLevel("Shared", "Api>Shared", "Dev>Shared")
		w.writeFile([]environments.Environment{{Name: "dev", Stacks: []string{"Dev"}}, {Name: "prod", Stacks: []string{"Api"}, Deploy: environments.Manual}})
	}
	run := func(line string) effect { return w.do(ci.ManualRun, "prod", line) }
	approval := func(line string) string { return printedRequest.FindStringSubmatch(run(line).log)[1] }
	declare()
	v1 := w.commit
	w.push()
	w.wantUsed(run("deploy --yes --commit "+v1).written, "Api Shared")

	w.mergeWith("Handle Second")
	declare()
	planned := approval("deploy")
	w.push()
	w.wantUsed(run(planned).written, "Api Shared")

	v3 := w.commit
	w.push()
	w.do(ci.Deploy, "dev", "")
	w.wantUsed(run("deploy --yes --commit "+v3).written, "Api")

	w.synthesize(v1)
	declare()
	w.hub.Fail(http.StatusForbidden)
	w.wantUsed(run(approval("deploy --commit "+v1)).written, "Api")
	w.wantUsed(run(approval("deploy Shared --commit "+v1)).written, "Shared")
}

func TestReleaseOfARenamedEnvironmentAdvisesAnUpdate(t *testing.T) {
	manuallyInBothLayouts(t, func(w *manualWorld) {
		w.edit("prod", func(e *environments.Environment) { e.Name = "production" })
		w.wantRefusedByCheck("deploy --yes --commit "+w.commit, "does not declare.*init --update")
	})
}

func TestCheckOfAnEarlierCommitAcceptsOnlyAMergedOneThatIsNotOlder(t *testing.T) {
	manuallyInBothLayouts(t, func(w *manualWorld) {
		skipped, unmerged := w.commit, strings.Repeat("e", 40)
		w.mergeWith("Handle Second")
		w.release("deploy --yes", "Handle Second")
		w.hub.Push("topic", unmerged, w.commit)
		released := w.commit
		later := w.mergeWith("Handle")
		w.hub.Push("former", later, released)
		w.mergeWith("Handle")
		check := func(commit string) call {
			return w.step("workflow_dispatch", "check", "").and("stacks", w.path("prod/**")).and("earlier-commit", commit)
		}
		for _, commit := range []string{skipped, unmerged, "topic", "former", "main"} {
			w.wantRefused(check(commit), "no successful deploy of commit")
		}
		w.want(true, check(later), "may be deployed", "!was deployed")
	})
}

func TestManualRunOnAnotherBranchPrintsTheCommandWithItsRef(t *testing.T) {
	manuallyInBothLayouts(t, func(w *manualWorld) {
		w.edit("dev", func(e *environments.Environment) { e.Branch = "develop" })
		w.start("dev", "rollback Api-dev --yes", false, "gh workflow run cdkd-manual-infra.yml --ref develop -f environment=dev -f command='rollback Api-dev --yes'")
		if w.outputs["next"] != "" || len(w.aws.Log()) > 0 {
			w.t.Errorf("the run went on: %v", w.outputs)
		}
		w.branch = "develop"
		w.start("dev", "deploy", false, "--ref develop -f environment=dev -f command='deploy --commit ")
		w.wantRefusedByCheck("deploy --yes", "--ref main -f environment=prod")
	})
}

func TestPrintedRequestDestroysARemovedStack(t *testing.T) {
	manuallyInBothLayouts(t, func(w *manualWorld) {
		w.deploy("dev=Api~Api-dev prod=Api~Api-prod,Old~Old")
		w.mergeWith("Handle")
		w.release("deploy --yes", "Handle")
		w.start("prod", w.stopped("state destroy Old", "needs approval"), true, "")
		if w.objects["cdkd/Old/us-east-1/state.json"] != nil || w.outputs["released"] != "false" {
			w.t.Errorf("the stack remains, or released is %q", w.outputs["released"])
		}
	})
}

func TestManualCheckFindsADeployedCommitInAnyAccountOfItsEnvironment(t *testing.T) {
	w := newPullWorld(t)
	w.deployed("Api=Jobs", "B")
	w.write(environments.File, `{"environments": [{"name": "prod", "stacks": ["Api"]}]}`)
	w.env = append(w.env, "GITHUB_SHA="+strings.Repeat("e", 40))
	for roles, want := range map[string]bool{roleIn("A"): false, roleIn("A") + ", " + roleIn("B"): true} {
		with := map[string]string{"command": "manual check", "target": "prod", "request": "deploy --commit " + merged, "role-arn": roles}
		if log, passed := w.step(with, "workflow_dispatch"); passed != want {
			t.Errorf("with %s, the check passed: %t\n%s", roles, passed, log)
		}
	}
}

// randomRequest returns a request that is mostly well formed, so that many pass.
func randomRequest(r *rand.Rand) string {
	pick := func(list ...string) string { return list[r.IntN(len(list))] }
	rarely := func(odd, usual string) string {
		if r.IntN(12) == 0 {
			return odd
		}
		return usual
	}
	odd := func() string {
		return pick(",", "''", "'#'", "A=b", "true", "'x --app y'", "--", "\n", `"`, `\`, "$(id)", "-c", "'- dev/Api'", `'["dev/Api"]'`, "../dev/Api")
	}
	stack := func() string {
		return pick("Api", "Api-prod", "Api-dev", "Api-dev", "prod/Api", "prod/**", "dev/Api", "dev/Api/Handle", "!prod/**", "**", "*/Api", "{dev,prod}/Api", "Api-prod,Api-dev")
	}
	command := rarely(string(ci.Commands()[r.IntN(len(ci.Commands()))].Name), pick(request.Commands()...))
	words := []string{command}
	if command != "state list" && r.IntN(8) > 0 {
		words = append(words, rarely(odd(), stack()), rarely(stack(), ""))
	}
	values := map[string]string{
		"commit": merged, "approved-plan": strings.Repeat("a", 32), "take-over-from": "qa", "stack-region": "us-east-1",
		"resource": "Handle", "pending": "all", "orphan": "Handle", "recreate": "Handle", "force-stateful-recreation": "true",
	}
	names := []string{request.Commit}
	for _, in := range ci.Table() {
		names = append(names, in.Name)
	}
	for _, name := range names {
		if request.Takes(command, name) && name != request.Account && r.IntN(2) == 0 {
			words = append(words, "--"+name, rarely(odd(), values[name]))
		}
	}
	return strings.Join(append(words, rarely("--"+pick(names...)+pick("", "=true", " x"), "")), " ")
}

// inputsOfRun returns the inputs that manual run gives to the command of a request.
func inputsOfRun(t testing.TB, line string) (in *ci.Inputs) {
	env := []string{"INPUT_COMMAND=manual run", "INPUT_TARGET=prod", "INPUT_APP=cdk.out", "INPUT_REQUEST=" + line}
	program := ci.Program{Surface: ci.New(env, io.Discard, io.Discard), Run: func(_ context.Context, parsed *ci.Inputs) error {
		in = parsed
		return nil
	}}.Command()
	program.SetArgs([]string{ci.ActionCommand})
	if err := program.Execute(); err != nil {
		t.Fatalf("manual run refuses %q, which passed the check: %v", line, err)
	}
	return in
}

// requestInputs is the design of the list, apart from its code: the inputs in which each command may differ from help.
var requestInputs = map[ci.Name]string{
	ci.StateList:    "stack-region",
	ci.Events:       "stacks stack-region resource",
	ci.Deploy:       "stacks app exclusively require-approval comment yes earlier-commit approved-plan recreate force-stateful-recreation replace take-over-from",
	ci.Rollback:     "stacks stack-region yes dry-run revert-failed orphan",
	ci.ForceUnlock:  "stacks stack-region",
	ci.OrphanPaths:  "stacks app yes dry-run",
	ci.Drift:        "stacks app exclusively yes dry-run revert accept resource declared-only",
	ci.Import:       "stacks app yes dry-run resource migrate-from-cloudformation",
	ci.StateOrphan:  "stacks app stack-region yes resource pending",
	ci.StateDestroy: "stacks app stack-region approved-plan",
}

// changedInputs returns the names of the inputs in which two steps differ.
func changedInputs(a, b *ci.Inputs) (names []string) {
	for _, in := range ci.Table() {
		if in.Name != "command" && in.Name != "request" && !reflect.DeepEqual(in.Field(a), in.Field(b)) {
			names = append(names, in.Name)
		}
	}
	return names
}

// Only the app says what a pattern selects, so a request that passes the check also runs.
func TestRandomRequestsAreRefusedOrStayWithinTheListAndTheirEnvironment(t *testing.T) {
	manuallyInBothLayouts(t, func(w *manualWorld) {
		w.deploy(namedByEnvironment)
		w.mergeWith("Handle Second")
		w.lock("Api-dev/us-east-1")
		stored := maps.Clone(w.objects)
		r, help, accepted := rand.New(rand.NewPCG(1, 57)), inputsOfRun(w.t, "help"), map[ci.Name]int{}
		for range 200 {
			line := randomRequest(r)
			if w.staged {
				line = strings.NewReplacer("dev/", "Dev/", "prod/", "Prod/", "dev,prod", "Dev,Prod").Replace(line)
			}
			w.objects = maps.Clone(stored)
			e := w.do(ci.ManualCheck, "prod", line)
			if e.code != 0 {
				continue
			}
			in := inputsOfRun(w.t, line)
			accepted[in.Command]++
			for _, name := range changedInputs(help, in) {
				if !slices.Contains(strings.Fields(requestInputs[in.Command]), name) {
					w.t.Errorf("%q sets the input %s", line, name)
				}
			}
			if w.outputs["next"] != "" {
				e = w.do(ci.ManualRun, "prod", line)
			}
			showsDev := e.code == 0 && in.Traits().ReadOnly && strings.Contains(e.log, "Api-dev")
			if showsDev || slices.Contains(e.written, "Api-dev/us-east-1") {
				w.t.Errorf("%q used the stack of dev:\n%s", line, e.log)
			}
		}
		if len(accepted) < len(requestInputs)-1 {
			w.t.Errorf("too few commands passed: %v", accepted)
		}
		w.t.Log(accepted)
	})
}
