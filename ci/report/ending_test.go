package report

import (
	"strings"
	"testing"

	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/advice"
)

func wantParts(t *testing.T, got string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(got, part) {
			t.Errorf("want %q in:\n%s", part, got)
		}
	}
}

func TestPlanWithoutNoEchoParametersSaysThatTheDeployNeedsThem(t *testing.T) {
	run := everydayRun()
	for _, c := range run.Stacks[2].Plan.Changes[:2] {
		c.Refused = "it depends on the omitted NoEcho parameters Pw and Key, whose previous value is not stored"
		run.Stacks[2].Refusals = append(run.Stacks[2].Refusals, result.Refusal{Location: plan.Location{Stack: "Jobs", LogicalID: c.LogicalID}, Omitted: []string{"Pw", "Key"}})
	}
	opt := TextOptions{Deploy: "cdkd-action deploy --all", SameFlags: []string{"--tags"}}
	wantParts(t, opt.Text(run), "Next: pass Jobs:Pw and Jobs:Key in the parameters", "\nA deploy needs the NoEcho parameters Jobs:Pw, Jobs:Key.\n",
		"\nNext: repeat your command as `deploy --all` (with the same --tags and --parameters Jobs:Pw=VALUE and --parameters Jobs:Key=VALUE)\n")
	wantParts(t, Markdown(run), "**What to do:** pass Jobs", "A deploy needs the NoEcho parameters `Jobs:Pw`, `Jobs:Key`.")

	run.Stacks[2].Refusals[1].Omitted = nil
	wantParts(t, opt.Text(run), "A deploy needs the NoEcho", "Next: resolve what is refused above")
}

func TestNoteOnGeneratedOutputsAddsUpToTheTotals(t *testing.T) {
	output := plan.OutputChange{Name: "ExportsOutputRefOrders", Action: plan.Update}
	export := plan.OutputChange{Name: "Data:ExportsOutputRefOrders", Action: plan.Update, Export: true}
	for want, outputs := range map[string][]plan.OutputChange{
		"2 to change, 0 to remove (not shown: 1 output and 1 export generated": {output, export},
		"1 to change, 0 to remove (not shown: 1 output generated":              {output},
		"1 to change, 0 to remove (not shown: 1 export generated":              {export},
	} {
		wantParts(t, (TextOptions{}).PlanText(&plan.Plan{Stack: "Data", Outputs: outputs}), want)
	}
}

func TestRenameEndsTheReportWithTheSafeCommand(t *testing.T) {
	guess := possibleMove("Orders", "Sales", true)
	for flags, m := range map[string]plan.PossibleMove{
		"": possibleMove("Orders", "Sales", false),
		" --resource " + guess.From[0].String() + "=" + guess.To[0].String(): guess,
		" --resource FROM=TO": possibleMove("Orders", "Sales Carts", false),
	} {
		run := renamingRun(m)
		run.Stacks[0].Plan.Changes[0].Refused = "deleting its data needs consent"
		command := "cdkd-action refactor --write" + flags + "\n"
		got := Text(run)
		if keep, _, _ := strings.Cut(got, "To start empty"); !strings.HasSuffix(keep, ":\n  "+command) || !strings.HasSuffix(got, "\nNext: "+command) {
			t.Errorf("want the command, with %q, under its sentence and at the end of:\n%s", flags, got)
		}
	}
}

func TestRefusedDestructiveChangeHasOneAlert(t *testing.T) {
	run := renamingRun()
	run.Stacks[0].Plan.Changes[0].Refused = "deleting its data needs consent"
	got := Markdown(run)
	wantParts(t, got, "**Destructive**: removed from the template; **may contain data**")
	if strings.Count(got, "[!CAUTION]") != 1 {
		t.Errorf("want one alert:\n%s", got)
	}
}

func TestExportsInUseAreARefusalUnlessResourcesWereDeployed(t *testing.T) {
	const inUse = "stack Shop in eu-west-1 cannot remove or change exports that are in use: export a would be removed"
	for _, c := range []struct {
		command string
		stop    result.Stop
		want    string
	}{
		{"diff", result.StopExports, "A deploy of Shop would be refused"},
		{"deploy", result.StopExports, "Deploy of Shop was refused"},
		{"deploy", "", "Deploy of Shop failed"},
	} {
		run := &result.Run{Command: c.command}
		run.Add(&result.Stack{Name: "Shop", Outcome: result.Failed, Message: inUse, Stop: c.stop, Changed: c.command == "diff"})
		if got := Title(run); got != c.want {
			t.Errorf("got %q, want %q", got, c.want)
		}
	}
}

