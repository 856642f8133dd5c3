package report

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/testutil/commenttest"
)

// repeated concatenates 200 numbered copies of format, to make a value that is too long to show in
// full.
func repeated(format string) (text string) {
	for i := range 200 {
		text += fmt.Sprintf(format, i)
	}
	return text
}

func diffRunOf(c *plan.Change) *result.Run {
	run := &result.Run{Command: "diff"}
	run.Add(&result.Stack{Name: "S", Outcome: result.Success, Changed: true, Plan: &plan.Plan{Stack: "S", Changes: []*plan.Change{c}}})
	return run
}

var arrowLine = regexp.MustCompile(`(?m)^( +)(.+?): (.+) → (.+)$`)

// diffOfChange returns the lines of the diff of one change.
func diffOfChange(c *plan.Change) string {
	return outlineOf(diffRunOf(c), plainStyle).listings[0].rows[0].diff
}

func TestDiffOfALongValueShowsThePartThatChanged(t *testing.T) {
	quoted := func(text string) string { return value.JSON(text) }
	for _, tt := range []struct{ name, old, from, to, want string }{
		{"a JSON string", quoted(`{"States":{` + repeated(`"S%d":{"Type":"Pass"},`) + `"Rotate secret":{"Seconds":10}}}`), ":10}", ":20}", `
- P.States."Rotate secret".Seconds: 10
+ P.States."Rotate secret".Seconds: 20`},
		{"JSON inside a JSON string", quoted(`{"Input":` + quoted(`{"mode":"fast"}`) + `}`), "fast", "slow", `
- P.Input.mode: "fast"
+ P.Input.mode: "slow"`},
		{"a joined JSON string", `{"Fn::Join":["",["{\"n\":",{"Ref":"N"},",\"arn\":\"",{"Ref":"Old"},"\"}"]]}`, "Old", "New", `
- P.arn: "${Old}"
+ P.arn: "${New}" (known after deploy)`},
		{"a named element", `[{"Name":"web","Environment":[` + repeated(`{"Name":"V%d","Value":"x"},`) + `{"Name":"TAG","Value":"v1"}],"Image":"app:v1"}]`, "v1", "v2", `
- P["web"].Environment["TAG"].Value: (hidden)
+ P["web"].Environment["TAG"].Value: (hidden, changed)
- P["web"].Image: "app:v1"
+ P["web"].Image: "app:v2"`},
		{"an insertion before a changed element", `[{"y":0,"title":"a","width":6}]`, `{"y":0,`, `{"title":"b"},{"y":1,`, `
+ P[0]: {"title":"b"}
- P[1].y: 0
+ P[1].y: 1`},
		{"lines", quoted("password=hunter2\n" + repeated("echo step %d\n") + "make test\n::done"), "make test", "make all", `
@@ P @@
  200 | echo step 198
  201 | echo step 199
- 202 | make test
+ 202 | make all
  203 | ::done`},
		{"a secret in one of several lines", quoted("token=hunter1\npassword=hunter2"), "hunter2", "hunter3", `
@@ P @@
  1 | token=(hidden)
- 2 | password=(hidden)
+ 2 | password=(hidden, changed)`},
		{"a long line", `{"Query":"` + repeated("column%03d, ") + `limit 5"}`, "limit 5", "limit 9", `
- P.Query: "column000, column001, column002, column… column197, column198, column199, limit 5"
+ P.Query: "column000, column001, column002, column… column197, column198, column199, limit 9"`},
		{"a long statement", `{"Statement":[{"Effect":"Allow","Action":[` + repeated(`"s3:Action%d",`) + `"s3:Last"],"Resource":"*"}]}`, `"s3:Last"`, `"s3:Last","iam:*"`, `
  P.Statement[0].Effect: "Allow"
  P.Statement[0].Resource: "*"
+ P.Statement[0].Action[201]: "iam:*"`},
	} {
		t.Run(tt.name, func(t *testing.T) {
			c := &plan.Change{LogicalID: "R", Type: "Custom::X", Action: plan.Update, Properties: []plan.PropertyChange{changed("P", tt.old, strings.ReplaceAll(tt.old, tt.from, tt.to))}}
			if d := cmp.Diff(tt.want[1:]+"\n", diffOfChange(c)); d != "" {
				t.Fatalf("(-want +got)\n%s", d)
			}
			markdown := Markdown(diffRunOf(c))
			for line := range strings.SplitSeq(tt.want[1:], "\n") {
				if !strings.Contains(markdown, "\n"+line+"\n") && !commenttest.InCell(markdown, line) {
					t.Errorf("Markdown lacks %q:\n%s", line, markdown)
				}
			}
			// The log has an old and a new value on one line if they fit.
			got := arrowLine.ReplaceAllString(strings.ReplaceAll(Text(diffRunOf(c)), changedUnseen, hidden+" → "+hiddenChanged), "$1- $2: $3\n$1+ $2: $4")
			if !strings.Contains(got, strings.ReplaceAll(tt.want, "\n", "\n"+detailIndent)) {
				t.Errorf("the log lacks the difference:\n%s", got)
			}
		})
	}
}

