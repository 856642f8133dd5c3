package cli

import (
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/org/cdkd-action/ci"
)

const (
	prodsApi = "Api/us-east-1"
	ofProd   = "belongs to the environment prod"
)

// want runs a call on a copy of the state, and compares its result. Its log must match each pattern, unless
// that starts with "!".
func (w *selectionWorld) want(passes bool, c call, patterns ...string) effect {
	w.t.Helper()
	e := w.try(c)
	matches := (e.code == 0) == passes
	for _, pattern := range patterns {
		pattern, negated := strings.CutPrefix(pattern, "!")
		matches = matches && regexp.MustCompile("(?s)"+pattern).MatchString(e.log) != negated
	}
	if !matches {
		w.t.Errorf("%v: exit code %d; want to pass: %t, with %q:\n%s", c.with, e.code, passes, patterns, e.log)
	}
	return e
}

// wantRefused requires that a call fails with a message, and writes nothing.
func (w *selectionWorld) wantRefused(c call, pattern string) effect {
	w.t.Helper()
	e := w.want(false, c, pattern)
	if e.written != nil {
		w.t.Errorf("%v wrote to %q", c.with, e.written)
	}
	return e
}

func (w *selectionWorld) wantWritten(c call, stack string) {
	w.t.Helper()
	if e := w.want(true, c); !slices.Equal(e.written, []string{stack}) {
		w.t.Errorf("%v wrote to %q, want %s:\n%s", c.with, e.written, stack, e.log)
	}
}

// wantComment requires that the pull request's latest comment matches a pattern.
func (w *selectionWorld) wantComment(pattern string) {
	w.t.Helper()
	var text string
	for _, c := range w.hub.Comments(repository, pullNumber) {
		text = c.Body
	}
	if !regexp.MustCompile("(?s)" + pattern).MatchString(text) {
		w.t.Errorf("the comment does not match %q:\n%s", pattern, text)
	}
}

func inTerminal(command, words string) call {
	c, _ := callOf(command, words, "")
	return c
}

func (c call) and(name, text string) call {
	c.with = maps.Clone(c.with)
	c.with[name] = text
	return c
}

// changed returns the keys of a stack's objects that the latest call has added, edited or deleted.
func (w *selectionWorld) changed(stack string) (keys []string) {
	before := maps.Clone(w.objects)
	for _, o := range w.aws.S3.Objects(w.bucket) {
		if body, existed := before[o.Key]; !existed || string(body) != string(o.Body) {
			keys = append(keys, o.Key)
		}
		delete(before, o.Key)
	}
	keys = slices.AppendSeq(keys, maps.Keys(before))
	return slices.DeleteFunc(keys, func(key string) bool { return !strings.HasPrefix(key, "cdkd/"+stack+"/") })
}

func TestNoCommandForOneEnvironmentChangesOrUnlocksTheStackOfAnother(t *testing.T) {
	w := newSelectionWorld(t)
	byName := []string{"dev/Api", "Api context=env=dev stack-region=us-east-1", "Api allowed-stacks=dev/**"}
	for app, selections := range map[string][]string{
		"dev=Web prod=Api":       byName,
		"dev=Api prod=Api~Moved": append(byName, "dev/** app=cdk.out"), // by mistake, dev declares prod's stack
	} {
		clear(w.objects)
		w.deploy("dev=Web prod=Api")
		w.declare(app)
		for _, command := range commandsOnStacks() {
			name, _, _ := strings.Cut(command, " --")
			traits := (&ci.Inputs{Command: ci.Name(name)}).Traits()
			// Without an entry in the mapping file, refactor has nothing to do.
			usesState := !traits.Describes && !slices.Contains([]ci.Name{ci.Publish, ci.StateList, ci.Refactor}, ci.Name(name))
			// The commands that read the app remove no lock, and would wait for it.
			delete(w.objects, "cdkd/"+prodsApi+"/lock.json")
			if traits.Source == ci.FromState {
				w.lock(prodsApi)
			}
			for _, words := range selections {
				for _, event := range []string{"", "workflow_dispatch"} {
					c, ok := callOf(command, words, event)
					if !ok {
						continue
					}
					e := w.try(c)
					if keys := w.changed(prodsApi); len(keys) > 0 || (usesState && e.code == 0) {
						t.Errorf("%s: %s %s (event %q): exit code %d, and changed %q:\n%s", app, command, words, event, e.code, keys, e.log)
					}
				}
			}
		}
	}
}

