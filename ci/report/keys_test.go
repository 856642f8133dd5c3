package report

import (
	"strings"
	"testing"

	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/result"
)

const storedKey = "7f3c9a1e5b2d4c6f8a0b"

func editOf(typ, property, old, new string) *result.Run {
	return diffRunOf(&plan.Change{LogicalID: "It", Type: typ, Action: plan.Update, Properties: []plan.PropertyChange{changed(property, old, new)}})
}

func TestAKeyThatOnlyTheOldValueHasIsHidden(t *testing.T) {
	for name, old := range map[string]string{
		"a whole value":        `"#"`,
		"in a URL":             `"https://example.com/hook?code=#&v=1"`,
		"a member of JSON":     `"{\"site\":\"#\"}"`,
		"a part of a join":     `{"Fn::Join": ["", ["#", {"Ref": "Queue"}]]}`,
		"in a list of ARNs":    `"arn:aws:s3:::files,#"`,
		"behind a prefix":      `"key-#"`,
		"with lower-case runs": `"7f3cqzwxkvbnmpdlrt"`,
	} {
		run := editOf("Test::Any::Thing", "Setting", strings.ReplaceAll(old, "#", storedKey), `"unset"`)
		if all := Text(run) + Markdown(run); strings.Contains(all, "7f3c") {
			t.Errorf("%s: a report has the key:\n%s", name, all)
		}
		asJSON, _ := JSON(run)
		wantParts(t, asJSON, "7f3c")
		run.ShowValues = []string{"It:Setting"}
		wantParts(t, Text(run), "7f3c")
	}
}

func TestOldValuesThatAreNoKeysAreShown(t *testing.T) {
	for _, old := range []string{
		"rate(5 minutes)", "Sends the 2026 invoices", "7f3c9a1e5b2d4c6", "internationalization", "1234567890123456", "sg-0123456789abcdef0",
		"arn:aws:iam::111111111111:role/" + storedKey, strings.Repeat("a1", 32) + ".zip", "OrdersHandlerServiceRole3A1B2C4D",
	} {
		run := editOf("Test::Any::Thing", "Setting", `"`+old+`"`, `"unset"`)
		if text := Text(run); strings.Contains(text, hidden) {
			t.Errorf("%q is hidden:\n%s", old, text)
		}
	}
	wantParts(t, Text(editOf("Test::Any::Thing", "Setting", `"`+storedKey+`/a"`, `"`+storedKey+`/b"`)), storedKey+`/a" → "`+storedKey)
}

func TestARemovedConditionsKeyIsHidden(t *testing.T) {
	policy := workerPolicy(`{"Effect": "Allow", "Action": "s3:GetObject", "Resource": "*", "Condition": {"StringEquals": {"sts:ExternalId": "` + storedKey + `"}}}`)
	run := accessRun(accessChange("Policy", "AWS::IAM::Policy", policy, ""))
	text := Text(run) + Markdown(run)
	wantParts(t, text, "sts:ExternalId: (hidden)")
	if strings.Contains(text, storedKey) {
		t.Errorf("a report has the key:\n%s", text)
	}
}

func TestDriftHidesKeysOnBothSides(t *testing.T) {
	run := driftRun()
	run.Stacks[0].Resources = []result.DriftedResource{
		driftResult("Rule", "AWS::Events::Rule", `{"Description": "placeholder"}`, `{"Description": "use `+storedKey+`"}`),
		driftResult("Machine", "AWS::StepFunctions::StateMachine", `{"DefinitionString": "{\"Comment\":\"`+storedKey+`\"}"}`, `{"DefinitionString": "{\"Comment\":\"none\"}"}`),
	}
	text := TextOptions{}.DriftReport(run) + DriftMarkdown(run) + DriftIssue(run, run.Stacks[0], "")
	wantParts(t, text, "placeholder", "use (hidden")
	if strings.Contains(text, "7f3c") {
		t.Errorf("a report has the key:\n%s", text)
	}
}
