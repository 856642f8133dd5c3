package report

import (
	"encoding/json"
	"regexp"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/result"
)

func renamingRun(moves ...plan.PossibleMove) *result.Run {
	table := func(id string, action plan.Action, needs plan.Consent) *plan.Change {
		return &plan.Change{LogicalID: id, Type: "AWS::DynamoDB::Table", Path: "Shop/" + id + "/Resource", Action: action, Needs: needs}
	}
	run := accessRun(table("Orders", plan.Delete, plan.ConsentToDelete), table("Sales", plan.Create, ""))
	run.PossibleMoves = moves
	return run
}

func possibleMove(from, to string, guess bool) plan.PossibleMove {
	locations := func(ids string) (all []plan.Location) {
		for id := range strings.FieldsSeq(ids) {
			all = append(all, plan.Location{Stack: "Shop", LogicalID: id})
		}
		return all
	}
	return plan.PossibleMove{From: locations(from), To: locations(to), Type: "AWS::DynamoDB::Table", Guess: guess}
}

func TestRenameAdviceGivesOneCommandAndOneDeletionEntry(t *testing.T) {
	const deletion = `To delete Shop/Orders with the data instead, save this as cdkd-moves.json:
  {"environments": [{"delete": ["Shop.Orders"]}]}
`
	for name, c := range map[string]struct {
		move plan.PossibleMove
		want string
	}{
		"detected": {possibleMove("Orders", "Sales", false), `Shop/Orders looks renamed to Shop/Sales.
To keep it, run the command below. It edits cdkd-moves.json and changes nothing in AWS:
  cdkd-action refactor --write
`},
		"guessed": {possibleMove("Orders", "Sales", true), `Shop/Orders may have been renamed to Shop/Sales. This is a guess.
To keep a resource, name its pair in the command. Leave out any pair of different resources:
  cdkd-action refactor --write --resource Shop.Orders=Shop.Sales
`},
		"tied": {possibleMove("Orders", "Sales Carts", true), `These AWS::DynamoDB::Table resources may have been renamed or moved, but the match is ambiguous:
  from Shop.Orders
  to Shop.Sales, Shop.Carts
To keep a resource, name its pair in the command. Leave out any pair of different resources:
  cdkd-action refactor --write --resource FROM=TO
`},
	} {
		if diff := cmp.Diff(c.want+deletion, renameAdviceText(renamingRun(c.move))); diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
	}
}

func TestTheCommentsEditsGiveAValidMappingFile(t *testing.T) {
	type environment struct {
		Resources map[string]string
		Delete    []string
	}
	const existing = `{"environments": [{"resources": {"Shop.A": "Shop.B"}}]}`
	for _, hasEntries := range []bool{false, true} {
		run := renamingRun(possibleMove("Orders", "Sales", false), possibleMove("Old", "New", true))
		run.Mapping = result.Mapping{File: "infra/moves.json", HasEntries: hasEntries, Command: "cdkd-action refactor --write --app cdk.out"}
		comment := renameAdviceMarkdown(run)
		if !strings.Contains(comment, "```sh\n"+run.Mapping.Command+"\n```") {
			t.Errorf("want the command:\n%s", comment)
		}
		edits := regexp.MustCompile("(?s)(ave|nsert) this [^\n]*infra/moves.json[^\n]*:\n\n```json\n(.*?)```").FindAllStringSubmatch(comment, -1)
		wanted := []environment{{Resources: map[string]string{"Shop.Orders": "Shop.Sales", "Shop.Old": "Shop.New"}}, {Delete: []string{"Shop.Orders"}}}
		if len(edits) != len(wanted) {
			t.Fatalf("want an edit that keeps and one that deletes:\n%s", comment)
		}
		for i, edit := range edits {
			text, want := edit[2], []environment{wanted[i]}
			if edit[1] == "nsert" {
				text = strings.Replace(existing, `"environments": [`, `"environments": [`+text, 1)
			}
			if hasEntries {
				want = append(want, environment{Resources: map[string]string{"Shop.A": "Shop.B"}})
			}
			var file struct{ Environments []environment }
			if err := json.Unmarshal([]byte(text), &file); err != nil || !cmp.Equal(file.Environments, want) {
				t.Errorf("the edit gives %s (%v), want %+v", text, err, want)
			}
		}
	}
}