func TestMappingFileMovesNothingOutOfAnotherEnvironment(t *testing.T) {
	w := newSelectionWorld(t)
	w.deploy("dev=Web prod=Api")
	w.resources = func(stack string) string { return handleJSON(stack, "Handle") + "," + handleJSON(stack, "Taken") }
	w.declare("dev=Web prod=Api~Moved")
	w.write("cdkd-moves.json", `{"environments": [{"resources": {"Api.Handle": "Web.Taken"}}]}`)
	for _, command := range []string{"refactor", "deploy"} {
		w.want(false, inTerminal(command, "dev/**"), ofProd)
		if keys := w.changed(prodsApi); len(keys) > 0 {
			t.Errorf("%s changed %q", command, keys)
		}
	}
}

func TestRepairsFollowTheRecordedEnvironment(t *testing.T) {
	w := newSelectionWorld(t)
	w.deploy(sharedRegion)
	w.lock(prodsApi)
	w.lock("DevPortal/us-east-1")
	for _, command := range []string{"rollback", "force-unlock", "events"} {
		w.wantRefused(w.manual("dev", command, "Api"), ofProd)
		w.wantRefused(w.manual("dev", command, "DevPortal"), ofProd)
	}
	w.want(true, w.manual("dev", "state list", ""), "Api-dev", `!\nApi `, "!DevPortal")
	w.want(true, w.manual("prod", "state list", ""), "!Api-dev", `\nApi `, "DevPortal")
	w.wantWritten(w.manual("prod", "force-unlock", "DevPortal"), "DevPortal/us-east-1")
	w.wantWritten(inTerminal("force-unlock", "Api stack-region=us-east-1"), prodsApi)

	w.forgetOwners()
	w.wantWritten(w.manual("prod", "force-unlock", "Api"), prodsApi)
	w.wantWritten(inTerminal("force-unlock", "Api context=env=prod stack-region=us-east-1"), prodsApi)
	w.wantWritten(inTerminal("state destroy", "Api context=env=dev stack-region=us-east-1"), "Api-dev/us-east-1")
}

func TestRepairsOfAStageFollowTheRecordedPath(t *testing.T) {
	w := newSelectionWorld(t)
	w.deploy(twoStages)
	w.lock(prodsApi)
	w.wantRefused(inTerminal("force-unlock", "Api allowed-stacks=*,!Prod-*"), "not among the stacks")
	w.wantRefused(inTerminal("events", "Api allowed-stacks=*,!Prod-*"), "not among the stacks")
	w.want(true, inTerminal("state list", "allowed-stacks=*,!Prod-*"), "Dev-Api", `!(^|\n)Api `)
	w.wantWritten(inTerminal("force-unlock", "Api allowed-stacks=*,!Dev-*"), prodsApi)
	w.wantWritten(inTerminal("force-unlock", "Api allowed-stacks=Api"), prodsApi)
}

func TestCopiedEnvironmentDestroysNothing(t *testing.T) {
	w := newSelectionWorld(t)
	w.deploy("dev=Api~Api-dev prod=Api~Api-prod")
	w.declare("dev=Api~Api-dev qa:prod=Api~Api-prod prod=Api~Api-prod")
	for range 2 {
		w.wantRefused(inTerminal("destroy", "qa/**"), "prod")
		w.wantRefused(inTerminal("state destroy", "qa/**"), "prod")
		w.wantRefused(inTerminal("state destroy", "qa/Api-prod"), "prod")
		w.wantRefused(w.manual("dev", "destroy", "Api-prod"), "prod")
		w.forgetOwners()
	}
}

func TestSwappedRegionsFailTheCheckAndTheDeploy(t *testing.T) {
	w := newSelectionWorld(t)
	w.deploy(twoRegions)
	w.propose("dev@eu-west-1=Api prod=Api")
	w.wantRefused(w.check(), ofProd)
	w.wantComment(ofProd + ".*take-over-from")
	w.hub.Label(repository, pullNumber, lossLabel)
	w.wantRefused(w.check(), ofProd)
	w.wantRefused(w.merge("dev"), ofProd)
}

func TestTakeOverFromPassesAStackToAnotherEnvironment(t *testing.T) {
	w := newSelectionWorld(t)
	w.deploy(sharedRegion)
	w.propose("dev=Api~Api-dev,DevPortal prod=Api")
	for _, job := range []call{w.check(), w.merge("dev")} {
		w.wantRefused(job, ofProd+".*take-over-from: prod")
		w.wantRefused(job.and("take-over-from", "qa"), ofProd)
		w.keep(job.and("take-over-from", "prod"))
	}
	w.want(true, w.check())
	w.want(true, w.merge("dev"))
	w.wantRefused(w.manual("prod", "force-unlock", "DevPortal"), "belongs to the environment dev")
}