func TestGrantOnAReplacedResourceNamesTheReplacement(t *testing.T) {
	const actions = "dynamodb:GetItem dynamodb:Query dynamodb:Scan"
	table := &plan.Change{LogicalID: "OrdersA9B65338", Type: "AWS::DynamoDB::Table", Path: "Data/Orders/Resource", Action: plan.Replace, PhysicalID: "orders"}
	run := accessRun(accessChange("Policy", "AWS::IAM::Policy",
		workerPolicy(allowing(actions, `"arn:aws:dynamodb:eu-west-1:123456789012:table/orders"`)),
		workerPolicy(allowing(actions, `{"Fn::ImportValue": "Data:ExportsOutputFnGetAttOrdersA9B65338Arn17F87B9C"}`))))
	run.Add(&result.Stack{Name: "Data", Outcome: result.Success, Changed: true,
		Plan: &plan.Plan{Stack: "Data", Account: "123456789012", Region: "eu-west-1", Changes: []*plan.Change{table}}})
	wantParts(t, Text(run), "+ the same 3 actions on the new Data/Orders instead of the one it replaces\n")
}

func TestUnfinishedDestroyCountsRetainedResources(t *testing.T) {
	kept := &plan.Change{LogicalID: "Users", Type: "AWS::DynamoDB::Table", Action: plan.Retain, DeletionPolicy: "Retain"}
	for _, outcome := range []result.Outcome{result.Success, result.Partial, result.Failed, result.Cancelled} {
		run := &result.Run{Command: "destroy"}
		run.Add(&result.Stack{Name: "Data", Outcome: result.Success, Changed: true, Plan: &plan.Plan{Stack: "Data", Changes: []*plan.Change{kept}}})
		run.Add(&result.Stack{Name: "Web", Outcome: outcome})
		if got := Text(run); strings.Count(got, "1 retained") != 1 {
			t.Errorf("%s: want the retained resource counted once in:\n%s", outcome, got)
		}
	}
}

func TestCancelledFirstDeployDoesNotExplainRenaming(t *testing.T) {
	for outcome, want := range map[result.Outcome]bool{result.Success: true, result.Cancelled: false} {
		run := &result.Run{Command: "deploy"}
		run.Add(&result.Stack{Name: "Shop", Outcome: outcome, Plan: &plan.Plan{Stack: "Shop", EmptyStores: []plan.Location{{Stack: "Shop", LogicalID: "Orders"}}}})
		if got := Text(run); strings.Contains(got, "start empty") != want {
			t.Errorf("%s: got:\n%s", outcome, got)
		}
	}
}

func TestPartialDestroyListsWhatItRetains(t *testing.T) {
	run := partialRun()
	run.Stacks[0].Plan = &plan.Plan{Stack: "Shop", Changes: []*plan.Change{{LogicalID: "Users", Type: "AWS::DynamoDB::Table", Action: plan.Retain, PhysicalID: "users"}}}
	wantParts(t, Text(run), "retained in AWS: Users (AWS::DynamoDB::Table) users", "1 retained")
	wantParts(t, Markdown(run), "Retained by DeletionPolicy", "`users`")
}

func TestRollbackWithNothingToUndoSaysSo(t *testing.T) {
	run := &result.Run{Command: "rollback"}
	run.Add(&result.Stack{Name: "Shop", Outcome: result.Success, Changed: true, Plan: &plan.Plan{Stack: "Shop"}})
	wantParts(t, Text(run), "Nothing to undo in Shop\n", "does not undo a successful deploy")
	run.Stacks[0].Counts.Deleted = 1
	wantParts(t, Text(run), "Rolled back Shop: 1 deleted")
}

func TestAdviceToImportKeepsItsMapping(t *testing.T) {
	const command = "cdkd-action import Shop --resource ApiToken=shop-api-key"
	run := &result.Run{Command: "deploy", Message: "it exists, with token=abcdef123456", Remedy: advice.Inputs{}.Complete(command)}
	for _, got := range []string{Text(run), Markdown(run)} {
		wantParts(t, got, command, "token=(hidden)")
	}
}

func TestOnlyRegionAndAccountAreCode(t *testing.T) {
	s := &result.DriftedStack{Name: "Shop", Region: "us-east-1", Account: "123456789012", Outcome: result.Drifted}
	wantParts(t, DriftIssue(&result.DriftRun{}, s, ""), " in `us-east-1` of account `123456789012`.")
}

func TestIncompleteRollbackCountsWhatItLeft(t *testing.T) {
	const next = "run `cdkd-action rollback Shop`"
	run := &result.Run{Command: "deploy"}
	run.Add(&result.Stack{Name: "Shop", Outcome: result.Failed, RollbackIncomplete: true, NextStep: next,
		Counts: result.Counts{Created: 1}, // a retained log group
		Unaddressed: []result.Unaddressed{
			{Stack: "Shop", LogicalID: "Client", Reason: "not rolled back: busy", Remedy: advice.Then("wait", next)},
			{Stack: "Shop", LogicalID: "Key", Reason: "not rolled back: unknown value", Remedy: "deploy the intended version"},
		}})
	for _, got := range []string{Text(run), Markdown(run), NewResultSection(run, "").Body} {
		wantParts(t, got, "is partly deployed: 2 resources were not rolled back.", "deploy the intended version")
		if strings.Count(got, next) != 1 || !strings.HasSuffix(got, " resolve what stopped the rollback, then "+next+"\n") {
			t.Errorf("want the command once, at the end of:\n%s", got)
		}
	}
}