func TestSecretsStayHiddenInsideStrings(t *testing.T) {
	for _, text := range []string{
		`{"password":"hunter2"}`, `{"dbpassword":"hunter2"}`, `{"pass\u0077ord":"hunter2"}`, `{"States":{"token":"hunter2"}}`,
		`{"env":{"variables":{"ANY":"hunter2"}}}`, `[{"Name":"API_TOKEN","Value":"hunter2"}]`, `{"url":"https://me:hunter2@host/"}`,
		`{"script":"a\nexport TOKEN=hunter2\nb"}`, `{"password":"hunter2", broken`,
		"a\n-----BEGIN PRIVATE KEY-----\nhunter2\n-----END PRIVATE KEY-----\nb",
	} {
		once := value.JSON(text)
		for _, old := range []string{once, value.JSON(`{"a":` + once + `}`), `{"Fn::Sub":` + once + `}`, `{"Fn::Join":["",["echo ",` + once + `]]}`} {
			update := &plan.Change{Type: "Custom::X", Action: plan.Update, Properties: []plan.PropertyChange{changed("P", old, strings.ReplaceAll(old, "hunter2", "hunter3"))}}
			create := &plan.Change{Type: "Custom::X", Action: plan.Create, Desired: value.NewObject("P", parse(old))}
			got := Text(diffRunOf(update)) + Markdown(diffRunOf(update)) + Markdown(diffRunOf(create))
			if strings.Contains(got, "hunter") || strings.Contains(got, "u0000") || strings.Count(got, hiddenChanged)+strings.Count(got, changedUnseen) != 2 {
				t.Errorf("%s: want a hidden change:\n%s", old, got)
			}
		}
	}
}

func TestJSONReportKeepsStringsAndIntrinsicFunctionsVerbatim(t *testing.T) {
	p := changed("P", `"{ \"a\": 1 }"`, `{"Fn::Sub":"${A}${B}"}`)
	p.Partial = "partial"
	got, err := JSON(diffRunOf(&plan.Change{Action: plan.Update, Properties: []plan.PropertyChange{p}}))
	if err != nil || !strings.Contains(got, `"{ \"a\": 1 }"`) || !strings.Contains(got, "${A}${B}") {
		t.Errorf("got %s, %v", got, err)
	}
}

func TestStackReferencesInEnvironmentVariablesAreNotHidden(t *testing.T) {
	const output = `{"Fn::GetStackOutput":{"StackName":"Data","OutputName":"Table"}}`
	for text, visible := range map[string]bool{
		output: true, `{"Fn::Select":[0,{"Fn::Split":["||",` + output + `]}]}`: true,
		`{"Fn::Select":[0,["Data.Table"]]}`: false, `{"Fn::Split":[",","Data.Table"]}`: false,
	} {
		c := &plan.Change{Action: plan.Update, Properties: []plan.PropertyChange{changed("Environment", `{"Variables":{}}`, `{"Variables":{"A":`+text+`}}`)}}
		if got := Text(diffRunOf(c)); strings.Contains(got, "Data.Table") != visible {
			t.Errorf("%s: want visible = %t:\n%s", text, visible, got)
		}
	}
}

func TestPlanShowsPermissionSetAndAccountOfAnSSOAssignment(t *testing.T) {
	c := &plan.Change{LogicalID: "A", Type: "AWS::SSO::Assignment", Action: plan.Create,
		Desired: object(`{"PrincipalId":"group","PermissionSetArn":{"Ref":"Admin"},"TargetId":"111122223333"}`)}
	if got := Text(diffRunOf(c)); !strings.Contains(got, "${Admin}, 111122223333") {
		t.Error(got)
	}
}