func TestStacksOfARemovedEnvironmentAreDestroyedOnlyByNameAndRegion(t *testing.T) {
	w := newSelectionWorld(t)
	w.deploy(sharedRegion)
	w.declare("dev=Api~Api-dev")
	const advised = "cdkd-action state destroy Api --stack-region us-east-1"
	w.wantRefused(w.manual("dev", "destroy", "Api"), advised)
	w.wantRefused(inTerminal("state destroy", "dev/DevPortal"), "state destroy DevPortal --stack-region us-east-1")
	w.wantWritten(inTerminal("state destroy", "Api stack-region=us-east-1"), prodsApi)
}

func TestRenamedEnvironmentKeepsItsStacks(t *testing.T) {
	w := newSelectionWorld(t)
	w.deploy("dev=Api~Api-dev live=Api")
	w.propose("dev=Api~Api-dev prod=Api")
	w.want(true, w.check())
	w.wantComment("live.* to .?prod.*reviewers")
	w.want(true, inTerminal("destroy", "prod/** dry-run=true"))
	w.lock(prodsApi)
	w.keep(w.manual("prod", "force-unlock", "Api"))
	w.keep(w.merge("prod"))
	w.wantRefused(w.manual("dev", "force-unlock", "Api"), ofProd)
}

func TestManualWorkflowFollowsAChangedRegion(t *testing.T) {
	w := newSelectionWorld(t)
	w.deploy(sharedRegion)
	w.deploy("dev=Api~Api-dev prod@eu-west-1=Api")
	w.wantWritten(inTerminal("state destroy", "Api context=env=prod stack-region=us-east-1"), prodsApi)
	w.wantRefused(w.manual("prod", "destroy", "Api", "region", "us-east-1"), "needs approval")
	w.lock(prodsApi)
	w.lock("Api/eu-west-1")
	w.wantWritten(w.manual("prod", "force-unlock", "Api"), "Api/eu-west-1")
	w.wantWritten(w.manual("prod", "force-unlock", "Api", "region", "us-east-1"), prodsApi)
	w.want(true, w.manual("prod", "state list", ""), "eu-west-1", "!DevPortal")
}

func TestPathInAnotherRegionDoesNotReachAnotherEnvironment(t *testing.T) {
	w := newSelectionWorld(t)
	w.deploy(twoRegions)
	w.forgetOwners()
	// The app chooses the regions, so the file has none.
	w.write("cdkd-environments.json", `{"environments": [{"name": "dev", "context": {"env": "dev"}}, {"name": "prod", "context": {"env": "prod"}}]}`)
	for name, region := range map[string]string{"dev": "us-east-1", "prod": "eu-west-1"} {
		w.write("source/"+name+"/manifest.json", `{"version": "48.0.0", "artifacts": {"Api": {"type": "aws:cloudformation:stack", "displayName": "Api",
			"environment": "aws://unknown-account/`+region+`", "properties": {"templateFile": "Api.json"}}}}`)
	}
	w.wantRefused(inTerminal("state destroy", "dev/Api stack-region=eu-west-1"), "may belong to the environment prod")
	w.wantWritten(inTerminal("state destroy", "prod/Api stack-region=eu-west-1"), "Api/eu-west-1")
}

func TestEarlierCommitWithoutTheEnvironmentAdvisesARevert(t *testing.T) {
	w := newSelectionWorld(t)
	w.deploy(sharedRegion)
	for _, earlier := range []string{"Shop=Api~Api", "dev=Api~Api-dev live=Api"} {
		w.declare(earlier)
		w.wantRefused(w.manual("prod", "deploy", "", "commit", merged), "merge a revert")
	}
}

func TestDryRunRefusesAMoveOutOfAnotherEnvironment(t *testing.T) {
	w := newSelectionWorld(t)
	w.deploy("dev=Web prod=Api")
	w.resources = func(stack string) string { return handleJSON(stack, "Handle") + "," + handleJSON(stack, "Taken") }
	w.declare("dev=Web prod=Api~Moved")
	w.write("cdkd-moves.json", `{"environments": [{"resources": {"Api.Handle": "Web.Taken"}}]}`)
	for _, command := range []string{"refactor", "deploy"} {
		w.wantRefused(inTerminal(command, "dev/** dry-run=true"), ofProd)
	}
}
