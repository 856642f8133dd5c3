package cli

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/org/cdkd-action/internal/environments"
)

const (
	sharedEntry = `{"name": "aws", "stacks": ["Shared"]}`
	apiEntry    = `{"name": "dev", "stacks": ["Api"]}`
)

// declareReader writes an app whose stack Api reads an output of Shared.
func (w *targetWorld) declareReader(output string) {
	w.declareTopLevel("Shared", "Api>Shared")
	w.write("cdk.out/Shared.json", fmt.Sprintf(`{"Resources": {%s}, "Outputs": {"Name": {"Value": %q}}}`, w.resources("Shared"), output))
	w.write("cdk.out/Api.json", `{"Resources": {"Jobs": {"Type": "AWS::SNS::Topic", "Properties": {"DisplayName": {"Fn::GetStackOutput": {"StackName": "Shared", "OutputName": "Name"}}}}}}`)
}

func (w *targetWorld) writeEntries(entries string) {
	w.write(environments.File, `{"environments": [`+entries+`]}`)
}

// keepAsBase makes the app the base of a pull request, as the synth action packs it.
func (w *targetWorld) keepAsBase() {
	w.remove("base")
	w.must(os.CopyFS(filepath.Join(w.dir, "base/cdk.out"), os.DirFS(filepath.Join(w.dir, "cdk.out"))))
	file, err := os.ReadFile(filepath.Join(w.dir, environments.File))
	w.must(err)
	w.write("base/cdk.out/"+environments.File, string(file))
}

func (w *targetWorld) deployReader() {
	w.declareReader("first")
	w.writeEntries(sharedEntry + "," + apiEntry)
	w.keep(w.merge("aws"))
	w.keep(w.merge("dev"))
	w.keepAsBase()
}

func TestCheckPlansATargetAfterTheDependenciesThatDeployBeforeIt(t *testing.T) {
	const changed = `DisplayName: "first" → "second"`
	w := newTargetWorld(t, true)
	w.deployReader()
	w.declareReader("second")
	for entries, want := range map[string]string{
		sharedEntry + "," + apiEntry: changed,
		`{"name": "dev", "stacks": ["Api"], "deploy": "manual"},` + sharedEntry: changed,
		apiEntry + "," + sharedEntry: "!" + changed,
		`{"name": "aws", "stacks": ["Shared"], "deploy": "manual"},` + apiEntry: "!" + changed,
	} {
		w.writeEntries(entries)
		w.want(true, w.check("aws, dev"), want)
		w.want(true, w.step("push", "diff", "dev"), "!"+changed)
	}
	w.writeEntries(sharedEntry + "," + apiEntry)
	w.want(false, w.step("merge_group", "check", "dev"), changed, "!belongs to")
	w.wantUsed(w.want(true, w.merge("dev")).written, "Api")
}

func TestCheckRefusesAMoveBetweenATargetAndItsDependency(t *testing.T) {
	for _, move := range [][2]string{{"Shared", "Api"}, {"Api", "Shared"}} {
		w, holder := newTargetWorld(t, true), move[0]
		w.resources = func(stack string) string {
			if stack != holder {
				return handleJSON(stack, "Handle")
			}
			return handleJSON(stack, "Handle") + "," + handleJSON(stack, "Moved")
		}
		w.declareTopLevel("Shared", "Api>Shared")
		w.writeEntries(sharedEntry + "," + apiEntry)
		w.keep(w.merge("aws"))
		w.keep(w.merge("dev"))
		w.keepAsBase()
		holder = move[1]
		w.declareTopLevel("Shared", "Api>Shared")
		w.write("cdkd-moves.json", fmt.Sprintf(`{"environments": [{"resources": {"%s.Moved": "%s.Moved"}}]}`, move[0], move[1]))
		w.want(false, w.merge("aws"), "belongs to the environment dev")
		w.want(false, w.check("aws, dev"), "the move of "+move[0]+".Moved.*take-over-from")
		w.want(true, w.check("aws, dev").and("take-over-from", map[string]string{"Shared": "aws", "Api": "dev"}[move[0]]))
		w.keep(w.merge("aws").and("take-over-from", "dev"))
		w.keep(w.merge("dev").and("take-over-from", "aws"))
		w.want(true, w.check("aws, dev"))
		w.want(true, w.merge("aws"))
	}
}

func withTables(w *targetWorld) {
	w.resources = func(stack string) string { return resourceJSON(stack, "Orders") + "," + resourceJSON(stack, "Log30") }
}

func TestRenamedStackOfATargetDoesNotStartOnEmptyStores(t *testing.T) {
	inBothLayouts(t, func(w *targetWorld) {
		withTables(w)
		w.deploy("dev=Api~Api-dev,Web~Web-dev prod=Api~Api-prod")
		w.propose("dev=Movies~Movies-dev,Web~Web-dev prod=Api~Api-prod")
		w.want(false, w.merge("dev"), "looks renamed", "force-stateful-recreation")
		w.want(false, w.check(bothTargets), "its data stays in")
		w.want(true, w.merge("dev").and("dry-run", "true").and("force-stateful-recreation", "Movies-dev:Orders"))
		w.write("cdkd-moves.json", `{"environments": [{"stacks": {"Api-dev": "Movies-dev"}}]}`)
		w.want(true, w.merge("dev"), "!start empty")
		w.remove("cdkd-moves.json")

		w.declare("dev=Api~Api-dev,Web~Web-dev,Movies~Movies-dev prod=Web~Web-prod")
		w.want(true, w.merge("dev"), "!looks renamed")
	})
}

func TestAdvisedDeployLeavesOutTheStacksOfOtherTargets(t *testing.T) {
	w := newTargetWorld(t, true)
	withTables(w)
	w.declareTopLevel("Shared", "Api>Shared")
	w.writeEntries(sharedEntry + "," + apiEntry)
	w.keep(w.merge("dev"))
	w.write("cdk.out/Api.json", `{"Resources": {"Orders": {"Type": "AWS::DynamoDB::Table", "Properties": {"BillingMode": "PAY_PER_REQUEST",
		"KeySchema": [{"AttributeName": "key", "KeyType": "HASH"}], "AttributeDefinitions": [{"AttributeName": "key", "AttributeType": "S"}]}}}}`)
	w.want(false, w.merge("dev"), `cdkd-action deploy Api [^\n]*--exclusively`, "gh workflow run")
}

func TestCheckWarnsIfTheFileGivesAStackToAnotherJob(t *testing.T) {
	w := newTargetWorld(t, true)
	w.deploy(namedByEnvironment)
	w.keepAsBase()
	w.want(true, w.check(bothTargets), "!reviewers")
	w.edit("prod", func(e *environments.Environment) { e.Name = "production" })
	w.want(true, w.check("dev, production"), "!passes from dev")
	w.wantComment("prod.* to .?production.*reviewers")
}
