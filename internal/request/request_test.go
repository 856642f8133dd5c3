package request

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

var commit, digest = strings.Repeat("a1", 20), strings.Repeat("b2", 16)

func TestRequestIsSplitAsInATerminalButNothingIsExpanded(t *testing.T) {
	for line, want := range map[string]Request{
		"  state   list ":                       {Command: "state list"},
		"cdkd-action rollback --yes Api":        {"rollback", []string{"Api"}, []Flag{{Name: "yes"}}},
		`deploy 'Prod/**' "A b" C\ d 'e'\''f'`:  {Command: "deploy", Stacks: []string{"Prod/**", "A b", "C d", "e'f"}},
		"deploy $(id) `id` ${{ ::error::x; | >": {Command: "deploy", Stacks: []string{"$(id)", "`id`", "${{", "::error::x;", "|", ">"}},
		`orphan "a\"b\\c\d"`:                    {Command: "orphan", Stacks: []string{`a"b\c\d`}},

		"import Api --resource A=b --resource=-C=d":  {"import", []string{"Api"}, []Flag{{"resource", "A=b"}, {"resource", "-C=d"}}},
		"deploy --commit " + strings.ToUpper(commit): {Command: "deploy", Flags: []Flag{{Commit, commit}}},
	} {
		got, err := Parse(line)
		if diff := cmp.Diff(want, got); err != nil || diff != "" {
			t.Errorf("%s: %v (-want +got):\n%s", line, err, diff)
		}
		again, err := Parse(want.String())
		if diff := cmp.Diff(want, again); err != nil || diff != "" {
			t.Errorf("%s was written as %s: %v (-want +got):\n%s", line, want, err, diff)
		}
	}
}

func TestRequestsOutsideTheListAreRefused(t *testing.T) {
	for line, want := range map[string]string{
		"":                                  "enter a command",
		"destroy Api":                       `no command "destroy"`,
		"state":                             `no command "state"`,
		"state show Api":                    `no command "state show"`,
		"help deploy":                       "takes no stacks",
		"deploy --app x":                    `does not allow "--app"`,
		"deploy --role-arn=x":               `does not allow "--role-arn"`,
		"rollback Api --state-bucket x":     `does not allow "--state-bucket"`,
		"deploy -c a=b":                     `does not allow "-c"`,
		"deploy -yes":                       `does not allow "-yes"`,
		"deploy -- Api":                     `does not allow "--"`,
		"deploy --parameters=Key=hunter2":   `does not allow "--parameters";`,
		"deploy --allow-older-commit":       "does not allow",
		"deploy --no-rollback":              "does not allow",
		"deploy --dry-run":                  "does not allow",
		"state destroy Api --yes":           "does not allow",
		"deploy --yes --replace":            "takes only --commit",
		"deploy --yes Api":                  "and no stacks",
		"deploy --yes=false":                "takes no value",
		"state orphan Api --yes false":      "would be read as a stack",
		"state orphan Api --resource":       "needs a value",
		"state orphan Api --resource ' '":   "needs a value",
		"state orphan Api --resource --yes": "needs a value",
		"rollback --yes":                    "as in rollback STACK",
		"rollback '' --yes":                 "is not a stack",
		"deploy\n--yes":                     "U+000A",
		"deploy \u202e--yes":                "U+202E",
		"deploy 'Api":                       "inside quotes",
		"deploy --commit main":              "full hash",
		"deploy --approved-plan abc":        "32 hexadecimal",
		"deploy --take-over-from acme/shop": "name of an environment",
		"drift Api":                         "either --revert or --accept",
		"drift Api --revert --yes":          "needs --declared-only",

		"deploy --commit " + commit + " --commit " + commit: "takes one value",
		"deploy --yes --approved-plan " + digest:            "takes only --commit",
	} {
		_, err := Parse(line)
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want %q", line, err, want)
		}
	}
}

func TestApprovalNamesThePlannedCommitAndTheDigest(t *testing.T) {
	for line, want := range map[string]string{
		"deploy --yes":                         "deploy --commit " + commit + " --approved-plan " + digest,
		"deploy Api --replace":                 "deploy Api --replace --commit " + commit + " --approved-plan " + digest,
		"state destroy Old":                    "state destroy Old --approved-plan " + digest,
		"deploy --approved-plan " + commit[8:]: "deploy --commit " + commit + " --approved-plan " + digest,
	} {
		r, err := Parse(line)
		if got := r.Approving(commit, digest).String(); err != nil || got != want {
			t.Errorf("%s: got %s, %v; want %s", line, got, err, want)
		}
	}
}

func TestDispatchQuotesTheRequestForAShell(t *testing.T) {
	got := Dispatch{"cdkd-manual.yml", "develop", "dev"}.Command(Request{Command: "orphan", Stacks: []string{"Api/Bob's $HOME"}})
	want := `gh workflow run cdkd-manual.yml --ref develop -f environment=dev -f command='orphan "Api/Bob'\''s $HOME"'`
	if got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
